// Writes rows of one table with everything that belongs to it: NOT NULL and CHECK, unique and other
// indexes, foreign keys both ways. One a statement; used by INSERT, UPDATE, DELETE and COPY.
//
// A row is written as a whole image, made from the row as read under its lock (safety: whole-row).
// Free keys of unique indexes are locked before anything is written; foreign keys are checked
// by finish(), at the end of the statement, with a share lock on the parent at every isolation
// level. Deferred ones are left to the transaction (deferred_checks.h).
#pragma once

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_set.h>

#include "sql/exec/execution.h"
#include "sql/exec/write/exclusion_checks.h"
#include "sql/exec/write/foreign_keys.h"
#include "sql/exec/write/future_keys.h"
#include "sql/exec/write/referring_rows.h"
#include "sql/exec/write/triggers.h"

namespace quorate::sql {

struct PartitionLeaf;      // sql/plan/partition_tree.h
enum class Use : uint8_t;  // sql/statistics/usage.h

// A tree, since a hash table of a large statement's keys would hold the reactor while it grows.
using KeySet = absl::btree_set<Bytes>;

// One index entry of a row.
struct IndexEntry {
  size_t index = 0;
  Bytes key, value;
  bool probed = false;   // of a unique index, all columns given: must not exist yet
  bool present = false;  // found by probe()
  Timestamp base;        // what probe() found there
  Bytes owner;           // the primary key of the row that it found in a secondary index
  Bytes locked_row;      // the value that it found in the primary index, if it has locked that row
};

struct NewRow {
  std::vector<Datum> values;  // the codec's row: all columns, then the hidden row id
  std::vector<IndexEntry> entries;
  bool may_move = true;  // to another partition
  std::optional<size_t> conflict() const {
    for (size_t i = 0; i < entries.size(); ++i) {
      if (entries[i].present) return i;
    }
    return std::nullopt;
  }
};

class RowWriter {
 public:
  RowWriter(const TableWrite& write, ExecContext& context) : RowWriter(write, context, nullptr) {}
  RowWriter(const RowWriter&) = delete;

  // For a part of a WITH, before begin().
  void share_triggers(TableTriggers::Statements* with) {
    if (triggers_) triggers_->join(with);
  }
  // Fires the BEFORE STATEMENT triggers.
  Status begin() { return triggers_ ? triggers_->begin(write_.events, write_.assigned) : Status(); }
  void begin_without_statement_triggers() {
    if (triggers_) triggers_->set_assigned(write_.assigned);
  }
  // Whether a trigger has cancelled the last prepare(), update() or remove().
  bool skipped() const { return skipped_; }
  // Whether each new row must be inserted before the next one is prepared.
  bool row_by_row() const {
    return triggers_ && (write_.leaves_interrupt || triggers_->interrupts_inserts());
  }
  // A write to a view: fires its INSTEAD OF triggers.
  Status write_view(std::span<const Datum> old, std::span<Datum> row);

