// Statements on three nodes take a few round trips however many rows they join, and give what they
// give on the node that has all their rows (sql/exec/look_ahead.h).
#include <gmock/gmock.h>

#include "check/sql_client.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

// Node 1 leads all ranges. The session `far` is on another node.
class SharedRoundTrips : public ClusterFixture {
 protected:
  static constexpr std::chrono::seconds kPatience{60};
  struct Session {
    size_t host = 0;
    std::optional<check::SqlClient> client;
  };

  void SetUp() override {
    SimCluster::Options options;
    options.make_node = make_sql_node;
    form(1, options);
    world->run_for(std::chrono::seconds(2));
    connect(&near, 0);
    connect(&far, 2);
    run(near,
        "CREATE TABLE users (id int PRIMARY KEY, name text);"
        "CREATE TABLE orders (id int PRIMARY KEY, buyer int REFERENCES users ON DELETE CASCADE, "
        "  total int, tags int[]);"
        "CREATE INDEX ON orders (buyer)");
    run(near,
        "INSERT INTO users SELECT i, 'user ' || i FROM generate_series(1, 40) i;"
        "INSERT INTO orders SELECT i, i % 40 + 1, i, ARRAY[i % 30] FROM generate_series(1, 120) i");
    run(near, "ALTER TABLE orders SPLIT AT VALUES (1), (60), (1000)");
    lead_all();
  }

  void lead_all() {
    run(near, "SELECT quorate.transfer_lease(range_id, 1) FROM quorate.ranges");
    world->run_for(std::chrono::seconds(1));
  }

  void connect(Session* session, size_t host) {
    session->host = host;
    session->client.emplace(cluster->node(host)->env());
    const std::string address = cluster->host(host) + ":" + std::string(kSqlPort);
    ASSERT_TRUE(cluster->run(host, session->client->connect(address, kPatience)).ok());
  }

  // The rows, or the error.
  std::string attempt(Session& session, const std::string& sql) {
    const auto answer = cluster->run(session.host, session.client->query(sql, kPatience));
    if (!answer.ok()) return "ERROR " + answer.status().to_string();
    std::string text;
    for (const auto& row : answer->rows) {
      for (size_t i = 0; i < row.size(); ++i) text += (i > 0 ? "|" : "") + row[i].value_or("");
      text += "\n";
    }
    return text;
  }
  std::string run(Session& session, const std::string& sql) {
    std::string text = attempt(session, sql);
    EXPECT_FALSE(text.starts_with("ERROR")) << sql << ": " << text;
    return text;
  }
  std::string rolled_back(Session& session, const std::string& sql, const std::string& check) {
    run(session, "BEGIN");
    std::string text = run(session, sql);
    if (!check.empty()) text += run(session, check);
    run(session, "ROLLBACK");
    return text;
  }

  void expect_at_most(int round_trips, const std::string& sql, const std::string& check = "") {
    const std::string expected = rolled_back(near, sql, check);
    EXPECT_NE(expected, "") << sql;
    EXPECT_EQ(rolled_back(far, sql, check), expected) << sql;  // also fills the router's cache
    const std::string story = rolled_back(far, "EXPLAIN (ANALYZE, CONSENSUS) " + sql, "");
    const size_t at = story.find("Round Trips: ");
    ASSERT_NE(at, story.npos) << story;
    EXPECT_LE(std::stoi(story.substr(at + 13)), round_trips) << sql << "\n" << story;
  }

  Session near, far;
};

runtime::Task<void> keep_changing_orders(check::SqlClient* writer, const bool* stop) {
  while (!*stop) {
    std::string text = "UPDATE orders SET total = total + 1 WHERE id IN (1, 100)";
    const auto changed = co_await writer->query(std::move(text), std::chrono::seconds(30));
    EXPECT_TRUE(changed.ok()) << changed.status().to_string();
  }
}

constexpr char kLatestOrders[] =
    "SELECT u.id, o.total FROM users u, LATERAL (SELECT total FROM orders WHERE buyer = u.id "
    "ORDER BY id DESC LIMIT 2) o";

