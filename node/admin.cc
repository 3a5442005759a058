#include "node/admin.h"

#include <fmt/format.h>

#include "base/proto.h"

namespace quorate::node {
namespace {

using Statuses = std::vector<range::RangeStatus>;

constexpr auto kCatchUpTime = std::chrono::milliseconds(200);
constexpr auto kLeaseMoveTime = std::chrono::seconds(5);

AdminReply finished(std::string text) { return {std::move(text), false}; }
AdminReply pending(std::string text) { return {std::move(text), true}; }

std::string status_table(const range::Cluster& cluster, const std::vector<sql::VersionRow>& nodes) {
  TextTable rows = {{"node", "rpc", "sql", "state", "release", "ranges", "leases", "disk"}};
  for (const sql::VersionRow& n : nodes) {
    const range::NodeInfo* info = cluster.find(NodeId(n.node_id));
    if (info == nullptr || !n.alive) {
      rows.push_back({std::to_string(n.node_id), n.address, "", "down"});
      continue;
    }
    const char* state = info->leaving    ? "decommissioning"
                        : info->draining ? "draining"
                        : info->witness  ? "witness"
                                         : "live";
    rows.push_back({std::to_string(n.node_id), n.address, info->sql_address, state, n.release,
                    std::to_string(info->ranges), std::to_string(info->leases),
                    std::string(range::space_name(range::space_at(cluster, info->id)))});
  }
  return aligned(rows);
}

std::string version_table(const std::vector<sql::VersionRow>& nodes) {
  TextTable rows = {{"node", "rpc", "state", "release", "versions"}};
  for (const sql::VersionRow& n : nodes) {
    rows.push_back({std::to_string(n.node_id), n.address, n.alive ? "live" : "down", n.release,
                    n.newest == 0 ? "unknown" : fmt::format("{} to {}", n.oldest, n.newest)});
  }
  return aligned(rows);
}

// What the leaseholders say, if their ranges cover all keys.
Result<Statuses> leaseholders(Statuses all) {
  std::map<Bytes, const range::RangeStatus*> by_start;
  for (const range::RangeStatus& s : all) {
    const range::RangeStatus*& best = by_start[s.descriptor.span.start];
    if (best == nullptr || std::pair(s.leads, s.term) > std::pair(best->leads, best->term))
      best = &s;
  }
  Statuses out;
  Bytes key;
  do {
    const auto found = by_start.find(key);
    if (found == by_start.end())
      return unavailable("no live node has the range at key " + escape_bytes(key));
    const range::RangeStatus& s = *found->second;
    if (!s.leads)
      return unavailable(fmt::format("range {} has no leaseholder", s.descriptor.id.value));
    out.push_back(s);
    key = s.descriptor.span.end;
  } while (!key.empty());
  return out;
}

// Empty if each range has its voters, which have `later` applied what it had committed.
std::string first_lagging(const Statuses& leaders, const Statuses& later, const KvNode& node,
                          size_t live_nodes) {
  std::map<std::pair<RangeId, NodeId>, LogIndex> applied;
  for (const range::RangeStatus& s : later) applied[{s.descriptor.id, s.node}] = s.applied;
  for (const range::RangeStatus& s : leaders) {
    const range::RangeDescriptor& d = s.descriptor;
    const size_t wanted = std::min(node.voters_needed(d), live_nodes);
    if (d.voters() < wanted)
      return fmt::format("range {} has {} of {} replicas", d.id.value, d.voters(), wanted);
    for (const range::ReplicaDescriptor& r : d.replicas) {
      const LogIndex index = applied[{d.id, r.node}];
      if (!r.is_learner() && index >= s.commit) continue;
      return fmt::format("the replica of range {} on node {} {}", d.id.value, r.node.value,
                         index ? "is catching up" : "does not answer");
    }
  }
  return {};
}

}  // namespace

std::string aligned(const TextTable& rows) {
  std::vector<size_t> widths(rows[0].size());
  for (const auto& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string out;
  for (const auto& row : rows) {
    for (size_t i = 0; i + 1 < row.size(); ++i) out += fmt::format("{:{}}  ", row[i], widths[i]);
    out += row.back() + "\n";
  }
  out.pop_back();
  return out;
}

runtime::Task<Result<Bytes>> Admin::serve(AdminRequest asked) {
  CO_ASSIGN_OR_RETURN(AdminReply reply, co_await run(asked));
  co_return proto::encode(reply);
}

runtime::Task<Result<AdminReply>> Admin::run(AdminRequest request) {
  switch (request.command) {
    case AdminCommand::kStatus:
      return status();
    case AdminCommand::kWait:
      return wait();
    case AdminCommand::kRemove:
      return remove(request.node);
    case AdminCommand::kDecommission:
      return decommission();
    case AdminCommand::kVersion:
    case AdminCommand::kHold:
    case AdminCommand::kFinalize:
      return version(request.command);
    default:
      return place(std::move(request));
  }
}

// From gossip alone, so that it answers without a quorum.
runtime::Task<Result<AdminReply>> Admin::status() {
  std::map<NodeId, range::NodeInfo> nodes = node_.cluster().nodes();
  for (const range::Identity::Home& home : node_.cluster().identity().homes) {
    if (!nodes.contains(home.node)) nodes[home.node].address = home.address;
  }
  co_return finished(status_table(node_.cluster(), view_.version_rows(nodes, false)));
}

runtime::Task<Result<AdminReply>> Admin::version(AdminCommand command) {
  range::ClusterVersion& versions = node_.cluster_version();
  if (command == AdminCommand::kHold) CO_RETURN_IF_ERROR(co_await versions.hold());
  if (command == AdminCommand::kFinalize) CO_RETURN_IF_ERROR(co_await versions.finalize());
  CO_ASSIGN_OR_RETURN(range::ClusterVersion::Report now, co_await versions.report());
  std::string text = fmt::format("cluster version {}", version_number(now.active));
  if (now.held) text += " (held)";
  if (now.promised > now.active)
    text += fmt::format(" (finalizing {})", version_number(now.promised));
  co_return finished(text + "\n" + version_table(view_.version_rows(now.nodes, now.held)));
}

// Other nodes that live and are not being decommissioned.
size_t Admin::staying_nodes() const {
  const range::Cluster& cluster = node_.cluster();
  size_t count = 0;
  for (const auto& [id, info] : cluster.nodes())
    count += id != node_.id() && cluster.is_up(id) && !info.leaving;
  return count;
}

runtime::Task<Result<AdminReply>> Admin::wait() {
  Statuses all = co_await view_.statuses();
  const Result<Statuses> leaders = leaseholders(std::move(all));
  if (!leaders.ok()) co_return pending(leaders.status().message());
  CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*node_.env().executor, kCatchUpTime));
  const Statuses later = co_await view_.statuses();
  std::string lagging = first_lagging(*leaders, later, node_, staying_nodes() + 1);
  if (!lagging.empty()) co_return pending(std::move(lagging));
  co_return finished(fmt::format("all replicas of {} ranges are up to date", leaders->size()));
}

