// Calls of extensions' functions in the place of a user's routine.
#pragma once

#include "sql/routine/activation.h"
#include "values/functions/extension.h"

namespace quorate::sql::routine {

// `r` is in LANGUAGE c. If it returns a set, its rows are added to `rows`.
Result<Datum> call_library_function(EvalContext& eval, const RoutineDescriptor& r,
                                    std::span<const Datum> args, RowSet* rows);

// `row` holds the new row, or is empty. The function may change it.
Status fire_extension_trigger(EvalContext& eval, const TriggerFunction& function,
                              const TriggerCall& call, std::span<Datum> row);

}  // namespace quorate::sql::routine
