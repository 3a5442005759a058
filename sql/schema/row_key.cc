#include "sql/schema/row_key.h"

#include "sql/schema/changes.h"

namespace quorate::sql {
namespace {

// False: no foreign key of `child` uses that index.
bool follow_referenced_index(Oid parent, IndexId from, IndexId to, TableDescriptor* child) {
  bool found = false;
  for (ForeignKeyDescriptor& key : child->foreign_keys) {
    if (key.referenced_table != parent || key.referenced_index != from) continue;
    key.referenced_index = to;
    found = true;
  }
  return found;
}

}  // namespace

bool is_stored_apart_from_key(const TableDescriptor& table) {
  const IndexDescriptor* key = table.primary_key();
  return key != nullptr && key->unique && key != table.indexes.data();
}

void store_under_row_id(TableDescriptor* table) {
  IndexDescriptor& rows = table->indexes[0];
  table->former_key = {rows.columns, table->next_column};
  table->hidden_rowid = true;
  // These also stand for the table's computed columns.
  const TextRules built_with = rows.built_with;
  rows = rowid_index();
  rows.built_with = built_with;
}

Status store_under_primary_key(CatalogWriter& w, TableDescriptor* table) {
  table->former_key = {};
  if (!is_stored_apart_from_key(*table)) return {};
  const auto key = std::ranges::find(table->indexes, true, &IndexDescriptor::primary);
  // The rows cannot follow it into another tablespace.
  if (key->tablespace != 0 && key->tablespace != table->tablespace) return {};
  const IndexId from = std::exchange(key->id, table->indexes[0].id), to = key->id;
  table->indexes[0] = std::move(*key);
  table->indexes.erase(key);
  table->hidden_rowid = false;
  follow_referenced_index(table->oid, from, to, table);
  for (const Oid oid : table->referenced_by) {
    const TablePtr old = oid != table->oid ? w.data().table(oid) : nullptr;
    if (old == nullptr) continue;
    TableDescriptor child = *old;
    if (follow_referenced_index(table->oid, from, to, &child))
      RETURN_IF_ERROR(w.put(std::move(child)));
  }
  return {};
}

}  // namespace quorate::sql
