#include "sim/checkers/placement.h"

#include <fmt/format.h>

#include "range/allocator/calls.h"
#include "range/keys.h"

namespace quorate::sim {
namespace {

constexpr auto kAllocatorAnswerLimit = std::chrono::seconds(10);

using KeptAnswer = std::optional<Result<range::AllocatorAnswer>>;

runtime::Task<void> keep_answer(node::KvNode* node, range::AllocatorRequest request,
                                std::shared_ptr<KeptAnswer> out) {
  Result<range::AllocatorAnswer> answer = co_await range::ask_allocator(&node->store(), request);
  out->emplace(std::move(answer));
}

}  // namespace

size_t PlacementWatch::voters_least(const range::RangeDescriptor& descriptor) const {
  const size_t usual = cluster_.options().node.upkeep.replicas;
  size_t least = descriptor.voters();
  // The system may give up voters to survive a zone.
  if (descriptor.span.start < range::keys::table_prefix(range::keys::kFirstUserTable))
    return std::min(least, usual);
  for (size_t i = first_policy_.at(descriptor.id); i < policies_.size(); ++i) {
    const range::Policy* policy = policies_[i]->at(descriptor.span.start);
    least = std::min(least, policy != nullptr ? policy->replicas : usual);
  }
  return least;
}

std::string PlacementWatch::look() {
  if (cluster_.policies() != nullptr &&
      (policies_.empty() || policies_.back() != cluster_.policies()))
    policies_.push_back(cluster_.policies());
  for (size_t i = 0; i < cluster_.size(); ++i) {
    node::KvNode* node = cluster_.node(i);
    if (node == nullptr) continue;
    for (const auto& [range, replica] : node->store().replicas()) {
      if (replica->leaseholder() == nullptr) continue;
      if (std::string wrong = look_at(*replica, node->cluster()); !wrong.empty()) return wrong;
    }
  }
  return {};
}

std::string PlacementWatch::look_at(const range::Replica& leader, const range::Cluster& seen_by) {
  const range::RangeDescriptor& now = leader.descriptor();
  if (seen_by.is_witness()) return fmt::format("a witness has the lease of r{}", now.id.value);
  range::RangeDescriptor& before = newest_[now.id];
  if (now.generation < before.generation) return {};
  for (const range::ReplicaDescriptor& r : now.replicas) {
    if (r.votes() && seen_by.version().removed(r.node) && leader.look_at_lease(Timestamp()).held)
      return fmt::format("r{} has a voter on node {}, which has left", now.id.value, r.node.value);
  }
  if (now.generation == before.generation) return {};
  if (now.witnesses() * 2 > now.voters()) return "witnesses are a majority of " + now.to_string();
  for (const range::ReplicaDescriptor& r : now.replicas) {
    if (seen_by.is_witness(r.node) && !r.is_witness() && !r.is_learner())
      return fmt::format("node {} has no rows, but counts in {}", r.node.value, now.to_string());
  }
  if (now.generation == before.generation + 1 && now.voters() < voters_least(before)) {
    for (const range::ReplicaDescriptor& r : before.replicas) {
      if (r.votes() && now.find(r.store) == nullptr && runs(now.id, r))
        return fmt::format("r{} has given up its sound voter on node {}, and has {} left",
                           now.id.value, r.node.value, now.voters());
    }
  }
  before = now;
  first_policy_[now.id] = policies_.size() - 1;
  return {};
}

bool PlacementWatch::runs(RangeId range, const range::ReplicaDescriptor& replica) {
  for (size_t i = 0; i < cluster_.size(); ++i) {
    node::KvNode* node = cluster_.node(i);
    if (node == nullptr || node->id() != replica.node) continue;
    const range::Replica* there = node->store().find(range);
    return there != nullptr && there->started() && there->id() == replica.replica &&
           std::ranges::none_of(node->store().engine().log().damaged(),
                                [&](const auto& damaged) { return damaged.range == range; });
  }
  return false;
}

Result<range::AllocatorAnswer> ask_allocator(SimCluster& cluster, range::AllocatorRequest request) {
  for (size_t i = 0; i < cluster.size(); ++i) {
    if (cluster.node(i) == nullptr) continue;
    const auto answer = std::make_shared<KeptAnswer>();
    cluster.spawn(i, keep_answer(cluster.node(i), std::move(request), answer));
    if (cluster.world().run_until([&] { return answer->has_value(); }, kAllocatorAnswerLimit))
      return std::move(**answer);
    break;
  }
  return unavailable("no node answers");
}

std::string unbalanced(SimCluster& cluster) {
  range::AllocatorRequest look;
  for (size_t i = 0; i < cluster.size(); ++i)
    if (cluster.node(i) != nullptr) look.nodes.push_back(cluster.node(i)->id());
  const Result<range::AllocatorAnswer> answer = ask_allocator(cluster, std::move(look));
  return answer.ok() ? answer->pending : answer.status().message();
}

std::string still_leaving(SimCluster& cluster) {
  const Result<range::AllocatorAnswer> answer = ask_allocator(cluster, {});
  if (!answer.ok()) return answer.status().message();
  if (!answer->leaving.empty()) return fmt::format("node {} stays", answer->leaving[0].value);
  for (size_t i = 0; i < cluster.size(); ++i) {
    if (cluster.node(i) == nullptr) return cluster.host(i) + " is not up";
    for (size_t k = 0; k < cluster.size(); ++k) {
      node::KvNode* other = cluster.node(k);
      if (other != nullptr && other->cluster().version().removed(cluster.node(i)->id()))
        return cluster.host(i) + " was removed and still runs";
    }
  }
  return {};
}

std::string crowded_range(SimCluster& cluster) {
  std::map<NodeId, std::string> zones;
  std::set<std::string> all;
  for (size_t i = 0; i < cluster.size(); ++i) {
    if (node::KvNode* node = cluster.node(i))
      all.insert(zones[node->id()] = node->options().upkeep.placement.locality);
  }
  for (size_t i = 0; i < cluster.size(); ++i) {
    if (cluster.node(i) == nullptr) continue;
    for (const auto& [range, replica] : cluster.node(i)->store().replicas()) {
      if (replica->leaseholder() == nullptr) continue;
      const range::Policy* policy = cluster.policies()->at(replica->descriptor().span.start);
      if (policy != nullptr && !policy->nodes.empty()) continue;
      std::set<std::string> used;
      for (const range::ReplicaDescriptor& r : replica->descriptor().replicas)
        if (r.votes()) used.insert(zones[r.node]);
      if (used.size() < std::min(all.size(), replica->descriptor().voters()))
        return fmt::format("r{} is in {} of {} zones", range.value, used.size(), all.size());
    }
  }
  return {};
}

}  // namespace quorate::sim
