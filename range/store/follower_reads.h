// Serves reads from this store's replicas, without holding their leases: at past timestamps, and
// at present ones under a promise (range/store/held_promises.h).
//
// After a read has asked for a range, the store follows that range for a while: it repeatedly asks
// the leaseholder to close a timestamp (range/upkeep/closer.h). Each answer names a position in the
// range's log, so it is valid for any replica. Every step of a read checks that position against
// the current state of the local replica (safety: follower-applied). This class therefore needs no
// notification of splits, merges, snapshots or removals.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "range/eval/evaluation.h"
#include "range/store/held_promises.h"
#include "range/store/store.h"

namespace quorate::range {

class FollowerReads {
 public:
  static constexpr size_t kFollowedMax = 1024;  // further ranges are read at their leaseholders
  static constexpr runtime::Duration kFollowedFor = std::chrono::seconds(60);

  explicit FollowerReads(Store& store);

  HeldPromises& promises() { return promises_; }
  // Returns nothing if the batch has to go to the leaseholder instead.
  runtime::Task<std::optional<BatchResponse>> serve(const BatchRequest* batch);
  // Returns the newest timestamp that all followed ranges can serve, ignoring ranges that have not
  // reached `oldest`. Returns nothing if no range has reached it. Any reactor may call this.
  std::optional<Timestamp> closed_time(Timestamp oldest) const;

  // --- for the closer ---
  std::function<void()> on_followed;
  bool empty() const { return followed_.empty(); }
  std::vector<RangeId> open_at(Timestamp time) const;
  void note_closed(RangeId range, Timestamp upto, CloseResponse answer);
  // Brings closed_time() up to date, and drops the ranges that nobody reads any more.
  void refresh();

 private:
  struct Closed {
    Timestamp upto;  // zero: nothing is closed
    KeySpan span;
    LogIndex index;
  };
  struct Followed {
    runtime::Instant asked, advanced;
    Closed reached, awaited;  // by the replica's applied index
  };
  void follow(RangeId range);
  bool has_applied(const Replica& replica, const Closed& closed) const;
  bool has_applied(const Replica& replica, LogIndex index) const;
  Replica* replica_for(const BatchRequest& batch, const KeySpan& span, LogIndex index);
  Replica* replica_for(const BatchRequest& batch);
  Verdict read_step(Replica& replica, const BatchRequest& batch, Progress& progress,
                    BatchResponse& out);

  Store& store_;
  runtime::Executor& executor_;
  RangeState no_state_;  // below a closed time there is nothing to wait for or to remember
  std::map<RangeId, Followed> followed_;
  HeldPromises promises_{store_};
  Guarded<std::vector<Timestamp>> times_;  // that the followed ranges serve, ascending
  Counter &served_, &missed_;
};

}  // namespace quorate::range
