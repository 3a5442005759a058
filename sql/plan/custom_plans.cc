#include "sql/plan/custom_plans.h"

#include "base/stack.h"
#include "sql/analyze/query_walk.h"

namespace quorate::sql {
namespace {

// For the query and those that are its parts, but not for sub-queries in expressions.
void drop_grouping_params(const Query& q, std::set<uint32_t>* params) {
  check_stack();
  for (size_t i = 0; !q.omitted_keys.empty() && i < q.group_by.size(); ++i) {
    visit_expr(*q.group_by[i], [params](Expr& e, uint32_t) {
      if (e.kind == ExprKind::kParam) params->erase(e.index);
    });
  }
  for (const Relation& r : q.relations)
    if (r.subquery) drop_grouping_params(*r.subquery, params);
  for (const auto& cte : q.writing_ctes) drop_grouping_params(*cte, params);
  for (const Query* part : {q.left.get(), q.right.get(), q.source.get()})
    if (part != nullptr) drop_grouping_params(*part, params);
}

}  // namespace

void keep_bindable_params(Query& query, std::set<uint32_t>* params) {
  drop_grouping_params(query, params);
  visit_query(query, [params](Expr& e, uint32_t) {
    if (e.subquery) drop_grouping_params(*e.subquery, params);
  });
}

std::unique_ptr<Query> with_values(const Query& query, const std::set<uint32_t>& params,
                                   std::span<const Datum> values) {
  std::unique_ptr<Query> out = clone_query(query);
  visit_query(*out, [&](Expr& e, uint32_t) {
    if (e.kind != ExprKind::kParam || !params.contains(e.index)) return;
    e.kind = ExprKind::kConst;
    e.value = values[std::exchange(e.index, 0)].own();
  });
  return out;
}

}  // namespace quorate::sql