  // Gives the row its hidden id, checks NOT NULL and CHECK, and makes its entries.
  Status prepare(NewRow* row);
  // Reads the unique keys of all rows at once, and locks those that are free. Marks the others, rows
  // of this statement included, after a wait for who writes their rows (taken_keys.cc).
  // `existing`: the caller will lock such rows in this mode, and does the waiting itself.
  runtime::Task<Status> probe(std::vector<NewRow>* rows,
                              txn::LockMode existing = txn::LockMode::kNone);
  runtime::Task<Status> probe_row(NewRow* row, txn::LockMode existing = txn::LockMode::kNone);
  // Such rows may stay unwritten, so the commit must verify their locks (safety: promised-locks).
  void promise_existing_locks() { promises_existing_ = true; }
  // ON CONFLICT DO NOTHING, before probe(): removes the rows whose key in one of these indexes (none:
  // in any) is taken. Waits for the writers of those keys' rows, and locks nothing (taken_keys.cc).
  runtime::Task<Status> skip_taken(std::vector<NewRow>* rows, std::span<const uint32_t> arbiters);
  // The same for one row and exclusion constraints, right before insert(). True: it is to be skipped.
  runtime::Task<Result<bool>> is_excluded(const NewRow* row, std::span<const uint32_t> arbiters);
  bool has_exclusions() const { return top().any_exclusions_; }
  // After probe(); 23505 where a key is taken.
  Status insert(const NewRow& row);
  // The same for a row of a statement that writes many, and reads none of them: neither probed nor
  // locked, but checked where it goes, by relieve() and finish(). Not where may_load() says no.
  Status load(const NewRow& row);
  bool may_load() const {
    return !write_.remembers_rows && top_ == nullptr && !shares_keys_ && !triggers_;
  }
  // Between batches: keeps the statement's memory bounded.
  runtime::Task<Status> relieve();
  // Between rows: with a GIN index, one batch may write more than memory holds.
  bool has_many_entries() const { return gin_entries_ >= kGinEntriesPerRelief; }
  runtime::Task<Status> relieve_entries();
  Status duplicate_error(const NewRow& row, size_t entry) const;
  Status view_violation(const std::string& view, std::span<const Datum> row) const;
  // 42501 unless row-level security allows it. New rows are tested without being asked.
  Status check_policies(PolicyRow which, std::span<const Datum> row) const {
    return top().write_.policies.empty() ? Status() : test_policies(which, row);
  }
  // The position of the entry's index in this table; past the end for that of a partition alone.
  size_t index_of(const IndexEntry& entry) const;
  // Whether ON CONFLICT is about the entry's index. No arbiters: about all.
  bool is_arbiter(const IndexEntry& entry, std::span<const uint32_t> arbiters) const {
    return arbiters.empty() || std::ranges::count(arbiters, index_of(entry)) > 0;
  }
  // For pg_stat_user_indexes: ON CONFLICT has looked for the entry's key, or found it.
  void count_arbiter(const IndexEntry& entry, uint64_t scans, uint64_t rows) const;

  // `updated.values` replaces `old`, whose primary entry has version `version`. Prepares and probes
  // as needed.
  runtime::Task<Status> update(std::span<const Datum> old, std::optional<Timestamp> version,
                               NewRow* updated) {
    if (write_.partitions) return update_routed(old, version, updated);
    return update_row(old, version, updated);
  }
  runtime::Task<Status> remove(std::span<const Datum> old, std::optional<Timestamp> version) {
    if (write_.partitions) return remove_routed(old, version);
    return remove_row(old, version);
  }
  // Whether updates of these columns may each cost a round trip, which lock_foreseen() would save.
  bool may_lock_ahead(std::span<const uint32_t> assigned) const;
  // Notes the locks that update() would take. It may fail as update() would (future_keys.cc).
  Status foresee_update(std::span<const Datum> old, std::vector<Datum> updated);
  runtime::Task<Status> lock_foreseen() {
    return top().future_keys_.lock(&context_, write_.codec.get());
  }
  void forget_foreseen() { top().future_keys_.clear(); }
  // False when this statement has written or removed the row already.
  bool first_touch(std::span<const Datum> row);
  // Whether the statement itself has written the primary key of the row.
  bool written_here(const Bytes& key) const { return top().written_.contains(key); }

  // By constraint and primary key, the places in parents_ of rows that an action may write again.
  using CheckedRows = std::map<std::pair<Oid, Bytes>, std::pair<RowWriter*, size_t>>;
  // Where a statement has several writers (WITH), the one that writes holds the keys of all.
  struct Keys {
    KeySet written, removed, touched;
    CheckedRows checked;
  };
  void swap_keys(Keys* keys) {
    shares_keys_ = true;
    checked_rows_ = &keys->checked;
    written_.swap(keys->written);
    removed_.swap(keys->removed);
    touched_.swap(keys->touched);
  }

  // The end of the statement: foreign keys are checked, their actions carried out.
  // `later_parts`: the other writers of its WITH.
  runtime::Task<Status> finish(std::span<RowWriter* const> later_parts = {});

