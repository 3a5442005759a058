#include "base/clock_offsets.h"

#include <algorithm>
#include <cstdlib>

namespace quorate {
namespace {

constexpr auto kLastMicros = static_cast<int64_t>(Timestamp::max().micros());

int64_t signed_micros(Timestamp t) { return static_cast<int64_t>(t.micros()); }

Timestamp nearest_timestamp(int64_t micros, uint32_t logical = 0) {
  return Timestamp::from_micros(static_cast<uint64_t>(std::clamp<int64_t>(micros, 0, kLastMicros)),
                                logical);
}

}  // namespace

ClockOffsets::ClockOffsets(std::vector<ClockOffset> changes) : changes_(std::move(changes)) {
  std::ranges::sort(changes_);
  changes_.erase(std::unique(changes_.begin(), changes_.end()), changes_.end());
  if (changes_.size() >= kChangesMax) {
    changes_.erase(changes_.begin(), changes_.end() - kChangesMax);
    periods_.front().offset = changes_.front().micros;
  }
  for (const ClockOffset& change : changes_) {
    // Several nodes may have recorded the same leap.
    const int64_t from = signed_micros(change.from);
    const int64_t skipped = std::clamp<int64_t>(change.skipped, 0, from - periods_.back().from);
    periods_.push_back({from, change.micros, skipped});
  }
  correct_wrong_periods();
}

// The latest steps are paired first. Otherwise a wrong jump back would cancel a real downtime long
// before it, and not be cancelled by its own correction.
void ClockOffsets::correct_wrong_periods() {
  const auto wall_step = [this](size_t i) {
    return periods_[i].skipped - (periods_[i].offset - periods_[i - 1].offset);
  };
  for (size_t last = periods_.size() - 1; last > 1; --last) {
    const int64_t step = wall_step(last);
    int64_t sum = step;
    size_t first = last - 1;
    for (; first > 0; --first) {
      sum += wall_step(first);
      if (std::abs(sum) < std::abs(step) / 2) break;
    }
    if (first == 0) continue;
    for (; last > first; --last)
      periods_[last - 1].offset = periods_[last].offset - periods_[last].skipped;
  }
}

ClockOffsets ClockOffsets::with(std::span<const ClockOffset> more) const {
  std::vector<ClockOffset> all = changes_;
  all.insert(all.end(), more.begin(), more.end());
  return ClockOffsets(std::move(all));
}

uint64_t ClockOffsets::digest() const {
  constexpr uint64_t kFnvPrime = 0x100000001b3;
  uint64_t digest = 0;
  for (const ClockOffset& c : changes_) {
    for (const uint64_t part :
         {c.from.packed, static_cast<uint64_t>(c.micros), static_cast<uint64_t>(c.skipped)})
      digest = (digest ^ part) * kFnvPrime;
  }
  return digest;
}

int64_t ClockOffsets::wall_micros(Timestamp at) const {
  const auto next = std::ranges::upper_bound(periods_, signed_micros(at), {}, &Period::from);
  return signed_micros(at) - next[-1].offset;
}

Timestamp ClockOffsets::timestamp_at(int64_t wall_micros, Timestamp upto) const {
  const int64_t wall = std::clamp(wall_micros, INT64_MIN / 2, INT64_MAX / 2);
  int64_t end = kLastMicros + 1, nearest = -1;
  for (auto period = periods_.rbegin(); period != periods_.rend(); end = period++->from) {
    const int64_t at = wall + period->offset;
    if (at < period->from) continue;
    if (at < end && at <= signed_micros(upto)) return nearest_timestamp(at);
    if (nearest < 0) nearest = std::min(at, end - 1);
    // The wall clocks have jumped over that time.
    if (at >= end) break;
  }
  return nearest_timestamp(nearest);
}

Timestamp ClockOffsets::to_wall(Timestamp at) const {
  return at ? nearest_timestamp(wall_micros(at), at.logical()) : at;
}

Timestamp ClockOffsets::from_wall(Timestamp wall, Timestamp upto) const {
  return Timestamp::from_micros(timestamp_at(signed_micros(wall), upto).micros(), wall.logical());
}

Timestamp ClockOffsets::running_for(int64_t micros, Timestamp now) const {
  int64_t at = signed_micros(now) - micros;
  for (auto period = periods_.rbegin(); period != periods_.rend(); ++period) {
    if (at < period->from && period->from <= signed_micros(now)) at -= period->skipped;
  }
  return nearest_timestamp(at, now.logical());
}

}  // namespace quorate
