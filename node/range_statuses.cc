#include "node/range_statuses.h"

namespace quorate::node {

void drop_absorbed(std::vector<range::RangeStatus>& replicas) {
  std::multimap<BytesView, const range::RangeDescriptor*> by_start;
  for (const range::RangeStatus& s : replicas)
    by_start.emplace(s.descriptor.span.start, &s.descriptor);
  std::set<RangeId> absorbed;
  for (const auto& [start, later] : by_start) {
    for (auto it = by_start.lower_bound(start);
         it != by_start.end() && later->span.contains(it->first); ++it)
      if (later->outdates(*it->second)) absorbed.insert(it->second->id);
  }
  std::erase_if(replicas, [&](const auto& s) { return absorbed.contains(s.descriptor.id); });
}

std::vector<range::RangeStatus> newest_of_each(std::vector<range::RangeStatus> replicas) {
  const auto start = [](const range::RangeStatus& s) { return BytesView(s.descriptor.span.start); };
  // A leaseholder knows best, but one that is deposed may not know that.
  const auto news = [](const range::RangeStatus& s) {
    return std::tuple(s.descriptor.generation, s.leads, s.term, s.applied);
  };
  std::ranges::stable_sort(replicas, std::greater(), news);
  std::ranges::stable_sort(replicas, {}, start);
  replicas.erase(std::ranges::unique(replicas, {}, start).begin(), replicas.end());
  return replicas;
}

bool covers_all_once(const std::vector<range::RangeStatus>& ranges) {
  BytesView next;
  for (const range::RangeStatus& s : ranges) {
    if (s.descriptor.span.start != next) return false;
    next = s.descriptor.span.end;
  }
  return !ranges.empty() && next.empty();
}

Stranded::Stranded(const std::vector<range::RangeStatus>& replicas) {
  for (const range::RangeStatus& s : replicas) by_place_[{s.descriptor.id, s.node}] = &s;
}

bool Stranded::is(const range::RangeDescriptor& range,
                  const range::ReplicaDescriptor& replica) const {
  if (!replica.may_hold_lease()) return false;
  const auto own = by_place_.find({range.id, replica.node});
  const LogIndex last = own != by_place_.end() ? own->second->last : LogIndex();
  bool behind = false;
  for (const range::ReplicaDescriptor& r : range.replicas) {
    const auto witness = by_place_.find({range.id, r.node});
    if (!r.is_witness() || witness == by_place_.end()) continue;
    if (witness->second->first <= last.next()) return false;
    behind = true;
  }
  return behind;
}

}  // namespace quorate::node
