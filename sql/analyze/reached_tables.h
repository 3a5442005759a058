// The tables that a write reads or changes through foreign keys, without naming them.
#pragma once

#include "sql/analyze/query.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/locks/modes.h"

namespace quorate::sql {

// Adds them to `used`, unsorted, and the written table too (safety: lock-before-use). XX001 if
// a table that may be written shares its storage. `named`, if given, gets the same without the
// partitions of the written table, unless a foreign key reaches them.
Status add_reached_tables(const CatalogSnapshot& catalog, const Query& query, TableUses* used,
                          TableUses* named = nullptr);

}  // namespace quorate::sql
