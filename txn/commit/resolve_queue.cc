#include "txn/commit/resolve_queue.h"

#include "base/mark.h"
#include "runtime/fault_points.h"

namespace quorate::txn {

using range::BatchRequest;
using range::BatchResponse;
using range::Outcome;
using range::ResolveRequest;
using runtime::Task;

namespace {

constexpr size_t kForgetMax = 256;
constexpr int kForgetTriesMax = 10;
constexpr runtime::Duration kForgetDelay = std::chrono::milliseconds(200);

}  // namespace

Task<bool> ResolveQueue::resolve(Target target, ResolveRequest request) {
  Requests requests;
  requests.push_back(std::move(request));
  return send_with_waiting(std::move(target), std::move(requests));
}

void ResolveQueue::forget(Target target, ResolveRequest request) {
  Requests& waiting = to_forget_[target.id];
  waiting.push_back(std::move(request));
  if (waiting.size() == 1)
    background_.spawn(flush_later(std::move(target)));
  else if (waiting.size() >= kForgetMax)
    background_.spawn_now(flush(std::move(target)));
}

Task<void> ResolveQueue::flush_later(Target target) {
  (void)co_await runtime::sleep_for(sender_.executor(), kForgetDelay);
  co_await flush(std::move(target));
}

Task<void> ResolveQueue::flush(Target target) {
  if (to_forget_.contains(target.id)) (void)co_await send_with_waiting(std::move(target), {});
}

Task<bool> ResolveQueue::send_with_waiting(Target target, Requests requests) {
  Requests waiting;
  if (auto taken = to_forget_.extract(target.id)) waiting = std::move(taken.mapped());
  requests.insert(requests.end(), waiting.begin(), waiting.end());
  const bool done = co_await send(std::move(target), std::move(requests));
  if (done) co_return true;
  for (ResolveRequest& request : waiting) background_.spawn(forget_alone(std::move(request)));
  co_return false;
}

// Its range may have been split, or another request of its batch was in the way.
Task<void> ResolveQueue::forget_alone(ResolveRequest request) {
  MARK("txn: a record is not forgotten at once");
  for (int tries = 1; tries < kForgetTriesMax; ++tries) {
    (void)co_await runtime::sleep_for(sender_.executor(), kForgetDelay);
    Result<Target> target = co_await sender_.locate(request.anchor, {});
    if (!target.ok()) continue;
    MARK("txn: a record is forgotten where it lies now");
    Task<bool> sending = send(std::move(*target), Requests(1, request));
    if (co_await sending) co_return;
  }
}

Task<bool> ResolveQueue::send(Target target, Requests requests) {
  BatchRequest batch;
  batch.range = target.id;
  batch.generation = target.generation;
  for (ResolveRequest& request : requests) batch.requests.emplace_back(std::move(request));
  BatchResponse response = co_await sender_.send(std::move(batch), {});
  if (runtime::fires(sender_.env().faults, runtime::FaultPoint::kLoseResolution)) co_return false;
  co_return response.outcome == Outcome::kOk;
}

}  // namespace quorate::txn
