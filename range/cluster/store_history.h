// Tells a store's true data directory from an old copy of it (safety: old-copy;
// docs/decisions/0073). An old copy lacks votes and entries that the store has acknowledged.
//
// Each start of a store begins a *timeline*, with a random id. The store keeps the list of its
// timelines, each with the number of its first log batch. A *position* is a timeline and a batch.
//
//    true directory   ── A: 1..40 ──┬── A: 41..70 ──── B: 71..90      a peer has seen (B, 90)
//    copy, restarted                └── C: 41..200                    its history lacks (B, 90)
//
// Every Raft frame and liveness frame carries the sender's durable position, and the furthest
// position that the sender has seen of the receiver (raft::HistoryStamp). Two rules follow:
//
//  - A store that is told of a position which its history lacks is an old copy. It reads neither
//    that frame nor any other, records the fact, and stops. A crash cannot cause this, because a
//    position is sent only once it is durable.
//  - A store reads frames of a peer's new timeline only after the peer has confirmed the position
//    that was last seen of it. So the evidence is never replaced by a position of the copy.
//
// What was seen of peers becomes durable with each renewal of liveness, and at once for a new
// timeline. On the store's executor.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/planted.h"
#include "raft/driver/raft_frame.h"
#include "runtime/env.h"
#include "runtime/task.h"
#include "storage/log/log_store.h"

namespace quorate::range {

// Whether a node has stopped because its data directory is an old copy.
bool is_old_copy(const Status& status);

class StoreHistory {
 public:
  // The operator creates this file in the data directory to recover a cluster from old copies.
  static constexpr const char* kRecoverFile = "recover.signal";
  // A position from before the oldest timeline that is kept counts as part of the history.
  static constexpr size_t kTimelinesMax = 1'000;

  StoreHistory(runtime::Env& env, storage::LogStore& log, PlantedBugs planted = {});

  // Once, right after the log was opened. Fails if the store is known to be an old copy. With
  // `for_recovery` it forgets that, and what it has seen of its peers.
  runtime::Task<Status> start(bool for_recovery);

  // For a frame to this peer.
  raft::HistoryStamp stamp(StoreId to) const;
  // Whether a frame with this stamp may be read.
  bool admit(StoreId from, const raft::HistoryStamp& stamp);
  // Called when a frame was dropped because its sender has yet to confirm what was seen of it. The
  // owner sends that peer any frame.
  std::function<void(StoreId peer)> on_unconfirmed;
  // Begins to make durable what was seen of peers.
  void save_seen();
  // How much of that is known to be durable in this process: for checkers.
  raft::LogPosition durably_seen(StoreId peer) const;

  // The peer has seen this store further than its log shows.
  void give_up(StoreId peer);
  // An error from then on: the store must send nothing more.
  const Status& standing() const { return standing_; }
  // Called once that is durable. The store must stop.
  std::function<void(Status)> on_old_copy;

  // After start(true), the store takes no part in Raft until end_recovery().
  bool awaits_recovery() const { return awaits_recovery_; }
  void end_recovery() { awaits_recovery_ = false; }

 private:
  struct Timeline {
    uint64_t id = 0, first_batch = 0;
    template <class A>
    void serialize(A& a) {
      a(id, first_batch);
    }
  };
  using Positions = std::map<StoreId, raft::LogPosition>;

  bool contains(const raft::LogPosition& position) const;
  runtime::Task<void> write_seen();
  runtime::Task<void> record_old_copy();

  runtime::Env& env_;
  storage::LogStore& log_;
  const PlantedBugs planted_;
  std::vector<Timeline> timelines_;  // oldest first
  uint64_t timeline_ = 0;            // the id of this process's, once that is durable
  Positions seen_, staged_seen_, durably_seen_;
  Positions confirmed_;  // of this store's earlier timelines, as each peer last named one
  Status standing_;
  bool awaits_recovery_ = false;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
