// A random set of faults that stays as it is until it is thawed: hosts that are down, paused or
// stalling, and links that are slow, or cut in one direction or in both.
#pragma once

#include <map>
#include <set>

#include "runtime/random.h"
#include "sim/sim_cluster.h"

namespace quorate::sim {

struct FaultSet {
  enum class Fate : uint8_t { kRuns, kKilled, kPoweredOff, kPaused, kStalls };
  std::vector<Fate> fates;                                        // by host
  std::set<std::pair<size_t, size_t>> cuts;                       // from, to
  std::map<std::pair<size_t, size_t>, runtime::Duration> delays;  // likewise

  static FaultSet draw(size_t hosts, runtime::Random& random);
  // Whether both hosts run, and hear each other without a delay.
  bool talk(size_t a, size_t b) const;
};

class FrozenFaults {
 public:
  explicit FrozenFaults(SimCluster& cluster) : cluster_(cluster) {}
  // In place of the former set.
  void freeze(const FaultSet& faults);
  void thaw();

 private:
  void stall(size_t host);

  SimCluster& cluster_;
  std::shared_ptr<bool> frozen_;  // the timers of one set hold it weakly
};

}  // namespace quorate::sim
