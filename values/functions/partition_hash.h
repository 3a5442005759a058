// The hash of a partition key, with the values of PostgreSQL on a little-endian machine. A dump
// loads each hash partition directly, so it restores only if both place rows alike. Frozen.
#pragma once

#include "values/types/type.h"

namespace quorate::sql {

bool has_partition_hash(Oid type);
// Adds a column to the hash of those before it, which starts at 0. `v` may be null.
uint64_t add_partition_hash(uint64_t hash, Oid type, const Datum& v);

}  // namespace quorate::sql
