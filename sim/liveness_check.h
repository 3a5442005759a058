// Progress during faults, not only after them. Random sets of faults are frozen one after another.
// While a majority of each range can talk both ways, every node that can talk to one of that
// majority must commit each kind of transaction within ten seconds, and go on doing so.
#pragma once

#include <functional>
#include <set>

#include "sim/frozen_faults.h"
#include "sim/workloads/sql_liveness.h"

namespace quorate::sim {

class LivenessCheck {
 public:
  // The bound holds for the timers and limits that a real node has.
  static void use_defaults(SimCluster::Options& options);

  // Lets the world run for so long. False: another checker has found a violation.
  using RunFor = std::function<bool(runtime::Duration)>;
  LivenessCheck(SimCluster& cluster, SqlLiveness& workload, runtime::Random random, RunFor run_for);
  // Starts the probes in `clients`. The cluster must be healthy, and has no faults afterwards.
  // Empty, or the violation.
  std::string run(runtime::TaskScope& clients);

 private:
  using Voters = std::set<StoreId>;
  void note_voters();
  bool must_serve(size_t host, const FaultSet& faults) const;
  bool reaches_majority(size_t host, const Voters& voters, const FaultSet& faults) const;
  FaultSet draw_faults();
  std::string watch(const FaultSet& faults);

  SimCluster& cluster_;
  SqlLiveness& workload_;
  runtime::Random random_;
  const RunFor run_for_;
  // By host, as of when it last ran. A range that is changing its members has several sets.
  std::vector<StoreId> stores_;
  std::vector<std::set<Voters>> voters_;
};

}  // namespace quorate::sim
