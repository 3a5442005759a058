#include "node/kv_node.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/mark.h"
#include "base/proto.h"
#include "node/catalog_recovery.h"
#include "node/stall_watch.h"
#include "range/cluster/store_history.h"
#include "range/concurrency/deadlock.h"
#include "range/recovery/steps.h"
#include "range/upkeep/closer.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"
#include "storage/damage.h"

namespace quorate::node {
namespace {

using range::LockInfo;
using runtime::Task;

constexpr runtime::Duration kHandOverTime = std::chrono::seconds(1);
constexpr runtime::Duration kLockSweepInterval = std::chrono::seconds(1);

Task<Result<Bytes>> call_locks(runtime::Rpc* rpc, runtime::PeerId peer, runtime::Instant deadline) {
  co_return co_await rpc->call(peer, range::Method::kLockWaits, Bytes(), deadline);
}

}  // namespace

KvNode::KvNode(runtime::Env& env, KvNodeOptions options)
    : env_(env),
      options_(std::move(options)),
      clock_(*env.clock, options_.max_clock_offset_micros, env.executor),
      rpc_(env),
      version_(env, rpc_,
               {options_.version, options_.oldest, options_.newest, options_.engine.directory}),
      clock_watch_(env, clock_, rpc_, version_.gate(), options_.liveness.clock_horizon,
                   options_.planted),
      membership_(env, rpc_, options_.witness),
      scope_(*env.executor) {
  clock_watch_.on_out = [this](bool out) { leave_leases(out); };
  version_.on_refused = [this](Status why) {
    if (!departing_) report_failure(std::move(why));
  };
  version_.member_at = [this](const std::string& address) { return member_at(address); };
  rpc_.handle(range::Method::kLockWaits, [this](runtime::PeerId, Bytes) { return on_locks(); });
  rpc_.handle(range::Method::kOpenTransactions,
              [this](runtime::PeerId, Bytes request) { return on_open(request); });
}

// Frames that are suspended hold references downward and sideways: what others asked of us goes
// first, then what works for itself, then the store with its leaseholders, whose own tasks stand in
// calls of the router; the router and what is under it last.
KvNode::~KvNode() {
  rpc_.stop();
  rpc_.on_loss = nullptr;
  scope_.cancel_all();
  if (gc_limit_ != nullptr) gc_limit_->stop();
  closer_.reset();
  txn_.reset();
  full_stores_.reset();
  upkeep_.reset();
  cluster_version_.reset();
  store_.reset();
  gc_limit_.reset();
  pusher_.reset();
  router_.reset();
  clock_watch_.others = nullptr;
  links_.reset();
  cluster_.reset();
}

range::NodeInfo KvNode::self_info() const {
  range::NodeInfo info;
  info.id = identity_.node;
  info.address = options_.address;
  info.sql_address = options_.sql_address;
  info.http_address = options_.http_address;
  info.version = options_.version;
  info.versions = version_.versions();
  info.witness = options_.witness;
  return info;
}

Task<Result<range::Membership::Joined>> KvNode::find_place(std::optional<range::Identity> known,
                                                           runtime::CancelToken token) {
  range::Membership::Joined place;
  if (known) {
    CO_ASSIGN_OR_RETURN(std::string damage,
                        co_await storage::read_damage(env_, options_.engine.directory));
    if (!damage.empty())
      co_return co_await begin_anew(std::move(*known), std::move(damage), std::move(token));
    place.identity = std::move(*known);
    co_return std::move(place);
  }
  if (options_.single) {
    place = membership_.make_first();
  } else {
    range::NodeInfo self = self_info();
    Result<range::Membership::Joined> joined =
        co_await membership_.join(options_.join, self, token, options_.bootstrap);
    // The refusal of an earlier release does not name the ways out.
    if (range::is_wrong_binary(joined.status())) CO_RETURN_IF_ERROR(version_.earlier_release());
    CO_ASSIGN_OR_RETURN(place, std::move(joined));
  }
  place.identity.peers = options_.join;
  CO_RETURN_IF_ERROR(co_await save_place(&place));
  co_return std::move(place);
}

// The version first: an identity without it is taken for a directory of release 0.1.
Task<Status> KvNode::save_place(const range::Membership::Joined* place) {
  const Version active = place->first ? options_.newest : place->active;
  const range::Identity& identity = place->identity;
  CO_RETURN_IF_ERROR(
      co_await version_.enter(identity.cluster, identity.node, active, place->promised));
  for (const NodeId id : place->removed) version_.learn_removed(id);  // safety: recover-fenced
  CO_RETURN_IF_ERROR(co_await version_.save());
  co_return co_await membership_.save(identity);
}

// The store is damaged as a whole, and what it had promised is not known any more: nobody may speak
// under its name again (safety: replica-id). The node becomes another one, whose coming tells the
// cluster that the old one is gone for good and has its replicas made anew. The old store stays
// until the cluster has agreed, which takes a quorum; and it goes after the old identity, which
// must never meet an empty store.
Task<Result<range::Membership::Joined>> KvNode::begin_anew(range::Identity old, std::string damage,
                                                           runtime::CancelToken token) {
  MARK("node: a node begins anew since its store is damaged");
  env_.log.error("the store of node {} is damaged: {}", old.node.value, damage);
  std::vector<std::string> others = old.peers;
  others.insert(others.end(), options_.join.begin(), options_.join.end());
  std::sort(others.begin(), others.end());
  others.erase(std::unique(others.begin(), others.end()), others.end());
  std::erase(others, options_.address);
  if (others.empty()) {
    co_return corruption("the store is damaged, and no other node has a copy: " + damage)
        .with_hint("Restore a backup: start with an empty data directory and --restore-from.");
  }
  env_.log.warning("asking the cluster to replace the replicas of node {}", old.node.value);
  range::NodeInfo self = self_info();
  CO_ASSIGN_OR_RETURN(range::Membership::Joined place,
                      co_await membership_.join(others, self, token));
  if (place.identity.cluster != old.cluster) {
    co_return failed_precondition(
        "the store is damaged, and its peers belong to another cluster (" + place.identity.cluster +
        ") than this node (" + old.cluster + ")");
  }
  place.identity.homes = std::move(old.homes);
  place.identity.homes.push_back({old.node, options_.address});
  CO_RETURN_IF_ERROR(co_await save_place(&place));
  if (options_.remove_checkpoint) options_.remove_checkpoint();
  CO_RETURN_IF_ERROR(co_await storage::remove_damaged_store(env_, options_.engine.directory));
  env_.log.warning("rejoined as node {}, replacing node {}", place.identity.node.value,
                   old.node.value);
  co_return std::move(place);
}

Task<Status> KvNode::start(runtime::CancelToken token) {
  CO_ASSIGN_OR_RETURN(std::optional<range::Identity> known, co_await membership_.load());
  if (known) CO_RETURN_IF_ERROR(co_await check_unclaimed());
  if (known) CO_RETURN_IF_ERROR(co_await version_.load(known->cluster, known->node));
  const std::string& listen = options_.listen.empty() ? options_.address : options_.listen;
  CO_RETURN_IF_ERROR(env_.network->listen(listen, options_.address));
  if (known) CO_RETURN_IF_ERROR(co_await check_no_earlier_release(&*known, token));
  CO_ASSIGN_OR_RETURN(range::Membership::Joined place,
                      co_await find_place(std::move(known), token));
  CO_RETURN_IF_ERROR(co_await open(std::move(place), token));
  CO_RETURN_IF_ERROR(co_await migrate(token));
  start_work();
  started_ = true;
  co_return Status();
}

Task<Status> KvNode::open(range::Membership::Joined place, runtime::CancelToken token) {
  identity_ = place.identity;
  if (options_.on_identity) options_.on_identity(identity_.node);
  env_.log.info("this is node {}{}", identity_.node.value,
                place.first ? ", the first of a new cluster" : "");
  for (const std::string& address : options_.join) {
    auto& peers = identity_.peers;
    if (std::find(peers.begin(), peers.end(), address) == peers.end()) peers.push_back(address);
  }
  cluster_ = std::make_unique<range::Cluster>(env_, clock_, version_, identity_, self_info(),
                                              options_.planted);
  links_ = std::make_unique<range::LinkWatch>(env_, *cluster_, relay_, options_.relays,
                                              options_.planted);
  rpc_.on_loss = [this](runtime::PeerId peer, bool refused) { cluster_->lost(peer, refused); };
  for (const range::NodeInfo& node : place.nodes) cluster_->add(node);
  if (place.root) cluster_->learn_root(*place.root);

  range::Store::Options store_options;
  store_options.id = StoreId(identity_.node.value);
  store_options.node = identity_.node;
  store_options.engine = options_.engine;
  store_options.engine.planted = options_.planted;
  store_options.raft_tick = options_.raft_tick;
  store_options.raft_pace = options_.raft_pace;
  store_options.append_bytes = options_.append_bytes;
  store_options.limits = options_.limits;
  store_options.liveness = options_.liveness;
  store_options.planted = options_.planted;
  store_ = std::make_unique<range::Store>(env_, clock_, rpc_, *cluster_, store_options);
  store_->crowded = [this] { return rpc_.serving() + (clients ? clients() : 0) > 1; };
  store_->settle_clock = [this, token](Timestamp stored) { return settle_clock(stored, token); };
  store_->on_failure = [this](Status failure) { report_failure(std::move(failure)); };
  router_ = std::make_unique<range::RangeRouter>(env_, clock_, rpc_, *cluster_, *store_);
  pusher_ = std::make_unique<range::Pusher>(*router_, env_, clock_, identity_.node);
  store_->on_descriptor_changed = [this](RangeId range) {
    if (range::Replica* replica = store_->find(range)) router_->learn(replica->descriptor());
    if (upkeep_ != nullptr) upkeep_->range_changed(range);
  };

  CO_ASSIGN_OR_RETURN(std::unique_ptr<storage::CheckpointStore> checkpoint,
                      co_await options_.open_checkpoint(env_));
  CO_RETURN_IF_ERROR(co_await store_->open(std::move(checkpoint), *pusher_));
  CO_RETURN_IF_ERROR(co_await version_.store_opened());
  // The store's epoch is durable and greater in each life.
  cluster_->mutable_self().incarnation = store_->liveness().epoch().value;
  cluster_->mutable_self().started = clock_.now();
  cluster_->mutable_self().catching_up = true;
  cluster_->start();
  links_->start();
  // The identity is saved before the first ranges: a crash in between leaves a first node without
  // any. One that lost all its replicas to others while it was away has had them.
  const storage::LogStore& log = store_->engine().log();
  const bool unborn = log.ranges().empty() && !log.tombstone(RangeId(1));
  if (place.first || (identity_.node == NodeId(1) && unborn)) {
    CO_RETURN_IF_ERROR(co_await store_->bootstrap());
  }

  router_->start();
  cluster_version_ =
      std::make_unique<range::ClusterVersion>(*store_, system(), options_.finalize_after);
  membership_.serve(*cluster_, *cluster_version_);
  if (!place.nodes.empty()) co_return Status();  // it has just been let in
  co_return co_await confirm_cluster(place.first, std::move(token));
}

// If all nodes have restarted on new addresses, only the names of --join still lead to them.
Task<Status> KvNode::settle_clock(Timestamp stored, runtime::CancelToken token) {
  const auto moved = std::make_shared<std::map<NodeId, std::string>>();
  clock_watch_.others = [this, moved] { return cluster_->others(*moved); };
  runtime::TaskScope searches(*env_.executor);
  for (const std::string& address : options_.join) {
    const bool is_known =
        std::ranges::count(identity_.homes, address, &range::Identity::Home::address) > 0;
    if (!identity_.homes.empty() && !is_known && address != options_.address)
      searches.spawn(membership_.find_member(address, identity_.cluster, moved.get()));
  }
  const Status settled = co_await clock_watch_.settle(stored, token);
  moved->clear();
  co_return settled;
}

// All that may store something which the binary's oldest version brought.
void KvNode::start_work() {
  txn::NodeOptions txn_options = options_.txn;
  txn_options.node = identity_.node;
  txn_options.incarnation = cluster_->mutable_self().incarnation;
  txn_options.bugs = options_.planted;
  txn_options.gate = &version_.gate();
  txn_ = std::make_unique<txn::NodeClient>(*router_, clock_, env_, txn_options);
  upkeep_ =
      std::make_unique<range::Upkeep>(env_, clock_, *cluster_, *store_, *router_, options_.upkeep);
  txn_->least_history = options_.upkeep.history;
  gc_limit_ = std::make_unique<txn::GcLimit>(*txn_, options_.upkeep.collect_every, [this] {
    return !options_.witness && range::refuses_growth(*store_, *cluster_);
  });
  upkeep_->gc_limit = std::bind_front(&txn::GcLimit::get, gc_limit_.get());
  full_stores_ = std::make_unique<range::FullStores>(env_, *cluster_, *store_);
  closer_ = std::make_unique<range::Closer>(
      *store_, *router_, [this](Timestamp after) { return oldest_snapshot(after); });
  upkeep_->start();
  upkeep_->allocator().remove_node = [this](NodeId node) { return cluster_version_->remove(node); };
  upkeep_->reporter().on_emptied = [this] {
    if (on_emptied)
      on_emptied();
    else
      scope_.spawn(leave_when_emptied());
  };
  range::recovery::serve_steps(*store_, skip_counters);
  scope_.spawn(detect_deadlocks());
  scope_.spawn(sweep_locks());
  scope_.spawn(watch_stalls(this, [this] { begin_shedding(); }));
}

// While the clock is out nobody gives leases here.
void KvNode::leave_leases(bool leave) {
  if (!started_) return;
  bool& draining = cluster_->mutable_self().draining;
  if (leave && !draining) {
    draining = leaves_leases_ = true;
    scope_.spawn(hand_over_leases());
  } else if (!leave && std::exchange(leaves_leases_, false)) {
    draining = false;
  }
}

// Sooner than others would elect: they wait for the end of what they have promised.
Task<void> KvNode::hand_over_leases() {
  Status moved = co_await store_->drain(env_.executor->now() + kHandOverTime);
  if (!moved.ok()) env_.log.info("could not transfer leases after clock skew: {}", moved.message());
}

void KvNode::begin_shedding() {
  if (!std::exchange(sheds_leases_, true)) scope_.spawn(shed_leases());
}

// The node still wins elections, and some leases have no taker until another node is back.
Task<void> KvNode::shed_leases() {
  const range::NodeInfo& self = cluster_->mutable_self();
  while (!self.takes_leases()) {
    (void)co_await store_->drain(env_.executor->now() + kHandOverTime);
    (void)co_await runtime::sleep_for(*env_.executor, kHandOverTime);
  }
  sheds_leases_ = false;
}

void KvNode::report_failure(Status failure) {
  if (std::exchange(failed_, true) || !on_failure) return;
  on_failure(std::move(failure));
}

Task<Status> KvNode::drain(runtime::Instant deadline) {
  leaves_leases_ = false;
  cluster_->mutable_self().draining = true;
  store_->history().save_seen();  // the process may end before the next renewal of liveness
  while (txn_->background() > 0 && env_.executor->now() < deadline) {
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, std::chrono::milliseconds(20)));
  }
  const Status drained = co_await store_->drain(deadline);
  begin_shedding();
  co_return drained;
}

