// The middle of the scenario `recover`: nodes are lost for good, mostly a majority, and an operator
// recovers the cluster while survivors crash. Then the lost nodes return, and must be refused.
#pragma once

#include "sim/nemesis.h"
#include "sim/workloads/inserts.h"

namespace quorate::sim {

class Disaster {
 public:
  Disaster(SimCluster& cluster, Inserts& inserts, runtime::Random random)
      : cluster_(cluster), world_(cluster.world()), inserts_(inserts), random_(random) {}

  // Heals the nemesis at the moment of the loss. Empty, or the violation.
  std::string run(Nemesis& nemesis);
  // No survivor had the catalog, and the recovery was refused.
  bool is_fatal() const { return fatal_; }

 private:
  void choose_victims(std::optional<size_t> rotten);
  void let_survivors_lag();
  bool is_changing();
  void await_survivors();
  std::vector<range::Replica*> surviving_replicas();
  bool has_rows(const range::Replica& replica);
  std::set<Bytes> surviving_rows();
  std::string recover();
  std::string two_owners();
  std::string bring_back(size_t host);
  std::string await_repair();
  runtime::Duration draw_ms(uint64_t most) {
    return std::chrono::milliseconds(random_.below(most));
  }

  SimCluster& cluster_;
  runtime::SimWorld& world_;
  Inserts& inserts_;
  runtime::Random random_;
  std::vector<size_t> victims_, survivors_;  // hosts
  std::vector<NodeId> lost_;
  bool fatal_ = false;
};

}  // namespace quorate::sim
