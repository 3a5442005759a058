// The key-value half of a node, put together: cluster membership, the store with its replicas, the
// router, upkeep, deadlock detection and the transaction client.
//
//   sessions (above) ──► txn() ──► router() ──► this node's leaseholders, or other nodes by RPC
//                                     store(): log, memtable, checkpoint, Raft groups, liveness
//                                     upkeep(): directory, replicas, splits, collection
//
// A node is an object: nothing is global, and any number live in one process. It belongs to one
// executor. start() begins or resumes its life; destroying it is a crash as far as others can tell
// (what is durable stays). Whoever uses txn(), router() or store() from tasks of its own destroys
// those tasks first.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/planted.h"
#include "range/cluster/clock_watch.h"
#include "range/cluster/cluster.h"
#include "range/cluster/link_watch.h"
#include "range/cluster/membership.h"
#include "range/route/pusher.h"
#include "range/route/range_router.h"
#include "range/store/full_stores.h"
#include "range/store/store.h"
#include "range/upkeep/upkeep.h"
#include "runtime/env.h"
#include "runtime/hlc.h"
#include "runtime/rpc.h"
#include "txn/history/gc_limit.h"
#include "txn/node_client.h"

namespace quorate::range {
class Closer;
}

namespace quorate::node {

struct KvNodeOptions {
  std::string address;  // where other nodes reach this one, "host:port"
  std::string listen;   // where it listens for them; empty: at `address`
  std::string sql_address, http_address, version;
  std::vector<std::string> join;  // nodes to ask for a place in their cluster
  bool single = false;            // makes a cluster of its own without being told
  bool bootstrap = false;         // the nodes of `join` make a cluster if none of them has one
  bool witness = false;           // for the life of its data directory
  // Before a new cluster of `single` serves, another one has this long to claim the address.
  runtime::Duration claim_wait{0};
  bool relays = true;  // without, the simulator sees what lasting partial partitions do to safety
  // The simulator changes these to play the binary of another release.
  Version oldest = kOldestVersion, newest = kNewestVersion;
  runtime::Duration finalize_after = std::chrono::hours(24);
  int64_t max_clock_offset_micros = 500'000;
  storage::EngineOptions engine;
  runtime::Duration raft_tick = std::chrono::milliseconds(100);
  runtime::Duration raft_pace = std::chrono::milliseconds(10);  // raft/core/pacer.h
  size_t append_bytes = 1u << 20;  // entries of one Raft message; at least one goes
  range::RangeLimits limits;
  range::Liveness::Options liveness;
  range::Upkeep::Options upkeep;
  runtime::Duration deadlock_step = std::chrono::milliseconds(200);
  txn::NodeOptions txn;  // node, incarnation and bugs are filled in
  PlantedBugs planted;
  // Opens the store's checkpoint: LMDB in the real world.
  std::function<runtime::Task<Result<std::unique_ptr<storage::CheckpointStore>>>(runtime::Env&)>
      open_checkpoint;
  // Takes away what open_checkpoint would open, where that is not in the store's directory.
  std::function<void()> remove_checkpoint;
  // Called when the node knows its id. May be empty.
  std::function<void(NodeId)> on_identity;
};

class KvNode {
 public:
  KvNode(runtime::Env& env, KvNodeOptions options);
  ~KvNode();
  KvNode(const KvNode&) = delete;

  // Listens, finds its place (its own identity, or one that it is given when it joins, which may
  // take until somebody runs `quorate init`), opens the store, migrates a cluster of an older
  // version and serves. Once. An error: the node can't serve and is to be destroyed. Cancelling
  // ends the wait for a place or for the migration.
  runtime::Task<Status> start(runtime::CancelToken token);
  bool started() const { return started_; }
  // While start() waits for a migration, an error that says what the migration waits for. During
  // that time txn() and upkeep() do not exist yet.
  Status migration() const;
  // Called by start() when that wait begins; its error ends start(). May be empty.
  std::function<Status()> on_migration;
  // `quorate init` by a call instead of a message.
  void init_here() { membership_.tell_to_be_first(); }

  // Hands over leases and lets the ends of transactions finish; then the node may go.
  runtime::Task<Status> drain(runtime::Instant deadline);
  // Takes leases again, as soon as the clock allows that.
  void end_drain();
  // From its start until node/rolling_restart.h says otherwise.
  bool is_catching_up() const { return cluster_->newest(id())->catching_up; }
  // With fewer, the range is in need of repair.
  size_t voters_needed(const range::RangeDescriptor& d) const;
  // Removes this node from the cluster. Then on_failure is called with kCancelled.
  runtime::Task<Status> leave();
  // The allocator has emptied this node; called until it has left. Null: it leaves at once.
  std::function<void()> on_emptied;

