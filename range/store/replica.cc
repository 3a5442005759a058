#include "range/store/replica.h"

#include "base/feature.h"
#include "base/mark.h"
#include "base/memory_account.h"
#include "range/check_rule.h"
#include "range/interleaving.h"
#include "range/store/full_stores.h"
#include "range/store/merge_steps.h"
#include "range/store/store_internal.h"
#include "range/store/witness.h"
#include "range/store/write_room.h"
#include "range/tracing/proposal_watch.h"
#include "runtime/fault_points.h"

namespace quorate::range {
namespace {

// How long a proposal is waited for before its fate may be called unknown, and from then on how
// often it is looked whether it is.
constexpr auto kProposalPatience = std::chrono::seconds(5);
constexpr auto kProposalLook = std::chrono::milliseconds(250);
constexpr auto kTransferPatience = std::chrono::seconds(3);
constexpr auto kChangePatience = std::chrono::seconds(1);  // of a transfer, before it begins

// The command in an entry, with `operations` viewed in place and not copied.
struct CommandView {
  Command command;
  BytesView operations;
};

Result<CommandView> view_command(BytesView encoded) {
  CommandView v;
  Decoder d(encoded);
  Command& c = v.command;
  d(c.format, c.id_high, c.id_low, c.lease_term, c.clock, c.trigger);
  uint64_t size = 0;
  d.varint(size);
  if (!d.ok() || d.rest().size() != size) return corruption("malformed command");
  if (c.format != Command().format) return corruption("a command of a later release");
  v.operations = d.rest();
  return v;
}

// Planted bug gate_below_raft: an effect that the entry does not ask for.
constexpr Feature kStampedEntries{Version(version_number(kOldestVersion) + 1), "a stamped entry"};
std::shared_ptr<const Bytes> with_stamp(RangeId range, LogIndex index, BytesView operations) {
  storage::WriteBatch batch;
  batch.put(storage::Keyspace::kRange,
            keys::range_record_key(range, keys::RangeRecord::kGc) + index.to_string(), "applied");
  return std::make_shared<const Bytes>(Bytes(operations) + batch.bytes());
}

}  // namespace

Replica::Replica(Store& store, ReplicaId id, RangeDescriptor descriptor, raft::ConfState conf)
    : store_(store), id_(id), descriptor_(std::move(descriptor)), initial_conf_(std::move(conf)) {}

Replica::~Replica() {
  if (group_ != nullptr) store_.raft().remove(range());
}

void Replica::retire() {
  drop_lease();
  if (group_ != nullptr) store_.raft().remove(range());
  group_ = nullptr;
  for (auto& [index, pending] : pending_)
    pending->done.set(ambiguous("the replica was removed before a write was confirmed"));
  pending_.clear();
}

runtime::Env& Replica::env() { return store_.env(); }
runtime::Hlc& Replica::clock() { return store_.clock(); }
storage::Engine& Replica::engine() { return store_.engine(); }
NodeId Replica::node() const { return store_.options().node; }
StoreId Replica::store() const { return store_.options().id; }
bool Replica::is_crowded() const { return store_.crowded && store_.crowded(); }

storage::Space Replica::space() const {
  const storage::Space own = store_.engine().space();
  return group_ == nullptr ? own : room_of(*this, store_.cluster(), own);
}
bool Replica::coordinator_alive(NodeId node, uint64_t incarnation) const {
  if (store_.options().planted.has<"orphan_locks_stay">()) return true;
  return store_.cluster().coordinator_alive(node, incarnation);
}
WrittenKeys& Replica::written_keys() { return store_.written_keys(); }
const RangeLimits& Replica::limits() const { return store_.options().limits; }
bool Replica::is_active(Version version) const {
  return store_.cluster().version().gate().active(version);
}
Status Replica::check_write_room(size_t bytes) const {
  return WriteRoom::check(store_.cluster(), descriptor_, bytes);
}
const PlantedBugs& Replica::planted() const { return store_.options().planted; }
LogIndex Replica::applied() const { return store_.engine().applied_index(descriptor_.id); }

void Replica::start(const raft::Start& start) {
  load_records();
  raft::Config config;
  config.range = range();
  config.self = id_;
  config.store = store();
  config.message_bytes_max = store_.options().append_bytes;
  config.apply_bytes_max = std::min(config.apply_bytes_max, store_.options().engine.memtable_bytes);
  config.uncommitted_bytes_max = limits().uncommitted_bytes;
  config.seed = range().value * 1000003 + store().value + 1;
  config.planted = store_.options().planted;
  changed_at_ = start.applied;
  group_ = &store_.raft().add(config, start, *this);
  store_.replica_changed(range());
}

bool Replica::awaits_first_lease() const {
  if (adopted_ == nullptr) return false;
  return group_ == nullptr || (group_->core().leads() && group_->core().term() == kBirthTerm);
}

void Replica::load_records() {
  auto view = engine().view();
  auto record = view->plain(storage::Keyspace::kRange,
                            keys::range_record_key(range(), keys::RangeRecord::kGc));
  const Result<std::optional<MergeState>> merges = stored_merge_state(*view, range());
  if (merges.ok()) merges_ = merges->value_or(MergeState());
  if (!record.ok() || !merges.ok()) {
    // Left by an earlier replica, where a snapshot is on its way that replaces it: a start has
    // looked at what it begins with.
    MARK("range: a replica begins over a damaged record");
    store_.suspects().insert(range());
    return;
  }
  if (!record->has_value()) return;
  CHECK_MSG(decode(**record, gc_).ok(), "a range's gc record can't be read");
  engine().set_gc_threshold(descriptor_.span, gc_.threshold);
}

NodeId Replica::leader_node() const {
  if (group_ == nullptr) return NodeId();
  ReplicaId leader = group_->core().leader();
  for (const auto& r : descriptor_.replicas) {
    if (r.replica == leader) return r.node;
  }
  return NodeId();
}

LeaseView Replica::lease(Timestamp ts) {
  LeaseView view = look_at_lease(ts);
  if (view.held) group_->note_relied_on(view.until);
  return view;
}

LeaseView Replica::look_at_lease(Timestamp ts) const {
  LeaseView view;
  if (group_ == nullptr) return view;
  const raft::Raft& core = group_->core();
  view.term = core.term();
  view.leaseholder_hint = leader_node();
  if (leaseholder_ == nullptr || handing_over_ || !core.may_serve() || core.term() != lease_term_)
    return view;
  if (merges_.frozen && !store_.options().planted.has<"frozen_serves">())
    return view;  // safety: merge-frozen
  const Timestamp until = core.lease_until();
  // Stasis: near T a clock within the bound of ours may have passed it already (docs/dev/safety.md, "Clocks").
  const runtime::Hlc& clock = store_.clock();
  const Timestamp now = std::max(clock.peek(), ts);
  if (!clock.trusted()) {
    MARK("range: a lease is not served by a clock in doubt");
    view.leaseholder_hint = NodeId();
    return view;
  }
  const bool over = now.add_micros(clock.max_offset_micros()) >= until &&
                    !store_.options().planted.has<"serve_past_lease">();
  if (over || !store_.liveness().clock_within_bound()) {
    MARK("range: a lease near its end is not served");
    view.leaseholder_hint = NodeId();
    return view;
  }
  // It applies nothing more: what is acknowledged would not be seen.
  if (!store_.engine().health().ok()) {
    MARK("range: a store that has stopped serves no lease");
    view.leaseholder_hint = NodeId();
    return view;
  }
  view.held = true;
  view.start = lease_start_;
  view.until = until;
  return view;
}

bool Replica::changing() const {
  if (store_.options().planted.has<"changes_at_once">()) return false;
  return change_term_ == group_->core().term() && change_index_ > applied();
}

bool Replica::is_changing_lease() const {
  if (leaseholder_ == nullptr) return awaits_first_lease();
  const Replica* const left = merges_.frozen ? store_.find(merges_.frozen->left) : nullptr;
  return changing() || (left != nullptr && left->leaseholder_ != nullptr && left->changing());
}

Status Replica::refuse_change() const {
  return unavailable("range " + range().to_string() +
                     " is being split or merged, or is changing its replicas");
}

void Replica::note_change(const raft::Proposed& proposed) {
  if (!proposed.ok()) return;
  change_term_ = proposed.term;
  change_index_ = proposed.index;
}

runtime::Task<Status> Replica::propose_whole(Command command) {
  // The lease may be lost and won again during the wait: the command was evaluated in this one.
  const Term evaluated_in = lease_term_;
  // A thaw must not wait for the very checkpoint that was too slow for the merge.
  if (engine().must_wait_for_room(command.operations) &&
      !std::holds_alternative<GcTrigger>(command.trigger) &&
      !std::holds_alternative<MergeTrigger>(command.trigger)) {
    const Status room =
        co_await engine().wait_for_room({}, env().executor->now() + kProposalPatience);
    // Any other code would mean that it may still be applied (safety: write-ends).
    if (!room.ok())
      co_return unavailable("range " + range().to_string() +
                            ": waiting for a checkpoint: " + room.message());
  }
  if (group_ == nullptr)
    co_return unavailable("range " + range().to_string() + ": replica was removed from this node");
  const raft::Raft& core = group_->core();
  if (!core.may_serve() || handing_over_ || core.term() != evaluated_in) {
    MARK("range: a command is not proposed since the lease is lost");
    co_return unavailable("range " + range().to_string() + ": this node lost the lease");
  }
  if (runtime::fires(env().faults, runtime::FaultPoint::kRefuseProposal))
    co_return unavailable("range " + range().to_string() + ": too many uncommitted proposals");
  // Another change may have come while this one waited for room.
  const auto* split = std::get_if<SplitTrigger>(&command.trigger);
  if (split != nullptr && (changing() || split->left.generation != descriptor_.generation + 1))
    co_return refuse_change();
  const auto* merge = std::get_if<MergeTrigger>(&command.trigger);
  if (merge != nullptr && (changing() || merge->from_generation != descriptor_.generation))
    co_return refuse_change();
  // A split is not evaluated, and comes without a term.
  CHECK_RULE("shared-entry", planted(), !command.lease_term || command.lease_term == core.term());
  if (const auto* gc = std::get_if<GcTrigger>(&command.trigger)) {
    CHECK_RULE("gc-threshold", planted(), gc->threshold >= gc_.threshold);
    CHECK_RULE("record-mark", planted(), gc->record_mark >= gc_.record_mark);
  }
  auto payload = payload_of(command);
  const raft::Proposed proposed = append(command.id_low, payload);
  if (split != nullptr || merge != nullptr) note_change(proposed);
  co_return co_await wait_applied(proposed, std::move(payload));
}

raft::Proposed Replica::append(uint64_t id, std::shared_ptr<const Bytes> payload) {
  const raft::Proposed proposed = group_->propose(std::move(payload));
  if (watch_ != nullptr && watch_->proposed(id, proposed, descriptor_)) {
    group_->on_progress = [this] { return watch_->update(group_->core(), descriptor_); };
    group_->hurry();  // the trace times every replica
  }
  return proposed;
}

std::shared_ptr<const Bytes> Replica::payload_of(Command& command) {
  const Charging no_session(nullptr);  // the log's cache keeps it, and no session could free it
  command.lease_term = group_->core().term();
  command.clock = clock().now();
  name_proposal(command);
  return std::make_shared<const Bytes>(encode(command));
}

bool Replica::may_propose(const Command& command) {
  constexpr size_t kHeaderBytesMax = 64;  // of a command without a trigger
  if (group_ == nullptr || handing_over_) return false;
  const raft::Raft& core = group_->core();
  return core.may_serve() && core.term() == lease_term_ &&
         command.operations.size() <= limits::kEntryBytesMax / 2 &&
         core.refusal(command.operations.size() + kHeaderBytesMax) == raft::Refusal::kNone &&
         !runtime::fires(env().faults, runtime::FaultPoint::kRefuseProposal);
}

runtime::Task<Status> Replica::propose_now(Command command) {
  CHECK_RULE("all-parts", planted(), command.lease_term == group_->core().term());
  CHECK_RULE("hand-over", planted(), leaseholder_ != nullptr && !handing_over_);
  auto payload = payload_of(command);
  const raft::Proposed proposed = append(command.id_low, payload);
  CHECK(proposed.ok());
  return wait_applied(proposed, std::move(payload));
}

CommitQueue& Replica::commit_queue() { return store_.commit_queue(); }

std::shared_ptr<Leaseholder> Replica::leaseholder_of(RangeId range) {
  const Replica* const replica = range == descriptor_.id ? this : store_.find(range);
  return replica != nullptr ? replica->leaseholder_ : nullptr;
}

void Replica::note_lock_wait() { store_.lock_awaited(range()); }

void Replica::watch_proposal(uint64_t id) {
  if (watch_ == nullptr) watch_ = std::make_unique<ProposalWatch>(*env().executor);
  watch_->expect(id);
}

// No command takes effect twice: none is ever proposed again, and checkers tell them apart by this.
void Replica::name_proposal(Command& command) {
  if (command.id_high != 0 || command.id_low != 0) return;
  command.id_high = env().random->next();
  command.id_low = env().random->next();
}

runtime::Task<Status> Replica::wait_applied(raft::Proposed proposed,
                                            std::shared_ptr<const Bytes> payload) {
  if (!proposed.ok()) {
    MARK("range: a proposal is refused");
    // The sender tries only a few times. Each would be refused until the transfer ends.
    const runtime::Instant deadline = env().executor->now() + kTransferPatience;
    while (proposed.refusal == raft::Refusal::kTransferring && group_ != nullptr &&
           group_->core().transferring_to() && env().executor->now() < deadline) {
      if (!(co_await runtime::sleep_for(*env().executor, std::chrono::milliseconds(1))).ok()) break;
    }
    co_return unavailable("range " + range().to_string() + ": proposal refused: " +
                          std::string(raft::refusal_name(proposed.refusal)));
  }
  auto pending = std::make_shared<Pending>(*env().executor);
  pending->term = proposed.term;
  std::shared_ptr<Pending>& slot = pending_[proposed.index];
  // We lead again and have not got its entry: no later leader has.
  if (slot != nullptr) {
    MARK("range: a write was lost with its leader");
    slot->done.set(unavailable("write was dropped by a leader change"));
  }
  slot = pending;
  if (store_.options().planted.has<"propose_again">())
    co_await propose_again_if_slow(pending, payload);
  runtime::Instant until = env().executor->now() + kProposalPatience;
  while (!(co_await pending->done.wait({}, until)).ok()) {
    // Who still leads will apply it, however slow disks are; its latches are held until then.
    // Who does not, or without a quorum not for long, has no latches any more.
    const bool leads = group_ != nullptr && group_->core().leads();
    if (!leads || group_->core().term() != pending->term) {
      MARK("range: a proposal is not confirmed in time");
      co_return ambiguous("range " + range().to_string() +
                          " did not confirm a write in time; it may or may not happen");
    }
    MARK("range: a proposal is waited for longer");
    until = env().executor->now() + kProposalLook;
  }
  if (runtime::fires(env().faults, runtime::FaultPoint::kLateApplied)) {
    const runtime::Duration late = std::chrono::milliseconds(env().random->below(300));
    (void)co_await runtime::sleep_for(*env().executor, late);
  }
  co_return pending->done.take();
}

// Planted bug propose_again.
runtime::Task<void> Replica::propose_again_if_slow(std::shared_ptr<Pending> pending,
                                                   std::shared_ptr<const Bytes> payload) {
  if (payload == nullptr) co_return;
  constexpr auto kSoon = std::chrono::milliseconds(200);
  Status soon = co_await pending->done.wait({}, env().executor->now() + kSoon);
  if (!soon.ok() && group_->core().leads()) (void)group_->propose(std::move(payload));
}

void Replica::settle(LogIndex index, Term term, Status outcome) {
  while (!pending_.empty() && pending_.begin()->first <= index) {
    auto node = pending_.extract(pending_.begin());
    Pending& p = *node.mapped();
    if (node.key() == index && p.term == term) {
      // One entry has this index: no later turn comes here again.
      p.done.set(std::move(outcome));  // NOLINT(bugprone-use-after-move)
    } else if (node.key() == index) {
      MARK("range: another leader's entry takes the place of a write");
      p.done.set(unavailable("write was replaced by another leader's log entry"));
    } else {
      MARK("range: a snapshot has overtaken a write");
      p.done.set(ambiguous("write was superseded by a snapshot"));
    }
  }
}

bool Replica::must_give_way(const raft::Entry& entry) {
  const bool awaited = group_->core().leads();
  // Most of the time even the largest need not, and no entry is read twice.
  if (!engine().must_give_way(storage::kBulkWriteBytes, awaited) ||
      entry.type != raft::EntryType::kNormal || !entry.payload)
    return false;
  const auto viewed = view_command(*entry.payload);
  const bool gives_way =
      viewed.ok() && engine().must_give_way(storage::write_size(viewed->operations), awaited);
  MARK_IF(gives_way, "range: a large entry leaves the memtable's last room to small ones");
  return gives_way;
}

void Replica::apply(const raft::Entry& entry) {
  static const auto kEmpty = std::make_shared<const Bytes>();
  const auto payload = entry.payload ? entry.payload : kEmpty;
  if (entry.type == raft::EntryType::kNormal) {
    if (payload->empty()) {
      engine().apply(range(), entry.index, payload, {});  // opens a leader's term
      settle(entry.index, entry.term, Status());
    } else {
      apply_command(entry, payload, *payload, nullptr);
    }
  } else {
    raft::ConfChange change;
    CHECK_MSG(decode(*payload, change).ok(), "an applied membership change can't be read");
    Bytes encoded = change.context.empty() ? Bytes() : change.context;
    auto conf = group_->apply_conf_change(entry);
    CHECK_MSG(conf.ok(), conf.status().message());
    apply_command(entry, payload, encoded, &*conf);
    store_.replica_changed(range());
  }
}

// A command whose proposer's lease was of another term than its entry changes nothing;
// membership is Raft's own and follows the log regardless.
void Replica::apply_command(const raft::Entry& entry, const std::shared_ptr<const Bytes>& payload,
                            BytesView encoded, const raft::ConfState* conf) {
  Status outcome;
  CommandView v;
  if (!encoded.empty()) {
    auto viewed = view_command(encoded);
    CHECK_MSG(viewed.ok(), "an applied command is damaged or needs a newer release");
    v = std::move(*viewed);
    applied_bytes_ += encoded.size();
    clock().forward(v.command.clock);
    if (!std::holds_alternative<GcTrigger>(v.command.trigger))
      last_written_.forward(v.command.clock);
    if (v.command.lease_term != entry.term && conf == nullptr) {
      MARK("range: a command of an earlier lease changes nothing");
      engine().apply(range(), entry.index, payload, {});
      settle(entry.index, entry.term, unavailable("the leaseholder changed"));
      return;
    }
    const auto* merge = std::get_if<MergeTrigger>(&v.command.trigger);
    if (merge != nullptr && merge->absorbed && !store_.holds_frozen(*merge->absorbed))
      return store_.stop_without_rows(range());
  }
  if (conf == nullptr && store_.options().planted.has<"gate_below_raft">() &&
      store_.cluster().version().gate().active(kStampedEntries)) {
    const auto stamped = with_stamp(range(), entry.index, v.operations);
    engine().apply(range(), entry.index, stamped, *stamped);
  } else if (conf == nullptr && store_.cluster().is_witness()) {
    const bool triggers = !std::holds_alternative<std::monostate>(v.command.trigger);
    const auto kept =
        triggers ? std::make_shared<const Bytes>(range_records_of(v.operations)) : nullptr;
    engine().apply(range(), entry.index, kept, triggers ? BytesView(*kept) : BytesView());
  } else if (conf == nullptr) {
    engine().apply(range(), entry.index, payload, v.operations);
  } else {
    storage::WriteBatch batch;
    batch.put(storage::Keyspace::kRange, keys::range_record_key(range(), keys::RangeRecord::kConf),
              encode(*conf));
    auto derived = std::make_shared<const Bytes>(Bytes(v.operations) + batch.bytes());
    engine().apply(range(), entry.index, derived, *derived);
  }
  if (conf != nullptr) changed_at_ = entry.index;
  apply_trigger(v.command, entry.index);
  settle(entry.index, entry.term, outcome);
}

void Replica::apply_trigger(const Command& command, LogIndex index) {
  if (const auto* split = std::get_if<SplitTrigger>(&command.trigger)) {
    descriptor_ = split->left;
    changed_at_ = index;
    if (leaseholder_ != nullptr)
      record_event("split", lease_term_, "split off range " + split->right.id.to_string());
    store_.split_applied(*this, *split, index);
    group_->tell_commit();  // the child has no quorum until followers have applied this
  } else if (const auto* replicas = std::get_if<ReplicasTrigger>(&command.trigger)) {
    descriptor_ = replicas->descriptor;
    if (leaseholder_ != nullptr)
      record_event("replicas", lease_term_, "replicas on nodes " + descriptor_.nodes_text());
    changed_at_ = index;
  } else if (const auto* merge = std::get_if<MergeTrigger>(&command.trigger)) {
    changed_at_ = index;
    apply_merge(*merge);
  } else if (const auto* gc = std::get_if<GcTrigger>(&command.trigger)) {
    gc_ = *gc;
    engine().set_gc_threshold(descriptor_.span, gc_.threshold);
    return;
  } else {
    return;
  }
  if (leaseholder_ != nullptr && store_.on_descriptor_changed)
    store_.on_descriptor_changed(range());
}

void Replica::record_event(std::string_view kind, Term term, std::string detail) {
  store_.cluster().events().record(kind, range(), term.value, std::move(detail));
}

void Replica::on_soft_state(const raft::SoftState& state) {
  if (state.role != raft::Role::kLeader || state.term != lease_term_) drop_lease();
  // Another replica may serve before this one leads again (safety: observed).
  if (state.role != raft::Role::kLeader) handed_over_locks_.clear();
  if (state.role == raft::Role::kPreCandidate)
    record_event("pre_vote", state.term, "has no leader and asks who would vote");
  if (state.role == raft::Role::kCandidate)
    record_event("campaign", state.term, "asks for votes in term " + state.term.to_string());
  // The new half of a split has a leader without an election.
  if (state.role == raft::Role::kLeader && state.term != lease_term_ && state.term != kBirthTerm)
    record_event("elected", state.term, "won the election of term " + state.term.to_string());
  if (state.role == raft::Role::kLeader && store_.cluster().is_witness() &&
      !store_.options().planted.has<"witness_serves">())
    store_.scope().spawn(pass_leadership_on(&store_, range(), state.term));
  take_lease_if_due();
}

void Replica::inherit_lease(Replica& parent) {
  adopted_ = parent.leaseholder_->split_off(*this, descriptor_.span.start);
  // Since then all writes to these keys have gone by this store's clock (safety: observed).
  lease_start_ = parent.lease_start_;
}

void Replica::take_lease_if_due() {
  const raft::Raft& core = group_->core();
  if (leaseholder_ != nullptr || handing_over_ || !core.leads() || !core.may_serve()) return;
  if (store_.cluster().is_witness() && !store_.options().planted.has<"witness_serves">()) return;
  CHECK_RULE("hand-over", planted(), core.term() > lease_term_);
  CHECK_RULE("child-lease", planted(), core.term() != kBirthTerm || adopted_ != nullptr);
  lease_term_ = core.term();
  if (adopted_ != nullptr && lease_term_ == kBirthTerm) {
    MARK("range: a split's child begins with its parent's locks");
    leaseholder_ = std::move(adopted_);
    last_written_.forward(clock().now());
    store_.child_leased();
  } else {
    lease_start_ = clock().now();
    leaseholder_ =
        Leaseholder::create(*this, store_.resolver(), lease_start_, store_.options().planted);
  }
  adopted_.reset();
  if (!handed_over_locks_.empty()) {
    Status imported = leaseholder_->import_locks(handed_over_locks_);
    if (!imported.ok())
      env().log.warning("r{}: could not decode transferred locks: {}", range().value,
                        imported.message());
    handed_over_locks_.clear();
  }
  record_event("lease_acquired", lease_term_, "took the lease in term " + lease_term_.to_string());
  env().log.info("r{}: acquired the lease in term {}", range().value, lease_term_.value);
  if (store_.on_descriptor_changed) store_.on_descriptor_changed(range());
}

void Replica::drop_lease() {
  handing_over_ = false;
  if (leaseholder_ == nullptr) return;
  record_event("lease_released", lease_term_,
               "gave up the lease of term " + lease_term_.to_string());
  env().log.info("r{}: released the lease of term {}", range().value, lease_term_.value);
  leaseholder_->close(leader_node());
  store_.lease_dropped(leaseholder_);
  leaseholder_.reset();
}

Bytes Replica::on_hand_over(ReplicaId to) {
  handing_over_ = true;
  // A leader that has not begun to serve passes on the locks that it was given.
  if (leaseholder_ == nullptr) return std::exchange(handed_over_locks_, Bytes());
  Bytes locks = leaseholder_->export_locks();
  NodeId successor;
  for (const auto& r : descriptor_.replicas) {
    if (r.replica == to) successor = r.node;
  }
  leaseholder_->close(successor);
  return locks;
}

// Called by the leaseholder with a write latch on the whole span: nothing is in flight.
runtime::Task<Status> Replica::admin_split(SplitRequest request) {
  const RangeDescriptor before = descriptor_;
  Bytes at = request.at.empty() ? engine().middle_key(before.span) : request.at;
  // Interleaved rows of one prefix stay together while the range has other prefixes below them.
  if (const BytesView prefix = keys::through_prefix(at);
      request.at.empty() && !prefix.empty() && prefix > before.span.start)
    at.resize(prefix.size());
  at = keys::split_point(std::move(at));
  if (at.empty() || at == before.span.start || !before.span.contains(at)) {
    co_return invalid_argument("range " + range().to_string() + " cannot be split at this key");
  }
  if (group_ == nullptr || conf().joint() || changing() || merges_.merging())
    co_return refuse_change();
  if (before.has_learner()) {
    MARK("range: no split while a learner catches up");
    co_return refuse_change();
  }
  SplitTrigger trigger;
  trigger.left = before;
  trigger.left.span.end = at;
  ++trigger.left.generation;
  trigger.right.id = request.new_range;
  trigger.right.span = {at, before.span.end};
  trigger.right.generation = trigger.left.generation;
  for (const auto& r : before.replicas) {
    const ReplicaRole role =
        store_.options().planted.has<"split_forgets_roles">() ? ReplicaRole::kVoter : r.role;
    trigger.right.replicas.push_back({r.node, r.store, trigger.right.next_replica, role});
    trigger.right.next_replica = trigger.right.next_replica.next();
  }
  trigger.clock = clock().now();
  trigger.leaseholder = store();
  storage::WriteBatch batch;
  const auto put = [&](RangeId id, keys::RangeRecord record, const Bytes& value) {
    batch.put(storage::Keyspace::kRange, keys::range_record_key(id, record), value);
  };
  put(range(), keys::RangeRecord::kDescriptor, encode(trigger.left));
  put(request.new_range, keys::RangeRecord::kDescriptor, encode(trigger.right));
  put(request.new_range, keys::RangeRecord::kConf, encode(conf_of(trigger.right)));
  if (!store_.options().planted.has<"child_forgets_mark">())
    put(request.new_range, keys::RangeRecord::kGc, encode(gc_));
  // The range may have absorbed one with this very start (safety: part-by-birth).
  put(request.new_range, keys::RangeRecord::kMerge,
      encode(MergeState{.pinned = !request.may_merge, .born = trigger.clock}));
  Command command;
  command.trigger = std::move(trigger);
  command.operations = batch.bytes();
  co_return co_await propose(std::move(command));
}

void Replica::on_handed_over(const raft::HandOver& hand_over) {
  handed_over_locks_ = hand_over.blob;
}

runtime::Task<Status> Replica::transfer_lease(NodeId to) {
  const runtime::Instant changed_by = env().executor->now() + kChangePatience;
  while (group_ != nullptr && is_changing_lease() && env().executor->now() < changed_by) {
    MARK("range: a lease transfer waits for a split or a merge");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env().executor, std::chrono::milliseconds(2)));
  }
  const ReplicaDescriptor* target = nullptr;
  for (const auto& r : descriptor_.replicas) {
    if (r.node == to && !r.is_learner()) target = &r;
  }
  if (target == nullptr) {
    co_return invalid_argument("node " + to.to_string() + " holds no replica of range " +
                               range().to_string());
  }
  if (!target->may_hold_lease()) {
    co_return failed_precondition("node " + to.to_string() + " cannot hold the lease of range " +
                                  range().to_string())
        .with_detail(target->is_witness() ? "It is a witness." : "It has a read replica.");
  }
  if (target->replica == id_) co_return Status();
  if (group_ == nullptr) co_return unavailable("not the leaseholder");
  if (leaseholder_ != nullptr && !leaseholder_->can_export_locks()) {
    co_return unavailable("range " + range().to_string() +
                          ": lease transfer refused: too many rows are locked");
  }
  raft::Refusal refusal = group_->transfer_leader(target->replica);
  if (refusal != raft::Refusal::kNone) {
    co_return unavailable("range " + range().to_string() +
                          ": lease transfer refused: " + std::string(raft::refusal_name(refusal)));
  }
  const runtime::Instant deadline = env().executor->now() + kTransferPatience;
  while (group_ != nullptr && group_->core().leads()) {
    if (env().executor->now() >= deadline) {
      MARK("range: a lease does not move in time");
      co_return unavailable("range " + range().to_string() + ": lease transfer timed out");
    }
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env().executor, std::chrono::milliseconds(10)));
  }
  co_return Status();
}

