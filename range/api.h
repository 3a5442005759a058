// The vocabulary between transactions and ranges: batches of requests for one range, and their
// answers.
//
//     txn/ (coordinator) ── BatchRequest ──► router ──► leaseholder of the range
//              ▲                                              │
//              └──────────────── BatchResponse ───────────────┘
//
// A batch is addressed to one range; all its keys lie in it. Its requests are evaluated in order
// against one state of the range. Either all of it happens or nothing.
//
// Timestamps. Plain reads happen at `txn.read_ts` and leave it in the timestamp cache. A read that
// meets a version in (read_ts, uncertainty] can't tell whether it must see it: the batch answers
// kNeedTimestamp and the coordinator moves its read timestamp there, after proving what it has read
// so far (Refresh). Locking reads see the newest committed version; where that is above read_ts
// they answer kNeedTimestamp too, and keep the lock.
//
// Writes exist only at the coordinator until COMMIT. Then either one kOnePhase Commit, which alone
// may name further ranges of the same store, or Commits
// of kind kStage in every range that is written, at one timestamp that is proved beforehand; the
// anchor's carries the list of all keys. Nothing is written where a range needs a higher timestamp:
// kNeedTimestamp.
//
// Between nodes these structs travel as the messages of range/api.proto; local calls pass them.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "base/archive.h"
#include "base/bytes.h"
#include "base/feature.h"
#include "base/ids.h"
#include "base/proto.h"
#include "base/span.h"
#include "base/status.h"
#include "base/timestamp.h"
#include "range/descriptor.h"
#include "range/former_lease.h"
#include "range/scan_program.h"
#include "range/trace_event.h"

