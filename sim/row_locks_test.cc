// What a client can rely on after SELECT ... FOR UPDATE: what SKIP LOCKED has read, and that a lock has
// held if its transaction commits.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <deque>

#include "check/sql_client.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class RowLocks : public ClusterFixture {
 protected:
  static constexpr std::chrono::seconds kWait{60};
  // Sessions. The third host has none, so that it can be killed.
  static constexpr size_t kA = 0, kB = 1, kC = 2;

  void SetUp() override {
    SimCluster::Options options;
    options.make_node = make_one_reactor_sql_node;
    form(1, options);
    world->run_for(std::chrono::seconds(2));
    for (size_t session = kA; session <= kC; ++session) add_session();
  }
  void TearDown() override { clients_.clear(); }

  // The new session is on the first or the second host, in turn.
  size_t add_session() {
    const size_t host = clients_.size() % 2;
    check::SqlClient& client = clients_.emplace_back(cluster->node(host)->env());
    const std::string address = cluster->host(host) + ":" + std::string(kSqlPort);
    EXPECT_TRUE(cluster->run(host, client.connect(address, kWait)).ok());
    return clients_.size() - 1;
  }

  // The first column, or the SQLSTATE.
  std::string ask(size_t session, const std::string& sql) {
    const auto answer = cluster->run(session % 2, clients_[session].query(sql, kWait));
    if (!answer.ok()) return std::string(answer.status().sqlstate().view());
    std::string text;
    for (const auto& row : answer->rows)
      if (!row.empty()) text += (text.empty() ? "" : " ") + row[0].value_or("");
    return text;
  }
  void run(size_t session, const std::string& sql) {
    const auto answer = cluster->run(session % 2, clients_[session].query(sql, kWait));
    EXPECT_TRUE(answer.ok()) << sql << ": " << answer.status().to_string();
  }

  // Tasks 10 to 50 are ready in batch 1, in the order of their ids.
  void make_tasks(std::string_view layout) {
    run(kA, "DROP TABLE IF EXISTS task, batch");
    run(kA, "CREATE TABLE batch (id int PRIMARY KEY, closed bool)");
    run(kA, fmt::format("CREATE TABLE task (id int PRIMARY KEY, batch int, place int, ready bool, "
                        "tries int DEFAULT 0) {}",
                        layout));
    run(kA, "INSERT INTO batch VALUES (1, false), (2, false)");
    run(kA, "INSERT INTO task SELECT i, 1, i, true FROM generate_series(10, 50, 10) i");
  }

  // The worker's COMMIT, after a producer has added the task to a batch that it read as open. 55P03:
  // the producer had to wait for the worker.
  std::string close_batch_after(const std::string& query, const std::string& task) {
    run(kA, "BEGIN; " + query);
    run(kB, "BEGIN; SET LOCAL lock_timeout = '1s'; SELECT closed FROM batch");
    const std::string refusal = ask(kB, "INSERT INTO task VALUES (" + task + ")");
    run(kB, "COMMIT");
    run(kA, "UPDATE batch SET closed = NOT closed");
    const std::string outcome = ask(kA, "COMMIT");
    run(kB, "DELETE FROM task WHERE id % 10 <> 0");
    return refusal.empty() ? outcome : refusal;
  }

  void lead_gates_on(size_t host) {
    run(kB, fmt::format("SELECT quorate.transfer_lease(quorate.range_of('gate', 1), {})",
                        cluster->node(host)->id().value));
  }

  static constexpr std::string_view kLayouts[] = {
      "", "; CREATE INDEX ON task (batch, place, id) WHERE ready",
      "; CREATE INDEX ON task (ready, batch, place); ALTER TABLE task SPLIT AT VALUES (25)",
      "PARTITION BY HASH (id); "
      "CREATE TABLE task0 PARTITION OF task FOR VALUES WITH (MODULUS 2, REMAINDER 0); "
      "CREATE TABLE task1 PARTITION OF task FOR VALUES WITH (MODULUS 2, REMAINDER 1)"};

 private:
  std::deque<check::SqlClient> clients_;
};

