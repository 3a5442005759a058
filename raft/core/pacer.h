// Under load, a follower that the quorum does not need gets its entries once per period instead of
// once per proposal. It then wakes and syncs once for many commits (docs/decisions/0023).
//
// One per store, so that all its groups let the same stores wait. The quorum is formed from the
// stores that last answered first. If one of them stalls, the end of the period brings the entries
// to a waiting follower, which answers first and takes its place.
#pragma once

#include <map>

#include "base/ids.h"

namespace quorate::raft {

class Pacer {
 public:
  // Whether a period is running. The driver sets it, and calls Raft::end_pacing() at its end.
  bool running = false;

  // An acknowledgement of this store was needed for a quorum.
  void note_prompt(StoreId store) { prompt_at_[store] = ++notes_; }
  bool prefers(StoreId a, StoreId b) const {
    const uint64_t at_a = prompt_at(a), at_b = prompt_at(b);
    return at_a != at_b ? at_a > at_b : a < b;
  }

 private:
  uint64_t prompt_at(StoreId store) const {
    const auto found = prompt_at_.find(store);
    return found == prompt_at_.end() ? 0 : found->second;
  }
  std::map<StoreId, uint64_t> prompt_at_;
  uint64_t notes_ = 0;
};

}  // namespace quorate::raft
