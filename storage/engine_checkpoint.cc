// How a memtable gets into the checkpoint.
#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>

#include "base/archive.h"
#include "base/limits.h"
#include "base/mark.h"
#include "runtime/memory_pressure.h"
#include "storage/engine_format.h"
#include "storage/engine_impl.h"

namespace quorate::storage {
namespace {

// LMDB holds all pages of a part in memory. While that is short, a part has about so many bytes.
constexpr size_t kShortPartBytes = 1u << 20;
constexpr runtime::Duration kLogPollDelay = std::chrono::milliseconds(2);
// History entries that one checkpoint's sweeps look at: few, as they hold LMDB's one writer, but
// more than it has written, or history would grow without end.
constexpr size_t kSweepEntriesLeast = 50'000, kSweepEntriesPerWritten = 3;
// A sweep goes through neighbours, so it changes fewer pages than as many rows do.
constexpr size_t kSweepEntriesPerRow = 8;
// Of a checkpoint's progress, as writers are paced by it. Rows have the rest.
constexpr double kSealShare = 0.05, kSweepShare = 0.2;

double share_done(size_t done, size_t all) {
  return done >= all ? 1 : static_cast<double>(done) / static_cast<double>(all);
}

}  // namespace

Status EngineImpl::note_failure(Status why) {
  if (!failed_.ok()) return failed_;
  failed_ = why;
  env_.log.error("stopping the store: {}", failed_.message());
  room_.wake_all();
  return failed_;
}

// Any write does it.
runtime::Task<void> EngineImpl::return_space() {
  if (!turn_.try_acquire(1)) co_return;
  Turn turn(turn_);
  auto nothing = [](CheckpointWriter&, BucketEditor&) { return Status(); };
  (void)co_await write_extra(nothing, {}, {});
}

runtime::Task<Status> EngineImpl::checkpoint_now() {
  CO_RETURN_IF_ERROR(co_await turn_.acquire(1));
  Turn turn(turn_);
  co_return co_await flush_all();
}

runtime::Task<Status> EngineImpl::flush_all() {
  // First the one that rests or that a failure left frozen, then what is active now.
  if (frozen_ != nullptr && !options_.planted.has<"flush_only_resting">())
    CO_RETURN_IF_ERROR(co_await flush());
  co_return co_await flush();
}

bool EngineImpl::log_covers(const Memtable& memtable) const {
  for (auto [range, index] : memtable.applied) {
    // A range that was removed meanwhile has no log to wait for.
    if (log_->replica(range) && log_->durable_index(range) < index) return false;
  }
  return true;
}

// A checkpoint covers only what this log has synced (safety: checkpoint-whole).
runtime::Task<Status> EngineImpl::wait_for_log(std::shared_ptr<const Memtable> memtable) {
  if (options_.planted.has<"checkpoint_unsynced">()) co_return Status();
  CO_RETURN_IF_ERROR(co_await log_->sync());
  while (!log_covers(*memtable)) {
    MARK("storage: a checkpoint waits for the log");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kLogPollDelay));
    CO_RETURN_IF_ERROR(co_await log_->sync());
  }
  co_return Status();
}

void EngineImpl::freeze() {
  frozen_ = std::exchange(active_, std::make_shared<Memtable>());
  large_growth_ = 0;
  write_sizes_ = {};
  late_.frozen_at = env_.executor->now();
  late_.frozen_from = std::exchange(late_.active_from, log_->position());
  for (ViewOfCore& now : now_) now.view.reset();
  room_.wake_all();
}

runtime::Task<Status> EngineImpl::flush() {
  CO_RETURN_IF_ERROR(health());
  if (frozen_ == nullptr) freeze();
  CO_RETURN_IF_ERROR(co_await wait_for_log(frozen_));
  pace_.begin(memtable_fill(), env_.executor->now());
  const absl::Cleanup end = [this] { pace_.end(memtable_fill()); };
  CO_ASSIGN_OR_RETURN(const size_t to_sweep, co_await write_frozen());
  // A hundred thousand small frees: not on the executor.
  runtime::Callback free = [memtable = std::exchange(frozen_, nullptr)]() mutable {
    memtable.reset();
  };
  forget_dead_spans();
  late_.hurried = false;
  counters_.checkpoints.add();
  room_.wake_all();
  co_await env_.disk->run_blocking(std::move(free));
  co_await sweep(to_sweep);
  co_return failed_;
}

// Gives the number of history entries that sweeps may still look at.
runtime::Task<Result<size_t>> EngineImpl::write_frozen() {
  const Memtable* const memtable = frozen_.get();
  const size_t part_sweep = kSweepEntriesPerRow * options_.checkpoint_rows;
  size_t sweep_left = kSweepEntriesLeast + std::exchange(unswept_, 0), rank = 0;
  const MemRow* next = memtable->row_at(0);
  do {
    auto part = std::make_shared<CheckpointInput>();
    part->memtable = frozen_;
    part->rows_from = next;
    size_t rows = options_.checkpoint_rows;
    if (runtime::memory_is_short()) {
      rows = std::min(rows, 1 + memtable->rows() * kShortPartBytes / (memtable->bytes() + 1));
      runtime::make_room(std::min(memtable->bytes(), limits::kLargeValueBytes) +
                         2 * kShortPartBytes);
    }
    rank += rows;
    part->rows_until = next = memtable->row_at(rank);
    const double share = 1 - kSweepShare - (next == nullptr ? 0 : kSealShare);
    pace_.step(share * share_done(rank, memtable->versioned_rows()), env_.executor->now());
    co_await prefetcher_.fetch_rows(part->rows_from, part->rows_until);
    if (next == nullptr || options_.planted.has<"seal_before_rows">()) {
      part->sweep_entries = std::min(sweep_left, part_sweep);
      sweep_left -= part->sweep_entries;
      co_await prefetch_sweep(part->sweep_entries);
      part->seal = log_->changes_for_checkpoint();
    }
    MARK_IF(next != nullptr, "storage: a checkpoint writes rows ahead of its seal");
    CO_ASSIGN_OR_RETURN(const size_t history, co_await write_part(std::move(part)));
    sweep_left += kSweepEntriesPerWritten * history;
    unswept_ += history;
  } while (next != nullptr);
  co_return sweep_left;
}

