// Copies ranges to the replicas that the log cannot bring up to date (docs/decisions/0037).
//
// Large and small snapshots wait in a queue each, so that a small range never waits for a large
// one. All share one rate.
#pragma once

#include <map>

#include "raft/core/types.h"
#include "range/store/byte_rate.h"
#include "runtime/env.h"

namespace quorate::range {

class Store;
struct SnapshotChunk;

class SnapshotSender {
 public:
  // Runs its tasks in the store's scope.
  SnapshotSender(runtime::Env& env, Store& store, uint64_t bytes_per_second);
  ByteRate& rate() { return rate_; }
  // `message` is Raft's request. Raft is told the outcome.
  void send(RangeId range, raft::Message message);
  // Of the snapshot that is on its way to the replica; zero without one.
  uint64_t sent_bytes(RangeId range, ReplicaId to) const {
    const auto found = under_way_.find({range, to});
    return found == under_way_.end() ? 0 : found->second;
  }

 private:
  using Target = std::pair<RangeId, ReplicaId>;
  runtime::Task<void> run(RangeId range, raft::Message message);
  runtime::Task<Status> send_in_turn(RangeId range, raft::Message message);
  runtime::Task<Status> copy_and_send(RangeId range, raft::Message message);
  runtime::Task<Status> send_chunk(const SnapshotChunk* chunk, bool resumes);
  runtime::Task<void> rest(Target target);

  runtime::Env& env_;
  Store& store_;
  ByteRate rate_;
  runtime::Semaphore large_, small_;
  std::map<Target, uint64_t> under_way_;  // with the bytes sent
  std::map<Target, uint32_t> failures_;   // since one arrived
  Counter& sent_bytes_;
};

}  // namespace quorate::range
