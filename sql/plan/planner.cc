#include "sql/plan/planner.h"

#include "base/memory.h"
#include "base/work_meter.h"
#include "sql/analyze/group_keys.h"
#include "sql/analyze/query_walk.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/types.h"
#include "sql/plan/cost.h"
#include "sql/plan/planner_impl.h"
#include "sql/plan/pushdown.h"
#include "sql/plan/rewrite.h"
#include "sql/plan/row_goals.h"
#include "sql/plan/straight_plan.h"
#include "values/functions/text/quote.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

void collect_aggregates(const Expr& e, std::vector<const Expr*>* out) {
  if (e.kind == ExprKind::kAggregate) {
    if (e.levels_up > 0) return;
    for (const Expr* known : *out) {
      if (known == &e || same_expr(*known, e)) return;
    }
    out->push_back(&e);
    return;
  }
  for (const ExprPtr& arg : e.args) {
    if (arg) collect_aggregates(*arg, out);
  }
}

// The aggregates of a query that stand in its sub-queries.
std::vector<const Expr*> aggregates_in_subqueries(const Query& q) {
  std::vector<const Expr*> out;
  const auto search = [&out](Expr& e, uint32_t depth) {
    if (e.kind == ExprKind::kAggregate && depth > 0 && e.levels_up == depth) out.push_back(&e);
  };
  for (const Target& t : q.targets) visit_expr(*t.expr, search);
  if (q.having) visit_expr(*q.having, search);
  return out;
}

// A copy of one, as if it stood in that query.
ExprPtr moved_out(const Expr& call) {
  ExprPtr out = clone(call);
  visit_expr(*out, [&call](Expr& e, uint32_t depth) {
    if (e.levels_up > depth) e.levels_up -= call.levels_up;
  });
  return out;
}

// A key of GROUP BY may be an AND itself. Its parts are not known after the aggregation.
void split_having(const Expr& e, const Layout& groups, std::vector<const Expr*>* out) {
  if (e.kind != ExprKind::kAnd || groups.computed(e)) return out->push_back(&e);
  for (const ExprPtr& arg : e.args) split_having(*arg, groups, out);
}

// The relation's leaf, if all joins above it can go through its rows in their order.
const FromNode* inner_leaf(const FromNode& n, uint32_t relation) {
  if (n.relation) return n.relation == relation ? &n : nullptr;
  if (n.join == JoinKind::kFull) return nullptr;
  if (n.join != JoinKind::kInner)
    return inner_leaf(n.join == JoinKind::kRight ? *n.right : *n.left, relation);
  const FromNode* left = inner_leaf(*n.left, relation);
  return left != nullptr ? left : inner_leaf(*n.right, relation);
}

std::optional<double> constant_number(const ExprPtr& e) {
  const std::optional<Datum> value = e != nullptr ? constant_value(*e) : std::nullopt;
  if (!value || !value->holds_int()) return std::nullopt;
  return static_cast<double>(value->as_int());
}

// See Plan::reads_rows.
bool reads_any_row(const PlanNode& node) {
  const auto* const insert = node.get_if<InsertNode>();
  return node.get_if<ScanNode>() != nullptr || node.kind == NodeKind::kSystemScan ||
         (insert != nullptr && insert->conflict != nullptr) || node.kind == NodeKind::kCteScan ||
         std::ranges::any_of(node.children,
                             [](const PlanPtr& child) { return reads_any_row(*child); });
}

}  // namespace

Result<CompiledExpr> slot_expr(uint32_t slot, Type type) {
  ExprPtr column = make_column(0, 0, type);
  Layout layout;
  layout.add_column(0, 0, slot);
  return ExprScope({nullptr, &layout, nullptr, nullptr, nullptr}).compile(*column);
}

