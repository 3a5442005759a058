// Which pairs of ranges the sampled commits of the last seconds tie together (docs/decisions/0044).
#pragma once

#include <map>

#include "range/allocator/options.h"
#include "range/allocator/union_find.h"
#include "range/wire/commit_sample.h"

namespace quorate::range {

class CommitTable {
 public:
  // Of pairs. At the limit, new ones are passed over until others have faded.
  static constexpr size_t kEntriesMax = 20'000;

  explicit CommitTable(const PlacementOptions& options);

  void add(const CommitSample& sample);
  // Lets the counts fade, and forms the groups anew.
  void age(runtime::Duration elapsed);

  // The least range of its group; none if it is in no group.
  RangeId group_of(RangeId range) const;

 private:
  struct Count {
    void add(uint64_t weight);
    bool fade(double factor);  // false: nothing is left
    double commits = 0, samples = 0;
  };
  struct Pair {
    Count count;
    bool tied = false;
  };

  bool is_frequent(const Count& count, double leniency) const;

  const double commits_least_;
  std::map<RangeId, Count> ranges_;
  std::map<std::pair<RangeId, RangeId>, Pair> pairs_;
  UnionFind<RangeId> groups_;
};

// If the span begins inside one index and ends inside another: where the second begins. Else empty.
Bytes index_border(const KeySpan& span);

}  // namespace quorate::range
