#include "sql/analyze/query_walk.h"

#include "base/stack.h"
#include "base/work_meter.h"

namespace quorate::sql {
namespace {

void visit_from(FromNode& n, const PlaceVisitor& visit, uint32_t depth) {
  visit_places(n.condition, visit, depth);
  if (n.left) visit_from(*n.left, visit, depth);
  if (n.right) visit_from(*n.right, visit, depth);
}

void visit_relation(Relation& r, const PlaceVisitor& visit, uint32_t depth,
                    const QueryVisitor& inner) {
  if (r.subquery) inner(*r.subquery);
  visit_places(r.function, visit, depth);
  visit_places(r.policy, visit, depth);
  for (auto& row : r.values)
    for (auto& e : row) visit_places(e, visit, depth);
}

void visit_inside(Expr& e, const PlaceVisitor& visit, uint32_t depth) {
  count_work(kItemWork);
  for (auto& a : e.args) visit_places(a, visit, depth);
  if (e.aggregate) {
    visit_places(e.aggregate->filter, visit, depth);
    for (auto& o : e.aggregate->order_by) visit_places(o.expr, visit, depth);
  }
  if (e.subquery) visit_places(*e.subquery, visit, depth + 1);
}

PlaceVisitor each(const ExprVisitor& visit) {
  return [&visit](ExprPtr& e, uint32_t depth) {
    visit(*e, depth);
    return true;
  };
}

}  // namespace

void visit_places(ExprPtr& e, const PlaceVisitor& visit, uint32_t depth) {
  check_stack();
  if (e && visit(e, depth)) visit_inside(*e, visit, depth);
}

static void visit_parts(Query& q, const PlaceVisitor& visit, uint32_t depth,
                        const QueryVisitor& inner) {
  check_stack();
  for (auto& r : q.relations) visit_relation(r, visit, depth, inner);
  if (q.from) visit_from(*q.from, visit, depth);
  visit_places(q.where, visit, depth);
  for (auto& t : q.targets) visit_places(t.expr, visit, depth);
  for (auto& g : q.group_by) visit_places(g, visit, depth);
  visit_places(q.having, visit, depth);
  visit_places(q.limit, visit, depth);
  visit_places(q.offset, visit, depth);
  for (auto& cte : q.writing_ctes) inner(*cte);
  if (q.left) inner(*q.left);
  if (q.right) inner(*q.right);
  if (q.source) inner(*q.source);
  for (auto& a : q.assignments) visit_places(a.expr, visit, depth);
  for (auto& a : q.defaults) visit_places(a.expr, visit, depth);
  for (auto& [name, e] : q.checks) visit_places(e, visit, depth);
  for (auto& [name, e] : q.view_checks) visit_places(e, visit, depth);
  for (PolicyCheck& c : q.policy_checks) visit_places(c.condition, visit, depth);
  for (MergeAction& m : q.merge_actions) {
    visit_places(m.condition, visit, depth);
    for (auto& a : m.assignments) visit_places(a.expr, visit, depth);
    for (auto& a : m.defaults) visit_places(a.expr, visit, depth);
  }
  if (q.on_conflict) {
    for (auto& a : q.on_conflict->assignments) visit_places(a.expr, visit, depth);
    visit_places(q.on_conflict->where, visit, depth);
  }
}

void visit_places(Query& q, const PlaceVisitor& visit, uint32_t depth) {
  visit_parts(q, visit, depth,
              [&visit, depth](Query& inner) { visit_places(inner, visit, depth + 1); });
}

void for_each_inner_query(Query& q, const QueryVisitor& visit) {
  PlaceVisitor look = [&](ExprPtr& e, uint32_t) {
    if (!e->subquery) return true;
    visit(*e->subquery);
    for (ExprPtr& arg : e->args) visit_places(arg, look);
    return false;
  };
  visit_parts(q, look, 0, visit);
}

void for_each_query(Query& q, const QueryVisitor& visit) {
  for_each_inner_query(q, [&visit](Query& inner) { for_each_query(inner, visit); });
  visit(q);
}

void visit_expr(Expr& e, const ExprVisitor& visit, uint32_t depth) {
  visit(e, depth);
  visit_inside(e, each(visit), depth);
}

void visit_query(Query& q, const ExprVisitor& visit, uint32_t depth) {
  visit_places(q, each(visit), depth);
}

void shift_outer_levels(Query& q, uint32_t delta) {
  if (delta == 0) return;
  visit_query(q, [delta](Expr& e, uint32_t depth) {
    if (e.levels_up > depth) e.levels_up += delta;
  });
}

void shift_levels(Expr& e, uint32_t delta) {
  if (delta == 0) return;
  visit_expr(e, [delta](Expr& x, uint32_t depth) {
    if (x.kind == ExprKind::kColumn && x.levels_up >= depth) x.levels_up += delta;
  });
}

std::unique_ptr<Query> wrap_query(std::unique_ptr<Query> q) {
  auto out = std::make_unique<Query>();
  Relation r;
  r.kind = Relation::Kind::kSubquery;
  for (const auto& t : q->targets) {
    if (t.hidden) continue;
    auto column = static_cast<uint32_t>(r.columns.size());
    r.columns.push_back({t.name, t.expr->type, t.expr->collation});
    Target target{make_column(0, column, t.expr->type), t.name, false, t.table_oid,
                  t.column_number};
    target.expr->location = t.expr->location;
    target.expr->collation = t.expr->collation;
    out->targets.push_back(std::move(target));
  }
  shift_outer_levels(*q, 1);
  r.subquery = std::move(q);
  out->relations.push_back(std::move(r));
  out->from = std::make_unique<FromNode>();
  out->from->relation = 0;
  return out;
}

}  // namespace quorate::sql
