// Tells the allocator of the ranges that this store leads, and gossip of this node's capacity.
//
// A report leaves each round, and at once when members or leases have changed. Only what has
// changed is in it, and a sample of the commits that this node has coordinated.
#pragma once

#include "range/allocator/options.h"
#include "range/route/commit_sampler.h"
#include "range/upkeep/lease_balance.h"
#include "range/upkeep/member_changes.h"
#include "range/wire/placement_messages.h"

namespace quorate::range {

class Reporter {
 public:
  Reporter(Store& store, Retirement& retirement, MemberChanges& changes, CommitSampler& commits,
           const PlacementOptions& options);
  void start();

  void note(const Replica& leader, const RequestRates& rates, uint64_t bytes);
  void note_released(RangeId range);
  // Before gossip, which takes it from here.
  void describe_node();

  // False when none has answered for a while.
  bool has_allocator() const;
  // The allocator has decommissioned this node, and it holds no replica. Called until it has left.
  std::function<void()> on_emptied;

 private:
  struct Led {
    RangeReport report;
    // Of its learner: how far it has come, and when that last changed.
    std::tuple<ReplicaId, LogIndex, uint64_t> progress;
    runtime::Instant progressed;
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
