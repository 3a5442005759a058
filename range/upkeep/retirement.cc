#include "range/upkeep/retirement.h"

#include <algorithm>

#include "base/mark.h"
#include "range/route/receipts.h"
#include "range/store/merge_steps.h"
#include "range/wire/messages.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

// Without a leader for so long a replica asks whether it is still one.
constexpr auto kLeaderlessPatience = std::chrono::seconds(5);
// One with a leader asks so often: who told it that it was removed may not have reached it.
constexpr auto kAskEvery = std::chrono::seconds(30);
constexpr auto kAskPatience = std::chrono::seconds(1);
constexpr auto kChangeLook = std::chrono::milliseconds(20);
constexpr auto kReportEvery = std::chrono::seconds(5);
constexpr size_t kDamagedMax = 10'000;
constexpr size_t kToldMax = 1'000;

bool is_outgoing(const Replica& replica) {
  return replica.started() && replica.leaseholder() == nullptr && replica.conf().joint() &&
         !replica.conf().voters.contains(replica.id());
}

}  // namespace

Retirement::Retirement(runtime::Env& env, Cluster& cluster, Store& store, SystemKv& system)
    : env_(env),
      cluster_(cluster),
      store_(store),
      system_(system),
      removals_(*env.executor, [this](RangeId range) { return end_after_own_removal(range); }),
      questions_(*env.executor, [this](RangeId range) { return ask_about(range); }),
      reports_(*env.executor) {
  runtime::Rpc& rpc = store.rpc();
  rpc.handle(Method::kDescribe,
             [this](runtime::PeerId, Bytes r) { return on_describe(std::move(r)); });
  rpc.handle(Method::kDescriptor,
             [this](runtime::PeerId, Bytes r) { return on_descriptor(std::move(r)); });
  rpc.handle(Method::kDamaged,
             [this](runtime::PeerId, Bytes r) { return on_damaged(std::move(r)); });
}

bool Retirement::damaged(RangeId range, ReplicaId replica) const {
  auto it = damaged_.find(range);
  return it != damaged_.end() && it->second == replica;
}

// --- what others say and ask
// ---------------------------------------------------------------------------------------

runtime::Task<Result<Bytes>> Retirement::on_describe(Bytes request) {
  RangeId range;
  CO_RETURN_IF_ERROR(proto::decode(request, range));
  Replica* replica = store_.find(range);
  if (replica == nullptr || !replica->started())
    co_return not_found("no replica of range " + range.to_string() + " on this node");
  if (replica->conf().joint() || !replica->group().core().conf_is_written())
    co_return unavailable("range " + range.to_string() + " is changing its replicas");
  Bytes answer = proto::encode(replica->descriptor());
  // The asker may delete its replica, so a restart here must not bring back a configuration that
  // needs its vote (safety: replica-id).
  CO_RETURN_IF_ERROR(co_await store_.engine().log().sync());
  co_return std::move(answer);
}

runtime::Task<Result<Bytes>> Retirement::on_descriptor(Bytes request) {
  RangeDescriptor now;
  CO_RETURN_IF_ERROR(proto::decode(request, now));
  if (told_.size() < kToldMax) told_[now.id] = {now, env_.executor->now() + kAskEvery};
  CO_RETURN_IF_ERROR(co_await end_if_removed(std::move(now)));
  co_return Bytes();
}

runtime::Task<Result<Bytes>> Retirement::on_damaged(Bytes request) {
  std::vector<DamagedReplica> told;
  CO_RETURN_IF_ERROR(proto::decode(request, told));
  for (const DamagedReplica& d : told) {
    if (store_.local_leaseholder(d.range) == nullptr) continue;
    if (damaged_.size() >= kDamagedMax) damaged_.clear();  // they say it again
    damaged_[d.range] = d.replica;
    if (on_damage_reported) on_damage_reported(d.range);
  }
  co_return Bytes();
}

runtime::Task<void> Retirement::tell(NodeId node, RangeDescriptor after) {
  damaged_.erase(after.id);
  // Until the change is finished it has a say, and may be needed.
  const runtime::Instant until = env_.executor->now() + kAskPatience;
  for (;;) {
    const Replica* replica = store_.find(after.id);
    if (replica == nullptr || !replica->started()) co_return;
    if (!replica->conf().joint()) break;
    Status slept = co_await runtime::sleep_for(*env_.executor, kChangeLook);
    if (!slept.ok() || env_.executor->now() >= until) {
      MARK("range: a removal is not told since the change goes on");
      co_return;  // it will ask
    }
  }
  runtime::PeerId peer = cluster_.peer(node);
  if (peer == 0 || !cluster_.alive(node)) co_return;
  const runtime::Instant deadline = env_.executor->now() + kAskPatience;
  (void)co_await store_.rpc().call(peer, Method::kDescriptor, proto::encode(after), deadline);
}

