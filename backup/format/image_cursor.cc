#include "backup/format/image_cursor.h"

#include <algorithm>

#include "backup/format/blocking.h"
#include "backup/format/version_key.h"
#include "runtime/contain.h"

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;

constexpr size_t kLoadsAtOnce = 16;
// Deleted and newer versions fill no chunk, and a cache never waits. So work is counted, in keys.
constexpr size_t kWorkBetweenYields = 16'384, kWorkOfLoading = 512;

}  // namespace

Task<Result<ImageLogs>> logs_of(format::Source source, const Image* image, CancelToken cancel) {
  ImageLogs out;
  for (const Log& log : image->logs) {
    if (log.level != kBundleLevel) {
      out.logs.push_back(&log);
      continue;
    }
    CO_ASSIGN_OR_RETURN(const auto bundle, co_await format::read_bundle(source, &log, cancel));
    for (const Log& part : bundle->logs) out.logs.push_back(&part);
    out.bundles.push_back(bundle);
  }
  std::erase_if(out.logs, [image](const Log* log) {
    return log->empty() || log->upto <= image->base || log->after >= image->as_of;
  });
  co_return std::move(out);
}

size_t count_logs(const Image& image) {
  size_t count = 0;
  for (const Log& log : image.logs) count += std::max<size_t>(log.parts.size(), 1);
  return count;
}

Task<Result<Image>> find_again(const Folder* folder, const Image* image, Status failure,
                               CancelToken cancel) {
  if (failure.code() != StatusCode::kCorruption) co_return failure;
  const Result<std::optional<Manifest>> manifest = co_await folder->newest_manifest(cancel);
  if (!manifest.ok() && manifest.status().code() != StatusCode::kCorruption)
    co_return manifest.status();
  if (!manifest.ok() || !*manifest) co_return failure;
  std::optional<Image> found = image_at(**manifest, image->as_of);
  if (!found || found->as_of != image->as_of)
    co_return std::move(failure).with_detail("The moment that is being read has expired.");
  if (found->base == image->base &&
      std::ranges::equal(found->logs, image->logs, {}, &Log::id, &Log::id))
    co_return failure;
  co_return std::move(*found);
}

Task<Status> ImageCursor::open(CancelToken cancel) {
  CHECK(!image_.layers.empty());
  for (const ObjectRef& root : image_.layers)
    layers_.push_back(
        std::make_unique<LayerCursor>(source_, root, span_, reverse_, kAheadBytesMax));
  CO_ASSIGN_OR_RETURN(const ImageLogs all, co_await logs_of(source_, &image_, cancel));
  uint64_t row_bytes = 0;
  for (const Log* log : all.logs) row_bytes += log->root.totals.row_bytes;
  const KeySpan versions = format::versions_span(span_, image_.as_of);
  for (const Log* log : all.logs) {
    spent_.push_back(&logs_.emplace_back(source_, *log, versions, reverse_,
                                         ahead_bytes_of(*log, row_bytes), image_.base,
                                         image_.as_of));
  }
  co_return Status();
}

Task<Result<RowChunk>> ImageCursor::read(size_t max_rows, size_t max_bytes, CancelToken cancel) {
  CO_RETURN_IF_ERROR(cancel.status());
  if (layers_.empty()) CO_RETURN_IF_ERROR(co_await open(cancel));
  RowChunk chunk;
  for (size_t work = 0; !ended_ && chunk.size() < max_rows && chunk.bytes() < max_bytes;) {
    work += 1 + spent_.size();
    CO_RETURN_IF_ERROR(step(chunk));
    if (large_) {
      CO_RETURN_IF_ERROR(co_await fetch_large(source_, &large_->second, cancel));
      const auto copy = [&] {
        chunk.add(large_->first, *large_->second.bytes);
        return Status();
      };
      CO_RETURN_IF_ERROR(co_await format::blocking(source_.folder->env(), copy));
      large_.reset();
    } else if (!drained_.empty()) {
      work += kWorkOfLoading;
      CO_RETURN_IF_ERROR(co_await load_drained(cancel));
    }
    if (work < kWorkBetweenYields) continue;
    work = 0;
    co_await runtime::yield(*source_.folder->env().executor);
    CO_RETURN_IF_ERROR(cancel.status());
  }
  co_return std::move(chunk);
}

Task<Status> ImageCursor::load_drained(CancelToken cancel) {
  while (!drained_.empty()) {
    std::vector<Task<Status>> loads;
    for (; !drained_.empty() && loads.size() < kLoadsAtOnce; drained_.pop_back())
      loads.push_back(runtime::contained(&source_.folder->env(), "reading a backup",
                                         drained_.back()->load(cancel)));
    const std::vector<Status> outcomes =
        co_await runtime::when_all(*source_.folder->env().executor, std::move(loads));
    for (const Status& outcome : outcomes) CO_RETURN_IF_ERROR(outcome);
  }
  co_return Status();
}

Status ImageCursor::advance_logs() {
  size_t waiting = 0;
  for (LogCursor* log : spent_) {
    ASSIGN_OR_RETURN(const bool found, log->next());
    if (found) {
      heap_.push_back(log);
      std::ranges::push_heap(heap_, heap_order());
    } else if (!log->rows().ended()) {
      drained_.push_back(&log->rows());
      spent_[waiting++] = log;
    }
  }
  spent_.resize(waiting);
  return Status();
}

Status ImageCursor::step(RowChunk& chunk) {
  if (!spent_.empty()) RETURN_IF_ERROR(advance_logs());
  LayerCursor& newest = *layers_.front();
  if (!newest.at_row() && !newest.ended()) drained_.push_back(&newest);
  if (!drained_.empty()) return Status();
  if (newest.at_row() && (heap_.empty() || before(newest.key(), heap_.front()->key())))
    return take_from_layers(chunk);
  ended_ = heap_.empty();
  if (!ended_) take_from_logs(chunk);
  return Status();
}

void ImageCursor::take_from_logs(RowChunk& chunk) {
  const BytesView key = heap_.front()->key();
  const HeldValue& value = heap_.front()->value();
  if (value.large.object)
    large_.emplace(key, value);
  else if (value.bytes)
    chunk.add(key, *value.bytes);
  for (; !heap_.empty() && heap_.front()->key() == key; heap_.pop_back()) {
    spent_.push_back(heap_.front());
    std::ranges::pop_heap(heap_, heap_order());
  }
  LayerCursor& newest = *layers_.front();
  if (newest.at_row() && newest.key() == key) newest.next();
}

Status ImageCursor::take_from_layers(RowChunk& chunk) {
  const BytesView key = layers_.front()->key();
  size_t depth = 0;
  for (; !layers_[depth]->value(); ++depth) {
    if (depth + 1 < layers_.size()) {
      LayerCursor& older = *layers_[depth + 1];
      older.skip_to(key);
      if (older.at_row() && older.key() == key) continue;
      if (!older.at_row() && !older.ended()) {
        drained_.push_back(&older);
        return Status();
      }
    }
    return layers_[depth]->damaged("it refers to a row that the backup before it lacks");
  }
  if (layers_[depth]->large())
    large_.emplace(key, layers_[depth]->hold());
  else
    chunk.add(key, *layers_[depth]->value());
  for (size_t i = 0; i <= depth; ++i) layers_[i]->next();
  return Status();
}

}  // namespace quorate::backup
