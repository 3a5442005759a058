#include "sql/catalog/placed_spans.h"

#include "range/interleaving.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/storage_use.h"

namespace quorate::sql {

std::vector<PlacedPart> placed_parts(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  if (!has_storage(table)) return {};
  std::map<IndexId, const IndexDescriptor*> apart;
  for (const IndexDescriptor& index : table.indexes)
    if (index.tablespace != 0) apart[index.id] = &index;
  std::vector<PlacedPart> parts(1);
  parts[0].tablespace = tablespace_of(catalog, table);
  KeySpan rest{range::keys::table_prefix(table.storage),
               range::keys::table_prefix(table.storage.next())};
  for (const auto& [id, index] : apart) {
    const KeySpan own{range::keys::index_prefix(table.storage, id),
                      range::keys::index_prefix(table.storage, id.next())};
    parts.push_back({index, index->tablespace, {own}});
    if (rest.start < own.start) parts[0].spans.push_back({rest.start, own.start});
    rest.start = own.end;
  }
  parts[0].spans.push_back(std::move(rest));
  if (const uint32_t group = interleave_group(table))
    parts[0].spans.push_back(range::keys::group_span(group));
  return parts;
}

range::PolicyMapPtr policies_of(const CatalogSnapshot& catalog) {
  if (!has_stored_tablespace(catalog)) return range::plain_policies();
  std::map<Oid, range::Policy> policies;
  for (const TablespacePtr& t : all_tablespaces(catalog)) policies[t->oid] = t->policy();
  std::vector<range::PolicyMap::Entry> entries;
  for (const DatabaseDescriptor* database : catalog.databases())
    for (const TablePtr& table : catalog.tables(database->oid))
      for (const PlacedPart& part : placed_parts(catalog, *table))
        for (const KeySpan& span : part.spans) entries.push_back({span, policies[part.tablespace]});
  return std::make_shared<const range::PolicyMap>(std::move(entries), policies[kDefaultTablespace]);
}

}  // namespace quorate::sql
