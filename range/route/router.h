// Finds the range of a key and its leaseholder, and brings batches there.
//
// One a node. Descriptors come from the directory and are cached (bounded); answers correct the
// cache. send() follows kNotLeaseholder by itself, trying the other replicas, until the batch's
// patience is over; then kUnavailable with SQLSTATE 57P03 (message names the range) when nothing
// was sent that could have taken effect, else kAmbiguous for batches that write and kUnavailable
// for others. kRangeMismatch goes back to the caller, with the cache already corrected: its keys no
// longer lie in one range.
#pragma once

#include <vector>

#include "range/api.h"
#include "runtime/cancel.h"
#include "runtime/store_lock.h"
#include "runtime/task.h"

namespace quorate::range {

class CommitSampler;
class Leaseholder;
class RowLanes;

class Router {
 public:
  virtual ~Router() = default;
  // The descriptor of the range that holds `key`, cached or looked up.
  virtual runtime::Task<Result<RangeDescriptor>> locate(Bytes key, runtime::CancelToken token) = 0;
  // The cached descriptor, or nullptr; valid until the next wait. For the hot path.
  virtual const RangeDescriptor* cached(BytesView key) = 0;
  // Where that range's lease is held by this node, as far as is known: its leaseholder, which
  // answers reads in place. Dropped before the next wait, and before the router is asked again.
  struct Local {
    const RangeDescriptor* descriptor = nullptr;
    Leaseholder* leaseholder = nullptr;  // nullptr: elsewhere, or unknown
    StoreId store;
    runtime::StoreLock::Hold hold;  // on a session reactor
  };
  virtual Local local(BytesView) { return {}; }
  // The node that probably holds the lease; zero: not known.
  virtual NodeId likely_leaseholder(RangeId) { return {}; }
  // The newest row that this node's replica has, or its absence, if another node leads the range. It may
  // be out of date.
  virtual bool guess_row(BytesView /*key*/, RowSet* /*out*/) { return false; }
  // As FollowerReads::closed_time().
  virtual std::optional<Timestamp> closed_time(Timestamp /*oldest*/) { return std::nullopt; }
  // The node's own, which any thread may use; null: it has none.
  virtual CommitSampler* sampler() { return nullptr; }
  virtual RowLanes* lanes() { return nullptr; }
  // Whether the cluster has other nodes, as far as is known.
  virtual bool has_peers() { return false; }
  // The present clock readings of the other live nodes that answer within `patience`.
  using ClockReadings = std::vector<std::pair<StoreId, Timestamp>>;
  virtual runtime::Task<ClockReadings> read_clocks(runtime::Duration /*patience*/,
                                                   runtime::CancelToken) {
    co_return ClockReadings();
  }
  // Outcome is kOk, kError, kRangeMismatch or kNeedTimestamp.
  virtual runtime::Task<BatchResponse> send(BatchRequest request, runtime::CancelToken token) = 0;
};

}  // namespace quorate::range
