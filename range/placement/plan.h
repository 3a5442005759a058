// The allocator: from the state of the cluster to the next orders for replicas and leases.
//
//   1. moves under way   finish or cancel each learner                        (learners.cc)
//   2. repair            lost replicas, nodes that leave, full disks          (repair.cc)
//   3. policy            borders, voters and their localities, leases         (repair.cc, fit.h)
//                        read replicas                                        (read_replicas.cc)
//   4. merges            of small and quiet neighbors                         (merges.cc)
//   5. locality          splits between tenants; leases that commit together  (splits.cc, groups.h)
//   6. balance           processor, disk and gateways, by one cost            (balance.cc, cost.h)
//   7. splits            of ranges that are too hot to move whole             (splits.cc)
//
// A later step never undoes an earlier one. plan() has no clock, I/O or memory, so any node can take
// over: a learner in a descriptor is the move. The constants are in decision 35.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "range/policy_map.h"

namespace quorate::range::placement {

// Snapshots that a store sends at once, and that it receives at once.
inline constexpr int kSnapshotsMax = 2;
// Small ones mostly wait for answers, so many count as one.
inline constexpr int kSmallSnapshotsAsOne = 16;
// After a move, balance leaves a range alone for this long.
inline constexpr std::chrono::seconds kRangeRest{30};

// Witnesses are fewer than half of a range's voters (safety: witness-minority).
constexpr size_t voters_possible(size_t nodes_with_rows, size_t witnesses) {
  return nodes_with_rows == 0 ? 0 : nodes_with_rows + std::min(witnesses, nodes_with_rows - 1);
}

// Processor time, in cores.
struct Load {
  double recent = 0;  // average over 10 s
  double steady = 0;  // over 60 s
};

enum class NodeStatus : uint8_t {
  kLive,
  kReturned,  // live again for less than a minute
  kDown,      // silent, but expected back
  kDead,
};

struct NodeState {
  NodeId id;
  std::vector<std::string> locality;  // widest first: "region=eu", "zone=eu-1"; eight tiers count
  NodeStatus status = NodeStatus::kLive;
  bool leaving = false;
  bool closed = false;  // it keeps its replicas, but takes no replica or lease now
  bool witness = false;
  double cores = 1;  // above 0
  // What no move takes away, such as SQL. The ranges' loads are added where they are now, so a move
  // shows at once and not only as averages catch up.
  Load own_load;
  uint64_t disk_bytes = 0;   // 0: not known, and taken for the mean
  uint64_t other_bytes = 0;  // used on that disk, but not by replicas
};

struct ReplicaState {
  enum class Role : uint8_t {
    kVoter,
    kLearner,
    kLearnerCaughtUp,
    kWitness,
    kNonVoter,
    kNonVoterCaughtUp
  };
  bool votes() const { return role == Role::kVoter || role == Role::kWitness; }
  bool is_learner() const { return role == Role::kLearner || role == Role::kLearnerCaughtUp; }
  NodeId node;  // one that is not in ClusterState::nodes is dead
  Role role = Role::kVoter;
  bool failed = false;  // damaged, or a learner that makes no progress
};

struct RangeState {
  RangeId id;
  uint64_t generation = 0;
  bool system = false;
  size_t voters_wanted = 3;
  // Null: the default, or not known. Equal policies have one address.
  const Policy* policy = nullptr;
  Bytes border;  // a key inside it at which the policy changes; empty: none
  std::vector<ReplicaState> replicas;
  NodeId leaseholder;      // none: the range gets no order
  bool changing = false;   // it takes no order now
  bool held = false;       // an operator has placed it: balance leaves it alone
  bool may_split = false;  // for load: that is known, and no split was refused lately
  uint64_t bytes = 0;
  RangeId may_absorb;  // its right neighbor, if both are small and quiet, and no pin parts them
  bool must_absorb = false;  // that neighbor in any case, since their boundary lies inside a row
  bool small = false;        // its snapshot
  Load replica_load;         // of each voter
  Load lease_load;           // of the leaseholder, on top of that
  NodeId gateway;            // the node that sent the most requests in the last seconds
  double gateway_share = 0;
  Bytes slice_border;        // a key inside it at which a slice or lane begins or ends; empty: none
  Bytes index_border;        // where an index begins in it, if it is busy with parts of two
  RangeId group;             // the same for ranges that commit together; none for the others
  bool indivisible = false;  // its group would make every node busier if it were spread
  NodeId home;               // where its lease belongs, whatever the load; none: anywhere
  std::chrono::seconds since_move = kRangeRest;
  // Nodes that failed to take a replica or the lease in the last minute. They are passed over.
  std::vector<NodeId> failed_targets;
};

// For a range's leaseholder, which refuses it at another generation.
struct Order {
  enum class Kind : uint8_t {
    kAddLearner,     // on `to`. It is meant to replace `from`, if that is set
    kPromote,        // the learner on `to` votes; in the same joint change `from` leaves, if set
    kRemove,         // the replica on `from`
    kTransferLease,  // to `to`
    kSplit,          // at `key`. Without one for load: the leaseholder finds it, or refuses
    kMerge,          // it absorbs its right neighbor
    kAddNonVoter,    // on `to`. kAddLearner makes a learner of it
  };
  Kind kind{};
  RangeId range;
  uint64_t generation = 0;
  NodeId from, to;
  bool with_lease = false;  // `to` takes the lease when it votes
  std::string reason;       // for users: "n1 is 92 % busy, n4 11 %"
  Bytes key;
  friend bool operator==(const Order&, const Order&) = default;
  template <class A>
  void serialize(A& a) {
    a(kind, range, generation, from, to, with_lease, reason, key);
  }
};
constexpr Order::Kind last_value(Order::Kind) { return Order::Kind::kAddNonVoter; }

struct ClusterState {
  std::vector<NodeState> nodes;
  std::vector<RangeState> ranges;
  // Each range's last order, until it has failed or a report shows its result. They count as done.
  // kAddLearner stays while there is a learner.
  std::vector<Order> running;
  // Owns the ranges' policies. Null: they are not known yet, and ranges are only repaired.
  PolicyMapPtr policies = plain_policies();
  bool balance_paused = false;
  uint64_t seed = 0;  // picks the ranges to look at where a node has many; change it each round
};

// At most one order for a range, the most urgent first.
std::vector<Order> plan(const ClusterState& state);
// The first order of a move that an operator asks for. kUnavailable: ask again. Other errors tell
// why plan() would not finish it.
Result<Order> plan_move(const ClusterState& state, RangeId range, NodeId from, NodeId to);

}  // namespace quorate::range::placement