runtime::Task<Status> Replica::change_replicas(raft::ConfChange change, RangeDescriptor after) {
  if (leaseholder_ == nullptr) co_return unavailable("not the leaseholder");
  if (changing() || merges_.frozen) co_return refuse_change();
  CHECK_RULE("descriptor-truth", planted(), after.id == range() && after.span == descriptor_.span);
  CHECK_RULE("descriptor-truth", planted(), after.generation == descriptor_.generation + 1);
  CHECK_RULE("replica-id", planted(), after.next_replica >= descriptor_.next_replica);
  for (const auto& step : change.steps) {
    if (step.op != raft::ConfChangeOp::kAddLearner || conf().learners.contains(step.replica))
      continue;
    CHECK_RULE("replica-id", planted(),
               step.replica >= descriptor_.next_replica && step.replica < after.next_replica);
  }
  const raft::Raft& core = group_->core();
  Command command;
  command.lease_term = core.term();
  command.clock = clock().now();
  command.trigger = ReplicasTrigger{after};
  name_proposal(command);
  storage::WriteBatch batch;
  batch.put(storage::Keyspace::kRange,
            keys::range_record_key(range(), keys::RangeRecord::kDescriptor), encode(after));
  command.operations = batch.bytes();
  change.context = encode(command);
  const raft::Proposed proposed = group_->propose_conf_change(change);
  note_change(proposed);
  co_return co_await wait_applied(proposed);
}

raft::SnapshotMeta Replica::snapshot_meta() const {
  raft::SnapshotMeta meta;
  meta.index = applied();
  meta.term = store_.engine().log().term(descriptor_.id, meta.index);
  meta.conf = group_ == nullptr ? initial_conf_ : group_->core().conf();
  return meta;
}

void Replica::send_snapshot(const raft::Message& message) {
  store_.snapshot_sender().send(range(), message);
}

runtime::Task<Status> Replica::install_snapshot(raft::SnapshotMeta meta) {
  Status installed = co_await store_.install_snapshot(*this, meta);
  if (!installed.ok()) co_return installed;
  auto record = engine().view()->plain(
      storage::Keyspace::kRange, keys::range_record_key(range(), keys::RangeRecord::kDescriptor));
  if (!record.ok()) co_return record.status();
  if (!record->has_value()) co_return corruption("a snapshot without its range's descriptor");
  CO_RETURN_IF_ERROR(decode(**record, descriptor_));
  changed_at_ = meta.index;
  store_.replica_changed(range());
  load_records();
  settle(meta.index, Term(), Status());
  co_return Status();
}

}  // namespace quorate::range
