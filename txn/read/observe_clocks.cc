#include "txn/read/observe_clocks.h"

#include <set>

#include "base/mark.h"
#include "range/keys.h"
#include "range/route/peer_clocks.h"

namespace quorate::txn {
namespace {

// The first so many ranges most likely have all leaseholders among them.
constexpr size_t kRangesMax = 256;
// Beyond these, one range is asked for each node that seems to lead some. That guess may be stale.
constexpr size_t kRangesAlwaysAsked = 8;

}  // namespace

runtime::Task<void> observe_clocks(TxnChannel* channel, KeySpan span) {
  RangeSender& sender = channel->node().sender;
  const Timestamp now = sender.clock().peek();
  if (now >= channel->header.uncertainty) co_return;
  const uint64_t left_ms = (channel->header.uncertainty.micros() - now.micros()) / 1000 + 1;
  std::set<NodeId> nodes;
  std::vector<runtime::Task<Status>> asked;
  for (size_t n = 0; n < kRangesMax && !span.empty(); ++n) {
    const Result<Target> target = co_await sender.locate(span.start, channel->token);
    // A scan of one range observes by itself. A span without an end stands for later reads too.
    if (!target.ok() || (n == 0 && !span.end.empty() && target->span.contains(span))) break;
    const NodeId node = sender.likely_leaseholder(target->id);
    if (sender.local(span.start).leaseholder != nullptr) {
      channel->observe_own_clock();
    } else if (nodes.insert(node).second || !node || asked.size() < kRangesAlwaysAsked) {
      MARK("txn: a scan asks for a clock first");
      asked.push_back(channel->observe_clock(*target, left_ms));
    }
    if (target->span.end.empty()) break;
    span.start = target->span.end;
  }
  co_await runtime::when_all(sender.executor(), std::move(asked));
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
