// Ranges copied out, verified and cleared.
#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "base/mark.h"
#include "storage/engine_format.h"
#include "storage/engine_impl.h"
#include "storage/snapshot_format.h"

namespace quorate::storage {
namespace {

constexpr size_t kClearedAtOnce = 20'000;   // keys of one transaction
constexpr size_t kHeldBytesMax = 8u << 20;  // of the keys that one step removes, about

std::string spool_directory(const std::string& store) { return store + "/spool"; }

// Cuts what a reader has of some spans into encoded chunks.
class ChunkMaker {
 public:
  ChunkMaker(std::unique_ptr<CheckpointReader> reader, std::vector<StoredSpan> spans,
             size_t chunk_bytes)
      : reader_(std::move(reader)), spans_(std::move(spans)), chunk_bytes_(chunk_bytes) {}

  bool done() const { return span_ == spans_.size(); }

  Result<Bytes> next() {
    SnapshotChunk chunk;
    chunk.number = number_++;
    size_t bytes = 0;
    const std::unique_ptr<CheckpointCursor> cursor = reader_->cursor();
    for (; !done(); ++span_) {
      StoredSpan& rest = spans_[span_];
      for (bool more = cursor->seek(rest.start); more && rest.contains(cursor->key());
           more = cursor->next()) {
        if (bytes >= chunk_bytes_) {
          rest.start = cursor->key();
          return encode_chunk(chunk);
        }
        const auto& [key, value] = chunk.records.emplace_back(cursor->key(), cursor->value());
        RETURN_IF_ERROR(verify_stored(key, value));  // damage must not spread
        bytes += key.size() + value.size();
        ++total_;
      }
    }
    RETURN_IF_ERROR(reader_->status());
    chunk.last = true;
    chunk.total = total_;
    return encode_chunk(chunk);
  }

 private:
  const std::unique_ptr<CheckpointReader> reader_;  // of its own: the helper's
  std::vector<StoredSpan> spans_;
  const size_t chunk_bytes_;
  size_t span_ = 0;
  uint64_t number_ = 0, total_ = 0;
};

}  // namespace

// --- clearing ---

runtime::Task<Status> EngineImpl::clear_replica(RangeId range, KeySpan span) {
  CO_RETURN_IF_ERROR(co_await mark_for_clearing(range, span));
  co_return co_await clear_span(range, span);
}

runtime::Task<Status> EngineImpl::mark_for_clearing(RangeId range, KeySpan span) {
  CO_RETURN_IF_ERROR(co_await turn_.acquire(1));
  Turn turn(turn_);
  // What the memtables hold of the span goes into the checkpoint first, and dies there.
  CO_RETURN_IF_ERROR(co_await flush_all());
  // A sweep would take a row's tombstone away before its history has come.
  if (!options_.planted.has<"in_place_swept">()) thresholds_.forget(span);
  auto mark = [range, span](CheckpointWriter& w, BucketEditor&) {
    return w.put(meta_clear_key(range), encode(span));
  };
  co_return co_await write_extra(std::move(mark), {}, {});
}

runtime::Task<Status> EngineImpl::clear_span(RangeId range, KeySpan span, bool keep_mark) {
  auto spans = std::make_shared<const std::vector<StoredSpan>>(stored_spans(range, span));
  auto done = std::make_shared<bool>(false);
  while (!*done) {
    CO_RETURN_IF_ERROR(co_await turn_.acquire(1));
    Turn turn(turn_);
    auto step = [spans, done, range, keep_mark](CheckpointWriter& w, BucketEditor& buckets) {
      std::vector<Bytes> doomed;
      size_t bytes = 0;
      const auto has_room = [&] { return doomed.size() < kClearedAtOnce && bytes < kHeldBytesMax; };
      for (const StoredSpan& s : *spans) {
        std::unique_ptr<CheckpointCursor> cursor = w.cursor();
        bool more = cursor->seek(s.start);
        for (; more && has_room(); more = cursor->next()) {
          if (!s.end.empty() && cursor->key() >= s.end) break;
          bytes += doomed.emplace_back(cursor->key()).size();
          buckets.remove(cursor->key(), cursor->value());
        }
      }
      RETURN_IF_ERROR(w.remove_all(doomed));
      *done = has_room();
      if (!*done) return Status();
      RETURN_IF_ERROR(w.remove(meta_applied_key(range)));
      return keep_mark ? Status() : w.remove(meta_clear_key(range));
    };
    CO_RETURN_IF_ERROR(co_await write_extra(std::move(step), {}, {}));
  }
  applied_.erase(range);
  checkpointed_.erase(range);
  co_return Status();
}

// --- copying out ---

// Chunks are made as they are asked for. A reader keeps pages from being used again, so after a
// while the rest is copied into a spool file (safety: map).
class EngineImpl::Outgoing : public Engine::SnapshotReader {
 public:
  Outgoing(EngineImpl& store, SnapshotInfo info, std::vector<StoredSpan> spans)
      : store_(store),
        info_(info),
        maker_(std::make_unique<ChunkMaker>(store.checkpoint_->read(), std::move(spans),
                                            store.options_.snapshot_chunk_bytes)),
        making_(*store.env_.executor, 1),
        scope_(*store.env_.executor) {
    scope_.spawn(spool_late());
  }
  ~Outgoing() override {
    scope_.cancel_all();
    if (!path_.empty()) store_.scope_.spawn(store_.remove_spool_file(path_));
  }
  const SnapshotInfo& info() const override { return info_; }

