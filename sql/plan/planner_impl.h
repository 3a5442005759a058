// The planner's parts; sql/plan/planner.h is what others use.
//
//   planner.cc         a query: FROM, WHERE, aggregation, targets, DISTINCT, ORDER BY, LIMIT
//   plan_where.cc      conditions that are tested once
//   plan_order.cc      the order that an index should give, so that a LIMIT stops early
//   plan_from.cc       relations, outer joins
//   plan_scan.cc       the scans of one table
//   plan_policies.cc   row-level security
//   join_order.cc      the order and the methods of joins, by cost
//   equal_columns.cc   join conditions that follow from others
//   plan_join.cc       joins
//   trial_plan.cc      what a join would cost if its right side ran for each row
//   plan_subquery.cc   sub-queries in expressions
//   plan_volatile.cc   volatile inputs of an aggregation
//   plan_window.cc     window functions
//   plan_with.cc       WITH queries that run once
//   plan_write.cc      INSERT, UPDATE, DELETE
//   plan_lock.cc       row locks, and what is tested again under them
//   plan_merge.cc      the actions of MERGE
//   plan_partitions.cc partitioned tables
#pragma once

#include "base/mark.h"
#include "base/work_meter.h"
#include "sql/plan/access_path.h"
#include "sql/plan/estimate.h"
#include "sql/plan/nodes/aggregate.h"
#include "sql/plan/nodes/compute.h"
#include "sql/plan/nodes/join.h"
#include "sql/plan/nodes/lock.h"
#include "sql/plan/nodes/sort.h"
#include "sql/plan/nodes/with.h"
#include "sql/plan/nodes/write.h"
#include "sql/plan/partition_tree.h"
#include "sql/plan/planner.h"
#include "sql/plan/scope.h"
#include "sql/plan/trial_plan.h"

namespace quorate::sql {

// A node under construction with the meaning of its slots.
struct Planned {
  PlanPtr node;
  Layout layout;
};

// State shared by the planners of a statement's queries.
struct PlanState {
  const PlanContext& context;
  bool read_only = true;
  std::vector<std::unique_ptr<SubPlan>> subplans = {};  // see Plan
  // What is known about each sub-query (plan_subquery.cc).
  struct Subquery {
    bool correlated = false;
    std::optional<uint32_t> first_plan;  // in `subplans`
  };
  std::map<std::tuple<const Query*, int64_t, ExprKind>, Subquery> subqueries = {};
  struct SharedPlan {
    uint32_t number = 0;
    std::shared_ptr<PlanNode> plan;
  };
  std::map<const SharedCte*, SharedPlan> ctes = {};
  std::vector<ExprPtr> moved_aggregates = {};  // out of sub-queries; layouts point to them
  bool writes_in_with = false;
  std::set<uint32_t> decisive_params = {}, estimated_params = {};  // see Plan
  std::map<const TableDescriptor*, PartitionTreePtr> partition_trees = {};
  std::vector<std::shared_ptr<const AppendStep>> appends = {};  // see Plan
  std::map<Oid, std::shared_ptr<const RowCodec>> referenced_codecs = {};
  range::LockMode lock = range::LockMode::kNone;  // see Plan
  bool avoids_waits = false;
  uint32_t trial_plans = 0;
  std::vector<std::unique_ptr<Query>> keyed_queries = {};  // see KeyedQuery
  uint32_t recheck_depth = 0, nested_rechecks = 0;
};

class QueryPlanner {
 public:
  // `outer`: rows that run further out. `parents`: enclosing queries, nearest first.
  QueryPlanner(PlanState& state, const Query& query, const RowScope* outer,
               std::vector<const Query*> parents);

  // The query's visible targets, in order; of a write, its RETURNING list.
  Result<PlanPtr> plan_select();
  Result<PlanPtr> plan_write();
  // For ExprScope::compile(). Gives the position of the plan in Plan::subplans.
  Result<uint32_t> plan_subquery(const Expr& e, const ExprScope& scope) const;

