// Estimates of the sizes of tables and indexes.
#include "base/proto.h"
#include "node/cluster_view.h"
#include "node/index_size.h"
#include "range/interleaving.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/pages.h"

namespace quorate::node {
namespace {

constexpr size_t kIndexesAtOnce = 16;
constexpr int kSizeTries = 3;  // for one range
constexpr auto kSizePause = std::chrono::milliseconds(100);
constexpr auto kSizePatience = std::chrono::seconds(2);
constexpr auto kEstimateLife = std::chrono::seconds(5);
constexpr auto kEstimateStep = std::chrono::seconds(1);
// After asking about a table, a node waits this many times as long, up to a minute.
constexpr int kEstimateTimeShare = 1000;

KeySpan stored_span(BytesView prefix) { return range::keys::stored_hull(KeySpan::prefix(prefix)); }

// The beginning of `span` that the store holds without a gap. It may be empty.
KeySpan held_part(range::Store& store, const KeySpan& span) {
  KeySpan held{span.start, span.start};
  while (held.end != span.end && !store.cluster().is_witness()) {
    const range::Replica* replica = store.find_by_key(held.end);
    if (replica == nullptr || !replica->started()) break;
    held.end = clip(span, replica->descriptor().span).end;
  }
  return held;
}

bool holds_span(range::Store& store, const KeySpan& span) {
  return held_part(store, span).end == span.end;
}

std::optional<SizeAnswer> own_size(range::Store& store, const SizeRequest& request) {
  const KeySpan span = stored_span(request.prefix);
  if (!span.contains(request.from)) return std::nullopt;
  const KeySpan held = held_part(store, {request.from, span.end});
  if (held.empty()) return std::nullopt;
  const storage::SpanStats size = index_size(store.engine(), request.prefix, held);
  return SizeAnswer{size.bytes, held.end, size.rows};
}

runtime::Task<Result<SizeAnswer>> ask_size(KvNode* node, SizeRequest request) {
  runtime::Executor& executor = *node->env().executor;
  for (int tries = 1;; ++tries) {
    if (auto own = own_size(node->store(), request)) co_return std::move(*own);
    CO_ASSIGN_OR_RETURN(const range::RangeDescriptor range,
                        co_await node->router().locate(request.from, {}));
    // A follower may lag.
    std::vector<NodeId> holders(1, node->router().likely_leaseholder(range.id));
    for (const range::ReplicaDescriptor& r : range.replicas)
      if (r.node != holders[0]) holders.push_back(r.node);
    for (const NodeId id : holders) {
      if (id == node->id() || !node->cluster().alive(id)) continue;
      auto call = node->rpc().call(node->cluster().peer(id), range::Method::kSize,
                                   proto::encode(request), executor.now() + kSizePatience);
      const Result<Bytes> reply = co_await call;
      SizeAnswer answer;
      if (reply.ok() && proto::decode(*reply, answer).ok() && answer.until > request.from)
        co_return std::move(answer);
    }
    if (tries == kSizeTries)
      co_return unavailable("no replica of range " + range.id.to_string() + " answers");
    node->router().forget(range.id);
    if (tries > 1) CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, kSizePause));
  }
}

// Each answer says where it ends, so splits and merges make no key count twice.
runtime::Task<Result<storage::SpanStats>> whole_size(KvNode* node, Bytes prefix) {
  storage::SpanStats sum;
  for (KeySpan rest = stored_span(prefix); !rest.empty();) {
    co_await runtime::yield(*node->env().executor);
    const SizeRequest request{prefix, rest.start};
    CO_ASSIGN_OR_RETURN(SizeAnswer part, co_await ask_size(node, request));
    sum.bytes += part.bytes;
    sum.rows += part.rows;
    rest.start = std::move(part.until);
  }
  co_return sum;
}

}  // namespace

double ClusterView::table_rows(const sql::TableDescriptor& table, runtime::StoreLock* lock) {
  constexpr size_t kEstimatesMax = 10'000;
  const runtime::Instant now = node_.env().executor->now();
  Estimate e = (*estimates_.lock())[table.storage];
  if (now < e.until) return e.rows;
  const auto hold = lock != nullptr ? lock->try_hold(runtime::StoreLock::Patience::kLong)
                                    : runtime::StoreLock::Hold();
  if (!runtime::may_read_store()) return e.rows;
  const Bytes prefix = sql::primary_prefix(table);
  e.rows = static_cast<double>(index_size(node_.store().engine(), prefix).rows);
  e.whole = holds_span(node_.store(), stored_span(prefix));
  if (e.whole) e.told.reset();
  if (!e.whole && now >= e.ask_from) to_ask_.lock()->emplace(table.storage, prefix);
  e.rows = std::max(e.rows, e.told.value_or(0));
  // An empty table is cheap to measure, and may be about to be loaded.
  if (e.rows > 0) e.until = now + kEstimateLife;
  const auto estimates = estimates_.lock();
  if (estimates->size() > kEstimatesMax) estimates->clear();
  (*estimates)[table.storage] = e;
  return e.rows;
}

runtime::Task<void> ClusterView::ask_for_estimates() {
  runtime::Executor& executor = *node_.env().executor;
  while ((co_await runtime::sleep_for(executor, kEstimateStep)).ok()) {
    const std::map<TableId, Bytes> tables = std::exchange(*to_ask_.lock(), {});
    for (const auto& [table, prefix] : tables) {
      const runtime::Instant began = executor.now();
      const Result<storage::SpanStats> size = co_await whole_size(&node_, prefix);
      const auto estimates = estimates_.lock();
      Estimate& e = (*estimates)[table];
      e.ask_from = executor.now() +
                   std::min<runtime::Duration>(kEstimateTimeShare * (executor.now() - began),
                                               std::chrono::minutes(1));
      if (size.ok()) e.told = e.rows = static_cast<double>(size->rows);
    }
  }
}

std::optional<uint64_t> ClusterView::local_bytes(BytesView prefix, runtime::StoreLock* lock) {
  const auto hold = lock != nullptr ? lock->try_hold(runtime::StoreLock::Patience::kLong)
                                    : runtime::StoreLock::Hold();
  if (!runtime::may_read_store()) return std::nullopt;
  if (!holds_span(node_.store(), stored_span(prefix))) return std::nullopt;
  return index_size(node_.store().engine(), prefix).bytes;
}

runtime::Task<Result<Bytes>> ClusterView::on_size(Bytes encoded) {
  SizeRequest request;
  CO_RETURN_IF_ERROR(proto::decode(encoded, request));
  const std::optional<SizeAnswer> own = own_size(node_.store(), request);
  if (!own) co_return not_found("this node has no replica of the key");
  co_return proto::encode(*own);
}

runtime::Task<Result<uint64_t>> ClusterView::index_bytes(std::vector<Bytes> prefixes) {
  uint64_t sum = 0;
  while (!prefixes.empty()) {
    std::vector<runtime::Task<Result<storage::SpanStats>>> asks;
    for (; !prefixes.empty() && asks.size() < kIndexesAtOnce; prefixes.pop_back()) {
      if (const std::optional<uint64_t> here = local_bytes(prefixes.back()))
        sum += sql::in_whole_pages(*here);
      else
        asks.push_back(whole_size(&node_, std::move(prefixes.back())));
    }
    auto sizes = co_await runtime::when_all(*node_.env().executor, std::move(asks));
    for (const Result<storage::SpanStats>& size : sizes) {
      CO_RETURN_IF_ERROR(size.status());
      sum += sql::in_whole_pages(size->bytes);
    }
  }
  co_return sum;
}

}  // namespace quorate::node