runtime::Task<Result<AdminReply>> Admin::remove(NodeId id) {
  const range::Cluster& cluster = node_.cluster();
  CO_ASSIGN_OR_RETURN(range::ClusterVersion::Report now, co_await node_.cluster_version().report());
  Statuses all = co_await view_.statuses();
  if (cluster.is_up(id)) {
    co_return failed_precondition(fmt::format("node {} is live", id.value))
        .with_hint("Use `quorate node decommission`, which moves its replicas away first.");
  }
  // A removal is final, so no range may depend on the node's return.
  const std::string context = fmt::format("node {} may still be needed", id.value);
  const Result<Statuses> leaders = leaseholders(std::move(all));
  if (!leaders.ok())
    co_return pending(context + ": " + leaders.status().message() +
                      "; if that lasts, see `quorate cluster recover`");
  bool known = now.nodes.contains(id) || cluster.version().removed(id);
  for (const range::RangeStatus& s : *leaders) {
    known |= s.descriptor.find(StoreId(id.value)) != nullptr;
    if (!cluster.has_quorum(s.descriptor, id))
      co_return pending(fmt::format("{}: range {} has no quorum", context, s.descriptor.id.value));
  }
  if (!known) co_return not_found(fmt::format("node {} does not exist", id.value));
  CO_RETURN_IF_ERROR(co_await node_.cluster_version().remove(id));
  co_return finished(fmt::format("node {} removed", id.value));
}

runtime::Task<Result<AdminReply>> Admin::decommission() {
  range::NodeInfo& self = node_.cluster().mutable_self();
  const size_t wanted = node_.options().upkeep.replicas;
  if (staying_nodes() < wanted) {
    std::string why =
        fmt::format("each range needs {} replicas, but only {} live nodes would remain", wanted,
                    staying_nodes());
    // Once it has begun it goes on, and the other node may only be restarting.
    if (self.leaving) co_return pending(std::move(why));
    co_return failed_precondition(std::move(why)).with_hint("Add a node first.");
  }
  self.leaving = true;
  // The allocator or the new leaseholders replace the replicas.
  const runtime::Instant deadline = node_.env().executor->now() + kLeaseMoveTime;
  Status moved = co_await node_.drain(deadline);
  if (!moved.ok()) co_return pending(moved.message());
  Statuses all = co_await view_.statuses();
  const Result<Statuses> leaders = leaseholders(std::move(all));
  if (!leaders.ok()) co_return pending(leaders.status().message());
  // A replica is deleted only when its range has finished the change.
  std::set<RangeId> left;
  for (const auto& [id, replica] : node_.store().replicas()) left.insert(id);
  for (const range::RangeStatus& s : *leaders) {
    if (s.descriptor.find(StoreId(self.id.value)) != nullptr) left.insert(s.descriptor.id);
  }
  if (!left.empty()) co_return pending(fmt::format("replicas left to move: {}", left.size()));
  CO_RETURN_IF_ERROR(co_await leave());
  co_return finished(fmt::format("node {} decommissioned", self.id.value));
}

}  // namespace quorate::node
