// One version of the catalog in memory: descriptors by oid and by name.
//
// Built from the store's rows or copied and changed by a schema change; once it is handed out as a
// CatalogPtr it does not change any more. Copies share the descriptors.
#pragma once

#include <atomic>
#include <map>
#include <set>
#include <span>
#include <string>

#include "sql/catalog/catalog.h"

namespace quorate::sql {

// When the right to use a version ends; raised by each renewal while somebody uses the version.
struct LeaseTerm {
  Timestamp expiry;
  mutable std::atomic<bool> prolonged = false;  // set by a session, taken by the node's manager
};

class CatalogData final : public CatalogSnapshot {
 public:
  uint64_t version() const override { return version_; }
  const Timestamp& lease_expiry() const override {
    static constexpr Timestamp kNever = Timestamp::max();
    return lease_ ? lease_->expiry : kNever;
  }
  void prolong_lease() const override {
    if (lease_) lease_->prolonged = true;
  }
  Timestamp published_at() const override { return published_at_; }
  bool shares_storage(const TableDescriptor& table) const override;
  const DatabaseDescriptor* database(std::string_view name) const override;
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

  // Tables, indexes and sequences share their names within a schema.
  bool relation_exists(Oid schema, std::string_view name) const;

  // The tables that have storage, sorted by its id: all, or those of one id.
  using StorageUser = std::pair<TableId, Oid>;
  std::span<const StorageUser> storage_users() const { return storage_users_; }
  std::span<const StorageUser> storage_users(TableId storage) const;
  // The timestamp of a descriptor's row in the stored version, for txn::Transaction::put. Zero: it has none.
  Timestamp stored_at(Oid oid) const;

  // --- building ---
  void set_stored_at(Oid oid, Timestamp at);
  // After all descriptors of a stored version have been put.
  void set_published(uint64_t version, Timestamp at);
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
  std::shared_ptr<const LeaseTerm> lease_;
  std::map<Oid, std::shared_ptr<const DatabaseDescriptor>> databases_;
  std::map<Oid, std::shared_ptr<const SchemaDescriptor>> schemas_;
  std::map<Oid, TablePtr> tables_;
  // A part and its table, sorted. Each schema change copies it, so it is not a map.
  std::vector<std::pair<Oid, Oid>> parts_;
  std::vector<StorageUser> storage_users_;
  std::map<Oid, SequencePtr> sequences_;
  std::set<std::pair<Oid, Oid>> owned_sequences_;  // table, sequence
  std::map<Oid, ObjectPtr> objects_;
  std::map<Name, std::set<Oid>, Less> object_names_;
  ByName database_names_, schema_names_, table_names_, sequence_names_, index_names_;
};

}  // namespace quorate::sql
