// UPDATE and DELETE of a published table need its replica identity.
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

// Fails if the statement is sure to reach such a table. Otherwise it leaves the errors with the
// partitions and the tables of foreign keys, for the first row that is changed there.
Status add_identity_checks(const CatalogSnapshot& catalog, const Query& query, TableWrite* write);

}  // namespace quorate::sql
