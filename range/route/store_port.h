// The Router that a session reactor uses. It serves local reads and evaluates local commits on its
// own thread, under the store lock, if they need not wait, and sends reads for other nodes itself.
// It forwards all other requests to the node's router on the store reactor.
#pragma once

#include <map>

#include "range/route/direct_reads.h"
#include "range/route/range_router.h"
#include "runtime/inbox.h"

namespace quorate::range {

class StorePort final : public Router {
 public:
  // `env` belongs to the session reactor, and `store` is the inbox of the store reactor.
  StorePort(runtime::Env& env, RangeRouter& router, runtime::Inbox& store, runtime::StoreLock& lock,
            PlantedBugs planted);

  runtime::Task<Result<RangeDescriptor>> locate(Bytes key, runtime::CancelToken token) override;
  const RangeDescriptor* cached(BytesView key) override;
  Local local(BytesView key) override;
  NodeId likely_leaseholder(RangeId range) override;
  bool guess_row(BytesView key, RowSet* out) override;
  std::optional<Timestamp> closed_time(Timestamp oldest) override {
    return router_.closed_time(oldest);
  }
  CommitSampler* sampler() override { return router_.sampler(); }
  RowLanes* lanes() override { return router_.lanes(); }
  bool has_peers() override;
  runtime::Task<ClockReadings> read_clocks(runtime::Duration patience,
                                           runtime::CancelToken token) override;
  runtime::Task<BatchResponse> send(BatchRequest batch, runtime::CancelToken token) override;

 private:
  void drop_stale_copies();
  runtime::Task<BatchResponse> commit(BatchRequest batch, runtime::CancelToken token);
  runtime::Task<BatchResponse> forward(BatchRequest batch, runtime::CancelToken token);
  runtime::Task<BatchResponse> await_holding(runtime::Task<BatchResponse> call);

  runtime::Executor& executor_;
  RangeRouter& router_;
  runtime::Inbox& store_;
  runtime::StoreLock& lock_;
  const PlantedBugs planted_;
  Counter &calls_, &refusals_;
  std::optional<DirectReads> direct_;  // if the reactor has a network
  // Descriptors copied from the router's cache as of version_, by start key.
  std::map<Bytes, RangeDescriptor, std::less<>> copies_;
  struct Lease {
    NodeId holder;
    runtime::Instant stale;
  };
  std::map<RangeId, Lease> leases_;  // dropped with copies_
  uint64_t version_ = 0;
};

}  // namespace quorate::range
