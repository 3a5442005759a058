// Reports the ranges that this store leads to the allocator, and publishes this node's capacity
// through gossip.
//
// A report is sent in each round, and immediately when replicas or leases have changed. It contains
// only what has changed, plus a sample of the commits that this node has coordinated.
#pragma once

#include "range/allocator/options.h"
#include "range/route/commit_sampler.h"
#include "range/route/router.h"
#include "range/upkeep/lease_balance.h"
#include "range/upkeep/member_changes.h"
#include "range/wire/placement_messages.h"

namespace quorate::range {

class Reporter {
 public:
  Reporter(Store& store, Retirement& retirement, MemberChanges& changes, Router& router,
           const PlacementOptions& options);
  void start();

  void note(const Replica& leader, const RequestRates& rates, uint64_t bytes);
  void note_released(RangeId range);
  // Updates this node's locality and capacity. Call it before gossip, which sends them.
  void describe_node();

  // False when none has answered for a while.
  bool has_allocator() const;
  // Called when this node is decommissioned and holds no more replicas, repeatedly until it has
  // left.
  std::function<void()> on_emptied;

 private:
  struct Led {
    RangeReport report;
    // How far the range's learner has caught up, and when that last changed.
    std::tuple<ReplicaId, LogIndex, uint64_t> progress;
    runtime::Instant progressed;
    bool ends_inside_row = false;  // as of the entry `examined`
    LogIndex examined;
  };
  ReplicaReport report_of(const Replica& leader, const ReplicaDescriptor& replica, Led& led);
  runtime::Task<void> loop();
  runtime::Task<Status> send(NodeId to, Term allocator);
  NodeReport next_report(Term allocator);
  void follow(const ReportAnswer& answer);

  runtime::Executor& executor_;
  Store& store_;
  Cluster& cluster_;
  Retirement& retirement_;
  MemberChanges& changes_;
  CommitSampler& commits_;
  RowLanes& lanes_;
  const PlacementOptions& options_;
  std::map<RangeId, Led> led_;
  std::set<RangeId> unsent_;  // changed or released
  Term allocator_;
  uint64_t sequence_ = 0;
  const runtime::Instant started_;
  runtime::Instant answered_, measured_;
  std::optional<runtime::Duration> processor_time_;  // when it was measured
  Rate busy_;
  bool told_to_leave_ = false;
  runtime::Event wake_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
