#include "sql/catalog/storage_use.h"

#include "base/ordered_encoding.h"
#include "sql/catalog/catalog_store.h"

namespace quorate::sql {

runtime::Task<Result<std::vector<Garbage>>> list_garbage(txn::Transaction* txn) {
  std::vector<Garbage> out;
  txn::ScanOptions options;
  options.span = catalog_store::garbage_span();
  while (!options.span.empty()) {
    KeySpan rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &rest));
    for (size_t i = 0; i < rows.size(); ++i) {
      Garbage& garbage = out.emplace_back();
      garbage.since = rows.ts(i);
      BytesView id = rows.key(i).substr(rows.key(i).size() - sizeof(uint64_t));
      BytesView group = rows.value(i);
      if (!take_ordered_u64(id, garbage.storage.value) ||
          (!group.empty() && !take_ordered_u32(group, garbage.group)))
        co_return corruption("the list of dropped tables");
    }
    options.span = rest;
  }
  co_return std::move(out);
}

Status put_garbage(txn::Transaction* txn, const Garbage& garbage) {
  Bytes value;
  if (garbage.group != 0) put_ordered_u32(garbage.group, value);
  return txn->put(catalog_store::garbage_key(garbage.storage), value, range::kAllColumns,
                  std::nullopt);
}

std::multimap<TableId, TablePtr> tables_by_storage(const CatalogSnapshot& catalog) {
  std::multimap<TableId, TablePtr> out;
  for (const DatabaseDescriptor* database : catalog.databases())
    for (const TablePtr& t : catalog.tables(database->oid))
      if (has_storage(*t)) out.emplace(t->storage, t);
  return out;
}

std::vector<SharedStorage> shared_storage(const CatalogSnapshot& catalog,
                                          std::span<const Garbage> garbage) {
  std::vector<SharedStorage> out;
  const std::multimap<TableId, TablePtr> tables = tables_by_storage(catalog);
  for (auto it = tables.begin(); it != tables.end();) {
    SharedStorage use;
    use.storage = it->first;
    for (; it != tables.end() && it->first == use.storage; ++it) use.tables.push_back(it->second);
    use.garbage = std::ranges::binary_search(garbage, use.storage, {}, &Garbage::storage);
    if (use.garbage || use.tables.size() > 1) out.push_back(std::move(use));
  }
  return out;
}

Status check_own_storage(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  if (!catalog.shares_storage(table)) return {};
  return failed_precondition(
             "cannot change table \"" + table.name + "\" because it shares its storage",
             sqlstate::kDataCorrupted)
      .with_detail("Its rows are mixed with those of another table.")
      .with_hint("Run quorate.verify(). Copy the rows out, then drop one of the tables.");
}

std::string full_name(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  const SchemaDescriptor* schema = catalog.schema(table.schema);
  std::string name = schema->name + "." + table.name;
  for (const DatabaseDescriptor* database : catalog.databases())
    if (database->oid == schema->database) return database->name + "." + name;
  return name;
}

}  // namespace quorate::sql
