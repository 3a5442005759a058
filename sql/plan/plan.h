// A physical plan: what the executor runs. Plain immutable data, made once, shared by all
// executions with their own parameters; it keeps alive what it was made from (tables, codecs).
//
// Each node yields rows of `width` Datums. A scan yields the columns that the query uses of its
// table, in the order of `columns`; joins yield the left row followed by the right one. Expressions
// are compiled against the row of the node's input (frame level 0); a node that runs once for each
// row of another (the inner side of a parameterised nested loop, a correlated sub-query) sees that
// row one level out.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/analyze/query.h"
#include "sql/catalog/key_conversion.h"
#include "sql/catalog/locks/modes.h"
#include "sql/catalog/row_codec.h"
#include "sql/catalog/system_table.h"
#include "sql/eval/expr_eval.h"
#include "sql/plan/table_expressions.h"
#include "values/types/compare.h"

namespace quorate::sql {

enum class NodeKind : uint8_t {
  kResult,        // one row of `exprs`, or nothing where `filter` does not hold
  kValues,        // rows of expressions
  kTableScan,     // a range of an index, or all of it
  kPointGet,      // whole keys of a unique index
  kAppend,        // the partitions of a table; with `sort`, merged
  kSystemScan,    // may leave out rows whose right_keys differ from the outer rows' left_keys
  kFunctionScan,  // with children: their rows side by side
  kFilter,
  kProject,
  kProjectSet,  // with set-returning functions among exprs
  kSort,
  kLimit,
  kDistinct,    // by hash; input order is kept
  kAggregate,   // by hash; without groups: exactly one row
  kNestedLoop,  // inner side once for each outer row, which it sees one level out
  kHashJoin,    // the right side is the table
  kMergeJoin,   // both sides ascend by one key; a left row has at most one match that counts
  kLookupJoin,  // the right side's rows by whole keys computed from many left rows at a time
  kSetOperation,
  kApply,           // appends the values of correlated sub-queries to each row
  kWindow,          // appends the values of window functions to sorted rows
  kCteScan,         // the rows of a WITH query that runs once
  kWith,            // a query, then the scans of its data-modifying WITH queries
  kRecursiveUnion,  // the right side runs one level further in, once a round
  kWorkTableScan,
  kLockRows,
  kInsert,
  kUpdate,
  kDelete,
  kMerge,
};

struct AppendStep;  // these three: sql/plan/partition_tree.h
class PartitionConstraint;
class PartitionTree;
struct Pushdown;      // sql/plan/pushdown.h
struct StraightPlan;  // sql/plan/straight_plan.h
struct PlanNode;
using PlanPtr = std::unique_ptr<PlanNode>;

// One bound of an index column.
struct KeyBound {
  CompiledExpr value;  // of the column's type; null means that nothing matches
  bool inclusive = true;
};

// The part of an index that is read: equal values for a prefix of its columns, then a range of the
// next.
struct IndexRange {
  size_t index = 0;                 // position in table->indexes
  std::vector<CompiledExpr> equal;  // null never matches
  std::optional<KeyBound> lower, upper;
  bool next_not_null = false;  // the column after `equal` is not null (col > x implies it)
  // In place of bounds, that column is null, one of some values, or begins as a LIKE pattern does.
  bool next_null = false;
  std::vector<CompiledExpr> any_of;
  CompiledExpr any_of_array, pattern;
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
           searches.empty();
  }
};

struct SortKey {
  uint32_t slot = 0;
  Type type;
  bool descending = false, nulls_first = false;
  const Collation* order = nullptr;  // of text; null: by bytes
};

struct AggregateStep {
  const AggregateInfo* info = nullptr;
  std::vector<CompiledExpr> args;
  std::vector<Type> arg_types;
  Type result;
  Oid collation = 0;  // see Expr::input_collation
  CompiledExpr filter;
  bool distinct = false;
  std::vector<CompiledExpr> order_by;
  std::vector<SortKey> order_keys;  // slots into order_by, followed by args
  std::vector<int32_t> by_set;      // GROUPING(): its value for each grouping set
};

struct WindowStep {
  std::shared_ptr<const WindowCall> call;
  std::vector<CompiledExpr> args;
  std::vector<Type> arg_types;
  Type result;
  Oid collation = 0;  // see Expr::input_collation
  CompiledExpr filter, start_offset, end_offset;
};

enum class SubqueryKind : uint8_t { kScalar, kExists, kIn, kArray };

