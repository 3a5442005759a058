#include "storage/dead_spans.h"

#include "base/mark.h"
#include "base/span.h"
#include "runtime/beside_readers.h"

namespace quorate::storage {
namespace {

constexpr size_t kDeadSpansMax = 2048;  // then all are forgotten
// A joined span has the later time, and serves no reader from before that. So young ones stay apart.
constexpr int64_t kJoinedAfterMicros = 1'000'000;

}  // namespace

void DeadSpans::note_write(BytesView key) {
  const MutexLock lock(runtime::is_beside_readers() ? &mutex_ : nullptr);
  if (!spans_.empty()) cut(key);
}

void DeadSpans::cut(BytesView key) {
  const auto it = spans_.upper_bound(key);
  if (it == spans_.end() || key < it->second.start) return;
  MARK("storage: a write cuts a span of deleted rows");
  if (spans_.size() >= kDeadSpansMax) return clear();
  if (it->second.start < key) spans_.emplace_hint(it, key, it->second);
  it->second.start = key_successor(key);
  if (it->second.start >= it->first) spans_.erase(it);
}

void DeadSpans::add(DeadSpan span) {
  if (writing_) return;
  const MutexLock lock(&mutex_);
  if (spans_.size() >= kDeadSpansMax) clear();
  const auto next = spans_.upper_bound(span.start);
  if (next != spans_.end() && next->second.start < span.end) span.end = next->second.start;
  if (span.start < span.end)
    spans_.emplace_hint(next, std::move(span.end), Rest{std::move(span.start), span.newest});
}

std::optional<DeadSpan> DeadSpans::next(BytesView key, Timestamp ts) {
  const MutexLock lock(&mutex_);
  auto last = spans_.upper_bound(key);
  if (last == spans_.end() || last->second.newest > ts) return std::nullopt;
  DeadSpan out{last->second.start, {}, last->second.newest};
  for (auto it = std::next(last); it != spans_.end(); last = it++) {
    if (it->second.start != last->first || it->second.newest > ts) break;
    out.newest.forward(it->second.newest);
    const Timestamp newest = std::max(last->second.newest, it->second.newest);
    if (newest.add_micros(kJoinedAfterMicros) > ts) continue;
    it->second = {std::move(last->second.start), newest};
    spans_.erase(last);
  }
  out.end = last->first;
  return out;
}

}  // namespace quorate::storage
