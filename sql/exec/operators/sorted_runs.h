// Lets a sort or an aggregation return its first rows before it has read all its input.
//
// The input must already be ordered by some keys. It is cut into runs between rows that differ in
// these keys, and the operator works on one run at a time. Rows with equal keys are always in one
// run, however many they are, so the operator's own limits on memory apply to it.
#pragma once

#include <absl/functional/function_ref.h>

#include "sql/exec/operators/operator.h"

namespace quorate::sql {

// `make` creates the operator of `node` over the input that it is given. That operator must read its
// whole input whenever it is opened. `keys` are slots of the input, and belong to the plan.
// Without keys the whole input is one run.
OperatorPtr by_sorted_runs(const PlanNode& node, const std::vector<SortKey>& keys,
                           ExecContext& context, const Frame* outer,
                           absl::FunctionRef<OperatorPtr(OperatorPtr input)> make);

}  // namespace quorate::sql
