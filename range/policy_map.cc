#include "range/policy_map.h"

#include <algorithm>
#include <tuple>

#include "range/keys.h"

namespace quorate::range {

PolicyMap::PolicyMap(std::vector<Entry> entries, Policy rest) {
  std::ranges::sort(entries, [](const Entry& a, const Entry& b) {
    return std::tie(a.span.start, b.policy) < std::tie(b.span.start, a.policy);
  });
  rest.replicas = std::max(rest.replicas, Policy::kUsualReplicas);
  Policy system{rest.replicas, rest.survive};
  for (const Entry& entry : entries) {
    system.replicas = std::max(system.replicas, entry.policy.replicas);
    system.survive = std::max(system.survive, entry.policy.survive);
  }
  append(Bytes(), system);
  append(keys::table_prefix(keys::kFirstUserTable), rest);
  const Entry* last = nullptr;
  for (const Entry& entry : entries) {
    if (last != nullptr && last->span.start == entry.span.start) continue;
    if (last != nullptr && (last->policy != entry.policy || entry.policy.replicas == 1))
      append(last->span.end, rest);
    append(entry.span.start, entry.policy);
    last = &entry;
  }
  if (last != nullptr) append(last->span.end, rest);
}

void PolicyMap::append(Bytes start, const Policy& policy) {
  const Policy* kept = policy == Policy() ? nullptr : &*policies_.insert(policy).first;
  if (pieces_.back().start == start) pieces_.pop_back();
  if (pieces_.empty() || pieces_.back().policy != kept) pieces_.push_back({std::move(start), kept});
}

std::vector<PolicyMap::Piece>::const_iterator PolicyMap::first_after(BytesView key) const {
  return std::ranges::partition_point(pieces_, [&](const Piece& p) { return p.start <= key; });
}

const Policy* PolicyMap::at(BytesView key) const { return std::prev(first_after(key))->policy; }

BytesView PolicyMap::border_in(const KeySpan& span) const {
  const auto first = first_after(span.start);
  const auto end = std::partition_point(first, pieces_.end(),
                                        [&](const Piece& p) { return span.contains(p.start); });
  return first == end ? BytesView() : BytesView(first[(end - first) / 2].start);
}

PolicyMapPtr plain_policies() {
  static const PolicyMapPtr plain = std::make_shared<const PolicyMap>();
  return plain;
}

size_t voters_kept(const PolicyMap* policies, const KeySpan& span, size_t voters, size_t usual) {
  if (policies == nullptr) {
    const bool may_be_meant =
        voters == 1 && span.start >= keys::table_prefix(keys::kFirstUserTable);
    return may_be_meant ? 1 : std::max(voters, usual);
  }
  if (policies->is_plain()) return usual;
  const Policy* policy = policies->border_in(span).empty() ? policies->at(span.start) : nullptr;
  return std::max(voters, policy != nullptr ? std::min(usual, policy->replicas) : usual);
}

}  // namespace quorate::range
