// Evaluating one batch against one state of its range: what a command may look at, and what it
// leaves behind. Commands (eval/cmd_*.cc, one a file) are plain functions: they never wait, and
// touch storage only through `view`. Whoever calls them (range/serve/leaseholder.cc) holds the latches
// that latches_of() names.
//
//     kDone     the answer is in `out`; writes, effects and trigger have been added to
//     kBlocked  `blocked` says by whom: wait and evaluate again
//     kFailed   `error`
//     kYield    a long read has more to do; call again with the same Progress, on a fresh view
//
// `need` above zero after kDone: nothing may be written, the transaction must come back there.
#pragma once

#include <absl/container/inlined_vector.h>

#include <map>
#include <set>

#include "base/planted.h"
#include "base/shared.h"
#include "range/api.h"
#include "range/concurrency/latches.h"
#include "range/concurrency/lock_table.h"
#include "range/concurrency/recent_commits.h"
#include "range/concurrency/timestamp_cache.h"
#include "range/eval/proposed_commits.h"
#include "range/eval/records.h"
#include "range/eval/run_table.h"
#include "range/replica_context.h"
#include "runtime/range_lock.h"

namespace quorate::range {

// What a leaseholder keeps in memory of its range.
struct RangeState {
  RangeState(runtime::Executor& executor, LockTable::Alive alive, Timestamp low_water,
             const RangeLimits& limits)
      : locks(executor, std::move(alive), limits.lock_waiters),
        reads(low_water),
        recent(low_water, limits.recent_commits),
        listed_above(low_water) {}
  // The transaction has ended here.
  void unlock(const TxnId& txn);
  // The write for which the transaction was added to `ending` has been applied or has failed.
  void remove_ending(const TxnId& txn);
  void forget_spent() {
    spent_records.clear();
    spent_parts.clear();
  }
  LockTable locks;
  // The transactions whose locks go when a write that is in the log has been applied. A hand-over
  // leaves their locks out, because nobody would release them at the next leaseholder.
  std::vector<TxnId> ending;
  TimestampCache reads;
  RecentCommits recent;
  ProposedCommits proposed;
  // The range's versions above it were all added to the store's WrittenKeys.
  Timestamp listed_above;
  // Intents in the range's span. Exact, unless a proposal's fate was unknown: then commands look
  // for them always.
  uint64_t intents = 0;
  bool intents_uncertain = false;
  // Where the collection of records goes on; empty: the next one begins from the start.
  Bytes collect_from;
  // Keys of commit records that nobody will ask for. The next commit removes them, so they seldom
  // reach a checkpoint. If the lease ends first, they are collected like others.
  std::vector<Bytes> spent_records;
  std::vector<Bytes> spent_parts;  // likewise, of PartRecords
  // Transactions whose records the last collection found old and not finished: nobody may be left
  // who ends them. With their anchors.
  std::map<TxnId, Bytes> left_behind;
  // Sorted runs in the range's span; as exact, but that it is read anew where it may not be.
  RunTable runs;
  // Transactions without a record that somebody has asked about, and since when.
  std::map<TxnId, Timestamp> watches;
};

enum class Verdict : uint8_t { kDone, kBlocked, kFailed, kYield };

struct Blocked {
  bool by_intent = false;  // else by a lock
  Bytes key;
  LockMode mode = LockMode::kNone;  // the lock that is wanted
  TxnId txn;                        // by_intent: whose
  Bytes anchor;
  bool passes = false;  // the lock is not to be kept
};

// What becomes true in memory once the batch has been applied.
struct Effects {
  int64_t intents = 0;
  absl::InlinedVector<TxnId, 1> unlocked;         // transactions whose locks end here
  std::set<Bytes> staged;                         // keys on which it now has intents
  std::set<std::pair<TxnId, Bytes>> resolved;     // intents that are gone, with their locks
  std::vector<std::pair<Bytes, RunRecord>> runs;  // laid, or staged; by stored key
  std::vector<Bytes> runs_gone;
  Bytes spent_record;  // see RangeState
  TxnId runs_ended;    // a finished transaction that has no run here any more
};

class ScanOutput;  // range/eval/scan_output.h

// How far a long read has come.
struct Progress {
  bool begun = false;
  KeySpan rest;
  size_t index = 0;
  size_t rows = 0;
  size_t steps = 0;
  std::vector<Bytes> keys = {};              // those from `index` on are still to be read
  std::shared_ptr<ScanOutput> scanned = {};  // of a scan that has paused
  // After kYield. The event is set when a helper thread has done the scan's next step.
  std::shared_ptr<runtime::Event> detached = {};
  bool awaits_helper = false;  // no such thread was free
};

struct Evaluation {
  ReplicaContext& context;
  RangeState& state;
  const PlantedBugs planted;
  const TxnHeader& txn;
  Timestamp read_ts;
  Timestamp uncertainty;  // at or above read_ts; bounded by what was observed of this store
  bool may_yield = false;
  storage::ReadView* view = nullptr;
  // Where a plain read runs beside others: to be held for any use of state.reads or state.locks.
  Mutex* reads_mutex = nullptr;
  bool may_detach = false;          // the caller follows kYield with await_next_step()
  bool refuses_large_rows = false;  // with 53200 (range/store/large_reads.h)

