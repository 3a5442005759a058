// A bound statement: what the analyzer makes of a parse tree and the planner plans.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "range/api.h"
#include "sql/analyze/expr.h"
#include "sql/catalog/descriptor.h"

namespace quorate::sql {

class SystemTable;  // sql/catalog/system_table.h: a table whose rows are computed

struct RelationColumn {
  std::string name;
  Type type;
  CollationId collation = {};  // as Expr::collation
};

// One entry of FROM (or the target of INSERT/UPDATE/DELETE).
struct Relation {
  enum class Kind : uint8_t {
    kTable,
    kSystemTable,
    kSubquery,
    kFunction,
    kValues,
    kJoin,
    // The last round's rows of a recursive UNION. `function` is a column of that UNION, so that all
    // queries in between count as correlated.
    kWorkTable,
    kCte
  } kind = Kind::kTable;
  std::string alias;  // the name columns are qualified with
  std::vector<RelationColumn>
      columns;  // kTable: as table->columns, in order, dropped ones included with empty name
  TablePtr table;
  const SystemTable* system_table = nullptr;
  TablePtr view;                    // kSubquery, during analysis: the view that it stands for
  uint32_t access = 0;              // during analysis: its entry in the AccessList
  std::unique_ptr<Query> subquery;  // kSubquery, and kCte's own copy
  ExprPtr function;                 // kFunction: a set-returning (or any) call
  bool rows_from = false;           // kFunction: `function` is a kRow of several calls
  bool with_ordinality = false;
  bool lateral = false;                      // may refer to relations before it
  std::vector<std::vector<ExprPtr>> values;  // kValues
  // kTable: what row-level security asks of its rows. No function may see a row that fails it.
  ExprPtr policy;
  bool lockable() const { return kind == Kind::kTable || kind == Kind::kSubquery; }
  Relation();
  ~Relation();
  Relation(Relation&&) noexcept;
  Relation& operator=(Relation&&) noexcept;
};

enum class JoinKind : uint8_t { kInner, kLeft, kRight, kFull, kSemi, kAnti };

// The FROM clause as a tree. A leaf is a relation; kCross lists in FROM are inner joins without
// condition.
struct FromNode {
  std::optional<uint32_t> relation;  // a leaf
  JoinKind join = JoinKind::kInner;
  std::unique_ptr<FromNode> left, right;
  ExprPtr condition;          // null: none. USING and NATURAL are put in here
  bool for_subquery = false;  // a left join that gives a sub-query's value (sql/plan/rewrite.h)
};

struct Target {
  ExprPtr expr;
  std::string name;
  bool hidden = false;  // only for ORDER BY, GROUP BY, DISTINCT ON
  // For RowDescription: where the column comes from; 0 when it is not a plain column.
  Oid table_oid = 0;
  int16_t column_number = 0;
};

struct SortItem {
  uint32_t target = 0;  // position in Query::targets
  bool descending = false;
  bool nulls_first = false;
};

struct RowLock {
  range::LockMode mode = range::LockMode::kExclusive;
  range::WaitPolicy wait = range::WaitPolicy::kBlock;
  std::vector<uint32_t> relations;  // which are locked
};

// "FOR UPDATE" and its like.
inline std::string_view lock_clause(range::LockMode mode) {
  switch (mode) {
    case range::LockMode::kNone:
      return "";
    case range::LockMode::kKeyShared:
      return "FOR KEY SHARE";
    case range::LockMode::kShared:
      return "FOR SHARE";
    case range::LockMode::kNoKeyExclusive:
      return "FOR NO KEY UPDATE";
    case range::LockMode::kExclusive:
      return "FOR UPDATE";
  }
  return "";
}

enum class SetOperation : uint8_t { kNone, kUnion, kIntersect, kExcept };

struct Assignment {
  uint32_t column = 0;  // position in the target table's columns
  ExprPtr expr;
};

struct OnConflict {
  bool do_nothing = false;
  std::vector<uint32_t> arbiters;       // positions in table->indexes; empty: any (DO NOTHING only)
  std::vector<Assignment> assignments;  // may refer to relation `excluded`
  ExprPtr where;
  uint32_t excluded = 0;  // relation that stands for the proposed row
  Status refusal;         // of an arbiter, once a row comes to it
};

// The identity of a WITH query that runs once, however often it is named.
struct SharedCte {
  std::string name;
  bool correlated = false;  // once for each row of the queries around it
};

// The position that RETURNING's xmax has as a column: behind the hidden row id.
inline uint32_t xmax_column(const TableDescriptor& table) {
  return static_cast<uint32_t>(table.columns.size()) + 1;
}

enum class Command : uint8_t { kSelect, kInsert, kUpdate, kDelete, kValues, kMerge };

// A WHEN clause of MERGE.
struct MergeAction {
  bool matched = false;
  std::optional<Command> command;  // none: DO NOTHING
  ExprPtr condition;
  std::vector<Assignment> assignments, defaults;
};

// The row of a write that a policy is tested on.
enum class PolicyRow : uint8_t {
  kInserted,
  kUpdated,
  // The old row:
  kConflicting,
  kMergeUpdates,
  kMergeDeletes
};

// A row that fails it is an error.
struct PolicyCheck {
  PolicyRow row = PolicyRow::kInserted;
  std::string name;  // of a restrictive policy; empty: the permissive ones together
  ExprPtr condition;
};

// WHERE CURRENT OF a row that the cursor has not locked.
struct CursorPosition {
  std::vector<Bytes> keys;  // under which the row may have been stored; empty: nothing to check
  Timestamp snapshot;       // the cursor's
};

// kValues: relations[0] holds the rows, targets are its columns; otherwise like a SELECT.
struct Query {
  Command command = Command::kSelect;
  std::vector<Relation> relations;
  std::unique_ptr<FromNode> from;  // null: no FROM
  ExprPtr where;
  std::vector<Target> targets;  // SELECT list, or RETURNING of the others
  std::vector<ExprPtr>
      group_by;  // grouping expressions; targets and having refer to them by equality
  // For each of several grouping sets, the positions in `group_by` that it leaves out.
  std::vector<std::vector<uint32_t>> omitted_keys;
  bool has_aggregates = false;     // or GROUP BY / HAVING
  bool has_set_returning = false;  // in the select list
  bool has_windows = false;
  ExprPtr having;
  bool distinct = false;
  std::vector<uint32_t> distinct_on;  // targets
  std::vector<SortItem> order_by;
  ExprPtr limit, offset;  // int8
  bool with_ties = false;
  bool barrier = false;  // its OFFSET 0 stands for a view's security_barrier
  std::vector<RowLock> locks;

