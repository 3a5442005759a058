// Which collation each expression has, after PostgreSQL's rules: a COLLATE clause decides, then the
// columns; two columns that differ leave it open, which is an error where a collation is needed.
#pragma once

#include "sql/analyze/query.h"

namespace quorate::sql {

// Sets Expr::collation and input_collation, and those of the columns of sub-queries, in the query
// and all that it holds. 42P21 `collation mismatch ...`; positions are offsets as Expr::location.
struct CollationMismatch {
  std::string message;
  int32_t location = -1;
  bool is_explicit = false;
};
// With `ascii_letters`, the database's, functions that depend on letters take "C" for the default.
std::optional<CollationMismatch> assign_collations(Query& q, bool ascii_letters);
// The same for an expression over the relations of `q`.
std::optional<CollationMismatch> assign_collations(Expr& e, Query& q, bool ascii_letters);
// For a new column that holds the expression. Empty: the default one.
std::string column_collation(const Expr& e);

}  // namespace quorate::sql
