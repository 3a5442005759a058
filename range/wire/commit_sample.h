// The part of a node's report that tells of its clients' commits (range/placement.proto).
#pragma once

#include <vector>

#include "base/feature.h"
#include "base/ids.h"
#include "base/proto.h"
#include "base/span.h"

namespace quorate::range {

inline constexpr Feature kTenantPlacement{Version::kFifthRelease, "placement by tenant"};

struct SampledIndex {
  Bytes prefix;             // range/key_lead.h: index_part()
  bool has_tenant = false;  // some of the commit's keys in it begin with the commit's tenant
  bool written = false;     // or locked
  bool keyless = false;     // its keys are row ids
  template <class A>
  void serialize(A& a) {
    a(prefix, has_tenant, written, keyless);
  }
};

// The tenant of a commit is the value that its keys begin with in the most indexes.
struct SampledCommit {
  std::vector<RangeId> ranges;  // that it writes, ascending
  // One of those keys, through that value. Before kTenantPlacement, only an interleaved one.
  Bytes prefix;
  std::vector<SampledIndex> others;  // the other indexes that it reads or writes
  template <class A>
  void serialize(A& a) {
    a(ranges, prefix, proto::since(kTenantPlacement, others));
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