// A sub-query as a plan of its own.
struct SubPlan {
  SubqueryKind kind = SubqueryKind::kScalar;
  PlanPtr plan;
  Type type;                // of the value
  bool negated = false;     // kIn
  bool correlated = false;  // refers to rows further out; otherwise it runs once an execution
  std::vector<CompiledExpr> left;  // kIn: evaluated against the outer row
  std::vector<const FunctionInfo*> equal;
  std::vector<CompareFn> compare;
  CompiledExpr guard;  // where it does not hold, the value is not used (guards.h)
};

// An expression whose sub-queries run only for the rows that it is evaluated for.
struct RowExpr {
  CompiledExpr plain;  // where it has none
  SubPlan query;       // otherwise: gives its value, and sees the row one level out
  bool valid() const { return plain.valid() || query.plan != nullptr; }
};

// A constraint to be checked on rows that are written.
struct CheckStep {
  std::string name;
  CompiledExpr condition;
  bool of_view = false;  // WITH CHECK OPTION; `name` is the view's
};

// See PolicyCheck.
struct PolicyStep {
  PolicyRow row = PolicyRow::kInserted;
  std::string name;
  RowExpr condition;
};

// What is needed to check a foreign key later than at the end of the statement.
struct Deferral {
  Deferrable deferrable = Deferrable::kNo;
  Oid child = 0, constraint = 0;
  std::vector<uint32_t> columns;  // of the table that is written, in the constraint's order
};

// A foreign key of the table that is written: the parent must exist.
struct ParentStep {
  std::string name;
  TablePtr parent;
  std::shared_ptr<const RowCodec> codec;
  size_t index = 0;               // position of the referenced index in parent->indexes
  std::vector<uint32_t> columns;  // of the child, in the order of the index's columns
  std::vector<uint32_t> parent_columns;
  Deferral deferral;
  bool match_full = false;
  std::vector<KeyConversion> conversions;  // of `columns`; empty: none is needed
};

struct TableWrite;

// A foreign key of another table that points to this one: no child may be left behind.
struct ChildStep {
  std::string name;
  std::string schema;  // the child's, for errors
  TablePtr child;
  std::shared_ptr<const RowCodec> codec;
  std::optional<size_t>
      index;  // of the child, whose columns begin with the key's; nullopt: all rows are read
  std::vector<uint32_t> columns;         // of the child, in the index's order
  std::vector<uint32_t> parent_columns;  // of this table, in the same order
  ForeignKeyAction on_delete = ForeignKeyAction::kNoAction, on_update = ForeignKeyAction::kNoAction;
  // For CASCADE, SET NULL, SET DEFAULT: how the child is written; stands in the statement's
  // TableWrite or is that itself.
  const TableWrite* write = nullptr;
  TablePtr declared_on;                 // `child`, or the ancestor that it has the key from
  const TableWrite* through = nullptr;  // of that ancestor: an action may move rows
  Oid ancestor = 0;                     // of this table, if that is what the key references
  std::vector<CompiledExpr> defaults;   // SET DEFAULT: of `columns`; invalid: null
  Deferral deferral;
  std::vector<uint32_t> set_on_delete;     // those of `columns` that SET NULL or DEFAULT assigns
  std::vector<KeyConversion> conversions;  // of `columns`; empty: none is needed
};

struct TriggerStep {
  const TriggerDescriptor* trigger = nullptr;
  CompiledExpr when;              // over the old row, with the new one a level further out
  std::vector<ColumnId> columns;  // of UPDATE OF, and those that they are generated from
};

// Everything that writing rows of one table needs.
struct TableWrite {
  TablePtr table;
  std::string schema;  // its name, for errors
  std::shared_ptr<const RowCodec> codec;
  TableExpressions expressions;
  std::vector<CheckStep> checks;
  // WITH CHECK OPTION, by the view's name, where a condition has a sub-query: tested after the write.
  std::vector<std::pair<std::string, RowExpr>> view_checks;
  std::vector<PolicyStep> policies;  // of the statement's own table
  std::vector<ParentStep> parents;
  std::vector<ChildStep> children;
  Status may_update, may_delete;  // identity_checks.h
  // Tables that foreign keys' actions may write.
  std::vector<std::unique_ptr<TableWrite>> others;
  // What the statement has done to a row may be asked for again before it ends: by an action, or
  // by a foreign key of the table to itself.
  bool remembers_rows = false;
  std::vector<TriggerStep> triggers;                 // that may fire, in order
  uint8_t events = 0;                                // the statement's own TriggerEvents
  std::vector<uint32_t> assigned;                    // the columns that it updates
  std::shared_ptr<const PartitionConstraint> bound;  // of a partition
  // Of a partitioned table. The leaves stand in the statement's `others`.
  std::shared_ptr<const PartitionTree> partitions;
  std::vector<const TableWrite*> leaves;
  bool leaves_interrupt = false;  // a trigger may run between two inserted rows
};

