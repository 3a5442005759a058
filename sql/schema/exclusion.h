// Exclusion constraints as parts of a table's definition.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

Status add_exclusion(CatalogWriter& w, DdlContext& c, TableDescriptor* t, const KeyDefinition& key);
// After the column's class is settled. 42809 unless the class has the operator, and that commutes.
Status check_exclusion_operator(const TableDescriptor& t, const IndexColumn& key);

}  // namespace quorate::sql
