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

#include "base/check.h"
#include "sql/analyze/query.h"
#include "sql/catalog/key_conversion.h"
#include "sql/catalog/locks/modes.h"
#include "sql/catalog/row_codec.h"
#include "sql/catalog/system_table.h"
#include "sql/eval/expr_eval.h"
#include "sql/plan/table_expressions.h"
#include "values/types/compare.h"

namespace quorate::sql {

struct AppendStep;  // sql/plan/partition_tree.h

enum class NodeKind : uint8_t {
  kResult,
  kValues,
  kTableScan,
  kPointGet,
  kAppend,
  kSystemScan,
  kFunctionScan,
  kFilter,
  kProject,
  kProjectSet,
  kSort,
  kLimit,
  kDistinct,
  kAggregate,
  kNestedLoop,
  kHashJoin,
  kMergeJoin,
  kLookupJoin,
  kSetOperation,
  kWindow,
  kCteScan,
  kWith,
  kRecursiveUnion,
  kWorkTableScan,
  kLockRows,
  kInsert,
  kUpdate,
  kDelete,
  kMerge,
};

class PartitionConstraint;  // these two: sql/plan/partition_tree.h
class PartitionTree;
struct CustomPlans;   // sql/plan/custom_plans.h
struct StraightPlan;  // sql/plan/straight_plan.h
struct PlanNode;
using PlanPtr = std::unique_ptr<PlanNode>;

struct SortKey {
  uint32_t slot = 0;
  Type type;
  bool descending = false, nulls_first = false;
  const Collation* order = nullptr;  // of text; null: by bytes
};

enum class SubqueryKind : uint8_t { kScalar, kExists, kIn, kArray };

// The plan of a sub-query in an expression. It runs when the evaluation of the expression comes to
// it, and sees the expression's row one level out (sql/exec/subquery_runner.h).
struct SubPlan {
  SubqueryKind kind = SubqueryKind::kScalar;
  PlanPtr plan;
  Type type;                       // of the value
  bool negated = false;            // kIn
  bool correlated = false;         // refers to rows further out; otherwise it runs at most once
  std::vector<CompareFn> compare;  // kIn: one for each column
  std::vector<Type> key_types;     // kIn: the columns, with the collations that they are equal by
  // The analyzer may copy a correlated sub-query that must run only once for a row, as in
  // SET (a, b) = (SELECT ...). The copies have the same `original`, and `inputs` has the values of
  // outer rows that each of them reads.
  std::optional<uint32_t> original;
  std::vector<Slot> inputs;
  bool is_stable = false;  // `inputs` is set, and for the same ones it gives the same value

  // EXPLAIN shows these at the top of the plan, and the others under a node.
  bool is_init_plan() const { return !correlated && kind != SubqueryKind::kIn; }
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
  CompiledExpr condition;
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
  bool reads_rows = false;        // that index holds the rows, also in each partition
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
  std::vector<PolicyStep> policies;  // of the statement's own table
  std::vector<ParentStep> parents;
  std::vector<ChildStep> children;
  Status may_update, may_delete;  // identity_checks.h
  bool published = false;         // by any publication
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

// What all kinds of nodes have. Each kind is a struct of its own in sql/plan/nodes/.
struct PlanNode {
  virtual ~PlanNode() = default;

  // `Node` is the struct of one kind, or the base of several. as() checks that the node is one.
  template <class Node>
  const Node* get_if() const {
    return Node::includes(kind) ? static_cast<const Node*>(this) : nullptr;
  }
  template <class Node>
  Node* get_if() {
    return Node::includes(kind) ? static_cast<Node*>(this) : nullptr;
  }
  template <class Node>
  const Node& as() const {
    CHECK(Node::includes(kind));
    return static_cast<const Node&>(*this);
  }
  template <class Node>
  Node& as() {
    CHECK(Node::includes(kind));
    return static_cast<Node&>(*this);
  }

  const NodeKind kind;
  uint32_t width = 0;
  std::vector<Type> types;  // of the row
  std::vector<PlanPtr> children;
  // For EXPLAIN and costs: the sub-queries of this node or of those right below it, but for init plans.
  std::vector<const SubPlan*> subplans;
  uint32_t depth = 0;                 // see plan_depth.h; 0: not measured yet
  double rows = 1;                    // estimate
  double startup_cost = 0, cost = 0;  // until the first row and the last: see cost.h
  std::string label;                  // alias of the relation, for EXPLAIN
  std::vector<std::string> notes;     // further lines of EXPLAIN: "Filter: (a > 1)"
  bool tests_policy = false;          // so EXPLAIN does not tell how many rows came to it

 protected:
  explicit PlanNode(NodeKind of_kind) : kind(of_kind) {}
};

// The base of the struct of one kind.
template <NodeKind kKind, class Base = PlanNode>
struct NodeOf : Base {
  NodeOf() : Base(kKind) {}
  static constexpr bool includes(NodeKind k) { return k == kKind; }
};

struct PlanColumn {
  std::string name;
  Type type;
  Oid table_oid = 0;
  int16_t column_number = 0;
  CollationId collation = {};  // as Expr::collation
};

struct Plan {
  PlanPtr root;
  Command command = Command::kSelect;
  std::vector<PlanColumn> columns;  // of the result; empty where rows are only counted
  // Of all sub-queries, by their numbers.
  std::vector<std::unique_ptr<SubPlan>> subplans;
  std::vector<Type> params;
  bool read_only = true;                          // writes nothing and locks nothing
  range::LockMode lock = range::LockMode::kNone;  // of a FOR UPDATE clause or its like
  bool avoids_waits = false;                      // one has NOWAIT or SKIP LOCKED
  uint32_t shared_ctes = 0;
  size_t partitions = 0;                // of the tables that it uses: its size grows with them
  std::vector<CollationId> collations;  // keeps those that its nodes name or point to
  bool writes_in_with = false;
  bool reads_rows = false;      // of any table, other than to check constraints
  bool calls_routines = false;  // which may write, even if it is read_only
  bool waits = false;           // see FunctionInfo::waits
  bool needs_fiber = false;     // an expression may have to wait
  bool at_most_one_row = false;
  bool keeps_stable_values = false;              // see sql/eval/stable_values.h
  std::shared_ptr<const StraightPlan> straight;  // may be null
  // Parameters that, as constants, might let another index be used.
  std::set<uint32_t> decisive_params;
  // Those whose values might lead to a better plan in another way, as by statistics.
  std::set<uint32_t> estimated_params;
  bool costly = false;                          // planning it again costs little beside running it
  mutable std::shared_ptr<CustomPlans> custom;  // null: it runs for all values
  TableUsesPtr tables;  // to be locked before it runs. Null: none that others can use
  // If set, the statement locks only these at first, and each of the other `tables`, which are
  // partitions, when it finds that it reaches it (sql/context/partition_locks.h).
  TableUsesPtr named_tables;
  std::vector<std::shared_ptr<const AppendStep>> appends;  // all scans of partitions
  Timestamp partitions_as_of;  // those that were attached later are not in it
};
using PlanRef = std::shared_ptr<const Plan>;

}  // namespace quorate::sql