 private:
  // plan_from.cc
  struct Item {
    Planned planned;                      // where it is planned already (sub-queries, full joins)
    std::optional<uint32_t> relation;     // a table that still may choose its path
    std::vector<uint32_t> relations;      // all that it holds, sorted
    std::vector<uint32_t> needs;          // LATERAL: relations beside it that it refers to, sorted
    const FromNode* full_join = nullptr;  // one with `needs`: planned once these are there
    double rows = 1;
    bool keeps_order = false;          // it must be joined in the order of the rows before it
    std::optional<uint32_t> subquery;  // `planned` is that of this relation's query
    PlanEstimate whole;                // of computing a sub-query or a nested join once

    // The nullable side of a left join. It is never first, and is joined by the conditions `on`
    // once the relations `after` (sorted) are there. All other conditions on it come after the join.
    const FromNode* nullable = nullptr;
    std::vector<const Expr*> on;
    std::vector<uint32_t> after;
    bool by_row = false;                   // it must be computed for each row
    std::optional<PlanEstimate> searched;  // a nested join, for one row

    bool is_table() const { return relation && needs.empty(); }
  };
  // Inner and left joins in any order, and the semi and anti joins that their rows must pass.
  struct FromParts {
    std::vector<Item> items;
    std::vector<const Expr*> conjuncts;
    std::vector<const FromNode*> reductions;
  };
  Result<Planned> plan_from(std::vector<const Expr*> conjuncts);
  std::vector<Item>::const_iterator place_of_left_join(const Item& item,
                                                       const std::vector<Item>& before) const;
  Status flatten(const FromNode& node, FromParts* parts);
  Result<Item> nullable_item(const FromNode& side, const Expr* condition);
  Result<Planned> plan_full_join(const FromNode& node);
  std::vector<uint32_t> lateral_needs(const FromNode& side) const;
  Result<Item> make_item(uint32_t relation);
  Result<Planned> plan_relation(uint32_t relation);
  Result<Planned> plan_inner_query(uint32_t relation, const Query& inner);
  Result<PlanPtr> plan_function(const Expr& function);
  Result<Planned> plan_functions(uint32_t relation);
  Result<Planned> plan_values(uint32_t relation);
  Result<Planned> add_filter(Planned input, const std::vector<const Expr*>& conjuncts);
  void add_note(std::string_view name, const std::vector<const Expr*>& conjuncts,
                PlanNode* node) const;
  bool depends_only_on(const Expr& e, const std::vector<uint32_t>& relations) const;
  bool computable(const Expr& e, const Layout* available, const RowScope* outer) const;

  // plan_scan.cc
  struct TablePath {
    TablePath() = default;
    TablePath(TablePath&&) = default;  // never copied: `path` points into `conditions`
    std::vector<ColumnCondition> conditions;
    AccessPath path;
    std::vector<uint32_t> used;  // as PathWish's
  };
  // One scan, perhaps under a filter; for an OR, a UNION ALL of several (plan_or).
  Result<Planned> plan_scans(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                             const PathWish& wish, std::vector<const Expr*>* left_over);
  bool is_small(uint32_t relation) const;
  bool uses_xmin(uint32_t relation) const;
  PathWish complete_wish(uint32_t relation, PathWish wish) const;
  // `known`: the relations whose columns may be keys, sorted.
  Result<TablePath> best_path(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                              const std::vector<uint32_t>& known, const PathWish& wish = {}) const;
  void weigh_partial_index(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                           const PathWish& wish, PartialIndex* index) const;
  void note_params(uint32_t relation, const TablePath& found,
                   const std::vector<const Expr*>& conjuncts);
  Result<Planned> plan_path(uint32_t relation, const TablePath& found,
                            const std::vector<const Expr*>& conjuncts);
  struct OrPath {
    const Expr* either = nullptr;  // null: none
    double cost = 0, rows = 0;
  };
  Result<OrPath> cheapest_or(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                             const std::vector<uint32_t>& known, bool sorted, double limit) const;
  // The same among the ORs that are parts of `branch`. These parts are among the conjuncts.
  Result<OrPath> cheapest_inner_or(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                                   const Expr& branch, const std::vector<uint32_t>& known,
                                   double limit) const;
  // It stops adding up costs at `limit`.
  Result<OrPath> path_by_branches(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                                  const Expr* either, const std::vector<uint32_t>& known,
                                  double limit) const;
  Result<Planned> plan_or(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                          const Expr* either);

