// A cluster of nodes in a simulated world: each node an object that can be started, killed in
// several ways and started again on what its machine kept.
//
//   machine (clock, disk, checkpoint disk)      survives
//     └─ life (SimNodeEnv, KvNode, sessions)    from start to kill
//
// Sessions of workloads run on a node's executor in its life's scope, so they die with it. A node
// whose store fails is killed by the cluster, as its process would end, and comes back after a
// moment, as under a supervisor; so does one that fails to start. One that was removed comes back
// with empty disks, as a new node, and so does one whose old copy was expected to be refused.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/kv_node.h"
#include "runtime/sim/sim_env.h"
#include "storage/sim/lmdb_checkpoint_disk.h"
#include "storage/sim/map_checkpoint_store.h"

namespace quorate::sim {

// What runs on a machine: the key-value half of a node, or with more above it.
class SimNode {
 public:
  virtual ~SimNode() = default;
  virtual node::KvNode& kv() = 0;
  virtual runtime::Task<Status> start() = 0;
  // Before a planned restart.
  virtual runtime::Task<Status> drain(runtime::Duration patience) {
    return kv().drain(kv().env().executor->now() + patience);
  }
};

// The cluster versions that a node's binary serves.
struct Binary {
  Version oldest = kOldestVersion, newest = kNewestVersion;
  bool operator==(const Binary&) const = default;
};
// This build as `--newest` makes it play the previous release.
inline constexpr Binary kPreviousBinary{kOldestVersion, kOldestVersion};

class SimCluster {
 public:
  using MakeNode = std::function<std::unique_ptr<SimNode>(runtime::Env&, node::KvNodeOptions)>;
  struct Options {
    size_t nodes = 3;
    MakeNode make_node = nullptr;  // null: the key-value half alone
    node::KvNodeOptions node;      // address, join and open_checkpoint are filled in
    runtime::Duration restart_after = std::chrono::milliseconds(500);  // of failed nodes
    bool lmdb = false;                    // checkpoints are real ones, not the model
    std::vector<std::string> localities;  // of the hosts in turn; empty: none
    std::set<size_t> witnesses;           // hosts, but not the first
    bool has_own_policies = false;        // policies() stands in for the catalog
    bool measures_steps = false;          // nodes are as busy as their steps say, at the least cost
    size_t clients = 0;  // that each node says it has: several keep log syncs off the executor
    std::string host_prefix = "n";
    Binary binary;       // that hosts begin with
    Binary next_binary;  // of the release that the workload `upgrade` goes to
  };

  SimCluster(runtime::SimWorld& world, Options options);
  ~SimCluster();

  size_t size() const { return slots_.size(); }
  SimNode* whole_node(size_t i) { return slots_[i]->node.get(); }
  const std::string& host(size_t i) const { return slots_[i]->host; }
  std::vector<std::string> hosts() const;
  runtime::SimWorld& world() { return world_; }
  const Options& options() const { return options_; }

  void start(size_t i);  // nothing where it is up
  void start_all();
  // The binary that it starts with. One that is refused is replaced by Options::next_binary.
  Binary& binary(size_t i) { return slots_[i]->binary; }
  void kill(size_t i, runtime::SimCrash how);
  // Kills it and takes its disks away: what starts there next is a new node at the old address.
  void wipe(size_t i);
  // When it can't start since its store is damaged, or stops since the damage took its last writes,
  // it gets new disks, as an operator would give it. Holds until then.
  void replace_if_damaged(size_t i) { slots_[i]->replaced_if_damaged = true; }
  // What a backup of its directory would be, or a snapshot if it is up. It is put back while it is
  // down. With LMDB it is also taken only then.
  struct Copy {
    std::shared_ptr<const runtime::SimDisk::Image> disk;
    storage::MapCheckpointDisk checkpoint;
    Bytes lmdb;
  };
  // The model of it.
  storage::MapCheckpointDisk& checkpoint(size_t i) { return *slots_[i]->checkpoint; }
  Copy copy(size_t i);
  void put_back(size_t i, const Copy& copy);
  // The host has an old copy, and these stores have durably seen it further. Until it is refused and
  // gets new disks, node() gives null for it.
  void expect_refusal(size_t i, std::set<StoreId> informed) {
    slots_[i]->informed = std::move(informed);
  }
  const std::set<StoreId>& informed_of_old_copy(size_t i) const { return slots_[i]->informed; }
  // Whether the node on these disks was refused as an old copy, although nothing expected that.
  bool refused_as_old_copy(size_t i) const { return slots_[i]->refused; }
  bool is_witness(size_t i) const { return options_.witnesses.contains(i); }
  bool up(size_t i) const { return slots_[i]->env != nullptr; }
  // Null while it is down or has not found its place yet.
  node::KvNode* node(size_t i);
  runtime::SimNodeEnv& env(size_t i) { return *slots_[i]->env; }
  runtime::SimMachine& machine(size_t i) { return world_.machine(host(i)); }
  // A task of the node's present life.
  void spawn(size_t i, runtime::Task<void> task);
  uint64_t incarnation(size_t i) { return machine(i).incarnations(); }

  // What all nodes take for the policies, with `has_own_policies`. Null: they don't know.
  const range::PolicyMapPtr& policies() const { return policies_; }
  void set_policies(range::PolicyMapPtr policies) { policies_ = std::move(policies); }
  // The voters that the policy of the span's first key asks for, as far as the hosts allow.
  size_t voters_asked(const KeySpan& span) const;

  // One more machine, not started yet.
  size_t add_host();
  // Any node that serves, or null.
  node::KvNode* any();

  // Makes the first node the cluster and waits until all have joined and every range has its
  // replicas. Empty, or what is missing after `limit`.
  std::string form(runtime::Duration limit);
  // Every node up, every range with a leaseholder and its full set of voters, all of these at one
  // applied index, and no replica left that its range has removed. Empty, or what is missing.
  std::string unhealthy();
  std::string wait_healthy(runtime::Duration limit);

  // What a failure report tells of every replica, lock and wait.
  std::vector<std::string> describe();

  // Runs a task on the node and gives its result; fails a CHECK where the node dies meanwhile.
  template <class T>
  T run(size_t i, runtime::Task<T> task) {
    return env(i).run(std::move(task), std::chrono::minutes(10));
  }

 private:
  struct Slot {
    std::string host;
    Binary binary;
    std::shared_ptr<storage::MapCheckpointDisk> checkpoint;
    std::shared_ptr<storage::LmdbCheckpointDisk> lmdb;  // null: the model is used
    bool replaced_if_damaged = false;
    std::set<StoreId> informed;
    bool refused = false;
    std::unique_ptr<runtime::SimNodeEnv> env;
    std::unique_ptr<SimNode> node;
    std::unique_ptr<runtime::TaskScope> sessions;  // goes first
  };
  static runtime::Task<void> run_start(SimCluster* cluster, size_t i, SimNode* node);
  void failed(size_t i, const Status& why, bool starts);

  runtime::SimWorld& world_;
  const Options options_;
  range::PolicyMapPtr policies_ = range::plain_policies();
  std::vector<std::unique_ptr<Slot>> slots_;
};

}  // namespace quorate::sim
