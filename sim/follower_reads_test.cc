// Follower reads as a client sees them. Node 1 holds the leases, and the reader is on the third host.
#include "range/store/follower_reads.h"

#include <gmock/gmock.h>

#include "check/sql_client.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class FollowerReadsTest : public ClusterFixture {
 protected:
  static constexpr size_t kWriter = 0, kOther = 1, kReader = 2;
  static constexpr const char* kSum = "SELECT sum(v) FROM t";

  void start(SimCluster::Options options = {}) {
    options.make_node = make_sql_node;
    form(1, std::move(options));
    pass(2);
    for (size_t host = 0; host < cluster->size(); ++host) {
      clients.push_back(std::make_unique<check::SqlClient>(cluster->node(host)->env()));
      const std::string address = cluster->host(host) + ":" + std::string(kSqlPort);
      ASSERT_TRUE(
          cluster->run(host, clients[host]->connect(address, std::chrono::seconds(30))).ok());
    }
    run(kWriter, "CREATE TABLE t (id int PRIMARY KEY, v int)");
    run(kWriter, "INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)");
    run(kWriter, "ALTER TABLE t SPLIT AT VALUES (2)");
    run(kWriter,
        "SELECT quorate.transfer_lease(range_id, 1) FROM quorate.ranges WHERE 1 = ANY (replicas)");
    pass(1);
  }
  void pass(int seconds) { world->run_for(std::chrono::seconds(seconds)); }
  // The first column, or the error's code.
  std::string ask(size_t host, const std::string& sql) {
    const auto answer = cluster->run(host, clients[host]->query(sql, std::chrono::seconds(60)));
    if (!answer.ok()) return "ERROR " + std::string(answer.status().sqlstate().view());
    std::string text;
    for (const auto& row : answer->rows) text += (text.empty() ? "" : "\n") + row[0].value_or("");
    return text;
  }
  void run(size_t host, const std::string& sql) {
    EXPECT_THAT(ask(host, sql), Not(testing::StartsWith("ERROR"))) << sql;
  }
  void follow(const std::string& bound, size_t host = kReader) {
    run(host, "SET quorate.max_staleness = '" + bound + "'");
    run(host, kSum);
    pass(1);
  }
  bool is_local(const std::string& query, size_t host = kReader) {
    const std::string story = ask(host, "EXPLAIN (ANALYZE, CONSENSUS) " + query);
    return story.find("follower on node") != story.npos &&
           story.find("Round Trips: 0") != story.npos;
  }
  bool follows() { return !cluster->node(kReader)->router().follower_reads().empty(); }
  RangeId last_range() {
    return RangeId(std::stoull(ask(kWriter, "SELECT quorate.range_of('t', 3)")));
  }
  // A transaction that commits only if it is not pushed.
  std::string commit_after_changed_read(runtime::Duration pause) {
    run(kWriter, "BEGIN; SELECT v FROM t WHERE id = 1");
    run(kOther, "UPDATE t SET v = v + 1 WHERE id = 1");
    world->run_for(pause);
    return ask(kWriter, "UPDATE t SET v = v + 1 WHERE id = 3; COMMIT");
  }
  int torn_reads_beside_slow_commits();

  std::vector<std::unique_ptr<check::SqlClient>> clients;
};

TEST_F(FollowerReadsTest, a_node_that_is_cut_off_answers_until_the_bound) {
  start();
  EXPECT_FALSE(is_local(kSum));
  follow("90s");
  EXPECT_TRUE(is_local(kSum));
  run(kReader, "PREPARE p(int) AS SELECT v FROM t WHERE id = $1");
  run(kReader, "SET statement_timeout = '2s'");  // the test's client hangs up after 57P03
  world->network().isolate(cluster->host(kReader));
  run(kWriter, "UPDATE t SET v = 10");
  pass(85);  // its lease on the catalog has ended long ago
  EXPECT_EQ(ask(kReader, kSum), "6");
  EXPECT_EQ(ask(kReader, "EXECUTE p(2)"), "2");
  run(kReader, "BEGIN READ ONLY");
  EXPECT_EQ(ask(kReader, "SELECT v FROM t WHERE id = 3"), "3");
  run(kReader, "COMMIT");
  run(kReader, "BEGIN READ ONLY ISOLATION LEVEL READ COMMITTED");
  EXPECT_EQ(ask(kReader, kSum), "6");
  pass(5);
  EXPECT_EQ(ask(kReader, kSum), "ERROR 57014");
  run(kReader, "ROLLBACK");
  EXPECT_EQ(ask(kReader, kSum), "ERROR 57014");
  world->network().heal_all();
  pass(15);
  EXPECT_EQ(ask(kReader, kSum), "30");
}

