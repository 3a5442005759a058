#include "storage/gc_thresholds.h"

namespace quorate::storage {

void GcThresholds::note(const Bytes& start, const Part& part) {
  if (part.swept < part.threshold)
    due_.insert(start);
  else
    due_.erase(start);
}

// Makes `key` a border, where a part holds it.
void GcThresholds::cut(const Bytes& key) {
  auto it = parts_.upper_bound(key);
  if (it == parts_.begin()) return;
  --it;
  Part& part = it->second;
  if (it->first == key || (!part.end.empty() && part.end <= key)) return;
  Part right = part;
  if (right.swept_until < key) right.swept_until.clear();
  part.end = key;
  if (part.swept_until >= key) {
    part.swept = part.begun;
    part.swept_until.clear();
  }
  note(it->first, part);
  note(key, right);
  parts_.emplace(key, std::move(right));
}

void GcThresholds::raise(const KeySpan& span, Timestamp threshold) {
  if (span.empty() || !threshold) return;
  cut(span.start);
  if (!span.end.empty()) cut(span.end);
  // Over the parts inside and the gaps between them.
  Bytes at = span.start;
  auto it = parts_.lower_bound(at);
  auto inside = [&](const Bytes& key) { return span.end.empty() || key < span.end; };
  while (true) {
    if (it != parts_.end() && it->first == at) {
      Part& part = it->second;
      part.threshold.forward(threshold);
      note(at, part);
      if (part.end.empty()) return;
      at = part.end;
      ++it;
    } else {
      Bytes end = it != parts_.end() && inside(it->first) ? it->first : span.end;
      it = std::next(parts_.emplace(at, Part{end, threshold}).first);
      due_.insert(at);
      if (end.empty()) return;
      at = end;
    }
    if (!inside(at)) return;
  }
}

void GcThresholds::forget(const KeySpan& span) {
  cut(span.start);
  if (!span.end.empty()) cut(span.end);
  for (auto it = parts_.lower_bound(span.start); it != parts_.end() && span.contains(it->first);) {
    due_.erase(it->first);
    it = parts_.erase(it);
  }
}

Timestamp GcThresholds::at(BytesView key) const {
  auto it = parts_.upper_bound(key);
  if (it == parts_.begin()) return Timestamp();
  --it;
  bool inside = it->second.end.empty() || key < it->second.end;
  return inside ? it->second.threshold : Timestamp();
}

std::vector<GcThresholds::Sweep> GcThresholds::due_sweeps(size_t most) const {
  std::vector<Sweep> due;
  for (auto start = due_.lower_bound(turn_); due.size() < std::min(most, due_.size()); ++start) {
    if (start == due_.end()) start = due_.begin();
    const Part& part = parts_.find(*start)->second;
    due.push_back({{std::max(*start, part.swept_until), part.end}, part.threshold});
  }
  return due;
}

void GcThresholds::swept(const Sweep& sweep) {
  auto it = parts_.upper_bound(sweep.span.start);
  if (it == parts_.begin()) return;
  auto& [start, part] = *--it;
  // Cut meanwhile: it is swept again.
  if (part.end != sweep.span.end) return;
  if (part.swept_until.empty()) part.begun = sweep.threshold;
  part.swept_until = sweep.until;
  if (sweep.until.empty()) part.swept = part.begun;
  note(start, part);
  turn_ = sweep.until.empty() ? part.end : start;
}

}  // namespace quorate::storage