runtime::Task<void> EngineImpl::sweep(size_t entries) {
  for (size_t done = 0; done < entries && thresholds_.is_sweep_due();) {
    auto part = std::make_shared<CheckpointInput>();
    part->sweep_entries = std::min(entries - done, kSweepEntriesPerRow * options_.checkpoint_rows);
    done += part->sweep_entries;
    pace_.step(1 - kSweepShare * (1 - share_done(done, entries)), env_.executor->now());
    co_await prefetch_sweep(part->sweep_entries);
    const Result<size_t> swept = co_await write_part(std::move(part));
    // The checkpoint stands without it.
    if (!swept.ok()) break;
  }
}

runtime::Task<void> EngineImpl::prefetch_sweep(size_t entries) {
  return prefetcher_.fetch_swept(thresholds_.due_sweeps(entries), entries);
}

// Gives the number of history entries that it wrote.
runtime::Task<Result<size_t>> EngineImpl::write_part(std::shared_ptr<CheckpointInput> input) {
  input->thresholds = &thresholds_;
  input->buckets = &buckets_;
  input->stores_times = options_.may_store_times();
  input->planted = options_.planted;
  auto output = std::make_shared<CheckpointOutput>();
  auto fill = [input, output, blocks = options_.may_store_blocks(),
               faults = options_.major_faults](CheckpointWriter& w) {
    if (blocks) w.allow_blocks();
    const uint64_t before = faults();
    Status filled = write_checkpoint(*input, w, *output);
    output->major_faults = faults() - before;
    return filled;
  };
  raises_.emplace();
  Status written = co_await checkpoint_->write(std::move(fill));
  for (const auto& [span, threshold] : *raises_) thresholds_.raise(span, threshold);
  raises_.reset();
  if (!written.ok()) {
    if (input->seal) log_->checkpoint_failed(*input->seal);
    // A full disk passes; anything else is for good.
    if (written.code() != StatusCode::kResourceExhausted)
      co_return note_failure(written.with_context("the checkpoint"));
    counters_.failures().add();
    co_return written;
  }
  renew_readers();
  apply_changes(output->buckets, buckets_);
  prefetcher_.note_part(output->major_faults);
  counters_.checkpoint_faults.add(output->major_faults);
  counters_.rows.add(output->rows_written);
  counters_.history.add(output->history_written);
  if (damaged_.empty()) damaged_ = std::move(output->damaged);
  for (const auto& sweep : output->sweeps) thresholds_.swept(sweep);
  if (input->seal) {
    for (auto [range, index] : input->memtable->applied) checkpointed_[range] = index;
    log_->checkpointed(*input->seal, input->memtable->applied.ordered());
  }
  input->memtable.reset();
  co_return output->history_written;
}

runtime::Task<Status> EngineImpl::write_extra(
    std::function<Status(CheckpointWriter&, BucketEditor&)> fill,
    std::map<RangeId, LogIndex> applied, std::map<RangeId, LogGroupMeta> metas) {
  auto changes = std::make_shared<DurableLog::Changes>(log_->changes_for_checkpoint());
  for (auto& [range, meta] : metas) changes->groups[range] = std::move(meta);
  auto editor = std::make_shared<BucketEditor>(buckets_, options_.may_store_times());
  auto work = [changes, editor, fill = std::move(fill), applied,
               blocks = options_.may_store_blocks()](CheckpointWriter& w) {
    if (blocks) w.allow_blocks();
    RETURN_IF_ERROR(fill(w, *editor));
    for (auto [range, index] : applied) {
      RETURN_IF_ERROR(w.put(meta_applied_key(range), encode(index)));
    }
    RETURN_IF_ERROR(write_log_changes(*changes, w));
    return editor->finish(w);
  };
  Status written = co_await checkpoint_->write(std::move(work));
  if (!written.ok()) {
    log_->checkpoint_failed(*changes);
    // A full disk passes, and a bad snapshot is its sender's fault.
    bool passes = written.code() == StatusCode::kResourceExhausted ||
                  written.code() == StatusCode::kInvalidArgument;
    if (passes) co_return written;
    co_return note_failure(written.with_context("the checkpoint"));
  }
  renew_readers();
  forget_dead_spans();
  apply_changes(editor->take(), buckets_);
  for (auto [range, index] : applied) checkpointed_[range] = index;
  log_->checkpointed(*changes, applied);
  co_return Status();
}

}  // namespace quorate::storage
