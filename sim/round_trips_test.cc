// The round trips that the design promises, over slow links: as EXPLAIN (CONSENSUS) counts and
// predicts them, and as a client without EXPLAIN waits for them.
#include <gmock/gmock.h>

#include <deque>
#include <set>

#include "check/sql_client.h"
#include "runtime/sync.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class RoundTrips : public ClusterFixture {
 protected:
  // There and back, from the first host to the second and to the third.
  static constexpr int kNearMs = 60, kFarMs = 140;
  static constexpr double kSlackMs = 10;  // for disks
  static constexpr std::chrono::seconds kPatience{30};

  void SetUp() override {
    SimCluster::Options options;
    options.make_node = make_one_reactor_sql_node;  // a refused store lock would cost a guess
    form(1, options);
    world->run_for(std::chrono::seconds(2));
    connect(0);
    run("CREATE TABLE t (id int PRIMARY KEY, v int)");
    run("INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)");
    run("ALTER TABLE t SPLIT AT VALUES (2), (3)");
    run("SELECT quorate.transfer_lease(range_id, 1) FROM quorate.ranges");
    delay(0, 1, kNearMs);
    delay(0, 2, kFarMs);
    delay(1, 2, kFarMs);
  }

  void delay(size_t a, size_t b, int round_trip_ms) {
    runtime::SimLinkFaults link;
    link.delay_min = link.delay_max = std::chrono::milliseconds(round_trip_ms / 2);
    world->network().set_link(cluster->host(a), cluster->host(b), link);
    world->network().set_link(cluster->host(b), cluster->host(a), link);
  }

  void connect(size_t to) {
    host = to;
    client.emplace(cluster->node(host)->env());
    const std::string address = cluster->host(host) + ":" + std::string(kSqlPort);
    ASSERT_TRUE(cluster->run(host, client->connect(address, kPatience)).ok());
  }

  std::string run(const std::string& sql) {
    const auto answer = cluster->run(host, client->query(sql, kPatience));
    EXPECT_TRUE(answer.ok()) << sql << ": " << answer.status().to_string();
    std::string text;
    for (size_t i = 0; answer.ok() && i < answer->rows.size(); ++i)
      text += answer->rows[i][0].value_or("") + "\n";
    return text;
  }

  static double number_after(const std::string& text, const std::string& label) {
    const size_t at = text.find(label);
    return at == text.npos ? 0 : std::stod(text.substr(at + label.size()));
  }

  // Each `#` in the statement is another number each time that it runs.
  std::string numbered(std::string sql) {
    const std::string number = std::to_string(++numbers);
    for (size_t at = sql.find('#'); at != sql.npos; at = sql.find('#')) sql.replace(at, 1, number);
    return sql;
  }

  // Of three runs. Now and then a node does not guess, as when its store is busy.
  double least_ms(const std::string& sql) {
    runtime::Duration least = kPatience;
    for (int i = 0; i < 3; ++i) {
      const runtime::Instant began = world->now();
      run(numbered(sql));
      least = std::min<runtime::Duration>(least, world->now() - began);
      world->run_for(std::chrono::milliseconds(300));
    }
    return static_cast<double>(least.count()) / 1e6;
  }

  std::string expect_cost(const std::string& sql, int round_trips, int ms) {
    run(sql);  // fills the router's cache
    world->run_for(std::chrono::seconds(1));
    const runtime::Instant began = world->now();
    run(sql);
    EXPECT_NEAR(static_cast<double>((world->now() - began).count()) / 1e6, ms, kSlackMs) << sql;
    world->run_for(std::chrono::seconds(1));
    const std::string story = run("EXPLAIN (ANALYZE, CONSENSUS) " + sql);
    EXPECT_THAT(story, testing::HasSubstr("Round Trips: " + std::to_string(round_trips) + " ("));
    EXPECT_NEAR(number_after(story, "Predicted from the links: "), ms, kSlackMs) << story;
    EXPECT_NEAR(number_after(story, "with disks and waits: "), ms, kSlackMs) << story;
    return story;
  }

  size_t host = 0;
  int numbers = 100;
  std::optional<check::SqlClient> client;
};

