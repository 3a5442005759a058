#include "txn/read/observe_clocks.h"

#include <algorithm>

#include "base/mark.h"
#include "range/keys.h"
#include "range/route/peer_clocks.h"

namespace quorate::txn {
namespace {

// Beyond so many ranges, or so many that other nodes lead, it is cheaper to ask all nodes.
constexpr size_t kRangesMax = 256, kRangesAskedMax = 8;

// Of the range of `key`, if this node leads it. The store lock is released on return.
std::optional<Bytes> end_of_own_range(RangeSender& sender, BytesView key) {
  const range::Router::Local local = sender.local(key);
  if (local.leaseholder == nullptr) return std::nullopt;
  return local.descriptor->span.end;
}

// False: some leaseholder of `span` may not have been observed.
runtime::Task<bool> observe_leaseholders(TxnChannel* channel, KeySpan span, uint64_t patience_ms) {
  RangeSender& sender = channel->node().sender;
  std::vector<runtime::Task<Status>> asked;
  for (size_t n = 0; !span.empty(); ++n) {
    if (n == kRangesMax || asked.size() > kRangesAskedMax) co_return false;
    std::optional<Bytes> end = end_of_own_range(sender, span.start);
    if (end) {
      channel->observe_own_clock();
    } else {
      const Result<Target> target = co_await sender.locate(span.start, channel->token);
      if (!target.ok()) co_return false;
      // A scan of one range observes by itself.
      if (n == 0 && target->span.contains(span)) co_return true;
      MARK("txn: a scan asks for a clock first");
      asked.push_back(channel->observe_clock(*target, clip(span, target->span), patience_ms));
      end = target->span.end;
    }
    if (end->empty()) break;
    span.start = std::move(*end);
  }
  const std::vector<Status> answered =
      co_await runtime::when_all(sender.executor(), std::move(asked));
  co_return std::ranges::all_of(answered, &Status::ok);
}

}  // namespace

runtime::Task<void> observe_clocks(TxnChannel* channel, KeySpan span) {
  const Timestamp now = channel->node().sender.clock().peek();
  if (now >= channel->header.uncertainty) co_return;
  const uint64_t left_ms = (channel->header.uncertainty.micros() - now.micros()) / 1000 + 1;
  const bool complete = co_await observe_leaseholders(channel, std::move(span), left_ms);
  if (!complete) co_await observe_all_clocks(channel);
}

runtime::Task<void> observe_all_clocks(TxnChannel* channel) {
  RangeSender& sender = channel->node().sender;
  const Timestamp now = sender.clock().peek();
  if (now >= channel->header.uncertainty) co_return;
  MARK("txn: a snapshot asks for the clocks of all nodes");
  const std::chrono::microseconds left(channel->header.uncertainty.micros() - now.micros() + 1);
  co_await channel->observe_peers(left);
}

}  // namespace quorate::txn
