#include "base/stack.h"
#include "sql/plan/conditions.h"
#include "sql/plan/planner_impl.h"
#include "values/types/array.h"

namespace quorate::sql {

// Whether `e` has one value for a row of these relations, without running a sub-query.
bool QueryPlanner::depends_only_on(const Expr& e, const std::vector<uint32_t>& relations) const {
  bool ok = !runs_subquery(e);
  walk(e, [&](const Expr& x) {
    if (x.kind == ExprKind::kColumn && x.levels_up == 0)
      ok = ok && std::ranges::binary_search(relations, x.relation);
    if (x.kind == ExprKind::kCall) ok = ok && !is_volatile_call(x);
  });
  return ok;
}

void QueryPlanner::add_note(std::string_view name, const std::vector<const Expr*>& conjuncts,
                            PlanNode* node) const {
  if (conjuncts.empty()) return;
  std::string text;
  for (const Expr* e : conjuncts)
    text += (text.empty() ? "" : " AND ") + describe(query_, *e, parents_);
  node->notes.push_back(std::string(name) + ": " +
                        (conjuncts.size() > 1 ? "(" + text + ")" : text));
}

// Whether everything that `e` needs stands in `available` or further out.
bool QueryPlanner::computable(const Expr& e, const Layout* available, const RowScope* outer) const {
  if (runs_subquery(e)) return false;
  bool ok = true;
  const ExprScope s = scope(available, outer);
  std::function<void(const Expr&)> visit = [&](const Expr& x) {
    if (x.kind == ExprKind::kColumn && !s.find(x)) ok = false;
    if (x.kind == ExprKind::kCall && is_volatile_call(x)) ok = false;
  };
  walk(e, visit);
  return ok;
}

Result<Planned> QueryPlanner::add_filter(Planned input, const std::vector<const Expr*>& conjuncts) {
  if (conjuncts.empty()) return input;
  RETURN_IF_ERROR(add_system_keys(&input, conjuncts));
  auto& node = put_above<FilterNode>(&input.node);
  node.rows = std::max(1.0, node.rows * estimator_.share(conjuncts, given_));
  // As in PostgreSQL, a sub-query runs only for the rows that pass the cheaper conditions.
  std::vector<const Expr*> in_order = conjuncts;
  std::ranges::stable_partition(in_order, [this](const Expr* e) { return !runs_subquery(*e); });
  for (const Expr* e : in_order) {
    ASSIGN_OR_RETURN(const bool listed, add_system_key_list(*e, input.layout, &node));
    if (listed) continue;
    ASSIGN_OR_RETURN(node.exprs.emplace_back(), compile_filter(*e, input.layout));  // all must hold
  }
  add_note("Filter", in_order, &node);
  show_subplans_under(&node);
  return input;
}

static void give_all_columns(const Relation& r, uint32_t relation, Planned* out) {
  for (uint32_t i = 0; i < r.columns.size(); ++i) {
    out->layout.add_column(relation, i, i);
    out->node->types.push_back(r.columns[i].type);
  }
  out->node->width = static_cast<uint32_t>(r.columns.size());
  out->node->label = r.alias;
}

Result<Planned> QueryPlanner::plan_values(uint32_t relation) {
  const Relation& r = query_.relations[relation];
  Planned out;
  out.node = make_node<ValuesNode>();
  for (const auto& row : r.values) {
    std::vector<CompiledExpr>& compiled = out.node->as<ValuesNode>().value_rows.emplace_back();
    for (const ExprPtr& e : row) {
      ASSIGN_OR_RETURN(compiled.emplace_back(), compile(*e, out.layout));
    }
  }
  give_all_columns(r, relation, &out);
  out.node->rows = static_cast<double>(r.values.size());
  return out;
}

Result<PlanPtr> QueryPlanner::plan_function(const Expr& function) {
  const ExprScope s = scope(nullptr, outer_);
  auto node = make_node<FunctionScanNode>();
  node->width = 1;
  SetCall call;
  call.function = function.function;
  call.result = function.type;
  call.collation = function.input_collation;
  if (call.function == nullptr || !call.function->returns_set()) {
    ASSIGN_OR_RETURN(CompiledExpr value, s.compile(function));
    node->exprs.push_back(std::move(value));
  } else {
    for (const ExprPtr& e : function.args) {
      ASSIGN_OR_RETURN(CompiledExpr c, s.compile(*e));
      call.args.push_back(std::move(c));
      call.arg_types.push_back(e->type);
    }
    node->width = std::max(1u, static_cast<uint32_t>(call.function->columns.size()));
    compiled_so_far().add(*call.function);
    node->calls.push_back(std::move(call));
  }
  node->fields = function.fields;
  if (node->fields) node->width = static_cast<uint32_t>(node->fields->size());
  return node;
}

// How many rows a function gives, where its kind or its arguments tell that.
static std::optional<double> rows_of_function(const Expr& call) {
  if (call.kind == ExprKind::kCall && !call.function->returns_set()) return 1;
  if (call.kind != ExprKind::kSetReturning || call.args.empty()) return std::nullopt;
  const Expr& first = *call.args[0];
  if (call.function->name == "unnest" && element_type(first.type.oid) != 0) {
    if (first.kind == ExprKind::kArray) return static_cast<double>(first.args.size());
    const std::optional<Datum> array = known_value(first);
    if (array && !array->is_null()) return static_cast<double>(array_cardinality(*array));
  }
  if (call.function->name != "generate_series" || call.args.size() != 2 ||
      !is_integer_type(call.type.oid))
    return std::nullopt;
  const std::optional<Datum> from = known_value(first), to = known_value(*call.args[1]);
  if (!from || !to || from->is_null() || to->is_null()) return std::nullopt;
  return static_cast<double>(to->as_int()) - static_cast<double>(from->as_int()) + 1;
}

Result<Planned> QueryPlanner::plan_functions(uint32_t relation) {
  const Relation& r = query_.relations[relation];
  Planned out;
  if (r.rows_from) {
    out.node = make_node<FunctionScanNode>();
    for (const ExprPtr& function : r.function->args) {
      ASSIGN_OR_RETURN(PlanPtr part, plan_function(*function));
      out.node->children.push_back(std::move(part));
    }
  } else {
    ASSIGN_OR_RETURN(out.node, plan_function(*r.function));
  }
  out.node->as<FunctionScanNode>().with_ordinality = r.with_ordinality;
  out.node->rows = 100;
  // Only the choice between searching a table and reading it whole gains from the real number.
  if (std::ranges::count(query_.relations, Relation::Kind::kTable, &Relation::kind) > 0)
    out.node->rows = std::max(1.0, rows_of_function(*r.function).value_or(out.node->rows));
  give_all_columns(r, relation, &out);
  return out;
}

Result<Planned> QueryPlanner::plan_inner_query(uint32_t relation, const Query& inner) {
  Planned out;
  if (inner.shared) {
    ASSIGN_OR_RETURN(out.node, plan_cte_scan(inner));
  } else {
    std::vector<const Query*> parents = parents_;
    parents.insert(parents.begin(), &query_);
    QueryPlanner planner(state_, inner, outer_, parents);
    ASSIGN_OR_RETURN(out.node, planner.plan_select());
  }
  for (uint32_t i = 0; i < query_.relations[relation].columns.size(); ++i)
    out.layout.add_column(relation, i, i);
  return out;
}

// Everything that is not a table with paths to choose from.
Result<Planned> QueryPlanner::plan_relation(uint32_t relation) {
  const Relation& r = query_.relations[relation];
  Planned out;
  const auto all_columns = [&] { give_all_columns(r, relation, &out); };
  const ExprScope s = scope(nullptr, outer_);
  switch (r.kind) {
    case Relation::Kind::kSystemTable:
      return plan_system_scan(relation);
    case Relation::Kind::kSubquery:
    case Relation::Kind::kCte:
      return plan_inner_query(relation, *r.subquery);
    case Relation::Kind::kWorkTable: {
      const std::optional<Slot> round = s.find(*r.function);
      CHECK(round.has_value());
      out.node = make_node<WorkTableScanNode>();
      out.node->as<WorkTableScanNode>().recursion_level = round->level;
      all_columns();
      return out;
    }
    case Relation::Kind::kValues:
      return plan_values(relation);
    case Relation::Kind::kFunction:
      return plan_functions(relation);
    case Relation::Kind::kTable:
    case Relation::Kind::kJoin:
      break;
  }
  return internal_error("a relation without a plan");
}

Result<QueryPlanner::Item> QueryPlanner::make_item(uint32_t relation) {
  const Relation& r = query_.relations[relation];
  Item item;
  item.relations = {relation};
  if (r.kind == Relation::Kind::kTable) {
    item.relation = relation;
    item.rows = estimator_.rows(relation);
    return item;
  }
  // What refers to relations beside it waits until these are there.
  std::set<uint32_t> needs;
  for_each_column(r, [&](uint32_t other, uint32_t) { needs.insert(other); });
  if (!subset({needs.begin(), needs.end()}, given_)) {
    item.relation = relation;
    item.needs.assign(needs.begin(), needs.end());
    return item;
  }
  ASSIGN_OR_RETURN(item.planned, plan_relation(relation));
  item.rows = item.planned.node->rows;
  if (r.subquery && !r.subquery->shared && query_.relations.size() > 1) {
    item.subquery = relation;
    item.whole = estimate_of(item.planned.node.get());
  }
  return item;
}

// A function's rows can only be guessed, so a table is joined before those that it does not need.
std::vector<QueryPlanner::Item>::const_iterator QueryPlanner::place_of_left_join(
    const Item& item, const std::vector<Item>& before) const {
  const auto can_follow = [&](const Item& other) {
    const Relation& r = query_.relations[other.relations[0]];
    return other.nullable != nullptr && other.nullable->relation && other.by_row &&
           r.kind == Relation::Kind::kFunction && !calls_volatile(*r.function) &&
           !has_subquery(*r.function) && !subset(other.relations, item.after);
  };
  if (!item.is_table() || !enabled("reorder_outer_joins")) return before.end();
  return std::find_if_not(before.rbegin(), before.rend(), can_follow).base();
}

Status QueryPlanner::flatten(const FromNode& node, FromParts* parts) {
  check_stack();
  if (node.relation) {
    ASSIGN_OR_RETURN(Item item, make_item(*node.relation));
    parts->items.push_back(std::move(item));
    return Status();
  }
  switch (node.join) {
    case JoinKind::kInner:
      RETURN_IF_ERROR(flatten(*node.left, parts));
      RETURN_IF_ERROR(flatten(*node.right, parts));
      split_conjuncts(node.condition.get(), &parts->conjuncts);
      return Status();
    case JoinKind::kSemi:
    case JoinKind::kAnti:
      parts->reductions.push_back(&node);
      return flatten(*node.left, parts);
    case JoinKind::kLeft:
    case JoinKind::kRight: {
      // (a LEFT JOIN b) JOIN c equals (a JOIN c) LEFT JOIN b, if what c asks of b is tested last.
      const bool mirrored = node.join == JoinKind::kRight;
      RETURN_IF_ERROR(flatten(mirrored ? *node.right : *node.left, parts));
      ASSIGN_OR_RETURN(Item item,
                       nullable_item(mirrored ? *node.left : *node.right, node.condition.get()));
      const auto place = place_of_left_join(item, parts->items);
      parts->items.insert(place, std::move(item));
      return Status();
    }
    case JoinKind::kFull:
      break;
  }
  if (std::vector<uint32_t> needs = lateral_needs(node); !subset(needs, given_)) {
    parts->items.push_back(
        {.relations = relations_in(node), .needs = std::move(needs), .full_join = &node});
    return Status();
  }
  Item item{.relations = relations_in(node)};
  ASSIGN_OR_RETURN(item.planned, plan_full_join(node));
  item.rows = item.planned.node->rows;
  parts->items.push_back(std::move(item));
  return Status();
}

// LATERAL: the relations beside `side` that anything in it refers to.
std::vector<uint32_t> QueryPlanner::lateral_needs(const FromNode& side) const {
  const std::vector<uint32_t> inside = relations_in(side);
  std::set<uint32_t> used;
  for (uint32_t r : inside)
    for_each_column(query_.relations[r], [&](uint32_t other, uint32_t) { used.insert(other); });
  for (uint32_t r : inside) used.erase(r);
  return {used.begin(), used.end()};
}

Result<QueryPlanner::Item> QueryPlanner::nullable_item(const FromNode& side,
                                                       const Expr* condition) {
  std::vector<uint32_t> after = lateral_needs(side);
  const bool by_row = !after.empty() || (condition != nullptr && runs_subquery(*condition));
  Item item;
  if (side.relation && !by_row) {
    ASSIGN_OR_RETURN(item, make_item(*side.relation));
  }
  item.relations = relations_in(side);
  item.nullable = &side;
  item.by_row = by_row;
  split_conjuncts(condition, &item.on);
  if (condition != nullptr) after = merged(std::move(after), relations_of(*condition));
  std::ranges::set_difference(after, item.relations, std::back_inserter(item.after));
  if (!side.relation && !by_row) RETURN_IF_ERROR(estimate_nested_join(&item));
  return item;
}

// Each side is planned by itself: no condition from outside can pass a full join.
Result<Planned> QueryPlanner::plan_full_join(const FromNode& node) {
  check_stack();
  FromParts first, second;
  RETURN_IF_ERROR(flatten(*node.right, &second));
  RETURN_IF_ERROR(flatten(*node.left, &first));
  ASSIGN_OR_RETURN(Planned left, join_items(std::move(first)));
  Item right;
  if (second.items.size() == 1 && second.conjuncts.empty() && second.reductions.empty()) {
    right = std::move(second.items[0]);
  } else {
    right.relations = relations_in(*node.right);
    ASSIGN_OR_RETURN(right.planned, join_items(std::move(second)));
    right.rows = right.planned.node->rows;
  }
  std::vector<const Expr*> conditions;
  split_conjuncts(node.condition.get(), &conditions);
  return join(std::move(left), std::move(right), JoinKind::kFull, conditions);
}

Result<Planned> QueryPlanner::plan_from(std::vector<const Expr*> conjuncts) {
  if (query_.from == nullptr) {
    Planned p;
    p.node = make_node<ResultNode>();
    return add_filter(std::move(p), conjuncts);
  }
  FromParts parts;
  RETURN_IF_ERROR(flatten(*query_.from, &parts));
  parts.conjuncts.insert(parts.conjuncts.end(), conjuncts.begin(), conjuncts.end());
  return join_items(std::move(parts));
}

}  // namespace quorate::sql
