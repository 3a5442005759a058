// Decides how much of a range's log stays once the checkpoint holds it (docs/decisions/0037).
//
// A replica that finds what it lacks in the log needs no snapshot. So some entries always stay,
// and all that a peer lacks are held, as far as the log has room.
#pragma once

#include "range/store/store.h"
#include "range/upkeep/copy_positions.h"

namespace quorate::range {

class LogKeeper {
 public:
  LogKeeper(Store& store, uint64_t entries_kept) : store_(store), entries_kept_(entries_kept) {}

  void truncate(const Replica& replica);
  void forget_removed();

 private:
  std::optional<LogIndex> lacked_after(const Replica& replica);
  LogIndex kept_after(const Replica& replica) const;

  Store& store_;
  const uint64_t entries_kept_;
  // Where the log began when a peer's position became unknown.
  std::map<RangeId, LogIndex> unknown_since_;
  CopyPositions copies_{store_};
};

}  // namespace quorate::range
