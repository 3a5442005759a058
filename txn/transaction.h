// A transaction as SQL sees it: reads and locks of rows by key, buffered writes, savepoints,
// commit.
//
// Every member that reads takes effect at the transaction's read timestamp and sees the
// transaction's own buffered writes. Writes are kept here until commit(). All on the
// session's executor; one operation at a time, except that gets and scans of one statement may run
// beside each other. Keys of interleaved tables come and go in the index form (range/interleaving.h).
//
// Errors: kAborted (40001, 40P01): nothing happened, run the transaction again (the transaction is
// then dead: only rollback() may follow, except after a savepoint where rollback_to() may).
// kAmbiguous (08007) from commit() alone. Everything else is the statement's error.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/clock_offsets.h"
#include "base/feature.h"
#include "base/planted.h"
#include "range/api.h"
#include "runtime/cancel.h"
#include "runtime/env.h"
#include "runtime/task.h"
#include "txn/commit/commit_work.h"
#include "txn/history/history_settings.h"
#include "txn/named_lock.h"
#include "txn/replaced_values.h"

namespace quorate::txn {

using range::ColumnSet;
using range::Isolation;
using range::LockMode;
using range::LockScope;
using range::WaitPolicy;

class Look;         // txn/read/look.h
struct LookedRows;  // txn/read/look.h
class Trace;

// What last stood in the way of a statement or commit, for the detail of its error.
struct Obstacle {
  RangeId range;  // that did not answer; or else:
  Bytes key;      // that `txn`, which runs on `node`, changed or locked
  TxnId txn;
  NodeId node;
};

// Asked before a read moves the read timestamp (safety: lease-fence). An error fails the read.
class ReadFence {
 public:
  virtual Status may_advance(Timestamp from, Timestamp to) const = 0;

 protected:
  ~ReadFence() = default;
};

struct TxnOptions {
  Isolation isolation = Isolation::kSerializable;
  bool read_only = false;
  std::optional<Timestamp> as_of;  // reads in the past; implies read_only
  uint64_t lock_timeout_ms = 0;
  Obstacle* obstacle = nullptr;      // kept up to date if given; outlives the transaction
  const ReadFence* fence = nullptr;  // likewise outlives it
  range::ReadFrom read_from = range::ReadFrom::kLeaseholder;  // with `as_of`
  // For load_from() at READ COMMITTED: a base of zero means that the key has no row and has not been
  // written since this time. The commit fails if the versions of that time may have been collected.
  Timestamp began = {};
  // Its client sees results before it ends, so it cannot be run again after its first statement.
  bool interactive = false;
  bool may_infer_keys = false;  // see Transaction::infer_free()
};

// Whether a read may fail with postponed(), and wait for fetch_postponed(). A read that locks can
// only be a get with kIfRemote. It takes its locks when it is fetched.
enum class Postpone : uint8_t {
  kNever,
  kIfRemote,   // if it needs a round trip to another node
  kRehearsal,  // likewise, and no result rests on it, so it is no read of the transaction
};
Status postponed();
bool is_postponed(const Status& status);

struct ReadOptions {
  ColumnSet columns = range::kAllColumns;  // what the statement uses: values, filters, ordering
  ColumnSet stored = 0;  // which columns stand in the rows' values: see range::ReadSpan
  LockMode lock = LockMode::kNone;
  WaitPolicy wait = WaitPolicy::kBlock;
  // A constraint's check (unique, foreign key): what it read must still hold at commit, at every
  // isolation level (safety: locks-save-work). Of a peek: the rows that it finds count as read, as far
  // as the level cares; without it nothing does (safety: taken-key).
  bool check = false;
  // The client has asked for the lock, and may guard anything by it. The commit fails if it was lost,
  // even if nothing is written (safety: promised-locks).
  bool promised = false;
  // A locking get asks one range after another, not all at once: more round trips, but clients that
  // all lock in key order can't deadlock.
  bool in_order = false;
  // The caller of a get asks for fewer keys itself where their rows are large (range/large_gets.h), and
  // so never holds them all.
  bool caller_splits = false;
  // Of a locking get: see range::GetRequest.
  LockScope scope = LockScope::kAll;
  ColumnSet free_slots = 0;
  // Under the conditions of allow_guess(): the row may come from a commit that is not
  // durable yet, and is a guess then. The transaction's own commit releases the lock early.
  bool follows = false;
  Postpone postpone = Postpone::kNever;
  // Of a plain read: for the leaseholder, if the transaction has no buffered write in its way. Rows
  // may come back unfiltered. The others are in `*summary`, which starts empty, and a get gives them
  // as absent. try_scan() does not use these.
  const range::ScanProgram* program = nullptr;
  range::ScanSummary* summary = nullptr;
  // The caller ignores rows that fail one of these, so they may come, change and go.
  const std::vector<range::ColumnTest>* tests = nullptr;
  // Of a plain read with kSkipLocked: where it is remembered. Null: nothing rests on it.
  LookedRows* look = nullptr;
  bool remembered = true;  // false: another read of the transaction stands for this one
};

// What a read has seen: the commits up to `at`, and the transaction's own writes before a statement.
struct ReadMoment {
  Timestamp at;
  uint64_t statement = 0;
  friend bool operator==(const ReadMoment&, const ReadMoment&) = default;
};

// A key at which the rest of a scan can be divided, so that its pieces are read at the same time.
struct ScanCut {
  Bytes key;
  bool ends_piece = false;  // what lies before it, back to the last cut, is about one chunk's work
};

struct ScanOptions : ReadOptions {
  KeySpan span;
  bool reverse = false;
  uint64_t rows_max =
      0;  // of one chunk; 0: as many as the limits allow. A hint: the caller's LIMIT
  bool keys_only = false;
  bool with_deleted = false;  // of a read of the past: see range::ScanRequest
  // If given, scan() may put ascending cuts of its `*rest` there. Not in reverse, nor with a lock.
  std::vector<ScanCut>* cuts = nullptr;
  bool is_piece = false;  // the span ends at a cut with `ends_piece`
  // The caller will lock every row of this chunk by a get. scan() may take these locks itself, where
  // that saves the get its round trip.
  LockMode will_lock = LockMode::kNone;
};

// What EXPLAIN ANALYZE tells.
struct TxnStats {
  uint64_t requests = 0;  // batches sent
  uint64_t remote_requests = 0;
  uint64_t ranges = 0;  // distinct ones touched
  uint64_t proposals = 0;
  uint64_t refreshes = 0;
  uint64_t retries = 0;
  uint64_t name_requests = 0;  // those of `requests` that were for named locks
  // If another node has answered most remote requests of the last statement, it is this one.
  NodeId peer;
  uint64_t peer_lead = 0;

