// A cluster as the allocator sees it, in rounds of 2 s: no rows and no messages, but snapshots that
// take time, noisy loads, late reports and orders that fail. An unsafe order fails the test.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "range/placement/plan.h"
#include "runtime/random.h"

namespace quorate::range::placement {

class ModelCluster {
 public:
  static constexpr int kRoundsAMinute = 30;
  static constexpr uint64_t kMiB = 1 << 20, kDiskBytes = 1'000'000 * kMiB;

  struct Options {
    uint64_t seed = 1;
    double noise = 0;    // each load varies by up to this share, for about 10 s at a time
    double late = 0;     // the chance that a range's report misses a round
    double failing = 0;  // the chance that an order fails
    // A voter that must leave has as good a place to go, so its range must survive as much.
    bool places_suffice = false;
  };
  struct Counts {
    size_t replica_moves = 0, lease_transfers = 0, cancelled = 0;
    std::set<RangeId> moved;
  };

  explicit ModelCluster(Options options) : options_(options), random_(options.seed) {}

  NodeId add_node(std::vector<std::string> locality = {});
  // The first voter has the lease.
  RangeId add_range(const std::vector<NodeId>& voters, uint64_t bytes, double lease_load = 0,
                    double replica_load = 0);
  // The truth, for tests to change. Of a load, only `steady` counts: it is the mean of the noise.
  NodeState& node(NodeId id) { return truth_.nodes[id.value - 1]; }
  RangeState& range(RangeId id) { return truth_.ranges[id.value - 1]; }
  const ClusterState& truth() const { return truth_; }
  // The next one knows no running order.
  void replace_allocator();

  void run(int rounds);
  // Runs until nothing has happened for longer than a range rests. False if `rounds` pass first.
  bool settle(int rounds);
  Counts take_counts() { return std::exchange(counts_, {}); }

  // By node, without noise.
  std::vector<double> busy() const;
  std::vector<double> disk_share() const;
  bool has_quorum(const RangeState& range) const;

 private:
  bool round();
  void advance(RangeState& range);
  void measure(Load& average, double mean, double& factor);
  void report(size_t index, bool placement);
  bool carry_out(const Order& order);
  void check_change(const RangeState& before, const RangeState& after, const Order& order) const;
  bool live(const ReplicaState& replica) const;
  bool survives(const RangeState& range, size_t tier) const;

  const Options options_;
  runtime::Random random_;
  ClusterState truth_, view_;
  std::vector<double> node_noise_, range_noise_;
  std::map<RangeId, uint64_t> bytes_to_send_;
  std::map<NodeId, int> receiving_;
  Counts counts_;
};

}  // namespace quorate::range::placement
