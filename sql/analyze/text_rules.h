// Finds the indexes and stored columns that were computed with other rules for text than those in
// force: another libstemmer, another ICU, or, after a restore, another LC_CTYPE.
//
// Each index records its rules (IndexDescriptor::built_with). Those of the primary index also stand
// for the rows' generated columns and tsvector values. Each node compares the record with its own
// libraries, so nodes that differ cannot damage an index or miss its rows: the node that does not
// match refuses the statement with 55000. A rewrite of the table, such as REINDEX, makes the
// rules of the node that runs it the recorded ones.
#pragma once

#include "sql/analyze/expr.h"
#include "sql/catalog/catalog.h"

namespace quorate::sql {

// What this node computes with for the table.
TextRules current_text_rules(const CatalogSnapshot& catalog, const TableDescriptor& table);

// Cheap. If it is false, all checks below pass.
bool has_other_text_rules(const CatalogSnapshot& catalog, const TableDescriptor& table);

// Fails if the keys of the index at this position depend on a rule that has changed.
Status check_index_rules(const CatalogPtr& catalog, const TablePtr& table, size_t index);
// The same for the stored values of the column at this position.
Status check_column_rules(const CatalogPtr& catalog, const TablePtr& table, size_t column);
// Checks all indexes and columns, as a write must.
Status check_table_rules(const CatalogPtr& catalog, const TablePtr& table);

}  // namespace quorate::sql
