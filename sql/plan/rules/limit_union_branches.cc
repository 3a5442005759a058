// The first rows of a UNION ALL are among the first rows of its branches, which an index may give:
//
//   SELECT * FROM (SELECT ... UNION ALL SELECT ...) u ORDER BY at DESC LIMIT 20 OFFSET 40
//
// Here each branch gets ORDER BY at DESC LIMIT 60. The query keeps its own ORDER BY and LIMIT.
#include "base/stack.h"
#include "sql/plan/conditions.h"
#include "sql/plan/rules/rewrites.h"
#include "values/types/collation.h"

namespace quorate::sql {
namespace {

// Beyond this, sorting each branch and then all of them costs more than an index may save.
constexpr int64_t kBranchLimitMax = 10'000;

struct BranchLimit {
  std::vector<SortItem> order;  // the targets are columns of the union
  std::vector<const Collation*> collations;
  int64_t rows = 0;
};

std::optional<int64_t> small_row_count(const ExprPtr& e) {
  const std::optional<Datum> value = e ? known_value(*e) : Datum::of_int(0);
  if (!value || value->is_null() || value->as_int() < 0 || value->as_int() > kBranchLimitMax)
    return std::nullopt;
  return value->as_int();
}

bool is_union_all(const Query& q) {
  return q.set_operation == SetOperation::kUnion && q.set_all && !q.recursive;
}

bool has_own_order(const Query& q) {
  return q.limit || q.offset || !q.order_by.empty() || !q.distinct_on.empty();
}

void limit_branch(Query& branch, const BranchLimit& limit) {
  check_stack();
  if (has_own_order(branch) || branch.shared || !branch.locks.empty()) return;
  if (is_union_all(branch)) {
    limit_branch(*branch.left, limit);
    limit_branch(*branch.right, limit);
    return;
  }
  if (branch.command != Command::kSelect || !branch.from || is_volatile(branch)) return;
  for (size_t i = 0; i < limit.order.size(); ++i) {
    const Expr& key = *branch.targets[limit.order[i].target].expr;
    if (order_of_collation(key.collation) != limit.collations[i]) return;
  }
  MARK("sql: rule limit_union_branches");
  branch.order_by = limit.order;
  branch.limit = make_const({oid::kInt8, -1}, Datum::of_int(limit.rows));
}

// The UNION ALL whose rows `q` sorts and limits, all of them and no others; or null.
Query* sorted_union(Query& q) {
  if (q.set_operation != SetOperation::kNone) return is_union_all(q) ? &q : nullptr;
  if (q.command != Command::kSelect || !q.from || !q.from->relation || q.where ||
      q.has_aggregates || q.has_windows || q.has_set_returning || q.distinct ||
      !q.distinct_on.empty() || !q.locks.empty())
    return nullptr;
  Query* const inner = q.relations[*q.from->relation].subquery.get();
  return inner != nullptr && is_union_all(*inner) && !has_own_order(*inner) && !inner->shared
             ? inner
             : nullptr;
}

}  // namespace

void limit_union_branches(Query& q, const PlanContext&) {
  Query* const all = q.limit && !q.order_by.empty() && !q.with_ties ? sorted_union(q) : nullptr;
  if (all == nullptr) return;
  const std::optional<int64_t> rows = small_row_count(q.limit), skipped = small_row_count(q.offset);
  if (!rows || !skipped) return;
  BranchLimit limit;
  limit.rows = *rows + *skipped;
  for (SortItem item : q.order_by) {
    const Expr* key = q.targets[item.target].expr.get();
    limit.collations.push_back(order_of_collation(key->collation));
    if (all != &q && key->kind == ExprKind::kColumn && key->levels_up == 0)
      key = all->targets[key->index].expr.get();
    if (key->kind != ExprKind::kColumn || key->levels_up != 0) return;
    item.target = key->index;
    limit.order.push_back(item);
  }
  limit_branch(*all->left, limit);
  limit_branch(*all->right, limit);
}

}  // namespace quorate::sql
