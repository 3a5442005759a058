// The nodes that read tables.
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

struct AppendStep;  // sql/plan/partition_tree.h
struct Pushdown;    // sql/plan/pushdown.h

// One bound of an index column.
struct KeyBound {
  CompiledExpr value;  // of the column's type; null means that nothing matches
  bool inclusive = true;
  // Of a row comparison: bounds on the following key columns, for entries that equal it so far.
  std::vector<CompiledExpr> ties = {};
};

// About (limit + offset) * factor rows will be asked of a scan (row_goals.h).
struct RowGoal {
  CompiledExpr limit = {}, offset = {};
  double factor = 1;
};

// The part of an index that is read: equal values for a prefix of its columns, then a range of the
// next. In an index that is not unique, the primary key's columns follow its own.
struct IndexRange {
  size_t index = 0;                 // position in table->indexes
  std::vector<CompiledExpr> equal;  // null never matches
  std::optional<KeyBound> lower, upper;
  bool next_not_null = false;  // the column after `equal` is not null (col > x implies it)
  // In place of bounds, that column is null, one of some values, or begins as a LIKE pattern does.
  bool next_null = false;
  std::vector<CompiledExpr> any_of;
  CompiledExpr any_of_array, pattern;
  // Or so many columns have any values (sql/exec/operators/skip_scan.h).
  uint32_t skipped = 0;
  size_t skipped_values_max = 0;
  // After a null, a list or skipped columns, the following columns equal these. The bounds are then on
  // the next one.
  std::vector<CompiledExpr> equal_after;
  bool optional = false;  // if the pattern has no prefix, the table is read instead
  // Of a GIN index, in place of all the above: `column op value`.
  struct Search {
    size_t column = 0;  // of the index
    SearchOperator op;
    std::vector<CompiledExpr> values;  // alternatives
    bool of_array = false;             // their elements are the alternatives
  };
  std::vector<Search> searches;
  bool is_plain() const {
    return !next_null && any_of.empty() && !any_of_array.valid() && !pattern.valid() &&
           skipped == 0 && searches.empty();
  }
};

// The base of the nodes that read one table through one of its indexes.
struct ScanNode : PlanNode {
  using PlanNode::PlanNode;
  static constexpr bool includes(NodeKind k) {
    return k == NodeKind::kTableScan || k == NodeKind::kPointGet || k == NodeKind::kLookupJoin;
  }

  TablePtr table;
  std::shared_ptr<const RowCodec> codec;
  std::vector<uint32_t> columns;  // positions in the row of the codec, one an output slot
  IndexRange range;               // a lookup by keys uses only its `index`
  bool covered = false;           // the index alone gives the columns
  range::ColumnSet used = range::kAllColumns;
  range::LockMode lock = range::LockMode::kNone;
  range::WaitPolicy wait = range::WaitPolicy::kBlock;
  range::ColumnSet free_slots = 0;  // see range::GetRequest
  // Under SKIP LOCKED: the first keys of RowChoice::order, as far as they are among `columns`.
  std::vector<uint32_t> order_columns;  // indexes into `columns`
  bool with_version = false;            // a further slot holds the row's version
};

// Reads a range of an index, or all of it.
struct TableScanNode : NodeOf<NodeKind::kTableScan, ScanNode> {
  bool reverse = false;
  RowGoal goal;
  std::shared_ptr<const Pushdown> pushdown;
};

// Looks up whole keys of a unique index.
struct PointGetNode : NodeOf<NodeKind::kPointGet, ScanNode> {
  std::vector<std::vector<CompiledExpr>> keys;  // one list of key values a row
  CompiledExpr key_array;  // if valid, keys[0] lacks its last value, and each element gives one
  bool has_one_key() const { return keys.size() == 1 && !key_array.valid(); }
};

// Reads a partitioned table. Its children read the partitions.
struct AppendNode : NodeOf<NodeKind::kAppend> {
  TablePtr table;
  std::vector<uint32_t> columns;  // of `table`, one an output slot
  std::shared_ptr<const AppendStep> append;
  std::vector<SortKey> sort;  // if not empty, the children's rows are merged in this order
};

// Reads a system table. It may leave out rows whose right_keys differ from left_keys, which are
// computed from the outer rows.
struct SystemScanNode : NodeOf<NodeKind::kSystemScan> {
  const SystemTable* system_table = nullptr;
  std::vector<uint32_t> columns;
  std::vector<CompiledExpr> left_keys, right_keys;
  std::vector<Type> key_types;
};

}  // namespace quorate::sql
