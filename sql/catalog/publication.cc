#include "sql/catalog/publication.h"

#include "sql/catalog/attachment.h"
#include "sql/catalog/large_objects.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/temporary_schema.h"

namespace quorate::sql {
namespace {

// `listed` is the table or the ancestor that has the entry.
bool filter_fits_identity(const PublicationEntry& entry, const TableDescriptor& listed,
                          const TableDescriptor& table) {
  return std::ranges::all_of(same_columns(listed, entry.filter_columns, table),
                             [&](ColumnId id) { return is_in_identity(table, id); });
}

bool list_covers_identity(const PublicationEntry& entry, const TableDescriptor& listed,
                          const TableDescriptor& table) {
  if (entry.columns.empty()) return true;
  const IndexDescriptor* index = replica_identity_index(table);
  if (index == nullptr) return !has_full_identity(table);
  const std::vector<ColumnId> sent = same_columns(listed, entry.columns, table);
  return std::ranges::all_of(
      index->columns, [&](const IndexColumn& c) { return std::ranges::count(sent, c.column) > 0; });
}

bool is_listed_with_limits(const CatalogSnapshot& catalog, TablePtr table) {
  for (; table != nullptr; table = catalog.table(table->partition_of))
    for (const PublicationEntry& entry : table->publications)
      if (!entry.columns.empty() || !entry.filter_columns.empty()) return true;
  return false;
}

}  // namespace

bool PublicationEntry::has_column(ColumnId id) const {
  return columns.empty() || std::ranges::binary_search(columns, id);
}

std::vector<ColumnId> PublicationEntry::columns_named() const {
  std::vector<ColumnId> out;
  std::ranges::set_union(columns, filter_columns, std::back_inserter(out));
  return out;
}

bool PublicationDescriptor::has_schema(Oid schema) const {
  return std::ranges::count(schemas, schema, &PublishedSchema::schema) > 0;
}

bool has_hidden_publication(const CatalogSnapshot& catalog, Oid database) {
  return !catalog.objects(ObjectKind::kPublication, database, "").empty();
}

PublicationPtr find_publication(const CatalogSnapshot& catalog, Oid database,
                                std::string_view name) {
  const std::vector<ObjectPtr> found = catalog.objects(ObjectKind::kPublication, database, name);
  return found.empty() || name.empty() ? nullptr : object_as<PublicationDescriptor>(found[0]);
}

std::vector<PublicationPtr> publications_in(const CatalogSnapshot& catalog, Oid database) {
  std::vector<PublicationPtr> out;
  for (const Oid oid : catalog.publications())
    if (const ObjectPtr object = catalog.object(oid);
        object && object->parent == database && !is_hidden_publication(*object))
      out.push_back(object_as<PublicationDescriptor>(object));
  return out;
}

Status no_such_publication(std::string_view name) {
  return not_found(fmt::format("publication \"{}\" does not exist", name),
                   sqlstate::kUndefinedObject);
}

std::string_view unpublishable_kind(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  if (table.view) return "views";
  if (table.materialized) return "materialized views";
  if (table.composite) return "composite types";
  if (is_attached(table)) return "tables of attached backups";
  if (is_temporary_schema(catalog, table.schema)) return "temporary tables";
  if (is_large_object_schema(catalog, table.schema)) return "system tables";
  return table.hints.unlogged ? "unlogged tables" : "";
}

const PublicationEntry* entry_in(const PublicationDescriptor& publication,
                                 const TableDescriptor& table) {
  const auto found =
      std::ranges::find(table.publications, publication.oid, &PublicationEntry::publication);
  return found != table.publications.end() ? &*found : nullptr;
}

const PublicationEntry* limits_in(const PublicationDescriptor& publication,
                                  const TableDescriptor& table) {
  return publication.has_schema(table.schema) ? nullptr : entry_in(publication, table);
}

TablePtr published_as(const CatalogSnapshot& catalog, const PublicationDescriptor& publication,
                      const TablePtr& table) {
  TablePtr top;
  for (TablePtr t = table; t != nullptr; t = catalog.table(t->partition_of))
    if (publication.all_tables || publication.has_schema(t->schema) ||
        entry_in(publication, *t) != nullptr)
      top = t;
  if (top == nullptr || !unpublishable_kind(catalog, *table).empty()) return nullptr;
  if (publication.via_root) return top;
  return table->partition_key ? nullptr : table;
}

bool is_published(const CatalogSnapshot& catalog, const TablePtr& table) {
  const SchemaDescriptor* schema =
      catalog.publications().empty() ? nullptr : catalog.schema(table->schema);
  if (schema == nullptr) return false;
  if (has_hidden_publication(catalog, schema->database) && !table->partition_key &&
      unpublishable_kind(catalog, *table).empty())
    return true;
  return std::ranges::any_of(publications_in(catalog, schema->database), [&](const auto& p) {
    return published_as(catalog, *p, table) != nullptr;
  });
}

const IndexDescriptor* replica_identity_index(const TableDescriptor& table) {
  for (const IndexDescriptor& index : table.indexes) {
    const bool chosen =
        table.hints.replica_identity == 'd' ? index.primary : index.hints.replica_identity;
    if (chosen && index.unique && index.state == SchemaState::kPublic) return &index;
  }
  return nullptr;
}

bool is_in_identity(const TableDescriptor& table, ColumnId column) {
  const IndexDescriptor* index = replica_identity_index(table);
  return index != nullptr ? std::ranges::count(index->columns, column, &IndexColumn::column) > 0
                          : has_full_identity(table);
}

Status check_identity_for(uint8_t action, const CatalogSnapshot& catalog, const TablePtr& table) {
  const bool identified = has_full_identity(*table) || replica_identity_index(*table) != nullptr;
  if (table->partition_key || (identified && !is_listed_with_limits(catalog, table))) return {};
  const SchemaDescriptor* schema = catalog.schema(table->schema);
  if (schema == nullptr) return {};
  bool published = false, filters_fit = true, lists_fit = true;
  for (const PublicationPtr& publication : publications_in(catalog, schema->database)) {
    const TablePtr listed = published_as(catalog, *publication, table);
    if (listed == nullptr || (publication->actions & action) == 0) continue;
    published = true;
    if (const PublicationEntry* entry = entry_in(*publication, *listed)) {
      filters_fit &= filter_fits_identity(*entry, *listed, *table);
      lists_fit &= list_covers_identity(*entry, *listed, *table);
    }
  }
  if (!published || (identified && filters_fit && lists_fit)) return {};
  const bool update = action == publishes::kUpdate;
  const std::string refusal =
      fmt::format("cannot {} table \"{}\"", update ? "update" : "delete from", table->name);
  if (!filters_fit)
    return invalid_argument(refusal, sqlstate::kInvalidColumnReference)
        .with_detail(
            "Column used in the publication WHERE expression is not part of the replica identity.");
  if (!lists_fit)
    return invalid_argument(refusal, sqlstate::kInvalidColumnReference)
        .with_detail("Column list used by the publication does not cover the replica identity.");
  return failed_precondition(
             fmt::format("{} because it does not have a replica identity and publishes {}", refusal,
                         update ? "updates" : "deletes"),
             sqlstate::kObjectNotInPrerequisiteState)
      .with_hint(fmt::format("To enable {} the table, set REPLICA IDENTITY using ALTER TABLE.",
                             update ? "updating" : "deleting from"));
}

}  // namespace quorate::sql
