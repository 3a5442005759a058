// The end of `sql-backup`: a new cluster on other machines restores a backup from the bucket alone,
// by RESTORE or by --restore-from, under a nemesis of its own. Then it heals and is judged.
#pragma once

#include "runtime/sim/sim_fault_points.h"
#include "sim/checkers/watch.h"
#include "sim/nemesis.h"
#include "sim/workloads/sql_backup.h"

namespace quorate::sim {

class Restoration {
 public:
  // The old cluster is down, and the world does not run after this object's end. The same fault
  // points fire as in `points`.
  Restoration(runtime::SimWorld& world, SimCluster::Options options, SqlBackup& workload,
              Bucket& bucket, const runtime::SimFaultPoints& points, runtime::Random random);
  // What is wrong, or nothing. `log` may be null.
  std::string run(EventLog* log);
  SimCluster& cluster() { return cluster_; }

 private:
  // Aims the nemesis at the ranges that there are: restored rows get keys that no client knows.
  class Target : public Workload {
   public:
    Target(SimCluster& cluster, runtime::Random& random) : Workload(random), cluster_(cluster) {}
    std::string_view name() const override { return "restore"; }
    Bytes split_key(runtime::Random& random) const override;

   private:
    SimCluster& cluster_;
  };
  SimCluster::Options adapt(SimCluster::Options options);
  std::string restore_and_judge();
  void break_things();
  bool healthy();
  // False after `limit`, or a violation.
  bool await(const std::function<bool()>& done, runtime::Duration limit);
  runtime::Task<void> restore();
  runtime::Task<void> judge();

  SqlBackup& workload_;
  Bucket& bucket_;
  runtime::Random random_;
  const bool by_flag_;
  runtime::SimFaultPoints points_;
  SimCluster cluster_;
  Target target_{cluster_, random_};
  Nemesis nemesis_;
  Watch watch_{cluster_};
  std::optional<std::string> restored_, judged_;  // what was wrong
  runtime::SimNodeEnv outside_;
  runtime::TaskScope clients_{outside_.executor()};
};

}  // namespace quorate::sim