  // How many clients have sessions here; decides where log syncs run. Null: none.
  std::function<size_t()> clients;
  // Transactions of session reactors: which of these are open on none (null: there is no such
  // reactor), and the oldest read among them as last reported.
  std::function<runtime::Task<std::vector<TxnId>>(std::vector<TxnId>)> ended_elsewhere;
  Timestamp oldest_read_elsewhere;
  // NodeClient::oldest_snapshot() of each session reactor; null likewise.
  std::function<runtime::Task<std::vector<Timestamp>>(Timestamp)> snapshots_elsewhere;
  // Called once when the store has failed; the node must be destroyed, in a later step.
  std::function<void(Status)> on_failure;

  runtime::Env& env() { return env_; }
  runtime::Hlc& clock() { return clock_; }
  const runtime::Hlc& clock() const { return clock_; }
  runtime::Rpc& rpc() { return rpc_; }
  range::Membership& membership() { return membership_; }
  range::Cluster& cluster() { return *cluster_; }
  range::ClusterVersion& cluster_version() { return *cluster_version_; }
  range::Store& store() { return *store_; }
  range::RangeRouter& router() { return *router_; }
  range::Upkeep& upkeep() { return *upkeep_; }
  range::SystemKv& system() { return router_->system(); }
  txn::NodeClient& txn() { return *txn_; }
  NodeId id() const { return identity_.node; }
  const range::Identity& identity() const { return identity_; }
  const KvNodeOptions& options() const { return options_; }

 private:
  range::NodeInfo self_info() const;
  runtime::Task<Result<range::Membership::Joined>> find_place(std::optional<range::Identity> known,
                                                              runtime::CancelToken token);
  runtime::Task<Status> save_place(const range::Membership::Joined* place);
  runtime::Task<void> leave_when_emptied();
  runtime::Task<void> stop_soon();
  runtime::Task<Result<range::Membership::Joined>> begin_anew(range::Identity old,
                                                              std::string damage,
                                                              runtime::CancelToken token);
  runtime::Task<Status> open(range::Membership::Joined place, runtime::CancelToken token);
  runtime::Task<Status> settle_clock(Timestamp stored, runtime::CancelToken token);
  void start_work();

  // kv_node_migration.cc
  runtime::Task<Status> check_no_earlier_release(const range::Identity* known,
                                                 runtime::CancelToken token);
  runtime::Task<Status> migrate(runtime::CancelToken token);

  // kv_node_strangers.cc
  bool is_alone() const;
  NodeId member_at(const std::string& address) const;
  runtime::Task<Status> check_unclaimed();
  runtime::Task<Status> confirm_cluster(bool founded, runtime::CancelToken token);
  runtime::Task<void> keep_confirming();
  runtime::Task<void> yield_to_claim();

  void leave_leases(bool leave);
  runtime::Task<void> hand_over_leases();
  void begin_shedding();
  runtime::Task<void> shed_leases();
  void report_failure(Status failure);
  std::vector<range::LockInfo> local_locks();
  runtime::Task<Result<Bytes>> on_locks();
  runtime::Task<Result<Bytes>> on_open(Bytes request);
  runtime::Task<Timestamp> oldest_snapshot(Timestamp after);
  runtime::Task<void> detect_deadlocks();
  runtime::Task<void> sweep_locks();
  runtime::Task<void> drop_stray_locks(std::vector<range::TxnHeader> holders,
                                       std::set<TxnId>* seen);
  runtime::Task<std::vector<TxnId>> ended_here(std::vector<TxnId> txns);
  runtime::Task<std::vector<TxnId>> ended_among(NodeId coordinator, std::vector<TxnId> txns);
  runtime::Task<std::vector<range::LockInfo>> collect_locks();

  runtime::Env& env_;
  const KvNodeOptions options_;
  runtime::Hlc clock_;
  range::Relay relay_{env_};
  runtime::Rpc rpc_;
  range::NodeVersion version_;
  range::ClockWatch clock_watch_;
  range::Membership membership_;
  range::Identity identity_;
  bool migrating_ = false;
  bool started_ = false;
  bool failed_ = false;
  bool departing_ = false;
  bool sheds_leases_ = false;   // shed_leases() is running
  bool leaves_leases_ = false;  // told as draining, since its clock is out
  // In the order in which each needs the ones before; the destructor says how they go.
  std::unique_ptr<range::Cluster> cluster_;
  std::unique_ptr<range::LinkWatch> links_;
  std::unique_ptr<range::Store> store_;
  std::unique_ptr<range::RangeRouter> router_;
  std::unique_ptr<range::Pusher> pusher_;
  std::unique_ptr<range::Upkeep> upkeep_;
  std::unique_ptr<range::FullStores> full_stores_;
  std::unique_ptr<range::ClusterVersion> cluster_version_;
  std::unique_ptr<txn::NodeClient> txn_;
  std::unique_ptr<range::Closer> closer_;
  std::unique_ptr<txn::GcLimit> gc_limit_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::node
