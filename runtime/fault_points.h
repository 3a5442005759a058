// Places in the code that misbehave now and then, in the simulator only: what a node must be ready
// for happens there without a cause, more often than faults from outside bring it about.
//
//   if (runtime::fires(env.faults, FaultPoint::kLoseResolution)) return false;
//
// Each may only do what could have happened anyway (an answer was lost, a cache was full, a commit
// met a reader), so that nothing is wrong afterwards. In the real world Env::faults is null and a
// point costs one comparison. Which fire, and how often, the simulator draws from its seed
// (runtime/sim/sim_fault_points.h); `quorate sim --list-faults` names them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace quorate::runtime {

enum class FaultPoint : uint8_t {
  kForgetRange,     // range/route/range_router: a cached descriptor goes while it is used
  kForgetLease,     // range/route/range_router: who led last is forgotten
  kForgetCommits,   // range/eval: recent commits are forgotten, a proof reads the rows
  kRaiseCommit,     // range/eval: a commit is asked for a later timestamp
  kRefuseProposal,  // range/store/replica: too much waits already
  kLateApplied,     // range/store/replica: who proposed hears of it late
  kCutSnapshot,     // range/store: the stream of a snapshot breaks off
  kRefuseRefresh,   // txn/read/refresher: what was read counts as changed
  kLoseResolution,  // txn/commit/resolve_queue: the answer to a batch is lost
  kManyEnds,        // txn/transaction: an end is not left to the background
  kForgetPlan,      // sql/context: a plan is not in the cache
  kLateSnapshot,    // range/store: a snapshot waits long for another checkpoint's end
  kLoseAnswer,      // range/route/range_router: a commit's answer is lost, and it is sent again
  kRepeatCommit,    // range/route/range_router: a copy of a commit comes when it has ended
  kForgetLock,      // range/eval: a lock that is in the way was lost
  kHoldSnapshot,    // range/store: a snapshot is not made for seconds
  kFailCheck,       // sql/context: a check of a statement fails
  kLoseAppends,     // raft/driver: the entries of one group reach no follower at first
  kEndSlice,        // sql/session: a statement has computed for long, and pauses
  kLateAdmission,   // txn/transaction: a block waits its turn
  kStaleOrder,      // range/upkeep/orders: a former allocator cancels a move, late
  kGeneralPath,     // sql/exec: operators run a statement that has a straight path
  kSmallBatches,    // sql: scans, top-N and index builds treat a few rows as many
  kGeneralCommit,   // range/store/commit_queue: a session reactor leaves its commit to the store
  kLateQueue,       // range/store/commit_queue: evaluated commits wait long for their proposal
  kMemoryPressure,  // pgwire/connection_memory: the node is short of memory
  kEagerPromise,    // range/store/held_promises: a follower asks for a promise at any read
  kCount,
};

inline constexpr size_t kFaultPoints = static_cast<size_t>(FaultPoint::kCount);

class FaultPoints {
 public:
  virtual ~FaultPoints() = default;
  virtual bool fires(FaultPoint point) = 0;
};

inline bool fires(FaultPoints* points, FaultPoint point) {
  return points != nullptr && points->fires(point);
}

}  // namespace quorate::runtime
