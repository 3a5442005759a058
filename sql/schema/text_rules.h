// Records the rules for text that an index is built with: the order of each key (IndexColumn::order)
// and the versions of the libraries (sql/analyze/text_rules.h).
#pragma once

#include "sql/catalog/catalog_writer.h"

namespace quorate::sql {

// For an index of `table` that is new.
Status record_text_rules(CatalogWriter& w, const TableDescriptor& table, IndexDescriptor* index);
// The same for all indexes and columns of a table that gets new storage.
Status record_text_rules(CatalogWriter& w, TableDescriptor* table);

// Logs the tables that this node will not write until they are rebuilt, and the collations whose
// version has changed.
runtime::Task<Status> warn_of_changed_text_rules(CatalogManager* manager);

}  // namespace quorate::sql
