// A policy is tested where its table is read, so a sub-query in it can't become a join. If it lists
// a few values of an indexed column, these values find the rows instead:
//
//   USING (team IN (SELECT team FROM members WHERE person = 7))
//   USING (EXISTS (SELECT FROM members m WHERE m.team = documents.team AND m.person = 7))
//   USING (team = ANY (ARRAY(SELECT DISTINCT team FROM members WHERE person = 7)))
#include "sql/plan/access_path.h"
#include "sql/plan/cost.h"
#include "sql/plan/rules/rewrites.h"
#include "sql/plan/trial_plan.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace {

// Where no index is used after all, each row is compared with every value.
constexpr double kListedKeysMax = 1000;

std::optional<UncorrelatedExists> listed_keys(const Expr& e) {
  if (e.kind != ExprKind::kInSubquery) return uncorrelate(e);
  if (e.negated || e.args.size() != 1 || !is_closed(*e.subquery) || !chooses_rows(*e.subquery) ||
      has_effects(*e.subquery) || !e.subquery->distinct_on.empty() || !e.subquery->order_by.empty())
    return std::nullopt;
  if (e.input_collation != 0 ||
      equality_of_collation(e.subquery->targets[0].expr->collation) != nullptr)
    return std::nullopt;
  UncorrelatedExists out{clone_query(*e.subquery)};
  out.values.push_back(clone(*e.args[0]));
  out.equal.push_back(comparison_operator(ComparisonKind::kEqual, e.args[0]->type.oid));
  return out;
}

void list_policy_keys(Query& q, ExprPtr& condition, double rows, const PlanContext& context) {
  std::optional<UncorrelatedExists> parts = listed_keys(*condition);
  if (!parts || parts->values.size() != 1 || parts->equal[0] == nullptr) return;
  const Expr* column = plain_column(*parts->values[0]);
  const Oid type = parts->keys->targets[0].expr->type.oid;
  if (column == nullptr || !is_indexed(q, *column) || array_type(type) == oid::kInvalid ||
      element_type(stored_as(type)) != 0 || hash_fn(type) == nullptr)
    return;
  const std::optional<PlanEstimate> once = estimate_plan(*parts->keys, context);
  if (!once || once->rows > kListedKeysMax ||
      (condition->kind == ExprKind::kExists && once->cost >= rows * cost::kSeek))
    return;
  MARK("sql: rule policy_subqueries_as_keys");
  ExprPtr list = make_expr(ExprKind::kArraySubquery, array_type(type));
  list->subquery = std::move(parts->keys);
  list->subquery->distinct = true;
  condition = make_comparison(parts->equal[0], std::move(parts->values[0]), std::move(list));
  condition->kind = ExprKind::kAnyOf;
}

}  // namespace

void policy_subqueries_as_keys(Query& q, const PlanContext& context) {
  for (Relation& r : q.relations) {
    if (!r.policy || !has_subquery(*r.policy)) continue;
    const double rows = rows_to_test(q, context);
    std::vector<ExprPtr> conditions = take_conjuncts(r.policy);
    for (ExprPtr& c : conditions) list_policy_keys(q, c, rows, context);
    r.policy = all_of(std::move(conditions));
  }
}

}  // namespace quorate::sql
