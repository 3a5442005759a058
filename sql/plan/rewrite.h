// Rewrites of a bound query before it is planned, so that the planner finds joins where the text
// has sub-queries:
//
//   FROM (SELECT ...) that chooses, joins and computes rows    what it is made of, in its place
//   WHERE EXISTS (...), IN (...)                               a semi join
//   WHERE NOT EXISTS (...), NOT IN (...)                       an anti join
//   (SELECT max(x) FROM t WHERE t.k = outer.k), elsewhere      an outer join with the groups of t
//   EXISTS (... t.k = outer.k)
//   a LEFT JOIN b ON ... WHERE b.x = 5                         an inner join
//
// The result is what the sub-query gives that runs for each row, nulls and errors included. What is
// not surely so stays a sub-query: volatile functions, LIMIT, row locks, conditions of other
// shapes.
#pragma once

#include <set>

#include "sql/analyze/query.h"

namespace quorate::sql {

struct PlanContext;

// Null: there is nothing to rewrite.
std::unique_ptr<Query> rewrite(const Query& query, const PlanContext& context);

// --- the parts, for each other ---

// rewrite.cc: takes the conditions of an AND apart, and puts them together (null: none).
std::vector<ExprPtr> take_conjuncts(ExprPtr& e);
ExprPtr all_of(std::vector<ExprPtr> conditions);
// WHERE's conditions, and those of inner joins, which are the same.
std::vector<ExprPtr> take_conditions(Query& q);
bool is_volatile(ExprPtr& e);
bool is_volatile(Query& q);
// The relations of the query `level` queries further out that are referred to.
std::set<uint32_t> relations_at(ExprPtr& e, uint32_t level);
std::set<uint32_t> relations_at(Query& q, uint32_t level);
// Whether it is a plain SELECT or VALUES without LIMIT, row locks and volatile functions, whose
// rows are those that its FROM and WHERE give (each once, where DISTINCT asks for it).
bool chooses_rows(Query& q);
// Puts the relations of `inner`, a sub-query of `q`, behind those of `q`: all that is left in
// `inner` then belongs to `q` itself.
void absorb(Query& q, Query& inner);

// join_subqueries.cc
void join_subqueries(Query& q, const PlanContext& context);
// late_targets.cc
bool has_late_targets(const Query& q);
void postpone_late_targets(Query& q);
// outer_joins.cc
void strengthen_joins(Query& q);

}  // namespace quorate::sql
