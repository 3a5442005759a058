#include "sql/catalog/key_owners.h"

#include "range/interleaving.h"
#include "sql/catalog/gin.h"
#include "sql/catalog/index_method.h"
#include "values/types/key_encoding.h"
#include "values/types/user_oid.h"

namespace quorate::sql {

// A table's keys have its OID until it is truncated or rewritten.
TablePtr KeyOwners::table_stored_as(TableId id) const {
  TablePtr table = catalog_->table(static_cast<Oid>(id.value));
  if (table != nullptr && table->storage == id) return table;
  if (all_tables_.empty()) {
    for (const DatabaseDescriptor* database : catalog_->databases())
      for (const TablePtr& t : catalog_->tables(database->oid)) all_tables_[t->storage] = t;
  }
  const auto found = all_tables_.find(id);
  return found != all_tables_.end() ? found->second : nullptr;
}

KeyOwners::Owner KeyOwners::owner(BytesView key) const {
  Owner out;
  TableId table;
  IndexId index;
  const Bytes seen = range::keys::index_form(key);
  BytesView values;
  if (range::keys::is_vital(key) || !range::keys::parse_table_key(seen, table, index, values))
    return out;
  out.values = values;
  out.table = table_stored_as(table);
  if (out.table == nullptr) return out;
  for (const IndexDescriptor& i : out.table->indexes)
    if (i.id == index) out.index = &i;
  return out;
}

range::KeyLead KeyOwners::lead(BytesView key) const {
  const Owner found = owner(key);
  if (found.index == nullptr || !is_btree(*found.index)) return {};
  const IndexColumn& column = found.index->columns.front();
  if (column.column == kRowidColumn) return {.is_row_id = !found.table->has_former_key()};
  const Type type = key_type(*found.table, column);
  BytesView rest = found.values;
  // The descriptions of users' types are at hand only in a session.
  if (is_user_type(stored_as(type.oid)) || !skip_key(type, rest, column.descending).ok()) return {};
  return {key.size() - rest.size()};
}

}  // namespace quorate::sql
