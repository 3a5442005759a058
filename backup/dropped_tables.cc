#include "backup/dropped_tables.h"

#include "range/keys.h"
#include "range/upkeep/directory.h"
#include "runtime/until_cancelled.h"
#include "sql/catalog/storage_use.h"

namespace quorate::backup {
namespace {

// A gap costs an image, so a restart of the table's nodes is waited for.
constexpr runtime::Duration kLostRangeSilence = std::chrono::seconds(30);

bool has_lost_its_quorum(const range::Cluster& cluster, const range::RangeDescriptor& range) {
  const auto is_heard = [&](const range::ReplicaDescriptor& r) {
    return r.votes() && cluster.silence(r.node) < kLostRangeSilence;
  };
  return 2 * static_cast<size_t>(std::ranges::count_if(range.replicas, is_heard)) <= range.voters();
}

runtime::Task<Result<std::vector<range::RangeDescriptor>>> ranges_without_quorum(
    const Context* context, runtime::CancelToken cancel) {
  auto reading = runtime::until_cancelled(*context->env.executor,
                                          range::read_directory(&context->router.system()), cancel);
  CO_ASSIGN_OR_RETURN(std::vector<range::RangeDescriptor> ranges, co_await reading);
  std::erase_if(ranges, [&](const auto& r) { return !has_lost_its_quorum(context->cluster, r); });
  co_return std::move(ranges);
}

runtime::Task<Result<std::vector<sql::Garbage>>> dropped_tables(const Context* context,
                                                                std::optional<Timestamp> as_of,
                                                                runtime::CancelToken cancel) {
  const auto txn = context->begin_reading(cancel, as_of);
  CO_ASSIGN_OR_RETURN(std::vector<sql::Garbage> dropped, co_await sql::list_garbage(txn.get()));
  if (dropped.empty()) co_return std::move(dropped);
  CO_RETURN_IF_ERROR(co_await context->catalog.catch_up(cancel));
  // A damaged catalog may still use such a storage.
  const auto users = sql::tables_by_storage(*context->catalog.last_known());
  std::erase_if(dropped, [&](const sql::Garbage& g) { return users.contains(g.storage); });
  co_return std::move(dropped);
}

KeySpan span_of_dropped(const sql::Garbage& table) {
  return {range::keys::table_prefix(table.storage),
          range::keys::table_prefix(table.storage.next())};
}

}  // namespace

runtime::Task<Result<std::vector<KeySpan>>> spans_left_out(const Context* context, Timestamp from,
                                                           Timestamp base,
                                                           runtime::CancelToken cancel) {
  std::map<TableId, KeySpan> spans;
  if (base) {
    // What is collected after `from` is still read.
    std::optional<Timestamp> as_of;
    if (from < context->client.now()) as_of = from;
    CO_ASSIGN_OR_RETURN(const auto dropped, co_await dropped_tables(context, as_of, cancel));
    for (const sql::Garbage& table : dropped)
      if (table.since <= base) spans[table.storage] = span_of_dropped(table);
  }
  CO_ASSIGN_OR_RETURN(const auto lost, co_await ranges_without_quorum(context, cancel));
  if (!lost.empty()) {
    const std::optional<Timestamp> now;
    CO_ASSIGN_OR_RETURN(const auto dropped, co_await dropped_tables(context, now, cancel));
    for (const sql::Garbage& table : dropped) {
      const KeySpan span = span_of_dropped(table);
      const auto range = std::ranges::find_if(
          lost, [&](const range::RangeDescriptor& r) { return r.span.overlaps(span); });
      if (range == lost.end()) continue;
      if (table.since > from) {
        co_return failed_precondition(
            fmt::format("range {} has no quorum, and its table was dropped before it was saved",
                        range->id.value),
            sqlstate::kSnapshotTooOld);
      }
      spans[table.storage] = span;
    }
  }
  std::vector<KeySpan> out;
  out.reserve(spans.size());
  for (auto& [storage, span] : spans) out.push_back(std::move(span));
  co_return std::move(out);
}

std::vector<KeySpan> span_without(KeySpan span, const std::vector<KeySpan>& holes) {
  std::vector<KeySpan> out;
  for (const KeySpan& hole : holes) {
    if (span.empty() || !hole.overlaps(span)) continue;
    if (span.start < hole.start) out.push_back({span.start, hole.start});
    span.start = hole.end;
  }
  if (!span.empty()) out.push_back(std::move(span));
  return out;
}

}  // namespace quorate::backup