std::string describe(const Query& query, const Expr& e, std::span<const Query* const> parents) {
  // deparse() tells no level, so a copy carries it in the number of the relation.
  constexpr uint32_t kLevel = 1 << 20;
  const ExprPtr copy = parents.empty() ? nullptr : clone(e);
  if (copy) visit_expr(*copy, [](Expr& x, uint32_t) { x.relation += x.levels_up * kLevel; });
  const std::string text = deparse(copy ? *copy : e, [&](uint32_t number, uint32_t column) {
    const uint32_t level = number / kLevel, relation = number % kLevel;
    const Query& owner = level == 0 || level > parents.size() ? query : *parents[level - 1];
    if (relation >= owner.relations.size()) return std::string("?column?");
    const Relation& r = owner.relations[relation];
    std::string name = column < r.columns.size() ? quoted_identifier(r.columns[column].name)
                       : r.table && column == xmin_position(*r.table) ? "xmin"
                                                                      : "?column?";
    return level > 0 || query.relations.size() > 1 ? quoted_identifier(r.alias) + "." + name : name;
  });
  return TypeScope::current() != nullptr ? with_type_names(text) : text;
}

QueryPlanner::QueryPlanner(PlanState& state, const Query& query, const RowScope* outer,
                           std::vector<const Query*> parents)
    : state_(state), query_(query), outer_(outer), parents_(std::move(parents)) {
  for_each_column(query_, [this](uint32_t relation, uint32_t column) {
    used_columns_[relation].insert(column);
  });
  // A row lock rereads the row: its key must be there.
  for (const RowLock& lock : query_.locks) {
    for (uint32_t relation : lock.relations) {
      const Relation& r = query_.relations[relation];
      if (r.kind != Relation::Kind::kTable) continue;
      for (const IndexColumn& c : r.table->indexes[0].columns) {
        for (uint32_t i = 0; i < r.table->columns.size(); ++i) {
          if (r.table->columns[i].id == c.column) used_columns_[relation].insert(i);
        }
        if (r.table->hidden_rowid)
          used_columns_[relation].insert(static_cast<uint32_t>(r.table->columns.size()));
      }
    }
  }
}

// The table whose order the joined rows have, whatever its path: the only one, or the one whose rows
// outer, semi and anti joins go through. Of inner joins, the one that ORDER BY would have first.
std::optional<uint32_t> QueryPlanner::leading_table() const {
  const FromNode* n = query_.from.get();
  while (n != nullptr && !n->relation) {
    switch (n->join) {
      case JoinKind::kLeft:
      case JoinKind::kSemi:
      case JoinKind::kAnti:
        n = n->left.get();
        break;
      case JoinKind::kRight:
        n = n->right.get();
        break;
      case JoinKind::kInner: {
        if (query_.order_by.empty()) return std::nullopt;
        const std::vector<uint32_t> used =
            relations_of(*query_.targets[query_.order_by[0].target].expr);
        n = used.size() == 1 ? inner_leaf(*n, used[0]) : nullptr;
        break;
      }
      case JoinKind::kFull:
        return std::nullopt;
    }
  }
  if (n == nullptr || query_.relations[*n->relation].kind != Relation::Kind::kTable)
    return std::nullopt;
  return n->relation;
}

// SELECT min(c) or max(c) alone: the first or the last entry of an index that begins with what is
// fixed, then c.
bool QueryPlanner::extreme_of_index(std::vector<const Expr*>* conjuncts) {
  if (!query_.has_aggregates || !query_.group_by.empty() || query_.having ||
      query_.relations.size() != 1 || query_.relations[0].kind != Relation::Kind::kTable)
    return false;
  std::vector<const Expr*> found;
  for (const Target& t : query_.targets) collect_aggregates(*t.expr, &found);
  if (found.size() != 1 || !aggregates_in_subqueries(query_).empty()) return false;
  const TableDescriptor& table = *query_.relations[0].table;
  const Expr* column = extreme_column(*found[0], table);
  if (column == nullptr) return false;
  if (const ColumnDescriptor& stored = table.columns[column->index]; !stored.not_null) {
    const auto has_it = [&](const IndexDescriptor& index) {
      return std::ranges::count(index.columns, stored.id, &IndexColumn::column) > 0;
    };
    if (is_row_type(stored_as(stored.type.oid)) || std::ranges::none_of(table.indexes, has_it))
      return false;
    extreme_not_null_ = make_expr(ExprKind::kIsNotNull, oid::kBool, clone(*column));
    conjuncts->push_back(extreme_not_null_.get());
  }
  const bool max = found[0]->aggregate->info->name == "max";
  wish_.order.push_back(
      {column->index, max, max, order_of_collation(found[0]->args[0]->collation)});
  wish_.limit = 1;
  return true;
}

