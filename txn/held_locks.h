// The row locks of a transaction, as its coordinator knows them.
//
// The locks themselves are in the leaseholders' memory, and may be lost with a lease. This class
// knows the ranges in which they must be released. Below SERIALIZABLE it also knows each locked row,
// so that the commit can verify that its lock has held (safety: locks-save-work). At SERIALIZABLE it
// knows only those that the client has asked for (safety: promised-locks).
#pragma once

#include <map>

#include "range/held_modes.h"
#include "txn/commit/commit_work.h"
#include "txn/read/snapshot.h"

namespace quorate::txn {

class HeldLocks {
 public:
  HeldLocks(TxnState& state, TxnChannel& channel, const WriteBuffer& buffer, SavepointLog& log,
            const Snapshot& snapshot)
      : state_(state), channel_(channel), buffer_(buffer), log_(log), snapshot_(snapshot) {}
  HeldLocks(const HeldLocks&) = delete;

  // --- taking ---
  void begin_statement();  // see range::TxnHeader::lock_floor
  // Before a locking read is sent: it may take its locks and its answer be lost.
  void note_sent(RangeId range, const KeySpan& range_span, BytesView first_key, LockMode lock);
  // Likewise, so that a rollback to a savepoint can release them.
  void log(BytesView key);
  void log(const KeySpan& span);
  // The lock on the row read as `row` of `rows` is relied on. 40001 where it was held before at
  // another version: it was lost in between, and others wrote. `has_runs`: see BulkWriter.
  Status note_locked(const range::RowSet& rows, size_t row, const ReadOptions& options,
                     bool has_runs);
  // The commit must be above it, because somebody has read a locked row there.
  void note_floor(Timestamp floor) { floor_.forward(floor); }
  // Counts a read of `count` extents. Beyond a limit it only waits, and takes no lock.
  void limit_extent_locks(size_t count, ReadOptions* options);

  bool any() const { return !ranges_.empty(); }
  bool holds(BytesView key, LockMode mode) const;
  bool holds_exclusive(BytesView key) const { return holds(key, LockMode::kExclusive); }
  bool has_names() const;  // see txn/named_lock.h
  bool has_promised(BytesView key) const;
  bool one_was_lost() const { return lost_; }  // running the statement again would not mend that

  // --- handing over ---
  // Adds what the commit must verify. `work` has its writes already.
  void add_to(CommitWork* work) const;
  // What the commit must verify if nothing is written, by key.
  std::vector<range::HeldLock> promised() const;
  // What a sorted run must verify of a row, whose lock it is from now on. Nothing: it was not locked,
  // or only FOR KEY SHARE.
  struct Handed {
    Timestamp version, locked_at;  // see range::RowWrite
  };
  std::optional<Handed> hand_to_run(BytesView key);

  // --- releasing: the caller tells the ranges ---
  std::vector<KeySpan> range_spans() const;
  template <class Predicate>
  void forget_ranges(Predicate is_released) {
    std::erase_if(ranges_, [&](const auto& range) { return is_released(range.second); });
  }
  void forget_ranges() { ranges_.clear(); }
  // The locks that were taken since the savepoint. Their spans are empty if there are none.
  range::UndoneLocks undo_since(uint64_t mark);
  // Forgets the rows that were first locked after this write of the buffer.
  void forget_rows_above(uint64_t sequence);
  void clear();

  // --- lending ---
  using Ranges = std::vector<std::pair<RangeId, KeySpan>>;
  const Ranges& ranges() const { return ranges_; }
  void set_ranges(Ranges ranges) { ranges_ = std::move(ranges); }
  void note_lost() { lost_ = true; }
  size_t bytes() const { return bytes_; }
  void serialize(Encoder& out);
  void serialize(Decoder& in);

 private:
  struct Row {
    Timestamp version;  // the row's when it was first locked so
    range::HeldModes modes;
    uint64_t sequence;  // of the write buffer then
    bool present;       // false: `version` is that of a tombstone, or zero
    Timestamp read_ts;  // when it was first locked
    Timestamp since;    // the header's lock_time() then
    bool promised;
    LockMode mode() const { return modes.strongest(); }
    template <class A>
    void serialize(A& a) {
      a(version, modes, sequence, present, read_ts, since, promised);
    }
  };
  using Rows = std::map<Bytes, Row, std::less<>>;

  bool records_at_serializable(const range::RowSet& rows, size_t row) const;
  Status note_locked_again(Rows::iterator at, Timestamp version, bool present, LockMode mode);
  Timestamp relied_on_since(const Row& row) const;  // see range::RowWrite::locked_at
  Rows::iterator erase(Rows::iterator at);

  TxnState& state_;
  TxnChannel& channel_;
  const WriteBuffer& buffer_;
  SavepointLog& log_;
  const Snapshot& snapshot_;
  // With their spans when the locks were taken, so that their parts are found after a split.
  Ranges ranges_;
  Rows rows_;
  size_t bytes_ = 0;         // of rows_
  size_t extent_locks_ = 0;  // that were asked for
  Timestamp floor_;
  Timestamp last_promise_;  // the header's lock_time() then
  bool lost_ = false;
};

}  // namespace quorate::txn
