// pg_snapshot and txid_snapshot. In a Datum (frozen): the binary form. That is a count in 4 bytes,
// then xmin, xmax and so many running transactions in 8 bytes each, all big-endian.
#pragma once

#include <vector>

#include "values/types/type_ops.h"

namespace quorate::sql {

namespace oid {
inline constexpr Oid kTxidSnapshot = 2970, kPgSnapshot = 5038;
}  // namespace oid

struct SnapshotValue {
  uint64_t xmin = 0, xmax = 0;
  std::vector<uint64_t> running;  // ascending

  static SnapshotValue open(const Datum& v);
  Datum datum() const;
};

extern const TypeOps kSnapshotOps;

}  // namespace quorate::sql