TEST_F(FollowerReadsTest, reads_of_the_past_close_nothing_but_use_what_is_closed) {
  start();
  pass(3);
  const std::string past = std::string(kSum) + " AS OF SYSTEM TIME '-2s'";
  EXPECT_FALSE(is_local(past));
  run(kReader, "SET quorate.max_staleness = '5s'");
  for (const char* internal :
       {"ANALYZE t", "CREATE INDEX ON t (v)", "SELECT quorate.verify()", "DROP INDEX t_v_idx"})
    run(kReader, internal);
  EXPECT_FALSE(follows());
  EXPECT_EQ(commit_after_changed_read(std::chrono::milliseconds(400)), "");
  follow("5s");
  run(kReader, "RESET quorate.max_staleness");
  EXPECT_TRUE(is_local(past));
  EXPECT_FALSE(is_local(std::string(kSum) + " AS OF SYSTEM TIME '-1us'"));
}

TEST_F(FollowerReadsTest, closing_spares_short_transactions_writes_nothing_and_ends) {
  start();
  pass(90);
  const range::Replica* replica = cluster->node(kWriter)->store().find(last_range());
  const LogIndex idle = replica->applied();
  follow("5s");
  pass(10);
  EXPECT_TRUE(is_local(kSum));
  EXPECT_EQ(replica->applied(), idle);
  EXPECT_EQ(commit_after_changed_read(std::chrono::milliseconds(400)), "");
  EXPECT_EQ(commit_after_changed_read(std::chrono::seconds(3)), "ERROR 40001");
  pass(60);
  EXPECT_FALSE(follows());
}

// Their intents stay for some round trips, while the closed time goes on.
int FollowerReadsTest::torn_reads_beside_slow_commits() {
  int torn = 0;
  run(kWriter, fmt::format("SELECT quorate.transfer_lease({}, {})", last_range().value,
                           cluster->node(kReader)->id().value));
  runtime::SimLinkFaults slow;
  slow.delay_min = slow.delay_max = std::chrono::milliseconds(150);
  for (const size_t host : {kWriter, kReader}) {
    world->network().set_link(cluster->host(host), cluster->host(kOther), slow);
    world->network().set_link(cluster->host(kOther), cluster->host(host), slow);
    follow("5s", host);
  }
  for (int n = 0; n < 5; ++n) {
    run(kOther, "BEGIN; UPDATE t SET v = v + 1");
    pass(3);
    run(kOther, "COMMIT");
    for (int reads = 0; reads < 40; ++reads) {
      torn += std::stoi(ask(kReader, kSum)) % 3 != 0;
      world->run_for(std::chrono::milliseconds(25));
    }
  }
  return torn;
}

TEST_F(FollowerReadsTest, a_long_transaction_far_away_gets_past_closing_and_is_seen_whole) {
  start();
  EXPECT_EQ(torn_reads_beside_slow_commits(), 0);
}

#ifdef QUORATE_PLANTED_BUGS
TEST_F(FollowerReadsTest, closing_past_intents_shows_half_a_transaction) {
  SimCluster::Options options;
  options.node.planted = PlantedBugs::only("close_past_intents");
  start(options);
  EXPECT_GT(torn_reads_beside_slow_commits(), 0);
}
#endif

