// Ranges that commit together share a leaseholder, where their commits take one round.
//
// One range of a group is its head, and the others' leases follow the head's. Balance moves only that
// lease, and weighs the moves of the whole group for it. So nothing is stored of a group's move, and
// the cost still falls with each. A range with a home has no head, and balance leaves its lease alone.
#pragma once

#include "range/placement/layout.h"

namespace quorate::range::placement {

struct Group {
  Range* head = nullptr;
  std::vector<Range*> followers;
  bool heavy = false;  // it stays together where it is, but would not come together elsewhere
};

// What brings the lease to `node`, with a replica if need be. Its range is null if none may.
Move bring_lease(Range& range, Node& node);

class Groups {
 public:
  // Orders the followers to their heads. Those that must wait count as moved, too.
  Groups(Layout& layout, bool leases_only);

  const Group* of(const Range& range) const;  // null: its lease is free

 private:
  void form(std::span<Range* const> ranges, double cores);
  bool follow(Range& range, Node& node, const Range* head);

  Layout& layout_;
  const bool leases_only_;
  std::deque<Group> groups_;
  const Group at_home_;
  absl::flat_hash_map<const Range*, const Group*> by_range_;
};

}  // namespace quorate::range::placement
