#include "range/upkeep/member_changes.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/mark.h"
#include "range/store/full_stores.h"
#include "range/store/witness.h"

namespace quorate::range {
namespace {

// A learner that is not heard of for so long makes room for another.
constexpr auto kLearnerPatience = std::chrono::seconds(30);

}  // namespace

const ReplicaDescriptor* replica_on(const RangeDescriptor& descriptor, NodeId node) {
  // One store a node: they bear the same number.
  return descriptor.find(StoreId(node.value));
}

// One that has not, or whose store promises nothing, would leave the range without a quorum.
bool MemberChanges::caught_up(const Replica& leader, const ReplicaDescriptor& learner) const {
  const raft::Raft& core = leader.group().core();
  auto progress = core.progress().find(learner.replica);
  if (progress == core.progress().end()) return false;
  const raft::Progress& pr = progress->second;
  return pr.state == raft::Progress::State::kReplicate && pr.match && pr.accepted_epoch &&
         pr.match.value + kCaughtUpEntries >= core.log().committed().value &&
         cluster_.alive(learner.node) &&
         store_.liveness().supported_until(learner.store) > store_.clock().peek();
}

std::string_view MemberChanges::learner_trouble(const ReplicaDescriptor& learner) const {
  if (cluster_.silence(learner.node) >= kLearnerPatience) return "its node is not responding";
  if (space_at(cluster_, learner.node) != storage::Space::kPlenty) return "its store is full";
  return {};
}

bool MemberChanges::takes_lease(const Replica& leader, const ReplicaDescriptor& voter) const {
  const raft::Raft& core = leader.group().core();
  const auto progress = core.progress().find(voter.replica);
  if (progress == core.progress().end()) return false;
  const raft::Progress& pr = progress->second;
  // However few entries it lacks: writes would wait for its snapshot.
  if (pr.state == raft::Progress::State::kSnapshot || pr.next < core.log().first_index())
    return false;
  return voter.may_hold_lease() && voter.node != cluster_.self() && cluster_.is_up(voter.node) &&
         space_at(cluster_, voter.node) == storage::Space::kPlenty &&
         pr.match.value + kCaughtUpEntries >= core.log().committed().value;
}

bool MemberChanges::quorum_without(const RangeDescriptor& descriptor, NodeId left_out) const {
  size_t voters = 0, living = 0, witnesses = 0;
  for (const ReplicaDescriptor& r : descriptor.replicas) {
    if (!r.votes() || r.node == left_out) continue;
    witnesses += r.is_witness();
    ++voters;
    const bool lives = r.store == store_.options().id ||
                       store_.liveness().supported_until(r.store) > store_.clock().peek();
    if (lives && !retirement_.damaged(descriptor.id, r.replica)) ++living;
  }
  return living * 2 > voters && witnesses * 2 <= voters;
}

bool MemberChanges::may_vote(const Replica& leader, NodeId node, NodeId leaving) const {
  if (!cluster_.is_witness(node)) return true;
  RangeDescriptor rest = leader.descriptor();
  std::erase_if(rest.replicas, [&](const ReplicaDescriptor& r) { return r.node == leaving; });
  // A new witness lacks the entries that an old one keeps for a replica that is behind.
  return leaving != cluster_.self() && (rest.witnesses() + 1) * 2 <= rest.voters() &&
         has_second_copy(leader, cluster_, leaving);
}

RangeDescriptor MemberChanges::promoted(RangeDescriptor descriptor, NodeId learner) const {
  std::ranges::find(descriptor.replicas, learner, &ReplicaDescriptor::node)->role =
      cluster_.is_witness(learner) ? ReplicaRole::kWitness : ReplicaRole::kVoter;
  return descriptor;
}

runtime::Task<Status> MemberChanges::add(RangeId range, NodeId node, ReplicaRole role,
                                         std::string why) {
  Replica* replica = store_.find(range);
  RangeDescriptor after = replica->descriptor();
  const ReplicaDescriptor* non_voter = replica_on(replica->descriptor(), node);
  MARK_IF(role == ReplicaRole::kNonVoter, "range: a read replica is added");
  const ReplicaId added = non_voter != nullptr ? non_voter->replica : after.next_replica;
  if (non_voter != nullptr) {
    MARK("range: a read replica is to vote");
    std::erase(after.replicas, *non_voter);
  } else {
    after.next_replica = added.next();
  }
  after.replicas.push_back({node, StoreId(node.value), added, role});
  ++after.generation;
  raft::ConfChange change;
  change.steps.push_back({raft::ConfChangeOp::kAddLearner, added, StoreId(node.value)});
  CO_RETURN_IF_ERROR(co_await replica->change_replicas(std::move(change), after));
  store_.env().log.info("r{}: adding replica {} on n{}: {}", range.value, added.value, node.value,
                        why);
  co_return Status();
}

runtime::Task<Status> MemberChanges::promote(RangeId range, NodeId learner, NodeId leaving,
                                             std::string why) {
  Replica* replica = store_.find(range);
  RangeDescriptor after = promoted(replica->descriptor(), learner);
  const ReplicaDescriptor joining = *replica_on(after, learner);
  ++after.generation;
  raft::ConfChange change;
  change.steps.push_back({raft::ConfChangeOp::kAddVoter, joining.replica, joining.store});
  const ReplicaDescriptor left = leaving ? *replica_on(after, leaving) : ReplicaDescriptor();
  if (leaving) {
    change.steps.push_back({raft::ConfChangeOp::kRemove, left.replica, left.store});
    std::erase(after.replicas, left);
  }
  CO_RETURN_IF_ERROR(co_await replica->change_replicas(std::move(change), after));
  const Logger& log = store_.env().log;
  log.info("r{}: promoting replica {} on n{} to voter", range.value, joining.replica.value,
           learner.value);
  if (!leaving) co_return Status();
  log.info("r{}: removing replica {} on n{}: {}", range.value, left.replica.value, leaving.value,
           why);
  if (leaving != cluster_.self()) {
    co_await retirement_.tell(leaving, std::move(after));
    co_return Status();
  }
  MARK("range: a leaseholder replaces its own replica");
  // If this fails, upkeep finds another taker.
  const Status passed = co_await transfer_lease(range, learner, "it takes this replica's place");
  if (!passed.ok()) log.info("r{}: {}", range.value, passed.message());
  co_return Status();
}

runtime::Task<Status> MemberChanges::remove(RangeId range, NodeId leaving, std::string why) {
  Replica* replica = store_.find(range);
  RangeDescriptor after = replica->descriptor();
  if (leaving == cluster_.self() || !quorum_without(after, leaving)) {
    MARK("range: a replica can't leave without a quorum");
    co_return unavailable(fmt::format("the replica on n{} is needed", leaving.value));
  }
  const ReplicaDescriptor left = *replica_on(after, leaving);
  if (store_.kept_damaged().contains(range) && left.may_hold_lease() && cluster_.alive(leaving) &&
      !retirement_.damaged(range, left.replica)) {
    co_return unavailable(fmt::format("the replica on n{} is needed: rows are damaged on n{}",
                                      leaving.value, cluster_.self().value));
  }
  raft::ConfChange change;
  change.steps.push_back({raft::ConfChangeOp::kRemove, left.replica, left.store});
  std::erase(after.replicas, left);
  ++after.generation;
  CO_RETURN_IF_ERROR(co_await replica->change_replicas(std::move(change), after));
  store_.env().log.info("r{}: removing replica {} on n{}: {}", range.value, left.replica.value,
                        leaving.value, why);
  co_await retirement_.tell(leaving, std::move(after));
  co_return Status();
}

runtime::Task<Status> MemberChanges::transfer_lease(RangeId range, NodeId to, std::string why) {
  Replica* replica = store_.find(range);
  if (replica == nullptr || replica->leaseholder() == nullptr)
    co_return unavailable("not the leaseholder");
  store_.env().log.info("r{}: transferring the lease to n{}: {}", range.value, to.value, why);
  runtime::Task<Status> moved = replica->transfer_lease(to);
  co_return co_await std::move(moved);
}

runtime::Task<Status> MemberChanges::hand_over(RangeId range, bool full) {
  const Replica* replica = store_.find(range);
  const raft::Raft& core = replica->group().core();
  NodeId to;
  LogIndex furthest;
  for (const ReplicaDescriptor& r : replica->descriptor().replicas) {
    auto progress = core.progress().find(r.replica);
    if (r.is_witness() || !core.conf().voters.contains(r.replica) ||
        progress == core.progress().end() || progress->second.match <= furthest ||
        !cluster_.alive(r.node))
      continue;
    if (full && !takes_lease(*replica, r)) continue;
    to = r.node;
    furthest = progress->second.match;
  }
  if (!to) co_return Status();
  MARK_IF(full, "range: a lease leaves a full store");
  std::string why = full ? "the local store is low on space" : "the local replica is being removed";
  co_return co_await transfer_lease(range, to, std::move(why));
}

}  // namespace quorate::range
