// What an operator is told: each kind of fault shows in a metric in time, and no longer after its
// repair. The watch has the times, and fails a test as it would fail a seed.
#include "sim/checkers/signals.h"

#include <gmock/gmock.h>

#include <fstream>
#include <sstream>

#include "base/testing/source_path.h"
#include "node/http.h"
#include "sim/fault_filter.h"
#include "sim/testing/backup_fixture.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;
using runtime::SimCrash;

class Signals : public BackupFixture {
 protected:
  void start(size_t nodes = 3, PlantedBugs planted = {}, bool relays = true) {
    SimCluster::Options options;
    options.nodes = nodes;
    options.node.relays = relays;
    options.node.planted = planted;
    options.make_node = adjusted_sql_nodes([](node::NodeOptions& o) { o.catalog = {}; });
    form(1, options);
    watch.emplace(*cluster);
    expect_silence();
  }

  // Empty, or the violation.
  std::string watch_for(runtime::Duration time) {
    std::string wrong;
    for (const runtime::Instant end = world->now() + time; wrong.empty() && world->now() < end;) {
      world->run_for(50ms);
      wrong = watch->look();
    }
    return wrong;
  }
  void expect_shown(std::string_view fault, runtime::Duration time = 6s) {
    const auto times = [&] {
      return watch->shown().contains(fault) ? watch->shown().at(fault) : 0;
    };
    const uint64_t before = times();
    EXPECT_EQ(watch_for(time), "");
    EXPECT_GT(times(), before) << fault;
  }
  void expect_silence() {
    EXPECT_EQ(watch_for(4s), "");
    for (int i = 0; i < 10 && !raised_signal(*cluster).empty(); ++i) EXPECT_EQ(watch_for(1s), "");
    EXPECT_EQ(raised_signal(*cluster), "");
    const uint64_t before = counted_faults(*cluster);
    EXPECT_EQ(watch_for(2s), "");
    EXPECT_EQ(counted_faults(*cluster), before);
  }
  runtime::SimNetwork& network() { return world->network(); }

  static constexpr std::string_view kAbsent = "a peer is down, paused or cut off";
  std::optional<SignalWatch> watch;
};

TEST_F(Signals, of_links) {
  start();
  network().cut("n1", "n2");
  expect_shown(kAbsent);
  EXPECT_EQ(metric("nodes_live", 1), 3u) << "gossip goes around the cut";
  EXPECT_EQ(metric("peers_silent", 2), 0u);
  network().heal_all();
  expect_silence();

  network().set_link("n1", "n2", {.delay_min = 40ms, .delay_max = 41ms});
  expect_shown("a link is slow");
  EXPECT_NEAR(metric("peer_round_trip_microseconds", 0), 41'000, 2'000);
  EXPECT_EQ(metric("clock_offset_microseconds", 0), 0u) << "a slow link is no wrong clock";
  network().reset_links();
  network().defaults().loss = 0.15;
  expect_shown("a link loses messages", 8s);
  network().defaults().loss = 0;
  expect_silence();
}

TEST_F(Signals, of_nodes) {
  start();
  cluster->env(0).executor().pause_for(2s);
  expect_shown("it was paused", 4s);
  cluster->machine(1).disk().fail_next_syncs(1);
  expect_silence();
  EXPECT_LT(metric("uptime_seconds", 1), metric("uptime_seconds", 2) - 5);

  cluster->kill(0, SimCrash::kPower);
  expect_shown(kAbsent);
  cluster->kill(1, SimCrash::kPower);
  expect_shown("most replicas of a range are down");
  // No node that runs has ever heard of the first one in this life.
  cluster->kill(2, SimCrash::kPower);
  cluster->start(1);
  cluster->start(2);
  EXPECT_EQ(watch_for(8s), "");
  EXPECT_EQ(metric("nodes"), 3u);
  EXPECT_EQ(metric("nodes_live"), 2u);
  cluster->start(0);
  expect_silence();
}

TEST_F(Signals, of_disks) {
  start();
  runtime::SimDiskFaults& faults = cluster->machine(0).disk().faults();
  faults.slow_sync_chance = 0.5;
  faults.slow_sync_max = 500ms;
  expect_shown("its disk is slow");
  faults = {};
  storage::MapCheckpointDisk& checkpoint = cluster->checkpoint(1);
  checkpoint.fail_next_write = resource_exhausted("no space", sqlstate::kDiskFull);
  EXPECT_FALSE(cluster->run(1, cluster->node(1)->store().engine().checkpoint_now()).ok());
  EXPECT_EQ(metric("checkpoint_failures_total", 1), 1u);
  checkpoint.capacity = checkpoint.synced->bytes + (1 << 20);
  expect_shown("its disk is nearly full", 3s);
  checkpoint.capacity = storage::MapCheckpointDisk::kUsualCapacity;
  expect_silence();
}

