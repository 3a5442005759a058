// The operator of the workload `upgrade`. It takes the cluster from kOldestVersion to the version
// after it, which is an imagined one without features if this binary has none. With some seeds the
// new binary runs beside the old one; with the others it serves only its own version, and must
// migrate.
//
// Among all other faults the operator restarts nodes with the new binary and with the old one, holds
// and finalizes, and lets a node of the old release ask to join at that very moment.
#pragma once

#include <set>

#include "sim/sim_cluster.h"

namespace quorate::sim {

class Upgrader {
 public:
  static constexpr std::string_view kWorkload = "upgrade";
  static Binary next_binary(runtime::Random random);
  Upgrader(SimCluster& cluster, runtime::Random random)
      : cluster_(cluster),
        random_(random),
        old_(cluster.options().binary),
        next_(cluster.options().next_binary) {}
  ~Upgrader() { *alive_ = false; }

  void start() { step(); }
  // From now on it only goes forward, until done().
  void finish() { finishing_ = true; }
  bool done();
  // What breaks version-promise, version-join or version-migrate now, or that a node could not read
  // a request.
  std::string look();

 private:
  void step();
  node::KvNode* open_node(size_t i);
  void restart(size_t i, Binary binary);
  void finalize(size_t i);
  runtime::Task<void> join_as_old(node::KvNode* node);
  runtime::Task<void> remove_visitors(node::KvNode* node);

  SimCluster& cluster_;
  runtime::Random random_;
  const Binary old_, next_;
  bool finishing_ = false;
  std::set<NodeId> visitors_;  // old nodes that were let in, and never start
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::sim
