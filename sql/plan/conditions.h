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

// Whether it is `a op b`, with op one of =, <>, <, <=, > and >= of a B-tree class.
bool is_comparison(const Expr& e);
// The operator that gives the same result with the operands exchanged.
ComparisonKind commuted(ComparisonKind kind);

// a OR (b OR c) as [a, b, c].
void split_disjuncts(const Expr& e, std::vector<const Expr*>* out);
// The OR of at least one condition.
ExprPtr any_of_conditions(std::vector<ExprPtr> conditions);

}  // namespace quorate::sql