Result<Planned> QueryPlanner::plan_core() {
  std::vector<const Expr*> conjuncts;
  split_conjuncts(query_.where.get(), &conjuncts);
  wish_relation_ = leading_table();
  ASSIGN_OR_RETURN(OrderWish wish, order_wish(conjuncts));
  wish_ = std::move(wish.path);
  const bool extreme = enabled("min_max_by_index") && extreme_of_index(&conjuncts);
  ASSIGN_OR_RETURN(Planned p, plan_where(std::move(conjuncts)));
  if (extreme && std::exchange(order_given_, false)) {
    MARK("sql: rule min_max_by_index");
    auto& first = put_above<LimitNode>(&p.node);
    first.rows = 1;
    ASSIGN_OR_RETURN(first.limit,
                     compile(*make_const({oid::kInt8, -1}, Datum::of_int(1)), p.layout));
  }
  note_given_order(wish.items, *p.node);
  return p;
}

Status QueryPlanner::aggregate(Planned* p) {
  if (!query_.has_aggregates) return Status();
  std::vector<const Expr*> calls;
  for (const Target& t : query_.targets) collect_aggregates(*t.expr, &calls);
  if (query_.having) collect_aggregates(*query_.having, &calls);
  const std::vector<const Expr*> nested = aggregates_in_subqueries(query_);
  for (const Expr* call : nested)
    calls.push_back(state_.moved_aggregates.emplace_back(moved_out(*call)).get());
  std::vector<const Expr*> inputs;
  for (const ExprPtr& g : query_.group_by) inputs.push_back(g.get());
  RETURN_IF_ERROR(expand_sets(inputs, p));
  RETURN_IF_ERROR(compute_volatile_inputs(calls, p));
  RETURN_IF_ERROR(compute_keys_of_sets(p));
  auto node = make_node<AggregateNode>();
  Layout layout;
  for (const ExprPtr& g : query_.group_by) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*g, p->layout));
    const bool dependent = is_dependent_key(query_, node->width);
    if (!dependent && hash_fn(g->type.oid) == nullptr) {
      return {StatusCode::kInvalidArgument, sqlstate::kUndefinedFunction,
              "could not identify an equality operator for type " + format_type(g->type)};
    }
    layout.add_computed(g.get(), node->width++);
    if (g->kind == ExprKind::kColumn && g->levels_up == 0)
      layout.add_column(g->relation, g->index, node->width - 1);
    node->groups.push_back(std::move(c));
    node->group_types.push_back(dependent ? Type{oid::kVoid}  // see hash_key()
                                          : key_type_of(g->type, g->collation));
    node->types.push_back(g->type);
  }
  RETURN_IF_ERROR(add_grouping_sets(p, node.get(), &layout));
  for (const Expr* call : calls) {
    AggregateStep step;
    step.info = call->aggregate->info;
    step.distinct = call->aggregate->distinct;
    step.result = call->type;
    step.collation = call->input_collation;
    for (const ExprPtr& arg : call->args) {
      ASSIGN_OR_RETURN(CompiledExpr c, compile(*arg, p->layout));
      step.args.push_back(std::move(c));
      step.arg_types.push_back(
          {arg->type.oid, arg->type.typmod, order_of_collation(arg->collation)});
    }
    if (call->aggregate->filter) {
      ASSIGN_OR_RETURN(step.filter, compile(*call->aggregate->filter, p->layout));
    }
    for (const auto& o : call->aggregate->order_by) {
      ASSIGN_OR_RETURN(CompiledExpr c, compile(*o.expr, p->layout));
      step.order_keys.push_back({static_cast<uint32_t>(step.order_by.size()), o.expr->type,
                                 o.descending, o.nulls_first,
                                 order_of_collation(o.expr->collation)});
      step.order_by.push_back(std::move(c));
    }
    if (step.info == grouping_function()) step.by_set = grouping_values(*call);
    if (step.info->ordered_set) {
      step.order_keys[0].slot = static_cast<uint32_t>(step.args.size());
      step.order_keys[0].order = order_of_collation(call->args.back()->collation);
    }
    layout.add_computed(call, node->width++);
    node->types.push_back(call->type);
    node->aggregates.push_back(std::move(step));
  }
  uint32_t slot = node->width - static_cast<uint32_t>(nested.size());
  for (const Expr* call : nested) layout.add_computed(call, slot++);
  node->rows = estimator_.groups(inputs, p->node->rows);
  std::string note;
  for (const Expr* key : inputs)
    note += (note.empty() ? "" : ", ") + describe(query_, *key, parents_);
  if (!note.empty()) node->notes.push_back("Group Key: " + note);
  add_presorted_keys(*p, node.get());
  node->children.push_back(std::move(p->node));
  show_subplans_under(node.get());
  if (node->presorted.empty() && enabled("scan_programs"))
    push_down_aggregates(node.get(), inputs, calls, p->layout, scope(nullptr, outer_));
  p->node = std::move(node);
  p->layout = std::move(layout);
  if (query_.having) {
    std::vector<const Expr*> conjuncts;
    split_having(*query_.having, p->layout, &conjuncts);
    ASSIGN_OR_RETURN(*p, add_filter(std::move(*p), conjuncts));
  }
  return Status();
}