namespace quorate::range {

// Columns of a row as a set of 64 bits: column k of a table is bit k for k < 63, all further ones
// share bit 63.
using ColumnSet = uint64_t;
inline constexpr ColumnSet kAllColumns = ~ColumnSet{0};
inline ColumnSet column_bit(size_t column) { return ColumnSet{1} << (column < 63 ? column : 63); }
// A read that uses no column still depends on the row's being there.
inline ColumnSet used_columns(ColumnSet columns) { return columns == 0 ? kAllColumns : columns; }
// The span of one key alone.
inline bool is_point(const KeySpan& s) {
  return s.end.size() == s.start.size() + 1 && s.end.back() == '\0' && s.end.starts_with(s.start);
}

enum class Isolation : uint8_t { kSerializable = 0, kRepeatableRead = 1, kReadCommitted = 2 };
// PostgreSQL's row locks, weakest first: each includes those before it.
enum class LockMode : uint8_t {
  kNone = 0,
  kKeyShared = 1,       // FOR KEY SHARE: the row stays, and so does its key
  kShared = 2,          // FOR SHARE
  kNoKeyExclusive = 3,  // FOR NO KEY UPDATE, and an UPDATE that leaves the key as it is
  kExclusive = 4,       // FOR UPDATE, DELETE
};
inline bool is_exclusive(LockMode mode) { return mode >= LockMode::kNoKeyExclusive; }
// Two transactions can't hold a row in these modes at once.
inline bool in_conflict(LockMode a, LockMode b) {
  return static_cast<int>(a) + static_cast<int>(b) > 4;
}
inline std::string_view lock_mode_name(LockMode mode) {
  constexpr std::string_view kNames[] = {"none", "key shared", "shared", "no key exclusive",
                                         "exclusive"};
  return kNames[static_cast<size_t>(mode)];
}

enum class WaitPolicy : uint8_t {
  kBlock = 0,
  kNoWait = 1,
  // Of a locking read: rows that others hold are passed over. Of a plain one: see
  // txn::ReadOptions::look.
  kSkipLocked = 2,
  kPass = 3,  // waits until the lock could be had, and does not take it
  // Of a get. Waits once for the holders in its way, then reads as under the lock,
  // but does not take it.
  kPeek = 4,
};

// Which keys a locking get locks.
enum class LockScope : uint8_t {
  kAll = 0,
  kPresent = 1,  // a key without a row is neither locked nor waited for
  kAbsent = 2,   // a key with a row is read as by a kPeek in mode kShared
  kExtent = 3,   // the keys are of no rows: see range/extent_lock.h
};

// Which of its own sorted runs a transaction's read sees: those that were sent up to a number of
// its sequence of writes, but for what was undone since (savepoints).
struct OwnRuns {
  uint64_t upto = 0;
  std::vector<std::pair<uint64_t, uint64_t>> undone;  // [first, last]
  bool undid(uint64_t sequence) const {
    for (const auto& [first, last] : undone) {
      if (sequence >= first && sequence <= last) return true;
    }
    return false;
  }
  bool sees(uint64_t sequence) const { return sequence <= upto && !undid(sequence); }
  template <class A>
  void serialize(A& a) {
    a(upto, undone);
  }
};

inline constexpr Feature kLockProofs{Version::kFifthRelease, "a proof of row locks"};
inline constexpr Feature kArrivalProofs{Version::kFifthRelease, "a proof for SKIP LOCKED"};

// Who asks, and as of when.
struct TxnHeader {
  TxnId id;
  Bytes anchor;  // a key of the range that holds the transaction's record; empty before the first
                 // write lock
  Timestamp read_ts;
  // Versions in (read_ts, uncertainty] may be from before this transaction began in real time.
  Timestamp uncertainty;
  // This store's clock when the transaction first met it; zero: not met. Bounds `uncertainty`
  // there, if it was taken under the present lease (safety: observed).
  Timestamp observed;
  Timestamp began;
  NodeId coordinator;
  uint64_t coordinator_incarnation = 0;  // locks of an earlier one are dropped (orphan-locks)
  Isolation isolation = Isolation::kSerializable;
  OwnRuns own;
  // Rises from statement to statement where read_ts does not, so that a lock that was lost and
  // taken again is told from one that has held (safety: promised-locks).
  Timestamp lock_floor = {};
  Timestamp lock_time() const { return std::max(read_ts, lock_floor); }
  template <class A>
  void serialize(A& a) {
    a(id, anchor, read_ts, uncertainty, observed, began, coordinator, coordinator_incarnation,
      isolation, own, proto::since(kLockProofs, lock_floor));
  }
};

// Rows of an answer, in one allocation.
class RowSet {
 public:
  struct Item {
    uint32_t key_offset, key_size, value_offset, value_size;
    Timestamp ts;
    bool present;
    template <class A>
    void serialize(A& a) {
      a(key_offset, key_size, value_offset, value_size, ts, present);
    }
  };
  size_t size() const { return items_.size(); }
  bool present(size_t i) const { return items_[i].present; }
  BytesView key(size_t i) const {
    return BytesView(data_).substr(items_[i].key_offset, items_[i].key_size);
  }
  BytesView value(size_t i) const {
    return BytesView(data_).substr(items_[i].value_offset, items_[i].value_size);
  }
  // The version's timestamp; of the tombstone, or zero, where the row is absent.
  Timestamp ts(size_t i) const { return items_[i].ts; }
  size_t bytes() const { return data_.size() + items_.size() * sizeof(Item); }
  void add(BytesView key, BytesView value, Timestamp ts) { push(key, value, ts, true); }
  void add_absent(BytesView key, Timestamp tombstone) { push(key, {}, tombstone, false); }
  // To be rewritten in place.
  std::span<char> key_bytes(size_t i) {
    return {data_.data() + items_[i].key_offset, items_[i].key_size};
  }
  // Keeps its memory for the next answer.
  void clear() {
    data_.clear();
    items_.clear();
  }
  void reserve(size_t rows, size_t bytes) {
    items_.reserve(rows);
    data_.reserve(bytes);
  }
  bool well_formed() const {
    for (const Item& i : items_) {
      if (uint64_t{i.key_offset} + i.key_size > data_.size() ||
          uint64_t{i.value_offset} + i.value_size > data_.size())
        return false;
    }
    return true;
  }
  template <class A>
  void serialize(A& a) {
    a(data_, items_);
    if constexpr (A::kDecoding) {
      if (!well_formed()) a.fail();
    }
  }