// One part of a query's condition, to be tested again for a row that changed before it was locked
// (safety: changed-row).
struct Recheck {
  CompiledExpr condition;
  // In its place: whether this gives a row. It sees the locked row one level out.
  PlanPtr query;
  bool negated = false;
  std::vector<uint32_t> uses;  // slots; if none has changed, the query is not run
  bool is_volatile = false;    // it is run in any case
  std::vector<std::pair<uint32_t, uint32_t>> copies;  // slots: from the query's row, to ours
  // Of an outer join: where it fails, the row stays and these slots become null.
  std::optional<std::vector<uint32_t>> nulls;
};

struct PlanNode {
  NodeKind kind = NodeKind::kResult;
  uint32_t width = 0;
  std::vector<Type> types;  // of the row
  std::vector<PlanPtr> children;
  uint32_t depth = 0;                 // see plan_depth.h; 0: not measured yet
  double rows = 1;                    // estimate
  double startup_cost = 0, cost = 0;  // until the first row and the last: see cost.h
  std::string label;                  // alias of the relation, for EXPLAIN
  std::vector<std::string> notes;     // further lines of EXPLAIN: "Filter: (a > 1)"

  std::vector<CompiledExpr> exprs;  // kResult, kProject
  CompiledExpr filter;              // applied to what the node itself makes
  bool tests_policy = false;        // so EXPLAIN does not tell how many rows came to it

  // kValues, kFunctionScan, kProjectSet
  std::vector<std::vector<CompiledExpr>> value_rows;
  struct SetCall {
    const FunctionInfo* function = nullptr;
    std::vector<CompiledExpr> args;
    std::vector<Type> arg_types;
    Type result;
    Oid collation = 0;  // see Expr::input_collation
    uint32_t slot = 0;  // kProjectSet: where its value goes in the input row, extended
  };
  std::vector<SetCall> calls;
  std::shared_ptr<const RowFields> fields;  // the function gives records, which have these columns
  bool with_ordinality = false;

  // kTableScan, kPointGet, kLookupJoin
  TablePtr table;
  std::shared_ptr<const RowCodec> codec;
  std::vector<uint32_t> columns;  // positions in the row of the codec, one an output slot
  IndexRange range;               // kTableScan
  bool covered = false;           // the index alone gives the columns
  bool reverse = false;
  // kTableScan, kLockRows: how many rows will be asked for, where a LIMIT tells.
  CompiledExpr rows_hint;
  std::vector<std::vector<CompiledExpr>>
      keys;                // kPointGet: one list of key values a row; kLookupJoin: one list
  CompiledExpr key_array;  // kPointGet: keys[0] lacks its last value; each element gives one
  range::ColumnSet used = range::kAllColumns;
  range::LockMode lock = range::LockMode::kNone;
  range::WaitPolicy wait = range::WaitPolicy::kBlock;
  range::ColumnSet free_slots = 0;  // see range::GetRequest
  bool with_version =
      false;  // two further slots: the row's version (int) and whether it was found (bool)

  const SystemTable* system_table = nullptr;
  std::shared_ptr<const AppendStep> append;
  std::shared_ptr<const Pushdown> pushdown;  // kTableScan, and the kAggregate that it works for

  // kSort, kDistinct, kLimit (`sort`: WITH TIES)
  std::vector<SortKey> sort;
  std::vector<uint32_t> distinct_slots;
  std::vector<Type> distinct_types;
  CompiledExpr limit, offset;
  std::optional<uint64_t>
      bound;  // kSort: only the first so many rows are wanted (limit without parameter)

  // kAggregate: groups first, then aggregates
  std::vector<CompiledExpr> groups;
  std::vector<Type> group_types;
  std::vector<AggregateStep> aggregates;
  std::vector<std::vector<uint32_t>>
      omitted_keys;  // as Query's; the last group is the set's number

  // kWindow; `sort` is the order inside a partition
  std::vector<SortKey> partition;
  std::vector<WindowStep> windows;

  // Numbers of WITH queries. kCteScan: the one it reads; kWith: those that run again at each start.
  std::vector<uint32_t> ctes;
  std::shared_ptr<PlanNode> cte_plan;  // kCteScan
  uint32_t recursion_level = 0;        // kWorkTableScan: how many frames out its kRecursiveUnion is

  // joins
  JoinKind join = JoinKind::kInner;
  CompiledExpr condition;                           // over left row + right row
  std::vector<CompiledExpr> left_keys, right_keys;  // kHashJoin, kMergeJoin
  std::vector<Type> key_types;

