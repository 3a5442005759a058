#include "sim/upgrader.h"

#include <fmt/format.h>

namespace quorate::sim {
namespace {

constexpr const char* kVisitorAddress = "visitor:26257";

runtime::Task<void> operator_does(node::KvNode* node, std::string_view what,
                                  runtime::Task<Status> task) {
  Status done = co_await task;
  node->env().log.info("operator: {}: {}", what, done.to_string());
}

}  // namespace

Binary Upgrader::next_binary(runtime::Random random) {
  const auto next = Version(version_number(kOldestVersion) + 1);
  return {random.chance(0.4) ? next : kOldestVersion, next};
}

// Null unless the node serves or waits for a migration.
node::KvNode* Upgrader::open_node(size_t i) {
  if (!cluster_.up(i)) return nullptr;
  node::KvNode& node = cluster_.whole_node(i)->kv();
  return node.started() || !node.migration().ok() ? &node : nullptr;
}

void Upgrader::step() {
  if (finishing_ && done()) return;
  std::vector<size_t> old;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    if (cluster_.binary(i) == old_) old.push_back(i);
  }
  const size_t i = random_.below(cluster_.size());
  if (!finishing_ && random_.chance(0.15)) {
    restart(i, old_);
  } else if (!old.empty() && random_.chance(0.8)) {
    const bool all = next_.oldest > old_.newest && random_.chance(0.5);
    if (!all) old.assign(1, size_t{old[random_.below(old.size())]});
    for (const size_t host : old) restart(host, next_);
  } else if (open_node(i) != nullptr) {
    finalize(i);
  }
  cluster_.world().after(std::chrono::milliseconds(random_.between(200, 2'000)),
                         [this, alive = alive_] {
                           if (*alive) step();
                         });
}

void Upgrader::restart(size_t i, Binary binary) {
  cluster_.world().line(fmt::format("operator: {} gets the binary of version {}", cluster_.host(i),
                                    version_number(binary.newest)));
  cluster_.binary(i) = binary;
  if (!cluster_.up(i)) return;
  cluster_.kill(i, runtime::SimCrash::kProcess);
  cluster_.start(i);
}

void Upgrader::finalize(size_t i) {
  node::KvNode* node = open_node(i);
  if (!finishing_ && random_.chance(0.1))
    return cluster_.spawn(i, operator_does(node, "hold", node->cluster_version().hold()));
  cluster_.spawn(i, remove_visitors(node));
  cluster_.spawn(i, operator_does(node, "finalize", node->cluster_version().finalize()));
  if (random_.chance(0.5)) cluster_.spawn(i, join_as_old(node));
  // A colleague goes back meanwhile.
  if (!finishing_ && random_.chance(0.25)) restart((i + 1) % cluster_.size(), old_);
}

runtime::Task<void> Upgrader::join_as_old(node::KvNode* node) {
  range::NodeInfo visitor;
  visitor.address = kVisitorAddress;
  visitor.versions.oldest = old_.oldest;
  visitor.versions.newest = old_.newest;
  Result<Version> admitted = co_await node->cluster_version().admit(&visitor);
  if (admitted.ok()) visitors_.insert(visitor.id);
}

runtime::Task<void> Upgrader::remove_visitors(node::KvNode* node) {
  auto report = co_await node->cluster_version().report();
  if (!report.ok()) co_return;
  for (const auto& entry : report->nodes) {
    if (entry.second.address == kVisitorAddress)
      (void)co_await node->cluster_version().remove(entry.first);
  }
}

bool Upgrader::done() {
  for (size_t i = 0; i < cluster_.size(); ++i) {
    node::KvNode* node = cluster_.node(i);
    if (node == nullptr || node->cluster().version().gate().version() < next_.newest) return false;
  }
  return true;
}

std::string Upgrader::look() {
  bool active = false;
  std::string unpromised;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    node::KvNode* node = open_node(i);
    if (node == nullptr) continue;
    if (node->rpc().unreadable() > 0) return cluster_.host(i) + " could not read a request";
    const range::NodeVersion& version = node->cluster().version();
    std::erase_if(visitors_, [&](NodeId id) { return version.removed(id); });
    if (node->started() && version.must_migrate())
      return cluster_.host(i) + " works below the oldest cluster version of its binary";
    active |= version.gate().version() >= next_.newest;
    if (version.versions().promised < next_.newest) unpromised = cluster_.host(i);
  }
  if (!visitors_.empty()) unpromised = "the old node " + visitors_.begin()->to_string();
  if (!active || unpromised.empty()) return {};
  return "the new cluster version is active without the promise of " + unpromised;
}

}  // namespace quorate::sim
