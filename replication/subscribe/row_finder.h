// Finds rows by the columns of the publisher's replica identity. Rows have the table's columns.
#pragma once

#include "sql/exec/execution.h"

namespace quorate::replication {

class RowFinder {
 public:
  // An entry of a unique index. Without a key, only a scan can find the row.
  struct Place {
    Bytes key;
    const sql::RowCodec* codec = nullptr;
    size_t index = 0;
  };

  // `identity`: positions of columns. `write` outlives it.
  RowFinder(const sql::TableWrite& write, std::vector<uint32_t> identity);

  const std::vector<uint32_t>& identity() const { return identity_; }
  // Whether no constraint but the identity's index compares rows with each other.
  bool rows_are_independent() const { return independent_; }
  Result<Place> locate(std::span<const sql::Datum> row, sql::EvalContext* eval) const;
  // Makes each place that of a primary entry, or leaves it without a key if no row is there.
  static runtime::Task<Status> follow(const std::vector<Place*>* places, sql::ExecContext* exec);
  // The primary key of the first row with the same identity. Empty: there is none.
  runtime::Task<Result<Bytes>> scan(std::span<const sql::Datum> row, sql::ExecContext* exec) const;
  bool same_identity(std::span<const sql::Datum> a, std::span<const sql::Datum> b) const;

 private:
  // The table, or one of its partitions.
  struct Part {
    const sql::RowCodec* codec = nullptr;
    size_t index = 0;
    std::vector<uint32_t> key;  // the index's columns. Empty: no index fits
  };
  std::optional<uint32_t> in_identity(const sql::TableDescriptor& table, sql::ColumnId id) const;
  void add_part(const sql::RowCodec& codec);
  // Those that may have the row.
  Result<std::span<const Part>> parts_for(std::span<const sql::Datum> row,
                                          sql::EvalContext* eval) const;

  const sql::TableWrite& write_;
  const std::vector<uint32_t> identity_;
  std::vector<Part> parts_;
  bool routes_ = false;  // the identity tells the partition
  bool independent_ = true;
};

}  // namespace quorate::replication
