#include "sql/schema/key_partners.h"

#include "sql/catalog/partition.h"

namespace quorate::sql {

std::vector<KeyPartner> key_partners(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  std::vector<KeyPartner> out;
  for (const ForeignKeyDescriptor& key : table.foreign_keys)
    for (TablePtr& parent : with_partitions(catalog, catalog.table(key.referenced_table)))
      out.push_back({std::move(parent), false, key.name, key.columns});
  const auto add_children = [&](const TableDescriptor& referenced) {
    for (const Oid oid : referenced.referenced_by) {
      const TablePtr child = catalog.table(oid);
      if (child == nullptr) continue;
      for (const ForeignKeyDescriptor& key : child->foreign_keys) {
        if (key.referenced_table != referenced.oid) continue;
        // Only the referenced table itself can give a column a new type.
        out.push_back({child, true, key.name, {}});
        if (&referenced == &table) out.back().columns = key.referenced_columns;
      }
    }
  };
  add_children(table);
  if (table.partition_of != 0)
    for (const TablePtr& above : with_ancestors(catalog, catalog.table(table.partition_of)))
      add_children(*above);
  return out;
}

}  // namespace quorate::sql
