// A left range absorbs its right neighbor. Both are led here and have their voters on the same stores,
// so no row is copied (docs/decisions/0040).
//
//   freeze    the right range stops serving, under any lease             (safety: merge-frozen)
//   confirm   every store has that freeze in its checkpoint              (safety: merge-confirmed)
//   absorb    one entry of the left range, at the freeze's generation. It decides the merge
//   finish    the directory is corrected and the receipt written
//
// Or the right range thaws: the left one passes that generation without absorbing it, and after that
// there is no receipt (safety: merge-decided-once). Any leaseholder finishes or thaws what it finds.
#pragma once

#include <set>

#include "range/allocator/options.h"
#include "range/route/system_kv.h"
#include "range/store/store.h"

namespace quorate::range {

struct FreezeQuery;

class Merger {
 public:
  // Takes its method of the store's Rpc. The two ranges together must be below `bytes_max`.
  Merger(Store& store, SystemKv& system, const PlacementOptions& placement, uint64_t bytes_max);

  // kDeadlineExceeded: the right range was frozen in vain, for a slow store.
  runtime::Task<Status> merge(RangeId left, bool prepared = false);
  // For a range that is led here: finishes or thaws, unless merge() is at work on it.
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
