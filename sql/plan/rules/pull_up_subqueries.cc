// A view or sub-query in FROM that only chooses, joins and computes rows becomes part of the query
// around it, whose conditions and joins can then use the indexes of its tables:
//
//   SELECT x FROM (SELECT a + 1 AS x, id FROM t WHERE b) s WHERE s.id = 3
//   SELECT a + 1 FROM t WHERE b AND id = 3
#include "base/stack.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// Each reference gets a copy, so stacked sub-queries could double an expression at every level.
constexpr size_t kCopiedNodesMax = 64;

bool only_inner_joins(const FromNode& n) {
  return n.relation ||
         (n.join == JoinKind::kInner && only_inner_joins(*n.left) && only_inner_joins(*n.right));
}

// One row of VALUES is a SELECT without FROM.
void open_single_values(Query& q) {
  if (q.relations.size() != 1 || q.relations[0].kind != Relation::Kind::kValues ||
      q.relations[0].values.size() != 1 || !q.from || !q.from->relation)
    return;
  Relation values = std::move(q.relations[0]);
  q.relations.clear();
  q.from.reset();
  visit_places(q, [&](ExprPtr& e, uint32_t depth) {
    if (e->kind != ExprKind::kColumn || e->levels_up != depth) return true;
    replace_column(e, *values.values[0][e->index], depth);
    return false;
  });
}

bool can_pull_up(Query& inner, const std::vector<FromPtr*>& path, const Position& at) {
  if (!chooses_rows(inner) || inner.distinct || !inner.distinct_on.empty() ||
      !inner.order_by.empty() || (inner.where && at.condition == nullptr))
    return false;
  if (!inner.from && !at.inner_only) return false;
  for (const Target& t : inner.targets) {
    size_t nodes = 0;
    walk(*t.expr, [&nodes](const Expr&) { ++nodes; });
    if (nodes > kCopiedNodesMax) return false;
    // Nulls for a missing row must come out as nulls.
    const bool plain = t.expr->kind == ExprKind::kColumn && t.expr->levels_up == 0;
    if (at.nullable && !plain && !(is_constant(*t.expr) && t.expr->value.is_null())) return false;
  }
  if (relations_at(inner, 1).empty()) return true;
  // LATERAL: what it refers to must be there where its conditions and columns will stand.
  if (at.inner_only) return !inner.from || only_inner_joins(*inner.from);
  const FromNode& join = **path[path.size() - 2];
  if (join.join != JoinKind::kLeft || path.back() != &join.right) return false;
  ExprPtr where = std::move(inner.where);
  const std::vector<uint32_t> left = relations_in(*join.left);
  const std::set<uint32_t> used = relations_at(where, 1);
  const bool elsewhere = !relations_at(inner, 1).empty();
  inner.where = std::move(where);
  return !elsewhere && std::includes(left.begin(), left.end(), used.begin(), used.end());
}

// Whether a sub-query above the aggregation of `q` names a column that relation `r` computes. It can
// find the grouped value only as a column, since those that it was computed from are gone by then.
bool subquery_names_computed_key(Query& q, uint32_t r) {
  if (!q.has_aggregates) return false;
  const Query& inner = *q.relations[r].subquery;
  bool found = false;
  const ExprVisitor look = [&](Expr& e, uint32_t depth) {
    found |= depth > 0 && e.kind == ExprKind::kColumn && e.levels_up == depth && e.relation == r &&
             inner.targets[e.index].expr->kind != ExprKind::kColumn;
  };
  for (Target& t : q.targets) visit_expr(*t.expr, look);
  if (q.having) visit_expr(*q.having, look);
  return found;
}

// Whether the sub-queries in the select list of relation `r` may take the places of its columns.
// They then run only for the rows that `q` keeps. But a sub-query can be no key of a join or of a
// group, so they may only go to the select list, and to WHERE if nothing is joined.
bool subqueries_can_move(Query& q, uint32_t r) {
  const std::vector<Target>& targets = q.relations[r].subquery->targets;
  if (std::ranges::none_of(targets, [](const Target& t) { return has_subquery(*t.expr); }))
    return true;
  std::vector<size_t> uses(targets.size()), fitting(targets.size());
  for_each_column(q, [&](uint32_t relation, uint32_t column) {
    if (relation == r) ++uses[column];
  });
  const auto count_fitting = [&](const Expr& e) {
    if (e.kind == ExprKind::kColumn && e.levels_up == 0 && e.relation == r) ++fitting[e.index];
  };
  for (const Target& t : q.targets) walk(*t.expr, count_fitting);
  if (q.where && q.from->relation && relations_at(q.where, 1).empty())
    walk(*q.where, count_fitting);
  for (size_t i = 0; i < targets.size(); ++i) {
    if (!has_subquery(*targets[i].expr)) continue;
    size_t nodes = 0;
    visit_expr(*targets[i].expr, [&nodes](Expr&, uint32_t) { ++nodes; });
    if (uses[i] > fitting[i] || (uses[i] > 1 && nodes > kCopiedNodesMax)) return false;
  }
  return true;
}

}  // namespace

void pull_up_relation(Query& q, uint32_t r) {
  std::vector<FromPtr*> path;
  if (!q.from || !q.relations[r].subquery || !find_leaf(q.from, r, &path)) return;
  // FROM is no deeper than it has relations.
  if (q.relations.size() + q.relations[r].subquery->relations.size() > kTreeDepthMax) return;
  open_single_values(*q.relations[r].subquery);
  const Position at = position_of(q, path);
  if (!can_pull_up(*q.relations[r].subquery, path, at) || subquery_names_computed_key(q, r) ||
      !subqueries_can_move(q, r))
    return;
  const std::unique_ptr<Query> inner = std::move(q.relations[r].subquery);
  MARK("sql: rule pull_up_subqueries");
  absorb(q, *inner);
  if (at.condition != nullptr) add_conditions(*at.condition, std::move(inner->where));
  if (inner->from) {
    *path.back() = std::move(inner->from);
  } else if (path.size() == 1) {
    q.from.reset();
  } else {
    FromPtr& join = *path[path.size() - 2];
    add_conditions(q.where, nullptr, std::move(join->condition));
    FromPtr other = std::move(path.back() == &join->left ? join->right : join->left);
    join = std::move(other);
  }
  visit_places(q, [&](ExprPtr& e, uint32_t depth) {
    if (e->kind != ExprKind::kColumn || e->levels_up != depth || e->relation != r) return true;
    replace_column(e, *inner->targets[e->index].expr, depth);
    return false;
  });
}

void pull_up_subqueries(Query& q, const PlanContext&) {
  if (!q.omitted_keys.empty()) return;  // two keys could become the same expression
  if (!q.locks.empty()) return;
  const size_t count = q.relations.size();
  for (uint32_t r = 0; r < count; ++r) pull_up_relation(q, r);
}

}  // namespace quorate::sql
