// What a round of the allocator costs at 999 nodes in three zones, with 100,000 ranges of 256 MiB.
#include <fmt/format.h>

#include <ctime>

#include "range/placement/plan.h"
#include "runtime/random.h"

namespace quorate::range::placement {
namespace {

constexpr uint64_t kNodes = 999, kRanges = 100'000;

// The ranges lie on the first `old` nodes, which are about 70 % busy.
ClusterState cluster(uint64_t old, uint64_t dead) {
  ClusterState state;
  for (uint64_t n = 0; n < kNodes; ++n) {
    state.nodes.push_back({.id = NodeId(n + 1),
                           .locality = {"region=eu", fmt::format("zone={}", n % 3)},
                           .status = n < dead ? NodeStatus::kDead : NodeStatus::kLive,
                           .disk_bytes = uint64_t{1} << 40});
  }
  runtime::Random random(1);
  for (uint64_t i = 0; i < kRanges; ++i) {
    RangeState& range = state.ranges.emplace_back();
    range.id = RangeId(i + 1);
    range.bytes = 256 << 20;
    for (uint64_t zone = 0; zone < 3; ++zone)
      range.replicas.push_back({NodeId(1 + (i + zone) % 3 + 3 * random.below(old / 3))});
    range.leaseholder = range.replicas.front().node;
    const double load = 1.4 * random.uniform() * static_cast<double>(old) / kRanges;
    range.lease_load = {0.55 * load, 0.55 * load};
    range.replica_load = {0.15 * load, 0.15 * load};
  }
  return state;
}

void measure(const char* name, const ClusterState& state) {
  constexpr int kRounds = 10;
  size_t orders = 0;
  const std::clock_t start = std::clock();
  for (int i = 0; i < kRounds; ++i) orders = plan(state).size();
  const double seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  fmt::print("{}: {:.0f} ms of processor time, {} orders\n", name, 1000 * seconds / kRounds,
             orders);
}

}  // namespace
}  // namespace quorate::range::placement

int main() {
  using namespace quorate::range::placement;
  measure("placed at random", cluster(kNodes, 0));
  measure("a third of the nodes is new", cluster(666, 0));
  measure("30 nodes are dead", cluster(kNodes, 30));
}
