#include "txn/range_sender.h"

#include <absl/container/inlined_vector.h>

#include <algorithm>

#include "base/mark.h"
#include "txn/retry.h"

namespace quorate::txn {

using range::BatchRequest;
using range::BatchResponse;
using range::Outcome;
using range::RangeDescriptor;
using range::ReadSpan;
using range::Request;
using range::Response;
using runtime::CancelToken;
using runtime::Task;

namespace {

constexpr runtime::Duration kClockPatience = std::chrono::seconds(10);

Target target_of(const RangeDescriptor& d) { return {d.id, d.generation, d.span}; }

// What an answer must look like.
struct Shape {
  size_t kind;  // of the response variant
  size_t rows;
};

template <class R, class... T>
constexpr size_t place_in(const std::variant<T...>*) {
  size_t place = 0;
  bool found = false;
  ((found = found || std::is_same_v<R, T>, place += found ? 0 : 1), ...);
  return place;
}

template <class R>
constexpr Shape shape_of(size_t rows = 0) {
  return {place_in<R>(static_cast<const Response*>(nullptr)), rows};
}

struct ExpectedShape {
  Shape operator()(const range::GetRequest& q) const {
    return shape_of<range::GetResponse>(q.keys.size());
  }
  Shape operator()(const range::ScanRequest&) const { return shape_of<range::ScanResponse>(); }
  Shape operator()(const range::RefreshRequest&) const {
    return shape_of<range::RefreshResponse>();
  }
  Shape operator()(const range::CommitRequest&) const { return shape_of<range::CommitResponse>(); }
  Shape operator()(const range::EndTxnRequest&) const { return shape_of<range::EndTxnResponse>(); }
  Shape operator()(const range::PushRequest&) const { return shape_of<range::PushResponse>(); }
  Shape operator()(const range::LayRunRequest&) const { return shape_of<range::LayRunResponse>(); }
  Shape operator()(const range::ResolveRunsRequest&) const {
    return shape_of<range::ResolveRunsResponse>();
  }
  Shape operator()(const range::ClearRequest&) const { return shape_of<range::ClearResponse>(); }
  Shape operator()(const range::QueryIntentRequest&) const {
    return shape_of<range::QueryIntentResponse>();
  }
  template <class Other>
  Shape operator()(const Other&) const {
    return shape_of<range::EmptyResponse>();
  }
};

bool fits(const Shape& shape, const Response& response) {
  if (response.index() != shape.kind) return false;
  const auto* get = std::get_if<range::GetResponse>(&response);
  return get == nullptr || get->rows.size() == shape.rows;
}

bool reads_rows(const BatchRequest& batch) {
  return std::any_of(batch.requests.begin(), batch.requests.end(), [](const Request& r) {
    return std::holds_alternative<range::GetRequest>(r) ||
           std::holds_alternative<range::ScanRequest>(r) ||
           std::holds_alternative<range::RefreshRequest>(r);
  });
}

// The cache may learn of a merge between two keys. Spans stay disjoint all the same.
void add_group(KeyGroup group, std::vector<KeyGroup>& groups) {
  if (!groups.empty() && group.target.span.start < groups.back().target.span.end) {
    KeyGroup& last = groups.back();
    if (last.target.id == group.target.id) {
      last.target.generation = group.target.generation;
      last.target.span.end = std::move(group.target.span.end);
      last.end = group.end;
      return;
    }
    group.target.span.start = last.target.span.end;
  }
  groups.push_back(std::move(group));
}

// A key just below `end` for most purposes: nothing that anybody uses as a range's border lies
// between the two.
Bytes just_below(const Bytes& end) {
  if (end.empty()) return Bytes(64, '\xff');
  if (end.back() == '\0') return end.substr(0, end.size() - 1);
  Bytes key = end;
  key.back() = static_cast<char>(static_cast<unsigned char>(key.back()) - 1);
  return key.append(64, '\xff');
}

}  // namespace

// An answer takes a round trip. It takes some seconds if nobody answers, or most clocks have jumped.
Task<Status> RangeSender::clock_settled(ClockUse use, CancelToken token) {
  const runtime::Instant until = env_.executor->now() + kClockPatience;
  runtime::Duration pause = std::chrono::milliseconds(1);
  while (!clock_.trusted() || (use == ClockUse::kWallTime && clock_.is_on_hold())) {
    if (!clock_.standing().ok()) co_return clock_.standing();
    if (env_.executor->now() >= until)
      co_return unavailable("could not verify this node's clock against other nodes");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, pause, token));
    pause = std::min<runtime::Duration>(pause * 2, std::chrono::milliseconds(50));
  }
  co_return Status();
}

