// Sends a coordinator's resolutions to their ranges.
//
// A resolution goes at once, because the leaseholder knows whether anybody waits for it
// (range/serve/commit_queue.h). That a record may be forgotten is in nobody's way: it goes along
// with the next resolution to its range, and by itself only after kForgetDelay.
//
// On the node's executor. Bounded: resolve() by its callers (limits::kTxnBackgroundMax), what is to
// be forgotten by kForgetMax a range, beyond which it is sent at once.
#pragma once

#include <map>
#include <vector>

#include "range/api.h"
#include "runtime/sync.h"
#include "txn/range_sender.h"

namespace quorate::txn {

class ResolveQueue {
 public:
  // Its batches run in `background`, which must end before it.
  ResolveQueue(RangeSender& sender, runtime::TaskScope& background)
      : sender_(sender), background_(background) {}
  ResolveQueue(const ResolveQueue&) = delete;

  // Whether the range has done it; if not, nothing is known, and it may be asked for again.
  runtime::Task<bool> resolve(Target target, range::ResolveRequest request);
  // Some time later: the record of a finished transaction, all of whose intents are gone, lists no
  // keys any more. Tried again elsewhere where its range was split meanwhile, so often; then it
  // stays a little of garbage.
  void forget(Target target, range::ResolveRequest request);

 private:
  using Requests = std::vector<range::ResolveRequest>;

  runtime::Task<void> flush_later(Target target);
  runtime::Task<void> flush(Target target);
  runtime::Task<bool> send_with_waiting(Target target, Requests requests);
  runtime::Task<void> forget_alone(range::ResolveRequest request);
  runtime::Task<bool> send(Target target, Requests requests);

  RangeSender& sender_;
  runtime::TaskScope& background_;
  std::map<RangeId, Requests> to_forget_;
};

}  // namespace quorate::txn
