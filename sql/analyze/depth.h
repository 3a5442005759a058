// The bound on the depth of analyzed trees (base/stack.h). They can be much deeper than their parse
// trees: subscripts, lists in FROM and row comparisons become chains, and views and WITH queries are
// put in.
#pragma once

#include "base/stack.h"
#include "sql/analyze/query.h"

namespace quorate::sql {

// 54001 if the tree, with `above` further levels, has more than kTreeDepthMax.
Status check_depth(const Expr& e, size_t above = 0);
Status check_depth(const Query& q, size_t above = 0);

}  // namespace quorate::sql