TEST_F(SharedRoundTrips, joins_lists_and_sub_queries_take_one_for_each_level) {
  expect_at_most(3, kLatestOrders);
  expect_at_most(3, "SELECT id, (SELECT sum(total) FROM orders WHERE buyer = u.id) FROM users u");
  expect_at_most(3, "SELECT sum((SELECT max(total) FROM orders WHERE buyer = u.id)) FROM users u");
  expect_at_most(3,
                 "SELECT id FROM users u WHERE id = 0 OR 100 < (SELECT max(total) FROM orders "
                 "WHERE buyer = u.id)");
  expect_at_most(4,
                 "SELECT u.id, o.* FROM users u, LATERAL (SELECT total, (SELECT name FROM users "
                 "WHERE id = total % 40) FROM orders WHERE buyer = u.id OFFSET 0) o");
  expect_at_most(3,
                 "SELECT i, name FROM generate_series(1, 40) i LEFT JOIN users u ON u.id = i AND i "
                 "+ 60 < (SELECT max(total) FROM orders WHERE buyer = u.id)");
  expect_at_most(1,
                 "SELECT (SELECT name FROM users WHERE id = 1) || (SELECT name FROM users WHERE "
                 "id = 2), (SELECT total FROM orders WHERE id = 100)");
  expect_at_most(2,
                 "SELECT total FROM orders WHERE buyer = 1 UNION ALL SELECT total FROM orders "
                 "WHERE buyer = 2 UNION ALL SELECT total FROM orders WHERE buyer = 3");
  // A small table is read whole for a list.
  run(near, "INSERT INTO orders SELECT i, NULL, 0, '{}' FROM generate_series(1001, 2100) i");
  run(near, "CREATE INDEX ON orders USING gin (tags)");
  run(near, "ANALYZE orders");
  world->run_for(std::chrono::seconds(5));
  expect_at_most(2, "SELECT id, total FROM orders WHERE buyer IN (1, 3, 5, 7, 9, 11, 13, 15)");
  expect_at_most(3,
                 "SELECT total, (SELECT name FROM users WHERE id = buyer) FROM orders WHERE buyer "
                 "IN (1, 3, 5, 7, 9, 11, 13, 15)");
  expect_at_most(2, "SELECT id, total FROM orders WHERE tags && '{1, 2, 3, 4, 5, 6}'");
}

TEST_F(SharedRoundTrips, partitions_are_read_together) {
  std::string ddl = "CREATE TABLE events (id int PRIMARY KEY, who int) PARTITION BY HASH (id);";
  for (int i = 0; i < 6; ++i) {
    ddl += fmt::format(
        "CREATE TABLE events_{0} PARTITION OF events FOR VALUES WITH (MODULUS 6, REMAINDER {0});",
        i);
  }
  run(near, ddl);
  run(near, "INSERT INTO events SELECT i, i FROM generate_series(1, 30) i");
  lead_all();
  expect_at_most(1, "SELECT * FROM events");
  expect_at_most(1, "SELECT count(*), sum(who) FROM events");
  expect_at_most(1, "SELECT * FROM events ORDER BY id LIMIT 5");
  expect_at_most(2, "SELECT id, (SELECT name FROM users WHERE id = who) FROM events");
}

TEST_F(SharedRoundTrips, writes_find_and_lock_their_rows_together) {
  const std::string check = "SELECT count(*), sum(total), count(buyer) FROM orders";
  expect_at_most(5, "DELETE FROM users WHERE id <= 30", check);
  expect_at_most(4,
                 "UPDATE users SET name = (SELECT sum(total) FROM orders WHERE buyer = users.id)",
                 "TABLE users");
  run(near,
      "CREATE TABLE notes (id int PRIMARY KEY, author int REFERENCES users ON DELETE SET NULL, "
      "reader int REFERENCES users ON DELETE SET NULL); CREATE INDEX ON notes (author)");
  run(near, "INSERT INTO notes SELECT i, i, 41 - i FROM generate_series(1, 40) i");
  lead_all();
  for (const char* level : {"serializable", "read committed"}) {
    run(far, fmt::format("SET default_transaction_isolation = '{}'", level));
    expect_at_most(8, "DELETE FROM users WHERE id <= 30", "TABLE notes");
  }
}

