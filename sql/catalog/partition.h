// Trees of partitions in the catalog (docs/decisions/0020-partitions.md).
//
// All tables of a tree have the same columns, matched by name. Only the leaves hold rows.
#pragma once

#include "sql/catalog/catalog.h"

namespace quorate::sql {

// The table, its parent, and so on up to the root.
std::vector<TablePtr> with_ancestors(const CatalogSnapshot& catalog, TablePtr table);
// The table and all below it, level by level. For a family (inheritance.h): its tables.
std::vector<TablePtr> with_partitions(const CatalogSnapshot& catalog, TablePtr table);
// The same without those that are being detached: what a statement on the table reads or writes.
std::vector<TablePtr> with_attached_partitions(const CatalogSnapshot& catalog, TablePtr table);
// What `ONLY table` stands for.
TablePtr without_partitions(TablePtr table);
TablePtr default_partition(const CatalogSnapshot& catalog, const TableDescriptor& parent);
// Tables with a foreign key to this one or to an ancestor.
std::vector<Oid> referencing_tables(const CatalogSnapshot& catalog, const TablePtr& table);

// The ids that columns of `from` have in `to`.
std::vector<ColumnId> same_columns(const TableDescriptor& from, std::vector<ColumnId> columns,
                                   const TableDescriptor& to);
bool is_inherited_check(const CatalogSnapshot& catalog, const TableDescriptor& table,
                        std::string_view name);

// One end of a range, as bytes that compare with encoded keys.
Bytes range_bound_key(const std::vector<BoundValue>& values);
// With its order, as encode_key() takes it.
Type partition_key_type(const PartitionColumn& column);
// The partition with the keys of its bound as this node computes them, since ICU may have changed.
TablePtr with_current_bound(const PartitionKey& key, TablePtr partition);
// "(1, 'a', MAXVALUE)". Needs a TypeScope.
std::string bound_values_text(const PartitionKey& key, const std::vector<BoundValue>& values,
                              const IoContext& io);
// As PARTITION BY names it. Needs a TypeScope.
std::string partition_column_text(const TableDescriptor& table, const PartitionColumn& column,
                                  bool pretty);

}  // namespace quorate::sql
