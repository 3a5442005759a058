// One version of the catalog in memory: descriptors by oid and by name.
//
// Built from the store's rows or copied and changed by a schema change; once it is handed out as a
// CatalogPtr it does not change any more. Copies share the descriptors.
#pragma once

#include <map>
#include <set>
#include <span>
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
  const std::map<Oid, ObjectPtr>& objects() const override { return objects_; }
  const std::vector<Oid>& publications() const override { return publications_; }

  // Tables, indexes and sequences share their names within a schema.
  bool relation_exists(Oid schema, std::string_view name) const;

  // The tables that have storage, sorted by its id: all, or those of one id.
  using StorageUser = std::pair<TableId, Oid>;
  std::span<const StorageUser> storage_users() const { return storage_users_; }
  std::span<const StorageUser> storage_users(TableId storage) const;
  // The timestamp of a descriptor's row in the stored version, for txn::Transaction::put. Zero: it has none.
  Timestamp stored_at(Oid oid) const;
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
  void set_stored_at(Oid oid, Timestamp at);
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
  using ByName = std::map<Name, Oid, Less>;
  static Oid find(const ByName& names, Oid parent, std::string_view name);

  uint64_t version_ = 0;
  Timestamp published_at_;
  std::vector<std::pair<Oid, Timestamp>> stored_at_;  // sorted
  std::set<TableId> shared_storage_;                  // as published
  LastChanges last_changes_;
  LeaseTermPtr lease_;
  Oid oid_floor_ = 0;
  std::map<Oid, std::shared_ptr<const Dates>> dates_;  // of tables that were seen to change
  std::map<Oid, std::shared_ptr<const DatabaseDescriptor>> databases_;
  std::map<Oid, std::shared_ptr<const SchemaDescriptor>> schemas_;
  std::map<Oid, TablePtr> tables_;
  // A part and its table, sorted. Each schema change copies it, so it is not a map.
  std::vector<std::pair<Oid, Oid>> parts_;
  std::vector<StorageUser> storage_users_;
  std::map<Oid, SequencePtr> sequences_;
  std::set<std::pair<Oid, Oid>> owned_sequences_;  // table, sequence
  std::map<Oid, ObjectPtr> objects_;
  std::vector<Oid> publications_;
  std::map<Name, std::set<Oid>, Less> object_names_;
  ByName database_names_, schema_names_, table_names_, sequence_names_, index_names_;
};

}  // namespace quorate::sql
