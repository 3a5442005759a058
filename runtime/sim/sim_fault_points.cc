#include "runtime/sim/sim_fault_points.h"

namespace quorate::runtime {

namespace {

constexpr double kNoneChance = 0.33;  // of a seed
constexpr double kPointChance = 0.5;  // of each point, in the other seeds
// Those behind draw from a stream of their own, so that the first ones' draws stay what they were.
constexpr size_t kFirstPoints = 12;
// Those behind share no stream, so a new point changes only the runs in which it fires.
constexpr size_t kSharingPoints = 19;

constexpr FaultPointInfo kInfos[] = {
    {FaultPoint::kForgetRange, "point-forget-range",
     "a router evicts the descriptor of the requested range", 0.02},
    {FaultPoint::kForgetLease, "point-forget-lease", "a router evicts its cached leaseholder", 0.1},
    {FaultPoint::kForgetCommits, "point-forget-commits",
     "a leaseholder drops its recent commits, so a refresh reads rows", 0.2},
    {FaultPoint::kRaiseCommit, "point-raise-commit", "a commit is pushed to a later timestamp",
     0.2},
    {FaultPoint::kRefuseProposal, "point-refuse-proposal",
     "a proposal is refused as if too much were uncommitted", 0.03},
    {FaultPoint::kLateApplied, "point-late-applied",
     "a proposer is notified late that its command was applied", 0.05},
    {FaultPoint::kCutSnapshot, "point-cut-snapshot", "a snapshot stream is interrupted", 0.3},
    {FaultPoint::kRefuseRefresh, "point-refuse-refresh", "a read refresh fails", 0.1},
    {FaultPoint::kLoseResolution, "point-lose-resolution",
     "the response to an intent resolution batch is lost", 0.2},
    {FaultPoint::kManyEnds, "point-many-ends",
     "transaction cleanup runs before the response instead of in the background", 0.3},
    {FaultPoint::kForgetPlan, "point-forget-plan", "a plan is not found in the cache", 0.2},
    {FaultPoint::kLateSnapshot, "point-late-snapshot", "snapshot creation is delayed", 0.5},
    {FaultPoint::kLoseAnswer, "point-lose-answer",
     "a commit response is lost and the request is resent", 0.05},
    {FaultPoint::kRepeatCommit, "point-repeat-commit",
     "a duplicate of a commit request arrives late", 0.2},
    {FaultPoint::kForgetLock, "point-forget-lock", "a conflicting lock is lost", 0.1},
    {FaultPoint::kHoldSnapshot, "point-hold-snapshot", "snapshot creation is delayed by seconds",
     0.5},
    {FaultPoint::kFailCheck, "point-fail-check",
     "a check fails while a statement is parsed, analyzed, planned or run", 0.01},
    {FaultPoint::kLoseAppends, "point-lose-appends",
     "the messages of one range are lost while those of other ranges arrive", 0.05},
    {FaultPoint::kEndSlice, "point-end-slice", "a statement pauses in the middle of a computation",
     0.5},
    {FaultPoint::kLateAdmission, "point-late-admission",
     "a block waits between planning and running its first statement", 0.3},
    {FaultPoint::kStaleOrder, "point-stale-order",
     "a former allocator's order to cancel a move arrives late", 0.6},
    {FaultPoint::kGeneralPath, "point-general-path",
     "operators run a statement that has a straight path", 1.0},
    {FaultPoint::kSmallBatches, "point-small-batches",
     "scans, top-N and index builds treat a few rows as many (only in sql-bulk)", 0},
    {FaultPoint::kGeneralCommit, "point-general-commit",
     "a session reactor leaves its commit to the store", 1.0},
    {FaultPoint::kLateQueue, "point-late-queue", "evaluated commits are proposed late", 0.05},
    {FaultPoint::kMemoryPressure, "point-memory-pressure",
     "sessions spill, wait or are refused as if memory were short (only in sql-memory)", 0},
    {FaultPoint::kEagerPromise, "point-eager-promise",
     "a follower asks for the promise that a range is not written, even for a busy one", 0.8},
};
static_assert(std::size(kInfos) == kFaultPoints);

}  // namespace

std::span<const FaultPointInfo> fault_point_infos() { return kInfos; }

SimFaultPoints::SimFaultPoints(uint64_t seed) : random_(seed), later_(random_) {
  random_ = random_.fork("fault points");
  later_ = later_.fork("later fault points");
  for (const FaultPointInfo& info : kInfos) {
    of(info.point).random = Random(seed);
    of(info.point).random = stream_of(info.point).fork(info.name);
  }
}

Random& SimFaultPoints::stream_of(FaultPoint point) {
  if (static_cast<size_t>(point) >= kSharingPoints) return of(point).random;
  return static_cast<size_t>(point) < kFirstPoints ? random_ : later_;
}

void SimFaultPoints::draw() {
  if (random_.chance(kNoneChance)) return;
  for (const FaultPointInfo& info : kInfos) {
    Random& random = stream_of(info.point);
    const double chance = info.chance_most * random.uniform();
    if (random.chance(kPointChance)) set_chance(info.point, chance);
  }
}

bool SimFaultPoints::fires(FaultPoint point) {
  Point& p = of(point);
  if (stopped_ || p.chance <= 0 || !p.random.chance(p.chance)) return false;
  ++p.fired;
  return true;
}

}  // namespace quorate::runtime
