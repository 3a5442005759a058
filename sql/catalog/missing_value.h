// The value of a column in the rows that were written before ADD COLUMN.
//
// In a regtype or an array of it, release 0.2 stored a user's type by name, and as short as the
// session's search path allowed. Later releases store its number.
#pragma once

#include "sql/catalog/catalog_data.h"
#include "values/types/datum.h"

namespace quorate::sql {

Result<Datum> read_missing_value(const ColumnDescriptor& column);

// Replaces such names, in memory, once all descriptors are loaded. A name without a schema is looked
// for in the table's schema, then in public, then in the others. One that is not found stays.
// Does nothing if `object` is no table.
void number_missing_types(Oid object, CatalogData* catalog);

}  // namespace quorate::sql