  bool has_read() const { return requests > name_requests; }
  void count_remote(NodeId node) {
    ++remote_requests;
    if (peer_lead == 0) peer = node;
    peer_lead = peer == node ? peer_lead + 1 : peer_lead - 1;
  }
  template <class A>
  void serialize(A& a) {
    a(requests, remote_requests, ranges, proposals, refreshes, retries, name_requests, peer,
      peer_lead);
  }
};

// A round trip that is made for a transaction, and goes to no range.
enum class Trip : uint8_t { kDelegation, kSequence };

// How much of a lent transaction counts. Each includes the one before.
enum class Share : uint8_t {
  kLocks,    // where it may hold some
  kFailure,  // whether it has failed, and why
  kAll,
};

class Transaction {
 public:
  virtual ~Transaction() = default;  // rolls back in the background when still open

  // Before the first statement of a transaction block, which its client will send one by one: may
  // wait a little where such blocks crowd each other out (txn/admission.h). Else the token's
  // reason.
  virtual runtime::Task<Status> admit(runtime::CancelToken token) = 0;

  // --- statements ---
  // Marks the beginning of a statement: reads from here see writes made before here and none after
  // (safety: buffer-above); at READ COMMITTED the read timestamp moves to now.
  virtual void begin_statement() = 0;
  // Between these two, other statements may run inside the present one, which then goes on reading
  // what it read before. With `own_writes`, reads in between see all that was written so far.
  virtual void suspend_statement(bool own_writes) = 0;
  virtual void resume_statement() = 0;  // does nothing where none is suspended
  // Moves the read timestamp to now. Above READ COMMITTED only before the first read or write,
  // or for reads inside a suspended statement, which are forgotten when that resumes.
  virtual void renew_snapshot() = 0;
  // What was read since such a renewal must still hold at commit, at every level (safety: exclusion).
  virtual void keep_reads_as_checks() {}
  virtual void set_cancel(runtime::CancelToken token) = 0;  // for what follows
  virtual void set_lock_timeout_ms(uint64_t ms) = 0;
  virtual void set_trace(std::shared_ptr<Trace>) {}  // null: tracing ends
  virtual Trace* trace() const { return nullptr; }
  // Called before a result of this statement leaves for the client: from now on internal retries
  // may not run earlier statements again.
  virtual void note_results_seen() = 0;
  // Whether the failed statement (status kAborted) can be made good by running it, and what came
  // before it in this transaction, again from a fresh timestamp without the client noticing:
  // nothing was seen yet, no savepoint holds. restart() then forgets reads, writes and locks.
  virtual bool can_restart(const Status& failure) const = 0;
  virtual runtime::Task<Status> restart() = 0;
  // READ COMMITTED only: whether the failed statement alone can be run again, the earlier ones
  // staying as they are, because nothing of this statement was seen. An ok `failure` asks for a
  // statement that its caller gives up. retry_statement() undoes its writes, keeps its locks, takes
  // a new read timestamp and stands for begin_statement().
  virtual bool can_retry_statement(const Status& failure) const = 0;
  virtual void retry_statement() = 0;

