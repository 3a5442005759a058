// The bounds of a partition as an SQL condition on its rows.
#pragma once

#include "sql/catalog/catalog.h"

namespace quorate::sql {

// With the bounds of the tables above it, in the stored form. Empty if there is no condition.
std::string partition_condition(const CatalogSnapshot& catalog, const TablePtr& partition);

}  // namespace quorate::sql
