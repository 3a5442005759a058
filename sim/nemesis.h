// Breaks things, from the seed: the network, processes and power, disks, clocks, scheduling; and
// moves leases and splits ranges meanwhile. Faults overlap, and come in bursts where the seed says
// so. Each ends after a while; heal() ends them all, starts every node and leaves a sound world.
//
// A sequence is a fault of several steps, each of which waits for a state of the cluster. No other
// fault begins while it runs.
//
//   nemesis.cc          what comes when
//   nemesis_faults.cc   what breaks: network, processes
//   nemesis_clocks.cc   time
//   nemesis_disks.cc    disks
//   nemesis_moves.cc    what operators do
//   nemesis_merges.cc   merges, and faults aimed at their steps
//   nemesis_nodes.cc    nodes that leave and join, and whole zones
//   nemesis_policies.cc changes of placement policies
//   nemesis_catalog.cc  sequences against a node that a schema change waits for
//   nemesis_newcomer.cc a sequence that makes a store vote in a range without its rows
//   nemesis_old_copy.cc a sequence that starts a node from an old copy of its disks
//   nemesis_plan.cc     a run with some of another run's faults
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "range/wire/placement_messages.h"
#include "runtime/random.h"
#include "sim/fault_filter.h"
#include "sim/sim_cluster.h"
#include "sim/timeline/event_log.h"
#include "sim/workloads/kv_workload.h"

namespace quorate::sim {

class Nemesis {
 public:
  // How hard a seed is on each part, drawn once.
  struct Profile {
    double network = 1, crashes = 1, disk = 1, clocks = 1, pauses = 1, moves = 1;  // weights
    bool wild_clocks = false;  // all of them beyond the bound, as they come
    double far_clocks = 0;     // weight: one clock beyond it, the others within
    double sequences = 0;      // weight of each kind of sequence
    bool lossy = false;        // links that lose, double and reorder all the time
    double together = 0;       // how often one thing brings the next within moments
    double aimed = 0;          // how often a leaseholder is hit rather than anybody
    double trouble = 0;        // how often what operators do meets a fault
    double reset_clocks = 0;   // how often a machine that was down comes back with another time
    size_t spread = 0;         // ranges to begin with
    size_t sector_bytes = 4096;
    runtime::Duration sync = std::chrono::microseconds(1'000);  // a sync takes up to this
    runtime::Duration pace = std::chrono::milliseconds(800);    // between faults, on average
  };
  static Profile draw_profile(runtime::Random& random);

  Nemesis(SimCluster& cluster, Workload& workload, Profile profile, runtime::Random random);
  ~Nemesis() { *alive_ = false; }
  // All before spread(). Faults are told to `log`.
  void listen(EventLog* log) { log_ = log; }
  // Every fault goes into `plan` as it comes.
  void record(FaultPlan* plan) { recorded_ = plan; }
  // Faults come from `plan`, as far as `filter` allows them, instead of being drawn. With all
  // allowed the run is the recorded one.
  void follow(const FaultPlan* plan, FaultFilter filter) {
    plan_ = plan;
    filter_ = std::move(filter);
  }
  // Before any fault: some ranges, led here and there.
  void spread();
  void start();
  void heal();
  // Every other fault is of this kind (fault_kinds()), as far as it may come again; empty: none.
  void favor(std::string kind) { favored_ = std::move(kind); }
  // For delay-commit: starts a transaction through host `gateway`, which sets `*written` shortly
  // before it commits. A schema change through `other` then waits for it.
  using StartWriter =
      std::function<void(size_t gateway, size_t other, std::shared_ptr<bool> written)>;
  void give_writer(StartWriter start) { start_writer_ = std::move(start); }
  // The node whose checkpoint was damaged, if any: until it has looked at all of its rows they may
  // be wrong.
  std::optional<size_t> rotten_checkpoint() const { return rotten_checkpoint_; }
  bool in_sequence() const { return in_sequence_; }
  // Whether anything that was written has changed by itself.
  bool rotten() const { return rotten_; }
  const std::map<std::string, uint64_t>& done() const { return done_; }

