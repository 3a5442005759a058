// The birth records of a store's replicas, and an index of each range's children (safety:
// child-birth). Changes are staged in the store's log, and durable with its next sync.
#pragma once

#include <set>
#include <vector>

#include "raft/core/types.h"
#include "range/descriptor.h"
#include "storage/log/log_store.h"

namespace quorate::range {

// How a replica came to be here, kept in the log beside its hard state until the engine knows it.
struct BirthRecord {
  uint8_t format = 1;
  RangeDescriptor descriptor;
  raft::ConfState conf;
  LogIndex index;  // the log begins after it
  Term term;
  RangeId parent;         // zero: born with the cluster
  LogIndex parent_index;  // the split's entry in the parent's log
  template <class A>
  void serialize(A& a) {
    a(format, descriptor, conf, index, term, parent, parent_index);
  }
};

inline constexpr LogIndex kBirthIndex{10};
inline constexpr Term kBirthTerm{5};
// A parent index that no parent reaches: an orphan's.
inline constexpr LogIndex kNeverBorn{UINT64_MAX};

class Births {
 public:
  explicit Births(storage::LogStore& log);

  // An empty record where the replica has none: it came by a snapshot.
  Result<BirthRecord> of(RangeId range) const;
  void put(RangeId range, const BirthRecord& birth);
  void remove(RangeId range);
  // Those that wait for it, or that nobody has told yet that they need not. Orphans wait no more.
  std::vector<std::pair<RangeId, BirthRecord>> children_of(RangeId parent) const;

 private:
  void link(RangeId range, const BirthRecord& birth);
  void unlink(RangeId range);

  storage::LogStore& log_;
  std::set<std::pair<RangeId, RangeId>> children_;  // parent and child
};

}  // namespace quorate::range