 private:
  void push(BytesView key, BytesView value, Timestamp ts, bool present) {
    uint32_t at = static_cast<uint32_t>(data_.size());
    if (at == 0 && key.size() + value.size() > data_.capacity())
      data_.reserve(key.size() + value.size());
    data_.append(key);
    data_.append(value);
    items_.push_back({at, static_cast<uint32_t>(key.size()), at + static_cast<uint32_t>(key.size()),
                      static_cast<uint32_t>(value.size()), ts, present});
  }
  Bytes data_;
  std::vector<Item> items_;
};

// --- reads ---

// A GetRequest whose keys are somebody else's.
struct GetView {
  std::span<const Bytes> keys;
  ColumnSet columns = kAllColumns;
  LockMode lock = LockMode::kNone;
  WaitPolicy wait = WaitPolicy::kBlock;
  LockScope scope = LockScope::kAll;
  ColumnSet free_slots = 0;
  bool follows = false;
  const ScanProgram* program = nullptr;
};

struct GetRequest {
  std::vector<Bytes> keys;
  ColumnSet columns = kAllColumns;  // what the statement uses of the rows
  LockMode lock = LockMode::kNone;
  WaitPolicy wait = WaitPolicy::kBlock;
  LockScope scope = LockScope::kAll;
  // With kKeyShared or kPeek: the slots of a row's value (range/row_view.h) that are no key. A row that has
  // changed only in these since read_ts is given as it was then (safety: key-share). At READ COMMITTED
  // not after a wait for a lock.
  ColumnSet free_slots = 0;
  // Of one row with an exclusive lock: it may be given as a commit that has released its lock early
  // leaves it (safety: follows-in-log).
  bool follows = false;
  // Not with a lock. A row that it removes or aggregates is given as absent.
  std::shared_ptr<const ScanProgram> program = {};
  GetView view() const {
    return {keys, columns, lock, wait, scope, free_slots, follows, program.get()};
  }
  template <class A>
  void serialize(A& a) {
    a(keys, columns, lock, wait, scope, free_slots, follows, program);
  }
};
struct GetResponse {
  RowSet rows;  // one item a key, in order; absent where there is no row (or kSkipLocked passed it
                // over)
  // For locking reads: the greatest timestamp at which anyone has read the key; a commit must be
  // above it.
  Timestamp floor;
  bool proposed = false;  // see GetRequest::follows: the row may still be lost, and is only a guess
  std::optional<ScanSummary> summary = {};  // of the request's program
  template <class A>
  void serialize(A& a) {
    a(rows, floor, proposed, summary);
  }
};

struct ScanRequest {
  KeySpan span;
  bool reverse = false;
  uint64_t rows_max = 0;   // 0: limits::kScanRowsMax
  uint64_t bytes_max = 0;  // 0: limits::kScanBytesMax
  ColumnSet columns = kAllColumns;
  LockMode lock = LockMode::kNone;
  WaitPolicy wait = WaitPolicy::kBlock;
  bool keys_only = false;
  std::optional<ScanProgram> program;  // not with a lock
  bool with_deleted = false;           // not with a lock: tombstones come as rows with empty values
  bool wants_cuts = false;             // see ScanResponse::cuts
  bool is_piece = false;  // the span lies between two cuts, so its program may consume more rows
  template <class A>
  void serialize(A& a) {
    a(span, reverse, rows_max, bytes_max, columns, lock, wait, keys_only, program, with_deleted,
      wants_cuts, is_piece);
  }
};
inline constexpr size_t kScanCutsMax = 64;
struct ScanResponse {
  RowSet rows;                         // in the scan's direction
  std::optional<KeySpan> resume;       // what is still to be read; nullopt: all was read
  std::optional<ScanSummary> summary;  // of the request's program
  // Ascending keys inside `resume`. About one response's work lies between two of them.
  std::vector<Bytes> cuts = {};
  template <class A>
  void serialize(A& a) {
    a(rows, resume, summary, cuts);
  }
};

// --- proofs ---

// One remembered read: nothing that it used has changed in (from, to].
struct ReadSpan {
  KeySpan span;
  Timestamp from;
  ColumnSet columns = kAllColumns;
  // Which columns stand in the rows' values (range/row_view.h), so that two versions can be
  // compared column by column; zero: values are compared whole.
  ColumnSet stored = 0;
  // Joined of reads at different times, `from` being the earliest: what the later ones saw is not
  // what stood there at `from`, so any change counts.
  bool mixed = false;
  std::vector<ColumnTest> tests = {};  // the reader has ignored rows that fail one of these
  // The reader relies on none of the rows that it found, so they may go or begin to fail a test
  // (safety: skip-locked).
  bool only_arrivals = false;
  template <class A>
  void serialize(A& a) {
    a(span, from, columns, stored, mixed, tests, proto::since(kArrivalProofs, only_arrivals));
  }
};
struct HeldLock {
  Bytes key;
  Timestamp locked_at;  // as RowWrite::locked_at
  template <class A>
  void serialize(A& a) {
    a(key, locked_at);
  }
};
struct RefreshRequest {
  std::vector<ReadSpan> reads;
  Timestamp to;
  std::vector<HeldLock> locks = {};  // that must have been held without a gap
  template <class A>
  void serialize(A& a) {
    a(reads, to, proto::since(kLockProofs, locks));
  }
};
struct RefreshResponse {
  bool unchanged = false;
  Bytes conflict;  // a key that changed, or whose lock was lost
  template <class A>
  void serialize(A& a) {
    a(unchanged, conflict);
  }
};

// Closes the batch's read timestamp: it is answered when all commits at or below it
// are decided, and no later one lands there (safety: closed-is-final).
struct CloseRequest {
  KeySpan span;
  template <class A>
  void serialize(A& a) {
    a(span);
  }
};
struct CloseResponse {
  KeySpan span;      // the part that lies in the range
  LogIndex applied;  // the range's log up to here holds those commits
  template <class A>
  void serialize(A& a) {
    a(span, applied);
  }
};

// Closes the batch's read timestamp likewise, and reads a page of the versions in
// (after, read_ts]. It is alone in its batch, and goes to the range of `span.start`; the span may
// reach beyond. kUnavailable while a part is in doubt. kFailedPrecondition with 72000 if versions
// above `after` may have been collected.
struct ChangesRequest {
  KeySpan span;
  Timestamp after;
  uint64_t bytes_max = 0;  // of a page without its last version. 0, and at most: kScanBytesMax
  Timestamp below = {};    // not zero: of the key `span.start` only versions below it
  template <class A>
  void serialize(A& a) {
    a(span, after, bytes_max, below);
  }
};
struct ChangesResponse {
  // Keys ascend, and the timestamps of a key descend. A deletion is an absent row. A commit that
  // was undone has left versions that repeat the ones before them.
  RowSet versions;
  // What is still to be asked, here or in the next range; also after a page without versions.
  std::optional<ChangesRequest> resume;
  template <class A>
  void serialize(A& a) {
    a(versions, resume);
  }
};

// --- commit ---

struct RowWrite {
  Bytes key;
  bool deleted = false;
  Bytes value;
  ColumnSet changed = kAllColumns;  // inserts and deletes touch all
  // The version this write was made from (zero: none existed). The newest version must still be it.
  // nullopt: a blind write, which only bulk loads into rows that nobody can see make.
  std::optional<Timestamp> base;
  // If the client or a later snapshot may have relied on the row's lock: the TxnHeader::lock_time()
  // at which it was taken. It must have been held since (safety: locks-save-work, promised-locks).
  Timestamp locked_at;
  // Not zero: the row was read from a follower or from a proposal. This write waits for no lock. The
  // version `base` must have a value with this guess_of() (safety: guess-verified).
  uint64_t guess = 0;
  template <class A>
  void serialize(A& a) {
    a(key, deleted, value, changed, base, locked_at, guess);
  }
};

enum class TxnStatus : uint8_t {
  kUnknown = 0,
  kPending = 1,
  kStaging = 2,
  kCommitted = 3,
  kAborted = 4
};

// --- bulk writes ---

// Rows of a transaction that is too large for intents, in their final form (storage/run_body.h):
// kept by the range, seen by nobody else, and locked against everyone else, until the transaction
// ends. Sent again it changes nothing.
struct LayRunRequest {
  uint64_t sequence = 0;  // of the transaction's writes; later ones replace earlier ones
  Bytes first, last;      // its keys
  Bytes body;
  std::vector<HeldLock> locks;  // of its rows
  template <class A>
  void serialize(A& a) {
    a(sequence, first, last, body, locks);
  }
};
struct LayRunResponse {
  // A row is there that must not be: nothing was kept.
  std::optional<Bytes> taken;
  template <class A>
  void serialize(A& a) {
    a(taken);
  }
};
struct RunRef {
  uint64_t sequence = 0;
  Bytes first, last;
  template <class A>
  void serialize(A& a) {
    a(sequence, first, last);
  }
};
// Publishes the runs of a finished transaction whose first keys lie in `span`, or drops them: a
// bounded number of them a request, in the order of their sequence. Only what was staged at exactly
// `commit_ts` is published.
struct ResolveRunsRequest {
  TxnId txn;
  KeySpan span;
  TxnStatus status = TxnStatus::kAborted;
  Timestamp commit_ts;
  template <class A>
  void serialize(A& a) {
    a(txn, span, status, commit_ts);
  }
};
struct ResolveRunsResponse {
  uint64_t left = 0;  // in this range
  template <class A>
  void serialize(A& a) {
    a(left);
  }
};
// Keeps the PENDING record of a transaction with runs alive, and makes it. Whoever meets its runs
// aborts it there when nobody has done so for a while.
struct KeepPendingRequest {
  Timestamp attempt;
  template <class A>
  void serialize(A& a) {
    a(attempt);
  }
};

enum class CommitKind : uint8_t {
  kOnePhase = 1,     // all writes of the transaction lie in this range and in `others`
  kStageAnchor = 2,  // intents, and the STAGING record that lists `all_keys`
  kStage = 3,        // intents only
};

// What a commit does in one range.
struct CommitRows {
  std::vector<RowWrite> writes;
  std::vector<ReadSpan> refresh;  // reads that must hold up to the commit timestamp
  // Keys that are locked and not written, as far as txn/held_locks.h knows them.
  std::vector<Bytes> locked_reads;
  // For each of them, or empty: as RowWrite::locked_at, packed.
  std::vector<uint64_t> reads_locked_at;