 private:
  void next();
  void act();
  void act_once();
  void later(runtime::Duration d, runtime::Callback work);  // unless healed by then
  // Calls `then` as soon as `ready`, or with false after `patience`.
  void await(std::function<bool()> ready, runtime::Duration patience,
             std::function<void(bool)> then);
  bool begin_sequence() { return !std::exchange(in_sequence_, true); }
  void end_sequence() { in_sequence_ = false; }
  size_t victim();
  size_t leaseholder();  // of some range of the workload; anybody where none is held
  size_t leaseholder_of(const Bytes& key);
  range::Replica* replica_on(size_t i, const Bytes& key);  // null: none has started there
  // The hosts that are up and have the other members of the range.
  std::vector<size_t> followers_of(size_t leader, const Bytes& key);
  size_t other_than(size_t i) {
    return (i + 1 + random_.below(cluster_.size() - 1)) % cluster_.size();
  }
  runtime::Duration draw(int64_t low_ms, int64_t high_ms) {
    return std::chrono::milliseconds(random_.between(low_ms, high_ms));
  }
  // Short ones as likely as long ones.
  runtime::Duration draw_any_length(runtime::Duration most);
  void note(std::string what);
  // A fault that shows nowhere else: begins with a note, ends at end_told().
  uint64_t begin_told(std::string what);
  void end_told(uint64_t span);
  bool allows(std::string_view name) const { return plan_ == nullptr || filter_.allows(name); }
  void follow_plan();
  void follow_act(size_t i);
  // At the end of the event of an act: what chance stands at then belongs to it.
  void end_recording();
  runtime::SimDiskFaults usual_disk() const;

