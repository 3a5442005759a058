// Changes compiled nodes so that what is the same for all rows is not computed again for each row.
// The values themselves belong to one execution, and are kept in its StableValues (stable_values.h).
#pragma once

#include "sql/eval/expr_node.h"

namespace quorate::sql {

// `n` is compiled from `e`, and is not stable itself. Its stable arguments are then computed once,
// and a stable list of IN, = ANY or <> ALL is searched as a sorted set.
void keep_stable_parts(CompiledExpr::Node& n, const Expr& e);

// `n` is an IN whose list has only constants. A long list is sorted now, for all executions.
void sort_constant_list(CompiledExpr::Node& n, const Expr& e);

}  // namespace quorate::sql
