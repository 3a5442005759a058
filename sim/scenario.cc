#include "sim/scenario.h"

#include <fmt/format.h>

#include "check/index_beside_writers.h"
#include "check/sql_workload.h"
#include "check/workloads/sql_migrate.h"
#include "check/workloads/sql_slices.h"
#include "runtime/sim/sim_fault_points.h"
#include "sim/checkers/borders.h"
#include "sim/checkers/policies.h"
#include "sim/checkers/signals.h"
#include "sim/checkers/watch.h"
#include "sim/disaster.h"
#include "sim/liveness_check.h"
#include "sim/nemesis.h"
#include "sim/restoration.h"
#include "sim/sim_cluster.h"
#include "sim/sql_node.h"
#include "sim/timeline/replica_sampler.h"
#include "sim/upgrader.h"
#include "sim/workloads/kv_workload.h"
#include "sim/wrong_time.h"
#include "txn/retry.h"

namespace quorate::sim {

using runtime::Random;
using runtime::SimWorld;
using runtime::Task;

namespace {

constexpr auto kFormLimit = std::chrono::seconds(60);
constexpr auto kHealLimit = std::chrono::seconds(90);
constexpr auto kSequenceLimit = std::chrono::seconds(30);  // for the last one to end
constexpr auto kLookEvery = std::chrono::milliseconds(5);
constexpr auto kMovesLimit = std::chrono::minutes(5);
constexpr auto kCheckLimit = std::chrono::minutes(3);

runtime::SimOptions world_options(const ScenarioOptions& options) {
  runtime::SimOptions sim;
  sim.lines_kept = options.lines_kept;
  sim.print_lines = options.print_lines;
  sim.long_step_chance = 0.0005;
  return sim;
}

runtime::Duration ms(uint64_t n) { return std::chrono::milliseconds(n); }

// Limits that a run would hardly ever meet, each in some seeds only, since what waits at one does
// not come to the next.
void draw_limits(Random random, node::KvNodeOptions& n) {
  range::RangeLimits& l = n.limits;
  if (random.chance(0.3)) l.uncommitted_bytes = size_t{256} << random.below(8);
  if (random.chance(0.3)) l.lock_waiters = 1 + random.below(4);
  if (random.chance(0.3)) l.recent_commits = 1 + random.below(64);
  if (random.chance(0.3)) l.refresh_compares = random.below(4);
  if (random.chance(0.3)) l.scan_yield_rows = 2 + random.below(16);
  if (random.chance(0.3)) l.publish_bytes = 1 + random.below(4'000);
  // What is collected in a step must be more than what a run leaves behind meanwhile.
  if (random.chance(0.3)) l.gc_records = size_t{8} << random.below(6);
  if (random.chance(0.3)) l.cleared_rows = 1 + random.below(2);
  if (random.chance(0.3)) n.upkeep.split_bytes = size_t{4'096} << random.below(5);
  if (random.chance(0.4)) n.engine.checkpoint_rows = size_t{2} << random.below(6);
  if (random.chance(0.3)) l.unlock_yield_rows = 1 + random.below(4);
  if (random.chance(0.15)) n.txn.commit_rows_max = 1 + random.below(8);
  n.txn.colocated_commits = random.chance(0.75);
  if (random.chance(0.1)) l.get_bytes = size_t{64} << random.below(6);
  if (random.chance(0.1)) l.entry_bytes = size_t{1024} << random.below(3);
  if (random.chance(0.4)) l.written_key_bytes = size_t{64} << random.below(8);
  Random scans = random.fork("large scans");
  if (scans.chance(0.7)) l.scan_piece_rows = size_t{1} << scans.below(6);
  if (scans.chance(0.6)) l.detached_scan_rows = 1 + scans.below(8);
  if (scans.chance(0.4)) l.dense_get_keys = 2 + scans.below(4);
  // A scan leaves the store's thread only after its first step.
  if (l.detached_scan_rows < limits::kScanRowsMax && scans.chance(0.4)) l.scan_yield_rows = 2;
  Random packed = random.fork("packed locks");
  l.packed_locks_least = packed.chance(0.7) ? 2 : SIZE_MAX;
}

void draw_engine(Random random, storage::EngineOptions& e) {
  e.paces_writes = random.chance(0.7);
  e.always_cold = random.chance(0.2);
  if (random.chance(0.5)) e.large_memtable_bytes = e.memtable_bytes << (1 + random.below(4));
  if (random.chance(0.7)) e.dead_span_rows = 1 + random.below(2);
}

// Mostly an allocator in a hurry, to which a few requests are a heavy load.
void draw_placement(Random random, SimCluster::Options& o) {
  range::PlacementOptions& p = o.node.upkeep.placement;
  if (random.chance(0.8)) {
    p.round = ms(200 + random.below(1'800));
    p.rest = ms(random.below(5'000));
    p.restart_grace = ms(random.below(5'000));
    p.patience = p.round * (3 + random.below(10));
  }
  p.request_cost *= 1 << random.below(10);
  Random merges = Random(random).fork("merges");
  if (merges.chance(0.6)) p.merge_after = ms(merges.below(10'000));
  if (random.chance(0.5)) o.localities = {"zone=a", "zone=b", "zone=c"};
  o.has_own_policies = random.chance(0.5);
}

// What may differ from cluster to cluster differs from seed to seed.
SimCluster::Options draw_cluster(Random& random, const Workload& workload,
                                 const ScenarioOptions& options) {
  SimCluster::Options o;
  if (dynamic_cast<const check::SqlWorkload*>(&workload) != nullptr) o.make_node = make_sql_node;
  o.nodes = random.chance(0.75) ? 3 : 5;
  if (workload.name() == "recover" && random.chance(0.6)) o.nodes = 5;
  o.restart_after = ms(50 + random.below(2'000));
  o.clients = random.below(3);
  node::KvNodeOptions& n = o.node;
  n.planted = options.planted;
  n.max_clock_offset_micros = static_cast<int64_t>(50'000 + random.below(400'000));
  n.raft_tick = ms(30 + random.below(150));
  n.deadlock_step = ms(50 + random.below(400));
  n.liveness.support = ms(1'600 + random.below(2'500));
  n.liveness.renew = n.liveness.support / (3 + random.below(3));
  n.liveness.clock_horizon = n.liveness.renew * (5 + random.below(12)) / 4;
  n.liveness.step = ms(30 + random.below(150));
  n.engine.segment_bytes = size_t{256} << 10;
  n.engine.memtable_bytes = size_t{4'096} << random.below(8);
  n.engine.memtable_age = ms(300 + random.below(8'000));
  n.engine.log_retained_bytes = size_t{1} << (20 + random.below(4));
  n.engine.entry_cache_bytes = size_t{16'384} << random.below(8);
  n.engine.disk_reserve_bytes = 1u << 20;
  n.upkeep.step = ms(100 + random.below(500));
  // Else the nemesis alone splits.
  n.upkeep.split_bytes = 64u << 20;
  // Longer than most faults, and, where there are nodes to spare, shorter than some.
  n.upkeep.replace_after = ms(60'000);
  if (o.nodes > 3)
    n.upkeep.replace_after = ms(3'000 + random.below(random.chance(0.5) ? 3'000 : 21'000));
  n.upkeep.history =
      ms(random.chance(0.5) ? 100 + random.below(4'900) : 5'000 + random.below(30'000));
  n.upkeep.records = ms(random.chance(0.5) ? 500 + random.below(5'000) : 20'000);
  n.upkeep.collect_every = ms(500 + random.below(5'000));
  n.upkeep.log_entries_kept = 10 + random.below(random.chance(0.5) ? 100 : 5'000);
  n.upkeep.lease_requests_least = 20 + random.below(200);
  // Streams of their own, so that other draws stay what they were. `load` always writes runs; other
  // transactions do where even small ones are too large for their buffer.
  Random copy = random;
  Random bulk = copy.fork("bulk");
  if (workload.name() == "load" || bulk.chance(workload.name() == "sql-bulk" ? 0.7 : 0.2))
    n.txn.spill_bytes = bulk.chance(0.5) ? 0 : bulk.below(3'000);
  Random raft = copy.fork("raft");
  if (raft.chance(0.5)) n.append_bytes = size_t{32} << raft.below(12);
  if (raft.chance(0.5)) n.raft_pace = ms(raft.below(60));
  Random sizes = copy.fork("sizes");
  if (sizes.chance(0.5)) n.engine.segment_bytes = size_t{128} << (10 + sizes.below(3));
  n.upkeep.lease_majority = 0.5 + 0.4 * sizes.uniform();
  if (sizes.chance(0.3)) n.engine.entry_cache_bytes = size_t{256} << sizes.below(6);
  draw_limits(copy.fork("limits"), n);
  draw_engine(Random(copy).fork("engine"), n.engine);
  Random checkpoint = copy.fork("checkpoint");
  o.lmdb = options.checkpoint.empty() ? checkpoint.below(16) == 0 : options.checkpoint == "lmdb";
  Random balance = copy.fork("balance");
  if (balance.chance(0.5)) {
    n.upkeep.balance_load_least = balance.below(50);
    n.upkeep.balance_after = ms(500 + balance.below(2'500));
  }
  Random scrub = copy.fork("scrub");
  n.upkeep.scrub.every = ms(1'000 + scrub.below(9'000));
  n.upkeep.scrub.bytes = size_t{65'536} << scrub.below(5);
  // Where nobody is replaced for being silent, who is known to be gone must be.
  Random patience = copy.fork("patience");
  if (o.nodes == 3 && patience.chance(0.5)) n.upkeep.replace_after = ms(600'000);
  // Its tables are small, and it is to test the scans of large ones.
  if (workload.name() == "sql-report" && copy.fork("helpers").chance(0.6))
    n.limits.detached_scan_rows = n.limits.scan_yield_rows = 2;
  // Open transactions hold the threshold back, up to a limit that late writes must outlast.
  if (workload.name() == "overwrite" && copy.fork("history").chance(0.6))
    n.upkeep.history_most = n.upkeep.history;
  n.txn.run_bytes = 100 + bulk.below(2'000);
  n.txn.load_bytes_max = 200 + bulk.below(4'000);
  if (options.workload.name == Upgrader::kWorkload) {
    o.binary = kPreviousBinary;
    o.next_binary = Upgrader::next_binary(copy.fork("release"));
    n.finalize_after = ms(random.below(10'000));
  }
  // A commit that its node has given up on can only land if the schema lease outlasts that wait.
  if (options.often == "delay-commit" && o.make_node != nullptr) {
    o.make_node = adjusted_sql_nodes([](node::NodeOptions& node) {
      node.catalog.lease = txn::kCommitPatience + std::chrono::milliseconds(2'500);
      node.catalog.grace = {};
    });
  }
  Random snapshots = copy.fork("snapshots");
  // Mostly none, or hardly a snapshot would be sent.
  n.engine.log_held_bytes = snapshots.chance(0.3) ? n.engine.log_retained_bytes * 2 : 0;
  if (snapshots.chance(0.6)) n.engine.snapshot_chunk_bytes = size_t{512} << snapshots.below(6);
  if (snapshots.chance(0.3)) n.limits.snapshot_rate = size_t{512} << (10 + snapshots.below(4));
  if (snapshots.chance(0.3)) n.limits.large_snapshot_bytes = snapshots.below(10'000);
  Random idle = copy.fork("idle");
  if (idle.chance(0.3)) n.upkeep.idle_ranges_a_step = 2 + idle.below(4);
  draw_placement(copy.fork("placement"), o);
  // Its tenants are to be learned and placed several times in a run.
  if (workload.name() == check::SqlSlices::kName) {
    n.upkeep.placement.round = ms(500 + copy.fork("slices").below(500));
    n.upkeep.placement.request_cost = ms(10);
  }
  o.has_own_policies |= options.often == "policy";
  Random witnesses = copy.fork("witnesses");
  if (witnesses.chance(0.2) || options.often == "witness") {
    o.witnesses = {2};
    if (o.nodes == 5 && witnesses.chance(0.5)) o.witnesses.insert(3);
    // So that a replica falls behind the witness's log.
    if (witnesses.chance(0.3)) n.engine.log_retained_bytes = 2 * n.engine.segment_bytes;
  }
  n.relays = Random(random).fork("relays").chance(0.7);
  if (workload.name() == SqlLiveness::kName) LivenessCheck::use_defaults(o);
  return o;
}

class Scenario {
 public:
  explicit Scenario(const ScenarioOptions& options)
      : options_(options),
        world_(options.seed, world_options(options)),
        points_(options.seed),
        random_(world_.fork_random("scenario " + std::string(options.workload.name))),
        workload_(options.workload.make(random_.fork("workload"))),
        cluster_(world_, draw_cluster(random_, *workload_, options)),
        profile_(Nemesis::draw_profile(random_)),
        nemesis_(cluster_, *workload_, profile_, random_.fork("nemesis")),
        watch_(std::in_place, cluster_),
        served_(cluster_.size()) {
    draw_points();
    if (options.workload.name == Upgrader::kWorkload)
      upgrader_.emplace(cluster_, random_.fork("upgrader"));
    if (profile_.wild_clocks) workload_->forgive_real_time();
    if (auto* migrate = dynamic_cast<check::SqlMigrate*>(workload_.get())) {
      migrate->forgive_damage_if([this] { return nemesis_.rotten(); });
      nemesis_.give_writer([this, migrate](size_t gateway, size_t other, auto written) {
        clients_->spawn(migrate->write_beside_rewrite(gateway, other, std::move(written)));
      });
    }
    if (options.log != nullptr) {
      options.log->open(world_, cluster_.hosts());
      sampler_ = std::make_unique<ReplicaSampler>(cluster_, *options.log);
      workload_->listen(options.log);
      nemesis_.listen(options.log);
    }
    if (options.plan != nullptr) nemesis_.follow(options.plan, options.filter);
    nemesis_.record(options.record);
    nemesis_.favor(options.often);
    if (workload_->name() == "recover" && options.often.empty())
      nemesis_.favor(std::array{"split", "merge", "merge", "move"}[random_.below(4)]);
    if (sql_ == nullptr) return;
    outside_ = std::make_unique<runtime::SimNodeEnv>(world_, "clients");
    clients_ = std::make_unique<runtime::TaskScope>(outside_->executor());
    sql_->attach(&outside_->env(), sql_addresses(cluster_));
    if (backups_ != nullptr)
      backups_->use(&bucket_.emplace(world_, random_.fork("bucket")), &cluster_);
  }
  ~Scenario() {
    *alive_ = false;
    if (options_.log != nullptr) options_.log->close();
  }

  ScenarioOutcome run() {
    ScenarioOutcome out;
    out.violation = judge();
    out.trace_hash = world_.trace_hash();
    out.events = world_.events_run();
    out.virtual_time = world_.now().since_start;
    out.committed = workload_->counts().committed;
    out.failed = workload_->counts().failed;
    out.unknown = workload_->counts().unknown;
    out.ranges = watch_->ranges();
    out.faults = nemesis_.done();
    for (const runtime::FaultPointInfo& info : runtime::fault_point_infos()) {
      if (points_.fired(info.point) > 0)
        out.faults[std::string(info.name)] = points_.fired(info.point);
    }
    out.last_lines.assign(world_.recent_lines().begin(), world_.recent_lines().end());
    if (!out.violation.empty()) {
      SimCluster& last = restoration_ ? restoration_->cluster() : cluster_;
      for (std::string& line : last.describe()) out.last_lines.push_back(std::move(line));
    }
    return out;
  }

 private:
  void draw_points();
  void phase(std::string what);
  std::string judge();
  std::string break_and_heal();
  std::string set_wrong_time();
  std::string final_check();
  std::string judge_liveness();
  std::string judge_silence();
  std::string judge_online_builds();
  std::string lose_and_restore();
  void look();
  void serve();
  const std::string& violation() const {
    return violation_.empty() ? watch_->violation() : violation_;
  }
  // Until `done`, or a violation, or the limit.
  bool run_until(const std::function<bool()>& done, runtime::Duration limit) {
    return world_.run_until([&] { return !violation().empty() || done(); }, limit);
  }
  // For what costs too much to be looked for after every event. Empty, or what is still missing.
  std::string await(std::string (*missing)(SimCluster&), runtime::Duration limit) {
    const runtime::Instant end = world_.now() + limit;
    for (;; run_until([] { return false; }, ms(250))) {
      std::string now = missing(cluster_);
      if (now.empty() || world_.now() >= end || !violation().empty()) return now;
    }
  }
  template <class T>
  static Task<void> keep_result(Task<T> task, std::optional<T>* out) {
    T done = co_await task;
    out->emplace(std::move(done));
  }

  const ScenarioOptions& options_;
  SimWorld world_;
  runtime::SimFaultPoints points_;
  Random random_;
  std::unique_ptr<Workload> workload_;
  // It is one of these two.
  KvWorkload* const kv_ = dynamic_cast<KvWorkload*>(workload_.get());
  check::SqlWorkload* const sql_ = dynamic_cast<check::SqlWorkload*>(workload_.get());
  SqlBackup* const backups_ = dynamic_cast<SqlBackup*>(sql_);
  SqlLiveness* const liveness_ = dynamic_cast<SqlLiveness*>(sql_);
  std::optional<Bucket> bucket_;  // with backups
  SimCluster cluster_;
  std::unique_ptr<runtime::SimNodeEnv> outside_;  // of clients that are no part of a node
  std::unique_ptr<runtime::TaskScope> clients_;
  const Nemesis::Profile profile_;
  Nemesis nemesis_;
  std::optional<Watch> watch_;
  bool in_disaster_ = false;  // which breaks what the watch remembers; for good, if it is fatal
  std::optional<Restoration> restoration_;
  std::optional<Upgrader> upgrader_;
  SignalWatch signals_{cluster_};
  std::string violation_;  // that the upgrader or the signals have found
  std::unique_ptr<ReplicaSampler> sampler_;
  std::vector<uint64_t> served_;  // by node: the life that has sessions
  bool serving_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// They fire from the beginning, while the cluster forms and nothing else breaks, until all heals.
void Scenario::draw_points() {
  points_.draw();
  if (workload_->name() == "sql-bulk") points_.set_chance(runtime::FaultPoint::kSmallBatches, 0.7);
  if (workload_->name() == "rare-writes") points_.set_chance(runtime::FaultPoint::kEagerPromise, 1);
  if (workload_->name() == "sql-memory")
    points_.set_chance(runtime::FaultPoint::kMemoryPressure, 0.3);
  for (const runtime::FaultPointInfo& info : runtime::fault_point_infos()) {
    if (options_.plan != nullptr && !options_.filter.allows(info.name))
      points_.set_chance(info.point, 0);
    if (points_.chance(info.point) > 0)
      world_.line(fmt::format("{}: {:.4f}", info.name, points_.chance(info.point)));
  }
  world_.set_fault_points(&points_);
}

void Scenario::look() {
  if (!in_disaster_) watch_->look();
  if (upgrader_ && violation_.empty()) violation_ = upgrader_->look();
  if (sql_ != nullptr && violation_.empty()) violation_ = signals_.look();
  watch_->look_for_damage(nemesis_.rotten());
  if (const auto rotten = nemesis_.rotten_checkpoint(); rotten && !in_disaster_)
    watch_->look_at_old_versions(*rotten);
  if (sampler_ != nullptr) sampler_->look();
  world_.after(kLookEvery, [this, alive = alive_] {
    if (*alive) look();
  });
}

void Scenario::phase(std::string what) {
  if (options_.log != nullptr)
    options_.log->mark({.kind = EventLog::MarkKind::kPhase, .text = std::move(what)});
}

// Every node that serves has its sessions.
void Scenario::serve() {
  if (clients_ != nullptr) {
    const size_t sessions = (sql_->name() == check::SqlSlices::kName ? 12 : 3) + random_.below(6);
    for (size_t s = 0; s < sessions; ++s) {
      const uint64_t seed = random_.next();
      if (s < options_.sessions_max) clients_->spawn(sql_->session(seed));
    }
    return;
  }
  for (size_t i = 0; serving_ && i < cluster_.size(); ++i) {
    if (cluster_.node(i) == nullptr || served_[i] == cluster_.incarnation(i)) continue;
    served_[i] = cluster_.incarnation(i);
    const size_t sessions = 1 + random_.below(3);
    for (size_t s = 0; s < sessions; ++s) {
      const uint64_t seed = random_.next();
      if (s < options_.sessions_max) cluster_.spawn(i, kv_->session(cluster_.node(i), seed));
    }
  }
  world_.after(ms(50), [this, alive = alive_] {
    if (*alive) serve();
  });
}

std::string Scenario::judge() {
  look();
  std::string wrong = cluster_.form(kFormLimit);
  if (!wrong.empty()) return "the cluster does not form: " + wrong;
  std::optional<Status> prepared;
  if (clients_ != nullptr)
    clients_->spawn(keep_result(sql_->setup(), &prepared));
  else
    cluster_.spawn(0, keep_result(kv_->setup(cluster_.node(0)), &prepared));
  if (!run_until([&] { return prepared.has_value(); }, kFormLimit)) return "the set-up hangs";
  if (prepared && !prepared->ok()) return "the set-up fails: " + prepared->to_string();
  Timestamp prepared_by;
  for (size_t i = 0; i < cluster_.size(); ++i) {
    if (cluster_.node(i) != nullptr) prepared_by.forward(cluster_.node(i)->clock().peek());
  }
  if (kv_ != nullptr) kv_->begin_history(prepared_by);
  phase("the cluster has formed");
  nemesis_.spread();
  run_until([] { return false; }, ms(2'000));
  wrong = break_and_heal();
  if (options_.record != nullptr) return {};
  if (wrong.empty() && violation().empty() && !in_disaster_) wrong = final_check();
  if (wrong.empty() && violation().empty() && bucket_) wrong = lose_and_restore();
  return violation().empty() ? wrong : violation();
}

std::string Scenario::break_and_heal() {
  phase("clients and faults begin");
  serving_ = true;
  serve();
  nemesis_.start();
  if (bucket_) bucket_->start();
  if (upgrader_) upgrader_->start();
  // The frozen faults come afterwards, and only need a cluster that has some history.
  const runtime::Duration faults =
      liveness_ != nullptr ? ms(random_.below(6'000)) : ms(8'000 + random_.below(22'000));
  run_until([] { return false; }, std::min(faults, options_.until));
  if (nemesis_.in_sequence() && faults < options_.until) {
    run_until([&] { return !nemesis_.in_sequence(); },
              std::min<runtime::Duration>(kSequenceLimit, options_.until - faults));
  }
  if (options_.record != nullptr) return {};
  if (auto* inserts = dynamic_cast<Inserts*>(kv_); inserts != nullptr && violation().empty()) {
    phase("nodes are lost for good");
    in_disaster_ = true;
    points_.stop();
    Disaster disaster(cluster_, *inserts, random_.fork("disaster"));
    const std::string wrong = disaster.run(nemesis_);
    if (!wrong.empty() || disaster.is_fatal() || !violation().empty()) return wrong;
    watch_.emplace(cluster_);
    in_disaster_ = false;
  }
  phase("everything heals");
  if (bucket_) {
    backups_->keep_remains();
    bucket_->heal();
  }
  nemesis_.heal();
  points_.stop();
  if (upgrader_) {
    upgrader_->finish();
    if (!run_until([&] { return upgrader_->done(); }, kHealLimit))
      return "the healed cluster does not finalize its version";
  }
  // The healed cluster must serve again, not only end what it had.
  const uint64_t before = workload_->counts().committed;
  run_until([] { return false; }, ms(1'000 + random_.below(4'000)));
  std::string missing = "?";
  const bool healthy = run_until(
      [&] {
        missing = cluster_.up(0) ? cluster_.unhealthy() : "n1 is down";
        // Sessions and upkeep go on, so replicas are rarely level: that comes later.
        return missing.empty() || missing.starts_with("replicas of");
      },
      kHealLimit);
  if (!healthy) return "the healed cluster stays unhealthy: " + missing;
  // Damage that nobody has read is found, and its replica replaced, before anything is judged.
  if (const std::optional<size_t> rotten = nemesis_.rotten_checkpoint()) {
    const bool sound = run_until(
        [&] {
          node::KvNode* node = cluster_.node(*rotten);
          if (node == nullptr || node->store().scrubs() == 0) return false;
          // Also if its rows are sound by now, the node will stop to give such a replica up.
          if (!node->store().kept_damaged().empty()) return false;
          missing = cluster_.unhealthy();
          return missing.empty() || missing.starts_with("replicas of");
        },
        kHealLimit);
    if (!sound) return "damaged rows were not repaired: " + missing;
  }
  if (!run_until([&] { return workload_->counts().committed > before; }, kHealLimit))
    return "the healed cluster commits nothing";
  if (std::string stuck = judge_liveness(); !stuck.empty()) return stuck;
  if (std::string wrong = set_wrong_time(); !wrong.empty()) return wrong;
  phase("the healed cluster serves again; clients stop");
  workload_->stop();
  serving_ = false;
  if (!run_until([&] { return workload_->sessions() == 0; }, kHealLimit))
    return fmt::format("{} sessions hang", workload_->sessions());
  // Not earlier: where a seed makes appends tiny, a learner is slower than the clients.
  if (const std::string stays = await(still_leaving, kMovesLimit); !stays.empty())
    return "a decommission does not end: " + stays;
  return {};
}

std::string Scenario::set_wrong_time() {
  Random own = Random(random_).fork(WrongTime::kKind);
  const bool drawn = own.chance(0.2) || options_.often == WrongTime::kKind;
  if (!drawn || !WrongTime::suits(workload_->name()) || !violation().empty()) return {};
  if (options_.plan != nullptr && !options_.filter.allows(WrongTime::kKind)) return {};
  phase("wall clocks are wrong for a while");
  return WrongTime(cluster_, own).run();
}

std::string Scenario::final_check() {
  node::KvNode* node = cluster_.any();
  if (node == nullptr) return "no node serves in the end";
  std::optional<Result<std::string>> judged;
  phase("the final state is read and judged");
  size_t host = 0;
  while (cluster_.node(host) != node) ++host;
  if (clients_ != nullptr)
    clients_->spawn(keep_result(sql_->check(), &judged));
  else
    cluster_.spawn(host, keep_result(kv_->check(node), &judged));
  if (!run_until([&] { return judged.has_value(); }, kCheckLimit)) return "the check hangs";
  if (!judged) return {};
  if (!judged->ok()) return "could not read the final state: " + judged->status().to_string();
  if (!(*judged)->empty()) return **judged;
  std::string missing;
  if (!run_until([&] { return (missing = cluster_.unhealthy()).empty(); }, kHealLimit))
    return "the idle cluster stays unhealthy: " + missing;
  if (missing = await(unbalanced, kMovesLimit); !missing.empty())
    return "the idle cluster does not come to rest: " + missing;
  if (missing = crowded_range(cluster_); !missing.empty()) return "at rest, " + missing;
  if (missing = unmet_policy(cluster_); !missing.empty()) return "at rest, " + missing;
  if (missing = judge_online_builds(); !missing.empty()) return missing;
  if (missing = await(left_behind, kHealLimit); !missing.empty())
    return "in the idle cluster " + missing;
  if (missing = await(unsettled_borders, kHealLimit); !missing.empty())
    return "in the idle cluster " + missing;
  if (missing = judge_silence(); !missing.empty()) return "after the repair, " + missing;
  if (!run_until([&] { return cluster_.unhealthy().empty(); }, kHealLimit))
    return "the idle cluster stays unhealthy: " + cluster_.unhealthy();
  return judge_agreement(cluster_);
}

std::string Scenario::judge_liveness() {
  if (liveness_ == nullptr) return {};
  phase("sets of faults are frozen");
  LivenessCheck check(cluster_, *liveness_, random_.fork("frozen faults"),
                      [this](runtime::Duration d) { return !run_until([] { return false; }, d); });
  return check.run(*clients_);
}

std::string Scenario::judge_silence() {
  if (sql_ == nullptr) return {};
  if (std::string raised = await(raised_signal, kHealLimit); !raised.empty()) return raised;
  const uint64_t before = counted_faults(cluster_);
  run_until([] { return false; }, ms(2'000));
  return counted_faults(cluster_) <= before ? "" : "a counter of faults still rises";
}

// The limit leaves room for this seed's slow disks and links, and for its moves of leases.
// sim/online_index_test.cc holds a quiet cluster to 100 ms.
std::string Scenario::judge_online_builds() {
  constexpr auto kLongestWait = std::chrono::seconds(2);
  if (workload_->name() != "sql-schema" && workload_->name() != "sql-migrate") return {};
  phase("indexes are built beside writers");
  const std::vector<std::string> all = sql_addresses(cluster_);
  std::vector<std::string> serving;
  for (size_t i = 0; i < all.size(); ++i)
    if (cluster_.node(i) != nullptr && !cluster_.is_witness(i)) serving.push_back(all[i]);
  std::optional<Result<std::string>> wrong;
  clients_->spawn(keep_result(
      check::index_beside_writers(&outside_->env(), std::move(serving), kLongestWait), &wrong));
  if (!run_until([&] { return wrong.has_value(); }, kCheckLimit)) return "an index build hangs";
  if (!wrong) return {};
  return wrong->ok() ? **wrong : "could not build indexes: " + wrong->status().to_string();
}

std::string Scenario::lose_and_restore() {
  phase("the cluster is lost, and a new one restores a backup");
  in_disaster_ = true;
  for (size_t i = 0; i < cluster_.size(); ++i) cluster_.wipe(i);
  SimCluster::Options next = draw_cluster(random_, *workload_, options_);
  restoration_.emplace(world_, std::move(next), *backups_, *bucket_, points_,
                       random_.fork("restoration"));
  return restoration_->run(options_.log);
}

}  // namespace

ScenarioOutcome run_scenario(const ScenarioOptions& options) {
  Scenario scenario(options);
  return scenario.run();
}

}  // namespace quorate::sim
