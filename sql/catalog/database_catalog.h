// The catalog as a session of one database may see it. OIDs are unique in the whole cluster, so
// whatever looks up an OID that a client gave must look here.
#pragma once

#include "sql/catalog/catalog.h"
#include "sql/catalog/large_objects.h"

namespace quorate::sql {

// Finds by OID only the database's own objects, and those of the cluster, such as roles. It leaves
// out the tables that hold large objects, unless large_object_tables() asks for them.
class DatabaseCatalog final : public CatalogSnapshot {
 public:
  static constexpr Oid kEveryDatabase = UINT32_MAX;  // it then hides only those tables

  // `all` must outlive it.
  DatabaseCatalog(const CatalogSnapshot& all, Oid database) : all_(all), database_(database) {}

  const SchemaDescriptor* schema(Oid oid) const override {
    const SchemaDescriptor* s = all_.schema(oid);
    return s != nullptr && is_shown(s->database) && s->name != kLargeObjectSchema ? s : nullptr;
  }
  TablePtr table(Oid oid) const override { return if_own(all_.table(oid)); }
  TablePtr table_of_part(Oid oid) const override { return if_own(all_.table_of_part(oid)); }
  SequencePtr sequence(Oid oid) const override { return if_own(all_.sequence(oid)); }
  ObjectPtr object(Oid oid) const override {
    ObjectPtr o = all_.object(oid);
    return o && (o->parent == 0 || is_shown(o->parent) || schema(o->parent) != nullptr) ? o
                                                                                        : nullptr;
  }

  uint64_t version() const override { return all_.version(); }
  const Timestamp& lease_expiry() const override { return all_.lease_expiry(); }
  Timestamp published_at() const override { return all_.published_at(); }
  bool shares_storage(const TableDescriptor& t) const override { return all_.shares_storage(t); }
  const DatabaseDescriptor* database(std::string_view name) const override {
    return all_.database(name);
  }
  const DatabaseDescriptor* database(Oid oid) const override { return all_.database(oid); }
  const SchemaDescriptor* schema(Oid in, std::string_view name) const override {
    return all_.schema(in, name);
  }
  TablePtr table(Oid in, std::string_view name) const override { return all_.table(in, name); }
  TablePtr table_of_index(Oid in, std::string_view name, size_t* position) const override {
    return all_.table_of_index(in, name, position);
  }
  SequencePtr sequence(Oid in, std::string_view name) const override {
    return all_.sequence(in, name);
  }
  Oid owned_sequence(Oid of, ColumnId column) const override {
    return all_.owned_sequence(of, column);
  }
  std::vector<const DatabaseDescriptor*> databases() const override { return all_.databases(); }
  std::vector<const SchemaDescriptor*> schemas(Oid in) const override {
    std::vector<const SchemaDescriptor*> out = all_.schemas(in);
    std::erase_if(out, [](const SchemaDescriptor* s) { return s->name == kLargeObjectSchema; });
    return out;
  }
  std::vector<TablePtr> tables(Oid in) const override {
    return without_hidden(all_.tables(in), in);
  }
  std::vector<SequencePtr> sequences(Oid in) const override {
    return without_hidden(all_.sequences(in), in);
  }
  std::vector<ObjectPtr> objects(ObjectKind kind, Oid parent,
                                 std::string_view name) const override {
    return all_.objects(kind, parent, name);
  }
  std::vector<Oid> referrers(Oid oid) const override { return all_.referrers(oid); }
  std::vector<ObjectPtr> objects_of_kind(ObjectKind kind, size_t most = SIZE_MAX) const override {
    return all_.objects_of_kind(kind, most);
  }
  const SharedMap<Oid, ObjectPtr>& objects() const override { return all_.objects(); }
  const std::vector<Oid>& publications() const override { return all_.publications(); }

 private:
  bool is_shown(Oid database) const { return database == database_ || database_ == kEveryDatabase; }
  template <class Pointer>
  std::vector<Pointer> without_hidden(std::vector<Pointer> relations, Oid database) const {
    if (const SchemaDescriptor* hidden = all_.schema(database, kLargeObjectSchemaKey))
      std::erase_if(relations, [hidden](const Pointer& r) { return r->schema == hidden->oid; });
    return relations;
  }
  template <class Pointer>
  Pointer if_own(Pointer relation) const {
    return relation && schema(relation->schema) != nullptr ? relation : nullptr;
  }

  const CatalogSnapshot& all_;
  Oid database_;
};

}  // namespace quorate::sql
