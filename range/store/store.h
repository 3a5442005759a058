// One store: an engine, its Raft groups, its promises, and the replicas on top. Serves batches for
// the ranges whose leases it holds.
//
// Opening replays nothing by itself: each group hands out again what its engine had not
// checkpointed. A split's child that was born before the crash is not started before its parent has
// applied the split again (safety: child-birth).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "base/indexed_map.h"
#include "raft/driver/multi_raft.h"
#include "range/cluster/cluster.h"
#include "range/cluster/liveness.h"
#include "range/store/births.h"
#include "range/store/incoming_snapshots.h"
#include "range/store/kept_rows.h"
#include "range/store/large_reads.h"
#include "range/store/peer_stores.h"
#include "range/store/refused_commits.h"
#include "range/store/replica.h"
#include "range/store/snapshot_sender.h"
#include "runtime/rpc.h"

namespace quorate::range {

class CommitQueue;
class StoreHistory;

struct RangeStatus {
  RangeDescriptor descriptor;
  bool leads = false;
  NodeId leaseholder;
  Term term;
  LogIndex applied, commit, last;
  uint64_t bytes = 0, rows = 0;
  NodeId node;     // of the replica that reports
  LogIndex first;  // of the log, told by a witness
  template <class A>
  void serialize(A& a) {
    a(descriptor, leads, leaseholder, term, applied, commit, last, bytes, rows, node, first);
  }
};

class Store {
 public:
  struct Options {
    StoreId id;
    NodeId node;
    storage::EngineOptions engine;
    runtime::Duration raft_tick = std::chrono::milliseconds(100);
    runtime::Duration raft_pace{0};
    size_t append_bytes = 1u << 20;  // of one message to a follower
    RangeLimits limits;
    Liveness::Options liveness;
    PlantedBugs planted;
  };

  Store(runtime::Env& env, runtime::Hlc& clock, runtime::Rpc& rpc, Cluster& cluster,
        Options options);
  ~Store();
  Store(const Store&) = delete;

  // Opens the engine and starts every replica. `resolver` is used by leaseholders, over the router.
  runtime::Task<Status> open(std::unique_ptr<storage::CheckpointStore> checkpoint,
                             ConflictResolver& resolver);
  // Once in a cluster's life, on its first node, after open() of an empty store: the first ranges.
  runtime::Task<Status> bootstrap();

  // A batch for a range that may or may not be served here.
  runtime::Task<BatchResponse> serve(std::shared_ptr<const BatchRequest> request,
                                     runtime::CancelToken token);
  // The leaseholder that serves `range` here now, or null. For the hot path.
  Leaseholder* local_leaseholder(RangeId range);

  const std::map<RangeId, std::unique_ptr<Replica>>& replicas() const {
    return replicas_.ordered();
  }
  Replica* find(RangeId range);
  Replica* find_by_key(BytesView key);
  // The first range in the span whose leaseholder is here.
  Replica* first_led(const KeySpan& span);
  // The replica, if it has all rows up to its applied index and none is known to be damaged.
  Replica* find_readable(RangeId range);
  // The leaseholders at which a request waits for a lock.
  std::map<RangeId, std::shared_ptr<Leaseholder>> contended();
  // Whose row, record or state lies at a key of the checkpoint; none where no replica here has it.
  RangeId range_of_stored(BytesView stored_key);
  std::vector<RangeStatus> status();
  // Hands every lease to another node; ok when none is left or nobody could take the rest in time.
  runtime::Task<Status> drain(runtime::Instant deadline);
  Status health() const;
  void set_snapshot_rate(uint64_t bytes_per_second) {
    sender_.rate().set(bytes_per_second);
    incoming_.rate().set(bytes_per_second);
  }
  // The store has failed and must not be used any more; called once.
  std::function<void(Status)> on_failure;
  // Whether several clients wait for this node's executor (raft/driver/multi_raft.h). Before
  // open().
  std::function<bool()> crowded;
  // open() waits for it before it uses the clock, and gives it the latest time that it has stored.
  std::function<runtime::Task<Status>(Timestamp)> settle_clock;
  // Called with a descriptor that this store's replica has just taken over as leaseholder, or
  // changed.
  std::function<void(RangeId)> on_descriptor_changed;
  // Awaited before a range clears rows that were dropped above its GC threshold, which stands still
  // while the range is not written.
  std::function<runtime::Task<void>(RangeId, Timestamp dropped)> raise_gc_threshold;

