// A long history and protected timestamps in whole clusters (txn/history/gc_limit.h).
#include <gtest/gtest.h>

#include "range/keys.h"
#include "sim/testing/cluster_fixture.h"
#include "sim/workloads/kv_workload.h"

namespace quorate::sim {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

class LongHistoryTest : public ClusterFixture {
 protected:
  static constexpr uint64_t kRows = 10;
  static constexpr seconds kUntilCollected{15};
  static constexpr RangeId kTables{3};

  void form_filled(size_t nodes) {
    SimCluster::Options options;
    options.nodes = nodes;
    options.node.upkeep.history = options.node.upkeep.records = seconds(3);
    options.node.upkeep.history_most = seconds(40);
    options.node.upkeep.collect_every = options.node.engine.memtable_age = seconds(2);
    options.node.upkeep.log_entries_kept = 10;
    form(1, std::move(options));
    ASSERT_TRUE(write_rows(0, 0, kRows, "old").ok());
    world->run_for(seconds(1));
    then = client().now();
  }
  void change_rows() {
    ASSERT_TRUE(write_rows(0, 0, kRows, "new").ok());
    ASSERT_TRUE(delete_rows(0, 3, 7).ok());
  }
  txn::Client& client() { return cluster->node(0)->txn(); }
  std::unique_ptr<txn::Transaction> begin(txn::TxnOptions options = {}) {
    auto txn = client().begin(options);
    txn->begin_statement();
    return txn;
  }
  Status protect(const std::string& id, Timestamp at, seconds delay = {}) {
    const auto txn = begin();
    RETURN_IF_ERROR(cluster->run(0, txn::protect(&client(), txn.get(), id, at)));
    world->run_for(delay);
    return cluster->run(0, txn->commit());
  }
  bool stands(const std::string& id) {
    return cluster->run(0, txn::protection_stands(begin().get(), id)).value();
  }
  void set(txn::HistorySettings::Field field, uint32_t value) {
    ASSERT_TRUE(cluster->run(0, txn::write_history_setting(&client(), field, value, {})).ok());
  }
  // How many rows are as they were at `then`, or the error.
  std::string old_rows() {
    const auto rows =
        cluster->run(0, scan_rows(begin({.as_of = then}).get(), {row(0), row(kRows)}));
    if (rows.status().message().ends_with("snapshot too old")) return "too old";
    if (!rows.ok()) return rows.status().to_string();
    return std::to_string(std::ranges::count_if(*rows, [](auto& r) { return r.second == "old"; }));
  }
  range::Replica& tables() { return *leader(kTables, &host); }
  uint64_t oldest_age() {
    return client().env().metrics->counter("quorate_oldest_protection_seconds").value();
  }
  void settle() {
    world->run_for(kUntilCollected);
    ASSERT_EQ(cluster->wait_healthy(minutes(2)), "");
  }
  // In the end every replica has come by a snapshot.
  void split_merge_restart_and_replace() {
    range::Replica& whole = tables();
    ASSERT_TRUE(cluster->run(host, whole.admin_split({row(5), RangeId(510), true})).ok());
    change_rows();
    settle();
    ASSERT_TRUE(cluster->run(host, cluster->node(host)->upkeep().merger().merge(kTables)).ok());
    for (size_t i = 0; i < 3; ++i) cluster->kill(i, runtime::SimCrash::kPower);
    cluster->start_all();
    settle();
    for (size_t i = 0; i < 3; ++i) {
      cluster->wipe(i);
      cluster->start(i);
      settle();
    }
    world->run_for(minutes(2));
  }