TEST_F(FollowerReadsTest, what_locks_or_writes_or_is_temporary_reads_the_present) {
  start();
  run(kWriter,
      "CREATE SEQUENCE s; CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql AS 'BEGIN UPDATE t SET "
      "v = 0 WHERE id = 3; RETURN 0; END'");
  follow("5s");
  run(kReader, "CREATE TEMP TABLE mine AS SELECT 1 AS id");
  int value = 1;
  for (const char* query :
       {"SELECT v FROM t WHERE id = 1 FOR SHARE", "SELECT v, nextval('s') FROM t WHERE id = 1",
        "SELECT v, txid_current() FROM t WHERE id = 1", "SELECT v + f() FROM t WHERE id = 1",
        "SELECT v FROM t JOIN mine USING (id)",
        "WITH w AS (DELETE FROM t WHERE id = 9) SELECT v FROM t WHERE id = 1"}) {
    for (int cached = 0; cached < 2; ++cached) {
      run(kWriter, fmt::format("UPDATE t SET v = {} WHERE id = 1", ++value));
      EXPECT_EQ(ask(kReader, query), std::to_string(value)) << query;
    }
  }
  pass(1);
  EXPECT_TRUE(is_local(kSum));
  run(kReader, "SELECT v FROM t; INSERT INTO t VALUES (4, 4)");
  run(kReader, "BEGIN READ ONLY; SELECT v FROM t; SELECT * FROM mine");
  EXPECT_FALSE(is_local(kSum));
}

TEST_F(FollowerReadsTest, blocks_keep_their_isolation_level_and_see_new_tables) {
  start();
  follow("5s");
  run(kReader, "BEGIN READ ONLY; SAVEPOINT a");
  run(kWriter, "UPDATE t SET v = 10");
  pass(6);
  EXPECT_EQ(ask(kReader, kSum), "6");
  run(kReader, "COMMIT AND CHAIN");
  EXPECT_EQ(ask(kReader, kSum), "30");
  EXPECT_TRUE(is_local(kSum));
  EXPECT_EQ(ask(kReader, "DELETE FROM t"), "ERROR 25006");
  run(kReader,
      "ROLLBACK; BEGIN READ ONLY ISOLATION LEVEL READ COMMITTED; DECLARE c CURSOR FOR SELECT "
      "sum(v) FROM t");
  run(kWriter, "UPDATE t SET v = 20; CREATE TABLE u AS SELECT 7");
  EXPECT_EQ(ask(kReader, "TABLE u"), "7");
  EXPECT_EQ(ask(kReader, kSum), "60");
  EXPECT_EQ(ask(kReader, "FETCH c"), "30");
  run(kReader, "COMMIT; BEGIN READ ONLY; SET TRANSACTION READ WRITE; DELETE FROM u; COMMIT");
}

TEST_F(FollowerReadsTest, a_witness_and_a_damaged_replica_serve_nothing) {
  start({.witnesses = {kReader}});
  follow("5s");
  EXPECT_FALSE(follows());
  EXPECT_EQ(ask(kReader, kSum), "6");
  follow("5s", kOther);
  EXPECT_TRUE(is_local(kSum, kOther));
  range::Store& store = cluster->node(kOther)->store();
  const RangeId range = last_range();
  store.kept_damaged()[range] = store.replica_id(range);
  EXPECT_FALSE(is_local(kSum, kOther));
}

TEST_F(FollowerReadsTest, a_read_replica_serves_until_it_is_removed) {
  constexpr size_t kFar = 3;
  start({.nodes = 4, .localities = {"region=a", "region=a", "region=a", "region=b"}});
  run(kWriter,
      "CREATE TABLESPACE s LOCATION '' WITH (nodes = 'region=a', read_replicas = 'region=b')");
  run(kWriter, "ALTER TABLE t SET TABLESPACE s");
  pass(60);
  ASSERT_EQ(ask(kWriter,
                "SELECT cardinality(read_replicas) FROM quorate.ranges WHERE range_id = "
                "quorate.range_of('t', 3)"),
            "1");
  follow("5s", kFar);
  EXPECT_TRUE(is_local(kSum, kFar));
  run(kWriter, "ALTER TABLESPACE s RESET (read_replicas)");
  for (int n = 0; n < 40; ++n) {
    pass(1);
    EXPECT_EQ(ask(kFar, kSum), "6");
  }
  EXPECT_FALSE(is_local(kSum, kFar));
}

}  // namespace
}  // namespace quorate::sim
