// The continuous backup on bad days. Each noted moment must be in the bucket as it was.
#include "backup/restore/restore_source.h"
#include "sim/testing/backup_fixture.h"

namespace quorate::sim {
namespace {

class ContinuousBackup : public BackupFixture {
 protected:
  void follow(const std::string& with = ", period = '1s'") {
    job = run("BACKUP INTO 's3://bucket/b' WITH (continuous" + with + ")", 0, 0);
  }
  Timestamp now() { return Timestamp::from_micros(kv().txn().now().micros() + 1).prev(); }
  double age() { return std::stod(of_job(job, "extract(epoch FROM recovery_point_age)")); }

  // One change a second.
  void work(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      run("DELETE FROM t WHERE id = (SELECT min(id) FROM t); INSERT INTO t (v) VALUES ('new');"
          "UPDATE t SET v = v || '+' WHERE id = 299; INSERT INTO woven SELECT max(id) FROM t");
      const Timestamp moment = now();
      pass(1);
      noted[moment] = stored(backup::saved_tables(), moment);
    }
  }
  bool has_all_moments() {
    pass(2);
    return std::ranges::all_of(noted, [this](const auto& moment) {
      return saved(backup::saved_tables(), moment.first) == moment.second;
    });
  }

  static std::string restoring(Timestamp moment, const std::string& schema) {
    return fmt::format("RESTORE TABLE t FROM 's3://bucket/b' AS OF SYSTEM TIME '{}' INTO SCHEMA {}",
                       backup::image_time_text(moment), schema);
  }
  int64_t saved_sequence(Timestamp moment = Timestamp::max()) {
    sql::SequenceState state;
    EXPECT_TRUE(decode(saved(backup::saved_sequences(), moment).rbegin()->second, state).ok());
    return state.last_value;
  }

  // Each of these is true unless its planted bug is in.
  bool sequence_is_ahead_of_a_late_row(int step, const std::string& afterwards) {
    run(fmt::format(
        "CREATE TABLE late (id int GENERATED ALWAYS AS IDENTITY (INCREMENT {} START {}) "
        "PRIMARY KEY) WITH (interleave = 'w')",
        step, 7000 * step));
    const size_t rows = tables().size();
    const auto writer = connect(kStays);
    EXPECT_EQ(ask(*writer, "BEGIN; SELECT count(*) FROM late"), "0");
    const Timestamp moment = now();
    world->run_for(std::chrono::milliseconds(200));  // a longer block would commit at the present
    EXPECT_EQ(ask(*writer, "INSERT INTO late VALUES (DEFAULT), (DEFAULT); COMMIT"), "");
    run(afterwards);
    pass(3);
    EXPECT_EQ(saved(backup::saved_tables(), moment).size(), rows + 2) << "they commit in the past";
    return saved_sequence(moment) * step > 7000;
  }
  bool pause_leaves_no_gap() {
    follow();
    const auto holder = connect(kStays);
    EXPECT_EQ(ask(*holder, "BEGIN; SELECT count(*) FROM woven"), "100");
    work(4);
    run("PAUSE JOB " + job);
    ask(*holder, "COMMIT");
    work(2);
    pass(70);
    EXPECT_GT(age(), 70);
    expect_error(restoring(now(), "s"), "the backup reaches only to");
    run("RESUME JOB " + job);
    work(4);
    return kinds() == "full continuous" && has_all_moments();
  }
  bool slow_image_is_whole() {
    follow(", period = '1s', rate = 4000");
    for (int i = 0; i < 20; ++i) {
      work(1);
      EXPECT_LT(age(), 3);
    }
    EXPECT_THAT(kinds(), testing::StartsWith("full incremental"));
    return !ask(*connect(kStays), "CHECK BACKUP 's3://bucket/b'").starts_with("error ");
  }
  bool reported_point_is_in_a_full_bucket() {
    run("ANALYZE");  // so that no log comes before the manifest
    follow();
    pass(3);
    s3->faults.full = true;
    pass(65);
    return run("SHOW BACKUPS", 4) == run("SHOW BACKUPS IN 's3://bucket/b'", 4);
  }

