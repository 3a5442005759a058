// A share of the simulator's seeds for the workloads of SQL (sim/scenario_test has the others).
#include <gtest/gtest.h>

#include <algorithm>

#include "sim/scenario.h"
#include "sim/workloads/kv_workload.h"

namespace quorate::sim {
namespace {

class SqlSeeds : public testing::TestWithParam<std::string> {};

TEST_P(SqlSeeds, hold_every_promise_under_faults) {
  ScenarioOptions options;
  for (const WorkloadKind& kind : all_workload_kinds()) {
    if (kind.name == GetParam()) options.workload = kind;
  }
  for (options.seed = 1; options.seed <= 2; ++options.seed) {
    const ScenarioOutcome out = run_scenario(options);
    EXPECT_EQ(out.violation, "") << "quorate sim --trace --scenario " << GetParam() << " --seed "
                                 << options.seed;
    EXPECT_GT(out.committed, 0u);
  }
}

std::string violation_of(std::string_view workload, uint64_t seed, std::string often = "") {
  ScenarioOptions options;
  options.often = std::move(often);
  for (const WorkloadKind& kind : all_workload_kinds()) {
    if (kind.name == workload) options.workload = kind;
  }
  options.seed = seed;
  return run_scenario(options).violation;
}

// A colocated commit is declined, and another writes its row at the same timestamp before it is staged.
TEST(Append, a_staging_does_not_take_the_version_of_another_for_its_own) {
  EXPECT_EQ(violation_of("append", 56088203), "");
}

// quorate.verify() begins while the catalog's range has no leaseholder.
TEST(SqlMigrate, verify_reports_an_unavailable_range) {
  EXPECT_EQ(violation_of("sql-migrate", 533), "");
}

// An update loses its lock. Its row moves away, and the tombstone is collected before it commits.
TEST(SqlGuard, a_late_update_does_not_bring_a_deleted_row_back) {
  EXPECT_EQ(violation_of("sql-guard", 979648090), "");
}

// A snapshot is taken while an ATTACH PARTITION commits.
TEST(SqlSnapshots, a_snapshot_has_all_or_nothing_of_an_attached_partition) {
  EXPECT_EQ(violation_of("sql-snapshots", 36), "");
}

// A partition is attached while a block's first statement waits for admission with its plan.
TEST(SqlSnapshots, a_plan_that_has_waited_lacks_no_partition) {
  EXPECT_EQ(violation_of("sql-snapshots", 65), "");
}

// The last reads take longer than this run keeps old versions.
TEST(SqlCopy, the_judge_reads_again_after_a_conflict) {
  EXPECT_EQ(violation_of("sql-copy", 719442813), "");
}

// A former allocator stores a decommission after its successor has read the intent.
TEST(SqlCopy, the_allocator_tells_of_a_late_decommission) {
  EXPECT_EQ(violation_of("sql-copy", 813174918), "");
}

// A node wakes from a pause, hears of a new term, and reports before it has dropped its lease.
TEST(SqlPartition, a_deposed_leaseholder_does_not_report_in_the_new_term) {
  EXPECT_EQ(violation_of("sql-partition", 892243642), "");
}

// A restarted node applies a split again, and takes over a millisecond to start the child.
TEST(SqlPartition, the_judge_waits_for_the_start_of_a_child) {
  EXPECT_EQ(violation_of("sql-partition", 633456667), "");
}

// A witness leads a joint configuration, and two incoming voters are behind its log.
TEST(SqlAdvisory, a_witness_that_can_commit_nothing_hands_over) {
  EXPECT_EQ(violation_of("sql-advisory", 102430), "");
}

// A damaged node rejoins after all have restarted, and becomes the allocator.
TEST(SqlAdvisory, an_allocator_replaces_the_node_whose_address_it_took) {
  EXPECT_EQ(violation_of("sql-advisory", 820403863), "");
}

// A damaged last batch brings back an entry that the leader had replaced.
TEST(Changes, a_heartbeat_does_not_commit_a_replaced_entry) {
  EXPECT_EQ(violation_of("changes", 1557), "");
}

TEST(Recover, takes_a_lost_node_that_the_survivor_has_forgotten) {
  EXPECT_EQ(violation_of("recover", 186193261), "");
}

TEST(SqlNotify, a_split_that_is_sent_again_after_a_merge_loses_no_range) {
  EXPECT_EQ(violation_of("sql-notify", 779515616), "");
}

TEST(SqlSubscribe, goes_on_after_an_internal_error) {
  EXPECT_EQ(violation_of("sql-subscribe", 120), "");
}

// A range takes one run at a time, and refuses the others meanwhile.
TEST(SqlBackup, a_restore_waits_for_a_busy_range) {
  EXPECT_EQ(violation_of("sql-backup", 11334), "");
}

TEST(SqlBackup, the_judge_allows_a_gap_between_two_jobs) {
  EXPECT_EQ(violation_of("sql-backup", 10815), "");
}

TEST(Overwrite, a_new_leader_does_not_count_older_entries_as_its_proposals) {
  EXPECT_EQ(violation_of("overwrite", 103665, "merge"), "");
}

// A row lock is lost, and another transaction holds it before its first holder commits.
TEST(SqlSnapshots, a_commit_notices_a_gap_in_its_lock) {
  EXPECT_EQ(violation_of("sql-snapshots", 43), "");
}

TEST(SqlCatalog, schema_change_does_not_spin_on_a_node_whose_clock_is_wrong) {
  EXPECT_EQ(violation_of("sql-catalog", 10), "");
}

std::vector<std::string> names() {
  std::vector<std::string> out;
  for (const WorkloadKind& kind : all_workload_kinds())
    if (kind.name.starts_with("sql-")) out.emplace_back(kind.name);
  return out;
}

INSTANTIATE_TEST_SUITE_P(Workloads, SqlSeeds, testing::ValuesIn(names()), [](const auto& info) {
  std::string name = info.param;
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
});

}  // namespace
}  // namespace quorate::sim
