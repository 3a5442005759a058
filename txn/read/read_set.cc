#include "txn/read/read_set.h"

#include <algorithm>

namespace quorate::txn {

using range::ColumnSet;
using range::ReadSpan;

namespace {
constexpr size_t kFirstPoints = 32, kFirstPointBytes = 1024;

size_t cost(const ReadSpan& r) {
  size_t bytes = r.span.start.size() + r.span.end.size() + sizeof(r);
  for (const range::ColumnTest& test : r.tests) {
    bytes += sizeof test;
    for (const Bytes& value : test.values) bytes += sizeof value + value.size();
    for (const range::ScanStep& step : test.condition.steps)
      bytes += sizeof step + step.bytes.size();
  }
  return bytes;
}

bool read_alike(const ReadSpan& a, const ReadSpan& b) {
  return a.columns == b.columns && a.from == b.from && a.stored == b.stored && a.tests == b.tests &&
         a.only_arrivals == b.only_arrivals;
}

bool end_less(const KeySpan& a, const KeySpan& b) {
  if (a.end.empty() || b.end.empty()) return !a.end.empty();
  return a.end < b.end;
}

// How much the keys on both sides of a gap have in common: those of one table more than those of
// two.
size_t nearness(const ReadSpan& a, const ReadSpan& b) {
  const Bytes &x = a.span.end, &y = b.span.start;
  const size_t most = std::min(x.size(), y.size());
  return static_cast<size_t>(
      std::mismatch(x.begin(), x.begin() + static_cast<ptrdiff_t>(most), y.begin()).first -
      x.begin());
}

void absorb(ReadSpan& a, const ReadSpan& b) {
  if (end_less(a.span, b.span)) a.span.end = b.span.end;
  a.columns |= b.columns;
  if (a.tests != b.tests) a.tests.clear();
  if (a.stored != b.stored) a.stored = 0;
  a.only_arrivals = a.only_arrivals && b.only_arrivals;
  a.mixed = a.mixed || b.mixed || a.from != b.from;
  a.from = std::min(a.from, b.from);
}
}  // namespace

void ReadSet::add_point(BytesView key, ColumnSet columns, ColumnSet stored, Timestamp at) {
  ++additions_;
  if (points_.empty()) {
    points_.reserve(kFirstPoints);
    point_keys_.reserve(kFirstPointBytes);
  } else if (const Point& last = points_.back(); last.columns == columns && last.from == at &&
                                                 last.stored == stored && key_of(last) == key) {
    return;
  }
  points_.push_back({static_cast<uint32_t>(point_keys_.size()), static_cast<uint32_t>(key.size()),
                     at, columns, stored});
  point_keys_.append(key);
  keep_bounds();
}

// Points count as the spans that they may become.
void ReadSet::keep_bounds() {
  const size_t point_bytes = 2 * point_keys_.size() + points_.size() * (sizeof(ReadSpan) + 1);
  if (size() > spans_max_ || bytes_ + point_bytes > bytes_max_) coarsen();
}

void ReadSet::points_to_spans() {
  std::ranges::sort(points_, {}, [this](const Point& p) { return key_of(p); });
  reads_.reserve(size());
  for (const Point& p : points_)
    reads_.push_back({KeySpan::point(key_of(p)), p.from, p.columns, p.stored, false});
  points_.clear();
  point_keys_.clear();
}

std::vector<ReadSpan> ReadSet::reads() {
  compact();
  return reads_;
}

std::vector<ReadSpan> ReadSet::take(Covered covered) {
  std::erase_if(points_, [&](const Point& p) { return covered(key_of(p)); });
  const auto is_covered = [&](const ReadSpan& r) {
    return range::is_point(r.span) && covered(r.span.start);
  };
  if (std::erase_if(reads_, is_covered) > 0) sorted_ = 0;
  compact();
  std::vector<ReadSpan> out = std::move(reads_);
  clear();
  return out;
}

void ReadSet::add_span(KeySpan span, ColumnSet columns, ColumnSet stored, Timestamp at) {
  add({std::move(span), at, columns, stored, false});
}

void ReadSet::add(ReadSpan read) {
  if (read.span.empty()) return;
  ++additions_;
  if (!reads_.empty()) {
    // The next chunk of a scan, in either direction, or the same row again.
    ReadSpan& last = reads_.back();
    if (read_alike(last, read)) {
      if (last.span.contains(read.span)) return;
      bool follows = last.span.end == read.span.start && !read.span.start.empty();
      bool precedes = read.span.end == last.span.start && !last.span.start.empty();
      if (follows || precedes) {
        bytes_ -= cost(last);
        (follows ? last.span.end : last.span.start) = follows ? read.span.end : read.span.start;
        bytes_ += cost(last);
        sorted_ = std::min(sorted_, reads_.size() - 1);
        return;
      }
    }
  }
  bytes_ += cost(read);
  reads_.push_back(std::move(read));
  keep_bounds();
}

void ReadSet::advance(Timestamp to) {
  for (ReadSpan& r : reads_) r.from.forward(to);
  for (Point& p : points_) p.from.forward(to);
}

void ReadSet::forget_from(Timestamp from) {
  points_to_spans();
  std::erase_if(reads_, [from](const ReadSpan& r) { return r.from >= from; });
  sorted_ = 0;
  compact();
}

void ReadSet::clear() {
  reads_.clear();
  points_.clear();
  point_keys_.clear();
  bytes_ = 0;
  sorted_ = 0;
}

// By pointers, since a span is costly to move, and only what came since the last time.
void ReadSet::sort() {
  const auto before = [](const ReadSpan* a, const ReadSpan* b) {
    const int order = a->span.start.compare(b->span.start);
    return order != 0 ? order < 0 : end_less(a->span, b->span);
  };
  if (std::ranges::is_sorted(reads_, before, [](const ReadSpan& r) { return &r; })) return;
  std::vector<ReadSpan*> order;
  order.reserve(reads_.size());
  for (ReadSpan& r : reads_) order.push_back(&r);
  const auto added = order.begin() + static_cast<ptrdiff_t>(sorted_);
  std::sort(added, order.end(), before);
  std::inplace_merge(order.begin(), added, order.end(), before);
  std::vector<ReadSpan> sorted;
  sorted.reserve(reads_.capacity());
  for (ReadSpan* r : order) sorted.push_back(std::move(*r));
  reads_ = std::move(sorted);
}

void ReadSet::compact() {
  points_to_spans();
  sort();
  size_t kept = 0;
  bytes_ = 0;
  for (size_t i = 0; i < reads_.size(); ++i) {
    if (kept > 0) {
      ReadSpan& last = reads_[kept - 1];
      bool overlap = last.span.overlaps(reads_[i].span);
      if (overlap && read_alike(last, reads_[i])) {
        absorb(last, reads_[i]);
        continue;
      }
    }
    if (kept != i) reads_[kept] = std::move(reads_[i]);
    ++kept;
  }
  reads_.resize(kept);
  sorted_ = kept;
  for (const ReadSpan& r : reads_) bytes_ += cost(r);
}

void ReadSet::coarsen() {
  compact();
  // Half of the bounds, so that the next coarsening is far away.
  while (reads_.size() > 1 && (reads_.size() > spans_max_ / 2 || bytes_ > bytes_max_ / 2)) {
    std::vector<size_t> near;
    for (size_t i = 0; i + 1 < reads_.size(); ++i)
      near.push_back(nearness(reads_[i], reads_[i + 1]));
    std::vector<size_t> sorted = near;
    const auto middle = sorted.begin() + static_cast<ptrdiff_t>(sorted.size() / 2);
    std::nth_element(sorted.begin(), middle, sorted.end());
    const size_t least = *middle;
    size_t kept = 0;
    bytes_ = 0;
    for (size_t i = 0; i < reads_.size(); ++i) {
      ReadSpan joined = std::move(reads_[i]);
      if (i < near.size() && near[i] >= least) absorb(joined, reads_[++i]);
      bytes_ += cost(joined);
      reads_[kept++] = std::move(joined);
    }
    reads_.resize(kept);
    sorted_ = kept;
  }
}

void ReadSet::serialize(Encoder& out) {
  out(reads_.size(), points_.size());
  for (const range::ReadSpan& r : reads_)
    out(r.span, r.from, r.columns, r.stored, r.mixed, r.tests, r.only_arrivals);
  for (const Point& p : points_) out(Bytes(key_of(p)), p.from, p.columns, p.stored);
}

void ReadSet::serialize(Decoder& in) {
  clear();
  size_t spans = 0, points = 0;
  for (in(spans, points); spans > 0 && in.ok(); --spans) {
    range::ReadSpan r;
    in(r.span, r.from, r.columns, r.stored, r.mixed, r.tests, r.only_arrivals);
    add(std::move(r));
  }
  Bytes key;
  for (Point p{}; points > 0 && in.ok(); --points) {
    in(key, p.from, p.columns, p.stored);
    add_point(key, p.columns, p.stored, p.from);
  }
}

}  // namespace quorate::txn