  runtime::Task<Result<Bytes>> next_chunk() override {
    CO_RETURN_IF_ERROR(co_await making_.acquire(1));
    Turn turn(making_);
    CO_RETURN_IF_ERROR(failed_);
    if (spooled_.empty()) co_return co_await make_chunk();
    const auto [offset, size] = spooled_.front();
    spooled_.pop_front();
    CO_ASSIGN_OR_RETURN(Bytes chunk, co_await file_->read_at(offset, size));
    if (chunk.size() != size) co_return internal_error("snapshot spool file is truncated");
    co_return std::move(chunk);
  }

 private:
  runtime::Task<Result<Bytes>> make_chunk() {
    Result<Bytes> chunk = Bytes();
    if (maker_ == nullptr) co_return chunk;
    runtime::Callback make = [this, &chunk] { chunk = maker_->next(); };
    co_await store_.env_.disk->run_blocking(std::move(make));
    if (!chunk.ok()) failed_ = chunk.status();
    if (!chunk.ok() || maker_->done()) maker_.reset();
    co_return chunk;
  }

  runtime::Task<void> spool_late() {
    (void)co_await runtime::sleep_for(*store_.env_.executor, store_.options_.memtable_age / 2);
    while (maker_ != nullptr) {
      (void)co_await making_.acquire(1);
      Turn turn(making_);
      if (maker_ == nullptr) break;
      failed_ = co_await spool_chunk();
      if (!failed_.ok()) maker_.reset();
    }
  }

  runtime::Task<Status> spool_chunk();

