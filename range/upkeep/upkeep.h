// What each store does in the background for the ranges whose lease it holds. Each task has a queue
// (range/upkeep/range_queue.h), so a range that is slow in one holds up no other range and no other
// task. Each decision is a log line with its reason.
//
//   queue        does                            at once after                  at a step, if
//   directory    publishes the descriptor        a new lease or descriptor      that has failed
//   replicas     adds and removes replicas       a new lease, reported damage   a replica is missing, lost or ready
//   splits       splits a large range            a new lease or descriptor      it has grown
//   merges       finishes a merge, or thaws      a new lease or descriptor      that has failed
//   leases       hands the lease over                                           traffic, load or space say so
//   collections  collects versions and records   a request to clear rows        it may have garbage
//
// The allocator places replicas and leases, and a store only reports and obeys.
// The rules here for replicas, traffic and load hold where none answers.
//
// A step never waits. It finds what only time brings, measures load and truncates the logs. It looks
// at the ranges that have been awake in Raft since the last step or had something to do then, and at
// a piece of the others, in turn (docs/decisions/0036).
#pragma once

#include "range/allocator/allocator.h"
#include "range/route/range_router.h"
#include "range/store/replica_round.h"
#include "range/store/store.h"
#include "range/store/write_room.h"
#include "range/upkeep/lease_balance.h"
#include "range/upkeep/log_keeper.h"
#include "range/upkeep/orders.h"
#include "range/upkeep/range_queue.h"
#include "range/upkeep/replicator.h"
#include "range/upkeep/reporter.h"
#include "range/upkeep/retirement.h"
#include "range/upkeep/scrubber.h"

namespace quorate::range {

class Upkeep {
 public:
  struct Options {
    size_t replicas = 3;
    // Replicas on a node of which nobody has heard for so long are replaced on others.
    runtime::Duration replace_after = std::chrono::minutes(5);
    uint64_t split_bytes = 512u << 20;  // docs/decisions/0013
    runtime::Duration step = std::chrono::milliseconds(500);
    size_t idle_ranges_a_step = 256;
    runtime::Duration history = std::chrono::seconds(30);    // versions kept at least
    runtime::Duration history_most = std::chrono::hours(1);  // the same, for open transactions
    runtime::Duration records = std::chrono::seconds(60);    // commit records kept for resends
    runtime::Duration collect_every = std::chrono::seconds(10);
    uint64_t log_entries_kept = 20'000;  // beyond the applied index, for followers that lag
    double lease_majority =
        0.6;  // a gateway must send this share of a range's requests to attract its lease
    uint64_t lease_requests_least = 200;  // in a step, below which nothing is inferred
    uint64_t balance_load_least = 2000;  // requests per second, below which a node keeps its leases
    // How long an imbalance must last, and a lease be here without a dominant gateway before that.
    runtime::Duration balance_after = std::chrono::seconds(10);
    Scrubber::Options scrub;
    PlacementOptions placement;
    // Of two ranges together. Far enough from a split that the two do not take turns.
    uint64_t merge_bytes() const { return split_bytes / 2; }
  };

  Upkeep(runtime::Env& env, runtime::Hlc& clock, Cluster& cluster, Store& store,
         RangeRouter& router, Options options);
  void start();
  // This store has taken the range's lease, or changed its descriptor under it.
  void range_changed(RangeId range);
  Allocator& allocator() { return allocator_; }
  Reporter& reporter() { return reporter_; }
  Orders& orders() { return orders_; }
  Merger& merger() { return merger_; }
  // No version above it is collected (txn/history/gc_limit.h). Set before start().
  std::function<runtime::Task<Timestamp>()> gc_limit;

