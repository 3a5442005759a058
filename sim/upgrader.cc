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

Version Upgrader::old_version(runtime::Random random) {
  const uint32_t oldest = version_number(kOldestVersion);
  return Version(oldest + random.below(version_number(kNewestVersion) - oldest));
}

void Upgrader::step() {
  if (finishing_ && done()) return;
  std::vector<size_t> old;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    if (cluster_.binary(i) < kNewestVersion) old.push_back(i);
  }
  const size_t i = random_.below(cluster_.size());
  if (!finishing_ && random_.chance(0.15))
    restart(i, old_);
  else if (!old.empty() && random_.chance(0.8))
    restart(old[random_.below(old.size())], kNewestVersion);
  else if (cluster_.node(i) != nullptr)
    finalize(i);
  cluster_.world().after(std::chrono::milliseconds(random_.between(200, 2'000)),
                         [this, alive = alive_] {
                           if (*alive) step();
                         });
}

void Upgrader::restart(size_t i, Version newest) {
  cluster_.world().line(fmt::format("operator: {} gets the binary of version {}", cluster_.host(i),
                                    version_number(newest)));
  cluster_.binary(i) = newest;
  if (!cluster_.up(i)) return;
  cluster_.kill(i, runtime::SimCrash::kProcess);
  cluster_.start(i);
}

void Upgrader::finalize(size_t i) {
  node::KvNode* node = cluster_.node(i);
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
  visitor.versions.oldest = kOldestVersion;
  visitor.versions.newest = old_;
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
    if (node == nullptr || !node->cluster().version().gate().active(kNewestVersion)) return false;
  }
  return true;
}

std::string Upgrader::look() {
  bool active = false;
  std::string unpromised;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    node::KvNode* node = cluster_.node(i);
    if (node == nullptr) continue;
    if (node->rpc().unreadable() > 0) return cluster_.host(i) + " could not read a request";
    const range::NodeVersion& version = node->cluster().version();
    std::erase_if(visitors_, [&](NodeId id) { return version.removed(id); });
    active |= version.gate().active(kNewestVersion);
    if (version.versions().promised < kNewestVersion) unpromised = cluster_.host(i);
  }
  if (!visitors_.empty()) unpromised = "the old node " + visitors_.begin()->to_string();
  if (!active || unpromised.empty()) return {};
  return "the new cluster version is active without the promise of " + unpromised;
}

}  // namespace quorate::sim
