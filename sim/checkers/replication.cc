#include "sim/checkers/replication.h"

#include <fmt/format.h>

namespace quorate::sim {

namespace {
constexpr auto kReplicationStep = std::chrono::milliseconds(100);
// One round trip is enough, but a probe may queue on a slow link.
constexpr auto kStuckMost = std::chrono::seconds(6);
}  // namespace

std::string Replication::look() {
  if (cluster_.world().now() < due_) return {};
  due_ = cluster_.world().now() + kReplicationStep;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    node::KvNode* node = cluster_.node(i);
    if (node == nullptr || cluster_.env(i).executor().paused()) continue;
    for (const auto& [range, replica] : node->store().replicas()) {
      if (!replica->started() || !replica->group().core().leads()) continue;
      if (std::string wrong = look_at(*replica, i); !wrong.empty()) return wrong;
    }
  }
  return {};
}

std::string Replication::look_at(range::Replica& leader, size_t host) {
  const raft::Raft& core = leader.group().core();
  for (size_t i = 0; i < cluster_.size(); ++i) {
    node::KvNode* node = cluster_.node(i);
    range::Replica* follower = node == nullptr ? nullptr : node->store().find(leader.range());
    if (i == host || follower == nullptr || !follower->started()) continue;
    const auto known = core.progress().find(follower->id());
    if (known == core.progress().end()) continue;
    const raft::Progress& progress = known->second;
    const LogIndex last = follower->group().core().log().last_index();
    const bool probed = progress.state == raft::Progress::State::kProbe && progress.recent_active &&
                        node->store().engine().space() == storage::Space::kPlenty;
    if (!probed || progress.match <= last) continue;
    runtime::Duration& stuck = stuck_[{leader.range(), core.term(), follower->id()}];
    stuck += kReplicationStep;
    if (stuck <= kStuckMost) continue;
    return fmt::format("r{}: {} is stuck: it counts on entry {} of {}, whose log ends at {}",
                       leader.range().value, cluster_.host(host), progress.match.value,
                       cluster_.host(i), last.value);
  }
  return {};
}

}  // namespace quorate::sim