// Makes a row of all targets, hidden ones too: their positions are the slots from here on.
Status QueryPlanner::project(Planned* p) {
  std::vector<const Expr*> targets;
  for (const Target& t : query_.targets) targets.push_back(t.expr.get());
  const PlanNode* const input = p->node.get();
  RETURN_IF_ERROR(expand_sets(targets, p));
  auto node = make_node<ProjectNode>();
  bool identity = targets.size() == p->node->width;
  for (uint32_t i = 0; i < targets.size(); ++i) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*targets[i], p->layout));
    identity = identity && c.plain_slot() == i;
    node->types.push_back(targets[i]->type);
    node->exprs.push_back(std::move(c));
  }
  node->width = static_cast<uint32_t>(node->exprs.size());
  node->rows = p->node->rows;
  if (identity || narrow_scan(*node, p->node.get())) return Status();
  if (p->node.get() == input) {
    node->children.push_back(std::move(p->node));
    p->node = std::move(node);
    return Status();
  }
  // The last expansion computes the targets itself.
  auto& expanding = p->node->as<ProjectSetNode>();
  expanding.exprs = std::move(node->exprs);
  expanding.types = node->types;
  expanding.width = node->width;
  return Status();
}

// Lets a scan give the columns of the projection above it, each once, in their order.
bool QueryPlanner::narrow_scan(const ProjectNode& projection, PlanNode* below) {
  if (below->kind != NodeKind::kTableScan && below->kind != NodeKind::kPointGet) return false;
  ScanNode* scan = &below->as<ScanNode>();
  if (scan->with_version) return false;
  std::vector<uint32_t> columns;
  for (const CompiledExpr& e : projection.exprs) {
    auto slot = e.plain_slot();
    if (!slot) return false;
    const uint32_t column = scan->columns[*slot];
    if (std::find(columns.begin(), columns.end(), column) != columns.end()) return false;
    columns.push_back(column);
  }
  scan->columns = std::move(columns);
  scan->types = projection.types;
  scan->width = projection.width;
  return true;
}

