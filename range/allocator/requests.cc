// What operators ask of the allocator.
#include <fmt/format.h>

#include "range/allocator/tenure.h"

namespace quorate::range {
namespace {

constexpr char kNoPolicies[] = "the allocator has not read the catalog yet";

// Of a state in which plan() has nothing to begin.
std::string first_unfinished(const placement::ClusterState& state) {
  for (const placement::NodeState& node : state.nodes) {
    if (node.status == placement::NodeStatus::kDown)
      return fmt::format("node {} is down", node.id.value);
    if (node.leaving) return fmt::format("node {} is being decommissioned", node.id.value);
  }
  if (state.policies == nullptr) return kNoPolicies;
  if (!state.running.empty()) return "replicas or leases are moving";
  const auto is_copying = [](const placement::ReplicaState& replica) {
    return replica.is_learner() || replica.role == placement::ReplicaState::Role::kNonVoter;
  };
  for (const placement::RangeState& range : state.ranges) {
    if (range.changing || std::ranges::any_of(range.replicas, is_copying))
      return "replicas or leases are moving";
  }
  return {};
}

// No range gives up a replica, so the decommission would never end.
Status check_nodes_left(const PolicyMapPtr& policies, size_t staying) {
  if (policies == nullptr) return unavailable(kNoPolicies);
  const Policy* widest = policies->of_system();
  if (widest == nullptr || staying >= widest->replicas) return Status();
  return failed_precondition(
             fmt::format("a tablespace needs {} replicas, but only {} live nodes would remain",
                         widest->replicas, staying))
      .with_hint("Add a node first, or lower the tablespace's replicas.");
}

// As it will be when all waits are over.
void end_rests(placement::ClusterState& state) {
  for (placement::NodeState& node : state.nodes) node.status = placement::NodeStatus::kLive;
  for (placement::RangeState& range : state.ranges) {
    range.since_move = placement::kRangeRest;
    range.failed_targets.clear();
  }
}

}  // namespace

runtime::Task<Result<Bytes>> Allocator::on_request(Bytes encoded) {
  AllocatorRequest request;
  CO_RETURN_IF_ERROR(proto::decode(encoded, request));
  follow_lease();
  const TenurePtr tenure = tenure_;
  if (tenure == nullptr || !tenure->intent_read) co_return unavailable("the allocator is moving");
  if (request.command == AllocatorCommand::kLook || request.command == AllocatorCommand::kAwait) {
    // The last allocator may have written it since this one began.
    Result<PlacementIntent> intent = co_await read_intent(&system_);
    if (!intent.ok()) co_return unavailable(intent.status().message());
    tenure->learn(std::move(*intent), executor_.now());
  }
  AllocatorAnswer answer;
  if (request.command == AllocatorCommand::kLook) {
    answer.pending = co_await find_pending(tenure, request.nodes);
  } else if (request.command == AllocatorCommand::kAwait) {
    CO_ASSIGN_OR_RETURN(answer.pending, find_undecommissioned(*tenure, request.nodes));
  } else if (request.command == AllocatorCommand::kHold) {
    tenure->ranges.hold(request.range, executor_.now());
  } else if (request.command == AllocatorCommand::kMove) {
    CO_RETURN_IF_ERROR(start_move(tenure, request));
  } else {
    CO_RETURN_IF_ERROR(co_await change_intent(tenure, request));
  }
  answer.paused = tenure->intent.paused;
  answer.snapshot_rate = tenure->intent.snapshot_rate;
  answer.leaving = tenure->intent.leaving;
  std::erase_if(answer.leaving, [this](NodeId n) { return cluster_.version().removed(n); });
  co_return proto::encode(answer);
}

runtime::Task<std::string> Allocator::find_pending(TenurePtr tenure, std::vector<NodeId> live) {
  const auto state = std::make_shared<placement::ClusterState>(state_of(*tenure));
  if (std::string open = first_unfinished(*state); !open.empty()) co_return open;
  for (const placement::NodeState& node : state->nodes) live.push_back(node.id);
  for (const NodeId node : live) {
    const NodeInfo* info = cluster_.newest(node);
    if (info == nullptr || info->capacity == 0 || !tenure->ranges.has_reported(node))
      co_return fmt::format("node {} has not reported yet", node.value);
  }
  if (!tenure->ranges.leaseholders()) co_return "a range has no leaseholder";
  end_rests(*state);
  const std::vector<placement::Order> orders = co_await run_plan(state);
  co_return orders.empty() ? "" : "more moves will follow";
}

Result<std::string> Allocator::find_undecommissioned(const Tenure& tenure,
                                                     const std::vector<NodeId>& nodes) const {
  size_t replicas = 0;
  NodeId member;
  for (const NodeId node : nodes) {
    if (cluster_.version().removed(node)) continue;
    if (!tenure.intent.leaves(node))
      return failed_precondition(fmt::format("node {} was recommissioned", node.value));
    member = node;
    replicas += tenure.ranges.ranges_on(node);
  }
  if (!member) return std::string();
  const std::optional<std::set<NodeId>> leaseholders = tenure.ranges.leaseholders();
  const std::string remedy = "; if that lasts, see `quorate cluster recover`";
  if (!leaseholders) return "a range has no leaseholder" + remedy;
  for (const NodeId node : *leaseholders)
    if (!cluster_.alive(node))
      return fmt::format("a range waits for node {}, which is down{}", node.value, remedy);
  if (replicas > 0) return fmt::format("replicas left to move: {}", replicas);
  return fmt::format("node {} is about to leave", member.value);
}

Status Allocator::start_move(const TenurePtr& tenure, const AllocatorRequest& request) {
  if (request.nodes.size() != 2) return invalid_argument("a move names two nodes");
  ASSIGN_OR_RETURN(
      placement::Order order,
      placement::plan_move(state_of(*tenure), request.range, request.nodes[0], request.nodes[1]));
  tenure->ranges.hold(request.range, executor_.now());
  give(tenure, std::move(order));
  return Status();
}

runtime::Task<Status> Allocator::change_intent(TenurePtr tenure, AllocatorRequest request) {
  CO_ASSIGN_OR_RETURN(PlacementIntent intent, co_await read_intent(&system_));
  tenure->learn(intent, executor_.now());
  std::set<NodeId> leaving(intent.leaving.begin(), intent.leaving.end());
  if (request.command == AllocatorCommand::kDecommission) {
    CO_RETURN_IF_ERROR(check_decommission(intent, *tenure, request.nodes));
    leaving.insert(request.nodes.begin(), request.nodes.end());
  } else if (request.command == AllocatorCommand::kRecommission) {
    CO_RETURN_IF_ERROR(check_recommission(*tenure, request.nodes));
    for (const NodeId node : request.nodes) leaving.erase(node);
  } else if (request.command == AllocatorCommand::kSetRate) {
    intent.snapshot_rate = request.snapshot_rate;
  } else {
    intent.paused = request.command == AllocatorCommand::kPause;
  }
  std::erase_if(leaving, [this](NodeId node) { return cluster_.version().removed(node); });
  intent.leaving.assign(leaving.begin(), leaving.end());
  const Status written = co_await write_intent(&system_, intent);
  CO_ASSIGN_OR_RETURN(intent, co_await read_intent(&system_));
  tenure->learn(std::move(intent), executor_.now());
  plan_soon(*tenure);
  // A successor may have read the row before this write. The caller asks it too.
  follow_lease();
  if (tenure != tenure_) co_return unavailable("the allocator is moving");
  co_return written.ok() ? written : unavailable(written.message());
}

Status Allocator::check_decommission(const PlacementIntent& intent, const Tenure& tenure,
                                     const std::vector<NodeId>& nodes) const {
  const std::vector<Identity::Home>& homes = cluster_.identity().homes;
  for (const NodeId node : nodes) {
    if (cluster_.find(node) == nullptr && !cluster_.version().removed(node) &&
        std::ranges::count(homes, node, &Identity::Home::node) == 0 &&
        tenure.ranges.ranges_on(node) == 0)
      return not_found(fmt::format("node {} does not exist", node.value));
  }
  size_t with_rows = 0, witnesses = 0;
  for (const auto& [id, node] : cluster_.nodes()) {
    (node.witness ? witnesses : with_rows) +=
        tenure.nodes.status(id) <= placement::NodeStatus::kReturned && !node.leaving &&
        !intent.leaves(id) && std::ranges::count(nodes, id) == 0;
  }
  const size_t staying = placement::voters_possible(with_rows, witnesses);
  if (staying >= options_.replicas) return check_nodes_left(options_.placement.policies(), staying);
  if (staying < with_rows + witnesses) {
    return failed_precondition(
               fmt::format("each range needs {} replicas, and most of them must hold rows",
                           options_.replicas))
        .with_hint("Add a node that is no witness first.");
  }
  return failed_precondition(
             fmt::format("each range needs {} replicas, but only {} live nodes would remain",
                         options_.replicas, staying))
      .with_hint("Add a node first.");
}

// A node without replicas may have been told to leave, also by an earlier allocator.
Status Allocator::check_recommission(const Tenure& tenure, const std::vector<NodeId>& nodes) const {
  for (const NodeId node : nodes) {
    if (cluster_.version().removed(node))
      return failed_precondition(fmt::format("node {} was removed", node.value));
    if (!tenure.intent.leaves(node)) {
      if (cluster_.find(node) != nullptr) continue;
      return not_found(fmt::format("node {} does not exist", node.value));
    }
    if (tenure.ranges.ranges_on(node) > 0) continue;
    if (!tenure.ranges.leaseholders()) return unavailable("a range has no leaseholder");
    return failed_precondition(fmt::format("node {} is empty and about to leave", node.value))
        .with_hint("To add the machine again, start it with an empty data directory.");
  }
  return Status();
}

}  // namespace quorate::range