void KvNode::end_drain() {
  leaves_leases_ = cluster_->mutable_self().draining = !clock_.standing().ok();
}

size_t KvNode::voters_needed(const range::RangeDescriptor& d) const {
  return range::voters_kept(options_.upkeep.placement.policies().get(), d.span, d.voters(),
                            options_.upkeep.replicas);
}

Task<Status> KvNode::leave() {
  departing_ = true;
  Status removed = co_await cluster_version_->remove(id());
  departing_ = version_.removed(id());
  if (!departing_) co_return removed;
  scope_.spawn(stop_soon());
  co_return co_await version_.save();
}

Task<void> KvNode::leave_when_emptied() {
  if (departing_) co_return;
  const Status left = co_await leave();
  if (!left.ok()) env_.log.info("could not leave the cluster yet: {}", left.message());
}

// After the answer to the operator has left.
Task<void> KvNode::stop_soon() {
  (void)co_await runtime::sleep_for(*env_.executor, kHandOverTime);
  report_failure(cancelled("the node was decommissioned"));
}

Task<Timestamp> KvNode::oldest_snapshot(Timestamp after) {
  Timestamp oldest = txn_->oldest_snapshot(after);
  if (!snapshots_elsewhere) co_return oldest;
  Task<std::vector<Timestamp>> asking = snapshots_elsewhere(after);
  const std::vector<Timestamp> others = co_await asking;
  for (const Timestamp other : others) oldest = std::min(oldest, other);
  co_return oldest;
}

