// Volatile expressions of a select list are evaluated after ORDER BY and LIMIT, as in PostgreSQL:
//
//   SELECT a, nextval('s') FROM t ORDER BY b LIMIT 3
//   SELECT a, nextval('s') FROM (SELECT a, b FROM t ORDER BY b LIMIT 3)
#include <algorithm>

#include "sql/analyze/query_walk.h"
#include "sql/plan/rewrite.h"

namespace quorate::sql {
namespace {

bool is_late_target(const Query& q, uint32_t target) {
  const Expr& e = *q.targets[target].expr;
  return calls_volatile(e) &&
         std::ranges::none_of(q.order_by, [=](const SortItem& s) { return s.target == target; });
}

}  // namespace

bool has_late_targets(const Query& q) {
  if (q.command != Command::kSelect || !q.from || (q.order_by.empty() && !q.limit) ||
      q.set_operation != SetOperation::kNone || q.distinct || !q.distinct_on.empty() ||
      q.has_aggregates || q.has_windows || q.has_set_returning || (q.offset && q.with_ties))
    return false;
  // With OFFSET only the sort moves, since skipped rows are evaluated too.
  if (q.offset && (q.order_by.empty() || !q.locks.empty())) return false;
  for (uint32_t i = 0; i < q.targets.size(); ++i) {
    if (is_late_target(q, i)) return true;
  }
  return false;
}

void postpone_late_targets(Query& q) {
  Relation rows;
  rows.kind = Relation::Kind::kSubquery;
  rows.subquery = std::make_unique<Query>();
  Query& inner = *rows.subquery;
  const auto move_inside = [&](ExprPtr& e, uint32_t depth) {
    ExprPtr column = make_column(0, static_cast<uint32_t>(rows.columns.size()), e->type, depth);
    e->levels_up -= depth;
    copy_collation(*e, column.get());
    rows.columns.push_back({"?column?", e->type});
    inner.targets.emplace_back().expr = std::exchange(e, std::move(column));
  };
  for (uint32_t i = 0; i < q.targets.size(); ++i) {
    if (!is_late_target(q, i)) {
      move_inside(q.targets[i].expr, 0);
      continue;
    }
    visit_places(q.targets[i].expr, [&](ExprPtr& e, uint32_t depth) {
      if (e->kind == ExprKind::kColumn && e->levels_up == depth) move_inside(e, depth);
      return true;
    });
  }
  inner.order_by.swap(q.order_by);
  for (SortItem& item : inner.order_by) item.target = q.targets[item.target].expr->index;
  std::erase_if(q.targets, [](const Target& t) { return t.hidden; });
  inner.relations.swap(q.relations);
  inner.locks.swap(q.locks);
  inner.correlated_ctes.swap(q.correlated_ctes);
  inner.from = std::exchange(q.from, std::make_unique<FromNode>());
  inner.where = std::move(q.where);
  if (!q.offset) inner.limit = std::move(q.limit);
  inner.with_ties = std::exchange(q.with_ties, false);
  shift_outer_levels(inner, 1);
  q.from->relation = 0;
  q.relations.push_back(std::move(rows));
}

}  // namespace quorate::sql
