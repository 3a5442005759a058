// The router of a node (range/route/router.h): a cache of descriptors over the directory, and delivery to
// leaseholders, this node's own without a message.
#pragma once

#include <map>
#include <set>

#include "range/cluster/cluster.h"
#include "range/route/commit_sampler.h"
#include "range/route/range_cache.h"
#include "range/route/remote_batches.h"
#include "range/route/router.h"
#include "range/route/row_lanes.h"
#include "range/route/system_kv.h"
#include "range/store/store.h"
#include "runtime/inbox.h"
#include "runtime/rpc.h"

namespace quorate::range {

class FollowerReads;

// Whether a leaseholder has refused the batch because it hands its lease over. Nothing was proposed.
bool is_lease_moving(const BatchResponse& response);

class RangeRouter : public Router {
 public:
  // `store` is this node's own; all outlive the router.
  RangeRouter(runtime::Env& env, runtime::Hlc& clock, runtime::Rpc& rpc, Cluster& cluster,
              Store& store);
  ~RangeRouter() override;
  void start();

  runtime::Task<Result<RangeDescriptor>> locate(Bytes key, runtime::CancelToken token) override;
  const RangeDescriptor* cached(BytesView key) override;
  Local local(BytesView key) override;
  NodeId likely_leaseholder(RangeId range) override;
  bool guess_row(BytesView key, RowSet* out) override;
  std::optional<Timestamp> closed_time(Timestamp oldest) override;
  CommitSampler* sampler() override { return &sampler_; }
  RowLanes* lanes() override { return &lanes_; }
  bool has_peers() override { return cluster_.nodes().size() > 1; }
  runtime::Task<ClockReadings> read_clocks(runtime::Duration patience,
                                           runtime::CancelToken token) override;
  runtime::Task<BatchResponse> send(BatchRequest batch, runtime::CancelToken token) override;
  // send() for a session reactor. `store` is the inbox of the store reactor.
  runtime::Task<BatchResponse> send_from(runtime::Executor& from, runtime::Inbox& store,
                                         BatchRequest batch, runtime::CancelToken token);

  Store& store() { return store_; }
  SystemKv& system() { return system_; }
  FollowerReads& follower_reads() { return *follower_reads_; }
  // As those of RangeCache.
  void learn(const RangeDescriptor& descriptor);
  void forget(RangeId range) { cache_.forget(range); }
  const RangeDescriptor* by_id(RangeId range) const { return cache_.by_id(range); }
  uint64_t cache_version() const { return cache_.version(); }

 private:
  runtime::Task<BatchResponse> send_to_nearest(BatchRequest batch, runtime::CancelToken token);
  runtime::Task<BatchResponse> send_to_leaseholder(BatchRequest batch, runtime::CancelToken token);
  // In milliseconds, at least one.
  uint64_t patience_left(runtime::Instant deadline, runtime::Duration way_back) const;
  NodeId choose(const RangeDescriptor& descriptor, NodeId hint, size_t attempt) const;
  runtime::Task<BatchResponse> deliver(NodeId to, std::shared_ptr<const BatchRequest> request,
                                       runtime::Instant deadline, runtime::CancelToken token);
  // The newest descriptor at or before `key` that the directory has; behind by a split at times.
  runtime::Task<Result<RangeDescriptor>> ask_directory(Bytes key, uint64_t patience_ms,
                                                       runtime::CancelToken token = {});
  runtime::Task<void> look_up_anew(RangeId range, runtime::CancelToken token);
  runtime::Task<void> watch_loop();

  // Fault injection (runtime/fault_points.h): evicts cache entries, duplicates remote commits and
  // drops their responses. Outside the simulator the first two only pass through.
  NodeId with_cache_faults(RangeId range, NodeId hint);
  runtime::Task<BatchResponse> deliver_with_faults(NodeId to,
                                                   std::shared_ptr<const BatchRequest> request,
                                                   runtime::Instant deadline,
                                                   runtime::CancelToken token);
  runtime::Task<BatchResponse> deliver_unreliably(NodeId to,
                                                  std::shared_ptr<const BatchRequest> request,
                                                  runtime::Instant deadline,
                                                  runtime::CancelToken token);
  runtime::Task<void> repeat(NodeId to, std::shared_ptr<const BatchRequest> request);

  runtime::Env& env_;
  runtime::Hlc& clock_;
  runtime::Rpc& rpc_;
  Cluster& cluster_;
  Store& store_;
  SystemKv system_;
  RangeCache cache_;
  CommitSampler sampler_;
  RowLanes lanes_;
  const std::unique_ptr<FollowerReads> follower_reads_;
  RemoteBatches remote_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