  Timestamp read_locked_at(size_t i) const {
    return Timestamp(i < reads_locked_at.size() ? reads_locked_at[i] : 0);
  }
};

// Of a colocated commit (range/serve/one_phase_commit.h), in a range other than the anchor's.
struct CommitPart : CommitRows {
  RangeId range;
  template <class A>
  void serialize(A& a) {
    a(range, writes, refresh, locked_reads, reads_locked_at);
  }
};

struct CommitRequest : CommitRows {
  CommitKind kind = CommitKind::kOnePhase;
  // The coordinator's clock at the first send of this attempt, the same on every resend: what was
  // collected after it can't be written again (safety: record-mark).
  Timestamp attempt;
  // The attempt of the transaction's first commit, zero where that is this one: since then a record
  // may have been made, and told COMMITTED, and collected (safety: record-mark).
  Timestamp first_attempt;
  std::vector<Bytes> all_keys;     // kStageAnchor: every key that is staged, in all ranges
  std::vector<RunRef> runs;        // kStage: runs that are staged at commit_ts
  std::vector<CommitPart> others;  // kOnePhase: in ranges with the same leaseholder store
  // kOnePhase: the greatest commit timestamp that is proved for reads elsewhere (max: none
  // elsewhere). kStage*: the commit timestamp, exactly.
  Timestamp commit_ts;
  // The earliest expiry of the descriptor leases used (safety: schema-steps); a later commit is
  // refused.
  Timestamp deadline = Timestamp::max();
  // Not on the wire. kOnePhase: no copy was sent before or has left this node. If it succeeds, its
  // sender learns so, and nobody will ask for its record (safety: commit-once).
  bool only_copy = false;
  bool releases_early = false;  // a wish: see range/serve/early_release.h
  template <class A>
  void serialize(A& a) {
    a(kind, attempt, first_attempt, writes, all_keys, refresh, runs, locked_reads, commit_ts,
      deadline, others, reads_locked_at, releases_early);
  }
  Timestamp earliest_attempt() const { return first_attempt ? first_attempt : attempt; }
};
struct CommitResponse {
  Timestamp commit_ts;
  template <class A>
  void serialize(A& a) {
    a(commit_ts);
  }
};

// The replicated record of a transaction, at its anchor (Keyspace::kTxnRecord, key:
// range/eval/records.h). Frozen layout: on disk.
struct TxnRecord {
  // Of a transaction with sorted runs: others can't tell where all of these lie, so that the record
  // goes when its coordinator says so, and not before.
  static constexpr uint8_t kWithRuns = 2;
  uint8_t format = 1;
  TxnStatus status = TxnStatus::kUnknown;
  Timestamp commit_ts;  // staging: the timestamp staged at
  Timestamp attempt;
  Timestamp heartbeat;
  std::vector<Bytes> keys;
  template <class A>
  void serialize(A& a) {
    a(format, status, commit_ts, attempt, heartbeat, keys);
  }
};

// Makes the outcome explicit, at the anchor. Committing needs a STAGING record at commit_ts, or the
// PENDING one of a transaction with runs, all of whose parts are staged at commit_ts.
struct EndTxnRequest {
  bool commit = false;
  Timestamp commit_ts, attempt;
  Timestamp first_attempt;  // as in CommitRequest; zero: whoever asks is not its coordinator
  std::vector<Bytes> keys;  // what a PENDING record lists from now on
  // Keys of this range, sorted, whose intents become versions in the same batch, where the record
  // says COMMITTED at commit_ts now; it lists them no longer.
  std::vector<Bytes> resolve;
  template <class A>
  void serialize(A& a) {
    a(commit, commit_ts, attempt, first_attempt, keys, resolve);
  }
  Timestamp earliest_attempt() const { return first_attempt ? first_attempt : attempt; }
};
struct EndTxnResponse {
  TxnStatus status = TxnStatus::kUnknown;  // what the record says now: recovery may have been first
  Timestamp commit_ts;
  template <class A>
  void serialize(A& a) {
    a(status, commit_ts);
  }
};

// Turns intents into versions, or removes them. Idempotent. `remove_record`: the last step, at the
// anchor: the record forgets its keys, so that garbage collection may take it (safety:
// record-mark).
struct ResolveRequest {
  TxnId txn;
  std::vector<Bytes> keys;
  TxnStatus status = TxnStatus::kAborted;
  Timestamp commit_ts;
  bool remove_record = false;
  Bytes anchor;
  bool unlock = false;  // the transaction's other locks of this range go too
  template <class A>
  void serialize(A& a) {
    a(txn, keys, status, commit_ts, remove_record, anchor, unlock);
  }
};

// Asks the anchor about another transaction, and aborts it there when its coordinator is dead, or
// has been silent too long since somebody asked, and it is not staging. A staging one is told with
// its keys: the asker recovers it.
struct PushRequest {
  TxnId txn;
  Bytes anchor;
  template <class A>
  void serialize(A& a) {
    a(txn, anchor);
  }
};
struct PushResponse {
  TxnRecord record;
  bool abandoned = false;  // staging or pending without a living coordinator
  template <class A>
  void serialize(A& a) {
    a(record, abandoned);
  }
};

// Is the staged write there, at or below `ts`? When not, it never will be (safety:
// prevent-then-abort).
struct QueryIntentRequest {
  TxnId txn;
  Bytes key;
  Timestamp ts;
  // Only this attempt's staging counts: the range may have refused the attempt and still hold what
  // an earlier one staged, and then the coordinator has gone on to another. Zero: any.
  Timestamp attempt = {};
  template <class A>
  void serialize(A& a) {
    a(txn, key, ts, attempt);
  }
};
struct QueryIntentResponse {
  bool found = false;
  template <class A>
  void serialize(A& a) {
    a(found);
  }
};

// Has the range applied its part of a colocated commit? Answered by a QueryIntentResponse, for good;
// kUnavailable while the part may still be applied. kNotFound: the range was absorbed, and its
// receipt tells.
struct QueryPartRequest {
  Bytes range_start;  // a range keeps its start through all splits
  Term term;          // in which the part was proposed
  Timestamp stamp;
  template <class A>
  void serialize(A& a) {
    a(range_start, term, stamp);
  }
};

// Tells the anchor that the coordinator of this commit lives and goes on: nobody may take it for
// abandoned for a while. Writes nothing, so that it passes commands that are held up.
struct HeartbeatRequest {
  TxnId txn;
  Bytes anchor;
  template <class A>
  void serialize(A& a) {
    a(txn, anchor);
  }
};

// The locks in `spans` that statements from `savepoint` to `last` have taken (range/held_modes.h).
struct UndoneLocks {
  uint64_t savepoint = 0, last = 0;
  std::vector<KeySpan> spans;
  template <class A>
  void serialize(A& a) {
    a(savepoint, last, spans);
  }
};

// Ends all locks of the transaction in this range that no commit ended, or `only` some.
struct UnlockRequest {
  std::optional<UndoneLocks> only;
  template <class A>
  void serialize(A& a) {
    a(only);
  }
};

// --- upkeep ---

struct SplitRequest {
  Bytes at;                // empty: the range's own middle
  RangeId new_range;       // drawn by the caller from the directory's counter
  bool may_merge = false;  // else the new border is pinned
  template <class A>
  void serialize(A& a) {
    a(at, new_range, may_merge);
  }
};
// See range/upkeep/merger.h.
enum class MergeStep : uint8_t {
  kPin = 0,  // the range keeps its start
  kUnpin = 1,
  kFreeze = 2,  // for the left neighbor `other`, at its `generation`
  kAbsorb = 3,  // the right neighbor `other`, which is frozen at its `generation`
  kPass = 4,    // leaves `generation` behind; fails while `other` is absorbed and has no receipt
};
struct MergeRequest {
  MergeStep step = MergeStep::kPin;
  Bytes key;  // the range's start; for kPass any of its keys
  RangeId other;
  uint64_t generation = 0;
  // Nothing may be in flight at such a step.
  bool latches_range() const { return step == MergeStep::kFreeze || step == MergeStep::kAbsorb; }
  template <class A>
  void serialize(A& a) {
    a(step, key, other, generation);
  }
};
struct TransferLeaseRequest {
  NodeId to;
  template <class A>
  void serialize(A& a) {
    a(to);
  }
};
struct GcRequest {
  Timestamp threshold;
  Timestamp
      records_before;  // transaction records of attempts at or below it go; raises the record mark
  template <class A>
  void serialize(A& a) {
    a(threshold, records_before);
  }
};
// Clears a piece of what of the span lies in the range: rows of a table that was dropped at
// `dropped`. kUnavailable while the range still allows reads from before that.
struct ClearRequest {
  KeySpan span;
  Timestamp dropped;
  template <class A>
  void serialize(A& a) {
    a(span, dropped);
  }
};
struct ClearResponse {
  Bytes rest;  // where the next piece begins; empty: nothing is left here
  template <class A>
  void serialize(A& a) {
    a(rest);
  }
};
struct EmptyResponse {
  template <class A>
  void serialize(A&) {}
};

using Request = std::variant<GetRequest, ScanRequest, RefreshRequest, CommitRequest, EndTxnRequest,
                             ResolveRequest, PushRequest, QueryIntentRequest, UnlockRequest,
                             SplitRequest, TransferLeaseRequest, GcRequest, HeartbeatRequest,
                             LayRunRequest, ResolveRunsRequest, KeepPendingRequest, ClearRequest,
                             QueryPartRequest, MergeRequest, CloseRequest, ChangesRequest>;
using Response =
    std::variant<EmptyResponse, GetResponse, ScanResponse, RefreshResponse, CommitResponse,
                 EndTxnResponse, PushResponse, QueryIntentResponse, LayRunResponse,
                 ResolveRunsResponse, ClearResponse, CloseResponse, ChangesResponse>;

// Who may answer a plain read of the past (range/store/follower_reads.h).
enum class ReadFrom : uint8_t {
  kLeaseholder,
  kClosedReplica,    // also this node's replica, if the range is closed that far
  kFollowedReplica,  // the same, and the node keeps closing the range
};

// The bytes of rows and partial aggregates in the answer to a get or a scan.
size_t answer_bytes(const Response& response);

struct BatchRequest {
  RangeId range;
  uint64_t generation = 0;  // of the descriptor the caller believes in
  Timestamp now;            // the caller's clock: it advances the leaseholder's
  TxnHeader txn;  // id zero: not in a transaction; read_ts zero: read at the leaseholder's now
  uint64_t lock_timeout_ms = 0;   // 0: none. 55P03 beyond it
  uint64_t patience_ms = 10'000;  // the whole batch: beyond it kDeadlineExceeded, nothing happened
  NodeId gateway;
  std::vector<Request> requests;
  bool trace = false;                           // asks for BatchResponse::trace
  ReadFrom read_from = ReadFrom::kLeaseholder;  // not on the wire
  // Of plain reads; 0: none. Once the responses have so many bytes, the remaining requests get none.
  uint32_t bytes_max = 0;
  // Of plain reads, after a BatchResponse::lease_moved: all that the transaction has observed.
  std::vector<ObservedClock> clocks;
  bool refuses_large_rows = false;  // not on the wire; see range/store/large_reads.h
  bool is_spent(size_t bytes) const { return bytes_max != 0 && bytes >= bytes_max; }
  template <class A>
  void serialize(A& a) {
    a(range, generation, now, txn, lock_timeout_ms, patience_ms, gateway, requests, trace,
      bytes_max, proto::since(kLeaseHistory, clocks));
  }
};

enum class Outcome : uint8_t {
  kOk = 0,
  kError = 1,           // `error`; class kAmbiguous: a write may have happened
  kNotLeaseholder = 2,  // nothing happened; `leaseholder` may tell who is
  kRangeMismatch = 3,   // nothing happened; `descriptors` are what this node knows instead
  kNeedTimestamp = 4,   // nothing was written; the transaction must come back at or above `need`
};

struct BatchResponse {
  Outcome outcome = Outcome::kOk;
  Timestamp now;  // the leaseholder's clock
  StoreId store;  // whose clock that was, for `observed`
  Status error;
  NodeId leaseholder;
  Timestamp need;
  std::vector<RangeDescriptor> descriptors;
  std::vector<Response> responses;  // one a request when kOk. With kNeedTimestamp from a locking
                                    // read: the lock is kept.
  uint32_t proposals = 0;           // for EXPLAIN ANALYZE
  std::vector<TraceEvent> trace;
  // With kNeedTimestamp: BatchRequest::clocks may show that no row is uncertain after all.
  bool lease_moved = false;
  // Not on the wire. The router sent a copy before and got no answer. That copy may have been
  // served, or may still be.
  bool resent = false;
  bool by_follower = false;  // not on the wire either: `store` does not hold the lease
  template <class A>
  void serialize(A& a) {
    a(outcome, now, store, error, leaseholder, need, descriptors, responses, proposals, trace,
      proto::since(kLeaseHistory, lease_moved));
  }
};

// A row of quorate.locks and an edge of the deadlock detector.
struct LockInfo {
  Bytes key;
  LockMode mode = LockMode::kNone;
  TxnHeader holder;
  std::vector<TxnHeader> waiters;  // in the order in which they will be served
  std::vector<LockMode> waiter_modes;
  template <class A>
  void serialize(A& a) {
    a(key, mode, holder, waiters, waiter_modes);
  }
};

}  // namespace quorate::range

// Rows have an encoding of their own, in range/wire/messages.cc. With this declaration no other
// unit can instantiate the general encoding in its place.
template <>
struct quorate::proto::Fields<quorate::range::RowSet>;
