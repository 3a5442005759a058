// Table inheritance in the catalog (docs/decisions/0098-inheritance.md).
//
// A child has every column and every inheritable check of each of its parents, matched by name, and
// may have more. Every table of a hierarchy holds rows of its own.
#pragma once

#include "sql/catalog/catalog.h"

namespace quorate::sql {

// The table and all below it, each once, and each after those of its parents that are in the list.
std::vector<TablePtr> with_descendants(const CatalogSnapshot& catalog, TablePtr table);

// How many parents of the table pass that column or check on to it.
int parents_with_column(const CatalogSnapshot& catalog, const TableDescriptor& table,
                        std::string_view name);
int parents_with_check(const CatalogSnapshot& catalog, const TableDescriptor& table,
                       std::string_view name);
// Null if it has no check of that name.
const CheckDescriptor* check_named(const TableDescriptor& table, std::string_view name);

// What the name of a parent stands for without ONLY: a partitioned table whose partitions are the
// parent itself and its descendants. So the planner and the executor need nothing new. It is never
// stored. Any other table is returned as it is.
//
// It has the parent's OID, columns, triggers and policies, but no keys, since they do not hold across
// the tables. The parent's columns are followed by dropped ones, as many as a descendant has columns
// of its own. A scan of that descendant is planned with its own columns in those places. In a row
// that is to be changed, the first of them holds the row's stored value, which has the rest of it.
TablePtr family_of(const CatalogSnapshot& catalog, TablePtr table);

inline bool is_family(const TableDescriptor& table) {
  return table.partition_key && table.partition_key->strategy == PartitionStrategy::kInheritance;
}
// The position of the first of those places. It is past the end if there are none.
uint32_t first_extra_column(const TableDescriptor& family);
// The key that GROUP BY may rely on. As in PostgreSQL, a family has that of its parent. Null: none.
const IndexDescriptor* grouping_key(const TableDescriptor& table);

// Whether a table can be added below it while others use it (sql/context/unseen_changes.h).
inline bool takes_members(const TableDescriptor& table) {
  return table.partition_key || !table.children.empty();
}

}  // namespace quorate::sql