Status QueryPlanner::distinct(Planned* p) {
  if (!query_.distinct && query_.distinct_on.empty()) return Status();
  auto node = make_node<DistinctNode>();
  node->width = p->node->width;
  node->types = p->node->types;
  node->rows = std::max(1.0, p->node->rows / 2);
  if (query_.distinct_on.empty()) {
    for (uint32_t i = 0; i < query_.targets.size(); ++i) {
      if (!query_.targets[i].hidden) node->distinct_slots.push_back(i);
    }
  } else {
    node->distinct_slots = query_.distinct_on;
  }
  for (uint32_t s : node->distinct_slots) {
    if (hash_fn(node->types[s].oid) == nullptr) {
      return {StatusCode::kInvalidArgument, sqlstate::kUndefinedFunction,
              "could not identify an equality operator for type " + format_type(node->types[s])};
    }
    node->distinct_types.push_back(key_type_of(node->types[s], query_.targets[s].expr->collation));
  }
  node->children.push_back(std::move(p->node));
  p->node = std::move(node);
  return Status();
}

// `slots`: where each item of ORDER BY stands in the node's row.
Result<std::vector<SortKey>> QueryPlanner::sort_keys(PlanNode* node,
                                                     const std::vector<uint32_t>& slots) {
  std::vector<SortKey> keys;
  std::string note;
  for (size_t i = 0; i < slots.size(); ++i) {
    const SortItem& item = query_.order_by[i];
    const Type type = node->types[slots[i]];
    if (compare_fn(type.oid) == nullptr) {
      return Status(StatusCode::kInvalidArgument, sqlstate::kUndefinedFunction,
                    "could not identify an ordering operator for type " + format_type(type))
          .with_hint("Use an explicit ordering operator or modify the query.");
    }
    keys.push_back({slots[i], type, item.descending, item.nulls_first,
                    order_of_collation(query_.targets[item.target].expr->collation)});
    note += (note.empty() ? "" : ", ") + describe(query_, *query_.targets[item.target].expr) +
            (item.descending ? " DESC" : "");
  }
  node->notes.push_back("Sort Key: " + note);
  return keys;
}

Status QueryPlanner::sort(Planned* p) {
  if (query_.order_by.empty() || order_given_) return Status();
  auto node = make_node<SortNode>();
  node->width = p->node->width;
  node->types = p->node->types;
  node->rows = p->node->rows;
  std::vector<uint32_t> slots;
  for (const SortItem& item : query_.order_by) slots.push_back(item.target);
  ASSIGN_OR_RETURN(node->sort, sort_keys(node.get(), slots));
  add_presorted_keys(node.get());
  auto limit = constant_number(query_.limit);
  auto offset = constant_number(query_.offset);
  if (limit && *limit >= 0 && (offset || !query_.offset) && query_.distinct_on.empty() &&
      !query_.with_ties) {
    node->bound = static_cast<uint64_t>(std::clamp(*limit + offset.value_or(0), 0.0, 1e18));
  }
  node->children.push_back(std::move(p->node));
  p->node = std::move(node);
  return Status();
}

// The slots of the keys; those that are not in the row yet are appended to it.
Result<std::vector<uint32_t>> QueryPlanner::append_keys(const std::vector<const Expr*>& keys,
                                                        Planned* p) {
  auto row = make_node<ProjectNode>();
  row->types = p->node->types;
  for (uint32_t i = 0; i < row->types.size(); ++i) {
    ASSIGN_OR_RETURN(CompiledExpr c, slot_expr(i, row->types[i]));
    row->exprs.push_back(std::move(c));
  }
  std::vector<uint32_t> slots;
  for (const Expr* e : keys) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*e, p->layout));
    if (auto plain = c.plain_slot()) {
      slots.push_back(*plain);
      continue;
    }
    slots.push_back(static_cast<uint32_t>(row->exprs.size()));
    row->exprs.push_back(std::move(c));
    row->types.push_back(e->type);
  }
  // What may be volatile is not computed again.
  for (size_t i = 0; i < keys.size(); ++i)
    if (calls_volatile(*keys[i]) || has_subquery(*keys[i]))
      p->layout.add_computed(keys[i], slots[i]);
  row->width = static_cast<uint32_t>(row->exprs.size());
  row->rows = p->node->rows;
  if (row->width > p->node->width) {
    row->children.push_back(std::move(p->node));
    p->node = std::move(row);
  }
  return slots;
}

