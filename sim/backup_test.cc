// The backup job on bad days. What it leaves in the bucket is read without the cluster.
#include "sim/testing/backup_fixture.h"

namespace quorate::sim {
namespace {

class BackupJob : public BackupFixture {
 protected:
  static constexpr char kSlowly[] = "BACKUP INTO 's3://bucket/b' WITH (detached, rate = 4000)";

  // Each of these is true unless its planted bug is in.
  bool sequence_is_ahead_of_a_late_row(const std::string& afterwards) {
    run("CREATE TABLE late (id serial PRIMARY KEY) WITH (interleave = 'w')");
    run("SELECT setval('late_id_seq', 7000)");
    const size_t rows = tables().size();
    const auto writer = connect(kStays);
    const std::string job = run(kSlowly);
    // The image's time is 500 ms ahead. The block spans it, and is too short to commit at the present.
    world->run_for(std::chrono::milliseconds(300));
    EXPECT_EQ(ask(*writer, "BEGIN; SELECT count(*) FROM late"), "0");
    world->run_for(std::chrono::milliseconds(350));
    EXPECT_EQ(ask(*writer, "INSERT INTO late DEFAULT VALUES; COMMIT"), "");
    run(afterwards);
    EXPECT_EQ(end_of(job), "succeeded");
    EXPECT_EQ(saved().size(), rows + 1) << "the row must commit below the image's time";
    return std::ranges::any_of(saved(backup::saved_sequences()), [](const auto& sequence) {
      sql::SequenceState state;
      return decode(sequence.second, state).ok() && state.last_value > 7000;
    });
  }
  // Blocks from before the image's time write by definitions from after it, ahead of the scan.
  bool has_no_row_of_a_later_catalog(const std::string& level) {
    const std::string changes[] = {"DROP INDEX {}_a_idx",
                                   "ALTER TABLE {0} DROP CONSTRAINT {0}_a_check",
                                   "ALTER TABLE {} ALTER a DROP NOT NULL",
                                   "ALTER TABLE {} ADD b int DEFAULT 1",
                                   "ALTER TYPE {}_e ADD VALUE 'y'",
                                   "ALTER TABLE {} ALTER a TYPE bigint USING a + 0",
                                   "TRUNCATE {}"};
    std::vector<std::string> made;
    std::vector<std::unique_ptr<check::SqlClient>> writers;
    for (size_t i = 0; i < std::size(changes); ++i) {
      made.push_back(level.substr(0, 3) + std::to_string(i));
      run(
          fmt::format("CREATE TYPE {0}_e AS ENUM ('x'); CREATE TABLE {0} (a int NOT NULL CHECK (a "
                      "> 0), e {0}_e); CREATE INDEX ON {0} (a); CREATE TABLE {0}_log (a int)",
                      made[i]));
      writers.push_back(connect(i % 3));
    }
    const SavedRows before = tables();
    for (const auto& writer : writers)
      EXPECT_EQ(ask(*writer, "BEGIN ISOLATION LEVEL " + level + "; SELECT id FROM t WHERE id = 1"),
                "1");
    const std::string job = run("BACKUP INTO 's3://bucket/b' WITH (detached)");
    run("PAUSE JOB " + job);
    pass(2);
    for (size_t i = 0; i < writers.size(); ++i) {
      run(fmt::format(fmt::runtime(changes[i]), made[i]));
      ask(*writers[i],
          fmt::format("INSERT INTO {0}_log VALUES (1); INSERT INTO {0} VALUES (1); COMMIT",
                      made[i]));
      EXPECT_EQ(run("SELECT count(*) FROM " + made[i]), "1") << changes[i];
    }
    EXPECT_EQ(of_job(job, "state || ' ' || coalesce(rows_done, 0)"), "paused 0");
    run("RESUME JOB " + job);
    EXPECT_EQ(end_of(job), "succeeded");
    return saved() == before;
  }
  bool outage_costs_no_row() {
    const std::string job = run(kSlowly);
    pass(3);
    s3->faults.outage = true;
    pass(40);
    s3->faults = objects::S3Faults::passing(0.03);
    EXPECT_EQ(end_of(job), "succeeded");
    return saved() == tables();
  }
  bool next_backup_keeps_its_objects() {
    EXPECT_EQ(end_of(run(kSlowly, 0, 0)), "succeeded");
    return end_of(run(kSlowly)) == "succeeded";
  }
};

TEST_F(BackupJob, six_incrementals_follow_a_full_and_each_has_all_rows) {
  begin();
  EXPECT_EQ(metric("backup_recovery_point_age_seconds"), 0u);
  EXPECT_EQ(back_up(), "full");
  const Bytes first_storage =
      range::keys::table_prefix(TableId(std::stoull(run("SELECT 't'::regclass::oid"))));
  bool dropped_before_base = false;
  for (const std::string change :
       {"UPDATE t SET v = 'new' WHERE id % 50 = 0", "DELETE FROM t WHERE id % 7 = 0",
        "INSERT INTO t VALUES (7, 'again')", "CREATE INDEX CONCURRENTLY ON t (v)",
        "ALTER TABLE t ALTER id TYPE bigint USING id + 0",
        "INSERT INTO woven SELECT generate_series(101, 3500)"}) {
    run(change);
    EXPECT_EQ(back_up(), "incremental") << change;
    // An incremental image leaves out the rows that a rewrite had replaced before its base.
    auto wanted = tables();
    if (dropped_before_base)
      std::erase_if(wanted, [&](const auto& row) { return row.first.starts_with(first_storage); });
    EXPECT_TRUE(saved() == wanted) << change;
    dropped_before_base |= change.starts_with("ALTER TABLE");
  }
  EXPECT_EQ(back_up(), "full");
  EXPECT_EQ(run("SHOW BACKUPS", 2), kinds());
  uint64_t full = 0, incremental = 0;
  std::istringstream(run("SHOW BACKUPS", 7)) >> full >> incremental;
  EXPECT_LT(incremental + 4'000, full) << "the hashes alone take that much";
  expect_nothing_left_over();
  EXPECT_EQ(metric("backups_total"), 8u);
  pass(70);
  EXPECT_NEAR(metric("backup_recovery_point_age_seconds", 0), 70, 10);
}

TEST_F(BackupJob, another_node_goes_on_from_the_recorded_pieces) {
  begin();
  const SavedRows before = tables();
  const std::string job = run(kSlowly, 0, 0);
  pass(3);
  const std::set<std::string> early = names("/data/");
  ASSERT_FALSE(early.empty());
  run("UPDATE t SET v = 'later'");
  pass(2);
  EXPECT_EQ(of_job(job, "fraction BETWEEN 0.2 AND 0.9"), "t");
  cluster->kill(0, runtime::SimCrash::kProcess);
  pass(5);
  EXPECT_EQ(end_of(job), "succeeded");
  EXPECT_TRUE(saved() == before);
  EXPECT_THAT(names("/data/"), testing::IsSupersetOf(early));
  expect_nothing_left_over();
}

TEST_F(BackupJob, a_pause_outlasts_the_history_but_not_the_protection) {
  begin();
  const SavedRows before = tables();
  std::string job = run(kSlowly);
  pass(2);
  run("PAUSE JOB " + job);
  run("DELETE FROM woven");
  pass(70);
  run("RESUME JOB " + job);
  EXPECT_EQ(end_of(job), "succeeded");
  EXPECT_TRUE(saved() == before);

  run("ALTER SYSTEM SET quorate.max_protection = '1min'");
  job = run(kSlowly);
  run("PAUSE JOB " + job);
  pass(80);
  run("RESUME JOB " + job);
  EXPECT_EQ(end_of(job), "failed");
  EXPECT_THAT(of_job(job, "error"), testing::HasSubstr("no longer keeps the history"));
}

TEST_F(BackupJob, a_cancel_or_a_full_bucket_leaves_nothing) {
  begin();
  back_up();
  for (const bool full : {false, true}) {
    const auto before = names("");
    const std::string job = run(kSlowly);
    pass(3);
    EXPECT_NE(names(""), before);
    s3->faults.full = full;
    if (!full) run("CANCEL JOB " + job);
    EXPECT_EQ(end_of(job), full ? "failed" : "canceled");
    EXPECT_EQ(names(""), before);
    EXPECT_EQ(metric("backup_failures_total"), full ? 1u : 0u);
  }
  EXPECT_EQ(run("SHOW BACKUPS", 2), "full");
  expect_nothing_left_over();
}

TEST_F(BackupJob, a_cancel_after_the_manifest_comes_too_late) {
  begin();
  const std::string job = run(kSlowly, 0, 0);
  ASSERT_TRUE(world->run_until([&] { return !names("/manifest/").empty(); }, kPatience));
  cluster->kill(0, runtime::SimCrash::kProcess);
  // As if the node had died just before the write.
  const auto manifest = s3->objects.extract(*names("/manifest/").begin());
  s3->faults.outage = true;
  pass(4);
  run("CANCEL JOB " + job);
  pass(2);
  s3->faults.outage = false;
  EXPECT_EQ(end_of(job), "succeeded");
  EXPECT_EQ(s3->objects[manifest.key()], manifest.mapped());
  EXPECT_TRUE(saved() == tables());
}

TEST_F(BackupJob, a_long_outage_fails_it_and_the_next_removes_its_objects) {
  begin();
  const std::string job = run(kSlowly);
  pass(3);
  s3->faults.outage = true;
  EXPECT_EQ(end_of(job), "failed");
  s3->faults.outage = false;
  EXPECT_EQ(kinds(), "");
  EXPECT_FALSE(names("/data/").empty());
  EXPECT_EQ(back_up(), "full");
  expect_nothing_left_over();
}

TEST_F(BackupJob, retention_drops_a_chain_and_later_its_objects) {
  begin();
  back_up();
  back_up();
  const auto old = names("/data/");
  back_up("WITH (full, retention = '10s')");
  EXPECT_EQ(kinds(), "full incremental full");
  pass(10);
  back_up("WITH (retention = '10s')");
  back_up();
  EXPECT_EQ(kinds(), "full incremental incremental");
  EXPECT_THAT(names("/data/"), testing::IsSupersetOf(old));
  pass(5);
  s3->faults.full = true;
  expect_error("BACKUP INTO 's3://bucket/b'", "53100");
  expect_nothing_left_over();
  s3->faults.full = false;
  for (int i = 0; i < 4; ++i) back_up();
  EXPECT_EQ(names("/manifest/").size(), 8u);
  expect_nothing_left_over();
}

TEST_F(BackupJob, a_full_one_follows_a_lost_object_a_recovery_and_an_emptied_bucket) {
  begin();
  back_up();
  const std::string lost = *names("/data/").begin();
  EXPECT_EQ(back_up(), "incremental");
  s3->objects.erase(lost);
  expect_error("CHECK BACKUP 's3://bucket/b'", lost.substr(2));
  EXPECT_EQ(metric("backup_check_failures_total"), 1u);
  EXPECT_EQ(back_up(), "full");
  const std::string job = run(kSlowly);
  ASSERT_TRUE(cluster->run(kStays, range::mark_recovery(&kv().system(), kv().clock().now())).ok());
  EXPECT_EQ(end_of(job), "failed");
  EXPECT_EQ(back_up(), "full");
  EXPECT_EQ(back_up(), "incremental");
  s3->objects.clear();
  expect_error("BACKUP INTO 's3://bucket/b'", "58P01");
  EXPECT_EQ(back_up("WITH (new_folder)"), "full");
  EXPECT_TRUE(saved() == tables());
}

TEST_F(BackupJob, a_copy_of_the_cluster_leaves_the_folder_to_the_winner) {
  begin();
  back_up();
  const std::string folder = own_folder(), job = run(kSlowly);
  pass(3);
  const auto copy = restart_all();
  EXPECT_EQ(end_of(job), "succeeded");
  const auto won = names(folder);

  restart_all(copy);
  EXPECT_EQ(end_of(job), "failed");
  run("DELETE FROM woven");
  EXPECT_EQ(back_up(), "full");
  EXPECT_NE(own_folder(), folder);
  EXPECT_TRUE(saved() == tables());
  EXPECT_EQ(names(folder), won);
  run("CHECK BACKUP 's3://bucket/b/" + folder + "'");
}

TEST_F(BackupJob, what_is_wrong_is_refused_before_there_is_a_job) {
  begin();
  back_up("WITH (passphrase = 'right')");
  expect_error("BACKUP INTO 's3://bucket/b' WITH (detached, passphrase = 'wrong')", "28P01");
  expect_error("BACKUP INTO 's3://bucket/b' WITH (detached)", "28P01");
  expect_error("CHECK BACKUP 's3://bucket/b' WITH (detached)", "28P01");
  expect_error("BACKUP INTO 's3://other/b' WITH (detached)", "other");
  expect_error("BACKUP INTO 's3://bucket/b/" + own_folder() + "'", "is the folder of a backup");
  EXPECT_EQ(run("SELECT count(*) FROM quorate.jobs"), "1");
  const std::string job = run("BACKUP INTO 's3://bucket/b' WITH (detached, passphrase = 'right')");
  expect_error("BACKUP INTO 's3://bucket/b/' WITH (passphrase = 'right')", "55006");
  EXPECT_EQ(end_of(job), "succeeded");
  EXPECT_EQ(run("SHOW BACKUPS", 2), "full incremental");
}

TEST_F(BackupJob, a_sequence_is_ahead_though_it_is_set_back) {
  begin();
  EXPECT_TRUE(sequence_is_ahead_of_a_late_row("SELECT setval('late_id_seq', 1)"));
}

TEST_F(BackupJob, a_sequence_is_ahead_though_it_is_dropped) {
  begin();
  EXPECT_TRUE(sequence_is_ahead_of_a_late_row("DROP TABLE late"));
}

TEST_F(BackupJob, rows_fit_the_catalog_of_their_image) {
  begin();
  for (const char* level : {"serializable", "repeatable read", "read committed"})
    EXPECT_TRUE(has_no_row_of_a_later_catalog(level)) << level;
}

TEST_F(BackupJob, waits_out_an_outage) {
  begin();
  EXPECT_TRUE(outage_costs_no_row());
}

TEST_F(BackupJob, removes_nothing_of_the_next_backup) {
  begin();
  EXPECT_TRUE(next_backup_keeps_its_objects());
}

#ifdef QUORATE_PLANTED_BUGS
TEST_F(BackupJob, planted_sequences_at_image_time) {
  begin(PlantedBugs::only("sequences_at_image_time"));
  EXPECT_FALSE(sequence_is_ahead_of_a_late_row("SELECT 1"));
}

TEST_F(BackupJob, planted_manifest_before_objects) {
  begin(PlantedBugs::only("manifest_before_objects"));
  EXPECT_FALSE(outage_costs_no_row());
}

TEST_F(BackupJob, planted_orphans_listed_late) {
  begin(PlantedBugs::only("orphans_listed_late"));
  EXPECT_FALSE(next_backup_keeps_its_objects());
}
#endif

}  // namespace
}  // namespace quorate::sim
