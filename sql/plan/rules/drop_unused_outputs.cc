// A column of a view or sub-query is neither read nor computed if the query does not use it, so it
// costs nothing and raises no error:
//
//   SELECT id FROM (SELECT id, (SELECT count(*) FROM b WHERE b.a = a.id) AS n FROM a LIMIT 10) s
//   SELECT id FROM (SELECT id, NULL AS n FROM a LIMIT 10) s
//
// As in PostgreSQL, volatile and set-returning expressions stay, and so does all of a WITH query that runs once.
#include "base/stack.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// Whether the query itself needs the target, whoever reads its rows.
bool decides_rows(const Query& q, uint32_t target) {
  return q.distinct || std::ranges::count(q.distinct_on, target) > 0 ||
         std::ranges::count(q.order_by, target, &SortItem::target) > 0 ||
         find_kind(*q.targets[target].expr, ExprKind::kSetReturning) != nullptr;
}

void drop_output(Query& q, uint32_t target) {
  check_stack();
  if (q.shared || q.command != Command::kSelect || decides_rows(q, target)) return;
  if (q.set_operation != SetOperation::kNone) {
    if (q.set_operation != SetOperation::kUnion || !q.set_all || q.recursive) return;
    drop_output(*q.left, target);
    return drop_output(*q.right, target);
  }
  ExprPtr& e = q.targets[target].expr;
  if (is_constant(*e) || is_volatile(e)) return;
  MARK("sql: rule drop_unused_outputs");
  e = make_const(e->type, Datum::null());
  q.has_windows = q.has_windows && std::ranges::any_of(q.targets, [](const Target& t) {
                    return find_kind(*t.expr, ExprKind::kWindow) != nullptr;
                  });
}

}  // namespace

void drop_unused_outputs(Query& q, const PlanContext&) {
  const auto is_query = [](const Relation& r) { return r.subquery != nullptr; };
  if (std::ranges::none_of(q.relations, is_query)) return;
  std::set<std::pair<uint32_t, uint32_t>> used;
  for_each_column(q,
                  [&used](uint32_t relation, uint32_t column) { used.emplace(relation, column); });
  const bool writes = q.command != Command::kSelect && q.command != Command::kValues;
  for (uint32_t r = 0; r < q.relations.size(); ++r) {
    // An INSTEAD OF trigger gets the whole row of its view.
    if (!is_query(q.relations[r]) || (writes && r == q.target)) continue;
    Query& inner = *q.relations[r].subquery;
    for (uint32_t i = 0; i < inner.targets.size() && !inner.targets[i].hidden; ++i)
      if (!used.contains({r, i})) drop_output(inner, i);
  }
}

}  // namespace quorate::sql
