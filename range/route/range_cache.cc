#include "range/route/range_cache.h"

#include "base/mark.h"

namespace quorate::range {

const RangeDescriptor* RangeCache::by_id(RangeId range) const {
  const auto found = by_id_.find(range);
  return found == by_id_.end() ? nullptr : &found->second->second;
}

void RangeCache::learn(const RangeDescriptor& descriptor) {
  // Whatever overlaps and is older goes; when something overlapping is newer, what we were told is
  // old.
  auto it = by_start_.upper_bound(descriptor.span.start);
  if (it != by_start_.begin()) --it;
  while (it != by_start_.end() &&
         (descriptor.span.end.empty() || it->first < descriptor.span.end)) {
    if (!it->second.span.overlaps(descriptor.span)) {
      ++it;
      continue;
    }
    if (it->second.generation > descriptor.generation) {
      MARK("range: a router is told what it knows to be old");
      return;
    }
    if (it->second.id != descriptor.id || it->second.generation != descriptor.generation)
      ++version_;
    if (descriptor.outdates(it->second)) leaseholders_.erase(it->second.id);
    by_id_.erase(it->second.id);
    it = by_start_.erase(it);
  }
  forget(descriptor.id);  // a recovery can give a range another span
  if (by_id_.size() >= ranges_max_) evict_one();
  by_id_[descriptor.id] = by_start_.emplace(descriptor.span.start, descriptor).first;
}

void RangeCache::forget(RangeId range) {
  const auto found = by_id_.find(range);
  if (found == by_id_.end()) return;
  ++version_;
  by_start_.erase(found->second);
  by_id_.erase(found);
}

const RangeDescriptor* RangeCache::by_key(BytesView key) const {
  auto it = by_start_.upper_bound(key);
  if (it == by_start_.begin()) return nullptr;
  --it;
  return it->second.span.contains(key) ? &it->second : nullptr;
}

NodeId RangeCache::leaseholder(RangeId range) const {
  const auto known = leaseholders_.find(range);
  return known == leaseholders_.end() ? NodeId() : known->second;
}

// In turn by id, so that a lookup writes nothing: several reactors look up at once.
void RangeCache::evict_one() {
  const auto next = by_id_.ordered().upper_bound(evicted_);
  evicted_ = (next == by_id_.ordered().end() ? by_id_.ordered().begin() : next)->first;
  forget(evicted_);
  forget_leaseholder(evicted_);
}

}  // namespace quorate::range
