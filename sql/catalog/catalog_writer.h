// What one transaction does to the catalog.
//
// Changes are seen in snapshot(), which is what the transaction's later statements resolve names
// against. seal() writes them before the commit, which publishes new_version(); a rollback leaves
// nothing.
//
// Transactions change the catalog side by side. Each keeps its changes on top of
// the node's newest version, locks their footprint, and takes its turn only in prepare_commit().
//
// Belongs to the session whose transaction it is; dies with it.
#pragma once

#include <set>

#include "base/feature.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/footprint.h"
#include "sql/catalog/storage_use.h"

namespace quorate::sql {

class CatalogWriter {
 public:
  // Begins on the node's newest version.
  CatalogWriter(txn::Transaction* txn, CatalogManager& manager);
  CatalogWriter(const CatalogWriter&) = delete;

  // --- side by side (catalog_overlay.cc) ---
  // Goes on from the node's newest version. 40001, with nothing changed, where that conflicts with
  // these changes.
  Status follow_node();
  // While it is set, a statement is at work on data(), and follow_node() does nothing.
  bool pinned = false;
  // Before each attempt at a statement's changes.
  runtime::Task<Status> reserve_oids(bool temporary, runtime::CancelToken cancel);
  // Whether a change failed for lack of them. Then it is to be made again.
  bool ran_out_of_oids() const { return ran_out_; }
  // Counts a descriptor that will be put later into the footprint.
  void foresee(const TableDescriptor& d);
  // The table locks that the changes since the mark need.
  TableUses tables_changed(size_t mark) const;
  // Locks their objects and names. True: it lacked some.
  runtime::Task<Result<bool>> lock_changed(size_t mark);
  // Locks the descriptors of tables that later statements will change, with one request.
  runtime::Task<Status> lock_descriptors(TableUses tables);
  // After a savepoint's rollback has released some of them.
  void forget_locks() { footprint_locked_ = {}; }
  // rollback_to() for a statement that is made again, which gets the same ids.
  Status retry_from(size_t mark, size_t oids_mark);
  // Waits for the turn to publish, and follows the newest version. Changes that come to nothing need
  // no turn.
  runtime::Task<Status> prepare_commit();
  bool publishes() const { return !void_; }
  bool changes_only_temporary() const;
  // When the transaction has ended, and has certainly published nothing.
  void give_back_oids();

  // --- changes ---
  const CatalogData& data() const { return *data_; }
  // The version that the changes are made on.
  const CatalogData& published() const { return *base_; }
  // The objects that were put or removed.
  std::set<Oid> changed_objects() const;
  // The last descriptor of each that was changed since a mark, or nothing if it was removed. Temporary
  // objects are left out. Valid until the next change.
  std::map<Oid, BytesView> descriptors_since(size_t mark) const;
  // In the order of their first changes since the mark.
  std::vector<Oid> tables_put_since(size_t mark) const;
  // Immutable; a new one after each change.
  CatalogPtr snapshot();
  // The version that commit publishes.
  uint64_t new_version() const { return head_.version + 1; }

  Result<Oid> allocate_oid();
  // In order of allocation. They go to other objects unless the transaction publishes.
  const std::vector<Oid>& own_oids() const { return own_oids_; }
  Result<TableId> allocate_storage();
  // The table's present storage becomes garbage.
  void discard_storage(const TableDescriptor& table);
  // New relations, types and routines get this owner and its default privileges.
  // None: they keep their own.
  void set_creator(std::optional<Oid> role) { creator_ = role; }
  Status put(TableDescriptor d);  // raises its version
  Status put(SequenceDescriptor d);
  Status put(SchemaDescriptor d);
  Status put(DatabaseDescriptor d);
  Status put(const ObjectDescriptor& d);
  Status remove(Oid oid);
  // 25006 if a change since the mark has removed an attached table, but not its schema.
  Status check_removals(size_t mark) const;
  // Puts a new or changed sequence, and makes `next` its next value. The commit voids the blocks of
  // all nodes.
  Status restart(SequenceDescriptor d, int64_t next);
  // Of a sequence that this transaction has made or restarted; else null. Valid until the next
  // change. Only seal() writes it: a lock on the sequence's row would outlast a rollback to a
  // savepoint, and the session's next nextval() would wait for it for ever.
  SequenceState* own_sequence(Oid sequence);
  // XX000 if tables would newly share storage, with each other or with garbage. 42P16 if an interleaved
  // group would be in two tablespaces. 54000 if the catalog would grow past its limit.
  Status seal();
  bool sealed() const { return sealed_; }
  // Whether the table or sequence was made by this transaction: nobody else can know it.
  bool is_own(Oid oid) const;

  // How far changes have come; rollback_to() takes back what came after, as the transaction's
  // rollback to a savepoint has done.
  size_t mark() const { return changes_.size(); }
  Status rollback_to(size_t mark);

  txn::Transaction* txn() { return txn_; }
  bool active(Feature feature) const { return client_.active(feature); }

 private:
  struct Change {
    Oid oid;
    Bytes descriptor;  // empty: removed
    std::optional<SequenceState> restart = {};
    std::optional<Garbage> garbage = {};  // instead of the above
    Footprint footprint = {};
    bool temporary = false;  // it concerns a temporary object
    bool writes() const { return oid != 0; }
  };
  // Adds a change that `apply` makes in data_.
  Status record(Oid oid, Bytes descriptor, const std::function<Status()>& apply);
  Status move_onto(std::shared_ptr<const CatalogData> newer);
  runtime::Task<Result<bool>> erase_own_rows();
  // The changed tables that are new, or have other storage than before.
  std::vector<TablePtr> tables_with_new_storage() const;
  runtime::Task<Status> find_reused_garbage(txn::Transaction* reader);
  Status check_growth(const std::map<Oid, BytesView>& descriptors) const;
  Status write_descriptors();
  Status write_garbage();
  Status write_sequences();
  Status remove_attached_sources();
  Status replay();
  // Zero: no row can be there, the oid was just allocated.
  Timestamp base(Oid oid) const { return base_->stored_at(oid); }
  template <class D>
  Status write(D d);

  txn::Transaction* txn_;
  CatalogManager& manager_;
  txn::Client& client_;
  std::optional<Oid> creator_ = kPostgresRole;
  bool sealed_ = false, void_ = false;
  std::vector<Oid> own_oids_, spare_oids_;  // the next spare one is the last
  bool temporary_oids_ = false, ran_out_ = false;
  Footprint footprint_locked_;
  CatalogHead head_;
  Timestamp head_base_;
  std::set<TableId> reused_garbage_;         // new storage that is listed as garbage
  std::shared_ptr<const CatalogData> base_;  // as published; data_ is that with changes_
  std::shared_ptr<CatalogData> data_;
  CatalogPtr published_;
  std::vector<Change> changes_;
  std::map<Oid, size_t> restarts_;  // the last one of each sequence, in changes_
};

}  // namespace quorate::sql