  SetOperation set_operation = SetOperation::kNone;
  bool set_all = false;

  std::vector<SubPlan> subplans;  // kApply: one appended slot each

  // kLockRows: which slots hold the key columns is recomputed from the primary key's columns
  struct LockTarget {
    uint32_t relation = 0;
    TablePtr table;
    std::shared_ptr<const PartitionTree> partitions;
    std::shared_ptr<const RowCodec> codec;
    std::vector<uint32_t> key_slots;  // primary key's columns in the input row
    std::vector<uint32_t> row_slots;  // where `columns` of the row stand in the input row
    std::vector<uint32_t> columns;
    range::LockMode mode = range::LockMode::kExclusive;
    range::WaitPolicy wait = range::WaitPolicy::kBlock;
    bool may_move = false;            // a row may meet the condition under another key too
    range::ColumnSet free_slots = 0;  // see range::GetRequest
  };
  std::vector<LockTarget> locks;
  std::vector<Recheck> rechecks;  // the whole condition, in order
  bool keeps_unmatched = false;   // a row that fails stays, with a null version
  bool locks_in_order = false;    // see txn::ReadOptions::in_order

  // kInsert, kUpdate, kDelete
  std::unique_ptr<TableWrite> write;
  std::vector<std::optional<uint32_t>>
      insert_slots;                           // for each table column: slot of the source row
  std::vector<CompiledExpr> column_defaults;  // where there is no slot; invalid: null
  std::vector<std::pair<uint32_t, CompiledExpr>> assignments;  // table column, over the input row
  std::vector<uint32_t>
      target_slots;  // UPDATE, DELETE: where the table's columns stand in the input row
  uint32_t version_slot = 0;
  CursorPosition cursor;
  struct Conflict {
    bool do_nothing = false;
    std::vector<uint32_t> arbiters;                         // empty: any unique index
    std::vector<std::pair<uint32_t, RowExpr>> assignments;  // over existing row + excluded row
    RowExpr where;
    Status refusal;                                      // see OnConflict
    range::LockMode lock = range::LockMode::kExclusive;  // of the existing row
  };
  std::unique_ptr<Conflict> conflict;
  // kMerge: a row is matched where its version is not null.
  struct MergeStep {
    bool matched = false;
    std::optional<Command> command;  // none: DO NOTHING
    RowExpr condition;
    std::vector<std::pair<uint32_t, RowExpr>> assignments;
  };
  std::vector<MergeStep> merge_steps;
  bool counted = false;  // its rows are what the statement's command tag counts
  bool returning = false;
  bool returns_xmin = false;  // that of the new row follows the input row
  std::vector<CompiledExpr>
      returning_exprs;  // over the new row (DELETE: the old one), then the input row
};

struct PlanColumn {
  std::string name;
  Type type;
  Oid table_oid = 0;
  int16_t column_number = 0;
};

// Plans that a session can run without operators where nothing has to be waited for.
enum class InPlace : uint8_t {
  kNo,
  kPoint,  // columns of one row by its whole primary key
  kRange,  // columns of rows of a range of an index that has them all
};

struct Plan {
  PlanPtr root;
  Command command = Command::kSelect;
  std::vector<PlanColumn> columns;  // of the result; empty where rows are only counted
  std::vector<SubPlan> init_plans;  // run once, before the root, in order
  std::vector<Type> params;
  bool read_only = true;                          // writes nothing and locks nothing
  range::LockMode lock = range::LockMode::kNone;  // of a FOR UPDATE clause or its like
  bool avoids_waits = false;                      // one has NOWAIT or SKIP LOCKED
  uint32_t shared_ctes = 0;
  size_t partitions = 0;  // of the tables that it uses: its size grows with them
  bool writes_in_with = false;
  bool calls_routines = false;  // which may write, even if it is read_only
  bool waits = false;           // a function may do so, and needs a fiber for it
  bool at_most_one_row = false;
  InPlace in_place = InPlace::kNo;
  std::shared_ptr<const StraightPlan> straight;  // may be null
  // Parameters that, as constants, might let another index be used.
  std::set<uint32_t> decisive_params;
  // Those for which statistics could only give an average.
  std::set<uint32_t> estimated_params;
  bool costly = false;         // planning it again costs little beside running it
  TableUsesPtr tables;         // to be locked before it runs. Null: none that others can use
  Timestamp partitions_as_of;  // those that were attached later are not in it
};
using PlanRef = std::shared_ptr<const Plan>;

}  // namespace quorate::sql
