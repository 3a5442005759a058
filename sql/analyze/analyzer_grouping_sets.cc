// GROUP BY with GROUPING SETS, ROLLUP and CUBE, and the GROUPING function.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>

#include "sql/analyze/analyzer.h"

namespace quorate::sql {
namespace {

// PostgreSQL's limits.
constexpr size_t kGroupingSetsMax = 4096, kCubeElementsMax = 12, kGroupingArgumentsMax = 31;

Status check_set_count(size_t count) {
  if (count <= kGroupingSetsMax) return {};
  return resource_exhausted("too many grouping sets present (maximum 4096)",
                            sqlstate::kStatementTooComplex);
}

// The union of each set of `a` with each of `b`.
Result<KeySets> cross_sets(const KeySets& a, const KeySets& b) {
  RETURN_IF_ERROR(check_set_count(a.size() * b.size()));
  KeySets out;
  for (const auto& x : a)
    for (const auto& y : b) out.emplace_back(x).insert(y.begin(), y.end());
  return out;
}

}  // namespace

// GROUPING obeys the rules of aggregates, and is bound as one that reads no rows.
const AggregateInfo* grouping_function() {
  static const AggregateInfo info = [] {
    AggregateInfo out;
    out.name = "grouping";
    out.result = oid::kInt4;
    out.ops = resolve_aggregate("count", {}, true)->aggregate->ops;
    return out;
  }();
  return &info;
}

Result<KeySets> Analyzer::grouping_list(Node* const* nodes, size_t n) {
  KeySets out(1);
  for (size_t i = 0; i < n; ++i) {
    ASSIGN_OR_RETURN(KeySets sets, grouping_element(nodes[i]));
    ASSIGN_OR_RETURN(out, cross_sets(out, sets));
  }
  return out;
}

Result<KeySets> Analyzer::grouping_element(const Node* n) {
  // GROUP BY (a, b) is GROUP BY a, b.
  if (n->node_case == PG_QUERY__NODE__NODE_ROW_EXPR &&
      n->row_expr->row_format == PG_QUERY__COERCION_FORM__COERCE_IMPLICIT_CAST)
    return grouping_list(n->row_expr->args, n->row_expr->n_args);
  KeySets out(1);
  if (n->node_case != PG_QUERY__NODE__NODE_GROUPING_SET) {
    ASSIGN_OR_RETURN(uint32_t key, group_key(n));
    out[0].insert(key);
    return out;
  }
  const PgQuery__GroupingSet& g = *n->grouping_set;
  const bool cube = g.kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_CUBE;
  if (cube && g.n_content > kCubeElementsMax)
    return fail(sqlstate::kTooManyColumns, "CUBE is limited to 12 elements", g.location);
  if (g.kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_SETS) out.clear();
  for (size_t i = 0; i < g.n_content; ++i) {
    ASSIGN_OR_RETURN(KeySets sets, grouping_element(g.content[i]));
    if (cube) {
      ASSIGN_OR_RETURN(sets, cross_sets(out, sets));
    } else if (g.kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_ROLLUP) {
      sets[0].insert(out.back().begin(), out.back().end());
    }
    out.insert(out.end(), sets.begin(), sets.end());
    RETURN_IF_ERROR(check_set_count(out.size()));
  }
  return out;
}

Status Analyzer::group_by(const PgQuery__SelectStmt& s) {
  if (s.n_group_clause == 0) return {};
  Query& q = *scope_->query;
  q.has_aggregates = true;
  ASSIGN_OR_RETURN(KeySets sets, grouping_list(s.group_clause, s.n_group_clause));
  if (s.group_distinct) {
    std::sort(sets.begin(), sets.end());
    sets.erase(std::unique(sets.begin(), sets.end()), sets.end());
  }
  if (sets.size() == 1) return {};
  for (const auto& set : sets) {
    std::vector<uint32_t>& omitted = q.omitted_keys.emplace_back();
    for (uint32_t key = 0; key < q.group_by.size(); ++key)
      if (!set.contains(key)) omitted.push_back(key);
  }
  return {};
}

Result<ExprPtr> Analyzer::grouping_call(const Node* n) {
  const PgQuery__GroupingFunc& g = *n->grouping_func;
  if (g.n_args > kGroupingArgumentsMax)
    return fail(sqlstate::kTooManyArguments, "GROUPING must have fewer than 32 arguments",
                g.location);
  RETURN_IF_ERROR(check_aggregate_place(g.location, "grouping operations"));
  auto e = std::make_unique<Expr>();
  e->kind = ExprKind::kAggregate;
  e->type = Type{oid::kInt4, -1};
  e->location = g.location;
  e->aggregate = std::make_unique<AggregateCall>();
  e->aggregate->info = grouping_function();
  ASSIGN_OR_RETURN(e->args, expr_list(g.args, g.n_args));
  for (const ExprPtr& a : e->args)
    if (a->kind == ExprKind::kColumn && a->levels_up > 0)
      return unsupported("GROUPING of an outer query", g.location);
  scope_->query->has_aggregates = true;
  return e;
}

}  // namespace quorate::sql