  // UNION and friends: targets are the columns of relations[0], a kSubquery without query that
  // stands for the result of the operation. `left` and `right` have the same column types as
  // targets; order_by, limit apply to the whole.
  SetOperation set_operation = SetOperation::kNone;
  bool set_all = false;
  std::unique_ptr<Query> left, right;
  bool recursive = false;  // `right` has a kWorkTable

  std::shared_ptr<const SharedCte> shared;  // this is a copy of that WITH query
  // This is a copy of a WITH query that may run once for all its references, or once for each.
  std::shared_ptr<const SharedCte> may_share;
  // Of this query's own WITH clause.
  std::vector<std::shared_ptr<const SharedCte>> correlated_ctes;
  std::vector<std::unique_ptr<Query>> writing_ctes;

  // INSERT, UPDATE, DELETE. relations[target] is the table.
  uint32_t target = 0;
  std::vector<uint32_t> insert_columns;  // positions in the table, one a source column
  std::unique_ptr<Query> source;  // INSERT: VALUES or SELECT, already cast to the columns' types
  std::vector<Assignment> assignments;  // UPDATE
  std::vector<Assignment> defaults;     // INSERT: columns that the source does not give
  // All CHECK constraints of the table, bound to relations[target]; name for the error.
  std::vector<std::pair<std::string, ExprPtr>> checks;
  // WITH CHECK OPTION: conditions on new rows, by the name of their view, innermost first.
  std::vector<std::pair<std::string, ExprPtr>> view_checks;
  std::vector<PolicyCheck> policy_checks;
  std::vector<MergeAction> merge_actions;  // `from` joins the source (left) with the target
  std::unique_ptr<OnConflict> on_conflict;
  CursorPosition cursor;

  Query();
  ~Query();
};

// The primary key, or hidden row id, of a table that is relation `relation`.
std::vector<ExprPtr> key_columns(const TableDescriptor& table, uint32_t relation);

std::unique_ptr<Query> clone_query(const Query& q);  // deep

}  // namespace quorate::sql
