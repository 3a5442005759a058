// Changes the replicas of a range that this store leads, one membership change at a time. Who
// decides is another's job: the allocator (orders.h) or this node (replicator.h).
//
//   add a learner ──► snapshot, log ──► it votes, and in the same joint change another voter leaves
//
// Each change is a log line with its reason.
#pragma once

#include "range/store/store.h"
#include "range/upkeep/retirement.h"

namespace quorate::range {

const ReplicaDescriptor* replica_on(const RangeDescriptor& descriptor, NodeId node);

class MemberChanges {
 public:
  MemberChanges(Store& store, Retirement& retirement)
      : store_(store), cluster_(store.cluster()), retirement_(retirement) {}

  // Whether the learner may vote.
  bool caught_up(const Replica& leader, const ReplicaDescriptor& learner) const;
  // Why the learner should make room for another; empty: it stays.
  std::string_view learner_trouble(const ReplicaDescriptor& learner) const;
  // Whether the voter could serve at once.
  bool takes_lease(const Replica& leader, const ReplicaDescriptor& voter) const;
  // Whether the voters that stay are enough by themselves now.
  bool quorum_without(const RangeDescriptor& descriptor, NodeId left_out) const;
  // Whether the range keeps enough voters with rows if `node` votes in place of `leaving`, which may
  // be none (safety: witness-minority).
  bool may_vote(const Replica& leader, NodeId node, NodeId leaving) const;
  // With the learner as a voter or a witness.
  RangeDescriptor promoted(RangeDescriptor descriptor, NodeId learner) const;

  // A learner or a non-voter. A non-voter on that node becomes the learner.
  runtime::Task<Status> add(RangeId range, NodeId node, ReplicaRole role, std::string why);
  // `leaving` may be none, or this node: then the learner gets the lease.
  runtime::Task<Status> promote(RangeId range, NodeId learner, NodeId leaving, std::string why);
  runtime::Task<Status> remove(RangeId range, NodeId leaving, std::string why);
  runtime::Task<Status> transfer_lease(RangeId range, NodeId to, std::string why);
  // Gives the lease to the voter that is the furthest; `full`: since the store here is, to one that
  // has room and holds nearly everything, if any.
  runtime::Task<Status> hand_over(RangeId range, bool full);

 private:
  Store& store_;
  Cluster& cluster_;
  Retirement& retirement_;
};

}  // namespace quorate::range
