// The operator of the workload `upgrade`. The cluster is born at the version of an earlier release.
// Among all other faults it restarts nodes with the new binary and with the old one, holds and
// finalizes, and lets a node of the old release ask to join at that very moment.
#pragma once

#include <set>

#include "sim/sim_cluster.h"

namespace quorate::sim {

class Upgrader {
 public:
  static constexpr std::string_view kWorkload = "upgrade";
  static Version old_version(runtime::Random random);
  Upgrader(SimCluster& cluster, runtime::Random random)
      : cluster_(cluster), random_(random), old_(cluster.binary(0)) {}
  ~Upgrader() { *alive_ = false; }

  void start() { step(); }
  // From now on it only goes forward, until done().
  void finish() { finishing_ = true; }
  bool done();
  // What breaks version-promise or version-join now, or that a node could not read a request.
  std::string look();

 private:
  void step();
  void restart(size_t i, Version newest);
  void finalize(size_t i);
  runtime::Task<void> join_as_old(node::KvNode* node);
  runtime::Task<void> remove_visitors(node::KvNode* node);

  SimCluster& cluster_;
  runtime::Random random_;
  const Version old_;
  bool finishing_ = false;
  std::set<NodeId> visitors_;  // old nodes that were let in, and never start
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::sim
