// When a checkpoint begins, and who waits for it.
#include "base/mark.h"
#include "runtime/memory_pressure.h"
#include "storage/engine_impl.h"

namespace quorate::storage {
namespace {

constexpr runtime::Duration kRetryDelay = std::chrono::seconds(1);  // after a full disk
// Between checkpoints while the disk is short of space: what was removed is free only after two.
constexpr runtime::Duration kAgeWithoutSpace = std::chrono::seconds(2);
// Of the memtable where the disk is short of space. Each may change a page of its own.
constexpr size_t kRowsWithoutSpaceMax = 4'096;
constexpr runtime::Duration kPaceTick = std::chrono::milliseconds(2);
// One large write can use up the share of seconds. Small ones must not wait for so long.
constexpr runtime::Duration kSlowedMost = std::chrono::milliseconds(250);

double fill_of(uint64_t bytes, uint64_t limit) {
  return static_cast<double>(bytes) / static_cast<double>(limit);
}

}  // namespace

void EngineImpl::start_checkpoint() {
  if (checkpointing_ || !failed_.ok()) return;
  checkpointing_ = true;
  scope_.spawn(checkpoint_loop());
}

runtime::Task<void> EngineImpl::checkpoint_loop() {
  // What made us start may be the log's wish, with a memtable far from full.
  bool more = true;
  while (more && failed_.ok()) {
    Status done = co_await checkpoint_now();
    more = frozen_ != nullptr || memtable_full();
    if (!done.ok() && more) (void)co_await runtime::sleep_for(*env_.executor, kRetryDelay);
  }
  checkpointing_ = false;
}

runtime::Task<void> EngineImpl::age_loop() {
  runtime::Instant due = env_.executor->now() + options_.memtable_age;
  while (failed_.ok()) {
    const runtime::Duration left = due - env_.executor->now();
    (void)co_await runtime::sleep_for(*env_.executor, std::min(left, kAgeWithoutSpace));
    counters_.major_faults.set(options_.major_faults());
    counters_.memtable_bytes.set(memtable_use().bytes);
    if (checkpoint_->has_space_to_return()) co_await return_space();
    if (env_.executor->now() < due && space() == Space::kPlenty) continue;
    due = env_.executor->now() + options_.memtable_age;
    const bool changed = !active_->applied.empty() || thresholds_.is_sweep_due();
    if (changed || space() != Space::kPlenty) start_checkpoint();
  }
}

double EngineImpl::memtable_fill() const {
  return fill_of(stalling_bytes(), options_.memtable_bytes);
}

// A checkpoint needs room for all pages that it changes, before it frees what they were: small ones
// need less at a time. They also give back memory sooner.
bool EngineImpl::memtable_full() const {
  const size_t bytes = active_->bytes();
  if (bytes >= options_.memtable_bytes) return true;
  const bool large =
      bytes >= options_.memtable_bytes / 8 || active_->rows() >= kRowsWithoutSpaceMax;
  return large && (space() != Space::kPlenty || runtime::memory_is_short());
}

// Also while the checkpoint that will freeze it waits for its turn.
bool EngineImpl::write_stalled() const {
  return (frozen_ != nullptr || checkpointing_) && memtable_full() &&
         (large_growth_ == 0 || stalling_bytes() >= options_.memtable_bytes);
}

bool EngineImpl::apply_stalled() const {
  return (frozen_ != nullptr || checkpointing_) &&
         stalling_bytes() >= 2 * options_.memtable_bytes && !options_.planted.apply_without_limit;
}

Engine::MemtableUse EngineImpl::memtable_use() const {
  // Entries of up to memtable_bytes are applied together; rows and their places take several times
  // what small entries do.
  constexpr size_t kOverhead = 8;
  const size_t one = (2 + kOverhead) * options_.memtable_bytes + 2 * largest_growth_;
  return {active_->bytes() + (frozen_ ? frozen_->bytes() : 0), 2 * one};
}

runtime::Task<Status> EngineImpl::wait_for_room(runtime::CancelToken token,
                                                runtime::Instant deadline) {
  while (write_stalled()) {
    MARK("storage: writes wait for a checkpoint");
    CO_RETURN_IF_ERROR(health());
    const runtime::Instant began = env_.executor->now();
    const Status woken = co_await room_.wait(token, deadline);
    const runtime::Instant from =
        std::max(began, std::exchange(stall_counted_, env_.executor->now()));
    counters_.stalled.add((stall_counted_ - from) / std::chrono::microseconds(1));
    CO_RETURN_IF_ERROR(woken);
  }
  co_return health();
}

bool EngineImpl::is_ahead_of_pace() const {
  return pace_.running() && options_.paces_writes &&
         memtable_fill() > pace_.allowed(env_.executor->now());
}

runtime::Task<Status> EngineImpl::wait_for_pace(runtime::CancelToken token,
                                                runtime::Instant deadline) {
  if (is_ahead_of_pace()) {
    MARK("storage: a write is slowed to the checkpoint's pace");
    if (!std::exchange(pacing_, true)) scope_.spawn(release_slowed());
    const runtime::Instant now = env_.executor->now();
    const runtime::Instant until = now + std::min(kSlowedMost, (deadline - now) / 2);
    (void)co_await slowed_.wait(token, until);
    CO_RETURN_IF_ERROR(token.status());
  }
  co_return co_await wait_for_room(token, deadline);
}

// All go together, and so share a sync.
runtime::Task<void> EngineImpl::release_slowed() {
  while (!slowed_.empty() && is_ahead_of_pace()) {
    const runtime::Instant began = env_.executor->now();
    (void)co_await runtime::sleep_for(*env_.executor, kPaceTick);
    counters_.slowed.add((env_.executor->now() - began) / std::chrono::microseconds(1));
  }
  pacing_ = false;
  slowed_.wake_all();
}

}  // namespace quorate::storage
