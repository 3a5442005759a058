// What one transaction does to the catalog.
//
// begin() waits until nobody else changes schemas, keeps others out until the transaction ends, and
// reads the newest version, beside the transaction: so that publications made meanwhile on its
// behalf (tables taken offline, sql/schema) take nothing from under it; rebase() follows them.
// Changes are seen in snapshot(), which is what the transaction's later statements resolve names
// against. seal() writes them before the commit, which publishes new_version(); a rollback leaves
// nothing.
//
// Belongs to the session whose transaction it is; dies with it.
#pragma once

#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/storage_use.h"
#include "sql/catalog/used_versions.h"

namespace quorate::sql {

class CatalogWriter {
 public:
  // Who keeps others out: this transaction, or the block on whose behalf it publishes.
  enum class Lock { kTake, kHeldByBlock };
  CatalogWriter(txn::Transaction* txn, CatalogManager& manager, Lock lock = Lock::kTake)
      : txn_(txn), manager_(manager), client_(manager.client()), lock_(lock) {}
  CatalogWriter(const CatalogWriter&) = delete;

  // What earlier statements of the transaction used: begin() fails with 40001 where another one's
  // change of it was published meanwhile. Otherwise begin() moves the transaction past the version.
  void expect(const UsedVersions* used) { expected_ = used; }
  // Idempotent, both. 55P03 or a wait for another schema change, by the transaction's lock timeout.
  runtime::Task<Status> lock();
  runtime::Task<Status> begin();
  bool begun() const { return begun_; }
  // After a publication on this transaction's behalf: reads anew. 40001 if the lock was lost and
  // another change came between.
  runtime::Task<Status> rebase(uint64_t published);

  const CatalogData& data() const { return *data_; }
  // Immutable; a new one after each change.
  CatalogPtr snapshot();
  // The version that commit publishes.
  uint64_t new_version() const { return head_.version + 1; }

  Result<Oid> allocate_oid();
  // Ids from this one on go to other objects if the transaction does not commit.
  Oid first_own_oid() const { return first_own_oid_; }
  Result<TableId> allocate_storage();
  // The table's present storage becomes garbage.
  void discard_storage(const TableDescriptor& table);
  // New relations, types and routines get this owner and its default privileges.
  void set_creator(Oid role) { creator_ = role; }
  Status put(TableDescriptor d);  // raises its version
  Status put(SequenceDescriptor d);
  Status put(SchemaDescriptor d);
  Status put(DatabaseDescriptor d);
  Status put(const ObjectDescriptor& d);
  Status remove(Oid oid);
  // Puts a new or changed sequence, and makes `next` its next value. The commit voids the blocks of
  // all nodes.
  Status restart(SequenceDescriptor d, int64_t next);
  // Of a sequence that this transaction has made or restarted; else null. Valid until the next
  // change. Only seal() writes it: a lock on the sequence's row would outlast a rollback to a
  // savepoint, and the session's next nextval() would wait for it for ever.
  SequenceState* own_sequence(Oid sequence);
  // XX000 if tables would newly share storage, with each other or with garbage.
  Status seal();
  // Whether the table or sequence was made by this transaction: nobody else can know it.
  bool is_own(Oid oid) const;

  // How far changes have come; rollback_to() takes back what came after, as the transaction's
  // rollback to a savepoint has done.
  size_t mark() const { return changes_.size(); }
  Status rollback_to(size_t mark);

  txn::Transaction* txn() { return txn_; }

 private:
  struct Change {
    Oid oid;
    Bytes descriptor;  // empty: removed
    std::optional<SequenceState> restart = {};
    std::optional<Garbage> garbage = {};  // instead of the above
  };
  runtime::Task<Status> load(std::optional<uint64_t> version);
  Status write_descriptors();
  Status write_garbage();
  Status write_sequences();
  Status replay();
  // Zero: no row can be there, the oid was just allocated.
  Timestamp base(Oid oid) const { return published_data_.stored_at(oid); }
  template <class D>
  Status write(D d);

  txn::Transaction* txn_;
  CatalogManager& manager_;
  txn::Client& client_;
  const Lock lock_;
  Oid creator_ = kPostgresRole, first_own_oid_ = UINT32_MAX;
  bool locked_ = false, begun_ = false;
  const UsedVersions* expected_ = nullptr;
  CatalogHead head_;
  Timestamp head_base_;
  std::vector<Garbage> garbage_;
  CatalogData published_data_;  // as read; data_ is that with changes_
  std::shared_ptr<CatalogData> data_;
  CatalogPtr published_;
  std::vector<Change> changes_;
  std::map<Oid, size_t> restarts_;  // the last one of each sequence, in changes_
};

}  // namespace quorate::sql
