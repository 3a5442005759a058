// Takes out of an OR what all its branches have in common, so that it can join tables or use an
// index:
//
//   (a.k = b.k AND a.x = 1) OR (a.k = b.k AND b.y = 2)      a.k = b.k AND (a.x = 1 OR b.y = 2)
#include "base/stack.h"
#include "sql/plan/access_path.h"
#include "sql/plan/conditions.h"
#include "sql/plan/rules/rewrites.h"
#include "sql/plan/rules/simplify.h"

namespace quorate::sql {
namespace {

using OrBranch = std::vector<ExprPtr>;  // its conjuncts

bool same_condition(const Expr& a, const Expr& b) {
  return same_expr(a, b) ||
         (is_equality(a) && is_equality(b) && a.op->commutator == b.op->oid &&
          same_expr(*a.args[0], *b.args[1]) && same_expr(*a.args[1], *b.args[0]));
}

// Moves the conditions that stand in every branch to `common`. One that may fail moves only if each
// row met it first anyway: it leads the first branch, and it needs all the relations of the OR.
void take_common(std::vector<OrBranch>& branches, const std::vector<uint32_t>& relations,
                 std::vector<ExprPtr>* common) {
  OrBranch& first = branches[0];
  const auto others = std::span(branches).subspan(1);
  for (size_t i = 0; i < first.size();) {
    const Expr& candidate = *first[i];
    const auto same = [&](const ExprPtr& e) { return same_condition(candidate, *e); };
    const auto has_it = [&](const OrBranch& branch) { return std::ranges::any_of(branch, same); };
    if (!std::ranges::all_of(others, has_it) ||
        !(cannot_fail(candidate) || (i == 0 && relations_of(candidate) == relations))) {
      ++i;
      continue;
    }
    for (OrBranch& branch : others) std::erase_if(branch, same);
    common->push_back(std::move(first[i]));
    first.erase(first.begin() + static_cast<ptrdiff_t>(i));
  }
}

// Appends the conjuncts that `either` becomes.
bool factor_branches(ExprPtr either, std::vector<ExprPtr>* out) {
  const std::vector<uint32_t> relations = relations_of(*either);
  bool changed = false;
  std::vector<OrBranch> branches;
  for (ExprPtr& arg : either->args) {
    changed |= factor_condition(arg);
    branches.push_back(take_conjuncts(arg));
  }
  const size_t before = out->size();
  take_common(branches, relations, out);
  // A branch of which nothing is left is true.
  if (std::ranges::none_of(branches, &OrBranch::empty)) {
    for (size_t i = 0; i < branches.size(); ++i) either->args[i] = all_of(std::move(branches[i]));
    changed |= out->size() > before;
    out->push_back(std::move(either));
    return changed;
  }
  return true;
}

}  // namespace

bool factor_condition(ExprPtr& condition) {
  check_stack();
  std::vector<const Expr*> parts;
  split_conjuncts(condition.get(), &parts);
  if (std::ranges::count(parts, ExprKind::kOr, &Expr::kind) == 0) return false;
  bool changed = false;
  std::vector<ExprPtr> conjuncts;
  for (ExprPtr& e : take_conjuncts(condition)) {
    if (e->kind == ExprKind::kOr && !is_volatile(e))
      changed |= factor_branches(std::move(e), &conjuncts);
    else
      conjuncts.push_back(std::move(e));
  }
  condition = all_of(std::move(conjuncts));
  return changed;
}

void factor_or(Query& q, const PlanContext&) {
  for_each_condition(
      q, [](ExprPtr& condition) { MARK_IF(factor_condition(condition), "sql: rule factor_or"); });
}

}  // namespace quorate::sql