TEST_F(RoundTrips, at_the_leaseholder_a_read_takes_none_and_a_commit_one) {
  expect_cost("SELECT v FROM t WHERE id = 1", 0, 0);
  const std::string story = expect_cost("UPDATE t SET v = v + 1 WHERE id = 1", 1, kNearMs);
  EXPECT_THAT(story,
              testing::HasSubstr("quorum of nodes 1 and " + cluster->node(1)->id().to_string()));
  EXPECT_THAT(story, testing::HasSubstr("Node " + cluster->node(2)->id().to_string() +
                                        " has it on disk; not waited for"));
  expect_cost("UPDATE t SET v = v + 1 WHERE id IN (1, 2, 3)", 1, kNearMs);
}

TEST_F(RoundTrips, elsewhere_each_visit_to_the_leaseholders_adds_one) {
  connect(2);
  expect_cost("SELECT v FROM t WHERE id = 1", 1, kFarMs);
  EXPECT_THAT(expect_cost("UPDATE t SET v = v + 1 WHERE id = 1", 2, kFarMs + kNearMs),
              testing::HasSubstr("Guess t id=1"));
  run("SET quorate.guess_writes = off");
  expect_cost("UPDATE t SET v = v + 1 WHERE id = 1", 3, 2 * kFarMs + kNearMs);
  expect_cost("UPDATE t SET v = v + 1 WHERE id IN (1, 2, 3)", 3, 2 * kFarMs + kNearMs);
}

TEST_F(RoundTrips, an_insert_or_upsert_through_a_follower_takes_two) {
  run("CREATE TABLE named (id int PRIMARY KEY, name int UNIQUE)");
  connect(2);
  const std::string add = " ON CONFLICT (id) DO UPDATE SET v = t.v + 1";
  for (const std::string& sql : std::vector<std::string>{
           "INSERT INTO t VALUES (1, 0)" + add, "INSERT INTO t VALUES (#, 0)",
           "INSERT INTO t VALUES (#, 0), (#000, 0)",
           "INSERT INTO t VALUES (#, 0) ON CONFLICT DO NOTHING",
           "INSERT INTO t VALUES (#, 0)" + add, "INSERT INTO named VALUES (#, #)",
           "INSERT INTO named VALUES (#, #) ON CONFLICT (name) DO UPDATE SET id = 0"})
    EXPECT_NEAR(least_ms(sql), kFarMs + kNearMs, kSlackMs) << sql;
  EXPECT_EQ(run("SELECT v FROM t WHERE id = 1"), "3\n");
  EXPECT_NEAR(least_ms("INSERT INTO t VALUES (1, 0) ON CONFLICT DO NOTHING"), kFarMs, kSlackMs);
  run("SET quorate.guess_writes = off");
  EXPECT_NEAR(least_ms("INSERT INTO t VALUES (#, 0)"), 2 * kFarMs + kNearMs, kSlackMs);
}

TEST_F(RoundTrips, a_key_that_was_guessed_free_may_be_taken) {
  const std::pair<std::string, std::string> cases[] = {
      {"", "23505"}, {"ON CONFLICT DO NOTHING", ""}, {"ON CONFLICT (id) DO UPDATE SET v = 9", "9"}};
  for (const auto& [clause, expected] : cases) {
    connect(2);
    run("TABLE t");  // fills the router's cache
    world->run_for(std::chrono::seconds(1));
    check::SqlClient rival(cluster->node(0)->env());
    const std::string address = cluster->host(0) + ":" + std::string(kSqlPort);
    ASSERT_TRUE(cluster->run(0, rival.connect(address, kPatience)).ok());
    const std::string insert = numbered("INSERT INTO t VALUES (#, 5) ");
    ASSERT_TRUE(cluster->run(0, rival.query(insert, kPatience)).ok());
    const auto late = cluster->run(2, client->query(insert + clause + " RETURNING v", kPatience));
    const std::string told = !late.ok()           ? std::string(late.status().sqlstate().view())
                             : late->rows.empty() ? ""
                                                  : late->rows[0][0].value_or("");
    EXPECT_EQ(told, expected) << clause;
  }
}

