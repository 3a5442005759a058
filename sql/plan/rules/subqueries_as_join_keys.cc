// A correlated sub-query that is compared with an indexed column of another table runs first, and its
// value finds the rows of that table. As a filter it would run for each pair of rows.
//
//   users u JOIN orders o ON o.id = (SELECT max(id) FROM orders WHERE user_id = u.id)
//   users u CROSS JOIN LATERAL (SELECT (SELECT max(id) ...) AS value) k JOIN orders o ON o.id = k.value
#include "base/stack.h"
#include "sql/plan/access_path.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// The side of an equality that could be such a key for a table of `searched`, and needs no other
// relations than those of `known`; or null.
ExprPtr* subquery_key(const Query& q, Expr& condition, const FromNode& searched,
                      const FromNode& known) {
  for (size_t side = 0; side < 2 && is_equality(condition); ++side) {
    const Expr* column = plain_column(*condition.args[side]);
    ExprPtr& value = condition.args[1 - side];
    bool correlated = false;
    walk(*value, [&](const Expr& e) { correlated |= e.subquery && !is_closed(*e.subquery); });
    if (!correlated || column == nullptr || !is_in_a_btree(q, *column) || has_effects(value))
      continue;
    const std::vector<uint32_t> needed = relations_of(*value);
    // A row that has changed before it was locked is tested again, and would need a new value.
    if (q.command != Command::kSelect && subset({q.target}, needed)) continue;
    if (subset({column->relation}, relations_in(searched)) && subset(needed, relations_in(known)) &&
        !subset({column->relation}, needed) && q.relations.size() < kJoinedRelationsMax)
      return &value;
  }
  return nullptr;
}

// Joins `from` with one row that has the value, and puts that row's column in its place.
void join_value(Query& q, FromPtr& from, ExprPtr& value) {
  MARK("sql: rule subqueries_as_join_keys");
  const auto number = static_cast<uint32_t>(q.relations.size());
  ExprPtr column = make_column(number, 0, value->type);
  copy_collation(*value, column.get());
  Relation& row = q.relations.emplace_back();
  row.kind = Relation::Kind::kSubquery;
  row.alias = "key";
  row.lateral = true;
  row.columns.push_back({"value", value->type});
  row.subquery = std::make_unique<Query>();
  shift_levels(*value, 1);
  row.subquery->targets.emplace_back().expr = std::exchange(value, std::move(column));
  from = make_join(JoinKind::kInner, std::move(from), make_leaf(number), nullptr);
}

// `condition` decides on the rows of `from`. Its parts with such keys move to new joins above it.
void join_inner_keys(Query& q, FromPtr& from, ExprPtr& condition) {
  std::vector<ExprPtr> kept;
  for (ExprPtr& c : take_conjuncts(condition)) {
    if (ExprPtr* value = subquery_key(q, *c, *from, *from)) {
      join_value(q, from, *value);
      from->condition = std::move(c);
    } else {
      kept.push_back(std::move(c));
    }
  }
  condition = all_of(std::move(kept));
}

void join_keys_below(Query& q, FromPtr& from) {
  check_stack();
  if (from->relation) return;
  FromNode& join = *from;
  join_keys_below(q, join.left);
  join_keys_below(q, join.right);
  if (!join.condition || !has_subquery(*join.condition)) return;
  if (join.join == JoinKind::kInner) return join_inner_keys(q, from, join.condition);
  if (join.join != JoinKind::kLeft) return;
  std::vector<ExprPtr> conditions = take_conjuncts(join.condition);
  // What ON asks of the left row alone may be what keeps the sub-query from failing.
  std::vector<ExprPtr> guards;
  bool copied = true;
  for (ExprPtr& c : conditions) {
    if (!subset(relations_of(*c), relations_in(*join.left))) continue;
    copied = copied && !has_subquery(*c) && !is_volatile(c);
    guards.push_back(clone(*c));
  }
  const ExprPtr guard = all_of(std::move(guards));
  for (ExprPtr& c : conditions) {
    ExprPtr* value = copied ? subquery_key(q, *c, *join.right, *join.left) : nullptr;
    if (value == nullptr) continue;
    if (guard) *value = make_case(clone(*guard), std::move(*value));
    join_value(q, join.left, *value);
  }
  join.condition = all_of(std::move(conditions));
}

}  // namespace

void subqueries_as_join_keys(Query& q, const PlanContext&) {
  const bool writes = q.command == Command::kUpdate || q.command == Command::kDelete;
  if (writes ? q.relations[q.target].subquery != nullptr : q.command != Command::kSelect) return;
  if (!q.from || !q.locks.empty()) return;
  join_keys_below(q, q.from);
  if (q.where && has_subquery(*q.where)) join_inner_keys(q, q.from, q.where);
}

}  // namespace quorate::sql
