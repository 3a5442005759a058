// An OR over several relations can only be tested after their join. Where each of its branches asks
// something of one relation, that is added as a condition which can be tested before the join:
//
//   (a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4)      also a.x = 1 OR a.x = 3, and the same for b
#include "base/stack.h"
#include "sql/plan/conditions.h"
#include "sql/plan/rules/rewrites.h"
#include "sql/plan/rules/simplify.h"

namespace quorate::sql {
namespace {

// A condition on the relation alone that follows from `e`, or null.
ExprPtr restriction_of(const Expr& e, uint32_t relation) {
  check_stack();
  if (e.kind != ExprKind::kAnd && e.kind != ExprKind::kOr)
    return relations_of(e) == std::vector{relation} && cannot_fail(e) ? clone(e) : nullptr;
  std::vector<ExprPtr> parts;
  for (const ExprPtr& arg : e.args) {
    if (ExprPtr part = restriction_of(*arg, relation))
      parts.push_back(std::move(part));
    else if (e.kind == ExprKind::kOr)
      return nullptr;
  }
  return e.kind == ExprKind::kOr ? any_of_conditions(std::move(parts)) : all_of(std::move(parts));
}

void add_restrictions(ExprPtr& condition) {
  std::vector<const Expr*> written;
  split_conjuncts(condition.get(), &written);
  std::vector<ExprPtr> added;
  for (const Expr* e : written) {
    if (e->kind != ExprKind::kOr) continue;
    const std::vector<uint32_t> relations = relations_of(*e);
    if (relations.size() < 2) continue;
    for (const uint32_t relation : relations) {
      ExprPtr restriction = restriction_of(*e, relation);
      const auto same = [&](const Expr* known) { return same_expr(*known, *restriction); };
      if (restriction && std::ranges::none_of(written, same))
        added.push_back(std::move(restriction));
    }
  }
  if (added.empty()) return;
  MARK("sql: rule restrict_by_or");
  add_conditions(condition, nullptr, all_of(std::move(added)));
}

}  // namespace

void restrict_by_or(Query& q, const PlanContext&) { for_each_condition(q, add_restrictions); }

}  // namespace quorate::sql