  runtime::Env& env() { return env_; }
  // Serves another node's batch if it is one read that need not wait. A session reactor may call
  // this under the store lock.
  bool serve_in_place(const BatchRequest& request, BatchResponse* response);
  runtime::Hlc& clock() { return clock_; }
  storage::Engine& engine() { return *engine_; }
  WrittenKeys& written_keys() { return *written_keys_; }
  CommitQueue& commit_queue() { return *commit_queue_; }
  Cluster& cluster() { return cluster_; }
  StoreHistory& history() { return *history_; }
  Liveness& liveness() { return *liveness_; }
  raft::MultiRaft& raft() { return *raft_; }
  runtime::Rpc& rpc() { return rpc_; }
  const Options& options() const { return options_; }
  ConflictResolver& resolver() { return *resolver_; }
  runtime::TaskScope& scope() { return scope_; }

  // The replica of the range that this store's log knows, started or not; zero: none.
  ReplicaId replica_id(RangeId range) const;
  // Those that may not speak any more under their ids.
  // Those that must be replaced: of a damaged log, with damaged rows, or orphans.
  std::vector<std::pair<RangeId, ReplicaId>> damaged_replicas() const;
  // The range has removed its replica here; `least` is the least id acceptable from now on. Durable
  // when it returns, and its data is gone (safety: replica-id). Refused while it leads, or takes a
  // snapshot.
  runtime::Task<Status> remove_replica(RangeId range, ReplicaId least);
  // The same for a range that another has absorbed. A frozen replica may lead.
  runtime::Task<Status> remove_absorbed(RangeId range);
  const KeptRows& kept_rows() const { return kept_; }
  // For a recovery: starts the replica again from what is staged in its log, or makes one whose log is
  // these committed entries. Durable with the log's next sync.
  runtime::Task<Status> restart_replica(RangeId range);
  runtime::Task<Status> create_replica(RangeDescriptor descriptor, std::vector<LogEntry> entries);

  // Ranges of whose replicas here a row was damaged when it was read; the scrubber takes them out.
  std::set<RangeId>& suspects() { return suspects_; }
  // Replicas with damaged rows that stay, since the others were no quorum.
  std::map<RangeId, ReplicaId>& kept_damaged() { return kept_damaged_; }
  // Rounds of the scrubber over all replicas, in this life, that found nothing.
  uint64_t scrubs() const { return scrubs_; }
  void note_scrubbed() { ++scrubs_; }
  // The replica's rows are damaged: it is to be replaced after the next start, which should come
  // soon. Durable when it returns true; false where the others are no quorum now, or, where it is
  // of no use any more, never are.
  runtime::Task<bool> give_up_replica(RangeId range, bool useless);
  // The same for the run that the engine could not publish. It has failed, and would again.
  runtime::Task<void> give_up_damaged();

  // --- for Replica ---
  SnapshotSender& snapshot_sender() { return sender_; }
  runtime::Task<Status> install_snapshot(Replica& replica, raft::SnapshotMeta meta);
  void split_applied(Replica& parent, const SplitTrigger& trigger, LogIndex index);
  bool holds_frozen(const RangeDescriptor& right);
  void stop_without_rows(RangeId left);
  void merge_applied(const RangeDescriptor& right, const Freeze& freeze);
  void lease_dropped(std::shared_ptr<Leaseholder> leaseholder);
  void child_leased() { child_leases_.wake_all(); }
  void lock_awaited(RangeId range) { contended_.insert(range); }
  // The replica has come or gone, or its members have changed: liveness learns whom to ask.
  void replica_changed(RangeId range);