  // plan_by_value.cc. Nothing: one path suits all values.
  Result<std::optional<Planned>> plan_by_value(uint32_t relation,
                                               const std::vector<const Expr*>& conjuncts,
                                               const PathWish& wish, const TablePath& usual);

  // plan_where.cc
  Result<Planned> plan_where(std::vector<const Expr*> conjuncts);
  void note_join_params();

  // plan_order.cc
  struct OrderKey {
    const Expr* column;
    PathWish::Order order;
    size_t items;  // of ORDER BY, up to this key
  };
  struct OrderWish {
    PathWish path = {};
    size_t items = 0;  // of ORDER BY, which path.order stands for
  };
  std::vector<OrderKey> order_keys() const;
  Result<OrderWish> order_wish(const std::vector<const Expr*>& where) const;
  void note_given_order(size_t items, const PlanNode& rows);
  void add_presorted_keys(SortNode* node) const;
  bool is_sorted_as_wanted(uint32_t relation) const;
  void add_presorted_keys(const Planned& input, AggregateNode* node) const;

  // plan_policies.cc
  // The rows of a table that its policy lets through.
  Result<Planned> plan_table(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                             const PathWish& wish, std::vector<const Expr*>* left_over);
  bool scan_can_test(uint32_t relation, const Expr& e) const;
  // What may choose the table's path: its policy, then those of `conjuncts` that leak nothing.
  std::vector<const Expr*> path_conditions(uint32_t relation,
                                           const std::vector<const Expr*>& conjuncts) const;
  // The parts of its policy that are tested above the scan.
  std::vector<const Expr*> late_policy(uint32_t relation) const;
  Status add_policy_checks(TableWrite* write);

  // join_order.cc. `have`: the relations joined so far, with given_.
  struct JoinStep {
    double cost = 0, rows = 1;
    bool linked = false;   // not a cross join
    bool probes = false;   // an index is searched for each row
    bool ordered = false;  // a first step gives the wished order
  };
  struct JoinOrder {
    std::vector<size_t> items;
    double cost = 0, rows = 1;
    bool ordered = false;  // the order of the first item's rows is kept
  };
  // Those that can be tested once the item is joined, and not before.
  std::vector<const Expr*> conditions_of(const Item& item, const std::vector<uint32_t>& have,
                                         const std::vector<const Expr*>& all) const;
  Result<JoinStep> first_step(const Item& item, const std::vector<const Expr*>& conjuncts,
                              const PathWish& wish = {}) const;
  Result<JoinStep> next_step(double rows, const std::vector<uint32_t>& have, const Item& item,
                             JoinKind kind, const std::vector<const Expr*>& conditions) const;
  Result<JoinStep> step_by_or(JoinStep whole, double rows, const std::vector<uint32_t>& have,
                              uint32_t relation, const std::vector<const Expr*>& conditions,
                              double path_cost) const;
  Result<JoinStep> nullable_step(double rows, const std::vector<uint32_t>& have,
                                 const Item& item) const;
  Result<JoinOrder> cheapest_order(const FromParts& parts) const;
  Result<JoinOrder> order_from(const FromParts& parts, size_t first, JoinStep last) const;
  Result<JoinOrder> order_for_limit(const FromParts& parts, JoinOrder best) const;
  Result<JoinOrder> choose_order(const FromParts& parts) const;
  Result<bool> inner_side_leads(const FromParts& parts, const Item& inner,
                                const std::vector<const Expr*>& conditions) const;

