#include "range/upkeep/replicator.h"

#include <fmt/format.h>

#include "base/mark.h"
#include "range/store/full_stores.h"

namespace quorate::range {

struct Replicator::Standing {
  size_t voters = 0, usable = 0, wanted = 0;
  NodeId gone;  // a voter that never comes back, as far as anybody can tell
  std::string gone_why;
  bool gone_is_damaged = false;  // its node lives, and can take another replica when it has left
  std::optional<ReplicaDescriptor> learner;
  std::string learner_gone_why;
};

Replicator::Replicator(Cluster& cluster, Store& store, Retirement& retirement,
                       MemberChanges& changes, Options options)
    : cluster_(cluster),
      store_(store),
      retirement_(retirement),
      changes_(changes),
      options_(options) {}

Replicator::Standing Replicator::look(const Replica& replica) const {
  Standing out;
  const RangeDescriptor& descriptor = replica.descriptor();
  for (const ReplicaDescriptor& r : descriptor.replicas) {
    if (r.role == ReplicaRole::kNonVoter) continue;
    const bool damaged = retirement_.damaged(descriptor.id, r.replica);
    const NodeInfo* node = cluster_.find(r.node);
    std::string why;
    if (damaged) {
      why = "it is damaged";
    } else if (cluster_.version().removed(r.node)) {
      why = "its node was removed";
    } else if (node != nullptr && node->leaving && r.node != cluster_.self()) {
      why = "its node is being decommissioned";
    } else if (cluster_.displaced(r.node)) {
      why = "another node is at its address";
    } else if (cluster_.silence(r.node) >= options_.replace_after) {
      why = "its node is dead";
    }
    if (r.role == ReplicaRole::kLearner) {
      out.learner = r;
      out.learner_gone_why = why.empty() ? std::string(changes_.learner_trouble(r)) : why;
      continue;
    }
    ++out.voters;
    if (why.empty()) {
      ++out.usable;
    } else if (!out.gone || (out.gone_is_damaged && !damaged)) {
      out.gone = r.node;
      out.gone_why = std::move(why);
      out.gone_is_damaged = damaged;
    }
  }
  const PolicyMapPtr policies = store_.options().planted.has<"policy_undone">()
                                    ? plain_policies()
                                    : options_.placement.policies();
  out.wanted = voters_kept(policies.get(), descriptor.span, out.voters, options_.replicas);
  return out;
}

bool Replicator::has_work(const Replica& replica) const {
  if (replica.conf().joint()) return false;
  const Standing now = look(replica);
  if (now.learner || now.voters > now.wanted) return true;
  return now.usable < now.wanted && (now.gone_is_damaged || choose_node(replica, now.gone));
}

runtime::Task<Status> Replicator::step(RangeId range) {
  const Replica* replica = store_.find(range);
  if (replica->conf().joint()) co_return Status();
  const RangeDescriptor& descriptor = replica->descriptor();
  const Standing now = look(*replica);
  if (now.learner) {
    const NodeId learner = now.learner->node;
    if (!now.learner_gone_why.empty()) {
      MARK("range: a learner makes room for another");
      co_return co_await changes_.remove(range, learner, now.learner_gone_why);
    }
    if (!changes_.caught_up(*replica, *now.learner)) co_return Status();
    const NodeId leaving = now.voters >= now.wanted ? now.gone : NodeId();
    if (!changes_.may_vote(*replica, learner, leaving)) {
      std::string why = "the range cannot take a witness";
      co_return co_await changes_.remove(range, learner, std::move(why));
    }
    MARK_IF(leaving, "range: a replica takes the place of a lost one");
    co_return co_await changes_.promote(range, learner, leaving, now.gone_why);
  }
  if (now.voters > now.wanted) {
    MARK("range: a range has too many replicas");
    if (now.gone) co_return co_await changes_.remove(range, now.gone, now.gone_why);
    // A witness, or the newest: it has taken the fewest steps to be here.
    ReplicaDescriptor newest;
    for (const ReplicaDescriptor& r : descriptor.replicas) {
      if (r.votes() && r.replica != replica->id() &&
          std::pair(r.is_witness(), r.replica) > std::pair(newest.is_witness(), newest.replica))
        newest = r;
    }
    std::string why = "the range has more replicas than it needs";
    co_return co_await changes_.remove(range, newest.node, std::move(why));
  }
  if (now.usable >= now.wanted) co_return Status();
  if (const NodeId node = choose_node(*replica, now.gone)) {
    std::string why = fmt::format("{} of {} voters are usable", now.usable, now.wanted);
    co_return co_await changes_.add(range, node, ReplicaRole::kLearner, std::move(why));
  }
  // No other node: the damaged one's own takes a new replica when the old one has left.
  if (!now.gone_is_damaged || !changes_.quorum_without(descriptor, now.gone)) co_return Status();
  co_return co_await changes_.remove(range, now.gone, now.gone_why);
}

bool Replicator::has_placed_lease(const Replica& replica) const {
  const PolicyMapPtr policies = options_.placement.policies();
  if (policies == nullptr) return true;
  const Policy* policy = policies->at(replica.descriptor().span.start);
  return policy != nullptr && !policy->leases.empty();
}

// The living node with the fewest ranges that has no voter yet. Those that the policy allows go first,
// and witnesses last.
NodeId Replicator::choose_node(const Replica& leader, NodeId leaving) const {
  const RangeDescriptor& descriptor = leader.descriptor();
  NodeId best;
  std::tuple least(true, true, ~uint64_t{0});
  const PolicyMapPtr policies = options_.placement.policies();
  const Policy* policy = policies != nullptr ? policies->at(descriptor.span.start) : nullptr;
  for (const auto& [id, node] : cluster_.nodes()) {
    const ReplicaDescriptor* there = replica_on(descriptor, id);
    if ((there != nullptr && there->votes()) || !changes_.may_vote(leader, id, leaving) ||
        node.draining || node.leaving || !cluster_.alive(id))
      continue;
    if (space_at(cluster_, id) != storage::Space::kPlenty) continue;
    const std::tuple<bool, bool, uint64_t> rank(
        policy != nullptr && !policy->allows(tiers_of(node.locality)), node.witness, node.ranges);
    if (rank >= least) continue;
    best = id;
    least = rank;
  }
  return best;
}

}  // namespace quorate::range
