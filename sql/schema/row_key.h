// The key that a table's rows are stored under (docs/decisions/0096-primary-keys-without-a-rewrite.md).
//
// It is the primary key or a hidden row id. Dropping a primary key, or making one of an index, moves no
// row. The next rewrite of the table stores the rows under the primary key again.
#pragma once

#include "sql/catalog/catalog_writer.h"

namespace quorate::sql {

// Whether the table has a primary key that could hold its rows, and does not.
bool is_stored_apart_from_key(const TableDescriptor& table);
// Drops the primary key that holds the rows. Their present keys become their row ids.
void store_under_row_id(TableDescriptor* table);
// For a table that is being rewritten. Also puts the other tables whose foreign keys use the key.
Status store_under_primary_key(CatalogWriter& w, TableDescriptor* table);

}  // namespace quorate::sql
