#include "sql/catalog/attachment.h"

#include <fmt/format.h>

#include <set>

#include "base/ordered_encoding.h"
#include "sql/catalog/reserved_tables.h"

namespace quorate::sql {
namespace {

constexpr IndexId kAttachedSourcesIndex{9};

Bytes fixed_part_of_attached(TableDescriptor table) {
  table.format = TableDescriptor::kNewestFormat;
  table.row_security = {};
  table.version = 0;
  table.ownership = {};
  table.comment.clear();
  for (ColumnDescriptor& column : table.columns) {
    column.acl.clear();
    column.comment.clear();
  }
  for (IndexDescriptor& index : table.indexes) index.comment = index.constraint_comment = "";
  table.partitions.clear();
  table.detaching = 0;
  table.children.clear();
  return encode(table);
}

}  // namespace

Bytes attached_source_key(TableId storage) {
  Bytes key = range::keys::index_prefix(reserved_table::kBackups, kAttachedSourcesIndex);
  put_ordered_u64(storage.value, key);
  return key;
}

std::vector<Oid> attached_objects(const CatalogSnapshot& catalog, Oid database,
                                  std::string_view name) {
  std::set<Oid> schemas;
  for (const SchemaDescriptor* schema : catalog.schemas(database))
    if (!name.empty() && schema->attachment == name) schemas.insert(schema->oid);
  std::vector<Oid> out;
  for (const TablePtr& table : catalog.tables(database))
    if (schemas.contains(table->schema)) out.push_back(table->oid);
  for (const auto& [oid, object] : catalog.objects())
    if (schemas.contains(object->parent)) out.push_back(oid);
  out.insert(out.end(), schemas.begin(), schemas.end());
  return out;
}

Status check_not_attached(const TableDescriptor& table, std::string_view verb) {
  if (!is_attached(table)) return {};
  return failed_precondition(
      fmt::format("cannot {} table \"{}\" because it belongs to an attached backup", verb,
                  table.name),
      sqlstate::kReadOnlySqlTransaction);
}

// When a backup is detached, partitions may go before their parent.
Status check_attached_change(const TableDescriptor& before, const TableDescriptor& after) {
  if (!is_attached(before) || (std::ranges::includes(before.partitions, after.partitions) &&
                               std::ranges::includes(before.children, after.children) &&
                               fixed_part_of_attached(before) == fixed_part_of_attached(after)))
    return {};
  return check_not_attached(before, after.referenced_by.empty() ? "change" : "reference");
}

Status check_takes_objects(const CatalogSnapshot& catalog, Oid schema) {
  const SchemaDescriptor* found = catalog.schema(schema);
  if (found == nullptr || found->attachment.empty()) return {};
  return failed_precondition(
      "cannot add to schema \"" + found->name + "\" because it belongs to an attached backup",
      sqlstate::kReadOnlySqlTransaction);
}

}  // namespace quorate::sql
