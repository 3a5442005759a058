// What all texts begin with that pass a test other than LIKE, so that an index can find them.
#pragma once

#include "sql/analyze/expr.h"

namespace quorate::sql {

// For `text ~ '^abc'`, SIMILAR TO, ILIKE, ^@ and starts_with() with a known second argument: a LIKE
// pattern that the text then matches too. Empty: there is none that narrows a search.
Bytes implied_like_pattern(const Expr& test);

}  // namespace quorate::sql
