// SPLIT AT and UNSPLIT: borders between ranges that a user makes, which no merge takes away.
#include <algorithm>

#include "node/cluster_view.h"
#include "range/keys.h"

namespace quorate::node {
namespace {

using range::MergeRequest;
using range::MergeStep;
using range::Outcome;

constexpr int kBorderTries = 50;
constexpr auto kBorderPause = std::chrono::milliseconds(100);
constexpr auto kBorderPatience = std::chrono::seconds(10);

// Gives the first.
runtime::Task<Result<uint64_t>> take_range_ids(KvNode* node, uint64_t count) {
  return node->system().take(range::keys::system_key("next_range"), count, 100);
}

// Sends requests for one border, whose range may be splitting, merging or changing its replicas.
class BorderSender {
 public:
  explicit BorderSender(KvNode& node)
      : node_(node), deadline_(node.env().executor->now() + kBorderPatience) {}

  // False: locate the range and send again.
  runtime::Task<Result<bool>> send(range::RangeDescriptor to, range::Request request) {
    range::BatchRequest batch = batch_to(node_, to, std::move(request));
    const range::BatchResponse response = co_await node_.router().send(std::move(batch), {});
    if (response.outcome == Outcome::kOk) co_return true;
    const bool failed = response.outcome == Outcome::kError;
    if (++tries_ > kBorderTries || node_.env().executor->now() >= deadline_)
      co_return failed ? response.error : unavailable("the range keeps changing");
    // Else the answer has told how the range has changed.
    if (failed || tries_ > 1)
      CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*node_.env().executor, kBorderPause));
    co_return false;
  }

 private:
  KvNode& node_;
  const runtime::Instant deadline_;
  int tries_ = 0;
};

// `id` may be none. Unless it `pins`, it believes the cache that a range begins there.
runtime::Task<Status> make_border(KvNode* node, Bytes key, RangeId id, bool pins,
                                  bool may_merge = false) {
  for (BorderSender sender(*node);;) {
    CO_ASSIGN_OR_RETURN(const range::RangeDescriptor now, co_await node->router().locate(key, {}));
    if (now.span.start == key && !pins) co_return Status();
    range::Request request = MergeRequest{MergeStep::kPin, key};
    if (now.span.start != key) {
      if (!id) {
        CO_ASSIGN_OR_RETURN(id.value, co_await take_range_ids(node, 1));
      }
      // Each id once: an attempt that fails may still be applied.
      request = range::SplitRequest{key, std::exchange(id, RangeId()), may_merge};
    }
    CO_ASSIGN_OR_RETURN(const bool done, co_await sender.send(now, std::move(request)));
    if (done) co_return Status();
  }
}

// Unpins the range that begins at the span's start, if any. Gives where the next one may begin.
runtime::Task<Result<Bytes>> unpin_first(KvNode* node, KeySpan span) {
  for (BorderSender sender(*node);;) {
    CO_ASSIGN_OR_RETURN(const range::RangeDescriptor now,
                        co_await node->router().locate(span.start, {}));
    // It proves nothing, but is refused if the cache lacks a border.
    range::RefreshRequest probe;
    probe.reads.push_back({clip(span, now.span)});
    range::Request request = std::move(probe);
    CO_ASSIGN_OR_RETURN(bool done, co_await sender.send(now, request));
    if (done && now.span.start == span.start) {
      request = MergeRequest{MergeStep::kUnpin, span.start};
      CO_ASSIGN_OR_RETURN(done, co_await sender.send(now, request));
    }
    if (done) co_return now.span.end.empty() ? span.end : now.span.end;
  }
}

void to_borders(std::vector<Bytes>& keys) {
  for (Bytes& key : keys) key = range::keys::split_point(std::move(key));
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
}

}  // namespace

// From the greatest key down: the left half keeps its leaseholder, so no split waits for the one
// before it to reach the followers. Range ids still rise with the keys.
runtime::Task<Status> ClusterView::split_at(std::vector<Bytes> keys) {
  to_borders(keys);
  uint64_t first_id = 0;
  for (size_t i = keys.size(); i-- > 0;) {
    CO_ASSIGN_OR_RETURN(const range::RangeDescriptor now,
                        co_await node_.router().locate(keys[i], {}));
    if (now.span.start == keys[i]) continue;
    if (first_id == 0) {
      CO_ASSIGN_OR_RETURN(first_id, co_await take_range_ids(&node_, i + 1));
    }
    CO_RETURN_IF_ERROR(co_await make_border(&node_, keys[i], RangeId(first_id + i), false));
  }
  // This pins those that were there. And whoever asks next finds each range and its leaseholder.
  for (size_t i = keys.size(); i-- > 0;)
    CO_RETURN_IF_ERROR(co_await make_border(&node_, keys[i], RangeId(), true));
  co_return Status();
}

runtime::Task<Status> ClusterView::split_unpinned(Bytes key) {
  key = range::keys::split_point(std::move(key));
  return make_border(&node_, std::move(key), RangeId(), /*pins=*/false, /*may_merge=*/true);
}

runtime::Task<Status> ClusterView::unsplit(std::vector<Bytes> keys, KeySpan all) {
  to_borders(keys);
  std::vector<KeySpan> spans(1, all);
  for (const Bytes& key : keys) spans.push_back(KeySpan::point(key));
  for (KeySpan& rest : spans) {
    while (!rest.empty()) {
      CO_ASSIGN_OR_RETURN(rest.start, co_await unpin_first(&node_, rest));
    }
  }
  co_return Status();
}

}  // namespace quorate::node