  EngineImpl& store_;
  const SnapshotInfo info_;
  std::unique_ptr<ChunkMaker> maker_;  // null: all are made
  Status failed_;
  std::string path_;
  std::unique_ptr<runtime::File> file_;
  uint64_t file_bytes_ = 0;
  std::deque<std::pair<uint64_t, size_t>> spooled_;  // offsets and sizes, not yet read
  runtime::Semaphore making_;
  runtime::TaskScope scope_;
};

runtime::Task<Status> EngineImpl::Outgoing::spool_chunk() {
  runtime::Disk& disk = *store_.env_.disk;
  if (path_.empty()) {
    MARK("storage: the rest of a slow snapshot is spooled");
    path_ = fmt::format("{}/{}.snapshot", spool_directory(store_.options_.directory),
                        store_.next_spool_++);
    runtime::OpenOptions create{.create = true, .direct = false};
    CO_ASSIGN_OR_RETURN(file_, co_await disk.open(path_, create));
  }
  CO_ASSIGN_OR_RETURN(const Bytes chunk, co_await make_chunk());
  if (disk.free_bytes() < chunk.size() + store_.options_.disk_reserve_bytes / 4)
    co_return resource_exhausted("not enough disk space to spool a snapshot", sqlstate::kDiskFull);
  CO_RETURN_IF_ERROR(co_await file_->write_unsynced(file_bytes_, chunk));
  spooled_.emplace_back(file_bytes_, chunk.size());
  file_bytes_ += chunk.size();
  co_return Status();
}

runtime::Task<Result<std::unique_ptr<Engine::SnapshotReader>>> EngineImpl::make_snapshot(
    RangeId range, KeySpan span) {
  CO_RETURN_IF_ERROR(co_await turn_.acquire(1));
  Turn turn(turn_);
  CO_RETURN_IF_ERROR(co_await flush_all());
  SnapshotInfo info;
  // At least the truncated index: a child range that has applied nothing yet.
  info.index = std::max(checkpointed_index(range), log_->first_index(range).prev());
  info.term = log_->term(range, info.index);
  info.bytes = span_stats(span).bytes;
  if (info.index && !info.term) {
    co_return internal_error(
        fmt::format("r{}: no term at applied index {}", range.value, info.index.value));
  }
  std::unique_ptr<SnapshotReader> out =
      std::make_unique<Outgoing>(*this, info, stored_spans(range, span));
  co_return std::move(out);
}

// --- looking for damage ---

runtime::Task<Result<Engine::Verified>> EngineImpl::verify(RangeId range, KeySpan span, Bytes from,
                                                           uint64_t bytes_max) {
  struct Look {
    std::unique_ptr<CheckpointReader> reader;  // of its own: the helper's
    std::vector<StoredSpan> spans;
    Verified out;
    Status status;
  };
  auto look = std::make_unique<Look>();
  look->reader = checkpoint_->read();
  look->spans = stored_spans(range, span);
  std::sort(look->spans.begin(), look->spans.end(),
            [](const StoredSpan& a, const StoredSpan& b) { return a.start < b.start; });
  auto work = [look = look.get(), from, bytes_max] {
    std::unique_ptr<CheckpointCursor> cursor = look->reader->cursor();
    for (const StoredSpan& s : look->spans) {
      if (!s.end.empty() && from >= s.end) continue;
      for (bool more = cursor->seek(std::max(from, s.start)); more; more = cursor->next()) {
        if (!s.end.empty() && cursor->key() >= s.end) break;
        if (look->out.bytes >= bytes_max) {
          look->out.next = cursor->key();
          return;
        }
        look->out.bytes += cursor->key().size() + cursor->value().size();
        look->status = verify_stored(cursor->key(), cursor->value());
        if (!look->status.ok()) return;
      }
    }
    look->status = look->reader->status();
  };
  co_await env_.disk->run_blocking(std::move(work));
  CO_RETURN_IF_ERROR(look->status);
  co_return std::move(look->out);
}

runtime::Task<void> EngineImpl::remove_spool_file(std::string path) {
  // Left behind where it fails; the next start empties the spool.
  (void)co_await env_.disk->remove(path);
}

runtime::Task<Status> EngineImpl::empty_spool() {
  const std::string directory = spool_directory(options_.directory);
  CO_RETURN_IF_ERROR(co_await env_.disk->make_directory(directory));
  CO_ASSIGN_OR_RETURN(std::vector<std::string> names, co_await env_.disk->list(directory));
  for (const std::string& name : names) {
    CO_RETURN_IF_ERROR(co_await env_.disk->remove(directory + "/" + name));
  }
  Bytes staged(1, kStaging);
  if (!reader_->cursor()->seek(staged)) co_return Status();
  MARK("storage: a start drops a snapshot that was under way");
  co_return co_await drop_staged(std::move(staged));
}

}  // namespace quorate::storage
