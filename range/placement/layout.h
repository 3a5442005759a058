// Where replicas and leases will be when the running orders and this round's are done.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <deque>
#include <span>

#include "range/placement/plan.h"

namespace quorate::range::placement {

struct Node;
struct Range;

// The whole cluster, or a locality in it: a region, a zone, a host.
struct Domain {
  std::string_view name;
  std::vector<Node*> nodes;  // those that stay
  size_t open_parts = 0;     // localities and nodes directly in it that take replicas
};

struct Node {
  bool live() const { return status == NodeStatus::kLive || status == NodeStatus::kReturned; }
  bool stays() const { return status != NodeStatus::kDead && !leaving; }
  bool full() const;
  bool takes_replica(uint64_t bytes) const;

  NodeId id;
  size_t index = 0;  // in Layout::nodes()
  NodeStatus status = NodeStatus::kDead;
  bool leaving = false, closed = false, witness = false;
  double cores = 1, disk_bytes = 1;
  absl::InlinedVector<Domain*, 4> domains;  // the whole cluster first
  bool open = false;                        // it took replicas when the round began

  Load load;
  double used_bytes = 0;  // of its disk
  double weight = 0;      // the sum of its voters' Range::weight
  size_t leases = 0;
  bool in_motion = false;             // one of its ranges has an order, or rests after one
  double sending = 0, receiving = 0;  // snapshots
  std::vector<Range*> movable;        // filled by balance
};

// Why a voter should leave, the least urgent first.
enum class Trouble : uint8_t { kNone, kFull, kLeaving, kLost };

struct Voter {
  bool live() const { return !failed && node->live(); }
  Trouble trouble() const;
  std::string describe_trouble() const;

  Node* node;
  bool failed;
};

struct NonVoter : Voter {
  bool caught_up;
};

// What a policy says of a node.
struct Standing {
  bool allowed = true;
  uint16_t preferences = 0;      // Policy::preferences()
  size_t failure_domain = 0;     // 0: one of its own
  uint16_t read_localities = 0;  // Policy::read_localities()
};

struct Range {
  Standing standing(const Node& node) const {
    return node.index < standings.size() ? standings[node.index] : Standing();
  }
  const Voter* find(const Node* node) const;
  size_t live_voters() const;
  size_t witnesses() const;
  const NonVoter* find_non_voter(const Node* node) const;
  // A range that has lost its quorum sends no report that says so.
  bool is_led() const {
    return lease != nullptr && lease->live() && live_voters() * 2 > voters.size();
  }
  // None is restarting or draining, which would look like imbalance.
  bool has_steady_nodes() const;
  bool can_change() const { return !changing && is_led(); }
  // A voter, in place of that on `from`, if that is set.
  bool can_add(const Node& node, const Node* from) const;
  bool has_room_for_witness(const Node* from) const;
  bool can_lead(const Voter& voter) const;  // in place of the leaseholder

  const RangeState* state;
  absl::InlinedVector<Voter, 3> voters;
  std::vector<NonVoter> non_voters;  // the newest last
  Node* lease = nullptr;
  Node* gateway = nullptr;
  Node* home = nullptr;
  double weight = 0;         // its bytes, but at least 16 MiB: an empty replica costs something too
  bool changing = false;     // it has an order or a learner
  bool knows_policy = true;  // false also while it has several
  std::span<const Standing> standings;  // by Node::index; empty without a policy
};

struct Move {
  // Whether live voters are a majority afterwards, and witnesses are none.
  bool keeps_quorum() const;

  Range* range = nullptr;
  Node* from = nullptr;   // its voter leaves
  Node* to = nullptr;     // gets a voter
  Node* lease = nullptr;  // gets the lease. Set whenever `from` has it
};

// `to` replaces `from`, if that is set. It takes the lease if asked to, or if `from` has it.
Move replace(Range& range, Node* from, Node* to, bool with_lease = false);

class Layout {
 public:
  // A learner that has no running order of its own to wait for.
  struct Learner {
    Range* range;
    Voter replica;
    bool caught_up;
    const Order* added_by;  // null after a change of allocator
  };

  explicit Layout(const ClusterState& state);
  Layout(const Layout&) = delete;

  std::deque<Node>& nodes() { return nodes_; }
  std::vector<Range>& ranges() { return ranges_; }
  const Domain& cluster() const { return domains_.front(); }
  const std::vector<Learner>& learners() const { return learners_; }

  // Counts a move as done.
  void apply(const Move& move);
  // Gives the first order of a move, and counts the move as done.
  void start(const Move& move, std::string reason);
  void order(Order::Kind kind, const Move& move, std::string reason);
  void split_at(Range& range, Bytes key, std::string reason);
  void add_non_voter(Range& range, Node& to, std::string reason);
  // Call after repair, which must not wait for them.
  void count_snapshots_of_non_voters();
  // Call when all moves under way are counted.
  void find_open_nodes();
  std::vector<Order> take_orders() { return std::move(orders_); }

 private:
  void add_nodes(const std::vector<NodeState>& nodes);
  void add_range(const RangeState& state, const Order* running);
  void count_running(Range& range, const Order& order);
  Node* node(NodeId id);

  std::deque<Node> nodes_;
  absl::flat_hash_map<NodeId, Node*> by_id_;
  std::deque<Domain> domains_;
  std::vector<Range> ranges_;
  absl::flat_hash_map<const Policy*, std::vector<Standing>> standings_;
  std::vector<Learner> learners_;
  std::vector<Order> orders_;
};

}  // namespace quorate::range::placement
