// The trigger functions that keep a tsvector column up to date.
#pragma once

#include "sql/exec/routines.h"

namespace quorate::sql::routine {

// The trigger's arguments: that column, a configuration or a column that holds one, text columns.
Status update_vector(EvalContext& eval, Alphabet alphabet, const TriggerCall& call,
                     std::span<Datum> row);

}  // namespace quorate::sql::routine
