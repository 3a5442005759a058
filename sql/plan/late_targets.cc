// Volatile expressions of a select list are evaluated after ORDER BY, DISTINCT ON and LIMIT, as in PostgreSQL:
//
//   SELECT a, nextval('s') FROM t ORDER BY b LIMIT 3
//   SELECT a, nextval('s') FROM (SELECT a, b FROM t ORDER BY b LIMIT 3)
#include <algorithm>

#include "sql/analyze/group_keys.h"
#include "sql/analyze/query_walk.h"
#include "sql/plan/rewrite.h"
#include "sql/plan/rules/inner_rows.h"

namespace quorate::sql {
namespace {

// Whether the value is there before the select list is computed, even if it is volatile.
bool is_computed_below(const Query& q, const Expr& e) {
  const auto is_it = [&e](const ExprPtr& key) {
    return same_expr(*key, e) || is_collated_copy(*key, e);
  };
  return e.kind == ExprKind::kAggregate || e.kind == ExprKind::kWindow ||
         std::ranges::any_of(q.group_by, is_it);
}

bool has_late_call(const Query& q, const Expr& e) {
  if (is_computed_below(q, e)) return false;
  return is_volatile_call(e) || std::ranges::any_of(e.args, [&q](const ExprPtr& arg) {
           return arg && has_late_call(q, *arg);
         });
}

// Such a key is computed before the windows, and the select list may name that same value.
bool has_volatile_window_key(const Query& q) {
  bool found = false;
  for (const Target& t : q.targets) {
    walk(*t.expr, [&found](const Expr& e) {
      if (e.kind != ExprKind::kWindow) return;
      for (size_t i = e.window->partition_at(); i < e.window->offsets_at(); ++i)
        found = found || calls_volatile(*e.args[i]);
    });
  }
  return found;
}

bool is_late_target(const Query& q, uint32_t target) {
  const Expr& e = *q.targets[target].expr;
  return calls_volatile(e) && has_late_call(q, e) &&
         std::ranges::count(q.distinct_on, target) == 0 &&
         std::ranges::none_of(q.order_by, [=](const SortItem& s) { return s.target == target; });
}

}  // namespace

bool has_late_targets(const Query& q) {
  if (q.command != Command::kSelect || !q.from || (q.order_by.empty() && !q.limit) ||
      q.set_operation != SetOperation::kNone || (q.distinct && q.distinct_on.empty()) ||
      q.has_set_returning || (q.offset && q.with_ties))
    return false;
  // PostgreSQL postpones them only for the sake of a sort.
  if (!q.distinct_on.empty() && q.order_by.empty()) return false;
  if (q.has_windows && has_volatile_window_key(q)) return false;
  // With OFFSET only the sort moves, since skipped rows are evaluated too.
  if (q.offset && (q.order_by.empty() || !q.locks.empty())) return false;
  for (uint32_t i = 0; i < q.targets.size(); ++i) {
    if (is_late_target(q, i)) return true;
  }
  return false;
}

void postpone_late_targets(Query& q) {
  InnerRows rows("");
  for (uint32_t i = 0; i < q.targets.size(); ++i) {
    const bool late = is_late_target(q, i);
    visit_places(q.targets[i].expr, [&](ExprPtr& e, uint32_t depth) {
      const bool moves = !late || (e->kind == ExprKind::kColumn && e->levels_up == depth) ||
                         (depth == 0 && is_computed_below(q, *e));
      if (moves) rows.move(e, depth, "?column?");
      return !moves;
    });
  }
  rows.move_groups(q);
  Query& inner = rows.query();
  inner.order_by.swap(q.order_by);
  for (SortItem& item : inner.order_by) item.target = q.targets[item.target].expr->index;
  inner.distinct = std::exchange(q.distinct, false);
  inner.distinct_on.swap(q.distinct_on);
  for (uint32_t& key : inner.distinct_on) key = q.targets[key].expr->index;
  std::erase_if(q.targets, [](const Target& t) { return t.hidden; });
  inner.locks.swap(q.locks);
  inner.correlated_ctes.swap(q.correlated_ctes);
  if (!q.offset) inner.limit = std::move(q.limit);
  inner.with_ties = std::exchange(q.with_ties, false);
  rows.finish(q);
}

}  // namespace quorate::sql