  // Later reads see all that was committed up to that time. Above READ COMMITTED this refreshes the
  // earlier reads: 40001 if one has changed. The fence is not asked.
  virtual runtime::Task<Status> advance(Timestamp to) = 0;

  // --- reads ---
  // One item a key, in order; absent ones where there is no row. A key that is too long to be
  // stored is absent, and is not locked.
  virtual runtime::Task<Result<range::RowSet>> get(std::vector<Bytes> keys,
                                                   ReadOptions options) = 0;
  // The same in place, without a coroutine: where all keys lie in one range that this node serves
  // and nothing has to be waited for. False: nothing is known yet, ask get(). `*out`'s memory is
  // used again.
  virtual bool try_get(std::span<const Bytes>, const ReadOptions&, range::RowSet*) { return false; }
  // For keys that change only together with a row that was read at that moment. No other read may run
  // beside it, and it is no read of the transaction.
  virtual runtime::Task<Result<range::RowSet>> get_at(ReadMoment, std::vector<Bytes> keys) {
    return get(std::move(keys), {});
  }
  virtual uint64_t statement_number() const { return 0; }
  // The next chunk of a scan of `options.span`. `*rest` is what is left of it, empty() at the end;
  // a chunk may hold no row and yet not be the last.
  virtual runtime::Task<Result<range::RowSet>> scan(ScanOptions options, KeySpan* rest) = 0;
  // The same in place, of at most limits::kScanYieldRows rows. `rest` may be options.span.
  virtual bool try_scan(const ScanOptions&, KeySpan*, range::RowSet*) { return false; }

  // For the reads by which a SKIP LOCKED query finds the rows to lock. Null: they need no proof.
  virtual std::shared_ptr<Look> begin_look() { return nullptr; }
  // Proves them up to the read timestamp now, while a failed statement can still be run again.
  virtual runtime::Task<Status> confirm_look(std::shared_ptr<Look>) { co_return Status(); }

  // --- reading ahead (txn/read/read_ahead.h) ---
  // Sends all postponed reads in one round trip, and keeps about `bytes_max` of answers. A read that
  // is then repeated need not wait. If it has got no answer, it asks for itself and tells any error.
  virtual runtime::Task<Status> fetch_postponed(size_t /*bytes_max*/) { co_return Status(); }
  // Whether that round trip has room for more reads.
  virtual bool can_postpone_more() const { return false; }
  virtual void forget_fetched() {}

  // For a transaction of one statement, which locks one row or some free keys and then writes them.
  // try_get() may then answer as this node's replica would, without a lock. If it has, only a
  // successful commit shows that the answer was right (safety: guess-verified). A refused one is
  // kAborted, with any SQLSTATE. Such a transaction does not restart().
  enum class Guessable : uint8_t { kNothing, kRow, kRowOrFreeKeys };
  virtual void allow_guess(Guessable) {}
  virtual bool has_guessed() const { return false; }