// The tables and statements of TPC-C, without the columns that do not matter here.
class OrderEntry : public RoundTrips {
 protected:
  void SetUp() override {
    RoundTrips::SetUp();
    run("CREATE TABLE warehouse (w int PRIMARY KEY, tax int);"
        "CREATE TABLE customer (w int, c int, last text, PRIMARY KEY (w, c));"
        "CREATE TABLE orders (w int, o int, c int, PRIMARY KEY (w, o), "
        "  FOREIGN KEY (w, c) REFERENCES customer);"
        "CREATE TABLE lines (w int, o int, n int, sent bool, PRIMARY KEY (w, o, n), "
        "  FOREIGN KEY (w, o) REFERENCES orders)");
    run("INSERT INTO warehouse VALUES (1, 0); INSERT INTO customer VALUES (1, 1, 'a');"
        "INSERT INTO orders VALUES (1, 1, 1), (1, 2, 1);"
        "INSERT INTO lines VALUES (1, 1, 1), (1, 1, 2), (1, 2, 1)");
    connect(2);
    run("TABLE warehouse; TABLE customer; TABLE orders; TABLE lines");  // fills the router's cache
    world->run_for(std::chrono::seconds(1));
  }

  uint64_t requests_of(const std::string& sql) {
    const std::string so_far = "EXPLAIN ANALYZE SELECT 1";
    const double before = number_after(run(so_far), "remote=");
    run(sql);
    return static_cast<uint64_t>(number_after(run(so_far), "remote=") - before);
  }
};

TEST_F(OrderEntry, each_statement_sends_at_most_one_request) {
  run("BEGIN");
  const std::pair<const char*, uint64_t> cases[] = {
      {"SELECT last, tax FROM customer k, warehouse h WHERE h.w = 1 AND k.w = 1 AND c = 1", 1},
      {"INSERT INTO orders VALUES (1, 3, 1)", 1},
      {"INSERT INTO lines VALUES (1, 3, 1), (1, 3, 2)", 0},
      {"SELECT n FROM lines WHERE w = 1 AND o = 2 ORDER BY n LIMIT 1 FOR UPDATE", 1},
      {"DELETE FROM lines WHERE w = 1 AND o = 2 AND n = 1", 0},
      {"UPDATE lines SET sent = true WHERE w = 1 AND o = 1", 1}};
  for (const auto& [sql, requests] : cases) EXPECT_EQ(requests_of(sql), requests) << sql;
  run("COMMIT");
  EXPECT_EQ(run("SELECT concat(o, n, sent) FROM lines"), "11t\n12t\n31\n32\n");
}

TEST_F(OrderEntry, a_scan_locks_only_the_rows_that_are_wanted) {
  run("BEGIN; SELECT n FROM lines WHERE w = 1 ORDER BY o, n LIMIT 1 FOR UPDATE");
  check::SqlClient other(cluster->node(0)->env());
  const std::string address = cluster->host(0) + ":" + std::string(kSqlPort);
  ASSERT_TRUE(cluster->run(0, other.connect(address, kPatience)).ok());
  const auto free = cluster->run(0, other.query("TABLE lines FOR UPDATE SKIP LOCKED", kPatience));
  ASSERT_TRUE(free.ok());
  EXPECT_EQ(free->rows.size(), 2);
}

