// The unique keys that a statement has written and removed, and the search for those of its new rows.
// Free keys are locked before anything is written. Taken ones are found without a lock (safety:
// taken-key).
#pragma once

#include <absl/container/btree_set.h>

#include "sql/exec/routines.h"
#include "sql/exec/write/future_keys.h"
#include "sql/exec/write/new_row.h"

namespace quorate::sql {

// How ON CONFLICT DO UPDATE locks the rows that it meets.
struct ConflictLock {
  txn::LockMode mode = txn::LockMode::kNone;
  // Such rows may stay unwritten, so the commit must verify their locks (safety: promised-locks).
  bool promised = false;
};

class UniqueKeys {
 public:
  // Trees, since a hash table of a large statement's keys would hold the reactor while it grows.
  struct Known {
    absl::btree_set<Bytes> written, removed;
    absl::btree_set<Bytes> touched;  // primary keys
  };

  explicit UniqueKeys(ExecContext& context) : context_(context) {}
  UniqueKeys(const UniqueKeys&) = delete;
  // For the parts of a WITH.
  void share(Known* known) { known_ = known; }
  bool is_shared() const { return known_ != &own_; }

  bool is_written(const Bytes& key) const { return known_->written.contains(key); }
  bool is_removed(const Bytes& key) const { return known_->removed.contains(key); }
  void note_written(const Bytes& key) { known_->written.insert(key); }
  void note_removed(const Bytes& key);
  // False if this statement has written or removed the row already.
  bool first_touch(const RowCodec& codec, std::span<const Datum> row);
  // Routines and the actions of foreign keys may have changed the keys that are known. While the result
  // lives, reads tell instead.
  NewestRows read_again(bool if_so = true);
  NewestRows read_again_beside_routines() {
    return read_again(context_.routines != nullptr && context_.calls_routines);
  }

  // Reads the unique keys of all rows at once, and locks those that are free. Marks the others, rows of
  // this statement included, after a wait for who writes their rows. With `existing`, the caller will
  // lock such rows, and does the waiting itself.
  runtime::Task<Status> probe(const RowCodec* codec, std::span<NewRow> rows,
                              ConflictLock existing = {});
  // In place of probe(), for keys that defaults have drawn. False: probe them. See
  // txn::Transaction::infer_free().
  bool take_as_free(std::span<const NewRow> rows);
  // After probe(): locks together the rows that have the keys of `arbiters`, and gives them to the
  // entries.
  runtime::Task<Status> lock_takers(const TableWrite* write, std::span<NewRow> rows,
                                    std::span<const uint32_t> arbiters, ConflictLock existing);
  // ON CONFLICT DO NOTHING, before probe(): removes the rows whose key in one of these indexes is taken.
  // Waits for the writers of those keys' rows, and locks nothing.
  runtime::Task<Status> skip_taken(const TableWrite* write, std::vector<NewRow>* rows,
                                   std::span<const uint32_t> arbiters);

  FutureKeys future;

 private:
  runtime::Task<Status> read_entries(const RowCodec* codec, const std::vector<IndexEntry*>* entries,
                                     txn::ReadOptions options);
  bool take_foreseen(const std::vector<IndexEntry*>& entries);

  ExecContext& context_;
  Known own_;
  Known* known_ = &own_;
};

}  // namespace quorate::sql