  // Saves the round trip that would lock the free keys of new rows. The caller knows that a row with
  // one of `keys` must refer to one of `parents`. True if this transaction has created all of those,
  // and has written none of the keys. The caller then writes the keys with a base of zero, and the
  // commit fails with 40001 if one was taken after all (safety: inferred-key).
  // Without `parents`, the keys have been drawn, as from a sequence. True only in a transaction that has
  // made many round trips, if this node's replica shows them to be free.
  virtual bool infer_free(std::span<const Bytes> /*keys*/, std::span<const Bytes> /*parents*/) {
    return false;
  }
  virtual bool has_inferred() const { return false; }
  // A schema change may give a row that the transaction has created children that existed before.
  virtual void stop_inferring() {}

  // --- writes; buffered, so they only fail on limits (53200, 54000) ---
  // `base`: the version the write was made from, RowSet::ts of the row read (with its lock where it
  // was an update), zero for a row that was found absent. Unneeded when the transaction wrote the
  // key before.
  virtual Status put(BytesView key, BytesView value, ColumnSet changed,
                     std::optional<Timestamp> base) = 0;
  virtual Status remove(BytesView key, std::optional<Timestamp> base) = 0;
  // An id for a new row that the leaseholder of this transaction's other rows will hold, if the
  // index has lanes (range/route/row_lanes.h).
  virtual std::optional<int64_t> row_id_in_lane(TableId, IndexId) { return std::nullopt; }

  // Bulk loads: a row of a statement that writes many and reads none of them. It is neither locked
  // nor buffered until COMMIT, but sent to its range by relieve() and settle(), which check it
  // there: where it `must_be_absent` and a row of that key is there, they fail with kAlreadyExists,
  // and taken() gives the key and the value of that row.
  virtual Status load(BytesView key, BytesView value, bool must_be_absent) = 0;
  // The same for a row that was made from `base`, as in put().
  virtual Status load_from(BytesView key, BytesView value, Timestamp base) = 0;
  // Between the batches of a statement that writes: what exceeds the memory of a transaction goes
  // to its ranges.
  virtual runtime::Task<Status> relieve() = 0;
  virtual bool needs_relief() const { return false; }  // false: relieve() would do nothing
  // Between two statements, when memory is tight: sends the buffered writes to their ranges.
  virtual runtime::Task<Status> spill_idle() { co_return Status(); }
  // After relieve(): the statement reads none of its writes to this table, and nothing runs inside
  // it, until settle(). If it has outgrown the buffer, they may then go straight into runs.
  virtual void stream_writes(TableId) {}
  // The end of a statement that loads.
  virtual runtime::Task<Status> settle() = 0;
  virtual std::pair<Bytes, Bytes> taken() const = 0;

  // False: another transaction holds it, and `lock` does not wait. A lock that this one holds already
  // stays, and nothing is read.
  virtual runtime::Task<Result<bool>> lock_name(const NamedLock* lock) = 0;
  // How it holds that lock, as the leaseholder confirms. 40001 if it has been lost.
  virtual runtime::Task<Result<LockMode>> prove_name(Bytes /*key*/) { co_return LockMode::kNone; }

  // --- lending it to another node, between statements (txn/loan.cc) ---
  // About the size of its work so far. Nothing: it can't be lent.
  virtual std::optional<size_t> bytes_to_lend() const { return std::nullopt; }
  // The other node that probably holds the key's lease, as far as this one knows without asking.
  virtual NodeId likely_peer(BytesView /*key*/) { return NodeId(); }
  virtual Bytes image(Share) { return {}; }
  // Makes a new transaction stand for the lent one. It can't commit, and it leaves its locks behind.
  // Writes that would leave its buffer fail.
  virtual Status borrow(BytesView /*image*/) { return unimplemented("a lent transaction"); }
  // Gives the transaction's failure, if it has one now. An empty image means that the borrower has not
  // answered, which makes it fail.
  virtual Status take_back(BytesView /*image*/, Share) { return Status(); }
  virtual void note_trip(Trip, NodeId /*to*/, runtime::Instant /*began*/) {}

  // --- savepoints ---
  virtual uint64_t savepoint() = 0;  // a mark; nested marks in order
  virtual Status rollback_to(
      uint64_t mark) = 0;  // undoes writes after the mark; the mark stays. Locks stay
  virtual void release(uint64_t mark) = 0;
  // Releases the locks that statements have taken since the mark, and forgets their checks. Those on
  // system tables other than kObjectLocksTable stay. The caller has rolled back to the mark, or does
  // so before it goes on. Waits for the ranges, for a second at most.
  virtual runtime::Task<void> unlock_since(uint64_t /*mark*/) { co_return; }