 private:
  enum class MoveReason : uint8_t { kTraffic, kLoad };
  struct RangeState {
    uint64_t published = 0;  // generation that the directory is known to have
    Term published_in;
    Term lease_term;  // at the last range_changed()
    std::optional<runtime::Instant> next_collection;
    uint64_t collected_in = 0;               // lives() at the last collection
    std::pair<LogIndex, LogIndex> small_at;  // applied and checkpointed, when it was found small
    uint64_t small_after_bytes = 0;          // Replica::applied_bytes() then
    uint64_t bytes = 0;                      // as it was last measured
    LogIndex applied;                        // at the last step
    runtime::Instant lease_moved;
    NodeId favourite;
    int favoured = 0;
    NodeId move_to;  // decided, and waiting in the queue
    MoveReason move_reason = MoveReason::kTraffic;
    RequestRates rates;
    std::optional<runtime::Instant> measured;
    runtime::Instant movable_from = runtime::Instant::never();  // for balance
  };
  // Called for a range whose lease is here.
  using Work = runtime::Task<Status> (Upkeep::*)(RangeId);
  RangeQueue queue_for(Work work);
  runtime::Task<void> run(Work work, RangeId range);

  runtime::Task<void> loop();
  runtime::Task<void> scrub_loop();
  void step();
  std::vector<Replica*> to_look_at(std::vector<RangeId> in_turn);
  bool look_at(Replica& replica);
  void report(RangeId range);

  static bool is_published(const Replica& replica, const RangeState& state);
  runtime::Task<Status> update_directory(RangeId range);
  runtime::Task<Status> settle_merge(RangeId range) { return merger_.settle(range); }
  runtime::Task<Status> replicate(RangeId range);
  bool too_large(const Replica& replica);
  bool has_grown_too_large(const Replica& replica, RangeState& state);
  runtime::Task<Status> split_if_large(RangeId range);
  uint64_t lives(const Replica& replica) const;
  Timestamp garbage_until(const Replica& replica) const;
  bool needs_entry(const Replica& replica, const RangeState& state) const;
  bool needs_collection(const Replica& replica, const RangeState& state) const;
  runtime::Task<void> collect_for_clear(RangeId range, Timestamp dropped);
  runtime::Task<Status> collect(RangeId range);
  runtime::Task<Status> collect_to(RangeId range, Timestamp threshold);
  Timestamp history_threshold(Timestamp limit) const;
  runtime::Task<Status> move_lease(RangeId range);
  void queue_move(RangeId range, NodeId to, MoveReason reason);
  void follow_traffic(const Replica& replica, RangeState& state, const RangeLoad& load);
  void measure(const Replica& replica, RangeState& state, const RangeLoad& load);
  bool takes_leases(NodeId node) const;
  std::vector<NodeId> lease_targets(const Replica& replica) const;
  std::vector<LeaseMove> plan_balance();
  void balance_leases();
  BatchRequest request_to(const RangeDescriptor& descriptor, Request request);
  Replica* led(RangeId range);

  runtime::Env& env_;
  runtime::Hlc& clock_;
  Cluster& cluster_;
  Store& store_;
  RangeRouter& router_;
  const Options options_;
  Retirement retirement_;
  WriteRoom write_room_;
  MemberChanges changes_{store_, retirement_};
  Replicator replicator_;
  Scrubber scrubber_;
  LogKeeper logs_;
  std::map<RangeId, RangeState> states_;
  ReplicaRound round_;
  std::vector<RangeId> busy_;  // led here, and had load or work at the last step
  std::optional<runtime::Instant> unbalanced_since_;
  // Last, so that their tasks are destroyed first.
  Merger merger_{store_, router_.system(), options_.placement, options_.merge_bytes()};
  Orders orders_{store_, router_.system(), changes_, merger_, options_.placement};
  Allocator allocator_;
  Reporter reporter_{store_, retirement_, changes_, router_, options_.placement};
  RangeQueue directory_ = queue_for(&Upkeep::update_directory);
  RangeQueue replicas_ = queue_for(&Upkeep::replicate);
  RangeQueue splits_ = queue_for(&Upkeep::split_if_large);
  RangeQueue merges_ = queue_for(&Upkeep::settle_merge);
  RangeQueue leases_ = queue_for(&Upkeep::move_lease);
  RangeQueue collections_ = queue_for(&Upkeep::collect);
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
