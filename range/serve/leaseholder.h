// Serves a range's batches at its leaseholder: latch, lock, evaluate, propose, answer.
//
//     BatchRequest ──► admission ──► evaluation ──► proposal ──► applied ──► answer
//                          ▲             │
//                          └─────────────┘ releases its latches, waits for a lock or an intent
//
// One a replica; made when the replica gains the lease and dropped when it loses it: its in-memory
// locks and timestamp cache go with it, and start with the clock at which the new lease began as
// low-water mark.
#pragma once

#include <memory>
#include <vector>

#include "base/planted.h"
#include "range/api.h"
#include "range/lock_use.h"
#include "range/replica_context.h"
#include "runtime/cancel.h"

namespace quorate::range {

class CommitParts;
class KeySample;

struct RangeLoad {
  uint64_t requests = 0;
  uint64_t yields = 0;  // of long reads; each stands for about as much work as a request
  std::vector<std::pair<NodeId, uint64_t>> by_gateway;  // sorted by node
};

// Carries what conflict resolution needs of other ranges: pushing and recovering transactions whose
// intents are met. Implemented over the router (range/route/pusher.h).
class ConflictResolver {
 public:
  virtual ~ConflictResolver() = default;
  // The outcome of `txn`, waiting until it has one (recovering or aborting it when its coordinator
  // is gone), then its intents on `keys` may be resolved by the caller. `waits` false: kUnavailable
  // where its coordinator is still at it.
  virtual runtime::Task<Result<TxnRecord>> outcome(TxnId txn, Bytes anchor, bool waits,
                                                   runtime::CancelToken token) = 0;
  // Resolves every key that the finished transaction's record lists, in all ranges, and lets the
  // record forget them, as its coordinator would.
  virtual runtime::Task<Status> finish(TxnId txn, Bytes anchor, TxnRecord record,
                                       runtime::CancelToken token) = 0;
  virtual runtime::Task<Result<bool>> part_applied(QueryPartRequest query,
                                                   runtime::CancelToken token) = 0;
};

class Leaseholder {
 public:
  virtual ~Leaseholder() = default;
  // `low_water`: no write at or below it. `context` and `resolver` outlive this. The applied state
  // must be complete: an entry of the lease's own term has been applied (safety:
  // own-term-applied).
  static std::unique_ptr<Leaseholder> create(ReplicaContext& context, ConflictResolver& resolver,
                                             Timestamp low_water, PlantedBugs planted = {});

  // Never throws its outcome away: the answer tells kNotLeaseholder when the lease is gone,
  // kAmbiguous where a proposal's fate is unknown. To give up, cancel the token and go on awaiting:
  // the token ends every wait but that for a proposal. (A frame destroyed during a proposal leaves
  // its latches in place for good, since nobody may read around what may still be applied. Only a
  // one-phase commit ends without its caller.)
  // The request is shared, so that who sends it again need not copy it first.
  virtual runtime::Task<BatchResponse> serve(std::shared_ptr<const BatchRequest> request,
                                             runtime::CancelToken token) = 0;
  runtime::Task<BatchResponse> serve(BatchRequest request, runtime::CancelToken token) {
    return serve(std::make_shared<const BatchRequest>(std::move(request)), std::move(token));
  }

  // Reads answered in place: what serve() would do with a batch of one Get or one Scan (of at most
  // limits::kScanYieldRows rows) where nothing has to be waited for. False: `out` means nothing,
  // and serve() is to be asked, which waits or tells what is wrong. Locks that were taken on the
  // way stay with the transaction, as they do over a wait.
  // Session reactors may call these two, beside each other, under the store lock.
  struct Reader {
    const TxnHeader& txn;
    NodeId gateway;
  };
  virtual bool try_get(const Reader& reader, const GetView& get, GetResponse* out) = 0;
  virtual bool try_scan(const Reader& reader, const ScanRequest& scan, ScanResponse* out) = 0;

  // For a one-phase commit that this range has a part in (range/serve/one_phase_commit.h).
  virtual CommitParts& parts() = 0;
  // Adds such a commit to the range's load.
  virtual void count(const BatchRequest& batch) = 0;

  // Answers everything that waits with kNotLeaseholder; serve() does so from now on. Proposals in
  // flight are still answered by their outcome.
  virtual void close(NodeId successor_hint) = 0;

  // The store goes: drops the tasks of its own that still run, which may hold on to this very
  // object. Only close() and destruction may follow.
  virtual void abandon() = 0;

  // Split: called when the trigger has been applied here; gives the right half's locks and
  // timestamp cache.
  virtual std::unique_ptr<Leaseholder> split_off(ReplicaContext& right, Bytes at) = 0;

  // A planned hand-over's blob for the next leaseholder: unreplicated locks, the clock (safety:
  // hand-over) and the lease's history.
  virtual Bytes export_locks() = 0;
  virtual Status import_locks(BytesView blob) = 0;

  virtual bool can_export_locks() const = 0;  // false: a hand-over would lose some
  virtual std::vector<LockInfo> locks() const = 0;
  virtual std::vector<LockInfo> contended_locks() const = 0;  // those that somebody waits for
  virtual bool has_lock_waiters() const = 0;
  virtual std::vector<LockUse> lock_uses(const LockQuery& query) const = 0;
  // Ends the waits of a deadlock's victim in this range with 40P01; false where it has none.
  virtual bool abort_waits(TxnId victim, Status reason) = 0;
  virtual std::vector<TxnHeader> lock_holders() const = 0;  // as LockTable::holders()
  // The transaction has ended or its coordinator is gone. Releases its locks, and starts to resolve
  // the intents for which some of them stand.
  virtual void drop_locks(TxnId txn) = 0;
  // Whether the last garbage collection stopped before the end and the next one goes on there.
  virtual bool collecting() const = 0;
  // Whether transactions have left records, intents or runs here; true where that is not known.
  virtual bool has_leftovers() const = 0;
  virtual RangeLoad take_load() = 0;  // since the last call
  // Requests are added to the sample from now on. Null: to none.
  virtual void sample_keys(std::shared_ptr<KeySample> sample) = 0;
  // Served under this lease.
  virtual uint64_t requests() const = 0;
  // What it keeps in memory, each of which has a limit.
  struct Kept {
    size_t recent_commits = 0, read_spans = 0, read_slots = 0, runs = 0;
  };
  virtual Kept kept() const = 0;
  // Of sorted runs that wait for their transactions.
  virtual uint64_t run_bytes() const = 0;
  // Finds out about transactions whose runs lie here and whose coordinator is gone.
  virtual void sweep_runs() = 0;
  // The same of runs that are older than `before`, and of intents that are or whose coordinator is
  // gone, a bounded number a call, and of records that the last collection found left behind:
  // nobody may ever meet them.
  virtual void sweep(Timestamp before) = 0;
};

}  // namespace quorate::range