TEST_F(RowLocks, skip_locked_conflicts_with_a_row_that_it_would_have_taken) {
  const std::string lock = " FOR UPDATE SKIP LOCKED";
  const std::string first = "SELECT id FROM task WHERE batch = 1 AND ready ORDER BY ";
  for (const std::string_view layout : kLayouts) {
    SCOPED_TRACE(layout);
    make_tasks(layout);
    const std::string of_2 = "SELECT id FROM task WHERE batch = 2 LIMIT 1" + lock;
    run(kA, "CREATE OR REPLACE FUNCTION take() RETURNS int LANGUAGE sql AS '" + of_2 + "'");
    for (const std::string& query :
         {"SELECT id FROM task WHERE batch = 2 AND ready LIMIT 1" + lock,
          "DELETE FROM task WHERE id = (" + of_2 + ")",
          "UPDATE task SET tries = 1 WHERE id IN (" + of_2 + ")",
          "SAVEPOINT s; " + of_2 + "; ROLLBACK TO s", std::string("SELECT take()"),
          "DO 'BEGIN PERFORM FROM task WHERE batch = 2" + lock + "; END'",
          "DECLARE c CURSOR FOR " + of_2 + "; FETCH c",
          "SELECT EXISTS (SELECT FROM task WHERE batch = 2" + lock + ")",
          "SELECT t.id FROM batch b, LATERAL (SELECT id FROM task WHERE batch = b.id LIMIT 1" +
              lock + ") t"})
      EXPECT_EQ(close_batch_after(query, "5, 2, 5, true"), "40001") << query;
    // Depending on the plan, these lock the key that has no row.
    for (const std::string from : {"task WHERE id = 5", "task WHERE id IN (5, 10)",
                                   "batch b JOIN task t ON t.id = b.id + 3"}) {
      EXPECT_THAT(close_batch_after("SELECT FROM " + from + lock, "5, 2, 5, true"),
                  testing::AnyOf("40001", "55P03"))
          << from;
    }
    EXPECT_EQ(close_batch_after(first + "place LIMIT 1" + lock, "55, 1, 5, true"), "40001");
    EXPECT_EQ(close_batch_after(first + "place, id LIMIT 2" + lock, "5, 1, 20, true"), "40001");
    EXPECT_EQ(close_batch_after(first + "place DESC LIMIT 1" + lock, "5, 1, NULL, true"), "40001");
    EXPECT_EQ(close_batch_after(first + "-place LIMIT 1" + lock, "5, 1, 55, true"), "40001");
    EXPECT_EQ(close_batch_after(first + "place LIMIT 6" + lock, "55, 1, 55, true"), "40001");
    // These come behind the last row that was taken.
    EXPECT_EQ(close_batch_after(first + "place LIMIT 1" + lock, "5, 1, 15, true"), "");
    EXPECT_EQ(close_batch_after(first + "place, id LIMIT 2" + lock, "25, 1, 20, true"), "");
    EXPECT_EQ(close_batch_after(first + "place LIMIT 5" + lock, "5, 1, NULL, true"), "");
  }
}

TEST_F(RowLocks, skip_locked_conflicts_with_a_row_that_moves_before_its_last) {
  for (const std::string_view layout : kLayouts) {
    make_tasks(layout);
    // The second worker reads task 30 ahead.
    const std::string take =
        "BEGIN; SELECT id FROM task WHERE batch = 1 AND ready ORDER BY place, id LIMIT 1 "
        "FOR UPDATE SKIP LOCKED";
    EXPECT_EQ(ask(kC, take), "10");
    EXPECT_EQ(ask(kA, take), "20");
    run(kB, "BEGIN; SELECT closed FROM batch; UPDATE task SET place = 5 WHERE id = 30; COMMIT");
    EXPECT_EQ(ask(kA, "UPDATE batch SET closed = true; COMMIT"), "40001") << layout;
    run(kC, "ROLLBACK");
  }
}

TEST_F(RowLocks, workers_on_one_queue_do_not_conflict) {
  for (const std::string_view layout : kLayouts) {
    for (const std::string_view order : {"ORDER BY place, id", "ORDER BY place + 0", ""}) {
      SCOPED_TRACE(fmt::format("{} {}", layout, order));
      make_tasks(layout);
      const std::string take = fmt::format(
          "BEGIN; SELECT * FROM task WHERE batch = 1 AND ready {} LIMIT 1 FOR UPDATE SKIP LOCKED",
          order);
      const std::string a = ask(kA, take), b = ask(kB, take), c = ask(kC, take);
      run(kB, "UPDATE task SET ready = false WHERE id = " + b + "; COMMIT");
      run(kB, "SELECT * FROM task");  // the others must commit later
      run(kA, "UPDATE task SET tries = 1 WHERE id = " + a + "; COMMIT");
      run(kB, "SELECT * FROM task");
      run(kC, "DELETE FROM task WHERE id = " + c + "; COMMIT");
    }
  }
}