TEST_F(OrderEntry, a_child_without_a_parent_keeps_its_key) {
  run("SET session_replication_role = replica; INSERT INTO lines VALUES (1, 7, 1, true);"
      "RESET session_replication_role");
  for (const SqlState error : {SqlState("40001"), SqlState("23505")}) {
    run("BEGIN; INSERT INTO orders VALUES (1, 7, 1)");
    const auto ended =
        cluster->run(2, client->query("INSERT INTO lines VALUES (1, 7, 1); COMMIT", kPatience));
    EXPECT_EQ(ended.status().sqlstate(), error);
    run("ROLLBACK");
  }
  EXPECT_EQ(run("SELECT sent FROM lines WHERE o = 7"), "t\n");
}

TEST_F(OrderEntry, a_child_that_is_older_than_its_foreign_key_keeps_its_key) {
  run("ALTER TABLE lines DROP CONSTRAINT lines_w_o_fkey");
  run("INSERT INTO lines VALUES (1, 7, 1, true)");
  run("BEGIN; INSERT INTO orders VALUES (1, 7, 1);"
      "ALTER TABLE lines ADD FOREIGN KEY (w, o) REFERENCES orders");
  const auto again =
      cluster->run(2, client->query("INSERT INTO lines VALUES (1, 7, 1)", kPatience));
  EXPECT_EQ(again.status().sqlstate(), SqlState("23505"));
}

TEST_F(RoundTrips, a_row_that_was_just_written_is_guessed_right) {
  connect(2);
  run("TABLE t");  // fills the router's cache
  world->run_for(std::chrono::seconds(1));
  run("INSERT INTO t VALUES (4, 0)");
  const runtime::Instant began = world->now();
  for (const char* v : {"1\n", "2\n", "3\n"})
    EXPECT_EQ(run("UPDATE t SET v = v + 1 WHERE id = 4 RETURNING v"), v);
  EXPECT_EQ(run("DELETE FROM t WHERE id = 4 RETURNING v"), "3\n");
  EXPECT_LT(world->now() - began, std::chrono::milliseconds(4 * (kFarMs + kNearMs) + kFarMs));
  EXPECT_EQ(run("DELETE FROM t WHERE id = 4 RETURNING v"), "");
}

TEST_F(RoundTrips, nothing_of_a_wrong_guess_is_told) {
  for (const char* stale : {"0", "1"}) {
    connect(2);
    run(std::string("UPDATE t SET v = ") + stale);
    world->run_for(std::chrono::seconds(1));
    connect(0);
    run("UPDATE t SET v = 5 WHERE id = 1");
    connect(2);  // whose replica has not heard of that yet
    EXPECT_EQ(run("UPDATE t SET v = 10 / v WHERE id = 1 RETURNING v"), "2\n");
  }
}

TEST_F(RoundTrips, a_guessed_write_waits_for_a_lock_as_any_other) {
  check::SqlClient holder(cluster->node(0)->env());
  const std::string address = cluster->host(0) + ":" + std::string(kSqlPort);
  ASSERT_TRUE(cluster->run(0, holder.connect(address, kPatience)).ok());
  ASSERT_TRUE(cluster->run(0, holder.query("BEGIN; SELECT FROM t FOR SHARE", kPatience)).ok());
  connect(2);
  run("TABLE t; SET statement_timeout = '2s'");
  const auto waited = cluster->run(2, client->query("DELETE FROM t WHERE id = 1", kPatience));
  EXPECT_EQ(waited.status().sqlstate(), SqlState("57014"));
  ASSERT_TRUE(cluster->run(0, holder.query("COMMIT", kPatience)).ok());
  EXPECT_EQ(run("SELECT count(*) FROM t"), "3\n");
}

