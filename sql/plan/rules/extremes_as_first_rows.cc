// Gives each min() or max() a query for the first row in its order, if these cost far less:
//
//   SELECT max(lower(name)) FROM t WHERE p HAVING ...
//   SELECT (SELECT lower(name) FROM t WHERE p AND lower(name) IS NOT NULL ORDER BY 1 DESC LIMIT 1) WHERE ...
//
// An index on an expression, or one in each branch of a UNION ALL, can then give that row. The plain
// cases need no estimate, and are those of split_extremes and min_max_by_index.
#include "sql/plan/access_path.h"
#include "sql/plan/cost.h"
#include "sql/plan/rewrite.h"
#include "sql/plan/rules/rewrites.h"
#include "sql/plan/trial_plan.h"

namespace quorate::sql {
namespace {

// Each aggregate gets a copy of the query, so nested ones could double it at every level.
constexpr size_t kCopiedQueryNodesMax = 400;
constexpr double kFirstRowsGain = 4;

// Whether the aggregate gives its greatest argument, or its least. None: it is another.
std::optional<bool> takes_greatest(const Expr& call) {
  const std::string_view name = call.aggregate->info->name;
  const bool greatest = name == "max" || name == "bool_or";
  if ((!greatest && name != "min" && name != "bool_and" && name != "every") ||
      call.args.size() != 1)
    return std::nullopt;
  const Oid type = call.args[0]->type.oid;
  if (type != call.type.oid || compare_fn(type) == nullptr || is_row_type(stored_as(type)) ||
      element_type(stored_as(type)) != 0)
    return std::nullopt;
  return greatest;
}

ExprPtr first_row_of(const Query& whole, const Expr& call, const PlanContext& context) {
  const std::unique_ptr<Query> copy = clone_query(whole);
  ExprPtr out = make_expr(ExprKind::kScalarSubquery, call.type.oid);
  out->type = call.type;
  copy_collation(call, out.get());
  out->subquery = std::make_unique<Query>();
  Query& own = *out->subquery;
  own.relations = std::move(copy->relations);
  own.from = std::move(copy->from);
  own.where = std::move(copy->where);
  if (call.aggregate->filter) add_conditions(own.where, nullptr, clone(*call.aggregate->filter));
  add_conditions(own.where, nullptr, make_test(ExprKind::kIsNotNull, clone(*call.args[0])));
  own.targets.emplace_back().expr = clone(*call.args[0]);
  const bool descending = *takes_greatest(call);
  own.order_by.push_back({0, descending, descending});
  own.limit = make_const({oid::kInt8, -1}, Datum::of_int(1));
  apply_rules(own, context);
  return out;
}

// The places of the query's aggregates, if all are extremes. Otherwise none.
std::vector<ExprPtr*> places_of_extremes(Query& q) {
  std::vector<ExprPtr*> out;
  bool all = true;
  const PlaceVisitor look = [&](ExprPtr& e, uint32_t depth) {
    if (depth > 0 || e->kind != ExprKind::kAggregate) return depth == 0;
    all = all && takes_greatest(*e).has_value();
    out.push_back(&e);
    return false;
  };
  for (Target& t : q.targets) visit_places(t.expr, look);
  visit_places(q.having, look);
  return all ? out : std::vector<ExprPtr*>();
}

}  // namespace

void extremes_as_first_rows(Query& q, const PlanContext& context) {
  if (q.command != Command::kSelect || !q.has_aggregates || !q.group_by.empty() ||
      !q.omitted_keys.empty() || !q.from || !q.from->relation || !q.correlated_ctes.empty())
    return;
  const Relation& r = q.relations[*q.from->relation];
  const std::vector<ExprPtr*> places = places_of_extremes(q);
  if (places.empty() || !r.lockable() ||
      (r.kind == Relation::Kind::kTable && places.size() == 1 && !q.having &&
       extreme_column(**places[0], *r.table) != nullptr))
    return;
  size_t nodes = 0;
  visit_query(q, [&](Expr&, uint32_t) { nodes += places.size(); });
  if (nodes > kCopiedQueryNodesMax || !is_closed(q) || has_effects(q)) return;
  const std::optional<PlanEstimate> whole = estimate_plan(q, context);
  if (!whole || whole->rows_read <= cost::kSmallTableRows) return;
  std::vector<ExprPtr> values;
  double cost = 0;
  for (const ExprPtr* place : places) {
    values.push_back(first_row_of(q, **place, context));
    const std::optional<PlanEstimate> first = estimate_plan(*values.back()->subquery, context);
    if (!first || (cost += first->cost) * kFirstRowsGain > whole->cost) return;
  }
  MARK("sql: rule extremes_as_first_rows");
  for (size_t i = 0; i < places.size(); ++i) *places[i] = std::move(values[i]);
  q.relations.clear();
  q.from.reset();
  q.where = std::move(q.having);
  q.has_aggregates = false;
}

}  // namespace quorate::sql
