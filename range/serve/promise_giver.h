// Promises followers that a range is not written, so that they can serve reads of the present
// (safety: promise-taken-back; docs/decisions/0131-promised-reads.md).
//
//     asked ──► latch all rows ──► log the mark ──► give and renew promises
//                                                     │ a writer waits, or nobody renews
//     release the latch ◄── remove the mark ◄── take each back, or wait until it has ended
//
// The latch keeps out every commit, run, split and merge. The mark is a record of the range. A later
// lease that finds it does not know who holds promises, and waits until all have ended.
#pragma once

#include <functional>
#include <map>

#include "range/concurrency/latches.h"
#include "range/wire/read_promise.h"

namespace quorate::range {

struct Lease;

class PromiseGiver {
 public:
  // Asks a follower to return its promise. It has no more time than is given.
  using TakeBack = std::function<runtime::Task<Result<PromiseReturned>>(NodeId, runtime::Duration)>;

  PromiseGiver(Lease& lease, runtime::Executor& executor)
      : lease_(lease), changed_(executor), tasks_(executor) {}

  // Call it before the lease serves anything.
  void inherit();
  // kUnavailable if the range is being written.
  runtime::Task<Result<ReadPromise>> give(NodeId follower, TakeBack take_back);
  // A batch begins to wait for latches, or the lease has ended.
  void wake() { changed_.wake_all(); }
  void abandon() { tasks_.cancel_all(); }  // the store goes

 private:
  enum class Phase : uint8_t { kNone, kMarking, kGiving, kEnding };
  struct Given {
    runtime::Instant ended;  // by then, whatever the follower's clock does
    Timestamp until;
  };

  void latch();
  bool may_give();
  Given given_now() const;
  runtime::Task<void> keep();
  runtime::Task<void> outlast_earlier_leases();
  runtime::Task<bool> end_promise(NodeId follower, Given given);
  runtime::Task<void> release();
  runtime::Task<Status> write_mark(bool present);

  Lease& lease_;
  Phase phase_ = Phase::kNone;
  Latches::Guard guard_;
  ReadPromise promise_;  // what every follower is told; `until` is set for each
  TakeBack take_back_;
  std::map<NodeId, Given> given_;
  runtime::WaitList changed_;
  runtime::TaskScope tasks_;
};

}  // namespace quorate::range