runtime::Task<void> add_to_row_1(runtime::Env* env, std::string address, std::string setting,
                                 std::multiset<std::string>* told) {
  constexpr std::chrono::seconds kLong{30};
  check::SqlClient writer(*env);
  const Status connected = co_await writer.connect(address, kLong);
  const auto set = co_await writer.query(std::move(setting), kLong);
  EXPECT_TRUE(connected.ok() && set.ok());
  std::string text = "UPDATE t SET v = v + 1 WHERE id = 1 RETURNING v";
  const auto row = co_await writer.query(std::move(text), kLong);
  told->insert(row.ok() ? row->rows.at(0).at(0).value_or("") : row.status().to_string());
}

TEST_F(RoundTrips, writes_of_one_row_follow_each_other_into_the_log) {
  for (const bool follow : {true, false}) {
    run("UPDATE t SET v = 0");
    std::multiset<std::string> told;
    for (int i = 0; i < 4; ++i)
      cluster->spawn(
          0,
          add_to_row_1(&cluster->node(0)->env(), cluster->host(0) + ":" + std::string(kSqlPort),
                       follow ? "SET quorate.guess_writes = on" : "SET quorate.guess_writes = off",
                       &told));
    world->run_for(std::chrono::milliseconds(kNearMs * 3 / 2));
    EXPECT_EQ(told.size(), follow ? 4 : 1);
    world->run_for(std::chrono::seconds(1));
    EXPECT_THAT(told, testing::ElementsAre("1", "2", "3", "4"));
  }
}

TEST_F(RoundTrips, only_order_by_locks_one_range_after_another) {
  connect(2);
  const std::string query = "SELECT v FROM t WHERE id IN (1, 2, 3)";
  run(query);  // fills the router's cache
  const std::string explain = "EXPLAIN (ANALYZE, CONSENSUS) " + query;
  // One for all locks, and one in which the commit verifies that they have held.
  EXPECT_EQ(number_after(run(explain + " FOR UPDATE"), "Round Trips: "), 2);
  // One to find the rows, one for each lock, and one to verify them all.
  EXPECT_EQ(number_after(run(explain + " ORDER BY id FOR UPDATE"), "Round Trips: "), 5);
}

runtime::Task<void> run_and_count(check::SqlClient* client, std::string sql, size_t* answered) {
  const auto answer = co_await client->query(sql, std::chrono::seconds(30));
  EXPECT_TRUE(answer.ok()) << answer.status().to_string();
  ++*answered;
}

class QueueWorkers : public RoundTrips {
 protected:
  static constexpr size_t kWorkers = 8;

  void SetUp() override {
    RoundTrips::SetUp();
    const std::string address = cluster->host(0) + ":" + std::string(kSqlPort);
    for (size_t i = 0; i < kWorkers; ++i) {
      check::SqlClient& worker = workers.emplace_back(cluster->node(0)->env());
      ASSERT_TRUE(cluster->run(0, worker.connect(address, kPatience)).ok());
    }
  }
  void TearDown() override { workers.clear(); }

  void make_jobs(const std::string& layout) {
    run("DROP TABLE IF EXISTS job");
    run("CREATE TABLE job (id int PRIMARY KEY, place int, kind int, done bool) " + layout);
    run("INSERT INTO job SELECT i, -i, 1 + i % 3, false FROM generate_series(1, 200) i");
    run("ANALYZE job");
    run("SELECT quorate.transfer_lease(range_id, 1) FROM quorate.ranges");
  }

  static std::string take(const std::string& join, const std::string& order) {
    return "UPDATE job SET done = true WHERE id = (SELECT j.id FROM job j " + join +
           " WHERE NOT done ORDER BY " + order + " LIMIT 1 FOR UPDATE OF j SKIP LOCKED)";
  }

  // Each worker takes a job, and then all commit at once. How many have after two round trips.
  size_t commits_side_by_side(const std::string& statement) {
    for (check::SqlClient& worker : workers)
      EXPECT_TRUE(cluster->run(0, worker.query("BEGIN; " + statement, kPatience)).ok());
    size_t answered = 0;
    for (check::SqlClient& worker : workers)
      cluster->spawn(0, run_and_count(&worker, "COMMIT", &answered));
    world->run_for(std::chrono::milliseconds(5 * kNearMs / 2));
    const size_t committed = answered;
    world->run_for(std::chrono::seconds(1));
    return committed;
  }

