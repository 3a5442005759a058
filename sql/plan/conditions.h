// What the planner can tell about a condition without seeing a row.
#pragma once

#include <optional>

#include "sql/analyze/expr.h"

namespace quorate::sql {

// The value of an expression that is the same for every row, session and time. An expression that
// raises an error has none, so that the error is left to the execution.
std::optional<Datum> known_value(const Expr& e);

// The same, or else the present value of a date or time such as now() - interval '1 day'. A plan
// outlives it, so it is only good for an estimate. `context` may be null.
std::optional<Datum> likely_value(const Expr& e, EvalContext* context);

// Whether it raises no error and has no effect for any row. Only such an expression may be evaluated
// for rows that it would not meet where it was written.
bool cannot_fail(const Expr& e);
// The same for this node alone, if its arguments do not fail. All other such tests build on it.
bool node_cannot_fail(const Expr& e);

// Whether it is `a op b`, with op one of =, <>, <, <=, > and >= of a B-tree class.
bool is_comparison(const Expr& e);
// LIKE, ILIKE, their negations, or a regular expression.
bool is_pattern_match(const Expr& e);
bool is_integer_type(Oid type);
// Equality across other types than integers need not be: two local times may be the same instant.
bool is_transitive_equality(const Expr& e);
// `left = right`, for values that such equalities have tied to the sides of `model`.
ExprPtr equality_like(const Expr& model, const Expr& left, const Expr& right);
// Whether `x kind y` is true when x is less than y (order < 0), equal, or greater.
bool holds_for_order(ComparisonKind kind, int order);
// The operator that gives the same result with the operands exchanged.
ComparisonKind commuted(ComparisonKind kind);

// Gives `node` one argument, which stays the query's: a copy of a sub-query would be another one.
std::shared_ptr<const Expr> node_around(ExprPtr node, const Expr& argument);

// a OR (b OR c) as [a, b, c].
void split_disjuncts(const Expr& e, std::vector<const Expr*>* out);
// The OR of at least one condition.
ExprPtr any_of_conditions(std::vector<ExprPtr> conditions);

}  // namespace quorate::sql
