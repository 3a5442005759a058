// Orders the updates of one transaction so that a subscriber's unique indexes accept each.
//
// The store has only a row's last version, so the order of the statements is lost. An update goes after
// those that free the values which it takes. In a cycle, one row is deleted first and inserted last.
#pragma once

#include <span>
#include <vector>

#include "base/bytes.h"

namespace quorate::replication {

// What an update does to unique indexes.
struct UniqueMoves {
  std::vector<Bytes> freed, taken;  // keys of entries
  // The OID of its table, if it changes an index whose conflicts can't be told from keys.
  uint32_t unknown_in = 0;

  bool empty() const { return freed.empty() && taken.empty() && unknown_in == 0; }
  size_t bytes() const;
};

struct UpdatePart {
  enum class Kind : uint8_t { kWhole, kDelete, kInsert } kind = Kind::kWhole;
  size_t update = 0;
};

std::vector<UpdatePart> order_updates(std::span<const UniqueMoves> updates);

}  // namespace quorate::replication
