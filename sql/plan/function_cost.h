// What it costs to compute an expression for one row.
#pragma once

#include "sql/analyze/expr.h"

namespace quorate::sql::cost {

// In comparisons of two integers. Subqueries and stored functions count as far more than any built-in.
double of_expression(const Expr& e);

// From this cost on, an expression is worth computing for as few rows as possible.
inline constexpr double kCostlyExpression = 10;

}  // namespace quorate::sql::cost