// Rows are locked in the order asked for, and no more of them than a LIMIT lets through: the sort
// comes below the locks. What it sorts by is appended to the row.
Status QueryPlanner::sort_before_locks(Planned* p) {
  if (query_.order_by.empty() || order_given_) return Status();
  std::vector<const Expr*> keys;
  for (const SortItem& item : query_.order_by)
    keys.push_back(query_.targets[item.target].expr.get());
  ASSIGN_OR_RETURN(std::vector<uint32_t> slots, append_keys(keys, p));
  auto node = make_node<SortNode>();
  node->width = p->node->width;
  node->types = p->node->types;
  node->rows = p->node->rows;
  ASSIGN_OR_RETURN(node->sort, sort_keys(node.get(), slots));
  add_presorted_keys(node.get());
  node->children.push_back(std::move(p->node));
  p->node = std::move(node);
  order_given_ = true;
  return Status();
}

Status QueryPlanner::limit(Planned* p) {
  if (!query_.limit && !query_.offset) return Status();
  auto node = make_node<LimitNode>();
  node->width = p->node->width;
  node->types = p->node->types;
  node->rows = std::min(p->node->rows, constant_number(query_.limit).value_or(p->node->rows));
  Layout none;
  if (query_.limit) {
    ASSIGN_OR_RETURN(node->limit, compile(*query_.limit, none));
  }
  if (query_.offset) {
    ASSIGN_OR_RETURN(node->offset, compile(*query_.offset, none));
  }
  if (query_.with_ties) {
    std::vector<uint32_t> slots;
    for (const SortItem& item : query_.order_by) slots.push_back(item.target);
    ASSIGN_OR_RETURN(node->sort, sort_keys(node.get(), slots));
  }
  // With their values, a sort keeps only the rows that are wanted.
  for (const Expr* e : {query_.limit.get(), query_.offset.get()})
    if (e != nullptr && p->node->rows > cost::kSmallTableRows)
      add_params(*e, &state_.estimated_params);
  // With theirs, a CASE in ORDER BY may turn out to be a column that an index orders.
  for (const SortItem& item : query_.order_by) {
    const Expr& key = *query_.targets[item.target].expr;
    if (key.kind == ExprKind::kCase && p->node->rows > cost::kSmallTableRows)
      add_params(key, &state_.estimated_params);
  }
  // No more rows need be locked than are wanted.
  PlanNode* below = p->node.get();
  for (;;) {
    while (below->kind == NodeKind::kCteScan && node->limit.is_plain_input())
      below = below->as<CteScanNode>().cte_plan.get();
    if (below->kind == NodeKind::kLockRows && !query_.offset)
      below->as<LockRowsNode>().rows_hint = node->limit;
    if (below->kind != NodeKind::kProject && below->kind != NodeKind::kLockRows) break;
    below = below->children[0].get();
  }
  node->children.push_back(std::move(p->node));
  p->node = std::move(node);
  return Status();
}

