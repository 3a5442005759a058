// Keeps advancing the closed timestamps of the ranges from which this store serves follower reads
// (range/store/follower_reads.h). It does nothing while there is no such range.
//
// Closing a timestamp forces older open transactions to commit later, and so to refresh their
// reads. To avoid that, each round first asks all nodes for their oldest recent snapshot, and
// closes a timestamp below it. Safety does not depend on their answers.
#pragma once

#include <functional>
#include <set>

#include "range/route/range_router.h"

namespace quorate::range {

class Closer {
 public:
  static constexpr int64_t kSparedMicros = 2'000'000;  // older snapshots are pushed
  // Returns the oldest snapshot after the given time among the node's open transactions, or the
  // current time if there is none.
  using OldestSnapshot = std::function<runtime::Task<Timestamp>(Timestamp)>;

  Closer(Store& store, RangeRouter& router, OldestSnapshot oldest_snapshot);
  ~Closer();
  Closer(const Closer&) = delete;

  // Returns the timestamp that a round would close now. Fails with kUnavailable while this node's
  // clock is in doubt.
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
