// Lets a cursor or portal call volatile routines only for the rows that are fetched
// (docs/decisions/0019-routines.md).
//
// The query must not see what its routines and later statements write. So Execution::read_ahead()
// runs the plan up to the projections, filters and limits at its top, and keeps their input. They
// read nothing themselves, and compute one row for each call of next().
#pragma once

#include "sql/exec/operators/operator.h"

namespace quorate::sql {

// Whether those nodes of the plan call a volatile routine. The caller must make sure that they call
// no stable one, which would have to read the query's snapshot.
bool has_late_calls(const Plan& plan);

// For read_ahead() of such a node, whose open `*input` runs `child`. At most `rows` of it are needed.
runtime::Task<Status> read_up_to_late_calls(const PlanNode* child, OperatorPtr* input,
                                            ExecContext* context, uint64_t rows);

}  // namespace quorate::sql
