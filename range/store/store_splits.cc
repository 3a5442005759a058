// The birth of a split's right half on a store (safety: child-birth, child-lease).
#include "base/mark.h"
#include "range/store/store_internal.h"

namespace quorate::range {
namespace {

constexpr auto kChildLeasePatience = std::chrono::milliseconds(100);

// What a follower of a split's child says at its start. It confirms nothing, but the leader sends
// again what came too early.
raft::Message greeting_of_child(RangeId range, ReplicaId self, ReplicaId leader) {
  raft::Message greeting;
  greeting.type = raft::MessageType::kHeartbeatResp;
  greeting.range = range;
  greeting.from = self;
  greeting.to = leader;
  greeting.term = kBirthTerm;
  return greeting;
}

// Planted bug child_for_anyone: any replica of a split's child may win its first term.
void unbind_child(raft::HardState& hard, raft::Birth& role) {
  hard.term = Term(kBirthTerm.value - 1);
  hard.vote = ReplicaId();
  hard.binding = raft::LeaderBinding();
  role = raft::Birth::kRestart;
}

}  // namespace

void Store::split_applied(Replica& parent, const SplitTrigger& trigger, LogIndex index) {
  const RangeId child_range = trigger.right.id;
  clock_.forward(trigger.clock);
  if (unborn_.contains(child_range)) {
    // Recovered: the child's log and hard state are already here.
    MARK("range: a child is born after a start");
    scope_.spawn(start_recovered_child(child_range));
    return;
  }
  const ReplicaId id = own_replica(trigger.right, options_.id);
  if (!id || find(child_range) != nullptr || engine_->log().tombstone(child_range) > id) {
    MARK("range: a split's child is not needed here");
    return;
  }
  if (engine_->log().replica(child_range)) {
    MARK("range: a split is applied again");
    return;  // born before a crash and started already
  }
  ReplicaId leader = own_replica(trigger.right, trigger.leaseholder);
  const raft::LeaderBinding& binding = parent.group().core().hard_state().binding;
  StoreEpoch epoch = binding.store == trigger.leaseholder ? binding.epoch : StoreEpoch();
  const bool lead = trigger.leaseholder == options_.id && parent.leaseholder() != nullptr;
  raft::HardState hard =
      raft::birth_hard_state(kBirthTerm, kBirthIndex, leader, trigger.leaseholder, epoch);
  BirthRecord birth{
      1, trigger.right, conf_of(trigger.right), kBirthIndex, kBirthTerm, parent.range(), index};
  raft::Birth role = lead ? raft::Birth::kLeader : raft::Birth::kFollower;
  if (options_.planted.has<"child_for_anyone">() && !lead) unbind_child(hard, role);
  storage::LogStore& log = engine_->log();
  log.reset(child_range, id, kBirthIndex, kBirthTerm);
  log.set_hard_state(child_range, id, encode(hard));
  births_->put(child_range, birth);
  auto stray = strays_.extract(child_range);
  Replica& child = add_replica(id, trigger.right, birth.conf);
  // Its leader was told that nothing is here, and may be offering a snapshot (begin_snapshot).
  if (stray && env_.executor->now() - stray.mapped() >= kStrayPatience)
    strays_.insert(std::move(stray));
  if (lead) child.inherit_lease(parent);
  scope_.spawn_now(start_child(child_range, hard, role));
}

runtime::Task<void> Store::start_recovered_child(RangeId range) {
  // Not earlier: until it starts, this entry alone says that its rows have an owner.
  if (unborn_.erase(range) == 0) co_return;
  Status started = co_await start_replica(range);
  if (!started.ok() && on_failure) on_failure(started);
}

runtime::Task<void> Store::start_child(RangeId range, raft::HardState hard_state,
                                       raft::Birth birth) {
  Status synced = co_await engine_->log().sync();  // safety: child-birth
  Replica* child = find(range);
  if (!synced.ok() || child == nullptr) co_return;
  raft::Start start;
  start.hard_state = hard_state;
  start.conf = conf_of(child->descriptor());
  start.applied = engine_->applied_index(range);
  start.birth = birth;
  child->start(start);
  if (const raft::LeaderBinding& first = hard_state.binding;
      birth == raft::Birth::kFollower && first.store != options_.id)
    raft_->send_stray(first.store, greeting_of_child(range, child->id(), first.leader));
}

// That takes a sync and one round of Raft: less than the sender would pause before it asks again.
runtime::Task<Status> Store::wait_for_child_lease(RangeId range, runtime::CancelToken token) {
  MARK("range: a request waits for the lease of a split's child");
  const runtime::Instant deadline = env_.executor->now() + kChildLeasePatience;
  for (const Replica* child = find(range); child != nullptr && child->awaits_first_lease();
       child = find(range))
    CO_RETURN_IF_ERROR(co_await child_leases_.wait(token, deadline));
  co_return Status();
}

}  // namespace quorate::range
