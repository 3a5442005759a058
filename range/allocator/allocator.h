// The allocator decides where replicas and leases go. It runs plan() (range/placement/plan.h) on
// the node that holds the lease of the system range.
//
//   leaseholders ── reports ──► RangeTable ─┐
//   gossip ───────────────────► NodeTable ──┼─► plan() ── orders ──► leaseholders, which check them
//   the catalog ──────────────► PolicyMap ──┤
//   operators ── requests ────► the intent ─┘
//
// It persists only the intent, which is what operators have requested (range/allocator/intent.h).
// When the lease moves, the new allocator gets reports on all ranges again, and finishes or cancels
// the moves in progress. It is safe for two allocators to run at once (safety: order-checked). All
// methods run on the store's executor.
#pragma once

#include <memory>

#include "range/allocator/node_table.h"
#include "range/store/store.h"

namespace quorate::range {

class Allocator {
 public:
  static constexpr RangeId kRange{2};
  struct Options {
    size_t replicas;
    runtime::Duration replace_after;
    runtime::Duration step;  // between looks at the nodes
    const PlacementOptions& placement;
    uint64_t merge_bytes;
  };

  // Registers its handlers with the store's Rpc.
  Allocator(Store& store, SystemKv& system, Options options);
  void start();
  // Call when this node has acquired the lease of kRange.
  void wake() { wake_.set(); }
  // Removes a decommissioned node that is down, and so cannot leave by itself.
  std::function<runtime::Task<Status>(NodeId)> remove_node;

 private:
  // The allocator's state during one lease. Tasks share ownership, since they can outlast the
  // lease.
  struct Tenure;
  using TenurePtr = std::shared_ptr<Tenure>;

  runtime::Task<void> loop();
  void follow_lease();
  void plan_soon(Tenure& tenure);
  runtime::Task<Status> round(TenurePtr tenure);
  placement::ClusterState state_of(Tenure& tenure);
  runtime::Task<std::vector<placement::Order>> run_plan(
      std::shared_ptr<const placement::ClusterState> state);
  void give(const TenurePtr& tenure, placement::Order order);
  runtime::Task<void> send(TenurePtr tenure, NodeId to, placement::Order order);
  runtime::Task<void> remove_emptied(TenurePtr tenure);
  bool is_emptied(Tenure& tenure, NodeId node);
  runtime::Task<Result<Bytes>> on_report(Bytes request);

  // requests.cc
  runtime::Task<Result<Bytes>> on_request(Bytes request);
  runtime::Task<Status> change_intent(TenurePtr tenure, AllocatorRequest request);
  Status check_decommission(const PlacementIntent& intent, const Tenure& tenure,
                            const std::vector<NodeId>& nodes) const;
  Status check_recommission(const Tenure& tenure, const std::vector<NodeId>& nodes) const;
  Result<std::string> find_undecommissioned(const Tenure& tenure,
                                            const std::vector<NodeId>& nodes) const;
  Status start_move(const TenurePtr& tenure, const AllocatorRequest& request);
  runtime::Task<std::string> find_pending(TenurePtr tenure, std::vector<NodeId> live);

  runtime::Executor& executor_;
  Store& store_;
  Cluster& cluster_;
  SystemKv& system_;
  const Options options_;
  TenurePtr tenure_;  // null without the lease
  runtime::Event wake_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