// --- deadlocks
// ------------------------------------------------------------------------------------

std::vector<LockInfo> KvNode::local_locks() {
  std::vector<LockInfo> out;
  if (store_ == nullptr) return out;
  for (const auto& [range, leaseholder] : store_->contended()) {
    for (LockInfo& lock : leaseholder->contended_locks()) out.push_back(std::move(lock));
  }
  return out;
}

Task<Result<Bytes>> KvNode::on_locks() { co_return proto::encode(local_locks()); }

// Only while something waits here: the victim of a circle waits at some node, and that node finds
// the same circle as all others and ends the wait.
Task<void> KvNode::detect_deadlocks() {
  std::set<TxnId> blockers;
  for (;;) {
    Status slept = co_await runtime::sleep_for(*env_.executor, options_.deadlock_step);
    if (!slept.ok()) co_return;
    const Timestamp own = txn_->oldest_read(), other = oldest_read_elsewhere;
    cluster_->mutable_self().oldest_read =
        own && other ? std::min(own, other) : std::max(own, other);
    full_stores_->step();
    // A checkpoint may fail where no log write notices.
    if (Status health = store_->health(); !health.ok()) {
      co_await store_->give_up_damaged();
      report_failure(health);
      co_return;
    }
    std::vector<range::TxnHeader> holders;
    for (LockInfo& lock : local_locks()) holders.push_back(std::move(lock.holder));
    if (holders.empty()) {
      blockers.clear();
      continue;
    }
    co_await drop_stray_locks(std::move(holders), &blockers);
    std::vector<LockInfo> locks = co_await collect_locks();
    for (const range::Deadlock& deadlock : range::find_deadlocks(locks)) {
      const Status error = deadlock.error();
      for (const auto& [range, leaseholder] : store_->contended()) {
        if (leaseholder->abort_waits(deadlock.victim(), error))
          env_.log.info("r{}: {}", range.value, deadlock.for_log());
      }
    }
  }
}

