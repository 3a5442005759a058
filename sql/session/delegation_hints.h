// What a session has learned about where its statements run with the fewest round trips.
#pragma once

#include <absl/container/flat_hash_map.h>

#include "base/ids.h"
#include "runtime/executor.h"

namespace quorate::sql {

class DelegationHints {
 public:
  struct Hint {
    NodeId peer;         // that has answered most requests
    uint64_t trips = 0;  // when it last ran here
  };

  bool empty() const { return known_.empty(); }
  bool knows(uint64_t query_id) const { return known_.contains(query_id); }
  // Null: the statement is to run here.
  const Hint* find(uint64_t query_id) const {
    const auto found = known_.find(query_id);
    return found != known_.end() && found->second.trips_to_stay == 0 ? &found->second : nullptr;
  }

  void ran_here(uint64_t query_id, Hint hint, runtime::Instant now) {
    if (hint.trips == 0 && !knows(query_id)) return;
    if (hint.trips == 0 && known_[query_id].misses == 0)
      return static_cast<void>(known_.erase(query_id));
    if (known_.size() >= kStatementsMax && !known_.contains(query_id)) known_.clear();
    Known& known = known_[query_id];
    static_cast<Hint&>(known) = hint;
    known.trips_to_stay -= std::min(known.trips_to_stay, hint.trips);
    known.learned = now;
  }
  // It has been delegated. After each miss in a row, it stays here twice as long.
  void ran_there(uint64_t query_id, bool gained, runtime::Instant now) {
    const auto found = known_.find(query_id);
    if (found == known_.end()) return;
    Known& known = found->second;
    known.misses = gained ? 0 : std::min(known.misses + 1, kMissesMax);
    if (!gained)
      known.trips_to_stay = known.trips << known.misses;
    else if (now - known.learned > kLifetime)
      known.trips_to_stay = kTripsToLearn;
  }

 private:
  static constexpr size_t kStatementsMax = 1024;
  static constexpr int kMissesMax = 10;
  // Then the statement runs here again, long enough for this node's replicas to get the right to
  // answer reads of tables that nobody writes (range/store/held_promises.h).
  static constexpr runtime::Duration kLifetime = std::chrono::seconds(20);
  static constexpr uint64_t kTripsToLearn = 80;

  struct Known : Hint {
    uint64_t trips_to_stay = 0;
    int misses = 0;
    runtime::Instant learned;
  };
  absl::flat_hash_map<uint64_t, Known> known_;  // by StatementKey::query_id
};

}  // namespace quorate::sql
