// Name resolution against one version of the catalog, as one statement sees it.
//
// A CatalogSnapshot is immutable; the node keeps the newest one, and a transaction that has changed
// the catalog sees its own snapshot on top. What a statement used of it expires at lease_expiry():
// the transaction's commit deadline (safety: lease-fence).
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "base/shared_map.h"
#include "base/status.h"
#include "base/timestamp.h"
#include "sql/catalog/descriptor.h"

namespace quorate::sql {

class CatalogSnapshot {
 public:
  virtual ~CatalogSnapshot() = default;
  virtual uint64_t version() const = 0;
  // Of the node's lease. Each renewal raises it: read it by load_shared().
  virtual const Timestamp& lease_expiry() const = 0;
  // The commit timestamp of the version.
  virtual Timestamp published_at() const = 0;
  // Whether another table has the same storage. Only release 0.2 could make it so.
  virtual bool shares_storage(const TableDescriptor& table) const = 0;

  virtual const DatabaseDescriptor* database(std::string_view name) const = 0;
  virtual const DatabaseDescriptor* database(Oid oid) const = 0;
  virtual const SchemaDescriptor* schema(Oid database, std::string_view name) const = 0;
  virtual const SchemaDescriptor* schema(Oid oid) const = 0;
  // nullptr: there is none. System tables (pg_catalog, information_schema, quorate) are not here:
  // see sql/system, which the analyzer asks by the same two names.
  virtual TablePtr table(Oid schema, std::string_view name) const = 0;
  virtual TablePtr table(Oid oid) const = 0;
  // The table that has an index of this name in the schema, and which one it is.
  virtual TablePtr table_of_index(Oid schema, std::string_view name, size_t* position) const = 0;
  // The table that has an index, constraint or trigger with this OID.
  virtual TablePtr table_of_part(Oid oid) const = 0;
  virtual SequencePtr sequence(Oid schema, std::string_view name) const = 0;
  virtual SequencePtr sequence(Oid oid) const = 0;
  // The newest sequence that is OWNED BY the column; 0: none.
  virtual Oid owned_sequence(Oid table, ColumnId column) const = 0;
  // The relations and other objects whose descriptors name this one, by OID. Those in a schema name
  // it, and those that use a type name its defining_object(). No descriptor names an extension.
  virtual std::vector<Oid> referrers(Oid oid) const = 0;
  // Everything of a database, by oid: for the system catalogs. A schema change must not use these,
  // or objects() below, unless it concerns all that they give.
  virtual std::vector<const DatabaseDescriptor*> databases() const = 0;
  virtual std::vector<const SchemaDescriptor*> schemas(Oid database) const = 0;
  virtual std::vector<TablePtr> tables(Oid database) const = 0;
  virtual std::vector<SequencePtr> sequences(Oid database) const = 0;

  // Objects of the other kinds. Lists are in the order of oids; routines may share a name.
  virtual ObjectPtr object(Oid oid) const = 0;
  virtual std::vector<ObjectPtr> objects(ObjectKind kind, Oid parent,
                                         std::string_view name) const = 0;
  // Of all databases, and no more than `most`.
  virtual std::vector<ObjectPtr> objects_of_kind(ObjectKind kind, size_t most = SIZE_MAX) const = 0;
  virtual const SharedMap<Oid, ObjectPtr>& objects() const = 0;
  // Of all databases, sorted.
  virtual const std::vector<Oid>& publications() const = 0;
};
using CatalogPtr = std::shared_ptr<const CatalogSnapshot>;

inline Status concurrent_schema_change() {  // 40001
  return aborted("could not serialize access due to a concurrent schema change");
}

}  // namespace quorate::sql