// SKIP LOCKED and NOWAIT never wait for a lock, so the locks that nobody waits for are checked too.
Task<void> KvNode::sweep_locks() {
  std::set<TxnId> seen;
  for (;;) {
    Status slept = co_await runtime::sleep_for(*env_.executor, kLockSweepInterval);
    if (!slept.ok() || options_.planted.has<"unawaited_locks_stay">()) co_return;
    std::vector<range::TxnHeader> holders;
    for (const auto& [range, replica] : store_->replicas()) {
      if (const auto& leaseholder = replica->leaseholder())
        std::ranges::move(leaseholder->lock_holders(), std::back_inserter(holders));
    }
    co_await drop_stray_locks(std::move(holders), &seen);
  }
}

// A lock can outlive its transaction: the coordinator dies, its unlock is lost, or a delayed request
// takes the lock after the end (safety: orphan-locks). Asks the coordinators about the holders that
// the previous call with `seen` had too, and drops the locks of those that have ended.
Task<void> KvNode::drop_stray_locks(std::vector<range::TxnHeader> holders, std::set<TxnId>* seen) {
  std::map<TxnId, NodeId> coordinators;
  for (const range::TxnHeader& holder : holders)
    if (holder.coordinator) coordinators.emplace(holder.id, holder.coordinator);
  const std::set<TxnId> before = std::exchange(*seen, {});
  std::map<NodeId, std::vector<TxnId>> asked;
  for (const auto& [txn, coordinator] : coordinators) {
    seen->insert(seen->end(), txn);
    if (before.contains(txn)) asked[coordinator].push_back(txn);
  }
  for (const auto& [coordinator, txns] : asked) {
    const std::vector<TxnId> ended = co_await ended_among(coordinator, txns);
    if (ended.empty()) continue;
    MARK("node: the locks of an ended transaction are dropped");
    for (const auto& [range, replica] : store_->replicas()) {
      if (auto leaseholder = replica->leaseholder())
        for (const TxnId& txn : ended) leaseholder->drop_locks(txn);
    }
  }
}

