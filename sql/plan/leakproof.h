// Which conditions may meet rows that a policy or a security barrier hides.
#pragma once

#include "sql/analyze/expr.h"
#include "sql/catalog/catalog.h"

namespace quorate::sql {

// Whether nothing but its value tells that it was evaluated: no error, no effect.
bool is_silent(const Expr& e, const CatalogSnapshot& catalog);
// Whether it may give a key of the relation. That value is computed before any row is read, so it
// need not be silent.
bool is_leakproof(const Expr& e, uint32_t relation, const CatalogSnapshot& catalog);

}  // namespace quorate::sql