TEST_F(RowLocks, a_row_that_was_skipped_by_its_key_may_change) {
  make_tasks("");
  run(kB, "BEGIN; UPDATE task SET tries = 1 WHERE id = 10");
  EXPECT_EQ(ask(kA, "BEGIN; SELECT * FROM task WHERE id IN (10, 20) FOR UPDATE SKIP LOCKED"), "20");
  run(kB, "COMMIT; SELECT * FROM task");
  run(kA, "DELETE FROM task WHERE id = 20; COMMIT");
}

TEST_F(RowLocks, skip_locked_does_not_return_a_row_from_its_former_place) {
  make_tasks("");
  run(kA, "BEGIN; SELECT 1 FROM batch");
  run(kB, "UPDATE task SET place = 99 WHERE id = 10");
  EXPECT_EQ(ask(kA, "SELECT id FROM task ORDER BY place LIMIT 1 FOR UPDATE SKIP LOCKED"), "20");
  run(kA, "COMMIT");
}

TEST_F(RowLocks, a_holder_commits_after_its_range_has_moved_but_not_after_a_failover) {
  run(kA, "CREATE TABLE gate (id int PRIMARY KEY, uses int); CREATE TABLE passage (id int)");
  run(kA, "INSERT INTO gate SELECT i, 0 FROM generate_series(1, 100) i");
  run(kA, "ALTER TABLE gate SPLIT AT VALUES (1), (1000)");
  std::vector<std::string> locks, endings;
  for (const char* level : {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"}) {
    for (const char* mode : {"KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE"}) {
      for (const char* then :
           {"", "SELECT FROM gate WHERE id = {} FOR UPDATE", "INSERT INTO passage VALUES ({})",
            "UPDATE gate SET uses = 1 WHERE id = {}"}) {
        const size_t id = locks.size() + 1;
        locks.push_back(fmt::format(
            "BEGIN ISOLATION LEVEL {}; SELECT FROM gate WHERE id = {} FOR {}", level, id, mode));
        endings.push_back(fmt::format(fmt::runtime(then), id) + "; COMMIT");
      }
    }
  }
  for (const char* mode : {"SHARE", "NO KEY UPDATE", "UPDATE"}) {
    locks.push_back(fmt::format(
        "BEGIN; UPDATE gate SET uses = 1 WHERE id = {0}; SELECT FROM gate WHERE id = {0} FOR {1}",
        locks.size() + 1, mode));
    endings.emplace_back("COMMIT");
  }
  for (const char* level : {"READ COMMITTED", "SERIALIZABLE"}) {
    locks.push_back(
        fmt::format("BEGIN ISOLATION LEVEL {}; INSERT INTO gate VALUES ({}) "
                    "ON CONFLICT (id) DO UPDATE SET uses = 1 WHERE false",
                    level, locks.size() + 1));
    endings.emplace_back("COMMIT");
  }
  std::vector<size_t> holders;
  for (const std::string& lock : locks) run(holders.emplace_back(add_session()), lock);
  lead_gates_on(0);
  lead_gates_on(1);
  run(kB, "ALTER TABLE gate SPLIT AT VALUES (20)");
  run(kB, "ALTER TABLE gate UNSPLIT AT VALUES (20)");
  world->run_for(std::chrono::seconds(1));
  const RangeId left(std::stoull(ask(kB, "SELECT quorate.range_of('gate', 1)")));
  const Status merged = cluster->run(1, cluster->node(1)->upkeep().merger().merge(left));
  ASSERT_TRUE(merged.ok()) << merged.to_string();
  for (size_t i = 0; i < locks.size(); ++i)
    EXPECT_EQ(ask(holders[i], endings[i]), "") << locks[i] << "; " << endings[i];

  for (size_t i = 0; i < locks.size(); ++i) run(holders[i], locks[i]);
  lead_gates_on(2);
  cluster->kill(2, runtime::SimCrash::kPower);
  world->run_for(std::chrono::seconds(5));
  for (size_t i = 0; i < locks.size(); ++i)
    EXPECT_EQ(ask(holders[i], endings[i]), "40001") << locks[i] << "; " << endings[i];
}

}  // namespace
}  // namespace quorate::sim
