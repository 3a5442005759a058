// A leader that hears from a follower learns soon that the follower has lost entries which it had
// acknowledged (safety: damaged-replica). Otherwise the follower gets nothing until a snapshot or
// another leader happens to come.
#pragma once

#include <map>
#include <string>
#include <tuple>

#include "sim/sim_cluster.h"

namespace quorate::sim {

class Replication {
 public:
  explicit Replication(SimCluster& cluster) : cluster_(cluster) {}
  // Empty, or which leader is stuck.
  std::string look();

 private:
  std::string look_at(range::Replica& leader, size_t host);

  SimCluster& cluster_;
  runtime::Instant due_;
  // By range, term and follower: for how long the follower has answered in vain.
  std::map<std::tuple<RangeId, Term, ReplicaId>, runtime::Duration> stuck_;
};

}  // namespace quorate::sim