  // --- end ---
  // Of the descriptors used (safety: schema-steps).
  virtual void set_deadline(CommitDeadline deadline) = 0;
  virtual runtime::Task<Status> commit() = 0;
  // The same in place where nothing is written and nothing locked. False: call commit().
  virtual bool try_commit() { return false; }
  virtual runtime::Task<void> rollback() = 0;

  virtual bool read_only() const = 0;
  virtual bool has_writes() const = 0;
  virtual bool has_locks() const = 0;
  virtual Isolation isolation() const = 0;
  virtual Timestamp read_timestamp() const = 0;
  // Makes a read-only transaction go on as if its present read timestamp were its `as_of`.
  virtual void fix_read_timestamp() {}
  // Between two statements of a read of the past: a later `as_of`.
  virtual void move_as_of(Timestamp) {}
  // Before the first read of one that may go on to any table (txn/read/observe_clocks.h). The read
  // timestamp may move. Does nothing after a read.
  virtual runtime::Task<Status> observe_all_nodes() { co_return Status(); }
  // Moves the read timestamp above the clocks of all nodes, so that no later read has to move it.
  // 40001 if something that was read has changed. A new attempt starts above those clocks.
  virtual runtime::Task<Status> end_uncertainty() { co_return Status(); }
  virtual Timestamp commit_timestamp() const = 0;  // after a successful commit
  virtual TxnId id() const = 0;
  virtual TxnStats stats() const = 0;

  ReplacedValues replaced;
};

// Makes transactions; one a node.
class Client {
 public:
  explicit Client(PlantedBugs planted = {}) : planted(planted) {}
  virtual ~Client() = default;
  const PlantedBugs planted;          // for the rooms above
  const VersionGate* gate = nullptr;  // the node's; null where there is no cluster
  // Old versions are kept so long at least. The same on all nodes.
  runtime::Duration least_history = std::chrono::seconds(30);
  std::shared_ptr<KnownHistorySettings> history_settings = std::make_shared<KnownHistorySettings>();
  bool active(Version version) const { return gate == nullptr || gate->active(version); }
  virtual std::unique_ptr<Transaction> begin(TxnOptions options) = 0;
  // commit(), but a cancel ends the wait for it. The commit then goes on in the background, so the
  // caller must take the token's reason like kAmbiguous. Not for a client's own transaction.
  virtual runtime::Task<Status> commit_until_cancelled(std::unique_ptr<Transaction> txn,
                                                       runtime::CancelToken) {
    co_return co_await txn->commit();
  }
  // A transaction of one plain read, in place, as Transaction::try_get() and try_scan(). False:
  // nothing is known, begin one.
  virtual bool try_get(std::span<const Bytes>, ColumnSet, range::RowSet*) { return false; }
  virtual bool try_scan(const ScanOptions&, KeySpan*, range::RowSet*) { return false; }
  // Clears a piece of what a table's drop at `dropped` left in `span`, for good, and gives what is
  // left (empty: nothing). kUnavailable while reads from before the drop are allowed.
  virtual runtime::Task<Result<KeySpan>> clear(KeySpan span, Timestamp dropped) = 0;
  // The best `as_of` from `oldest` on for reading this node's replicas. Nothing: they serve none.
  virtual std::optional<Timestamp> closed_time(Timestamp /*oldest*/) { return std::nullopt; }
  virtual Timestamp now() = 0;  // the node's HLC
  // The cluster's wall time, in microseconds since 1970. Timestamps may be far from it, so whatever
  // shows one as a time, or takes a time for one, converts it by clock_offsets().
  virtual int64_t wall_micros() { return static_cast<int64_t>(env().clock->wall_micros()); }
  virtual std::shared_ptr<const ClockOffsets> clock_offsets() {
    return std::make_shared<const ClockOffsets>();
  }
  // Whether the node is finding out what time it is. The wait ends with 57P03 if its clock is wrong.
  virtual bool is_clock_in_doubt() { return false; }
  virtual runtime::Task<Status> wait_for_clock(runtime::CancelToken) { co_return Status(); }
  virtual runtime::Env& env() = 0;
};

}  // namespace quorate::txn