TEST_F(SharedRoundTrips, changed_keys_are_locked_together) {
  run(near,
      "CREATE TABLE carts (id int PRIMARY KEY, code int UNIQUE);"
      "CREATE TABLE items (cart int REFERENCES carts ON UPDATE CASCADE, n int, label int, "
      "  PRIMARY KEY (cart, n), UNIQUE (cart, label));"
      "CREATE TABLE logs (id int, day int, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);"
      "CREATE TABLE old_logs PARTITION OF logs FOR VALUES FROM (0) TO (10);"
      "CREATE TABLE new_logs PARTITION OF logs FOR VALUES FROM (10) TO (20)");
  run(near,
      "INSERT INTO carts SELECT i, i FROM generate_series(1, 50) i;"
      "INSERT INTO items SELECT id, n, n FROM carts, generate_series(1, 2) n;"
      "INSERT INTO logs SELECT i, 1 FROM generate_series(1, 50) i");
  lead_all();
  for (const char* level : {"serializable", "read committed"}) {
    run(far, fmt::format("SET default_transaction_isolation = '{}'", level));
    expect_at_most(4, "UPDATE carts SET code = code + 100", "TABLE carts");
    expect_at_most(9, "UPDATE carts SET id = id + 100", "TABLE items");
    expect_at_most(5, "UPDATE logs SET day = day + 10", "TABLE new_logs");
    // A key that is taken, by an earlier row of the statement or by a row that stays.
    for (const char* sql :
         {"UPDATE carts SET code = 100 + id % 40", "UPDATE carts SET code = id + 40 WHERE id < 30",
          "UPDATE logs SET day = 11, id = id % 40"}) {
      EXPECT_THAT(attempt(far, sql), HasSubstr("duplicate key"));
      EXPECT_EQ(attempt(far, sql), attempt(near, sql));
    }
  }
}

TEST_F(SharedRoundTrips, calls_of_functions_that_read_are_rehearsed) {
  run(near,
      "CREATE FUNCTION spent(u int) RETURNS bigint STABLE LANGUAGE sql AS "
      "  'SELECT sum(total) FROM orders WHERE buyer = u';"
      "CREATE FUNCTION totals(u int) RETURNS SETOF int LANGUAGE plpgsql AS "
      "  'BEGIN RETURN QUERY SELECT total FROM orders WHERE buyer = u; END';"
      "CREATE FUNCTION label(u int) RETURNS text LANGUAGE plpgsql SECURITY DEFINER AS $$"
      "DECLARE who text; BEGIN"
      "  SELECT name INTO STRICT who FROM users WHERE id = u;"
      "  IF u > 10 THEN RETURN who || ' ' || spent(u); END IF;"
      "  RETURN who;"
      "EXCEPTION WHEN OTHERS THEN RETURN 'nobody'; END $$");
  world->run_for(std::chrono::seconds(5));
  expect_at_most(5, "SELECT id, spent(id) FROM users");
  expect_at_most(5, "SELECT id FROM users WHERE spent(id) > 150");
  expect_at_most(5, "SELECT sum(spent(id)) FROM users");
  expect_at_most(5, "SELECT id, t FROM users, totals(id) t");
  // The first call on each branch reads by itself.
  expect_at_most(6, "SELECT label(i) FROM generate_series(1, 45) i");
  run(far, "SET default_transaction_isolation = 'read committed'");
  expect_at_most(5, "SELECT id, spent(id) FROM users");
}

TEST_F(SharedRoundTrips, a_rehearsed_function_has_no_effect) {
  run(far,
      "CREATE SEQUENCE s; CREATE TABLE seen (id int PRIMARY KEY, n int);"
      "CREATE FUNCTION note(u int) RETURNS bigint LANGUAGE plpgsql AS $$"
      "DECLARE c refcursor; who text; BEGIN"
      "  SELECT name INTO who FROM users WHERE id = u;"
      "  IF u % 4 = 0 THEN INSERT INTO seen VALUES (u, 0); END IF;"
      "  IF u % 4 = 1 THEN PERFORM nextval('s'); END IF;"
      "  IF u % 4 = 2 THEN OPEN c FOR SELECT u; END IF;"
      "  IF u % 4 = 3 THEN PERFORM set_config('a.b', current_setting('a.b') || 'x', false); END IF;"
      "  RETURN (SELECT count(*) FROM seen); END $$");
  run(far, "SET a.b = ''; BEGIN");
  std::string counts;
  for (int u = 1; u <= 30; ++u) counts += std::to_string(u / 4) + "\n";
  EXPECT_EQ(run(far, "SELECT note(i) FROM generate_series(1, 40) i LIMIT 30"), counts);
  EXPECT_EQ(run(far,
                "SELECT (SELECT count(*) FROM seen), currval('s'), (SELECT count(*) FROM "
                "pg_cursors), current_setting('a.b')"),
            "7|8|8|xxxxxxx\n");
}