  static constexpr char kJoin[] = "JOIN t ON t.id = kind";
  static constexpr char kPartitions[] =
      "PARTITION BY HASH (id); "
      "CREATE TABLE job0 PARTITION OF job FOR VALUES WITH (MODULUS 2, REMAINDER 0); "
      "CREATE TABLE job1 PARTITION OF job FOR VALUES WITH (MODULUS 2, REMAINDER 1)";
  std::deque<check::SqlClient> workers;
};

TEST_F(QueueWorkers, commit_side_by_side) {
  make_jobs("; CREATE INDEX ON job (place) WHERE NOT done");
  for (const char* order : {"j.id", "j.id DESC", "place", "place DESC"})
    EXPECT_EQ(commits_side_by_side(take("", order)), kWorkers) << order;
  for (const char* layout : {"", "; CREATE INDEX ON job (done, kind)", kPartitions}) {
    make_jobs(layout);
    for (const std::string& statement :
         {take("", "place"), take("", "place + 0"), take(kJoin, "place")})
      EXPECT_EQ(commits_side_by_side(statement), kWorkers) << layout << ": " << statement;
  }
}

runtime::Task<void> read_row_2(runtime::Env* env, std::string address, const bool* stop,
                               int* reads) {
  check::SqlClient reader(*env);
  const Status connected = co_await reader.connect(address, std::chrono::seconds(30));
  while (connected.ok() && !*stop) {
    const auto row =
        co_await reader.query("SELECT v FROM t WHERE id = 2", std::chrono::seconds(30));
    EXPECT_TRUE(row.ok()) << row.status().to_string();
    ++*reads;
    (void)co_await runtime::sleep_for(*env->executor, std::chrono::milliseconds(20));
  }
}

TEST_F(RoundTrips, a_commit_gets_past_a_reader_that_is_nearer_to_its_row) {
  bool stop = false;
  int reads = 0;
  cluster->spawn(1, read_row_2(&cluster->node(1)->env(),
                               cluster->host(1) + ":" + std::string(kSqlPort), &stop, &reads));
  run("SELECT quorate.transfer_lease(max(range_id) - 1, " + cluster->node(1)->id().to_string() +
      ") FROM quorate.ranges");
  world->run_for(std::chrono::seconds(1));
  // Staged in two ranges; then in one range, bound by what it has read in the other.
  run("BEGIN; UPDATE t SET v = 1 WHERE id < 3; COMMIT");
  run("BEGIN; UPDATE t SET v = v + (SELECT v FROM t WHERE id = 1) WHERE id = 2; COMMIT");
  EXPECT_EQ(run("SELECT v FROM t ORDER BY id"), "1\n2\n0\n");
  EXPECT_GT(reads, 10);
  stop = true;
  world->run_for(std::chrono::seconds(1));
}

// Four clients update row 1 without a pause.
class BusyRow : public RoundTrips {
 protected:
  void SetUp() override {
    RoundTrips::SetUp();
    run("CREATE TABLE busy (id int PRIMARY KEY, name int UNIQUE, parent int REFERENCES t, n int)");
    run("INSERT INTO busy VALUES (1, 1, 1, 0), (2, 2, 2, 0)");
    for (int i = 0; i < 4; ++i) cluster->spawn(0, keep_writing());
  }
  void TearDown() override {
    stop = true;
    world->run_for(std::chrono::seconds(2));
    RoundTrips::TearDown();
  }