Result<Planned> QueryPlanner::plan_set_operation() {
  std::vector<const Query*> parents = parents_;
  parents.insert(parents.begin(), &query_);
  PlanPtr node;
  if (query_.recursive) {
    node = make_node<RecursiveUnionNode>();
    node->as<RecursiveUnionNode>().set_all = query_.set_all;
  } else {
    auto both = make_node<SetOperationNode>();
    both->set_operation = query_.set_operation;
    both->set_all = query_.set_all;
    node = std::move(both);
  }
  Layout work_table;
  work_table.add_column(0, 0, 0);
  const RowScope round{&query_, &work_table, outer_};
  for (const Query* side : {query_.left.get(), query_.right.get()}) {
    const bool repeats = query_.recursive && side == query_.right.get();
    QueryPlanner planner(state_, *side, repeats ? &round : outer_, parents);
    ASSIGN_OR_RETURN(PlanPtr child, planner.plan_select());
    node->rows += child->rows;
    node->children.push_back(std::move(child));
  }
  if (query_.recursive) node->rows *= 10;
  node->width = node->children[0]->width;
  for (uint32_t i = 0; i < node->width; ++i)
    node->types.push_back(
        key_type_of(node->children[0]->types[i], query_.relations[0].columns[i].collation));
  Planned p;
  for (uint32_t i = 0; i < node->width; ++i) p.layout.add_column(0, i, i);
  p.node = std::move(node);
  return p;
}

Result<PlanPtr> QueryPlanner::plan_read() {
  Planned p;
  if (query_.set_operation != SetOperation::kNone) {
    ASSIGN_OR_RETURN(p, plan_set_operation());
  } else {
    ASSIGN_OR_RETURN(p, plan_core());
    RETURN_IF_ERROR(aggregate(&p));
    RETURN_IF_ERROR(windows(&p));
    if (!query_.locks.empty()) RETURN_IF_ERROR(sort_before_locks(&p));
    RETURN_IF_ERROR(lock_rows(&p));
  }
  RETURN_IF_ERROR(project(&p));
  show_subplans_under(p.node.get());
  // DISTINCT ON takes the first of each group in the order asked for; DISTINCT needs no order.
  if (query_.distinct_on.empty()) RETURN_IF_ERROR(distinct(&p));
  RETURN_IF_ERROR(sort(&p));
  if (!query_.distinct_on.empty()) RETURN_IF_ERROR(distinct(&p));
  RETURN_IF_ERROR(limit(&p));
  size_t visible = 0;
  while (visible < query_.targets.size() && !query_.targets[visible].hidden) ++visible;
  if (visible < query_.targets.size()) {
    auto node = make_node<ProjectNode>();
    for (uint32_t i = 0; i < query_.targets.size(); ++i) {
      if (query_.targets[i].hidden) continue;
      ASSIGN_OR_RETURN(CompiledExpr c, slot_expr(i, p.node->types[i]));
      node->exprs.push_back(std::move(c));
      node->types.push_back(p.node->types[i]);
    }
    node->width = static_cast<uint32_t>(node->exprs.size());
    node->rows = p.node->rows;
    node->children.push_back(std::move(p.node));
    p.node = std::move(node);
  }
  return std::move(p.node);
}

bool at_most_one_row(const PlanNode& node) {
  switch (node.kind) {
    case NodeKind::kPointGet:
      return node.as<PointGetNode>().has_one_key();
    case NodeKind::kAggregate:
      return node.as<AggregateNode>().groups.empty();
    case NodeKind::kResult:
      return true;
    case NodeKind::kProject:
    case NodeKind::kFilter:
    case NodeKind::kSort:
    case NodeKind::kLimit:
    case NodeKind::kLockRows:
      return at_most_one_row(*node.children[0]);
    default:
      return false;
  }
}

static bool a_domain_calls_routines(const CatalogSnapshot& catalog) {
  for (auto o = catalog.objects().lower_bound(kDomainBits); o != catalog.objects().end(); ++o)
    for (const CheckDescriptor& c : object_as<TypeDescriptor>(o->second)->checks)
      if (!routines_called(c.expression_sql).empty()) return true;
  return false;
}

