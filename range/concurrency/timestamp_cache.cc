#include "range/concurrency/timestamp_cache.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/limits.h"
#include "base/mark.h"
#include "range/concurrency/key_hash.h"
#include "runtime/range_lock.h"

namespace quorate::range {

namespace {
constexpr size_t kFirstSlots = 16;
constexpr ptrdiff_t kInheritedSpansMax = 4;  // each range of a chain of splits has a copy

// Ordered as the keys are, or equal.
uint64_t head_of(BytesView key) {
  uint64_t head = 0;
  if (key.size() >= 8)
    __builtin_memcpy(&head, key.data(), 8);
  else
    key.copy(reinterpret_cast<char*>(&head), 8);
  return std::endian::native == std::endian::little ? __builtin_bswap64(head) : head;
}
}  // namespace

TimestampCache::TimestampCache(Timestamp low_water) : low_water_(low_water), slots_(kFirstSlots) {}

void TimestampCache::Mark::add(Timestamp ts, ColumnSet more, uint64_t by) {
  columns |= more;
  if (by == tag) {
    newest.forward(ts);
  } else if (ts >= newest) {
    others.forward(newest);
    newest = ts;
    tag = by;
  } else {
    others.forward(ts);
  }
}

void TimestampCache::add(BytesView key, Timestamp ts, ColumnSet columns, const TxnId& txn) {
  DCHECK(runtime::may_use_range());
  if (ts <= low_water_) return;
  if (slots_.size() < limits::kTimestampCacheSlotsMax && ++adds_since_growth_ > 8 * slots_.size())
    grow();
  Slot& slot = slots_[key_hash(key) & (slots_.size() - 1)];
  // A mark that lies below the low-water mark says nothing any more: its columns start anew.
  for (Mark& m : slot.marks) {
    if (m.newest <= low_water_) m = Mark();
  }
  Mark* mark = &slot.marks[0];
  if (mark->columns != 0 && mark->columns != columns) {
    Mark* second = &slot.marks[1];
    if (second->columns == 0 || second->columns == columns || (columns & ~second->columns) == 0 ||
        (columns & ~mark->columns) != 0)
      mark = second;
  }
  mark->add(ts, columns, tag_of(txn));
}

void TimestampCache::add(const KeySpan& span, Timestamp ts, ColumnSet columns, const TxnId& txn) {
  DCHECK(runtime::may_use_range());
  if (ts <= low_water_) return;
  const uint64_t head = head_of(span.start);
  for (auto bounds = bounds_.begin(); bounds != bounds_.end(); ++bounds) {
    if (bounds->low != head) continue;
    const size_t at = bounds->at;
    if (Interval& i = spans_[at]; i.mark.columns == columns && i.span == span && !i.arrivals) {
      i.mark.add(ts, columns, tag_of(txn));
      bounds_.erase(bounds);
      add_bounds(at);
      return;
    }
  }
  if (spans_.size() >= limits::kTimestampCacheSpansMax) merge_oldest_spans();
  Interval interval{span, {}};
  interval.mark.add(ts, columns, tag_of(txn));
  add_interval(std::move(interval));
}

void TimestampCache::add_arrivals(const ReadSpan& proof, Timestamp ts, const TxnId& txn) {
  DCHECK(runtime::may_use_range());
  if (ts <= low_water_) return;
  if (spans_.size() >= limits::kTimestampCacheSpansMax) merge_oldest_spans();
  Interval interval{proof.span, {}, std::make_shared<const std::vector<ColumnTest>>(proof.tests)};
  interval.mark.add(ts, used_columns(proof.columns), tag_of(txn));
  add_interval(std::move(interval));
}

void TimestampCache::add_interval(Interval interval) {
  spans_.push_back(std::move(interval));
  add_bounds(spans_.size() - 1);
}

void TimestampCache::add_bounds(size_t at) {
  const auto& [span, mark, arrivals] = spans_[at];
  auto place = bounds_.end();
  while (place != bounds_.begin() && std::prev(place)->newest > mark.newest) --place;
  const uint64_t high = span.end.empty() ? ~uint64_t{0} : head_of(span.end);
  bounds_.insert(place, {head_of(span.start), high, mark.newest, at});
}

Timestamp TimestampCache::floor(BytesView key, ColumnSet columns, const TxnId& txn,
                                Timestamp from) const {
  return floor(key, columns, txn, from, [](const std::vector<ColumnTest>&) { return true; });
}

Timestamp TimestampCache::floor(BytesView key, ColumnSet columns, const TxnId& txn, Timestamp from,
                                MayArrive may_arrive) const {
  DCHECK(runtime::may_use_range());
  const uint64_t writer = tag_of(txn);
  Timestamp floor = low_water_;
  const Slot& slot = slots_[key_hash(key) & (slots_.size() - 1)];
  __builtin_prefetch(&slot);  // seldom in the processor's cache: it comes while spans are looked at
  const uint64_t head = head_of(key);
  for (auto b = bounds_.rbegin(); b != bounds_.rend() && b->newest >= from; ++b) {
    if (head < b->low || head > b->high) continue;
    const Interval& i = spans_[b->at];
    if (i.mark.newest <= floor || (i.mark.columns & columns) == 0) continue;
    if (i.mark.floor(writer) > floor && i.span.contains(key) &&
        (!i.arrivals || may_arrive(*i.arrivals)))
      floor = i.mark.floor(writer);
  }
  for (const Mark& m : slot.marks) {
    if ((m.columns & columns) != 0) floor.forward(m.floor(writer));
  }
  return floor;
}

// Which keys a slot stands for is not known: all of them count.
Timestamp TimestampCache::floor(const KeySpan& span, const TxnId& txn) const {
  const uint64_t writer = tag_of(txn);
  Timestamp floor = low_water_;
  for (const Slot& slot : slots_) {
    for (const Mark& m : slot.marks) floor.forward(m.floor(writer));
  }
  for (const Interval& i : spans_) {
    if (i.mark.newest > floor && i.span.overlaps(span)) floor.forward(i.mark.floor(writer));
  }
  return floor;
}

TimestampCache TimestampCache::part(const KeySpan& span) const {
  TimestampCache out(low_water_);
  if (slots_.size() == kFirstSlots) {
    out.slots_ = slots_;
  } else {
    MARK("range: a split's child knows single reads by its low-water mark");
    for (const Slot& slot : slots_) {
      for (const Mark& m : slot.marks) out.raise_low_water(m.newest);
    }
  }
  const auto concerns = [&](const Interval& i) {
    return i.mark.newest > out.low_water_ && i.span.overlaps(span);
  };
  const bool too_many = std::ranges::count_if(spans_, concerns) > kInheritedSpansMax;
  for (const Interval& i : spans_) {
    if (!concerns(i)) continue;
    if (too_many)
      out.raise_low_water(i.mark.newest);
    else
      out.add_interval(i);
  }
  return out;
}

// A key's slot number gains one bit: what the old slot knew holds for both of its heirs.
void TimestampCache::grow() {
  MARK("range: the timestamp cache grows");
  const size_t old = slots_.size();
  slots_.resize(2 * old);
  std::copy_n(slots_.begin(), old, slots_.begin() + static_cast<ptrdiff_t>(old));
  adds_since_growth_ = 0;
}

// The older half becomes one hull with its greatest timestamp. Old timestamps seldom push anyone:
// writers come with newer ones.
void TimestampCache::merge_oldest_spans() {
  MARK("range: spans of the timestamp cache are merged");
  std::stable_sort(spans_.begin(), spans_.end(), [](const Interval& a, const Interval& b) {
    return a.mark.newest < b.mark.newest;
  });
  const size_t half = spans_.size() / 2;
  Interval hull{spans_[0].span, spans_[0].mark};
  for (size_t i = 1; i < half; ++i) {
    const Interval& other = spans_[i];
    hull.span.start = std::min(hull.span.start, other.span.start);
    hull.span.end = hull.span.end.empty() || other.span.end.empty()
                        ? Bytes()
                        : std::max(hull.span.end, other.span.end);
    hull.mark.add(other.mark.newest, other.mark.columns, other.mark.tag);
    hull.mark.others.forward(other.mark.others);
  }
  std::vector<Interval> all = std::exchange(spans_, {});
  spans_.reserve(all.size());
  bounds_.clear();
  for (size_t i = half; i < all.size(); ++i) add_interval(std::move(all[i]));
  add_interval(std::move(hull));
}

}  // namespace quorate::range
