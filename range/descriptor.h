// A range: a contiguous span of keys, replicated by a Raft group of its own. The range's own
// descriptor (in its Raft state) is the truth; the directory and every cache are copies, and the
// higher generation wins (safety: descriptor-truth).
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/span.h"

namespace quorate::range {

enum class ReplicaRole : uint8_t {
  kVoter = 1,
  kLearner = 2,
  kVoterIncoming = 3,
  kVoterOutgoing = 4,
  kWitness = 5,  // votes and keeps the log, but no rows (range/store/witness.h)
  kNonVoter = 6  // a read replica: a learner to Raft, for good
};

struct ReplicaDescriptor {
  NodeId node;
  StoreId store;
  ReplicaId replica;
  ReplicaRole role = ReplicaRole::kVoter;
  bool votes() const { return role != ReplicaRole::kLearner && role != ReplicaRole::kNonVoter; }
  bool is_learner() const { return role == ReplicaRole::kLearner; }
  bool is_witness() const { return role == ReplicaRole::kWitness; }
  bool may_hold_lease() const { return role == ReplicaRole::kVoter; }
  template <class A>
  void serialize(A& a) {
    a(node, store, replica, role);
  }
  friend bool operator==(const ReplicaDescriptor&, const ReplicaDescriptor&) = default;
};

struct RangeDescriptor {
  RangeId id;
  KeySpan span;
  uint64_t generation = 0;  // raised by every split, step of a merge and change of replicas
  std::vector<ReplicaDescriptor> replicas;
  ReplicaId next_replica{1};  // ids are never given twice

  const ReplicaDescriptor* find(StoreId store) const {
    for (const auto& r : replicas)
      if (r.store == store) return &r;
    return nullptr;
  }
  size_t voters() const { return std::ranges::count_if(replicas, &ReplicaDescriptor::votes); }
  size_t witnesses() const {
    return std::ranges::count_if(replicas, &ReplicaDescriptor::is_witness);
  }
  bool has_learner() const { return std::ranges::any_of(replicas, &ReplicaDescriptor::is_learner); }
  // Proves that `other` was absorbed: a range keeps its start, and a key's generations only rise.
  bool outdates(const RangeDescriptor& other) const {
    return id != other.id && generation > other.generation && span.contains(other.span.start);
  }
  std::string to_string() const;
  // The nodes of the replicas, for people to read: "1, 2, 3 (witness)".
  std::string nodes_text() const;
  template <class A>
  void serialize(A& a) {
    a(id, span, generation, replicas, next_replica);
  }
  friend bool operator==(const RangeDescriptor&, const RangeDescriptor&) = default;
};

}  // namespace quorate::range
