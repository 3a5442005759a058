#include "range/store/large_reads.h"

#include <absl/cleanup/cleanup.h>

#include "base/limits.h"
#include "base/mark.h"
#include "base/memory.h"

namespace quorate::range {
namespace {

// After a read, for the thread's other work.
constexpr runtime::Duration kLargeReadPause = std::chrono::milliseconds(1);
// A read that takes longer may wait for a lock, whose holder may wait for its own turn.
constexpr runtime::Duration kLargeReadTurn = std::chrono::milliseconds(100);

bool is_get_or_scan(const Request& request) {
  return std::holds_alternative<GetRequest>(request) ||
         std::holds_alternative<ScanRequest>(request);
}

}  // namespace

runtime::Task<bool> LargeReads::await_turn(runtime::PeerId from, Peer* peer,
                                           runtime::Instant deadline) {
  const Status first = co_await peer->queue.acquire(1, {}, deadline);
  if (!first.ok()) co_return false;
  const absl::Cleanup leave = [peer] { peer->queue.release(1); };
  const runtime::Network& network = *env_.network;
  while (env_.executor->now() < peer->next_turn ||
         network.queued_bytes(from) + network.queued_large_bytes(from) >
             limits::kLargeMessageBytes) {
    if (env_.executor->now() >= deadline) co_return false;
    (void)co_await runtime::sleep_for(*env_.executor, kLargeReadPause);
  }
  peer->next_turn = env_.executor->now() + kLargeReadTurn;
  co_return true;
}

runtime::Task<BatchResponse> LargeReads::serve(runtime::PeerId from,
                                               std::shared_ptr<BatchRequest> request) {
  const runtime::Instant deadline =
      env_.executor->now() + std::chrono::milliseconds(request->patience_ms);
  request->refuses_large_rows = std::ranges::all_of(request->requests, is_get_or_scan);
  BatchResponse response = co_await serve_(request);
  if (!request->refuses_large_rows || response.outcome != Outcome::kError ||
      response.error.sqlstate() != sqlstate::kOutOfMemory)
    co_return response;
  MARK("range: a read of large rows waits for its turn");
  Peer& peer = peers_.try_emplace(from, *env_.executor).first->second;
  const bool has_turn = co_await await_turn(from, &peer, deadline);
  if (!has_turn) {
    response.error = out_of_memory().with_detail(
        "Too many reads of large rows wait for the connection between two nodes.");
    co_return response;
  }
  auto again = std::make_shared<BatchRequest>(*request);  // the store may still look at the first
  again->refuses_large_rows = false;
  again->patience_ms =
      std::max<int64_t>(1, (deadline - env_.executor->now()) / std::chrono::milliseconds(1));
  response = co_await serve_(std::move(again));
  peer.next_turn = env_.executor->now() + kLargeReadPause;
  co_return response;
}

}  // namespace quorate::range
