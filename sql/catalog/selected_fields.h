// The fields of row types that a definition's stored texts may select. Texts have them by name.
#pragma once

#include <set>

#include "sql/catalog/catalog.h"

namespace quorate::sql {

using RowFieldSet = std::set<std::pair<Oid, ColumnId>>;  // with the table or type that defines each

// All that have a selected name, in the types that the texts can reach by columns, casts and
// routines. The catalog may be halfway through a change.
RowFieldSet selected_fields(const CatalogSnapshot& catalog, const TableDescriptor& table);
RowFieldSet selected_fields(const CatalogSnapshot& catalog, const ObjectPtr& object);

}  // namespace quorate::sql
