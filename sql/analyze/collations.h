// Which collation each expression has, after PostgreSQL's rules: a COLLATE clause decides, then the
// columns; two columns that differ leave it open, which is an error where a collation is needed.
//
// A row has no collation in SQL, but each of its fields does. Here an expression that gives rows
// has the collation of a row (values/types/text/collation.h), which passes from a value to whatever
// holds or compares it, and never meets those of text.
#pragma once

#include "sql/analyze/query.h"
#include "sql/catalog/collation.h"

namespace quorate::sql {

// 42P21 `collation mismatch ...`; positions are offsets as Expr::location.
struct CollationMismatch {
  std::string message;
  int32_t location = -1;
  bool is_explicit = false;
};
// Sets Expr::collation and input_collation, and those of the columns of sub-queries, in the query
// and all that it holds.
std::optional<CollationMismatch> assign_collations(Query& q, const Collations& collations);
// The same for an expression over the relations of `q`.
std::optional<CollationMismatch> assign_collations(Expr& e, Query& q, const Collations& collations);

// Makes a call go by the collation. If bytes do not decide equality there, its operator becomes a
// copy without a ComparisonKind. So no rule of the planner takes it for the bytewise one.
void set_input_collation(Expr* call, Oid collation);
// The collation that decides whether this column of IN (SELECT ...) is equal. 0: its bytes do.
Oid compared_collation(const Expr& in, size_t column);
// Whether it is =, IN or = ANY with such an operator.
bool is_collated_equality(const Expr& e);

}  // namespace quorate::sql
