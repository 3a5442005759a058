// The tables that a write reads or changes through foreign keys, without naming them.
#pragma once

#include "sql/analyze/query.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/locks/modes.h"

namespace quorate::sql {

// Adds them to `used`, unsorted, and the written table too (safety: lock-before-use). XX001 if
// a table that may be written shares its storage. `named`, if given, gets the same without the
// partitions that are locked when a row reaches them: those of the written table, and those in which
// a foreign key that is not deferrable looks for a parent.
Status add_reached_tables(const CatalogSnapshot& catalog, const Query& query, TableUses* used,
                          TableUses* named = nullptr);

}  // namespace quorate::sql
