// Merges a range with its right neighbor. This store must lead both, and their voters must be on
// the same stores, so that no row has to be copied (docs/decisions/0040). The steps are:
//
//   freeze    The right range stops serving, even if its lease moves.     (safety: merge-frozen)
//   confirm   Every store confirms that its checkpoint has that freeze.   (safety: merge-confirmed)
//   absorb    One log entry of the left range commits the merge. It applies only at the
//             descriptor generation that the freeze names.
//   finish    The range directory is updated, and a receipt records the merge permanently.
//
// To abort a merge, the left range first moves past that generation, so that it can no longer
// absorb its neighbor. If no receipt exists after that, the right range thaws and serves again
// (safety: merge-decided-once). Any leaseholder that finds an unfinished merge finishes or aborts
// it.
#pragma once

#include <set>

#include "range/allocator/options.h"
#include "range/route/system_kv.h"
#include "range/store/store.h"

namespace quorate::range {

struct FreezeQuery;

class Merger {
 public:
  // Registers its handler with the store's Rpc. Two ranges merge only if their combined size is
  // below `bytes_max`, or if their boundary lies inside a row.
  Merger(Store& store, SystemKv& system, const PlacementOptions& placement, uint64_t bytes_max);

  // Fails with kDeadlineExceeded if the right range was frozen but a store did not confirm in time.
  runtime::Task<Status> merge(RangeId left, bool prepared = false);
  // Finishes or aborts an unfinished merge of a range that this store leads, unless merge() is
  // still working on it.
  runtime::Task<Status> settle(RangeId range);

 private:
  Status check_ready(const Replica& left, const Replica& right) const;
  runtime::Task<void> prepare(RangeDescriptor range);
  runtime::Task<Status> freeze_and_absorb(RangeDescriptor left, RangeDescriptor right);
  runtime::Task<Status> take_step(RangeId range, MergeRequest request);
  runtime::Task<Status> confirm(RangeDescriptor left, RangeDescriptor right);
  runtime::Task<Result<Bytes>> on_query(Bytes request);
  runtime::Task<Status> share_checkpoint();
  bool holds(const FreezeQuery& query);
  runtime::Task<Status> finish_or_thaw(RangeId range);
  runtime::Task<Status> finish(RangeDescriptor left, MergeReceipt receipt);
  runtime::Task<Status> thaw(RangeDescriptor right, Freeze freeze);
  runtime::Task<Status> end_merging(RangeDescriptor unchanged);

  Store& store_;
  SystemKv& system_;
  runtime::Executor& executor_;
  const PlacementOptions& placement_;
  const uint64_t bytes_max_;
  std::set<RangeId> at_work_;
  runtime::Semaphore checkpoint_turn_{executor_, 1};
  uint64_t checkpoints_asked_ = 0, checkpoints_served_ = 0;
  runtime::TaskScope questions_;
};

}  // namespace quorate::range
