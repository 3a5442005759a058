// Replaces calls of simple SQL functions with their bodies, so that the other rules see what they
// do. Conditions then reach the tables of a function that returns rows:
//
//   CREATE FUNCTION orders_of(t int) RETURNS SETOF orders STABLE LANGUAGE sql
//     AS 'SELECT * FROM orders WHERE tenant = t';
//   SELECT * FROM orders_of(1) WHERE id = 5
//   SELECT * FROM (SELECT * FROM orders WHERE tenant = 1) orders_of WHERE id = 5
//
// The function must be one SELECT, STABLE or IMMUTABLE, and without SECURITY DEFINER, SET or (if it
// has arguments) STRICT. A function that returns one value must be an expression without FROM.
//
// The analyzer has checked the EXECUTE privilege of the call, and checks the body's privileges and
// policies for the same role. Replacing the function changes the catalog, which ends cached plans.
// A body that has an error stays a call, which reports the error if it runs.
#pragma once

#include "sql/analyze/analyze.h"

namespace quorate::sql {

// `context` is that of the statement's analysis. The bodies' tables are added to `used`.
void inline_functions(Query& statement, AnalyzeContext& context, TableUses* used);

}  // namespace quorate::sql
