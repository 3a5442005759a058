// One replica of one range on one store: what stands between its Raft group and its leaseholder.
//
//    Leaseholder (serving)      exists while this replica holds the lease
//        │ propose                     ▲ lease, descriptor, clock (ReplicaContext)
//        ▼                             │
//    Replica ─────── proposals ──────► raft::Group
//        ▲                             │
//        └────── committed entries ────┘  applied to the engine in log order, with their triggers
//
// Life: made from what is durable at start, by its parent's split, or by an installed snapshot;
// ends with the store. Belongs to the store's executor.
#pragma once

#include <map>
#include <memory>

#include "raft/driver/multi_raft.h"
#include "range/replica_context.h"
#include "range/serve/leaseholder.h"
#include "runtime/sync.h"

namespace quorate::range {

class ProposalWatch;
class Store;

class Replica : public ReplicaContext, public raft::GroupClient {
 public:
  Replica(Store& store, ReplicaId id, RangeDescriptor descriptor, raft::ConfState conf);
  ~Replica() override;

  void start(const raft::Start& start);
  // A split's child on the leaseholder's store: serves from its first moment on with its share of
  // the parent's locks and timestamp cache.
  void inherit_lease(Replica& parent);
  // Such a child, while its first lease is on the way.
  bool awaits_first_lease() const;
  bool started() const { return group_ != nullptr; }
  // Ends its part in the group; whoever still waits for a proposal of it learns that its fate is
  // unknown. Only to be destroyed from then on, when nobody can hold on to it any more.
  void retire();

  RangeId range() const { return descriptor_.id; }
  ReplicaId id() const { return id_; }
  // Null while another replica, or none, holds the lease. Holders of the pointer may outlive the
  // lease: such a leaseholder answers kNotLeaseholder.
  const std::shared_ptr<Leaseholder>& leaseholder() const { return leaseholder_; }
  NodeId leader_node() const;
  // The entry that last changed span or members; what this life began with counts as one.
  LogIndex changed_at() const { return changed_at_; }
  // For the leaseholder: no row here was written much later than this, by the clocks' bound.
  Timestamp last_written() const { return std::max(last_written_, lease_start_); }
  // Of the commands that this object has applied.
  uint64_t applied_bytes() const { return applied_bytes_; }
  const raft::Group& group() const { return *group_; }
  raft::Group& group() { return *group_; }
  const raft::ConfState& conf() const { return group_->core().conf(); }
  const ProposalWatch* watch() const { return watch_.get(); }  // null: nothing was traced

  // One step of a membership change, with the descriptor that describes it. ok when applied.
  runtime::Task<Status> change_replicas(raft::ConfChange change, RangeDescriptor after);
  // Proposes a step of a merge (range/store/merge_steps.h). ok when applied.
  runtime::Task<Status> change_merge_state(MergeState state);

  // ReplicaContext
  runtime::Env& env() override;
  runtime::Hlc& clock() override;
  storage::Engine& engine() override;
  WrittenKeys& written_keys() override;
  CommitQueue& commit_queue() override;
  std::shared_ptr<Leaseholder> leaseholder_of(RangeId range) override;
  NodeId node() const override;
  StoreId store() const override;
  const RangeDescriptor& descriptor() const override { return descriptor_; }
  LeaseView lease(Timestamp ts) override;
  // The same, relied on by nobody: for status and checkers.
  LeaseView look_at_lease(Timestamp ts) const;
  runtime::Task<Status> propose(Command command) override;
  bool may_propose(const Command& command) override;
  runtime::Task<Status> propose_now(Command command) override;
  void watch_proposal(uint64_t id) override;
  void note_lock_wait() override;
  bool is_crowded() const override;
  storage::Space space() const override;
  bool coordinator_alive(NodeId node, uint64_t incarnation) const override;
  const RangeLimits& limits() const override;
  bool is_active(Version version) const override;
  Status check_write_room(size_t bytes) const override;
  Timestamp gc_threshold() const override { return gc_.threshold; }
  Timestamp record_mark() const override { return gc_.record_mark; }
  runtime::Task<Status> admin_split(SplitRequest request) override;
  runtime::Task<Status> admin_merge(MergeRequest request) override;
  const MergeState& merge_state() const override { return merges_; }
  // ok when this replica no longer leads.
  runtime::Task<Status> transfer_lease(NodeId to) override;

  // raft::GroupClient
  void apply(const raft::Entry& entry) override;
  bool must_give_way(const raft::Entry& entry) override;
  void on_applied() override { take_lease_if_due(); }
  void on_soft_state(const raft::SoftState& state) override;
  Bytes on_hand_over(ReplicaId to) override;
  void on_handed_over(const raft::HandOver& hand_over) override;
  runtime::Task<Status> install_snapshot(raft::SnapshotMeta meta) override;
  void send_snapshot(const raft::Message& message) override;
  raft::SnapshotMeta snapshot_meta() const override;
  LogIndex applied() const override;

 private:
  struct Pending {
    explicit Pending(runtime::Executor& e) : done(e) {}
    Term term;
    runtime::OneShot<Status> done;
  };
  const PlantedBugs& planted() const;
  // Whether an entry that changes span or members was proposed in this term and is not applied yet.
  // Each of them holds the whole descriptor, so a second one would undo the first: one at a time.
  bool changing() const;
  // Whether a split or a merge is about to give this lease's locks and history to another range.
  bool is_changing_lease() const;
  Status refuse_change() const;
  void note_change(const raft::Proposed& proposed);
  runtime::Task<Status> propose_whole(Command command);
  runtime::Task<Status> propose_in_pieces(Command command);
  void name_proposal(Command& command);
  std::shared_ptr<const Bytes> payload_of(Command& command);
  raft::Proposed append(uint64_t id, std::shared_ptr<const Bytes> payload);
  runtime::Task<Status> wait_applied(raft::Proposed proposed,
                                     std::shared_ptr<const Bytes> payload = nullptr);
  runtime::Task<void> propose_again_if_slow(std::shared_ptr<Pending> pending,
                                            std::shared_ptr<const Bytes> payload);
  void settle(LogIndex index, Term term, Status outcome);
  void apply_command(const raft::Entry& entry, const std::shared_ptr<const Bytes>& payload,
                     BytesView encoded, const raft::ConfState* conf);
  void apply_trigger(const Command& command, LogIndex index);
  void apply_merge(const MergeTrigger& step);
  void load_records();
  void take_lease_if_due();
  void drop_lease();
  void record_event(std::string_view kind, Term term, std::string detail);

  Store& store_;
  const ReplicaId id_;
  RangeDescriptor descriptor_;
  raft::ConfState initial_conf_;
  raft::Group* group_ = nullptr;  // owned by MultiRaft
  std::map<LogIndex, std::shared_ptr<Pending>> pending_;
  std::shared_ptr<Leaseholder> leaseholder_;
  std::unique_ptr<Leaseholder> adopted_;
  std::unique_ptr<ProposalWatch> watch_;
  std::shared_ptr<runtime::Semaphore> pieces_turn_;  // one command at a time goes in pieces
  GcTrigger gc_;
  MergeState merges_;
  LogIndex changed_at_;
  Term change_term_;  // of the newest change of span or members proposed here, and its index
  LogIndex change_index_;
  uint64_t applied_bytes_ = 0;
  Timestamp last_written_;  // the clock of the newest applied command that was no collection
  Timestamp lease_start_;
  Term lease_term_;
  bool handing_over_ = false;
  Bytes handed_over_locks_;
};

}  // namespace quorate::range