// --- what this store's own replicas do
// ---------------------------------------------------------------------------------------

// Whether `now`, or what came after it, says that the replica was removed.
bool Retirement::removes(const RangeDescriptor& now, ReplicaId own) const {
  if (!own || now.next_replica <= own) return false;  // nothing here, or older than this one
  return std::none_of(now.replicas.begin(), now.replicas.end(),
                      [&](const ReplicaDescriptor& r) { return r.replica == own; });
}

// Those that do not know yet that the change is finished count this replica in, and may need it to
// elect one of themselves when who told us is gone. So a quorum must know, and all who are reached.
runtime::Task<bool> Retirement::is_known(RangeDescriptor now, ReplicaId own) {
  size_t voters = 0, knowing = 0;
  for (const ReplicaDescriptor& r : now.replicas) {
    if (!r.votes()) continue;
    ++voters;
    runtime::PeerId peer = cluster_.peer(r.node);
    if (peer == 0 || !cluster_.alive(r.node)) continue;
    const runtime::Instant deadline = env_.executor->now() + kAskPatience;
    auto answer =
        co_await store_.rpc().call(peer, Method::kDescribe, proto::encode(now.id), deadline);
    RangeDescriptor theirs;
    if (!answer.ok() || !proto::decode(*answer, theirs).ok() || theirs.id != now.id ||
        theirs.generation < now.generation || !removes(theirs, own)) {
      MARK("range: a removed replica stays until others know");
      co_return false;
    }
    ++knowing;
  }
  co_return knowing * 2 > voters;
}

runtime::Task<Status> Retirement::end_if_removed(RangeDescriptor now) {
  const ReplicaId own = store_.replica_id(now.id);
  if (!removes(now, own)) co_return Status();
  if (store_.options().planted.has<"removed_replica_stays">()) co_return Status();
  const bool known = co_await is_known(now, own);
  // Another run may have removed it meanwhile, and the range may have put a new one here.
  if (store_.replica_id(now.id) != own) co_return Status();
  // Asks again soon: until it is gone, it keeps snapshots of its keys out.
  if (!known) looked_at_[now.id] = env_.executor->now() + -kAskEvery;
  if (!known && !store_.options().planted.has<"removed_leaves_at_once">())
    co_return unavailable("not all voters have confirmed the removal");
  co_return co_await store_.remove_replica(now.id, own.next());
}

// Of those that have been without a leader too long, or were not asked about for long: the one that
// has waited longest. More while questions find removed ones, as on a node that was long away.
std::vector<RangeId> Retirement::next_to_ask(const std::vector<Replica*>& replicas) {
  const runtime::Instant now = env_.executor->now();
  std::vector<std::pair<runtime::Instant, RangeId>> waiting;
  for (const Replica* replica : replicas) {
    const RangeId range = replica->range();
    if (!replica->started()) continue;
    if (replica->leaseholder() != nullptr || replica->leader_node()) {
      leaderless_.erase(range);
    } else {
      leaderless_.emplace(range, now);
    }
    if (replica->leaseholder() != nullptr) continue;
    auto since = leaderless_.find(range);
    const bool lonely = since != leaderless_.end() && now - since->second >= kLeaderlessPatience;
    const runtime::Instant last = looked_at_.emplace(range, now).first->second;
    const bool due = now - last >= (lonely ? runtime::Duration(kLeaderlessPatience) : kAskEvery);
    if (!due) continue;
    MARK_IF(lonely, "range: a replica without a leader asks whether it is one");
    waiting.emplace_back(last, range);
  }
  const size_t count = std::min(waiting.size(), 1 + 2 * std::exchange(found_removed_, 0));
  std::ranges::partial_sort(waiting, waiting.begin() + static_cast<ptrdiff_t>(count));
  std::vector<RangeId> chosen;
  for (size_t i = 0; i < count; ++i) chosen.push_back(waiting[i].second);
  return chosen;
}

bool Retirement::applied_own_removal(const Replica& replica) const {
  const RangeDescriptor& d = replica.descriptor();
  return replica.started() && !replica.conf().joint() && d.next_replica > replica.id() &&
         d.find(store_.options().id) == nullptr;
}