 private:
  struct PendingParent {
    const ParentStep* step;  // null: withdrawn
    std::vector<Datum> values;
    ParentKeys keys;
    Status error;  // if none is there; ok: the usual one
  };
  struct KeyedRow {
    BytesView key;  // the primary one; empty: no row
    std::span<const Datum> values;
  };
  RowWriter(const TableWrite& write, ExecContext& context, RowWriter* top);
  // Routines may write between any two steps of a statement that calls them (triggers.cc).
  NewestRows see_newest() { return NewestRows(triggers_ ? forget_keys() : nullptr); }
  txn::Transaction* forget_keys();
  bool written_by_routine() const;
  Status check_unchanged(TriggerEvent event, std::span<const Datum> old);
  Status before_row(TriggerEvent event, std::span<const Datum> old, std::span<Datum> row);
  Status after_row(TriggerEvent event, std::span<const Datum> old, std::span<const Datum> row);
  Status fire_before_actions();
  Status finish_triggers();

  RowWriter& top() { return top_ != nullptr ? *top_ : *this; }
  const RowWriter& top() const { return top_ != nullptr ? *top_ : *this; }
  // 0 to writers_.size(): this one, then those.
  RowWriter& writer_at(size_t i) { return i == 0 ? *this : *writers_[i - 1]; }
  runtime::Task<Status> update_row(std::span<const Datum> old, std::optional<Timestamp> version,
                                   NewRow* updated);
  runtime::Task<Status> remove_row(std::span<const Datum> old, std::optional<Timestamp> version);
  // While a unique index is built, rows with the same key may exist: drops those entries from a list of removals that belong to another row.
  runtime::Task<Status> keep_own_entries(std::vector<IndexEntry>* removals);
  runtime::Task<Status> read_entries(const std::vector<IndexEntry*>* entries,
                                     txn::ReadOptions options);
  bool take_foreseen(const std::vector<IndexEntry*>& entries);
  bool changes_unique_key(const std::vector<bool>& differs) const;
  runtime::Task<Status> lock_exclusively(Bytes key);
  bool is_key(const IndexEntry& e) const;
  void note_removed(const IndexEntry& e);
  bool may_be_shared(const IndexEntry& e) const {
    return e.probed && write_.table->indexes[e.index].state != SchemaState::kPublic;
  }
  bool is_deferred(const Deferral& deferral) const;
  // 23505 for a loaded row whose key is taken.
  Status taken_error() const;
  Status unique_violation(size_t index, BytesView key, BytesView value) const;
  Status check_row(std::span<const Datum> row) const;
  std::string failing_row(std::span<const Datum> row) const;
  Status make_primary(std::span<const Datum> row, bool for_removal, IndexEntry* e) const;
  void count_change(Use use) const;
  // `primary` is the new row's entry, or null.
  Status record_change(KeyedRow old, const IndexEntry* primary) const;
  bool concerned(size_t index, const std::vector<bool>& differs) const;
  Status make_entries(std::span<const Datum> row, bool for_removal,
                      const std::vector<bool>* differs, std::vector<IndexEntry>* entries) const;
  Status note_deferrable_keys(std::span<const Datum> row, std::span<const Datum> old);
  runtime::Task<Status> check_deferrable_keys();
  runtime::Task<Status> check_exclusions();
  bool same(size_t column, const Datum& a, const Datum& b) const;

  // --- key_actions.cc ---
  Status note_nulls(const ParentStep& step, std::span<const Datum> row);
  bool rows_may_change() const;
  Status note_parent(const ParentStep& step, KeyedRow row, Status error = {});
  Status lock_partitions_of_parent(const ParentStep& step, const ParentKeys& keys);
  bool withdraw_check(const ParentStep& step, BytesView key);
  Status note_references(KeyedRow old, KeyedRow row);
  Status note_children(std::span<const Datum> old, const std::vector<Datum>* updated);
  runtime::Task<Status> check_parents();
  runtime::Task<Status> run_level();
  RowWriter* writer_of(const ChildStep& step);
  runtime::Task<Status> check_child(const PendingChild* pending,
                                    std::span<const PendingChild> later);
  runtime::Task<Status> act(const PendingChild* pending, PrimaryKeys keys);
  void foresee_action(const PendingChild& pending, const range::RowSet& rows, size_t row);
  Result<std::vector<Datum>> changed_child(const PendingChild& pending, std::span<const Datum> row);
  runtime::Task<Status> act_on_row(const PendingChild* pending, RowWriter* writer,
                                   std::vector<Datum> row, Timestamp version);

