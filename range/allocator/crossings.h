// Keeps leases on one node where spreading them would make the busiest node busier
// (docs/decisions/0129-tenants.md).
//
// A commit across nodes costs them several times the work of a commit on one. A *unit* is a group, or
// a range outside any. It is *bound* if its commits with other units cost that much more, were they
// apart, than its lease costs now. Bound units that commit together become one indivisible group,
// unless there are enough nodes to pay the price.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <map>
#include <set>

#include "range/allocator/commit_window.h"
#include "range/allocator/union_find.h"

namespace quorate::range {

class Crossings {
 public:
  struct Member {
    placement::RangeState* range;
    double cost;  // of its lease in cores, by the fixed cost of a request
  };

  explicit Crossings(const PlacementOptions& options) : options_(options) {}

  // Sets the members' `group` and `indivisible`. Returns whether commits between units are frequent.
  bool regroup(const CommitWindow& window, std::span<const Member> members, size_t nodes);

 private:
  struct Unit;
  using Units = absl::flat_hash_map<RangeId, Unit>;
  // A sampled commit of several ranges.
  struct Crossing {
    std::vector<RangeId> units;  // distinct
    double weight, price;
  };
  std::vector<Crossing> find_crossings(const CommitWindow& window,
                                       std::span<const Member> members) const;
  UnionFind<RangeId> join_bound_units(std::span<const Crossing> crossings, Units& units);
  bool pays_to_spread(RangeId id, const Unit& unit, size_t nodes);

  const PlacementOptions& options_;
  // As of the last call, since each limit is more lenient once it has been met.
  std::set<RangeId> bound_, spread_, spread_before_;
  bool frequent_ = false;
};

}  // namespace quorate::range
