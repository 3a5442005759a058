// Checks the allocator's orders for the ranges that this store leads, and carries them out
// (safety: order-checked). It keeps a record of each move, for quorate.moves.
#pragma once

#include <deque>

#include "range/allocator/options.h"
#include "range/route/system_kv.h"
#include "range/upkeep/member_changes.h"
#include "range/upkeep/merger.h"

namespace quorate::range {

struct MoveRecord {
  enum class State : uint8_t { kRunning, kDone, kCanceled, kFailed };
  // The order that started the move. A lease transfer that is not part of a replica's move is
  // recorded as kTransferLease.
  placement::Order order;
  State state = State::kRunning;
  std::string detail;                  // why it did not finish
  uint64_t bytes = 0, sent_bytes = 0;  // of the range, and of its snapshot so far
  uint64_t began_micros = 0, ended_micros = 0;
  Term term;  // of this store's lease
};

class Orders {
 public:
  static constexpr size_t kEndedKept = 1000;
  // Registers its handler with the store's Rpc.
  Orders(Store& store, SystemKv& system, MemberChanges& changes, Merger& merger,
         const PlacementOptions& options);

  // Returns the finished moves, oldest first, followed by the running ones.
  std::vector<MoveRecord> moves();
  // Called after an order for the range has been carried out.
  std::function<void(RangeId)> on_done;

 private:
  runtime::Task<Result<Bytes>> on_order(Bytes request);
  runtime::Task<Status> obey(placement::Order order);
  runtime::Task<void> cancel_late(placement::Order added);
  Status check(const placement::Order& order);
  runtime::Task<Status> carry_out(placement::Order order);
  MoveRecord record_of(const placement::Order& order);
  void keep(MoveRecord move, const Status& outcome);
  void end(MoveRecord move, MoveRecord::State state, std::string detail);
  void end_abandoned();

  Store& store_;
  SystemKv& system_;
  MemberChanges& changes_;
  Merger& merger_;
  const PlacementOptions& options_;
  std::map<RangeId, MoveRecord> running_;  // each has a learner
  std::deque<MoveRecord> ended_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