TEST_F(SharedRoundTrips, a_search_of_dense_terms_reads_ever_longer_chunks) {
  run(near,
      "CREATE TABLE goods (id int PRIMARY KEY, tags int[]); CREATE INDEX ON goods USING gin "
      "(tags)");
  run(near, "INSERT INTO goods SELECT i, ARRAY[0, i % 100 + 1] FROM generate_series(1, 3000) i");
  lead_all();
  run(far, "SET enable_seqscan = off");
  expect_at_most(6, "SELECT sum(id) FROM goods WHERE tags @> '{0, 7}'");
}

TEST_F(SharedRoundTrips, policies_are_tested_together_and_show_no_traffic) {
  run(near,
      "CREATE ROLE clerk; GRANT ALL ON users, orders TO clerk;"
      "ALTER TABLE users ENABLE ROW LEVEL SECURITY;"
      "CREATE POLICY p ON users USING (20 < (SELECT min(total) FROM orders WHERE buyer = users.id))"
      "  WITH CHECK (0 = (SELECT count(*) FROM orders WHERE buyer = users.id))");
  world->run_for(std::chrono::seconds(5));
  for (Session* session : {&near, &far}) run(*session, "SET ROLE clerk");
  expect_at_most(3, "SELECT * FROM users");
  expect_at_most(2, "INSERT INTO users SELECT generate_series(101, 130)", "SELECT 1");
  EXPECT_THAT(run(far, "EXPLAIN (ANALYZE, CONSENSUS) TABLE users"), Not(HasSubstr("Network")));
}

TEST_F(SharedRoundTrips, a_rehearsal_leaves_no_error_effect_or_conflict) {
  // The row that fails is rehearsed, and never reached.
  const std::string fails_late =
      "SELECT (SELECT sum(total) / (u.id - 5) FROM orders WHERE buyer = u.id) FROM users u";
  EXPECT_EQ(run(far, fails_late + " LIMIT 4"), run(near, fails_late + " LIMIT 4"));
  EXPECT_THAT(attempt(far, fails_late), HasSubstr("division by zero"));

  run(far,
      "CREATE SEQUENCE s; CREATE FUNCTION counted(n int) RETURNS int STABLE LANGUAGE plpgsql AS "
      "$$BEGIN PERFORM nextval('s'); RETURN n; END$$");
  run(far,
      "SELECT (SELECT count(*) FROM (SELECT nextval('s')) n, orders WHERE buyer = u.id) FROM "
      "users u");
  EXPECT_EQ(run(far, "SELECT currval('s')"), "40\n");
  run(far,
      "SELECT (SELECT counted(u.id)), (SELECT count(*) FROM orders WHERE buyer = u.id) FROM users "
      "u");
  EXPECT_EQ(run(far, "SELECT currval('s')"), "80\n");

  // Order 9 is user 10's, which is fetched ahead and not used. Order 1 is user 2's.
  for (const int changed : {9, 1}) {
    run(far, "BEGIN");
    run(far,
        "SELECT (SELECT sum(total) FROM orders WHERE buyer = u) FROM generate_series(1, 40) u "
        "LIMIT 3");
    run(near, fmt::format("BEGIN; SELECT name FROM users WHERE id = 40; UPDATE orders SET total = "
                          "total + 1 WHERE id = {}; COMMIT",
                          changed));
    run(far, "UPDATE users SET name = name || '!' WHERE id = 40");
    EXPECT_EQ(attempt(far, "COMMIT").starts_with("ERROR"), changed == 1);
  }
}

TEST_F(SharedRoundTrips, own_writes_and_reads_of_the_past_are_seen) {
  const std::string write = "UPDATE orders SET buyer = 41 - buyer WHERE id % 7 = 0";
  EXPECT_EQ(rolled_back(far, write, kLatestOrders), rolled_back(near, write, kLatestOrders));
  const std::string expected = run(near, kLatestOrders);
  world->run_for(std::chrono::seconds(15));
  run(far, "SET quorate.max_staleness = '10s'");
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(run(far, kLatestOrders), expected);
    world->run_for(std::chrono::seconds(2));
  }
  EXPECT_THAT(run(far, std::string("EXPLAIN (ANALYZE, CONSENSUS) ") + kLatestOrders),
              ContainsRegex("Fetch 80 rows for [0-9]+ reads.*follower"));
}