Task<BatchResponse> RangeSender::send(BatchRequest batch, CancelToken token) {
  const bool reads = reads_rows(batch);
  const bool reads_present = reads && batch.txn.uncertainty > batch.txn.read_ts;
  const uint64_t era = clock_.era();
  if (reads && !clock_.trusted()) {
    MARK("txn: a read waits for the clock");
    Status settled = co_await clock_settled(ClockUse::kTimestamps, token);
    if (settled.ok() && era != clock_.era()) settled = clock_was_wrong();
    if (!settled.ok()) {
      BatchResponse refused;
      refused.outcome = Outcome::kError;
      refused.error = std::move(settled);
      co_return refused;
    }
  }
  batch.now = clock_.now();
  batch.gateway = node_;
  absl::InlinedVector<Shape, 2> shapes;  // the requests move away with the batch
  for (const Request& r : batch.requests) shapes.push_back(std::visit(ExpectedShape(), r));
  const bool may_end_early = batch.bytes_max != 0;
  BatchResponse response = co_await router_.send(std::move(batch), std::move(token));
  const bool beyond = response.now && !clock_.update(response.now).ok();
  if (beyond && reads && response.outcome != Outcome::kError && !bugs_.has<"trust_wall_clock">()) {
    // What is newest there may lie above all that this read has looked at.
    MARK("txn: an answer from a clock beyond the bound");
    response.outcome = Outcome::kError;
    response.error = aborted("could not serialize access: this node's clock and node " +
                             response.store.to_string() + "'s differ too much")
                         .with_hint("The transaction might succeed if retried.");
  }
  if (reads_present && era != clock_.era() && response.outcome != Outcome::kError) {
    MARK("txn: the clock leaps during a read");
    response.outcome = Outcome::kError;
    response.error = clock_was_wrong();
  }
  if (response.outcome != Outcome::kOk) {
    if (response.outcome == Outcome::kError) CHECK(!response.error.ok());
    CHECK(response.outcome != Outcome::kNotLeaseholder);
    co_return response;
  }
  if (may_end_early && !response.responses.empty())
    shapes.resize(std::min(shapes.size(), response.responses.size()));
  bool right = response.responses.size() == shapes.size();
  for (size_t i = 0; right && i < shapes.size(); ++i) {
    right = fits(shapes[i], response.responses[i]);
  }
  if (!right) {
    response.outcome = Outcome::kError;
    response.error = ambiguous("range response does not match the request");
  }
  co_return response;
}

Task<Result<Target>> RangeSender::locate(Bytes key, CancelToken token) {
  if (const RangeDescriptor* d = router_.cached(key)) co_return target_of(*d);
  Result<RangeDescriptor> found = co_await router_.locate(std::move(key), std::move(token));
  if (!found.ok()) co_return found.status();
  co_return target_of(*found);
}

Task<Result<Target>> RangeSender::locate_below(Bytes end, CancelToken token) {
  if (!end.empty()) {
    Result<Target> at = co_await locate(end, token);
    if (!at.ok() || at->span.start < end) co_return at;
  }
  // `end` is a border. From the range of a key that is surely below it, walk up to it.
  Result<Target> at = co_await locate(just_below(end), token);
  while (at.ok() && !at->span.end.empty() && (end.empty() || at->span.end < end)) {
    Bytes next = at->span.end;
    at = co_await locate(std::move(next), token);
  }
  co_return at;
}

Task<Result<Target>> RangeSender::locate_near(KeySpan span, bool reverse, CancelToken token) {
  if (reverse) return locate_below(std::move(span.end), std::move(token));
  return locate(std::move(span.start), std::move(token));
}

Task<Result<std::vector<KeyGroup>>> RangeSender::group_keys(const std::vector<BytesView>* sorted,
                                                            CancelToken token) {
  std::vector<KeyGroup> groups;
  for (size_t i = 0; i < sorted->size();) {
    Bytes key((*sorted)[i]);
    Result<Target> target = co_await locate(std::move(key), token);
    if (!target.ok()) co_return target.status();
    KeyGroup group{std::move(*target), i, i};
    CHECK(group.target.span.contains((*sorted)[i]));
    if (group.target.span.contains(sorted->back())) i = sorted->size();
    while (i < sorted->size() && group.target.span.contains((*sorted)[i])) ++i;
    group.end = i;
    add_group(std::move(group), groups);
  }
  co_return std::move(groups);
}

Task<Result<std::vector<SpanGroup>>> RangeSender::group_spans(std::vector<ReadSpan> reads,
                                                              CancelToken token) {
  std::vector<SpanGroup> groups;
  absl::InlinedVector<size_t, 8> by_start;  // places in `groups`
  const auto start_of = [&](size_t i) -> const Bytes& { return groups[i].target.span.start; };
  const auto after = [&](const Bytes& key) {
    return std::ranges::upper_bound(by_start, key, {}, start_of);
  };
  for (ReadSpan& read : reads) {
    // Spans may overlap earlier ones, so the range is looked for among those found.
    while (!read.span.empty()) {
      const auto next = after(read.span.start);
      SpanGroup* group = next == by_start.begin() ? nullptr : &groups[*std::prev(next)];
      if (group == nullptr || !group->target.span.contains(read.span.start)) {
        Result<Target> target = co_await locate(read.span.start, token);
        if (!target.ok()) co_return target.status();
        CHECK(target->span.contains(read.span.start));
        by_start.insert(after(target->span.start), groups.size());
        group = &groups.emplace_back(SpanGroup{std::move(*target), {}});
      }
      const Bytes& border = group->target.span.end;
      ReadSpan part = read;
      bool ends_here = border.empty() || (!read.span.end.empty() && read.span.end <= border);
      if (!ends_here) part.span.end = border;
      group->reads.push_back(std::move(part));
      if (ends_here) break;
      read.span.start = border;
    }
  }
  co_return std::move(groups);
}

}  // namespace quorate::txn