static std::vector<CollationId> made_collations_in(const Query& query) {
  std::set<CollationId> found;
  visit_query(const_cast<Query&>(query), [&found](const Expr& e, uint32_t) {
    if (e.collation.is_made()) found.insert(e.collation);
    if (e.input_collation.is_made()) found.insert(e.input_collation);
  });
  return {found.begin(), found.end()};
}

static Result<PlanRef> make_plan(const Query& written, const PlanContext& context) {
  const std::unique_ptr<Query> rewritten = rewrite(written, context);
  const Query& query = rewritten ? *rewritten : written;
  const CompiledCounts before = compiled_so_far();
  auto out = std::make_shared<Plan>();
  out->tables = context.tables;
  PlanState state{context};
  QueryPlanner planner(state, query, nullptr, {});
  const bool reads = query.command == Command::kSelect || query.command == Command::kValues;
  ASSIGN_OR_RETURN(out->root, planner.plan_select());
  out->shared_ctes = static_cast<uint32_t>(state.ctes.size());
  for (const auto& [table, tree] : state.partition_trees)
    out->partitions += std::max<size_t>(1, tree->leaves().size());
  for (const auto& [table, codec] : state.referenced_codecs)
    out->partitions += codec->table().partitions.size();
  if (const TableWrite* write = written_by(*out->root); write != nullptr && out->partitions > 0)
    for (const auto& other : write->others)
      out->partitions += other->children.size() / 4;  // a step is smaller than a scan
  out->named_tables = context.named_tables;
  out->appends = std::move(state.appends);
  if (out->partitions > 0 || out->named_tables != nullptr)
    out->partitions_as_of = context.catalog->published_at();
  out->collations = made_collations_in(query);
  out->writes_in_with = state.writes_in_with;
  out->at_most_one_row = at_most_one_row(*out->root);
  out->command = query.command;
  out->subplans = std::move(state.subplans);
  out->read_only = reads && state.read_only;
  out->reads_rows =
      reads_any_row(*out->root) ||
      std::ranges::any_of(out->subplans, [](const auto& sub) { return reads_any_row(*sub->plan); });
  out->lock = state.lock;
  out->avoids_waits = state.avoids_waits;
  out->calls_routines = compiled_so_far().routine_calls != before.routine_calls ||
                        (compiled_so_far().user_type_values != before.user_type_values &&
                         a_domain_calls_routines(*context.catalog));
  out->waits = compiled_so_far().waiting_calls != before.waiting_calls;
  out->needs_fiber = out->calls_routines || out->waits || !out->subplans.empty() ||
                     compiled_so_far().seldom_waiting_calls != before.seldom_waiting_calls;
  out->keeps_stable_values = !out->calls_routines &&
                             compiled_so_far().volatile_calls == before.volatile_calls &&
                             context.rules.enabled("stable_values");
  out->decisive_params = std::move(state.decisive_params);
  out->estimated_params = std::move(state.estimated_params);
  cost::add_up(out->root.get());
  for (const auto& sub : out->subplans) {
    if (!sub->is_init_plan()) continue;
    cost::add_up(sub->plan.get());
    out->root->startup_cost += sub->plan->cost;
    out->root->cost += sub->plan->cost;
  }
  out->costly = out->root->cost > cost::kWorthPlanning;
  RETURN_IF_ERROR(set_row_goals(out.get(), context.rules));
  if (reads || !query.targets.empty()) {
    for (const Target& t : query.targets) {
      if (!t.hidden)
        out->columns.push_back(
            {t.name,
             is_domain(t.expr->type.oid) ? base_type(*context.catalog, t.expr->type) : t.expr->type,
             t.table_oid, t.column_number, t.expr->collation});
    }
  }
  out->straight = straight_plan(*out);
  return PlanRef(std::move(out));
}

Result<PlanRef> plan(const Query& written, const PlanContext& context) {
  return within_limits(AllocationLimit::kAnySize, [&] { return make_plan(written, context); });
}

}  // namespace quorate::sql
