#include "backup/format/log_merge.h"

#include <algorithm>
#include <deque>
#include <span>

#include "backup/format/blocking.h"
#include "backup/format/log_cursor.h"
#include "backup/format/log_writer.h"
#include "backup/format/version_key.h"
#include "base/memory_claim.h"

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;

constexpr size_t kMergeStepBytes = 256u << 10;
// What is fetched ahead, before and after it is decompressed, and one new object.
constexpr uint64_t kMergeMemoryBytes = 2 * kLogsAheadBytes + WriterOptions().object_bytes;

// A log that reaches over a layer's time goes with the later ones, so the earlier can expire.
bool border_before(const Manifest& manifest, size_t index) {
  const Log &previous = manifest.logs[index - 1], &log = manifest.logs[index];
  const auto layer = std::ranges::lower_bound(manifest.layers, log.after, {}, &Layer::as_of);
  return previous.upto != log.after || previous.cluster_version != log.cluster_version ||
         (layer != manifest.layers.end() && layer->as_of < log.upto);
}

// Among logs without a border. If `closed`, no more will come.
std::span<const Log> logs_to_merge(std::span<const Log> logs, bool closed, uint32_t level,
                                   size_t width) {
  const auto fits = [&](const Log& log) {
    return closed ? log.level <= level : log.level == level;
  };
  for (auto end = logs.begin(); end != logs.end();) {
    const auto first = std::find_if(end, logs.end(), fits);
    end = std::find_if_not(first, logs.end(), fits);
    const size_t count = end - first;
    if (count >= (closed ? 2 : width)) return {first, std::min(count, width)};
  }
  return {};
}

// safety: merge-keeps-all
class LogMerger {
 public:
  LogMerger(const Folder& folder, LogWriter& writer, const CancelToken& cancel)
      : source_{&folder}, writer_(writer), cancel_(cancel) {}

  Task<Status> merge(const std::vector<Log>* logs) {
    uint64_t row_bytes = 0;
    for (const Log& log : *logs) row_bytes += log.root.totals.row_bytes;
    MemoryClaim memory;
    CO_RETURN_IF_ERROR(memory.raise_to(std::min(3 * row_bytes, kMergeMemoryBytes)));
    for (const Log& log : *logs) {
      if (log.empty()) continue;
      cursors_.emplace_back(source_, log.root, KeySpan::all(), false,
                            ahead_bytes_of(log, row_bytes));
      CO_RETURN_IF_ERROR(co_await refill(&cursors_.back()));
    }
    while (!heap_.empty()) {
      std::ranges::pop_heap(heap_, std::greater(), &LayerCursor::key);
      LayerCursor* const rows = heap_.back();
      heap_.pop_back();
      if (rows->large())
        CO_RETURN_IF_ERROR(co_await copy_large(rows));
      else
        copy(rows->key(), rows->value());
      rows->next();
      if (rows->at_row())
        push(rows);
      else
        CO_RETURN_IF_ERROR(co_await refill(rows));
      if (unflushed_ < kMergeStepBytes) continue;
      unflushed_ = 0;
      CO_RETURN_IF_ERROR(co_await writer_.flush(cancel_));
      co_await runtime::yield(*source_.folder->env().executor);
    }
    co_return Status();
  }

 private:
  void push(LayerCursor* rows) {
    heap_.push_back(rows);
    std::ranges::push_heap(heap_, std::greater(), &LayerCursor::key);
  }

  Task<Status> refill(LayerCursor* rows) {
    while (!rows->at_row() && !rows->ended()) CO_RETURN_IF_ERROR(co_await rows->load(cancel_));
    if (rows->at_row()) push(rows);
    co_return Status();
  }

  void copy(BytesView key, std::optional<BytesView> value) {
    const PlantedBugs& planted = source_.folder->planted();
    if (planted.has<"merge_drops_versions">()) {
      if (format::version_prefix(key) == last_prefix_) return;
      last_prefix_ = format::version_prefix(key);
    }
    writer_.add_row(key, value);
    unflushed_ += key.size() + (value ? value->size() : 0);
  }

  Task<Status> copy_large(const LayerCursor* rows) {
    HeldValue value = rows->hold();
    CO_RETURN_IF_ERROR(co_await fetch_large(source_, &value, cancel_));
    const auto work = [&] {
      copy(rows->key(), value.bytes);
      return Status();
    };
    co_return co_await format::blocking(source_.folder->env(), work);
  }

  const format::Source source_;
  LogWriter& writer_;
  const CancelToken cancel_;
  std::deque<LayerCursor> cursors_;
  std::vector<LayerCursor*> heap_;
  size_t unflushed_ = 0;
  Bytes last_prefix_;  // for the planted bug
};

}  // namespace

std::optional<LogMerge> choose_merge(const Manifest& manifest, const MergeWidths& widths) {
  const std::span<const Log> all = manifest.logs;
  for (uint32_t level = 0; level < kBundleLevel; ++level) {
    for (size_t first = 0, end = 1; end <= all.size(); ++end) {
      const bool closed = end < all.size();
      if (closed && !border_before(manifest, end)) continue;
      const auto logs =
          logs_to_merge(all.subspan(first, end - first), closed, level, widths[level]);
      if (!logs.empty()) return LogMerge{{logs.begin(), logs.end()}, level + 1};
      first = end;
    }
  }
  return std::nullopt;
}

Task<Result<Log>> merge_logs(Folder folder, std::string id, LogMerge merge, WriterOptions options,
                             CancelToken cancel) {
  Log log{id, merge.logs.front().after, merge.logs.back().upto, merge.logs.back().cluster_version};
  if (merge.level == kBundleLevel) {
    for (const Log& part : merge.logs) log.parts.push_back(part.id);
    format::ObjectBuilder bundle(folder, id);
    bundle.set_logs(merge.logs);
    CO_ASSIGN_OR_RETURN(log.root, co_await bundle.store(cancel));
  } else {
    LogWriter writer(folder, id, options);
    LogMerger merger(folder, writer, cancel);
    CO_RETURN_IF_ERROR(co_await merger.merge(&merge.logs));
    CO_ASSIGN_OR_RETURN(log,
                        co_await writer.finish(log.after, log.upto, log.cluster_version, cancel));
  }
  log.level = merge.level;
  co_return std::move(log);
}

bool apply_merge(Manifest& manifest, const LogMerge& merge, Log merged, Timestamp now) {
  const auto old = std::ranges::search(manifest.logs, merge.logs, {}, &Log::id, &Log::id);
  if (old.empty()) return false;
  merged.upto = old.back().upto;  // append_log() may have extended it
  for (const Log& log : old) {
    if (merged.level != kBundleLevel && !log.empty())
      manifest.dropped.push_back({log.id, now, /*merged=*/true});
  }
  old.front() = std::move(merged);
  manifest.logs.erase(old.begin() + 1, old.end());
  return true;
}

}  // namespace quorate::backup