  std::string job;
  std::map<Timestamp, SavedRows> noted;
};

TEST_F(ContinuousBackup, keeps_up_rests_when_idle_and_keeps_all_after_a_cancel) {
  begin();
  follow("");
  EXPECT_EQ(of_job(job, "command || ' ' || state"), "CONTINUOUS BACKUP running");
  for (int i = 0; i < 20; ++i) {
    work(1);
    EXPECT_LT(age(), 8);
    EXPECT_THAT(metric("backup_recovery_point_age_seconds", 0),
                testing::AllOf(testing::Gt(0u), testing::Le(8u)));
  }
  expect_error("BACKUP INTO 's3://bucket/b'", "55006");
  run("ANALYZE");
  pass(30);
  const auto before = names("");
  pass(120);
  EXPECT_EQ(std::ranges::count_if(names(""), [&](auto& name) { return !before.contains(name); }),
            2);
  EXPECT_GT(age(), 5);
  run(restoring(now(), "just_now"));
  EXPECT_EQ(run("SELECT sum(id) FROM just_now.t"), run("SELECT sum(id) FROM t"));
  expect_error(restoring(now().add_micros(60'000'000), "s"), "the backup reaches only to");

  run("CANCEL JOB " + job);
  EXPECT_EQ(end_of(job), "canceled");
  EXPECT_EQ(run("SHOW BACKUPS", 2), "full continuous");
  pass(6);
  EXPECT_EQ(back_up(), "incremental");
  EXPECT_TRUE(has_all_moments());
  expect_nothing_left_over();
}

TEST_F(ContinuousBackup, a_cancel_saves_the_last_changes_if_it_can_and_the_next_backup_waits) {
  begin();
  follow(", period = '1h'");
  work(2);
  run("CANCEL JOB " + job);
  follow();
  EXPECT_TRUE(has_all_moments());
  s3->faults.outage = true;
  run("CANCEL JOB " + job);
  expect_error("BACKUP INTO 's3://bucket/b'", "55006");
  EXPECT_EQ(end_of(job), "canceled");
}

TEST_F(ContinuousBackup, has_each_moment_amid_schema_changes_and_loads) {
  begin();
  run("ALTER SYSTEM SET quorate.history = '1h'");
  follow();
  std::vector<Timestamp> moments;
  for (const char* change :
       {"CREATE UNIQUE INDEX CONCURRENTLY ON t (v)",
        "ALTER TABLE t ALTER id TYPE bigint USING id + 0",
        "CREATE TABLE u AS TABLE t; TRUNCATE t; INSERT INTO t TABLE u", "DROP INDEX t_v_idx",
        "INSERT INTO woven SELECT generate_series(101, 3500)", "DROP TABLE t, woven"}) {
    const Timestamp from = now();
    run(change);
    for (int i = 0; i < 6; ++i)
      moments.push_back(from.add_micros((now().micros() - from.micros()) * i / 6));
  }
  pass(3);
  for (const Timestamp moment : moments) {
    for (const KeySpan& span : {backup::saved_tables(), sql::catalog_store::descriptors_span()})
      EXPECT_TRUE(saved(span, moment) == stored(span, moment));
  }
  const std::string sum = run("SELECT sum(id) FROM u");
  run("ALTER SYSTEM RESET quorate.history");
  for (int i = 0; i < 30 && tables().size() > 300; ++i) pass(10);
  EXPECT_EQ(tables().size(), 300u) << "what was dropped is cleared";
  for (size_t i = 0; i < 24; ++i) {
    run(restoring(moments[i], fmt::format("s{}", i)));
    EXPECT_EQ(run(fmt::format("SELECT sum(id) FROM s{}.t", i)), sum) << i;
  }
  EXPECT_EQ(run("SELECT count(*) FROM quorate.verify()"), "0");
  EXPECT_EQ(kinds(), "full continuous");
}

TEST_F(ContinuousBackup, an_open_transaction_holds_it_up_little_and_appears_near_its_commit) {
  begin();
  run("CREATE TABLE big (id int PRIMARY KEY, v text)");
  follow();
  const auto writer = connect(kStays);
  EXPECT_EQ(
      ask(*writer,
          "BEGIN; INSERT INTO big SELECT g, repeat('x', 500) FROM generate_series(1, 4000) g"),
      "");
  work(8);
  EXPECT_LT(age(), 4);
  pass(3);
  EXPECT_EQ(ask(*writer, "COMMIT"), "");
  EXPECT_TRUE(has_all_moments());
  pass(30);
  EXPECT_TRUE(saved() == tables());
}

TEST_F(ContinuousBackup, slow_commits_end_beside_it) {
  begin();
  follow();
  const auto block = connect(1);
  ask(*block, "BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO woven SELECT max(id) FROM t");
  run("DELETE FROM t WHERE id = 300");
  runtime::SimLinkFaults slow;
  slow.delay_min = slow.delay_max = std::chrono::milliseconds(150);
  for (const size_t host : {0, 1}) {
    world->network().set_link(cluster->host(host), cluster->host(kStays), slow);
    world->network().set_link(cluster->host(kStays), cluster->host(host), slow);
  }
  pass(5);
  EXPECT_EQ(ask(*block, "COMMIT"), "");
  for (const char* change :
       {"INSERT INTO t SELECT g, repeat('x', 300) FROM generate_series(301, 4000) g",
        "UPDATE t SET v = v || '+'", "CREATE INDEX ON t (v)",
        "ALTER TABLE t ALTER id TYPE bigint USING id + 0"})
    run(std::string("BEGIN; ") + change + "; SELECT pg_sleep(3); COMMIT");
  run(restoring(now(), "s"));
  EXPECT_EQ(run("SELECT count(*) FROM s.t"), "3999");
}

TEST_F(ContinuousBackup, another_node_goes_on_with_the_logs_and_the_image) {
  image_interval = std::chrono::seconds(5);
  begin();
  follow(", period = '1s', rate = 4000");
  work(4);
  EXPECT_EQ(of_job(job, "phase"), "copying rows");
  cluster->kill(0, runtime::SimCrash::kProcess);
  pass(8);
  work(25);
  EXPECT_EQ(of_job(job, "resumed"), "1");
  EXPECT_THAT(kinds(), testing::MatchesRegex("full( incremental)+ continuous"));
  EXPECT_TRUE(has_all_moments());
}

TEST_F(ContinuousBackup, waits_out_an_absent_and_a_full_bucket_beyond_all_patience) {
  begin();
  follow();
  for (bool* fault : {&s3->faults.outage, &s3->faults.full}) {
    *fault = true;
    work(3);
    pass(150);
    EXPECT_EQ(of_job(job, "state || (error IS NOT NULL)"), "runningtrue");
    *fault = false;
    work(14);
    EXPECT_EQ(of_job(job, "error"), "");
  }
  EXPECT_EQ(kinds(), "full continuous");
  EXPECT_TRUE(has_all_moments());
}

TEST_F(ContinuousBackup, lost_history_and_a_recovery_each_leave_a_listed_gap) {
  begin();
  run("ALTER SYSTEM SET quorate.max_protection = '1min'");
  follow();
  work(2);
  pass(1);
  run("PAUSE JOB " + job);
  pass(1);
  run("DELETE FROM woven");
  const Timestamp lost = now();
  pass(110);
  run("RESUME JOB " + job);
  pass(4);
  work(3);
  EXPECT_EQ(kinds(), "full continuous incremental continuous");
  expect_error(restoring(lost, "s"), "lies in a gap");
  pass(2);
  ASSERT_TRUE(cluster->run(kStays, range::mark_recovery(&kv().system(), now())).ok());
  run("DELETE FROM woven");
  pass(5);
  work(3);
  EXPECT_EQ(kinds(), "full continuous incremental continuous full continuous");
  EXPECT_EQ(metric("backup_failures_total", 0), 2u);
  EXPECT_TRUE(has_all_moments());
}

TEST_F(ContinuousBackup, retention_bounds_the_bucket) {
  image_interval = std::chrono::seconds(5);
  incrementals_max = 1;
  begin();
  follow(", period = '1s', retention = '10s'");
  work(5);
  const auto old = names("/data/");
  const Timestamp expired = now();
  work(35);
  noted.clear();
  work(6);
  EXPECT_TRUE(has_all_moments());
  for (const std::string& name : old) EXPECT_FALSE(s3->objects.contains(name)) << name;
  EXPECT_LE(names("/manifest/").size(), 11u);
  expect_error(restoring(expired, "s"), "the oldest is of");
  run("CHECK BACKUP 's3://bucket/b'");
}

TEST_F(ContinuousBackup, an_image_follows_a_damaged_log) {
  begin();
  follow();
  const auto sound = names("/data/");
  run("DELETE FROM woven");
  ASSERT_TRUE(world->run_until([&] { return names("/data/") != sound; }, kPatience));
  for (const std::string& name : names("/data/"))
    if (!sound.contains(name)) s3->objects[name][0] ^= 1;
  work(10);
  noted.clear();
  work(3);
  EXPECT_EQ(kinds(), "full incremental continuous");
  EXPECT_TRUE(has_all_moments());
  expect_error("CHECK BACKUP 's3://bucket/b'", "changes after");
}

TEST_F(ContinuousBackup, a_copy_of_the_cluster_leaves_the_folder_to_the_winner) {
  begin();
  follow();
  work(3);
  const std::string folder = own_folder();
  const auto copy = restart_all();
  work(14);  // the copy's next number is free again
  pass(5);
  const auto won = names(folder);
  restart_all(copy);
  EXPECT_EQ(end_of(job), "failed");
  EXPECT_THAT(of_job(job, "error"), testing::HasSubstr("a copy of this cluster"));
  follow();
  EXPECT_NE(own_folder(), folder);
  EXPECT_EQ(names(folder), won);
}

TEST_F(ContinuousBackup, a_sequence_is_ahead_and_comes_to_its_true_value) {
  begin();
  follow();
  EXPECT_TRUE(sequence_is_ahead_of_a_late_row(-1, "DROP TABLE late"));
  EXPECT_TRUE(sequence_is_ahead_of_a_late_row(1, "SELECT setval('late_id_seq', 3)"));
  EXPECT_EQ(saved_sequence(), 3);
}

TEST_F(ContinuousBackup, a_pause_outlasts_the_history) {
  begin();
  EXPECT_TRUE(pause_leaves_no_gap());
}

TEST_F(ContinuousBackup, a_slow_image_does_not_hold_up_the_logs) {
  image_interval = std::chrono::seconds(5);
  begin();
  EXPECT_TRUE(slow_image_is_whole());
  EXPECT_TRUE(has_all_moments());
}

TEST_F(ContinuousBackup, reports_only_what_is_written) {
  begin();
  EXPECT_TRUE(reported_point_is_in_a_full_bucket());
}

#ifdef QUORATE_PLANTED_BUGS
TEST_F(ContinuousBackup, planted_log_sequences_behind) {
  begin(PlantedBugs::only("log_sequences_behind"));
  follow();
  EXPECT_FALSE(sequence_is_ahead_of_a_late_row(1, "SELECT 1"));
}

TEST_F(ContinuousBackup, planted_protection_ahead_of_log) {
  begin(PlantedBugs::only("protection_ahead_of_log"));
  EXPECT_FALSE(pause_leaves_no_gap());
}

TEST_F(ContinuousBackup, planted_running_layer_removed) {
  image_interval = std::chrono::seconds(5);
  begin(PlantedBugs::only("running_layer_removed"));
  EXPECT_FALSE(slow_image_is_whole());
}

TEST_F(ContinuousBackup, planted_point_before_manifest) {
  begin(PlantedBugs::only("point_before_manifest"));
  EXPECT_FALSE(reported_point_is_in_a_full_bucket());
}
#endif

}  // namespace
}  // namespace quorate::sim
