#include "range/eval/lock_batch.h"

#include "base/mark.h"
#include "storage/row_weight.h"

namespace quorate::range {
namespace {

// Rows that are walked past to reach a key. Beyond that, lookups are cheaper.
constexpr size_t kBatchGapMax = 16;
// Of an answer. A larger one must ask for room (give_row.h).
constexpr size_t kBatchBytesMax = 256u << 10;

bool may_be_batch(const Evaluation& e, const GetView& request) {
  return request.keys.size() >= e.context.limits().packed_locks_least && e.txn.id &&
         request.wait != WaitPolicy::kPass && request.wait != WaitPolicy::kPeek &&
         (request.scope == LockScope::kAll || request.scope == LockScope::kPresent) &&
         std::ranges::adjacent_find(request.keys, std::greater_equal<>()) == request.keys.end();
}

bool has_pending_writes(Evaluation& e, const KeySpan& span) {
  for (const auto& [stored, run] : e.state.runs.from(span.start)) {
    if (run.first >= span.end) break;
    if (run.overlaps(span)) return true;
  }
  if (!e.look_for_intents()) return false;
  const auto intents = e.view->plains(storage::Keyspace::kIntent, span);
  return intents->valid() || !intents->status().ok();
}

// False: the key is too far ahead, or has no version.
bool walk_to(storage::RowIterator& rows, BytesView key) {
  for (size_t passed = 0; rows.valid() && passed <= kBatchGapMax; ++passed, rows.next()) {
    if (const int order = rows.key().compare(key); order >= 0) return order == 0;
    if (storage::is_large_row(rows.value())) break;
  }
  return false;
}

bool read_unchanged(Evaluation& e, std::span<const Bytes> keys, const KeySpan& span, RowSet& out) {
  storage::RowIteratorOptions options;
  options.span = span;
  options.ts = Timestamp::max();
  options.with_deleted = true;
  auto rows = e.view->rows(options);
  const size_t bytes_max = std::min<size_t>(kBatchBytesMax, e.context.limits().get_bytes);
  for (const Bytes& key : keys) {
    storage::Version newest;
    if (rows != nullptr && walk_to(*rows, key)) {
      newest = {rows->ts(), false, rows->value()};
    } else {
      rows.reset();
      const auto found = e.view->newest(key);
      if (!found.ok() || !*found) return false;
      newest = **found;
    }
    // The iterator gives a tombstone as an empty row.
    if (newest.deleted || newest.value.empty() || out.bytes() + newest.value.size() > bytes_max)
      return false;
    if (newest.ts > e.read_ts && !e.planted.has<"batch_locks_past_snapshot">()) return false;
    if (out.size() == 1) out.reserve(keys.size(), std::min(keys.size() * out.bytes(), bytes_max));
    out.add(key, newest.value, newest.ts);
    if (rows != nullptr) rows->next();
  }
  return true;
}

}  // namespace

bool try_lock_batch(Evaluation& e, const GetView& request, GetResponse& out) {
  if (!may_be_batch(e, request)) return false;
  const KeySpan span{request.keys.front(), key_successor(request.keys.back())};
  if (has_pending_writes(e, span) || !read_unchanged(e, request.keys, span, out.rows) ||
      !e.state.locks.try_lock_packed(request.keys, e.txn, request.lock)) {
    out.rows.clear();
    return false;
  }
  MARK("range: rows are locked as one block");
  // It only saves the commit an attempt, which looks at each key itself. So two keys stand for all.
  for (const Bytes* key : {&request.keys.front(), &request.keys.back()})
    out.floor.forward(e.state.reads.floor(*key, kAllColumns, e.txn.id, e.read_ts));
  if (e.txn.isolation == Isolation::kReadCommitted) return true;
  for (const BytesView key : request.keys)
    e.state.reads.add(key, e.read_ts, used_columns(request.columns), e.txn.id);
  return true;
}

}  // namespace quorate::range
