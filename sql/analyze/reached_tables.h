// The tables that a write reads or changes through foreign keys, without naming them.
#pragma once

#include "sql/analyze/query.h"
#include "sql/catalog/catalog.h"

namespace quorate::sql {

// Adds them to `used`, the tables that no schema change may hold (safety: ddl-in-blocks). XX001 if
// a table that may be written shares its storage.
Status add_reached_tables(const CatalogSnapshot& catalog, const Query& query,
                          std::vector<Oid>* used);

}  // namespace quorate::sql
