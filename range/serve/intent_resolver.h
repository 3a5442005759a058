// Resolves the intents and runs of other transactions in one range: those that a batch has met, and
// those that a sweep finds. One task for each transaction, however many wait for it.
//
//     start ──► grace ──► resolved by its coordinator meanwhile? ──► wake the waiters
//                            │ no                                       ▲
//                         ask for its outcome ──► resolve here ─────────┘
//
// It resolves by batches that it sends to its own leaseholder, which tells it of every resolution,
// whoever asked for it. A failure wakes the waiters too; they meet the intent and start again.
#pragma once

#include <list>
#include <map>
#include <set>

#include "range/serve/lease.h"
#include "range/serve/leaseholder.h"
#include "runtime/sync.h"

namespace quorate::range {

class IntentResolver {
 public:
  IntentResolver(Lease& lease, Leaseholder& leaseholder, ConflictResolver& conflicts)
      : lease_(lease), leaseholder_(leaseholder), conflicts_(conflicts), tasks_(lease.executor) {}

  // A batch has met the intent or run of `txn` on `key`. The list is woken when it is worth
  // evaluating again; it is valid until the caller's next wait.
  runtime::WaitList& meet(const TxnId& txn, const Bytes& anchor, const Bytes& key) {
    return start(txn, anchor, key).waiters;
  }
  // Waits until what has blocked the batch may be gone: the holder of a lock, in whose queue the
  // batch stands, or the transaction of an intent, whose outcome is found out.
  runtime::Task<Status> wait_out(const BatchRequest& batch, Blocked blocked,
                                 runtime::CancelToken token, runtime::Instant deadline);
  // The waits for intents, as if each were one for a lock. A staging may in turn wait for a lock of
  // the reader, so the search for deadlocks needs them.
  bool has_waiters() const { return !waits_.empty(); }
  void list_waits(std::vector<LockInfo>& out) const;
  // False where the transaction has none.
  bool abort_waits(const TxnId& victim, const Status& reason);
  // Called when a batch that did this has been applied.
  void intent_resolved(const TxnId& txn, const Bytes& key);
  void runs_resolved(const TxnId& txn);

  // See Leaseholder.
  void sweep(Timestamp before);
  void sweep_runs();

  void wake_all();
  void close();                            // the lease has ended
  void abandon() { tasks_.cancel_all(); }  // the store goes

 private:
  // Readers that wait for an intent, and the task that finds out about its transaction.
  struct Resolution {
    explicit Resolution(runtime::Executor& executor) : waiters(executor) {}
    Bytes anchor;
    std::set<Bytes> keys;      // met, and not resolved since
    bool left_behind = false;  // its record is here, and nobody else may come to finish it
    bool waits = true;         // until it has ended
    bool knows_outcome = false;
    runtime::WaitList waiters;
    runtime::CancelSource cancel;
  };

  struct Wait {
    const TxnHeader& txn;
    const Blocked& blocked;
    Status aborted = {};
  };

  Resolution& start(const TxnId& txn, const Bytes& anchor, const Bytes& key);
  runtime::Task<void> resolve(TxnId txn, Resolution* resolution);
  runtime::Task<bool> resolve_once(TxnId txn, Resolution* resolution);
  runtime::Task<bool> resolve_runs(TxnId txn, TxnStatus status, Timestamp commit_ts,
                                   runtime::CancelToken token);
  bool resolved_meanwhile(const TxnId& txn, const Resolution& resolution) const;
  BatchRequest batch_of(Request request) const;
  void sweep_intents(Timestamp before);

  Lease& lease_;
  Leaseholder& leaseholder_;
  ConflictResolver& conflicts_;
  Bytes sweep_from_;                         // where the next sweep goes on; empty: from the start
  std::map<TxnId, Resolution> resolutions_;  // each is erased by its own task
  std::list<Wait> waits_;
  runtime::TaskScope tasks_;
};

}  // namespace quorate::range
