// What the files of range::Store share.
#pragma once

#include "range/store/store.h"

namespace quorate::range {

// A range that is spoken to for so long, and is not here, is answered that it needs a snapshot.
inline constexpr auto kStrayPatience = std::chrono::milliseconds(500);
// As a tombstone: no replica of the range may come again.
inline constexpr ReplicaId kNoReplicaEver{UINT32_MAX};

inline ReplicaId own_replica(const RangeDescriptor& descriptor, StoreId store) {
  const ReplicaDescriptor* own = descriptor.find(store);
  return own == nullptr ? ReplicaId() : own->replica;
}

inline raft::ConfState conf_of(const RangeDescriptor& descriptor) {
  raft::ConfState conf;
  for (const auto& r : descriptor.replicas) {
    (r.votes() ? conf.voters : conf.learners).insert(r.replica);
    conf.stores[r.replica] = r.store;
  }
  return conf;
}

}  // namespace quorate::range
