// Reads of the past from this store's replicas, without a lease.
//
// A range is followed for a while after a read has asked for that. Its leaseholder then closes one
// timestamp after another (range/upkeep/closer.h). Each answer is a fact about the range's log, so it
// holds for whichever replica is here. Every step of a read checks it against that replica as it is then
// (safety: follower-applied). So nothing here needs to hear of splits, merges, snapshots or removals.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "range/eval/evaluation.h"
#include "range/store/store.h"

namespace quorate::range {

class FollowerReads {
 public:
  static constexpr size_t kFollowedMax = 1024;  // further ranges are read at their leaseholders
  static constexpr runtime::Duration kFollowedFor = std::chrono::seconds(60);

  explicit FollowerReads(Store& store);

  // Nothing: the leaseholder must be asked.
  runtime::Task<std::optional<BatchResponse>> serve(const BatchRequest* batch);
  // The newest time that all followed ranges serve, but for those that have not reached `oldest`.
  // Nothing if none has. For any reactor.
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
  Replica* replica_for(const BatchRequest& batch);
  Verdict read_step(Replica& replica, const BatchRequest& batch, Progress& progress,
                    BatchResponse& out);

  Store& store_;
  runtime::Executor& executor_;
  RangeState no_state_;  // below a closed time there is nothing to wait for or to remember
  std::map<RangeId, Followed> followed_;
  Guarded<std::vector<Timestamp>> times_;  // that the followed ranges serve, ascending
  Counter &served_, &missed_;
};

}  // namespace quorate::range