  // equal_columns.cc
  void add_implied_equalities(FromParts* parts);
  // `conditions` are those of one join. Leaves one equality of each class.
  void drop_redundant_equalities(std::vector<const Expr*>* conditions) const;

  // trial_plan.cc
  // A sub-query of FROM with the keys of a join moved inside it, to run for each outer row.
  struct KeyedQuery {
    const Query* query = nullptr;
    PlanEstimate once;
  };
  // Null: no key of these conditions lets the item use an index.
  const KeyedQuery* keyed_query(const Item& item, const std::vector<uint32_t>& have,
                                const std::vector<const Expr*>& conditions) const;
  Status estimate_nested_join(Item* item);
  Status compare_nested_join(Item* item);
  bool may_try_a_plan() const;  // each call uses up some of the statement's allowance

  // plan_join.cc
  Result<Planned> join_items(FromParts parts);
  Result<bool> semi_as_inner(const FromNode& node, FromParts* parts);
  std::vector<uint32_t> relations_with(const Layout& layout) const;
  Result<Planned> join_by_row(Planned left, const Item& right, JoinKind kind,
                              const std::vector<const Expr*>& conditions);
  Result<Planned> join_whole(Planned left, Item right, JoinKind kind,
                             const std::vector<const Expr*>& conditions);
  Result<PathWish> merge_wish(const Planned& left, uint32_t relation,
                              const std::vector<const Expr*>& own,
                              const std::vector<const Expr*>& links) const;
  bool can_merge(const Planned& left, const Planned& right, JoinKind kind,
                 const std::vector<const Expr*>& conditions) const;
  Result<Planned> join(Planned left, Item right, JoinKind kind,
                       const std::vector<const Expr*>& conditions);
  Result<Planned> join_nullable(Planned left, Item right);
  bool hashes_left_side(const Planned& left, const Planned& right, JoinKind kind,
                        bool keeps_order) const;
  Result<Planned> reduce(Planned left, const FromNode& node, bool ordered);
  Result<bool> lookup_join(Planned* left, uint32_t relation, JoinKind kind,
                           const std::vector<const Expr*>& conditions);
  Result<Planned> hash_join(Planned left, Planned right, JoinKind kind,
                            const std::vector<const Expr*>& conditions);
  Result<Planned> nested_loop(Planned left, JoinKind kind,
                              const std::function<Result<Planned>()>& plan_right);

  // plan_subquery.cc
  PlanState::Subquery& known_subquery(const Expr& e) const;
  // Whether it has a sub-query that costs something for each row: a correlated one, or IN.
  bool runs_subquery(const Expr& e) const;
  // Moves the sub-queries that were planned since the last call into PlanNode::subplans.
  void show_subplans_under(PlanNode* node);
  // Gives one row with its value, and sees the row of `layout` one level out.
  Result<PlanPtr> plan_value(const Expr& e, const Layout& layout);

  // plan_system.cc
  Planned plan_system_scan(uint32_t relation);
  Status add_system_keys(Planned* input, const std::vector<const Expr*>& conjuncts);
  Result<CompiledExpr> compile_filter(const Expr& e, const Layout& layout);
  Result<bool> add_system_key_list(const Expr& e, const Layout& layout, FilterNode* filter);
  Status plan_system_key_subqueries(Planned* left, const FromNode& right,
                                    const std::vector<const Expr*>& conditions);

  // plan_volatile.cc
  Status compute_volatile_inputs(const std::vector<const Expr*>& calls, Planned* input);
  bool must_compute_once(const Expr& e) const;
  Status compute_once(const Expr& e, const Expr* filter, Planned* input);

  // plan_grouping_sets.cc
  Status compute_keys_of_sets(Planned* input);
  Status add_grouping_sets(Planned* input, AggregateNode* aggregate, Layout* layout);
  std::vector<int32_t> grouping_values(const Expr& call) const;

