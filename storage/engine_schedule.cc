// When a checkpoint begins, and who waits for it.
//
//   active ──full or old──► frozen ──► rests, if large ──► written, while writers keep its pace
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

// Up to which share of the room beyond a full memtable large entries of other leaders are applied,
// then this store's own, and then small writes are admitted. The rest is for what is under way.
constexpr double kBacklogShare = 0.25, kAwaitedShare = 0.5, kPassingShare = 0.75;
constexpr double kPassingSharePerByte = 16;  // in relation to that room

constexpr runtime::Duration kRestTick = std::chrono::milliseconds(50);
constexpr uint64_t kFreePerMemtableByte = 16;  // on the disk

size_t plain_limit(const EngineOptions& options) {
  return std::max(options.memtable_bytes, options.large_memtable_bytes / 4);
}

// Whether, by a sample, its checkpoint would write no history.
bool is_below_thresholds(const Memtable& memtable, const GcThresholds& thresholds) {
  constexpr size_t kSamples = 64;
  for (size_t i = 0; i < kSamples; ++i) {
    const MemRow* row = memtable.row_at(i * memtable.versioned_rows() / kSamples);
    if (row != nullptr && row->newest->ts > thresholds.at(row->key)) return false;
  }
  return true;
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
    const bool late = frozen_ == nullptr && has_large_memtables() && may_rest();
    runtime::Task<Status> writing = late ? checkpoint_late() : checkpoint_now();
    const Status done = co_await writing;
    more = frozen_ != nullptr || memtable_full();
    if (!done.ok() && more) (void)co_await runtime::sleep_for(*env_.executor, kRetryDelay);
  }
  checkpointing_ = false;
}

bool EngineImpl::may_rest() const {
  return is_late() && !late_.hurried && space() == Space::kPlenty && !runtime::memory_is_short();
}

// It rests without the turn. Whoever needs a checkpoint meanwhile writes both memtables.
runtime::Task<Status> EngineImpl::checkpoint_late() {
  CO_RETURN_IF_ERROR(co_await turn_.acquire(1));
  if (frozen_ == nullptr) freeze();
  turn_.release(1);
  const runtime::Instant until = env_.executor->now() + options_.memtable_age * 3 / 4;
  while (frozen_ != nullptr && may_rest() && env_.executor->now() < until &&
         memtable_fill() < pace_.next_start() && !is_below_thresholds(*frozen_, thresholds_)) {
    MARK("storage: a frozen memtable rests");
    (void)co_await runtime::sleep_for(*env_.executor, kRestTick);
  }
  CO_RETURN_IF_ERROR(co_await turn_.acquire(1));
  Turn turn(turn_);
  if (frozen_ == nullptr) co_return Status();
  co_return co_await flush();
}

// Soon after a start, so that a second crash does not find an even longer log.
runtime::Task<void> EngineImpl::checkpoint_replayed() {
  (void)co_await runtime::sleep_for(*env_.executor, options_.memtable_age / 6);
  if (late_.recovered_log > options_.log_retained_bytes) (void)co_await checkpoint_now();
  late_.recovered_log = 0;
}

runtime::Task<void> EngineImpl::age_loop() {
  runtime::Instant due = env_.executor->now() + options_.memtable_age;
  while (failed_.ok()) {
    const runtime::Duration left = due - env_.executor->now();
    (void)co_await runtime::sleep_for(*env_.executor, std::min(left, kAgeWithoutSpace));
    counters_.major_faults.set(options_.major_faults());
    counters_.memtable_bytes.set(memtable_use().bytes);
    if (checkpoint_->has_space_to_return()) co_await return_space();
    prefetcher_.forget();
    size_memtables();
    if (is_late()) due = std::max(due, late_.frozen_at + options_.memtable_age);
    if (env_.executor->now() < due && space() == Space::kPlenty) continue;
    due = env_.executor->now() + options_.memtable_age;
    const bool changed = !active_->applied.empty() || thresholds_.is_sweep_due();
    if (changed || space() != Space::kPlenty) start_checkpoint();
  }
}

// Checkpoint and log of a large memtable must find room, so it shrinks as the disk fills.
void EngineImpl::size_memtables() {
  if (!may_be_late()) return;
  const uint64_t free = std::min(checkpoint_->free_bytes(), env_.disk->free_bytes());
  const uint64_t spare = free - std::min(free, options_.disk_reserve_bytes);
  late_.bytes = std::min<uint64_t>(options_.large_memtable_bytes, spare / kFreePerMemtableByte);
}

