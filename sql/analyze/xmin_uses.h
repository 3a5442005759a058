// A row's xmin is a random number here (docs/sql/system-columns.md). A query that takes it for the
// id of a transaction would choose arbitrary rows, so it is refused.
#pragma once

#include "sql/analyze/query.h"

namespace quorate::sql {

// Fails with 0A000 if the query filters, sorts or aggregates rows by the order of xmin, or compares
// xmin with the id of the current transaction. It looks through casts, but not through the columns
// of a sub-query.
Status check_xmin_uses(const Query& q);

}  // namespace quorate::sql