  // A direction between two hosts; each ends by itself.
  using Directions = std::vector<std::pair<std::string, std::string>>;
  Directions draw_cut(std::string* what);
  runtime::Duration draw_cut_length();
  void cut(const Directions& directions);
  void mend(const Directions& directions);
  void flap(const Directions& directions, size_t times);
  Directions all_of(size_t i) const;  // to and from the others
  Directions between(size_t a, size_t b) const;
  runtime::Duration draw_pause();
  // Soon after something began, its host is cut off, stopped or killed: now and then.
  void perhaps_trouble(size_t i, runtime::Duration within);
  void trouble(size_t i);
  void isolate(size_t i, const std::string& why);
  void cut_network();
  void clog_network();
  void depose();
  void silence_candidate(const Bytes& key, size_t deposed, int looks);
  void spoil_links();
  void slow_links();
  void lose_answers();
  void lose_answers_of(size_t i);
  void split_apart(size_t absent);
  void collect_records();
  void kill(size_t i, runtime::SimCrash how, size_t again);
  void kill(size_t i, runtime::SimCrash how, size_t again, bool quick);
  void crash();
  void crash_in_sync();
  void crash_most();
  void crash_all();
  void roll();
  void roll_on(size_t done, size_t i, runtime::Duration pause);
  void wipe();
  void wipe_when_spared(size_t i, runtime::Duration down, int tries);
  void crash_others(size_t wiped);
  bool can_spare(size_t victim, NodeId lost);
  bool can_lose(size_t victim, RangeId changing);
  void fill_disk();
  void empty_disk(size_t i);
  void damage_store();
  void damage_store_when_spared(size_t i, int tries);
  void rot();
  void rot_tail();
  void rot_when_spared(size_t i, bool tail, int tries);
  void rot_checkpoint();
  void rot_checkpoint_when_spared(size_t i, int tries);
  void turn_bits_when_spared(size_t i, NodeId node, uint64_t incarnation, bool tail, int tries);
  struct OldCopy;
  void copy_disks();
  void await_informed_peers(std::shared_ptr<OldCopy> old);
  bool peers_are_informed(OldCopy& old);
  void start_from_copy(const OldCopy& old);
  void stall_checkpoint();
  void fail_checkpoints(size_t i, runtime::Instant until);
  void slow_disk();
  void fail_sync();
  void move_clock();
  void set_clock(size_t i);
  void start_again(size_t i);
  void pause();
  void lose_clock();
  int64_t draw_far(int64_t pause_micros);
  void return_clock();
  void split();
  void leave_behind(const Bytes& key);
  void merge();
  void merge_at(const Bytes& border, runtime::Random own);
  void disturb_merge(size_t leader, const Bytes& left, const Bytes& border, runtime::Random own);
  struct Newcomer;
  void make_newcomer();
  void hide_split(Newcomer n);
  void ask_newcomer(Newcomer n);
  void restart_newcomer(Newcomer n);
  void end_newcomer(const Newcomer& n);
  // When the host's lease expires, if a claim waits for it. Otherwise zero.
  Timestamp lock_holder_expiry(size_t i);
  void await_lock_holder(std::function<void(size_t)> then);
  void pause_past_lease();
  void delay_commit();
  void delay_commit_of(size_t gateway, runtime::Duration length, bool starts_writer);
  void prolong_delay(size_t gateway, size_t holder, Timestamp changed_at, runtime::Duration left);
  Timestamp catalog_changed_at();
  void give_lease(const Bytes& key, size_t to);
  void transfer_lease();
  void hand_around(Bytes key, size_t times);
  void hand_to_slow();
  void hand_to_deaf(const Bytes& key, size_t to, runtime::Random own);
  void move_replicas();
  void crash_in_move(RangeId range, bool leaver, int looks);
  void crash_when_left(RangeId range, int looks);
  void wipe_when_left(size_t host, RangeId range, int looks);
  std::optional<size_t> keep_from_change(size_t leader, const range::RangeDescriptor& after,
                                         const std::vector<NodeId>& joined);
  void meet_who_left(size_t absent, const range::RangeDescriptor& now);
  runtime::Random own_draw(std::string_view purpose) const;
  void drain_and_restart();
  void decommission();
  void tell_allocator(range::AllocatorRequest request);
  void lose_zone();
  void need_witness();
  void change_policies();
  void hide_allocator();
  range::Policy draw_policy();
  static runtime::Task<void> run_split(Nemesis* nemesis, node::KvNode* node, Bytes at);
  static runtime::Task<void> run_transfer(node::KvNode* node, Bytes at, NodeId to);
  static runtime::Task<void> run_move(Nemesis* nemesis, size_t host, Bytes at,
                                      std::vector<NodeId> to);
  static runtime::Task<void> run_drain(SimCluster* cluster, size_t i, runtime::Duration patience);

  static constexpr uint64_t kDiskBytes = uint64_t{64} << 30;
  SimCluster& cluster_;
  Workload& workload_;
  const Profile profile_;
  runtime::Random random_;
  bool started_ = false;
  bool healed_ = false;
  bool in_sequence_ = false;
  bool wiped_ = false;  // or rotten: one disk a run
  bool rotten_ = false;
  std::optional<size_t> rotten_checkpoint_;
  struct FarClock {
    size_t host;
    int64_t usual;  // its offset before and after
    uint64_t number;
  };
  std::optional<FarClock> far_;
  uint64_t fars_ = 0;
  std::map<size_t, uint64_t> drained_;  // told to drain, in this life, and not restarted yet
  std::set<NodeId> decommissioned_;
  // The latest request to split at each key. A copy of it arrives late, after a merge there.
  std::map<Bytes, std::shared_ptr<const range::BatchRequest>> splits_;
  runtime::Instant moves_until_;  // a move that the allocator knows nothing of may be under way
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::map<std::string, uint64_t> done_;
  EventLog* log_ = nullptr;
  FaultPlan* recorded_ = nullptr;
  const FaultPlan* plan_ = nullptr;
  FaultFilter filter_;
  StartWriter start_writer_;
  std::string favored_;
  size_t act_ = 0;  // the number of the one that is being done; 0: none
  size_t acts_ = 0;
};

}  // namespace quorate::sim
