// Recovery after nodes are lost for good, driven from any survivor (docs/decisions/0043).
//
//   survey all survivors ─► plan ─► fence the lost nodes ─► steps ─► survey again ...
//   ... until every key is served ─► directory, system rows
//
// It stores nothing. After any crash a new coordinator finds what is left to do.
#pragma once

#include "range/cluster/cluster_version.h"
#include "range/recovery/plan.h"
#include "range/route/range_router.h"

namespace quorate::range::recovery {

// Why these losses cannot be recovered from.
Status check_losses(const std::vector<Loss>& losses, bool accept_empty);

// Its calls fail with kUnavailable while something is missing or under way: call again.
class Coordinator {
 public:
  Coordinator(RangeRouter& router, ClusterVersion& version)
      : router_(router), store_(router.store()), system_(router.system()), version_(version) {}

  // Changes nothing.
  runtime::Task<Result<Plan>> look(std::vector<NodeId> lost);
  // One round. Gives all ranges when the recovery is complete.
  runtime::Task<Result<std::vector<RangeDescriptor>>> apply(std::vector<NodeId> lost,
                                                            bool accept_empty);

 private:
  runtime::Task<Status> check_silent(std::vector<NodeId> lost);
  runtime::Task<Status> survey_all(Situation* situation);
  runtime::Task<Result<Plan>> settled_plan(Situation* situation);
  Status check_settled(const Plan& found);
  runtime::Task<Status> fence(const Situation* situation);
  runtime::Task<Status> set_mark(const Plan* found);
  runtime::Task<Status> run_stage(std::vector<RecoveryStep> steps);
  runtime::Task<Status> finish(std::vector<NodeId> lost, std::vector<RangeDescriptor> ranges);

  RangeRouter& router_;
  Store& store_;
  SystemKv& system_;
  ClusterVersion& version_;
  std::map<RangeAt, runtime::Instant> unsettled_;  // since when
  runtime::Instant looked_;
  std::vector<NodeId> fenced_;
};

}  // namespace quorate::range::recovery