  // plan_lock.cc
  struct ConditionPart;
  Status lock_rows(Planned* p);
  // Marks the scan if it only finds what SKIP LOCKED is then to lock. It has its columns already.
  void mark_skip_locked(uint32_t relation, ScanNode* scan) const;
  RowChoice row_choice(const Planned& input) const;
  Status add_lock_rows(const std::vector<RowLock>& locks, Planned* p);
  Result<LockTarget> lock_target(uint32_t relation, const Layout& layout);
  void split_joins(const FromNode& node, const FromNode* nullable,
                   std::vector<ConditionPart>* parts) const;
  bool fixes_key(uint32_t relation, const std::vector<ConditionPart>& parts,
                 const std::vector<uint32_t>& locked) const;
  Result<Recheck> plan_recheck(const ConditionPart& part, const Layout& row);
  Status keep_sort_keys(const Layout& found, const Layout& row, Planned* p);
  Result<Planned> plan_for_row(const ConditionPart& part, const Layout& row);

  // plan_merge.cc
  Status add_merge_steps(MergeNode* node, const Layout& layout);

  // plan_partitions.cc
  Result<PartitionTreePtr> partition_tree(const TablePtr& table);
  Result<Planned> plan_partitions(uint32_t relation, const std::vector<const Expr*>& conjuncts,
                                  PathWish wish, std::vector<const Expr*>* left_over);
  Status append_leaf(uint32_t relation, uint32_t at, const std::vector<const Expr*>& conjuncts,
                     const PathWish& wish, AppendStep* step, AppendNode* append);
  Status add_check_conditions(uint32_t relation, const PartitionTree& tree,
                              const std::vector<const Expr*>& conjuncts, PartitionFilter* filter);
  Status partition_filter(uint32_t relation, const PartitionTree& tree,
                          const std::vector<const Expr*>& conjuncts, PartitionFilter* filter);
  Status add_key_conditions(uint32_t relation, const TableDescriptor& level,
                            const std::vector<const Expr*>& conjuncts, PartitionFilter* filter);
  Status add_partitions(TableWrite* write, TableWrite* root);
  Status add_declared_key(const ForeignKeyDescriptor& key, ChildStep* step, TableWrite* root);

  // plan_window.cc
  Status windows(Planned* p);

  // plan_with.cc
  Result<PlanPtr> plan_cte_scan(const Query& cte);

  // planner.cc
  Result<PlanPtr> plan_read();
  Result<std::vector<uint32_t>> append_keys(const std::vector<const Expr*>& keys, Planned* p);
  Result<Planned> plan_core();
  Status aggregate(Planned* p);
  Status project(Planned* p);
  // Gives a slot to each set-returning call in `exprs` that has none yet (plan_sets.cc).
  Status expand_sets(const std::vector<const Expr*>& exprs, Planned* p);
  static bool narrow_scan(const ProjectNode& projection, PlanNode* below);
  Status distinct(Planned* p);
  Status sort(Planned* p);
  Status limit(Planned* p);
  Status sort_before_locks(Planned* p);
  Result<std::vector<SortKey>> sort_keys(PlanNode* node, const std::vector<uint32_t>& slots);
  Result<Planned> plan_set_operation();
  std::optional<uint32_t> leading_table() const;
  bool extreme_of_index(std::vector<const Expr*>* conjuncts);

  // plan_write.cc
  Result<PlanPtr> plan_insert();
  Result<PlanPtr> plan_update_delete();
  Result<PlanPtr> plan_view_write();
  Result<std::unique_ptr<ChangeNode>> make_change_node();
  Status add_assignments(ChangeNode* node, const Layout& layout);
  Status add_statement_triggers(TableWrite* write) const;
  Result<PlanPtr> add_returning(std::unique_ptr<WriteNode> node, const Layout& input,
                                const std::vector<Type>& input_types);
  Result<std::unique_ptr<TableWrite>> table_write(const Relation& target);
  Status add_foreign_keys(TableWrite* write, TableWrite* root);
  Status add_referencing_keys(const TableDescriptor& referenced, TableWrite* write,
                              TableWrite* root);
  Result<const TableWrite*> action_target(TablePtr table, TableWrite* root);
  Result<CompiledExpr> table_expression(std::string_view sql, const TablePtr& table,
                                        std::optional<Type> type) const;
  Result<CompiledExpr> column_default(const TablePtr& table, uint32_t column) const;

