// Publications of logical replication, and which tables they hold.
//
// A table that is listed by name keeps that entry itself: TableDescriptor::publications.
#pragma once

#include "sql/catalog/catalog.h"

namespace quorate::sql {

// The bits of the option `publish`. Frozen: on disk.
namespace publishes {
inline constexpr uint8_t kInsert = 1, kUpdate = 2, kDelete = 4, kTruncate = 8, kAll = 15;
}

struct PublishedSchema {
  Oid oid = 0, schema = 0;
  template <class A>
  void serialize(A& a) {
    a(oid, schema);
  }
};

// Its parent is its database.
struct PublicationDescriptor : ObjectOf<PublicationDescriptor, ObjectKind::kPublication> {
  uint8_t actions = publishes::kAll;
  bool all_tables = false, via_root = false;
  std::vector<PublishedSchema> schemas;

  bool has_schema(Oid schema) const;
  std::string description(const std::string&) const override { return "publication " + name; }
  template <class A>
  void serialize(A& a) {
    serialize_object(a);
    a(actions, all_tables, via_root, schemas);
  }
};
using PublicationPtr = std::shared_ptr<const PublicationDescriptor>;

// One without a name only makes transactions record their changes to all tables of its database
// (replication/send/hidden_publication.h). Among these functions, only is_published() counts it.
inline bool is_hidden_publication(const ObjectDescriptor& publication) {
  return publication.name.empty();
}
bool has_hidden_publication(const CatalogSnapshot& catalog, Oid database);

PublicationPtr find_publication(const CatalogSnapshot& catalog, Oid database,
                                std::string_view name);
std::vector<PublicationPtr> publications_in(const CatalogSnapshot& catalog, Oid database);
Status no_such_publication(std::string_view name);

// What keeps it out of publications, such as "views". Empty: nothing.
std::string_view unpublishable_kind(const CatalogSnapshot& catalog, const TableDescriptor& table);
// Null unless the publication lists the table by name.
const PublicationEntry* entry_in(const PublicationDescriptor& publication,
                                 const TableDescriptor& table);
// The same, if its filter and column list count: they don't where its whole schema is published.
const PublicationEntry* limits_in(const PublicationDescriptor& publication,
                                  const TableDescriptor& table);
// Under whose name the table's changes are sent: its own or an ancestor's. Null: they are not.
TablePtr published_as(const CatalogSnapshot& catalog, const PublicationDescriptor& publication,
                      const TablePtr& table);
// By any publication.
bool is_published(const CatalogSnapshot& catalog, const TablePtr& table);

// Whether the rows were copied to new storage between the two versions.
inline bool is_rewritten(const TableDescriptor& before, const TableDescriptor& after) {
  return before.storage != after.storage && before.truncations.count == after.truncations.count;
}

// Null for FULL and NOTHING, and if the index is missing or not valid.
const IndexDescriptor* replica_identity_index(const TableDescriptor& table);
inline bool has_full_identity(const TableDescriptor& table) {
  return table.hints.replica_identity == 'f';
}
bool is_in_identity(const TableDescriptor& table, ColumnId column);
// Whether subscribers could find the rows of a publishes::kUpdate or kDelete. 55000 or 42P10.
Status check_identity_for(uint8_t action, const CatalogSnapshot& catalog, const TablePtr& table);

}  // namespace quorate::sql
