#include "txn/history/change_reader.h"

#include <algorithm>
#include <bit>

#include "base/limits.h"
#include "base/mark.h"
#include "range/allocator/calls.h"
#include "range/route/led_changes.h"
#include "range/store/call_node.h"
#include "range/upkeep/closer.h"
#include "range/wire/rpc_methods.h"
#include "runtime/until_cancelled.h"
#include "txn/retry.h"

namespace quorate::txn {

using range::ChangePage;
using runtime::CancelToken;
using runtime::Task;

namespace {

constexpr runtime::Duration kLedChangesPatience = 3 * range::kLedChangesTime;
// After so many gaps, and each doubling of them, all nodes are asked anew: many leases have moved.
constexpr size_t kGapsBeforeAskingAnew = 8;

}  // namespace

Task<Result<Timestamp>> ChangeReader::choose_upto(range::RangeRouter* router) {
  CO_ASSIGN_OR_RETURN(const Timestamp upto, co_await range::Closer::closable(&router->store()));
  co_return Timestamp::from_micros(upto.micros()).prev();
}

bool ChangeReader::overtaken(const Status& error) {
  return error.sqlstate() == sqlstate::kSnapshotTooOld;
}

ChangeReader::ChangeReader(range::RangeRouter& router, std::vector<KeySpan> spans, Timestamp after,
                           Timestamp upto, size_t ahead_bytes)
    : router_(router),
      executor_(*router.store().env().executor),
      spans_(std::move(spans)),
      after_(after),
      upto_(upto),
      ahead_bytes_(ahead_bytes) {
  CHECK(upto && after <= upto);
  std::erase_if(spans_, [](const KeySpan& span) { return span.empty(); });
  std::ranges::reverse(spans_);
  begin_span();
}

void ChangeReader::begin_span() {
  forget_answers();
  if (!spans_.empty()) position_ = {spans_.back().start};
}

void ChangeReader::forget_answers() {
  pages_.clear();
  untold_.clear();
}

range::ChangesQuery ChangeReader::query() const {
  const size_t nodes = std::max<size_t>(1, router_.store().cluster().nodes().size());
  return {.from = position_,
          .end = spans_.back().end,
          .after = after_,
          .upto = upto_,
          .bytes_max = std::clamp<size_t>(ahead_bytes_ / nodes, 1, limits::kScanBytesMax)};
}

Task<Result<range::RowSet>> ChangeReader::next(CancelToken token) {
  while (!spans_.empty()) {
    CO_RETURN_IF_ERROR(token.status());
    CO_ASSIGN_OR_RETURN(ChangePage page, co_await next_page(token));
    if (page.to) {
      position_ = std::move(*page.to);
    } else {
      spans_.pop_back();
      begin_span();
    }
    if (page.versions.size() > 0) co_return std::move(page.versions);
  }
  co_return range::RowSet();
}

bool ChangeReader::holds_next_page() {
  while (!pages_.empty() && pages_.begin()->first < position_) pages_.erase(pages_.begin());
  return !pages_.empty() && pages_.begin()->first == position_;
}

Task<Result<ChangePage>> ChangeReader::next_page(CancelToken token) {
  if (!holds_next_page()) {
    co_await runtime::yield(executor_);  // this node's own answers may never wait
    const range::RangeDescriptor* known = router_.cached(position_.key);
    const KeySpan rest{position_.key, spans_.back().end};
    if (known != nullptr && known->span.contains(rest)) co_return co_await ask_range(token);
    Task<Status> asking = runtime::until_cancelled(executor_, ask_nodes(), token);
    CO_RETURN_IF_ERROR(co_await asking);
  }
  const PlantedBugs& planted = router_.store().options().planted;
  if (holds_next_page() || (planted.has<"changes_gap_skipped">() && !pages_.empty())) {
    ChangePage page = std::move(pages_.begin()->second);
    pages_.erase(pages_.begin());
    co_return std::move(page);
  }
  MARK("txn: no node has told the changes of a range");
  ++gaps_;
  if (gaps_ >= kGapsBeforeAskingAnew && std::has_single_bit(gaps_)) forget_answers();
  co_return co_await ask_range(token);
}

// Only those whose last answer is used up. One that fails leaves gaps.
Task<Status> ChangeReader::ask_nodes() {
  range::Store& store = router_.store();
  const Bytes request = proto::encode(query());
  std::vector<NodeId> nodes = range::nodes_in_reach(store.cluster());
  std::erase_if(nodes, [this](NodeId node) {
    const auto it = untold_.find(node);
    return it != untold_.end() && (!it->second || position_ < *it->second);
  });
  std::vector<Task<Result<Bytes>>> calls;
  calls.reserve(nodes.size());
  for (const NodeId node : nodes) {
    calls.push_back(
        range::call_node(&store, node, range::Method::kLedChanges, request, kLedChangesPatience));
  }
  const std::vector<Result<Bytes>> answers =
      co_await runtime::when_all(executor_, std::move(calls));
  for (size_t i = 0; i < nodes.size(); ++i) {
    range::LedChanges led;
    if (!answers[i].ok() || !proto::decode(*answers[i], led).ok()) led = {};
    untold_[nodes[i]] = std::move(led.untold);
    for (ChangePage& page : led.pages) {
      Position from = page.from;
      pages_.emplace(std::move(from), std::move(page));
    }
  }
  co_return Status();
}

Task<Result<ChangePage>> ChangeReader::ask_range(CancelToken token) {
  Status failure = unavailable("the ranges keep changing");
  for (int n = 0; n < kRegroupsMax; ++n) {
    const Result<range::RangeDescriptor> found = co_await router_.locate(position_.key, token);
    if (!found.ok()) {
      failure = found.status();
      break;
    }
    Task<range::BatchResponse> sending = router_.send(range::changes_batch(*found, query()), token);
    range::BatchResponse response = co_await sending;
    if (response.outcome == range::Outcome::kRangeMismatch) continue;
    Result<ChangePage> page = range::change_page(position_, std::move(response));
    if (page.ok()) co_return std::move(page);
    failure = page.status();
    break;
  }
  CO_RETURN_IF_ERROR(token.status());
  if (overtaken(failure)) co_return failure;
  // Also after a wait in vain, or on a damaged replica, which the cluster replaces.
  co_return unavailable("could not read changes: " + failure.message());
}

}  // namespace quorate::txn