size_t EngineImpl::memtable_limit() const {
  const size_t both = 2 * options_.large_memtable_bytes;
  return std::max(options_.memtable_bytes,
                  std::min(late_.bytes, both - std::min(both, frozen_bytes())));
}

bool EngineImpl::has_large_memtables() const {
  return may_be_late() && active_->bytes() + frozen_bytes() > options_.memtable_bytes;
}

// A large one is also bounded by its seal, and by the log that a restart would read.
double EngineImpl::memtable_fill() const {
  const auto fill = [this](uint64_t bytes, uint64_t limit) {
    return static_cast<double>(bytes - std::min<uint64_t>(bytes, large_growth_)) /
           static_cast<double>(limit);
  };
  const double memory = fill(active_->bytes(), memtable_limit());
  if (!is_late()) return memory;
  return std::max({memory, fill(active_->plain_bytes(), plain_limit(options_)),
                   fill(log_->position() - late_.active_from,
                        std::max(late_.bytes, options_.log_retained_bytes))});
}

LogOptions::Extra EngineImpl::extra_log() const {
  if (!is_late()) return {};
  if (frozen_ == nullptr && active_->applied.empty())
    return {late_.recovered_log, checkpointing_ ? late_.bytes : 0};
  const uint64_t needed = log_->position() - (frozen_ ? late_.frozen_from : late_.active_from);
  return {late_.recovered_log + std::min<uint64_t>(needed, 2 * late_.bytes),
          std::min<uint64_t>(late_.active_from - late_.frozen_from, late_.bytes)};
}

// A checkpoint needs room for all pages that it changes, before it frees what they were: small ones
// need less at a time. They also give back memory sooner.
bool EngineImpl::memtable_full() const {
  const size_t bytes = active_->bytes();
  if (bytes >= memtable_limit() || memtable_fill() >= 1) return true;
  const bool large =
      bytes >= options_.memtable_bytes / 8 || active_->rows() >= kRowsWithoutSpaceMax;
  return large && (space() != Space::kPlenty || runtime::memory_is_short());
}

// Also while the checkpoint that will freeze it waits for its turn.
bool EngineImpl::write_stalled() const {
  return (frozen_ != nullptr || checkpointing_) && memtable_full() &&
         (large_growth_ == 0 || memtable_fill() >= 1);
}

// Whether that share of the room beyond a full memtable is taken. Large memtables have their whole
// size here even if the disk has filled since, so that a restart can apply what they held.
bool EngineImpl::is_overfull(double share) const {
  if (frozen_ == nullptr && !checkpointing_) return false;
  const auto part = [share](size_t bytes) {
    return static_cast<size_t>(share * static_cast<double>(bytes));
  };
  const size_t small = options_.memtable_bytes, plain = plain_limit(options_);
  if (stalling_bytes() < small + part(small) || options_.planted.has<"apply_without_limit">())
    return false;
  return !may_be_late() || active_->plain_bytes() >= plain + part(plain) + large_growth_ ||
         stalling_bytes() + frozen_bytes() >= 2 * options_.large_memtable_bytes + part(small);
}

// The larger a write is, the sooner it stops. On a full disk the room is for collecting garbage.
bool EngineImpl::lets_pass(size_t bytes) const {
  const double share = kPassingShare - kPassingSharePerByte * static_cast<double>(bytes) /
                                           static_cast<double>(options_.memtable_bytes);
  const bool passes = share > 0 && write_sizes_.mostly_larger_than(bytes) &&
                      space() == Space::kPlenty && !is_overfull(share);
  MARK_IF(passes, "storage: a small write passes large ones");
  return passes;
}

bool EngineImpl::must_give_way(size_t bytes, bool awaited) const {
  return bytes >= WriteSizes::kSmallBytes && is_overfull(awaited ? kAwaitedShare : kBacklogShare) &&
         !write_sizes_.mostly_larger_than(bytes) && space() == Space::kPlenty;
}

Engine::MemtableUse EngineImpl::memtable_use() const {
  // Entries of up to memtable_bytes are applied together; rows and their places take several times
  // what small entries do.
  constexpr size_t kOverhead = 8;
  const size_t one = (2 + kOverhead) * options_.memtable_bytes + 2 * largest_growth_;
  const size_t bytes = active_->bytes() + frozen_bytes();
  return {bytes, 2 * (one + options_.large_memtable_bytes),
          bytes > memtable_limit() * 3 / 2 && (pace_.running() || !is_late())};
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