  Timestamp then;
  size_t host = 0;
};

TEST_F(LongHistoryTest, a_protected_reader_resumes_after_minutes_of_faults) {
  form_filled(3);
  ASSERT_TRUE(protect("job 1", then).ok());
  ASSERT_NO_FATAL_FAILURE(split_merge_restart_and_replace());
  EXPECT_EQ(old_rows(), "10");
  EXPECT_GT(oldest_age(), 180u);
  {
    const auto txn = begin();
    ASSERT_TRUE(cluster->run(0, txn::release_protection(txn.get(), "job 1")).ok());
    ASSERT_TRUE(cluster->run(0, txn->commit()).ok());
  }
  settle();
  EXPECT_EQ(old_rows(), "too old");
  EXPECT_EQ(oldest_age(), 0u);
}

TEST_F(LongHistoryTest, it_outlasts_the_same_faults) {
  form_filled(3);
  set(&txn::HistorySettings::history, 3'600);
  ASSERT_NO_FATAL_FAILURE(split_merge_restart_and_replace());
  EXPECT_EQ(old_rows(), "10");
  set(nullptr, 0);
  settle();
  EXPECT_EQ(old_rows(), "too old");
}

TEST_F(LongHistoryTest, idle_ranges_stand_still_under_a_protection) {
  form_filled(3);
  ASSERT_TRUE(protect("job 1", then).ok());
  change_rows();
  settle();
  const auto applied = [this] {
    std::vector<LogIndex> all;
    for (const auto& [id, replica] : cluster->node(0)->store().replicas())
      all.push_back(replica->applied());
    return all;
  };
  const std::vector<LogIndex> before = applied();
  world->run_for(minutes(2));
  EXPECT_EQ(applied(), before);
  EXPECT_TRUE(cluster->node(0)->store().raft().awake().empty());
}

TEST_F(LongHistoryTest, it_ends_on_time_and_in_few_entries) {
  form_filled(1);
  set(&txn::HistorySettings::history, 200);
  change_rows();
  world->run_for(seconds(190));
  EXPECT_EQ(old_rows(), "10");
  change_rows();
  const Timestamp written = client().now();
  world->run_for(kUntilCollected);
  const LogIndex before = tables().applied();
  world->run_for(seconds(195));
  EXPECT_GT(tables().gc_threshold(), written);
  EXPECT_LE(tables().applied().value - before.value, 9u);
}

TEST_F(LongHistoryTest, an_open_transaction_reads_on_past_its_end_for_a_while) {
  form_filled(1);
  set(&txn::HistorySettings::history, 60);
  change_rows();
  const auto open = begin({.as_of = then});
  world->run_for(seconds(90));
  EXPECT_EQ(old_rows(), "10");
  world->run_for(seconds(30));
  EXPECT_EQ(old_rows(), "too old");
}

TEST_F(LongHistoryTest, a_protection_that_comes_too_late_is_refused) {
  form_filled(1);
  EXPECT_EQ(protect("job 1", then, kUntilCollected).code(), StatusCode::kAborted);
  EXPECT_EQ(protect("job 1", then).code(), StatusCode::kAborted);
  EXPECT_FALSE(stands("job 1"));
}

TEST_F(LongHistoryTest, a_protection_keeps_a_dropped_table_until_max_protection) {
  form_filled(1);
  set(&txn::HistorySettings::max_protection, 60);
  ASSERT_TRUE(protect("job 1", then).ok());
  const Timestamp dropped = client().now();
  const auto clear = [&] { return cluster->run(0, client().clear({row(0), row(kRows)}, dropped)); };
  world->run_for(seconds(55));
  EXPECT_EQ(clear().status().code(), StatusCode::kUnavailable);
  EXPECT_TRUE(stands("job 1"));
  world->run_for(kUntilCollected);
  EXPECT_FALSE(stands("job 1"));
  EXPECT_TRUE(clear().ok());
}

TEST_F(LongHistoryTest, the_protection_of_a_slot_outlasts_max_protection) {
  form_filled(1);
  set(&txn::HistorySettings::max_protection, 30);
  ASSERT_TRUE(protect("replication slot s", then).ok());
  ASSERT_TRUE(protect("job 1", client().now()).ok());
  change_rows();
  world->run_for(seconds(60));
  EXPECT_FALSE(stands("job 1"));
  EXPECT_TRUE(stands("replication slot s"));
  EXPECT_EQ(old_rows(), "10");
}

TEST_F(LongHistoryTest, lack_of_space_ends_the_oldest_protection_that_costs_any) {
  form_filled(3);
  set(&txn::HistorySettings::history, 60);
  ASSERT_TRUE(protect("job 17", then).ok());
  world->run_for(seconds(50));
  ASSERT_TRUE(protect("job 1", client().now()).ok());
  world->run_for(seconds(20));
  EXPECT_TRUE(stands("job 17"));
  cluster->checkpoint(2).capacity = cluster->options().node.engine.disk_reserve_bytes;
  world->run_for(kUntilCollected);
  EXPECT_TRUE(stands("job 17")) << "the ranges go on with two stores";
  ASSERT_TRUE(protect("job 1", client().now()).ok());
  cluster->checkpoint(1).capacity = cluster->options().node.engine.disk_reserve_bytes;
  world->run_for(kUntilCollected);
  EXPECT_FALSE(stands("job 17"));
  EXPECT_TRUE(stands("job 1"));
}

TEST_F(LongHistoryTest, its_rows_are_frozen) {
  form_filled(1);
  set(&txn::HistorySettings::history, 60);
  set(&txn::HistorySettings::max_protection, 300);
  ASSERT_TRUE(protect("job 1", Timestamp(0xf102030405060708)).ok());
  const auto stored = [this](BytesView name) {
    range::SystemKv& system = cluster->node(0)->system();
    return to_hex(cluster->run(0, system.get(range::keys::system_key(name)))->value);
  };
  EXPECT_EQ(stored("history"), "013cac02");
  EXPECT_EQ(stored(Bytes("protection/job 1") + '\0'), "0108070605040302f1");
}

}  // namespace
}  // namespace quorate::sim
