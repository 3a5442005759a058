#include "sql/catalog/tablespace.h"

#include <fmt/format.h>

#include "range/interleaving.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/role.h"

namespace quorate::sql {

Result<range::Policy> TablespaceDescriptor::read_options() const {
  range::Policy out;
  for (const std::string_view option : options) {
    const size_t equals = option.find('=');
    RETURN_IF_ERROR(out.set(option.substr(0, equals), option.substr(equals + 1)));
  }
  RETURN_IF_ERROR(out.check());
  return out;
}

range::Policy TablespaceDescriptor::policy() const { return read_options().value(); }

TablespacePtr find_tablespace(const CatalogSnapshot& catalog, Oid oid) {
  if (TablespacePtr stored = object_as<TablespaceDescriptor>(catalog.object(oid))) return stored;
  if (oid != kDefaultTablespace && oid != kGlobalTablespace) return nullptr;
  auto built_in = std::make_shared<TablespaceDescriptor>();
  built_in->oid = oid;
  built_in->name = oid == kDefaultTablespace ? "pg_default" : "pg_global";
  return built_in;
}

Result<TablespacePtr> tablespace_named(const CatalogSnapshot& catalog, std::string_view name) {
  const std::vector<ObjectPtr> stored = catalog.objects(ObjectKind::kTablespace, 0, name);
  if (!stored.empty()) return object_as<TablespaceDescriptor>(stored[0]);
  for (const Oid oid : {kDefaultTablespace, kGlobalTablespace})
    if (TablespacePtr built_in = find_tablespace(catalog, oid); built_in->name == name)
      return built_in;
  return not_found(fmt::format("tablespace \"{}\" does not exist", name));
}

std::vector<TablespacePtr> all_tablespaces(const CatalogSnapshot& catalog) {
  std::vector<TablespacePtr> out{find_tablespace(catalog, kDefaultTablespace),
                                 find_tablespace(catalog, kGlobalTablespace)};
  for (const ObjectPtr& object : catalog.objects_of_kind(ObjectKind::kTablespace))
    if (object->oid > kGlobalTablespace) out.push_back(object_as<TablespaceDescriptor>(object));
  return out;
}

bool has_stored_tablespace(const CatalogSnapshot& catalog) {
  return !catalog.objects_of_kind(ObjectKind::kTablespace, 1).empty();
}

Oid tablespace_of_database(const CatalogSnapshot& catalog, Oid database) {
  const DatabaseDescriptor* d = database_by_oid(catalog, database);
  return d != nullptr && d->has_tablespace() ? d->tablespace : kDefaultTablespace;
}

Oid tablespace_of(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  if (table.tablespace != 0) return table.tablespace;
  const SchemaDescriptor* schema = catalog.schema(table.schema);
  return tablespace_of_database(catalog, schema != nullptr ? schema->database : 0);
}

Status settle_index_tablespaces(const CatalogSnapshot& catalog, TableDescriptor* table) {
  for (IndexDescriptor& index : table->indexes) {
    if (index.tablespace == 0) continue;
    const bool holds_rows = &index == &table->indexes[0];
    if (!holds_rows && !range::keys::in_index_form(index_prefix(*table, index))) continue;
    if (std::exchange(index.tablespace, 0) == tablespace_of(catalog, *table)) continue;
    return unimplemented(fmt::format("{} in another tablespace than its table",
                                     holds_rows ? "a primary key" : "an interleaved index"))
        .with_detail(fmt::format("Index \"{}\" is stored with the rows.", index.name));
  }
  return {};
}

Status check_group_tablespace(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  const std::string_view group = interleave_name(table);
  if (group.empty() || !has_stored_tablespace(catalog)) return {};
  for (const TablePtr& other : catalog.tables(catalog.schema(table.schema)->database)) {
    if (interleave_name(*other) != group ||
        tablespace_of(catalog, *other) == tablespace_of(catalog, table))
      continue;
    return invalid_argument(
               fmt::format("interleaved tables \"{}\" and \"{}\" must be in the same tablespace",
                           table.name, other->name),
               sqlstate::kInvalidTableDefinition)
        .with_hint("Move all tables of the group in one transaction.");
  }
  return {};
}

}  // namespace quorate::sql
