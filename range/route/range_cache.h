// What a router knows of ranges: descriptors that don't overlap, and who served each last.
#pragma once

#include <atomic>
#include <map>

#include "base/indexed_map.h"
#include "range/descriptor.h"

namespace quorate::range {

class RangeCache {
 public:
  explicit RangeCache(size_t ranges_max = 200'000) : ranges_max_(ranges_max) {}

  // Higher generations win; overlapping older ones are dropped. A full cache drops one more.
  void learn(const RangeDescriptor& descriptor);
  void forget(RangeId range);
  // Null if unknown. They hold until the next change.
  const RangeDescriptor* by_id(RangeId range) const;
  const RangeDescriptor* by_key(BytesView key) const;
  // Grows when a descriptor is dropped or replaced. For any reactor.
  uint64_t version() const { return version_.load(); }

  NodeId leaseholder(RangeId range) const;
  void set_leaseholder(RangeId range, NodeId node) { leaseholders_[range] = node; }
  void forget_leaseholder(RangeId range) { leaseholders_.erase(range); }

 private:
  void evict_one();

  const size_t ranges_max_;
  using ByStart = std::map<Bytes, RangeDescriptor, std::less<>>;
  ByStart by_start_;
  IndexedMap<RangeId, ByStart::iterator> by_id_;
  absl::flat_hash_map<RangeId, NodeId> leaseholders_;
  std::atomic<uint64_t> version_{0};
  RangeId evicted_;  // the last one
};

}  // namespace quorate::range
