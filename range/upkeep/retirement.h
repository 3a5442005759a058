// How replicas end. A replica that its range has removed is told so, or finds out by asking; one
// whose log is damaged tells its range, which removes it and puts another in its place under a new
// id (safety: replica-id, damaged-replica).
//
//   leader of the range                                store of the replica
//     removes it by a membership change, applied and, where
//     it was a joint one, left: until then it has a say
//     | -- descriptor ---------------------------------> |  not in it, and newer than its own:
//     | <- what is your descriptor of r? --------------- |  asks its voters, who must all know;
//     |                                                  |  tombstone, synced; then the data goes
//     | <- what is your descriptor of r? --------------- |  asked where no leader is heard of, and
//     |                                                  |  of all from time to time
//     | <- my replica of r is damaged ------------------ |  removed like one that is silent
//
// Any replica's applied descriptor is proof: what is applied is committed, and an id that was
// removed never comes back. Where no leader answers, the receipt of a merge is proof too. On the store's
// executor.
#pragma once

#include <map>
#include <set>

#include "range/cluster/cluster.h"
#include "range/route/system_kv.h"
#include "range/store/store.h"
#include "range/upkeep/range_queue.h"
#include "runtime/rpc.h"

namespace quorate::range {

class Retirement {
 public:
  // Takes its methods of the store's Rpc; all outlive it.
  Retirement(runtime::Env& env, Cluster& cluster, Store& store, SystemKv& system);

  // Never waits. Queues those of `replicas` that have applied their removal, and some to ask about;
  // reports the damaged ones.
  void step(const std::vector<Replica*>& replicas);
  void forget_removed();
  // After a removal was applied here: tells the one that it concerns, which may be away.
  runtime::Task<void> tell(NodeId node, RangeDescriptor after);
  // What its own store says of it.
  bool damaged(RangeId range, ReplicaId replica) const;
  // Another store has said so of its replica of a range that is led here.
  std::function<void(RangeId)> on_damage_reported;

 private:
  runtime::Task<Result<Bytes>> on_describe(Bytes request);
  runtime::Task<Result<Bytes>> on_descriptor(Bytes request);
  runtime::Task<Result<Bytes>> on_damaged(Bytes request);
  runtime::Task<void> ask_about(RangeId range);
  runtime::Task<void> end_if_absorbed(RangeId range);
  bool applied_own_removal(const Replica& replica) const;
  runtime::Task<void> end_after_own_removal(RangeId range);
  runtime::Task<void> report_damaged();
  bool removes(const RangeDescriptor& now, ReplicaId own) const;
  runtime::Task<bool> is_known(RangeDescriptor now, ReplicaId own);
  runtime::Task<Status> end_if_removed(RangeDescriptor now);
  std::vector<RangeId> next_to_ask(const std::vector<Replica*>& replicas);

  runtime::Env& env_;
  Cluster& cluster_;
  Store& store_;
  SystemKv& system_;
  runtime::Instant next_report_;
  size_t found_removed_ = 0;                        // by questions, since the last step
  std::map<RangeId, runtime::Instant> leaderless_;  // since when
  std::map<RangeId, runtime::Instant> looked_at_;
  std::map<RangeId, ReplicaId> damaged_;  // of other stores, as they say
  // The removals that leaseholders have announced lately. An announcement can overtake the split
  // that creates the replica here, so the store keeps it and acts on it when it can.
  struct Told {
    RangeDescriptor descriptor;
    runtime::Instant until;
  };
  std::map<RangeId, Told> told_;
  // Last, so that their tasks are destroyed first.
  RangeQueue removals_, questions_;
  runtime::TaskScope reports_;
};

}  // namespace quorate::range
