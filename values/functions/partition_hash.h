// The hash of a partition key, with the values of PostgreSQL on a little-endian machine. A dump
// loads each hash partition directly, so it restores only if both place rows alike. Frozen.
#pragma once

#include "values/types/type.h"

namespace quorate::sql {

inline constexpr uint64_t kPartitionSeed = 0x7a5b22367996dcfd;

bool has_partition_hash(Oid type);
// Adds a column to the hash of those before it, which starts at 0. `v` may be null.
uint64_t add_partition_hash(uint64_t hash, Oid type, const Datum& v);
// The same for a column's own hash.
inline uint64_t add_partition_hash(uint64_t hash, uint64_t column) {
  return hash ^ (column + 0x49a0f4dd15e5a8e3 + (hash << 54) + (hash >> 7));
}

}  // namespace quorate::sql
