// What depends on what in a database. It is computed from the descriptors, not stored. The catalog keeps
// in memory which descriptors name an object, so that only those need be read.
#pragma once

#include <compare>

#include "sql/catalog/catalog.h"

namespace quorate::sql {

// An object, or a part of one that can be dropped alone.
struct ObjectPart {
  enum class Kind : uint8_t {
    kWhole,
    kColumn,
    kDefault,
    kCheck,
    kForeignKey,
    kIndex,
    kTrigger,
    kPolicy,
    kPublicationEntry,
    kPublishedSchema
  };
  Oid object = 0;  // a schema, table, view, composite type, sequence or ObjectDescriptor
  Kind kind = Kind::kWhole;
  uint32_t id = 0;  // the column's id, or the OID of the constraint or index
  friend auto operator<=>(const ObjectPart&, const ObjectPart&) = default;
};

struct Dependency {
  ObjectPart dependent;
  Oid on = 0;              // an object or a user type; see defining_object()
  ColumnId column = 0;     // of `on`; 0: all of it
  bool automatic = false;  // it goes without CASCADE
  Oid member = 0;          // where `on` is an extension: which of its members
};

// Older dependents first.
std::vector<Dependency> all_dependencies(const CatalogSnapshot& catalog, Oid database);
// Those of them whose `on` is the object or one of its types, in the same order. Only for an extension
// does it read all descriptors of the database.
std::vector<Dependency> dependencies_on(const CatalogSnapshot& catalog, Oid database, Oid object);
// What one descriptor names. The catalog may be halfway through a change.
std::vector<Dependency> dependencies_of(const CatalogSnapshot& catalog,
                                        const TableDescriptor& table);
std::vector<Dependency> dependencies_of(const CatalogSnapshot& catalog, const ObjectPtr& object);

// For CatalogSnapshot::referrers(). Sorted.
std::vector<Oid> objects_named_by(const TableDescriptor& table);
std::vector<Oid> objects_named_by(const SequenceDescriptor& sequence);
std::vector<Oid> objects_named_by(const ObjectPtr& object);
// The tables, views and composite types among the referrers, by OID.
std::vector<TablePtr> referring_tables(const CatalogSnapshot& catalog, Oid object);

}  // namespace quorate::sql