TEST_F(Signals, of_clocks) {
  start();
  cluster->machine(1).clock().set_offset(-200'000);
  expect_shown("its clock is 50 ms off");
  EXPECT_NEAR(metric("clock_offset_microseconds", 1), 200'000, 2'000);
  EXPECT_EQ(metric("clock_offset_microseconds", 0), 0u);
  cluster->machine(1).clock().set_offset(0);
  expect_silence();
}

TEST_F(Signals, a_lost_table_is_counted_and_its_drop_frees_the_backups) {
  start(4);
  s3.emplace(*world);
  run("CREATE TABLE t (id int PRIMARY KEY)");
  run("CREATE TABLESPACE one LOCATION '' WITH (replicas = 1)");
  run("CREATE TABLE cache (id int PRIMARY KEY) TABLESPACE one; INSERT INTO cache VALUES (1)");
  const std::string of_cache = " FROM quorate.ranges WHERE range_id = quorate.range_of('cache', 1)";
  for (int i = 0; i < 30 && run("SELECT cardinality(replicas)" + of_cache) != "1"; ++i) pass(1);
  pass(5);  // the allocator's own range may move now, which would cancel a move by hand
  const std::string victim = std::to_string(cluster->node(3)->id().value);
  run("SELECT quorate.move_replica(range_id, replicas[1], " + victim + ")" + of_cache +
      " AND replicas[1] <> " + victim);
  const std::string job = run("BACKUP INTO 's3://bucket/b' WITH (continuous, period = '1s')");
  run("INSERT INTO t VALUES (1)");  // without a log, the first image would stand for the gap
  pass(3);
  const auto lost = [this] {
    return metric("ranges_without_quorum", 0) + metric("ranges_without_quorum", 1) +
           metric("ranges_without_quorum", 2);
  };
  cluster->kill(3, SimCrash::kProcess);
  pass(12);
  EXPECT_EQ(lost(), 1u);

  const std::string before_drop = run("SELECT now()");
  run("DROP TABLE cache; INSERT INTO t VALUES (2)");
  for (int i = 0; i < 20 && of_job(job, "recovery_point_age < '5 s'") != "t"; ++i) pass(4);
  EXPECT_EQ(of_job(job, "recovery_point_age < '5 s'"), "t");
  expect_error("RESTORE TABLE t FROM 's3://bucket/b' AS OF SYSTEM TIME '" + before_drop +
                   "' INTO SCHEMA gap",
               "lies in a gap");

  // The rows that the last image has left out come back. The next one must not look for them there.
  run("CANCEL JOB " + job);
  cluster->start(3);
  pass(5);
  EXPECT_EQ(lost(), 0u);
  EXPECT_EQ(back_up(), "incremental");
  EXPECT_EQ(saved().size(), 2u);
  run("RESTORE TABLE t FROM 's3://bucket/b' INTO SCHEMA s");
  EXPECT_EQ(run("SELECT sum(id) FROM s.t"), "3");
}

TEST_F(Signals, a_stuck_destination_shows_beside_one_that_works) {
  start();
  s3.emplace(*world);
  const std::string stuck = run("BACKUP INTO 's3://bucket/a' WITH (continuous, period = '1s')");
  run("BACKUP INTO 's3://bucket/b' WITH (continuous, period = '1s')");
  run("PAUSE JOB " + stuck);
  pass(20);
  run("CREATE TABLE t AS SELECT 1");
  pass(7);
  const auto age = [this](const std::string& path) {
    const std::string folders = run("SHOW BACKUPS IN 's3://bucket/" + path + "'", 1);
    return metric("backup_destination_age_seconds{folder=\"" +
                  folders.substr(0, folders.find(' ')) + "\",continuous=\"true\"}");
  };
  EXPECT_THAT(node::prometheus_text(*kv().env().metrics), testing::Not(testing::HasSubstr("s3:")));
  EXPECT_GE(age("a"), 20u);
  EXPECT_THAT(age("b"), testing::AllOf(testing::Gt(0u), testing::Le(10u)));
  EXPECT_EQ(metric("backup_recovery_point_age_seconds"), age("a"));
  EXPECT_EQ(metric("jobs{state=\"paused\"}"), 1u);
  EXPECT_EQ(metric("jobs{state=\"running\"}"), 1u);
}

// Answers of the first host take 1.5 s, which was enough for the views to leave it out.
TEST_F(Signals, the_sessions_of_a_slow_node_are_shown_and_terminated) {
  start(3, {}, false);  // or the slow link would not be used
  run("SELECT quorate.transfer_lease(range_id, " + kv().id().to_string() + ") FROM quorate.ranges");
  const auto victim = connect(0), stays = connect(0), asker = connect(kStays);
  const std::string pid = ask(*victim, "SELECT pg_backend_pid()");
  const std::string other = ask(*stays, "SELECT pg_backend_pid()");
  const auto delay = [this](runtime::Duration time) {
    network().set_link(cluster->host(0), cluster->host(kStays),
                       {.delay_min = time, .delay_max = time});
  };
  delay(1500ms);
  const std::string count = "SELECT count(*) FROM pg_stat_activity WHERE pid = ";
  EXPECT_EQ(ask(*asker, count + pid), "1");
  EXPECT_EQ(ask(*asker, "SELECT pg_terminate_backend(" + pid + ", 20000)"), "t");
  EXPECT_EQ(ask(*asker, count + pid), "0");

  // The signal is lost, and the node's silence must not pass for the end of its session.
  world->at(world->now() + 2s, [this] {
    network().set_filter(
        [this](const std::string& from, const std::string& to, runtime::Channel channel, Bytes&) {
          return from != cluster->host(kStays) || to != cluster->host(0) ||
                 channel != runtime::Channel::kRpcRequest;
        });
  });
  EXPECT_EQ(ask(*asker, "SELECT pg_sleep(1), pg_terminate_backend(" + other + ", 3000)", 1), "f");
  // Gossip still arrives, so the node stays live.
  EXPECT_THAT(ask(*asker, count + other), testing::HasSubstr("is live, but does not answer"));
  EXPECT_THAT(ask(*connect(kStays), "SELECT count(*) FROM quorate.locks"),
              testing::HasSubstr("is live, but does not answer"));
}

TEST_F(Signals, a_database_stays_while_a_node_is_silent_but_not_for_ever) {
  start();
  run("CREATE DATABASE first");
  run("CREATE DATABASE second");
  for (const char* other : {"n2", "n3"}) {
    network().cut("n1", other);
    network().cut(other, "n1");
  }
  pass(8);
  expect_error("DROP DATABASE first", "may be in use on node");
  expect_error("ALTER DATABASE first RENAME TO third", "may be in use on node");
  run("DROP DATABASE first WITH (FORCE)");
  network().heal_all();
  cluster->kill(0, SimCrash::kProcess);
  pass(61);
  run("DROP DATABASE second");
}

TEST_F(Signals, a_schema_change_waits_only_a_few_seconds_for_a_dead_node) {
  start();
  run("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
  const auto holder = connect(0);
  EXPECT_EQ(ask(*holder, "BEGIN; SELECT id FROM t FOR UPDATE"), "1");
  EXPECT_EQ(run("SELECT count(*) FROM quorate.locks"), "1");
  cluster->kill(0, SimCrash::kPower);
  const runtime::Instant killed = world->now();
  run("ALTER TABLE t ADD v int");
  EXPECT_LT(world->now() - killed, 6s);
  pass(1);
  EXPECT_EQ(run("SELECT count(*) FROM quorate.locks"), "0");
}

TEST(SignalsPage, names_every_kind_of_fault) {
  std::ostringstream page;
  page << std::ifstream(std::string(source_directory()) + "/docs/dev/signals.md").rdbuf();
  for (const FaultKind& kind : fault_kinds()) {
    if (kind.name == "spread") break;  // the rest last for the whole run, or are fault points
    EXPECT_THAT(page.str(), testing::HasSubstr(fmt::format("`{}`", kind.name)));
  }
}

#ifdef QUORATE_PLANTED_BUGS
TEST_F(Signals, planted_cut_link_hidden) {
  start(3, PlantedBugs::only("cut_link_hidden"));
  network().cut("n1", "n2");
  EXPECT_THAT(watch_for(6s), testing::HasSubstr(kAbsent));
}
#endif

}  // namespace
}  // namespace quorate::sim