void Retirement::step(const std::vector<Replica*>& replicas) {
  removals_.next_step();
  questions_.next_step();
  for (const Replica* replica : replicas) {
    if (applied_own_removal(*replica)) {
      removals_.add(replica->range());
    } else if (is_outgoing(*replica)) {
      // Nobody tells a former leaseholder that its successor has finished the change.
      questions_.add(replica->range());
    }
  }
  std::erase_if(told_, [&](const auto& e) { return e.second.until <= env_.executor->now(); });
  for (const auto& [range, told] : told_) {
    if (removes(told.descriptor, store_.replica_id(range))) questions_.add(range);
  }
  for (const RangeId range : next_to_ask(replicas)) {
    looked_at_[range] = env_.executor->now();
    questions_.add(range);
  }
  if (reports_.size() == 0 && env_.executor->now() >= next_report_) {
    next_report_ = env_.executor->now() + kReportEvery;
    reports_.spawn(report_damaged());
  }
}

void Retirement::forget_removed() {
  std::erase_if(leaderless_, [&](const auto& e) { return store_.find(e.first) == nullptr; });
  std::erase_if(looked_at_, [&](const auto& e) { return store_.find(e.first) == nullptr; });
}

runtime::Task<void> Retirement::end_after_own_removal(RangeId range) {
  const Replica* replica = store_.find(range);
  if (replica == nullptr || !applied_own_removal(*replica)) co_return;
  RangeDescriptor descriptor = replica->descriptor();
  Status ended = co_await end_if_removed(std::move(descriptor));
  if (ended.ok()) co_return;
  env_.log.debug("deletion of a removed replica is postponed: {}", ended.message());
  co_await end_if_absorbed(range);
}

runtime::Task<void> Retirement::end_if_absorbed(RangeId range) {
  const Result<uint64_t> absorbed = co_await absorbed_at(&system_, range);
  if (!absorbed.ok() || !is_absorbed(store_.find(range), *absorbed)) co_return;
  MARK("range: a replica finds the receipt of its range");
  const Status ended = co_await store_.remove_absorbed(range);
  if (!ended.ok()) env_.log.debug("r{}: {}", range.value, ended.message());
}

runtime::Task<void> Retirement::ask_about(RangeId range) {
  std::vector<NodeId> nodes;
  NodeId leader;
  bool is_led = false;
  if (const Replica* replica = store_.find(range)) {
    leader = replica->leader_node();
    for (const auto& r : replica->descriptor().replicas) nodes.push_back(r.node);
  }
  const size_t members = nodes.size();
  // They may all have been replaced; whoever else holds it now knows as well.
  for (const auto& [id, node] : cluster_.nodes()) {
    if (std::find(nodes.begin(), nodes.end(), id) == nodes.end()) nodes.push_back(id);
  }
  for (size_t i = 0; i < nodes.size() && (i < members || !is_led); ++i) {
    const NodeId node = nodes[i];
    runtime::PeerId peer = cluster_.peer(node);
    if (node == cluster_.self() || peer == 0 || !cluster_.alive(node)) continue;
    const runtime::Instant deadline = env_.executor->now() + kAskPatience;
    auto answer =
        co_await store_.rpc().call(peer, Method::kDescribe, proto::encode(range), deadline);
    RangeDescriptor now;
    if (!answer.ok() || !proto::decode(*answer, now).ok() || now.id != range) continue;
    is_led |= node == leader;
    Status ended = co_await end_if_removed(std::move(now));
    if (!ended.ok()) env_.log.debug("r{}: {}", range.value, ended.message());
    if (!store_.replica_id(range)) break;
  }
  if (!is_led && store_.replica_id(range)) co_await end_if_absorbed(range);
  found_removed_ += !store_.replica_id(range);
}

runtime::Task<void> Retirement::report_damaged() {
  std::vector<DamagedReplica> damages;
  for (const auto& [range, replica] : store_.damaged_replicas())
    damages.push_back({range, replica});
  if (damages.empty()) co_return;
  MARK("range: damaged replicas are reported");
  const Bytes report = proto::encode(damages);
  std::vector<NodeId> nodes;
  for (const auto& [id, node] : cluster_.nodes()) {
    if (id != cluster_.self() && cluster_.alive(id)) nodes.push_back(id);
  }
  for (NodeId node : nodes) {
    runtime::PeerId peer = cluster_.peer(node);
    const runtime::Instant deadline = env_.executor->now() + kAskPatience;
    if (peer != 0) (void)co_await store_.rpc().call(peer, Method::kDamaged, report, deadline);
  }
  // Those that were removed meanwhile and did not hear of it.
  for (const DamagedReplica& d : damages) questions_.add(d.range);
}

}  // namespace quorate::range