  // --- future_keys.cc ---
  Status foresee_keys(std::span<const Datum> row, const std::vector<bool>* differs,
                      std::span<const IndexEntry> before);
  Status foresee_move(std::span<const Datum> row);

  // --- policy_checks.cc ---
  Status test_policies(PolicyRow which, std::span<const Datum> row) const;

  // --- gin_writes.cc ---
  static constexpr size_t kGinEntriesPerRelief = 16384;
  // Writes the entries of GIN indexes in which the two differ. They are not in NewRow::entries.
  Status write_gin(KeyedRow old, KeyedRow row, const std::vector<bool>* differs = nullptr,
                   bool loads = false);

  // --- row_routing.cc ---
  RowWriter* writer_for(const TableWrite* write);
  RowWriter* leaf_writer(uint32_t leaf);
  RowWriter* holder_of(std::span<const Datum> row);
  const RowWriter& writer_of_key(BytesView key) const;
  Status prepare_routed(NewRow* row);
  Status insert_routed(const NewRow& row, bool loads);
  runtime::Task<Status> update_routed(std::span<const Datum> old, std::optional<Timestamp> version,
                                      NewRow* updated);
  runtime::Task<Status> remove_routed(std::span<const Datum> old, std::optional<Timestamp> version);
  Status check_bound(std::span<const Datum> row) const;
  runtime::Task<Status> move_row(std::span<const Datum> old, std::optional<Timestamp> version,
                                 NewRow* updated);
  runtime::Task<Status> reinsert(std::span<const Datum> old, std::optional<Timestamp> version,
                                 NewRow* updated);
  bool moving() const { return router_ != nullptr && router_->moving_; }
  // Fires BEFORE STATEMENT for the action of a foreign key.
  Status begin_action(TriggerEvent event, const std::vector<uint32_t>& assigned);

  const TableWrite& write_;
  ExecContext& context_;
  // Of a writer for a foreign key's action: the statement's own, which knows all keys that the
  // statement has written.
  RowWriter* top_;
  std::map<const TableWrite*, std::unique_ptr<RowWriter>> others_;
  std::vector<RowWriter*> writers_;  // those of others_, oldest first
  // Of a partition: the writer that its rows come through, and what it is to that one.
  RowWriter* router_ = nullptr;
  const PartitionLeaf* leaf_ = nullptr;
  bool moving_ = false;                    // a row is on its way between two of this table's leaves
  KeySet written_, removed_;               // by this statement
  std::vector<IndexEntry> spare_entries_;  // of the row that was removed last, for their memory
  KeySet touched_;
  FutureKeys future_keys_;
  absl::flat_hash_set<ParentKeys> known_parents_;  // keys in parents_
  std::set<Oid> locked_parents_;                   // partitions
  size_t gin_entries_ = 0;                         // since relieve_entries()
  bool shares_keys_ = false;
  bool finishing_ = false;
  bool skipped_ = false;
  std::unique_ptr<TableTriggers> triggers_;               // where the statement calls routines
  uint64_t writers_seen_ = 0;                             // see Routines::writers
  std::map<size_t, std::vector<Bytes>> unique_prefixes_;  // to be checked, by index
  const std::unique_ptr<ExclusionChecks> exclusions_ = ExclusionChecks::of(write_, context_);
  bool any_exclusions_ = false;  // among the statement's writers
  bool has_loaded_ = false;
  bool promises_existing_ = false;
  std::vector<PendingParent> parents_;
  CheckedRows own_checked_rows_;
  CheckedRows* checked_rows_ = &own_checked_rows_;
  std::vector<PendingChild> children_;  // of all the statement's writers
  ChildSearch* search_ = nullptr;       // during run_level()
};

}  // namespace quorate::sql
