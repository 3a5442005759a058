// Tells the scans of a finished plan how few rows are likely to be asked of them: below a LIMIT, in
// EXISTS, and on the inner side of a semi or anti join. A scan then begins with a read of that size,
// and reads more only if it is asked again. So a wrong goal costs round trips, but never a row.
#pragma once

#include "sql/plan/plan.h"
#include "sql/plan/rules.h"

namespace quorate::sql {

Status set_row_goals(Plan* plan, const RuleSwitches& rules);

}  // namespace quorate::sql
