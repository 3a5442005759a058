#include "sql/plan/rules/inner_rows.h"

#include "sql/analyze/query_walk.h"
#include "sql/plan/rules/query_edit.h"

namespace quorate::sql {

InnerRows::InnerRows(std::string alias) {
  rows_.kind = Relation::Kind::kSubquery;
  rows_.alias = std::move(alias);
  rows_.subquery = std::make_unique<Query>();
}

void InnerRows::move(ExprPtr& e, uint32_t depth, std::string name) {
  e->levels_up -= depth;
  std::vector<Target>& targets = query().targets;
  // Equal expressions above must stay equal, so a column gets only one number.
  const auto known = std::ranges::find_if(targets, [&](const Target& t) {
    return e->kind == ExprKind::kColumn && same_expr(*t.expr, *e);
  });
  ExprPtr column = make_column(0, static_cast<uint32_t>(known - targets.begin()), e->type, depth);
  copy_collation(*e, column.get());
  e.swap(column);
  if (known != targets.end()) return;
  rows_.columns.push_back({std::move(name), e->type});
  targets.emplace_back().expr = std::move(column);
}

void InnerRows::move_column(const Query& q, ExprPtr& column, uint32_t depth) {
  const std::vector<RelationColumn>& columns = q.relations[column->relation].columns;
  move(column, depth, column->index < columns.size() ? columns[column->index].name : "?column?");
}

void InnerRows::move_columns(const Query& q, ExprPtr& e) {
  visit_places(e, [&](ExprPtr& x, uint32_t depth) {
    if (x->kind != ExprKind::kColumn || x->levels_up != depth) return true;
    move_column(q, x, depth);
    return false;
  });
}

void InnerRows::move_groups(Query& q) {
  Query& inner = query();
  inner.group_by.swap(q.group_by);
  inner.omitted_keys.swap(q.omitted_keys);
  inner.having = std::move(q.having);
  inner.has_aggregates = std::exchange(q.has_aggregates, false);
  inner.has_windows = std::exchange(q.has_windows, false);
}

void InnerRows::finish(Query& q) {
  Query& inner = query();
  inner.relations.swap(q.relations);
  inner.from = std::exchange(q.from, make_leaf(0));
  inner.where = std::move(q.where);
  shift_outer_levels(inner, 1);
  q.relations.push_back(std::move(rows_));
}

}  // namespace quorate::sql
