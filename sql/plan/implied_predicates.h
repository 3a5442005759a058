// Proofs by the order of constants that a partial index has all the rows that a query wants.
#pragma once

#include "sql/analyze/stored_expr.h"

namespace quorate::sql {

// Whether `predicate` is true wherever `condition` is, because both compare the same expression with
// constants: a > 0 follows from a > 5, a = 3 and a IN (1, 2), and a <> 0 from each of these.
bool follows_by_order(const ExprMatcher& matcher, const Expr& condition, const Expr& predicate);

}  // namespace quorate::sql
