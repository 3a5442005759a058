// The rewrites that sql/plan/rules.cc lists. Each is in the file of its name, which describes it.
#pragma once

#include "base/mark.h"
#include "sql/analyze/query_walk.h"
#include "sql/plan/planner.h"
#include "sql/plan/rules/query_edit.h"
#include "sql/plan/scope.h"

namespace quorate::sql {

void share_with_queries(Query& statement, const PlanContext& context);
void simplify_exists(Query& q, const PlanContext& context);
void drop_unused_outputs(Query& q, const PlanContext& context);
void reduce_outer_joins(Query& q, const PlanContext& context);
void pull_up_subqueries(Query& q, const PlanContext& context);
void fold_conditions(Query& q, const PlanContext& context);
void factor_or(Query& q, const PlanContext& context);
void restrict_by_or(Query& q, const PlanContext& context);
void propagate_constants(Query& q, const PlanContext& context);
void split_extremes(Query& q, const PlanContext& context);
void extremes_as_first_rows(Query& q, const PlanContext& context);
void drop_inner_orders(Query& q, const PlanContext& context);
void limit_windows(Query& q, const PlanContext& context);
void subqueries_as_join_keys(Query& q, const PlanContext& context);
void postpone_subqueries(Query& q, const PlanContext& context);
void limit_before_joins(Query& q, const PlanContext& context);
void push_limit(Query& q, const PlanContext& context);
void push_conditions(Query& q, const PlanContext& context);
void remove_left_joins(Query& q, const PlanContext& context);
void left_join_as_anti(Query& q, const PlanContext& context);
void semi_joins(Query& q, const PlanContext& context);
void look_up_listed_rows(Query& q, const PlanContext& context);
void subqueries_as_groups(Query& q, const PlanContext& context);
void push_correlated_conditions(Query& q, const PlanContext& context);  // push_conditions.cc
void policy_subqueries_as_keys(Query& q, const PlanContext& context);
void hashed_exists(Query& q, const PlanContext& context);

// --- parts that others use too ---

// Pulls up one sub-query of FROM, if that is possible. Row locks need this whatever the switch says.
void pull_up_relation(Query& q, uint32_t relation);

// Whether the conditions leave at most one row of `inner`, the query of a relation.
bool names_one_group(Query& inner, uint32_t relation, const std::vector<const Expr*>& conditions);

// A copy of `inner`, the query of a relation, that also tests these conditions of the query around
// it. Their other columns become outer references, as in LATERAL. Null: it can take none of them.
std::unique_ptr<Query> with_conditions(const Query& inner, uint32_t relation,
                                       const std::vector<const Expr*>& conditions,
                                       const PlanContext& context);

// An EXISTS that only equalities tie to the row around it, taken apart: it is true where `values`
// equal the columns of a row of `keys`.
struct UncorrelatedExists {
  std::unique_ptr<Query> keys;  // refers to no query around it
  std::vector<ExprPtr> values;
  std::vector<const OperatorInfo*> equal;  // for `value = key`
};
std::optional<UncorrelatedExists> uncorrelate(const Expr& exists);
// Estimates how many rows come to the sub-queries in a query's conditions. It errs on the low side.
double rows_to_test(Query& q, const PlanContext& context);

}  // namespace quorate::sql