  storage::WriteBatch writes;
  Timestamp write_ts;  // no write of the batch lies below it; zero: it writes no version
  Trigger trigger;
  Effects effects;
  Timestamp need;
  Blocked blocked;
  Status error;
  Bytes conflict = {};     // the row because of which it failed, or a refresh did
  size_t keys_peeked = 0;  // WaitPolicy::kPeek: so many keys have had their wait
  bool waited_for_lock = false;
  Bytes newly_locked = {};  // the key last waited for, if the transaction did not hold it before

  void reset() {
    writes.clear();
    write_ts = Timestamp();
    trigger = {};
    effects = {};
    need = Timestamp();
  }
  // Versions that a read at `ts` needs may have been collected (safety: gc-threshold).
  bool below_gc_threshold(Timestamp ts) const {
    return ts < context.gc_threshold() && !planted.has<"gc_threshold_unchecked">();
  }
  bool is_remote() const { return txn.coordinator != context.node(); }
  bool look_for_intents() const { return state.intents > 0 || state.intents_uncertain; }
  Verdict fail(Status s) {
    error = std::move(s);
    return Verdict::kFailed;
  }
  Verdict fail_at(BytesView key, Status s) {
    conflict = key;
    return fail(std::move(s));
  }
  Verdict block_on_lock(BytesView key, LockMode mode, bool passes = false) {
    blocked = {false, Bytes(key), mode, {}, {}, passes};
    return Verdict::kBlocked;
  }
  Verdict block_on_intent(BytesView key, const Intent& intent) {
    const runtime::RangeHold hold(reads_mutex);
    state.locks.add_staged(key, intent.header());
    blocked = {true, Bytes(key), LockMode::kNone, intent.txn, intent.anchor, false};
    return Verdict::kBlocked;
  }
  // Takes a lock as the policy says. kDone with *skipped: somebody else has it and kSkipLocked.
  Verdict lock(BytesView key, LockMode mode, WaitPolicy policy, bool* skipped,
               std::optional<RowHead> head = {});
  // Another transaction's intent on the key; nullopt: none, or it is our own.
  Result<std::optional<Intent>> foreign_intent(BytesView key);
  // Adds a committed version to `writes`, where a change read will find it.
  void write_version(BytesView key, const storage::Version& version);
  // After a version of the key was written in another way.
  void expire_if_change_record(BytesView key, Timestamp ts);
  void remember_read(const KeySpan& span, Timestamp ts, ColumnSet columns);
};

// "table 57, key \x80.." for details of errors.
std::string describe_key(BytesView key);
Status concurrent_update(BytesView key, bool deleted = false);

// Turns a finished transaction's intents into versions at commit_ts, or removes them.
Verdict resolve_intents(Evaluation& e, const TxnId& txn, const std::vector<Bytes>& keys,
                        TxnStatus status, Timestamp commit_ts);

// kBlocked by another's intent or staged run in the span that may commit at or below `to`.
Verdict wait_for_intents(Evaluation& e, const KeySpan& span, Timestamp to);

// Closes the read timestamp in a span of the range.
Verdict close_span(Evaluation& e, const KeySpan& span);

// Proves `reads` unchanged up to `to`, and leaves that in the timestamp cache. kDone with
// `*conflict` set: this key changed.
Verdict prove_unchanged(Evaluation& e, const std::vector<ReadSpan>& reads, Timestamp to,
                        Progress& progress, std::optional<Bytes>* conflict);

Verdict eval_get(Evaluation& e, const GetView& request, GetResponse& out);
Verdict eval_scan(Evaluation& e, const ScanRequest& request, ScanResponse& out, Progress& progress);
// After kYield: lets others run, or waits for the helper thread that does a scan's step. After an
// error, which is the token's reason, the read must not go on.
runtime::Task<Status> await_next_step(ReplicaContext* context, Progress* progress,
                                      runtime::CancelToken token);
Verdict eval_refresh(Evaluation& e, const RefreshRequest& request, RefreshResponse& out,
                     Progress& progress);
Verdict eval_close(Evaluation& e, const CloseRequest& request, CloseResponse& out);
Verdict eval_changes(Evaluation& e, const ChangesRequest& request, ChangesResponse& out,
                     Progress& progress);
Verdict eval_stage(Evaluation& e, const CommitRequest& request, CommitResponse& out);
Verdict eval_end_txn(Evaluation& e, const EndTxnRequest& request, EndTxnResponse& out);
Verdict eval_resolve(Evaluation& e, const ResolveRequest& request);
Verdict eval_push(Evaluation& e, const PushRequest& request, PushResponse& out);
Verdict eval_heartbeat(Evaluation& e, const HeartbeatRequest& request);
Verdict eval_query_intent(Evaluation& e, const QueryIntentRequest& request,
                          QueryIntentResponse& out);
Verdict eval_query_part(Evaluation& e, const QueryPartRequest& request, QueryIntentResponse& out);
Verdict eval_lay_run(Evaluation& e, const LayRunRequest& request, LayRunResponse& out);
Verdict eval_resolve_runs(Evaluation& e, const ResolveRunsRequest& request,
                          ResolveRunsResponse& out);
Verdict eval_keep_pending(Evaluation& e, const KeepPendingRequest& request);
Verdict eval_unlock(Evaluation& e, const UnlockRequest& request);
Verdict eval_gc(Evaluation& e, const GcRequest& request);
Verdict eval_clear(Evaluation& e, const ClearRequest& request, ClearResponse& out);

}  // namespace quorate::range
