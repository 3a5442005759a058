// Keeps closing the ranges that this store follows (range/store/follower_reads.h). It does nothing
// while there is none.
//
// Closing pushes open transactions, which must then refresh their reads. So each round first asks all
// nodes for their oldest recent snapshot, and stays below. Safety does not depend on the answers.
#pragma once

#include <functional>
#include <set>

#include "range/route/range_router.h"

namespace quorate::range {

class Closer {
 public:
  static constexpr int64_t kSparedMicros = 2'000'000;  // older snapshots are pushed
  // The oldest snapshot above that time among the node's open transactions, or else its clock.
  using OldestSnapshot = std::function<runtime::Task<Timestamp>(Timestamp)>;

  Closer(Store& store, RangeRouter& router, OldestSnapshot oldest_snapshot);
  ~Closer();
  Closer(const Closer&) = delete;

  // The time that a round would close. kUnavailable while this node's clock is in doubt.
  static runtime::Task<Result<Timestamp>> closable(Store* store);

 private:
  runtime::Task<void> run();
  runtime::Task<void> close_all();
  runtime::Task<void> close(RangeDescriptor range, Timestamp upto);
  runtime::Task<Result<Bytes>> on_closable();

  Store& store_;
  RangeRouter& router_;
  FollowerReads& reads_;
  runtime::Executor& executor_;
  const OldestSnapshot oldest_snapshot_;
  bool running_ = false;
  std::set<RangeId> closing_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