Task<std::vector<TxnId>> KvNode::ended_here(std::vector<TxnId> txns) {
  std::erase_if(txns, [this](const TxnId& txn) { return txn_->is_open(txn); });
  if (!ended_elsewhere || txns.empty()) co_return std::move(txns);
  Task<std::vector<TxnId>> asking = ended_elsewhere(std::move(txns));
  co_return co_await asking;
}

Task<std::vector<TxnId>> KvNode::ended_among(NodeId coordinator, std::vector<TxnId> txns) {
  if (options_.planted.has<"orphan_locks_stay">()) co_return std::vector<TxnId>();
  if (coordinator == identity_.node) co_return co_await ended_here(std::move(txns));
  std::vector<TxnId> ended;
  runtime::PeerId peer = cluster_->peer(coordinator);
  if (!cluster_->alive(coordinator)) co_return std::move(txns);
  if (peer == 0) co_return ended;
  const runtime::Instant deadline = env_.executor->now() + std::chrono::seconds(1);
  Result<Bytes> answer =
      co_await rpc_.call(peer, range::Method::kOpenTransactions, proto::encode(txns), deadline);
  if (!answer.ok() || !proto::decode(*answer, ended).ok()) ended.clear();
  co_return std::move(ended);
}

// Answers with those of the asked that are not open here.
Task<Result<Bytes>> KvNode::on_open(Bytes request) {
  std::vector<TxnId> txns;
  CO_RETURN_IF_ERROR(proto::decode(request, txns));
  if (txn_ == nullptr) co_return unavailable("this node is starting");
  const std::vector<TxnId> ended = co_await ended_here(std::move(txns));
  co_return proto::encode(ended);
}

Task<std::vector<LockInfo>> KvNode::collect_locks() {
  std::vector<Task<Result<Bytes>>> calls;
  const runtime::Instant deadline = env_.executor->now() + std::chrono::seconds(1);
  for (const auto& [id, node] : cluster_->nodes()) {
    if (id == identity_.node || !cluster_->alive(id)) continue;
    if (runtime::PeerId peer = cluster_->peer(id); peer != 0)
      calls.push_back(call_locks(&rpc_, peer, deadline));
  }
  std::vector<Result<Bytes>> answers = co_await runtime::when_all(*env_.executor, std::move(calls));
  std::vector<LockInfo> locks = local_locks();
  for (const Result<Bytes>& answer : answers) {
    std::vector<LockInfo> theirs;
    if (answer.ok() && proto::decode(*answer, theirs).ok())
      locks.insert(locks.end(), theirs.begin(), theirs.end());
  }
  co_return std::move(locks);
}

}  // namespace quorate::node