  bool enabled(std::string_view rule) const { return state_.context.rules.enabled(rule); }
  ExprScope scope(const Layout* layout, const RowScope* outer) const {
    return {&query_, layout, outer, &parents_, this};
  }
  Result<CompiledExpr> compile(const Expr& e, const Layout& layout) const {
    return scope(&layout, outer_).compile(e);
  }

  PlanState& state_;
  const Query& query_;
  const RowScope* outer_;
  std::vector<const Query*> parents_;
  Estimator estimator_{query_, state_.context};
  mutable std::map<const Expr*, std::vector<uint32_t>> relations_of_;  // of conjuncts
  mutable std::map<std::pair<uint32_t, std::vector<const Expr*>>, KeyedQuery> keyed_queries_;
  std::map<uint32_t, std::set<uint32_t>> used_columns_;  // by relation
  std::vector<uint32_t> given_;  // relations of this query whose row stands further out, sorted
  bool order_given_ = false;     // the scan gives ORDER BY's order
  std::vector<const Expr*> keys_only_;  // conditions that the scan at hand must not test as filters
  mutable std::vector<const SubPlan*> unshown_;  // see show_subplans_under()
  PathWish wish_;
  // The order that the rows of FROM have, and how many items of ORDER BY that is.
  std::vector<PathWish::Order> presorted_;
  size_t presorted_items_ = 0;
  ExprPtr extreme_not_null_;               // a conjunct of extreme_of_index()
  const Relation* leaf_ = nullptr;         // the partition that plan_scans() is to read instead
  std::optional<uint32_t> wish_relation_;  // whose path should give it
  // Join conditions that follow from others, and the class of equal columns that each belongs to.
  std::vector<ExprPtr> implied_equalities_;
  std::map<const Expr*, uint32_t> equality_classes_;
  uint32_t equality_class_count_ = 0;
  uint32_t lock_relation_ = ~0u;  // UPDATE, DELETE: all its columns and version are wanted
};

// Whether the node can be seen to give one row at most.
bool at_most_one_row(const PlanNode& node);
void add_params(const Expr& e, std::set<uint32_t>* out);
// The children of a kAppend; of another node, itself.
std::vector<PlanNode*> scans_of(PlanNode* node);
// Where the node only looks up primary keys, makes it lock the rows.
bool lock_in_lookups(PlanNode* node, range::LockMode mode, range::WaitPolicy wait);
// Of the table's row: the columns that a foreign key could refer to, and those of the primary key.
std::vector<uint32_t> unique_key_columns(const TableDescriptor& table);
// Whether the condition asks that the target's ctid is one that the statement has read elsewhere.
bool chooses_by_ctid(const Expr& e, const std::vector<uint32_t>& target);
// The slot itself, as an expression.
Result<CompiledExpr> slot_expr(uint32_t slot, Type type);
template <class Node>
std::unique_ptr<Node> make_node() {
  count_work(kCallWork);
  return std::make_unique<Node>();
}
// A node with the columns and the estimate of its input.
template <class Node>
std::unique_ptr<Node> node_above(PlanPtr input) {
  auto node = make_node<Node>();
  node->width = input->width;
  node->types = input->types;
  node->rows = input->rows;
  node->children.push_back(std::move(input));
  return node;
}
// Replaces `*plan` with such a node above it.
template <class Node>
Node& put_above(PlanPtr* plan) {
  *plan = node_above<Node>(std::move(*plan));
  return static_cast<Node&>(**plan);
}
// For EXPLAIN's lines. `parents`: enclosing queries, nearest first.
std::string describe(const Query& query, const Expr& e, std::span<const Query* const> parents = {});

}  // namespace quorate::sql
