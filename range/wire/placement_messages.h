// What leaseholders, the allocator and operators tell each other (range/placement.proto).
#pragma once

#include <string>
#include <vector>

#include "base/feature.h"
#include "base/proto.h"
#include "base/span.h"
#include "range/placement/plan.h"
#include "range/wire/commit_sample.h"

namespace quorate::range {

struct ReplicaReport {
  NodeId node;
  bool learner = false, caught_up = false;
  bool failed = false;  // damaged, or a learner that gets nowhere
  bool witness = false, non_voter = false;
  friend bool operator==(const ReplicaReport&, const ReplicaReport&) = default;
  template <class A>
  void serialize(A& a) {
    a(node, learner, caught_up, failed, witness, non_voter);
  }
};

inline constexpr Feature kBoundaryRepair{Version::kFifthRelease,
                                         "the repair of a boundary inside a row"};

struct RangeReport {
  RangeId range;
  KeySpan span;
  Term term;
  uint64_t generation = 0;
  std::vector<ReplicaReport> replicas;
  std::vector<NodeId> outgoing;  // the old voters, during a joint change
  uint64_t bytes = 0;
  // A second. `work` is the requests, and what long reads add to them.
  uint64_t requests = 0, work = 0, entries = 0;
  NodeId gateway;  // the node that sends most requests
  uint64_t gateway_requests = 0;
  bool pinned = false, merging = false;  // as in MergeState
  bool loading = false;                  // it has runs, which `bytes` does not count
  bool ends_inside_row = false;          // see range/store/merge_steps.h
  friend bool operator==(const RangeReport&, const RangeReport&) = default;
  template <class A>
  void serialize(A& a) {
    a(range, span, term, generation, replicas, outgoing, bytes, requests, work, entries, gateway,
      gateway_requests, pinned, merging, loading, proto::since(kBoundaryRepair, ends_inside_row));
  }
};

// A new allocator is told of all ranges that the node leads, and then of those that have changed.
struct NodeReport {
  Term allocator;
  NodeId node;
  uint64_t incarnation = 0, sequence = 0;
  std::vector<RangeReport> ranges;
  std::vector<RangeId> released;  // it no longer leads these
  bool complete = false;          // nothing is left for the next report
  CommitSample commits;           // since the last report
  template <class A>
  void serialize(A& a) {
    a(allocator, node, incarnation, sequence, ranges, released, complete, commits);
  }
};

struct ReportAnswer {
  bool leaving = false;
  bool emptied = false;        // no range needs the leaving node any more
  uint64_t snapshot_rate = 0;  // as in PlacementIntent
  std::vector<Bytes> laned;    // the indexes of range/route/row_lanes.h, sorted
  template <class A>
  void serialize(A& a) {
    a(leaving, emptied, snapshot_rate, proto::since(kTenantPlacement, laned));
  }
};

enum class AllocatorCommand : uint8_t {
  kLook = 0,  // `nodes` are known to be live
  kPause = 1,
  kResume = 2,
  kDecommission = 3,  // `nodes`
  kRecommission = 4,
  kHold = 5,   // `range`, whose lease an operator has placed
  kMove = 6,   // the replica of `range` from the first of `nodes` to the second
  kAwait = 7,  // the end of the decommission of `nodes`
  kSetRate = 8,
};
constexpr AllocatorCommand last_value(AllocatorCommand) { return AllocatorCommand::kSetRate; }

struct AllocatorRequest {
  AllocatorCommand command = AllocatorCommand::kLook;
  std::vector<NodeId> nodes;
  RangeId range;
  uint64_t snapshot_rate = 0;
  template <class A>
  void serialize(A& a) {
    a(command, nodes, range, snapshot_rate);
  }
};

struct AllocatorAnswer {
  bool paused = false;
  std::vector<NodeId> leaving;
  std::string pending;  // for kLook and kAwait: what is left to do; empty: nothing
  uint64_t snapshot_rate = 0;
  template <class A>
  void serialize(A& a) {
    a(paused, leaving, pending, snapshot_rate);
  }
};

}  // namespace quorate::range
