// Repeats WHERE's silent conditions inside views with a security barrier, where they can use indexes.
#include "sql/plan/leakproof.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// A condition on plain columns of relation `r` alone, as one of its query; or null.
ExprPtr moved_inside(const Expr& condition, uint32_t r, const Query& inner) {
  ExprPtr out = clone(condition);
  bool fits = true;
  visit_places(out, [&](ExprPtr& e, uint32_t) {
    if (e->kind != ExprKind::kColumn) return true;
    fits = fits && e->levels_up == 0 && e->relation == r &&
           inner.targets[e->index].expr->kind == ExprKind::kColumn;
    if (fits) replace_column(e, *inner.targets[e->index].expr, 0);
    return false;
  });
  return fits ? std::move(out) : nullptr;
}

}  // namespace

void push_conditions(Query& q, const PlanContext& context) {
  for (uint32_t r = 0; r < q.relations.size() && q.from; ++r) {
    Query* const inner = q.relations[r].subquery.get();
    if (inner == nullptr || !inner->barrier || !inner->distinct_on.empty()) continue;
    ExprPtr offset = std::move(inner->offset);
    const bool plain = chooses_rows(*inner);
    inner->offset = std::move(offset);
    std::vector<FromPtr*> path;
    if (!plain || !find_leaf(q.from, r, &path) || position_of(q, path).nullable) continue;
    std::vector<const Expr*> conditions;
    split_conjuncts(q.where.get(), &conditions);
    std::vector<ExprPtr> passed;
    for (const Expr* e : conditions)
      if (ExprPtr moved = is_silent(*e, *context.catalog) ? moved_inside(*e, r, *inner) : nullptr)
        passed.push_back(std::move(moved));
    if (passed.empty()) continue;
    MARK("sql: rule push_conditions");
    add_conditions(inner->where, nullptr, all_of(std::move(passed)));
    push_conditions(*inner, context);
  }
}

}  // namespace quorate::sql
