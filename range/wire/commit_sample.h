// The part of a node's report that tells of its clients' commits (range/placement.proto).
#pragma once

#include <vector>

#include "base/ids.h"
#include "base/span.h"

namespace quorate::range {

struct SampledCommit {
  std::vector<RangeId> ranges;  // that it writes, ascending
  Bytes prefix;                 // of its anchor, if that is interleaved
  template <class A>
  void serialize(A& a) {
    a(ranges, prefix);
  }
};

struct CommitSample {
  std::vector<SampledCommit> commits;
  uint64_t weight = 0;  // each stands for this many
  template <class A>
  void serialize(A& a) {
    a(commits, weight);
  }
};

}  // namespace quorate::range
