// What serving a range (latches, locks, evaluation: range/serve/leaseholder.h) needs of the replica
// beneath it (Raft group, lease, life cycle: range/store/replica.h), and the other way round. The seam
// between the two halves of this room; tests of the upper half stand on a context that applies at
// once.
#pragma once

#include "base/status.h"
#include "base/version.h"
#include "range/api.h"
#include "range/command.h"
#include "range/descriptor.h"
#include "range/range_limits.h"
#include "runtime/env.h"
#include "runtime/hlc.h"
#include "runtime/task.h"
#include "storage/engine.h"

namespace quorate::range {

class CommitQueue;
class Leaseholder;
class WrittenKeys;

// Valid for as long as this replica leads in `term` and the clock is below `until`.
struct LeaseView {
  bool held = false;
  Term term;
  Timestamp start;  // the clock when the lease began; observed timestamps before it don't count
  Timestamp until;  // serves timestamps below it
  NodeId leaseholder_hint;  // when not held: who may be; zero: unknown
};

class ReplicaContext {
 public:
  virtual ~ReplicaContext() = default;
  virtual runtime::Env& env() = 0;
  virtual runtime::Hlc& clock() = 0;
  virtual storage::Engine& engine() = 0;
  // These three are of the whole store.
  virtual WrittenKeys& written_keys() = 0;
  virtual CommitQueue& commit_queue() = 0;
  virtual std::shared_ptr<Leaseholder> leaseholder_of(RangeId range) = 0;  // null: not led here
  virtual NodeId node() const = 0;
  virtual StoreId store() const = 0;
  virtual const RangeDescriptor& descriptor() const = 0;
  // May this replica serve a request at `ts` now (docs/dev/safety.md, "Leases": below `until`, not within
  // max_clock_offset of it by the physical clock, own term applied, not handing over)?
  // Serving marks T as relied on.
  virtual LeaseView lease(Timestamp ts) = 0;
  // Proposes and waits until it is applied here. ok: applied. kUnavailable: certainly will never be
  // applied. kAmbiguous: unknown. Proposals of one range are applied in the order of these calls,
  // or not at all.
  virtual runtime::Task<Status> propose(Command command) = 0;
  // Whether propose_now() may be called with this command in the same step.
  virtual bool may_propose(const Command& command) = 0;
  // Like propose(), but the entry is in the leader's log when the call returns. The task is to be
  // started in the same step.
  virtual runtime::Task<Status> propose_now(Command command) = 0;
  // The next command with this `id_low` is traced (range/tracing/proposal_watch.h).
  virtual void watch_proposal(uint64_t) {}
  // A request begins to wait for a lock: the search for deadlocks has to look here.
  virtual void note_lock_wait() {}
  // Whether the node has several clients, or serves several requests of other nodes.
  virtual bool is_crowded() const { return false; }
  // What a quorum of its stores has, as far as is known (range/store/full_stores.h).
  virtual storage::Space space() const = 0;
  // What the range's applied commands say (safety: gc-threshold, record-mark): reads from below the
  // first fail, and no transaction record is created for an attempt at or below the second.
  virtual Timestamp gc_threshold() const = 0;
  virtual Timestamp record_mark() const = 0;
  // Upkeep that the replica does by itself. The leaseholder calls a split while it holds a write
  // latch on the whole span, so that nothing is in flight; the replica calls split_off() when the
  // trigger has been applied. A transfer calls export_locks() and close() before it sends
  // anything (safety: hand-over).
  virtual runtime::Task<Status> admin_split(SplitRequest request) = 0;
  virtual runtime::Task<Status> transfer_lease(NodeId to) = 0;
  // Under the same latch as a split, where the step asks for that.
  virtual runtime::Task<Status> admin_merge(MergeRequest request) = 0;
  virtual const MergeState& merge_state() const = 0;
  // Is the coordinator's node alive with that epoch? (safety: orphan-locks)
  virtual bool coordinator_alive(NodeId node, uint64_t incarnation) const = 0;
  virtual const RangeLimits& limits() const = 0;
  virtual bool is_active(Version) const { return true; }
  // 53200 if one of the range's nodes could not apply so large a write (range/store/write_room.h).
  virtual Status check_write_room(size_t /*bytes*/) const { return Status(); }
};

}  // namespace quorate::range
