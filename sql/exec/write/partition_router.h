// The target of a partitioned table. It writes nothing itself, but hands each row to the writer of its
// partition, which is made when its first row comes.
#pragma once

#include <absl/container/flat_hash_map.h>

#include "sql/exec/write/table_writer.h"

namespace quorate::sql {

class PartitionRouter final : public RowTarget {
 public:
  PartitionRouter(StatementWrites& statement, const TableWrite& write, const RowTarget* first)
      : RowTarget(statement, write, first) {}

  Status prepare(NewRow* row) override { return prepare(row, false); }
  Status insert(const NewRow& row) override { return insert(row, false); }
  Status load(const NewRow& row) override;
  runtime::Task<Result<bool>> is_excluded(const NewRow* row,
                                          std::span<const uint32_t> arbiters) override;
  runtime::Task<Status> update(Row old, Version version, NewRow* updated) override;
  runtime::Task<Status> remove(Row old, Version version) override;
  Status foresee_update(Row old, std::vector<Datum> updated) override;

  struct Way {
    TableWriter* writer;
    Route route;
  };
  Way way_to(uint32_t leaf);

  // For the writer of a partition whose updated row no longer belongs there. The rows are its own.
  runtime::Task<Status> move_row(Way from, Row old, Version version, NewRow* updated);
  // The row is the partitioned table's.
  Status foresee_move(Row row);

 private:
  // `row` as the leaf has it. Columns that only the leaf has come from `old`.
  Result<std::vector<Datum>> in_leaf(const PartitionLeaf& leaf, Row row, Row old,
                                     Version version) const;
  Way way_of(Row row);
  Status prepare(NewRow* row, bool moves);
  Status insert(const NewRow& row, bool moves);
  Status lock_leaf(uint32_t leaf) const;

  absl::flat_hash_map<uint32_t, TableWriter*> leaves_;  // these count as locked
};

}  // namespace quorate::sql
