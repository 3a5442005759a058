#include "range/eval/get_batch.h"

#include <algorithm>

#include "base/mark.h"
#include "range/eval/commit_checks.h"
#include "range/eval/give_row.h"
#include "range/eval/program_runner.h"
#include "range/large_gets.h"

namespace quorate::range {
namespace {

// Fewer keys are not worth the set-up, unless a program saves sending their rows.
constexpr size_t kBatchKeysLeast = 8;

KeySpan hull_of_keys(std::span<const Bytes> keys) {
  const auto [first, last] = std::ranges::minmax_element(keys);
  return {*first, key_successor(*last)};
}

// Most intents of a range lie elsewhere, and then one search spares one for each key.
Verdict wait_for_row_intents(Evaluation& e, std::span<const Bytes> keys) {
  if (!e.look_for_intents()) return Verdict::kDone;
  const auto intents = e.view->plains(storage::Keyspace::kIntent, hull_of_keys(keys));
  if (!intents->valid()) return intents->status().ok() ? Verdict::kDone : e.fail(intents->status());
  for (const Bytes& key : keys) {
    const auto intent = e.foreign_intent(key);
    if (!intent.ok()) return e.fail(intent.status());
    if (*intent && !(*intent)->lock_only && (*intent)->ts <= e.uncertainty)
      return e.block_on_intent(key, **intent);
  }
  return Verdict::kDone;
}

// So many keys would fill a good part of the cache's table, and push most writers anyway.
void remember_batch(Evaluation& e, const GetView& request) {
  if (request.keys.size() >= e.context.limits().dense_get_keys) {
    MARK("range: a batch of keys is one span in the timestamp cache");
    KeySpan hull = hull_of_keys(request.keys);
    if (e.planted.has<"batch_hull_short">()) hull.end.pop_back();
    return e.remember_read(hull, e.read_ts, request.columns);
  }
  const runtime::RangeHold hold(e.reads_mutex);
  for (const Bytes& key : request.keys)
    e.state.reads.add(BytesView(key), e.read_ts, used_columns(request.columns), e.txn.id);
}

// Gives the rows that are present.
Lanes fill_page(Evaluation& e, std::span<const Bytes> keys,
                const std::optional<storage::Version>* versions, storage::RowRef* page) {
  Lanes present = 0;
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::optional<storage::Version>& version = versions[i];
    if (version && version->ts > e.read_ts) e.need.forward(version->ts);
    if (version && !version->deleted) {
      present |= lane_bit(i);
      page[i] = {keys[i], version->value, version->ts};
    } else {
      page[i] = {keys[i], {}, base_of(e, version)};
    }
  }
  return present;
}

}  // namespace

bool is_plain_batch(const Evaluation& e, const GetView& request) {
  return request.lock == LockMode::kNone && e.state.runs.empty() && !request.keys.empty() &&
         (request.keys.size() >= std::min(kBatchKeysLeast, e.context.limits().dense_get_keys) ||
          (request.program != nullptr && e.is_remote()));
}

Verdict get_batch(Evaluation& e, const GetView& request, GetResponse& out) {
  if (const Verdict v = wait_for_row_intents(e, request.keys); v != Verdict::kDone) return v;
  std::optional<ProgramRunner> program;
  if (request.program != nullptr)
    program.emplace(*request.program, ProgramRunner::Answer::kOfGet, e.is_remote());
  out.rows.reserve(request.keys.size(), request.keys.size() * request.keys[0].size());
  std::optional<storage::Version> versions[kPageRows];
  storage::RowRef page[kPageRows];
  size_t bytes = 0;  // also of rows that are not returned, since nothing interrupts a get
  for (std::span<const Bytes> rest = request.keys; !rest.empty();) {
    const Result<size_t> count =
        e.view->get_each(rest.first(std::min(kPageRows, rest.size())), e.uncertainty, versions);
    if (!count.ok()) return e.fail(count.status());
    const Lanes present = fill_page(e, rest.first(*count), versions, page);
    for (size_t i = 0; i < *count; ++i) {
      if (bytes > e.context.limits().get_bytes) return e.fail(get_too_large());
      bytes += page[i].key.size() + page[i].value.size() + sizeof(RowSet::Item);
      if (!has_room_for_row(out.rows, page[i].value, e.refuses_large_rows))
        return e.fail(out_of_memory());
      if (program) continue;
      if ((present & lane_bit(i)) != 0)
        out.rows.add(page[i].key, page[i].value, page[i].ts);
      else
        out.rows.add_absent(page[i].key, page[i].ts);
    }
    if (program) program->run({page, *count}, present, out.rows);
    rest = rest.subspan(*count);
  }
  if (program) out.summary = program->finish(out.rows);
  if (!e.need) remember_batch(e, request);
  return Verdict::kDone;
}

}  // namespace quorate::range