 private:
  runtime::Task<Status> start_replica(RangeId range);
  Status check_records(RangeId range);
  runtime::Task<void> stop_damaged(Status why);
  runtime::Task<BatchResponse> serve_write(std::shared_ptr<Leaseholder> leaseholder,
                                           std::shared_ptr<const BatchRequest> request,
                                           runtime::CancelToken token);
  runtime::Task<Result<Bytes>> on_batch(runtime::PeerId from, Bytes request);
  Replica& add_replica(ReplicaId id, RangeDescriptor descriptor, raft::ConfState conf);
  runtime::Task<void> reap_retired();
  void send_to_store(StoreId to, runtime::Channel channel, Bytes frame);
  // store_old_copies.cc
  runtime::Task<Status> open_history();
  runtime::Task<Status> start_liveness_and_ask_peers();
  runtime::Task<Status> compare_histories(Identity::Home peer);
  runtime::Task<Result<Bytes>> on_history_query(Bytes request);
  void send_raft_frame(raft::RaftFrame& frame);
  runtime::Task<void> await_recovery();
  // store_splits.cc
  runtime::Task<void> start_recovered_child(RangeId range);
  runtime::Task<void> start_child(RangeId range, raft::HardState hard_state, raft::Birth birth);
  runtime::Task<Status> wait_for_child_lease(RangeId range, runtime::CancelToken token);
  // store_merges.cc
  runtime::Task<Status> remove_outdated_by(RangeDescriptor later);
  bool keep_rows_if_frozen(const RangeDescriptor& removed);
  void keep_rows(const RangeDescriptor& right, const Freeze& freeze);
  runtime::Task<void> release_kept_rows();
  // store_snapshots.cc
  runtime::Task<Result<Bytes>> on_snapshot_chunk(Bytes request);
  runtime::Task<Status> begin_snapshot(const SnapshotChunk* chunk);
  Status end_snapshot(SnapshotChunk& chunk);
  Status span_free(RangeId range, const KeySpan& span) const;
  Status snapshot_welcome(const SnapshotChunk& chunk) const;
  Result<Replica*> snapshot_receiver(const SnapshotChunk& chunk);
  // store_strays.cc
  void on_stray(StoreId from, raft::Message message);
  runtime::Task<Result<Bytes>> on_voter_query(Bytes request);
  runtime::Task<void> become_voter(StoreId asker, raft::Message asked);
  // store_removal.cc
  runtime::Task<void> make_way(RangeId range, ReplicaId newer);
  void orphan(RangeId child, BirthRecord birth);
  void finish_removals();
  void stop_replica(RangeId range);
  void write_tombstone(RangeId range, ReplicaId least);
  void clear_if_unowned(const RangeDescriptor& removed);
  runtime::Task<Status> clear_removed(RangeId range);
  runtime::Task<void> finish_removal(RangeId range);
  runtime::Task<void> bury(std::unique_ptr<Replica> replica);
  Result<std::optional<RangeDescriptor>> stored_descriptor(RangeId range);

  runtime::Env& env_;
  runtime::Hlc& clock_;
  runtime::Rpc& rpc_;
  Cluster& cluster_;
  const Options options_;
  ConflictResolver* resolver_ = nullptr;
  std::unique_ptr<storage::Engine> engine_;
  std::unique_ptr<WrittenKeys> written_keys_;
  std::unique_ptr<Births> births_;
  std::unique_ptr<StoreHistory> history_;
  std::unique_ptr<Liveness> liveness_;
  PeerStores peers_;
  std::unique_ptr<raft::MultiRaft> raft_;
  IndexedMap<RangeId, std::unique_ptr<Replica>> replicas_;
  std::map<Bytes, RangeId> by_start_;
  std::map<RangeId, BirthRecord>
      unborn_;  // recovered children whose parent has not come to the split yet
  // Children whose parent was removed from here before it came to the split: what they began with
  // is gone, and what they have acknowledged is worth nothing.
  std::map<RangeId, ReplicaId> orphans_;
  SnapshotSender sender_;
  IncomingSnapshots incoming_;
  LargeReads large_reads_{env_, [this](auto request) { return serve(std::move(request), {}); }};
  RefusedCommits refused_;
  std::unique_ptr<CommitQueue> commit_queue_;
  KeptRows kept_{*this};
  std::map<RangeId, Bytes> absorbed_starts_;  // of the latest, for senders that still name them
  std::set<RangeId> suspects_;
  std::map<RangeId, ReplicaId> kept_damaged_;
  std::set<RangeId> contended_;  // a request has waited for a lock there, and perhaps still does
  runtime::WaitList child_leases_;
  uint64_t scrubs_ = 0;
  std::map<RangeId, KeySpan> damaged_spans_;    // whose log is damaged: what their rows are of
  std::map<RangeId, KeySpan> clearing_;         // removed, and their data is on its way out
  std::map<RangeId, runtime::Instant> strays_;  // since when a range that is not here is spoken to
  std::set<RangeId> becoming_voters_;
  std::vector<std::shared_ptr<Leaseholder>> retired_;  // some batches may still hold on to them
  bool reaping_ = false;
  runtime::TaskScope scope_;
};

}  // namespace quorate::range
