#include "range/concurrency/written_keys.h"

#include "base/mark.h"
#include "runtime/store_lock.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

constexpr int kWindowsListed = 3;
constexpr runtime::Duration kListedWindowMin = std::chrono::seconds(5);
constexpr runtime::Duration kListedWindowMax = std::chrono::minutes(1);
// A generation takes at most such a share of the time and of the room.
constexpr int kGenerationsInTime = 15;
constexpr size_t kGenerationsInRoom = 32;
constexpr size_t kListedKeyOverhead = 72;  // bytes in the tree and the allocator, about
// For a frequent reader most keys of a generation are old, and comparing one costs a cache miss.
constexpr size_t kOldKeysPerLook = 16;

}  // namespace

void WrittenKeys::add(BytesView key, Timestamp ts) {
  if (!listing_ && ts <= load_shared(forgotten_)) return;
  const MutexLock lock(runtime::on_store_core() ? nullptr : &adding_);
  if (!listing_) {
    store_shared(forgotten_, std::max(forgotten_, ts));
    return;
  }
  if (!last_is_open_ || generations_.empty())
    generations_.emplace_back().begun = aging_.executor().now();
  Generation& last = generations_.back();
  const auto [entry, is_new] = last.keys.try_emplace(Bytes(key));
  entry->second.forward(ts);
  last.newest.forward(ts);
  if (is_new) {
    last.bytes += key.size() + kListedKeyOverhead;
    bytes_ += key.size() + kListedKeyOverhead;
  }
  last_is_open_ = last.bytes < bytes_max_ / kGenerationsInRoom;
  while (bytes_ > bytes_max_) {
    MARK("range: written keys are forgotten for room");
    drop_oldest();
  }
}

void WrittenKeys::note_reader(runtime::Duration window) {
  const runtime::Duration wanted =
      kWindowsListed * std::clamp(window, kListedWindowMin, kListedWindowMax);
  const runtime::Instant until = aging_.executor().now() + wanted;
  if (until < wanted_until_) return;
  wanted_until_ = until;
  kept_for_ = wanted;
  listing_ = true;
  if (aging_.size() == 0) aging_.spawn(age());
}

void WrittenKeys::find_changed(Timestamp after, storage::ChangedKeys& out) const {
  for (const Generation& generation : generations_) {
    if (generation.newest <= after) continue;
    out.begin_source();
    size_t old = 0;
    for (auto it = generation.keys.lower_bound(out.span().start); it != generation.keys.end();
         ++it) {
      const bool changed = it->second > after;
      if (!changed && ++old % kOldKeysPerLook != 0) continue;
      if (!out.look_at(it->first)) break;
      if (changed) out.add(it->first);
    }
  }
}

runtime::Task<void> WrittenKeys::age() {
  runtime::Executor& executor = aging_.executor();
  while (listing_ || !generations_.empty()) {
    (void)co_await runtime::sleep_for(executor, kept_for_ / kGenerationsInTime);
    listing_ = executor.now() < wanted_until_;
    last_is_open_ = false;
    while (!generations_.empty() && generations_.front().begun + kept_for_ < executor.now()) {
      drop_oldest();
      co_await runtime::yield(executor);
    }
  }
}

void WrittenKeys::drop_oldest() {
  forgotten_.forward(generations_.front().newest);
  bytes_ -= generations_.front().bytes;
  generations_.pop_front();
}

}  // namespace quorate::range