  runtime::Task<void> keep_writing() {
    check::SqlClient writer(cluster->node(0)->env());
    std::string address = cluster->host(0) + ":" + std::string(kSqlPort);
    const Status connected = co_await writer.connect(address, kPatience);
    EXPECT_TRUE(connected.ok());
    while (!stop) {
      const runtime::Instant began = world->now();
      std::string text = "UPDATE busy SET n = n + 1 WHERE id = 1";
      const auto written = co_await writer.query(std::move(text), kPatience);
      EXPECT_TRUE(written.ok());
      longest_write = std::max<runtime::Duration>(longest_write, world->now() - began);
    }
  }

  bool stop = false;
  runtime::Duration longest_write{};
};

TEST_F(BusyRow, no_serializable_statement_starves) {
  const std::pair<const char*, SqlState> cases[] = {
      {"INSERT INTO busy VALUES (1, 7) ON CONFLICT DO NOTHING", {}},
      {"INSERT INTO busy VALUES (7, 1) ON CONFLICT DO NOTHING", {}},
      {"INSERT INTO busy VALUES (1, 7), (2, 8) ON CONFLICT DO NOTHING", {}},
      {"INSERT INTO busy VALUES (1, 7) ON CONFLICT (id) DO UPDATE SET n = 0", {}},
      {"INSERT INTO busy VALUES (7, 1) ON CONFLICT (name) DO UPDATE SET n = 0", {}},
      {"UPDATE busy SET n = n + 1 WHERE id = 1 AND n >= 0", {}},
      {"UPDATE busy SET n = n + 1 WHERE name = 1", {}},
      {"UPDATE busy SET n = n + 1", {}},
      {"INSERT INTO busy VALUES (1, 7)", SqlState("23505")},
      {"INSERT INTO busy VALUES (7, 1)", SqlState("23505")},
      {"UPDATE busy SET id = 1 WHERE id = 2", SqlState("23505")},
      {"DELETE FROM t WHERE id = 1", SqlState("23503")}};
  for (const size_t through : {0, 2}) {
    connect(through);
    run("SET statement_timeout = '5s'");
    for (const auto& [sql, error] : cases) {
      const Status s = cluster->run(through, client->query(sql, kPatience)).status();
      EXPECT_TRUE(error == SqlState() ? s.ok() : s.sqlstate() == error)
          << sql << ": " << s.to_string();
    }
  }
}

TEST_F(BusyRow, a_statement_holds_no_lock_while_it_pauses) {
  delay(0, 1, 2);
  connect(1);
  run("SET default_transaction_isolation = 'repeatable read'");
  world->run_for(std::chrono::seconds(1));
  longest_write = {};
  const auto updated = cluster->run(1, client->query("UPDATE busy SET n = 0", kPatience));
  EXPECT_EQ(updated.status().sqlstate(), SqlState("40001"));  // after all its attempts
  EXPECT_LT(longest_write, std::chrono::milliseconds(50));
}

TEST_F(RoundTrips, a_large_copy_asks_only_for_the_keys_of_its_first_rows) {
  connect(1);
  // The row in line `repeats` has the key of the first line.
  const auto copy = [&](int first, int rows, int repeats = 0) {
    std::string data;
    for (int line = 1; line <= rows; ++line)
      data += std::to_string(first + (line == repeats ? 1 : line)) + "\t0\n";
    return cluster->run(host, client->query("COPY t FROM STDIN", kPatience, data)).status();
  };
  EXPECT_EQ(copy(10'000, 5'000, 600).sqlstate(), sqlstate::kUniqueViolation);
  EXPECT_EQ(copy(10'000, 4'000, 3'000).sqlstate(), sqlstate::kUniqueViolation);
  const Counter& requests =
      cluster->node(host)->env().metrics->counter("quorate_txn_requests_total", "");
  const uint64_t before = requests.value();
  ASSERT_TRUE(copy(10'000, 5'000).ok());
  EXPECT_LE(requests.value() - before, 22u);  // asking for each 512 rows would add seven
  EXPECT_EQ(run("SELECT count(*) FROM t"), "5003\n");
}

}  // namespace
}  // namespace quorate::sim
