// One exclusion constraint: which rows conflict, as a transaction sees them.
#pragma once

#include "sql/catalog/extent_index.h"
#include "sql/plan/table_expressions.h"
#include "txn/transaction.h"

namespace quorate::sql {

class Routines;

class Exclusion {
 public:
  struct Row {
    Bytes key;
    std::vector<Datum> values;          // of the index's keys
    std::optional<ExtentProbe> rivals;  // none: it conflicts with no row
  };
  using Ignored = std::function<bool(const Bytes& key)>;

  // All arguments outlive it. With `as_owner`, expressions run as the table's owner.
  Exclusion(const RowCodec& codec, const TableExpressions& expressions, size_t index,
            EvalContext* eval, Routines* as_owner = nullptr);

  const TableDescriptor& table() const { return codec_.table(); }
  const IndexDescriptor& descriptor() const { return table().indexes[index_]; }
  const ExtentIndex& layout() const { return layout_; }

  Result<Row> row_of(Bytes key, std::span<const Datum> columns) const;
  // One for each key. A row that is gone has no rivals.
  runtime::Task<Result<std::vector<Row>>> read(txn::Transaction* txn,
                                               std::span<const Bytes> keys) const;
  // Another row that conflicts with it.
  runtime::Task<Result<std::optional<Row>>> find_conflict(txn::Transaction* txn, const Row* row,
                                                          const Ignored* ignored = nullptr) const;
  // For a read of a row that relies only on the constraint's columns.
  txn::ReadOptions read_options() const;

  // "(room, during)=(1, [3,5))"
  std::string key_text(const Row& row) const;
  // 23P01. `is_new`: the constraint, not the row.
  Status violation(const std::string& schema, const Row& row, const Row& other, bool is_new) const;

 private:
  Result<bool> in_conflict(const Row& a, const Row& b) const;

  const RowCodec& codec_;
  const TableExpressions& expressions_;
  const size_t index_;
  EvalContext* const eval_;
  Routines* const as_owner_;
  const ExtentIndex layout_;
};

// Rows that are read at once.
inline constexpr size_t kExclusionRowsInStep = 32;

// Finds the conflicts among all rows. It sorts the entries of each group, and searches only for those
// that meet another, or for all of a group that is too large for that.
class ExclusionSweep {
 public:
  using Conflicts = std::vector<std::pair<Exclusion::Row, Exclusion::Row>>;

  explicit ExclusionSweep(const Exclusion& exclusion);
  bool done() const { return rest_.empty() && suspects_.empty(); }
  // The next ones, perhaps none. Each row comes first in one pair at most.
  runtime::Task<Result<Conflicts>> next(txn::Transaction* txn);

 private:
  struct Entry {
    Extent extent;
    Bytes row;
  };
  runtime::Task<Status> read_entries(txn::Transaction* txn);
  void sweep_group();

  const Exclusion& exclusion_;
  KeySpan rest_;
  Bytes group_;
  std::vector<Entry> entries_;  // of the group
  size_t group_bytes_ = 0;
  std::vector<Bytes> suspects_;
  size_t searched_ = 0;  // of those
};

}  // namespace quorate::sql
