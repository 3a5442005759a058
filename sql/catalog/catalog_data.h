// One version of the catalog in memory: descriptors by oid and by name.
//
// Built from the store's rows or copied and changed by a schema change; once it is handed out as a
// CatalogPtr it does not change any more. Copies share the descriptors and the maps, so a schema change
// does not cost more in a larger catalog.
#pragma once

#include <map>
#include <set>
#include <string>

#include "sql/catalog/catalog.h"
#include "sql/catalog/last_changes.h"
#include "sql/catalog/locks/lease_term.h"

namespace quorate::sql {

class CatalogData final : public CatalogSnapshot {
 public:
  uint64_t version() const override { return version_; }
  const Timestamp& lease_expiry() const override {
    static constexpr Timestamp kNever = Timestamp::max();
    return lease_ ? lease_->expiry : kNever;
  }
  Timestamp published_at() const override { return published_at_; }
  bool shares_storage(const TableDescriptor& table) const override;
  const DatabaseDescriptor* database(std::string_view name) const override;
  const DatabaseDescriptor* database(Oid oid) const override;
  const SchemaDescriptor* schema(Oid database, std::string_view name) const override;
  const SchemaDescriptor* schema(Oid oid) const override;
  TablePtr table(Oid schema, std::string_view name) const override;
  TablePtr table(Oid oid) const override;
  TablePtr table_of_index(Oid schema, std::string_view name, size_t* position) const override;
  TablePtr table_of_part(Oid oid) const override;
  SequencePtr sequence(Oid schema, std::string_view name) const override;
  SequencePtr sequence(Oid oid) const override;
  Oid owned_sequence(Oid table, ColumnId column) const override;
  std::vector<const DatabaseDescriptor*> databases() const override;
  std::vector<const SchemaDescriptor*> schemas(Oid database) const override;
  std::vector<TablePtr> tables(Oid database) const override;
  std::vector<SequencePtr> sequences(Oid database) const override;
  ObjectPtr object(Oid oid) const override;
  std::vector<ObjectPtr> objects(ObjectKind kind, Oid parent, std::string_view name) const override;
  std::vector<Oid> referrers(Oid oid) const override;
  std::vector<ObjectPtr> objects_of_kind(ObjectKind kind, size_t most = SIZE_MAX) const override;
  const SharedMap<Oid, ObjectPtr>& objects() const override { return objects_; }
  const std::vector<Oid>& publications() const override { return publications_; }

  std::vector<SequencePtr> owned_sequences(Oid table) const;
  // Tables, indexes and sequences share their names within a schema.
  bool relation_exists(Oid schema, std::string_view name) const;
  // The tables and domains of the schema that have a constraint of this name.
  std::vector<Oid> constraint_owners(Oid schema, const std::string& name) const;
  // Whether any table has an index that is not public.
  bool has_unfinished_index() const { return unfinished_indexes_ > 0; }

  // The tables that have this storage. Only release 0.2 could make several.
  std::vector<Oid> storage_users(TableId storage) const;
  // The ids of all tables' storage, sorted.
  std::vector<TableId> used_storage() const;
  // The timestamp of a descriptor's row in the stored version, for txn::Transaction::put. Zero: it has none.
  Timestamp stored_at(Oid oid) const { return stored_.get(oid).at; }
  // The size of that row's value, and of those of all descriptors.
  size_t stored_bytes(Oid oid) const { return stored_.get(oid).bytes; }
  size_t stored_bytes() const { return stored_bytes_; }
  // Those whose rows differ from the ones of an earlier version.
  std::vector<Oid> changed_since(const CatalogData& earlier) const;
  // When it rises, the ids below it may go to the objects of a backup.
  Oid oid_floor() const { return oid_floor_; }
  const LeaseTermPtr& lease() const { return lease_; }

  // Since when, at the latest, a table's parts are as they are. An older snapshot finds them empty.
  struct Dates {
    Timestamp storage;
    Timestamp shape;                   // also its name, columns and partitions
    std::map<Oid, Timestamp> indexes;  // those that are older than the descriptor
    Timestamp attached_from;           // to its parent, at the earliest; zero if unknown
  };
  Dates dates(Oid table) const;
  const LastChanges& last_changes() const { return last_changes_; }

  // --- building ---
  LastChanges& last_changes() { return last_changes_; }
  // After the table's new descriptor was put: what it shares with the one before keeps its date.
  void keep_dates(const TableDescriptor& before, Timestamp stored_before);
  void set_attached_from(Oid partition, Timestamp earliest);
  void set_stored(Oid oid, Timestamp at, size_t bytes);
  // After all descriptors of a stored version have been put.
  void set_published(uint64_t version, Timestamp at);
  void set_oid_floor(Oid floor) { oid_floor_ = floor; }
  void set_lease(std::shared_ptr<const LeaseTerm> lease) { lease_ = std::move(lease); }
  // Adds or replaces; the name may have changed.
  void put(DatabaseDescriptor d);
  void put(SchemaDescriptor d);
  void put(TableDescriptor d);
  void put(SequenceDescriptor d);
  void put(ObjectPtr d);
  void remove(Oid oid);

 private:
  using Name = std::pair<Oid, std::string>;
  struct Less {
    using is_transparent = void;
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      return a.first != b.first ? a.first < b.first
                                : std::string_view(a.second) < std::string_view(b.second);
    }
  };
  using ByName = SharedMap<Name, Oid, Less>;
  // Pairs of an owner and a member. The values mean nothing.
  template <class Owner>
  using Members = SharedMap<std::pair<Owner, Oid>, bool>;
  static Oid find(const ByName& names, Oid parent, std::string_view name);
  template <class Owner>
  static std::vector<Oid> members_of(const Members<Owner>& members, Owner owner,
                                     size_t most = SIZE_MAX);
  // Of all schemas of the database, sorted.
  std::vector<Oid> members_in(const Members<Oid>& members, Oid database) const;
  void remove_table(const TableDescriptor& d);

  uint64_t version_ = 0;
  Timestamp published_at_;
  struct StoredRow {
    Timestamp at;
    size_t bytes = 0;
    bool operator==(const StoredRow&) const = default;
  };
  SharedMap<Oid, StoredRow> stored_;
  size_t stored_bytes_ = 0;
  std::set<TableId> shared_storage_;             // as published
  std::set<TableId> storage_of_several_tables_;  // now
  LastChanges last_changes_;
  LeaseTermPtr lease_;
  Oid oid_floor_ = 0;
  ptrdiff_t unfinished_indexes_ = 0;
  SharedMap<Oid, std::shared_ptr<const Dates>> dates_;  // of tables that were seen to change
  SharedMap<Oid, std::shared_ptr<const DatabaseDescriptor>> databases_;
  SharedMap<Oid, std::shared_ptr<const SchemaDescriptor>> schemas_;
  SharedMap<Oid, TablePtr> tables_;
  SharedMap<Oid, SequencePtr> sequences_;
  SharedMap<Oid, ObjectPtr> objects_;
  Members<Oid> database_schemas_, schema_tables_, schema_sequences_, owned_sequences_;
  Members<Oid> part_tables_;         // the table of an index, a constraint, a trigger or a policy
  Members<Name> constraint_owners_;  // without keys, which have the names of their indexes
  Members<TableId> storage_users_;
  Members<Oid> referrers_;
  Members<ObjectKind> kind_objects_;
  std::vector<Oid> publications_;
  SharedMap<Name, std::vector<Oid>, Less> object_names_;  // sorted
  ByName database_names_, schema_names_, table_names_, sequence_names_, index_names_;
};

}  // namespace quorate::sql
