// Learns which indexes are keyed by the same tenant: most commits that touch two of them do so under
// one leading value. The tables of an interleaved group count as one index, and are a family alone.
#pragma once

#include <map>
#include <set>

#include "range/allocator/commit_window.h"

namespace quorate::range {

class Families {
 public:
  using Indexes = std::set<Bytes, std::less<>>;  // their prefixes

  explicit Families(const PlacementOptions& options) : options_(options) {}

  void add(const SampledCommit& commit);
  // A family outlasts a pause of its clients. It loses an index that has been idle for so long that
  // its ranges may merge.
  std::vector<Indexes> age(runtime::Duration elapsed);

 private:
  struct Pair {
    double alike = 0, unlike = 0;  // fading counts of samples
    bool related = false;
  };

  const PlacementOptions& options_;
  std::map<Bytes, runtime::Duration> idle_;  // of interleaved groups, and of the indexes in pairs
  std::map<std::pair<Bytes, Bytes>, Pair> pairs_;
};

}  // namespace quorate::range
