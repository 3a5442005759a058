// The fault `wrong-time`: wall clocks jump by any amount, on any set of nodes, while nodes restart and
// a leaseholder is cut off. Then the clocks are corrected. It runs on the healed cluster, because no
// other fault may excuse an outage:
//
//   - a node that has not restarted does not follow a jump at once;
//   - within ten seconds of the correction every node commits, and shows the right time;
//   - what was written just before the error is as young for garbage collection as it really is.
//
// The workload goes on meanwhile, and its own checks find stale reads.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/sim_cluster.h"

namespace quorate::sim {

class WrongTime {
 public:
  static constexpr std::string_view kKind = "wrong-time";
  // The other workloads compare timestamps with their clients' clocks, or end with nodes missing.
  static bool suits(std::string_view workload);

  WrongTime(SimCluster& cluster, runtime::Random random)
      : cluster_(cluster), world_(cluster.world()), random_(random) {}

  // Empty, or the violation.
  std::string run();

 private:
  using Hosts = std::vector<size_t>;
  std::string run_error();
  int64_t draw_error();
  Hosts draw_hosts();
  size_t draw_leaseholder();
  void restart(const Hosts& hosts);
  // Empty if the host's node is down, or shows its machine's usual time.
  std::string wrong_wall_time(size_t host);
  std::string any_wrong_wall_time();
  std::string await_service();
  std::string aged_early(Timestamp written, runtime::Instant at);

  SimCluster& cluster_;
  runtime::SimWorld& world_;
  runtime::Random random_;
  std::vector<int64_t> usual_;  // the offsets of the machines' clocks
  size_t restarts_ = 0;
};

}  // namespace quorate::sim