TEST_F(SharedRoundTrips, large_answers_come_in_parts) {
  run(near, "CREATE TYPE boxed AS (t text)");  // such a value stays in its row
  run(near, "CREATE TABLE files (id int PRIMARY KEY, body boxed)");
  run(near,
      "INSERT INTO files SELECT i, ROW(repeat('x', 200000))::boxed FROM generate_series(1, 20) i");
  lead_all();
  const std::string sql =
      "SELECT sum((SELECT length((body).t) FROM files WHERE id = i)) FROM generate_series(1, 20) i";
  expect_at_most(8, sql);
  EXPECT_THAT(run(far, "EXPLAIN (ANALYZE, CONSENSUS) " + sql), HasSubstr("Fetch 6 rows for 20"));
}

TEST_F(SharedRoundTrips, explain_shows_the_traffic_of_each_step) {
  run(far, kLatestOrders);
  EXPECT_THAT(run(far, std::string("EXPLAIN (ANALYZE, CONSENSUS) ") + kLatestOrders),
              ContainsRegex("on users u[^\n]*\n *Network: round trips=1 bytes=[1-9][0-9]+ nodes=1\n"
                            ".*Network: round trips=2 bytes=[1-9][0-9]+ nodes=1\n"));
  EXPECT_THAT(run(near, "EXPLAIN (ANALYZE, CONSENSUS, FORMAT JSON) TABLE users"),
              ContainsRegex("\"Round Trips\": 0,\n *\"Bytes Received\": 0,\n *\"Nodes\": .1."));
}

// The join has sent rows when it first meets the node that has its last orders.
TEST_F(SharedRoundTrips, a_query_that_sends_rows_as_it_reads_is_not_aborted) {
  run(near, fmt::format("SELECT quorate.transfer_lease(quorate.range_of('orders', 100), {})",
                        cluster->node(1)->id().value));
  world->run_for(std::chrono::seconds(1));
  bool stop = false;
  cluster->spawn(0, keep_changing_orders(&*near.client, &stop));
  for (const char* level : {"serializable", "read committed"}) {
    run(far, fmt::format("SET default_transaction_isolation = '{}'", level));
    for (int i = 0; i < 3; ++i) {
      run(far,
          "SELECT total, repeat('x', 300) FROM generate_series(0, 1600) i LEFT JOIN orders ON id = "
          "CASE WHEN i < 1600 THEN 1 ELSE 100 END");
    }
  }
  stop = true;
  world->run_for(std::chrono::seconds(1));
}

// The second row was written after the snapshot, on a node that the reader has not met yet.
TEST_F(SharedRoundTrips, repeatable_read_that_only_reads_is_not_aborted) {
  run(near, fmt::format("SELECT quorate.transfer_lease(quorate.range_of('orders', 100), {})",
                        cluster->node(1)->id().value));
  world->run_for(std::chrono::seconds(1));
  for (Session* reader : {&far, &near}) {
    Session& writer = reader == &far ? near : far;
    const std::string before = run(*reader, "SELECT total FROM orders WHERE id = 100");
    run(*reader, "BEGIN ISOLATION LEVEL REPEATABLE READ");
    run(*reader, "SELECT total FROM orders WHERE id = 1");
    run(writer, "UPDATE orders SET total = total + 1 WHERE id IN (1, 100)");
    EXPECT_EQ(run(*reader, "SELECT total FROM orders WHERE id = 100"), before);
    run(*reader, "COMMIT");
  }
  // The clocks are read before a first statement that reads no row, too.
  const std::string total = run(far, "SELECT total FROM orders WHERE id = 100");
  run(far, "BEGIN ISOLATION LEVEL REPEATABLE READ");
  run(far, "SELECT 1");
  run(near, "UPDATE orders SET total = total + 1 WHERE id = 100");
  EXPECT_EQ(run(far, "SELECT total FROM orders WHERE id = 100"), total);
}

}  // namespace
}  // namespace quorate::sim
