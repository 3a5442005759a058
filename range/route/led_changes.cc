#include "range/route/led_changes.h"

namespace quorate::range {
namespace {

constexpr size_t kLedPagesAStep = 64;
// Long enough to wait for a commit's reservation (range/serve/reservations.h), and for a failover.
constexpr uint64_t kChangesPatienceMs = 9'000;

runtime::Task<void> end_waits_later(runtime::Executor* executor, runtime::CancelSource* waits) {
  (void)co_await runtime::sleep_for(*executor, kLedChangesTime);
  waits->cancel(unavailable("the time for one answer is over"));
}

runtime::Task<LedChanges> read_led_changes(Store* store, ChangesQuery query,
                                           runtime::CancelToken token) {
  const ChangePosition first = query.from;
  const uint64_t budget = query.bytes_max;
  LedChanges out;
  for (size_t asked = 0;; ++asked) {
    if ((asked + 1) % kLedPagesAStep == 0) co_await runtime::yield(*store->env().executor);
    const KeySpan rest{query.from.key, query.end};
    const Replica* replica = rest.empty() ? nullptr : store->first_led(rest);
    if (replica == nullptr) co_return std::move(out);
    const KeySpan span = replica->descriptor().span;
    if (query.from.key < span.start) query.from = {span.start};
    if (asked == kLedPagesMax || query.bytes_max == 0 || token.cancelled()) break;

    auto batch = std::make_shared<BatchRequest>(changes_batch(replica->descriptor(), query));
    runtime::Task<BatchResponse> serving = store->serve(std::move(batch), token);
    BatchResponse response = co_await serving;
    Result<ChangePage> page = change_page(query.from, std::move(response));
    if (!page.ok()) {
      if (span.end.empty()) co_return std::move(out);
      query.from = {span.end};
      continue;
    }
    const uint64_t bytes =
        page->versions.bytes() + page->from.key.size() + (page->to ? page->to->key.size() : 0);
    // A large version waits until the reader stands before it, which so never holds one of each node.
    if (bytes > 2 * budget && query.from != first) break;
    query.bytes_max -= std::min(bytes, query.bytes_max);
    const ChangePage& added = out.pages.emplace_back(std::move(*page));
    if (!added.to) co_return std::move(out);
    query.from = *added.to;
  }
  out.untold = std::move(query.from);
  co_return std::move(out);
}

}  // namespace

runtime::Task<Result<Bytes>> serve_led_changes(Store* store, Bytes request) {
  ChangesQuery query;
  CO_RETURN_IF_ERROR(proto::decode(request, query));
  runtime::CancelSource waits;
  runtime::TaskScope timer(*store->env().executor);
  timer.spawn_now(end_waits_later(store->env().executor, &waits));
  runtime::Task<LedChanges> reading = read_led_changes(store, std::move(query), waits.token());
  const LedChanges led = co_await reading;
  co_return proto::encode(led);
}

// It names no gateway, so it attracts no lease.
BatchRequest changes_batch(const RangeDescriptor& range, const ChangesQuery& query) {
  BatchRequest batch;
  batch.range = range.id;
  batch.generation = range.generation;
  batch.txn.read_ts = query.upto;
  batch.patience_ms = kChangesPatienceMs;
  batch.requests.emplace_back(ChangesRequest{.span = {query.from.key, query.end},
                                             .after = query.after,
                                             .bytes_max = query.bytes_max,
                                             .below = query.from.below});
  return batch;
}

Result<ChangePage> change_page(ChangePosition from, BatchResponse response) {
  RETURN_IF_ERROR(response.error);
  const bool served = response.outcome == Outcome::kOk && response.responses.size() == 1;
  auto* answer = served ? std::get_if<ChangesResponse>(&response.responses.front()) : nullptr;
  if (answer == nullptr) return unavailable("the range has not served the request");
  ChangePage page{.from = std::move(from), .versions = std::move(answer->versions)};
  if (answer->resume) page.to = {std::move(answer->resume->span.start), answer->resume->below};
  return page;
}

}  // namespace quorate::range
