// ATTACH BACKUP, through SQL alone. Some of the nodes have session reactors.
#include <gmock/gmock.h>

#include "check/sql_client.h"
#include "objects/sim/s3_server.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"
#include "sql/catalog/attachment.h"

namespace quorate::sim {
namespace {

constexpr char kAttachedTypes[] = R"(
  CREATE TYPE mood AS ENUM ('sad', 'ok', 'glad');
  CREATE DOMAIN amount AS int CHECK (VALUE >= 0);
  CREATE TYPE pair AS (m mood, n int))";
constexpr char kAttachedOrders[] = R"(
  CREATE TABLE orders (a int PRIMARY KEY, b amount, c text UNIQUE, m mood, ms mood[], p pair, ps pair[]))";
// All have the columns a, b and c.
constexpr char kAttachedTables[] = R"(
  INSERT INTO orders SELECT g, nullif(g % 17, 3), md5(g::text), m, ARRAY[m, 'ok'], (m, g)::pair, ARRAY[(m, 1)::pair]
    FROM (SELECT g, (enum_range(NULL::mood))[1 + g % 3] m FROM generate_series(1, 300) g) s;
  CREATE INDEX ON orders (b DESC) INCLUDE (ms);
  CREATE INDEX ON orders (p DESC);
  CREATE INDEX ON orders (lower(c));
  CREATE INDEX ON orders USING gin (ms);
  CREATE TABLE keyed (a int, b int, c text, p pair PRIMARY KEY);
  CREATE INDEX ON keyed (b);
  INSERT INTO keyed SELECT a, b, c, p FROM orders;
  CREATE TABLE heap AS SELECT a, m AS gone, b, c FROM orders;
  CREATE INDEX ON heap (a);
  ALTER TABLE heap DROP gone, ADD late mood[] DEFAULT '{glad}';
  CREATE TABLE heads (a int PRIMARY KEY, b int, c text) WITH (interleave = 'w');
  CREATE TABLE lines (a int REFERENCES heads, b int, c text, PRIMARY KEY (a, b)) WITH (interleave = 'w');
  CREATE INDEX ON lines (a, c);
  CREATE INDEX ON lines (b);
  INSERT INTO heads SELECT a, b, c FROM orders WHERE a < 40;
  INSERT INTO lines SELECT a, g, md5(c || g) FROM heads, generate_series(1, CASE a WHEN 9 THEN 300 ELSE a % 4 END) g;
  CREATE TABLE words (a int, b int, c text PRIMARY KEY) WITH (interleave = 'x');
  INSERT INTO words SELECT a, b, c FROM orders;
  CREATE TABLE parts (a int, b int, c text, m mood, PRIMARY KEY (a, m)) PARTITION BY LIST (m);
  CREATE TABLE sad PARTITION OF parts FOR VALUES IN ('sad');
  CREATE TABLE rest PARTITION OF parts DEFAULT;
  CREATE INDEX ON parts (b);
  INSERT INTO parts SELECT a, b, c, m FROM orders;
  CREATE MATERIALIZED VIEW kept AS SELECT a, b, c FROM orders WHERE a < 50;
  CREATE MATERIALIZED VIEW unfilled AS SELECT 1 WITH NO DATA;
  CREATE SCHEMA s;
  CREATE TABLE s.nothing (id serial))";

std::string draw_attached_query(runtime::Random& random) {
  const auto pick = [&random](std::vector<std::string> of) { return of[random.below(of.size())]; };
  const std::vector<std::string> tables = {"orders", "keyed", "heap",  "heads", "lines",
                                           "lines",  "words", "parts", "kept"};
  const std::string table = pick(tables), other = pick(tables);
  const std::string op = pick({"=", "<", "<=", ">", ">="}), way = pick({"", " DESC"});
  const uint64_t n = random.below(20), m = random.below(20);
  std::string test = pick({"true", fmt::format("t.a {} {}", op, n), fmt::format("t.b {} {}", op, n),
                           fmt::format("t.a = 9 AND t.b {} {}", op, n), "t.b IS NULL",
                           fmt::format("t.a IN ({}, {}, 1000)", n, m),
                           fmt::format("t.a BETWEEN {} AND {}", n, n + m),
                           fmt::format("t.c {} md5('{}')", op, n)});
  if ((table == "orders" || table == "keyed") && random.chance(0.5))
    test = fmt::format("t.p {} '(ok,{})'::pair", op, 3 * n + 1);
  const std::string column = pick({"a", "b", "c"});
  return pick(
      {fmt::format("SELECT md5(string_agg(t::text, '' ORDER BY t::text)) FROM {} t WHERE {}", table,
                   test),
       fmt::format("SELECT count(*), sum(b), max(a) FROM {} t WHERE {}", table, test),
       fmt::format("SELECT {0} FROM {1} t WHERE {2} ORDER BY {0}{3} LIMIT {4}", column, table, test,
                   way, 1 + m),
       fmt::format("SELECT {0} FROM {1} t WHERE {2} ORDER BY {0}{3}", column, table, test, way),
       fmt::format("SELECT count(*), min(o.c) FROM {} t JOIN {} o ON o.a = t.b WHERE {}", table,
                   other, test)});
}

class Attach : public ClusterFixture {
 protected:
  static constexpr size_t kClients = 2;  // their host
  static constexpr std::chrono::seconds kPatience{200};
  static constexpr char kBackUp[] = "BACKUP INTO 's3://bucket/b'";
  static constexpr char kAttach[] = "ATTACH BACKUP 's3://bucket/b' AS old";

  void begin(uint64_t seed) {
    SimCluster::Options options;
    options.make_node = adjusted_sql_nodes([](node::NodeOptions& o) {
      o.catalog = {};
      o.space = {};
      o.backup = {.writer = {8'000, 1'000, 2'000}, .scrypt_cost = 1};
      o.backup.grace = std::chrono::seconds(1);
      o.backup.merge_widths = {3, 2, 2};
      o.backup.manifests_per_sweep = 2;
    });
    form(seed, options);
    s3.emplace(*world);
    pass(2);
    connect(0);
  }
  void fill() {
    for (const char* sql : {kAttachedTypes, kAttachedOrders, kAttachedTables}) run(sql);
  }
  void pass(int seconds) { world->run_for(std::chrono::seconds(seconds)); }
  void connect(size_t to, check::SqlLogin login = {}) {
    client.emplace(cluster->node(kClients)->env(), std::move(login));
    EXPECT_TRUE(
        cluster->run(kClients, client->connect(sql_addresses(*cluster)[to], kPatience)).ok());
  }
  // All values, with blanks between them; or the error.
  std::string ask(const std::string& sql) {
    const auto answer = cluster->run(kClients, client->query(sql, kPatience));
    if (!answer.ok()) return "error " + std::string(answer.status().message());
    std::string text = answer->copied;
    for (const auto& values : answer->rows)
      for (const auto& value : values) text += (text.empty() ? "" : " ") + value.value_or("null");
    return text;
  }
  std::string run(const std::string& sql) {
    const std::string text = ask(sql);
    EXPECT_FALSE(text.starts_with("error ")) << sql << ": " << text;
    return text;
  }
  void expect_error(const std::string& sql, const std::string& start) {
    EXPECT_THAT(ask(sql), testing::StartsWith("error " + start)) << sql;
  }
  uint64_t bytes_fetched_by(const std::string& sql) {
    const Counter& all =
        cluster->node(0)->env().metrics->counter("quorate_attached_bytes_fetched_total");
    const uint64_t before = all.value();
    run(sql);
    return all.value() - before;
  }
  range::RowSet sources() {
    const auto txn = cluster->node(0)->txn().begin({});
    txn->begin_statement();
    txn::ScanOptions scan;
    scan.span = {sql::attached_source_key(TableId(0)),
                 sql::attached_source_key(TableId(UINT32_MAX))};
    return *cluster->run(0, txn->scan(scan, &scan.span));
  }

  std::optional<objects::S3Server> s3;
  std::optional<check::SqlClient> client;
};

TEST_F(Attach, random_queries_give_what_they_gave_on_the_original) {
  begin(1);
  fill();
  run(kBackUp);
  run("DELETE FROM orders WHERE a % 11 = 0; UPDATE lines SET c = 'x' WHERE b % 5 = 0; ANALYZE "
      "heap");
  run(kBackUp);
  runtime::Random random(1);
  std::map<std::string, std::string> answers;
  while (answers.size() < 400) {
    const std::string query = draw_attached_query(random);
    answers[query] = run(query);
  }
  run("TRUNCATE orders, keyed, heads, lines; DROP TABLE heap, words, parts");
  run("CREATE DATABASE other");
  s3->faults.busy = s3->faults.cut_body = 0.02;
  // Here the types are the live ones, and there they are copies with other OIDs.
  for (const char* database : {"postgres", "other"}) {
    connect(0, {.database = database});
    run(kAttach + std::string(" WITH (database = 'postgres')"));
    size_t asked = 0;
    for (const auto& [query, answer] : answers) {
      if (asked++ % 50 == 0)
        connect(asked % 3, {.database = database, .search_path = "old,public"});
      ASSERT_EQ(ask(query), answer) << database << ": " << query;
    }
    EXPECT_EQ(run("SELECT count(*) FROM old_s.nothing"), "0");
    expect_error("TABLE old.unfilled", "42P01");
  }
}

TEST_F(Attach, rows_come_back_also_into_types_that_were_made_again) {
  begin(2);
  fill();
  const std::string all = "SELECT * FROM orders ORDER BY a", before = run(all);
  run(kBackUp);
  run(kAttach);
  run("DELETE FROM orders WHERE a > 7; UPDATE orders SET ms = NULL");
  run("UPDATE orders o SET ms = x.ms FROM old.orders x WHERE x.a = o.a");
  run("INSERT INTO orders SELECT * FROM old.orders x WHERE NOT EXISTS (SELECT FROM orders WHERE a "
      "= x.a)");
  EXPECT_EQ(run(all), before);
  EXPECT_EQ(run("COPY old.orders TO STDOUT"), run("COPY orders TO STDOUT"));
  EXPECT_EQ(run("BEGIN; DECLARE c CURSOR WITH HOLD FOR SELECT a FROM old.orders ORDER BY a DESC; "
                "MOVE 280 c; COMMIT; FETCH 2 c"),
            "20 19");
  EXPECT_EQ(run("SELECT count(*) FROM quorate.verify()"), "0");
  pass(10);
  EXPECT_EQ(run("SET quorate.max_staleness = '5s'"), "");
  EXPECT_EQ(run("SELECT b FROM old.orders WHERE a = 5"), "5");
  run("DETACH BACKUP old");
  connect(1);
  EXPECT_EQ(run("SELECT count(*) FROM old.heads AS OF SYSTEM TIME '-5s'"), "39");
  run("DROP SCHEMA public CASCADE; CREATE SCHEMA public");
  for (const char* sql : {kAttachedTypes, kAttachedOrders, kAttach}) run(sql);
  run("INSERT INTO orders SELECT * FROM old.orders");
  run("DETACH BACKUP old");
  EXPECT_EQ(run(all), before);
  EXPECT_EQ(run("SELECT count(*) FROM quorate.verify()"), "0");
}

TEST_F(Attach, nothing_changes_it_and_nothing_is_left_of_it) {
  begin(3);
  fill();
  run(kBackUp);
  run(kAttach);
  run("CREATE VIEW v AS TABLE old.heads");
  for (const char* sql : {"INSERT INTO old.heads VALUES (0)",
                          "UPDATE old.parts SET b = 1 WHERE false",
                          "DELETE FROM v",
                          "COPY old.heads FROM STDIN",
                          "MERGE INTO old.heads USING orders ON false WHEN MATCHED THEN DELETE",
                          "SELECT FROM old.heads FOR KEY SHARE",
                          "SELECT FROM v FOR UPDATE SKIP LOCKED",
                          "TRUNCATE old.heap",
                          "DROP TABLE old.heap",
                          "DROP TABLE old.sad",
                          "ALTER TABLE old.heap ADD x int",
                          "ALTER TABLE old.heap ALTER a TYPE bigint",
                          "ALTER TABLE old.heap SET SCHEMA s",
                          "ALTER TABLE old.parts DETACH PARTITION old.sad",
                          "CREATE INDEX ON old.heap (c)",
                          "CREATE INDEX CONCURRENTLY ON old.heap (c)",
                          "DROP INDEX old.heap_a_idx",
                          "REINDEX TABLE old.heap",
                          "ALTER TABLE old.heads SPLIT AT VALUES (5)",
                          "CREATE TABLE child (a int REFERENCES old.heads)",
                          "CREATE TABLE more PARTITION OF old.parts FOR VALUES IN (NULL)",
                          "CREATE TABLE old.t ()",
                          "CREATE SEQUENCE old.q",
                          "CREATE TYPE old.e AS ENUM ()",
                          "ALTER TABLE s.nothing SET SCHEMA old",
                          "DROP SCHEMA old_s CASCADE",
                          "ALTER SCHEMA old RENAME TO older",
                          "DROP DOMAIN amount CASCADE"})
    expect_error(sql, "25006");
  expect_error("SELECT * FROM quorate.verify('old.heap')", "0A000");
  expect_error(kAttach, "42710");
  expect_error("ATTACH BACKUP 's3://bucket/b' AS s", "42P06");
  expect_error("ATTACH BACKUP 's3://bucket/b' AS pg", "42939");
  expect_error("ATTACH BACKUP 's3://bucket/b' AS " + std::string(63, 'x'), "42622");
  expect_error("ATTACH BACKUP 's3://bucket/b' AS x WITH (database = 'none')", "3D000");

  run("CREATE USER guest; GRANT USAGE ON SCHEMA old TO guest; GRANT SELECT ON old.heads TO guest");
  connect(1, {.user = "guest"});
  EXPECT_EQ(run("SELECT count(*) FROM old.heads"), "39");
  expect_error("TABLE old.orders", "42501");
  expect_error("DETACH BACKUP old", "42501");
  connect(0);
  expect_error("DETACH BACKUP old", "2BP01");
  run("BEGIN; DETACH BACKUP old CASCADE; ROLLBACK");
  run("CREATE USER boss SUPERUSER");
  for (const char* end :
       {"DETACH BACKUP old CASCADE", "DROP SCHEMA old, old_s CASCADE", "DROP OWNED BY boss"}) {
    EXPECT_EQ(sources().size(), 11u) << end;
    run(end);
    EXPECT_EQ(sources().size(), 0u) << end;
    run("SET ROLE boss");
    run(kAttach);
  }
  run("CREATE DATABASE other");
  connect(1, {.database = "other"});
  run(kAttach + std::string(" WITH (database = 'postgres')"));
  connect(0);
  run("DROP DATABASE other");
  EXPECT_EQ(sources().size(), 11u);
  pass(60);
  EXPECT_EQ(run("SELECT count(*) FROM lines"), run("SELECT count(*) FROM old.lines"));
}

TEST_F(Attach, fetches_little_and_tells_of_outage_damage_and_expiry) {
  begin(4);
  run("CREATE TABLE t (id int PRIMARY KEY, v text)");
  run("INSERT INTO t SELECT g, md5(g::text) FROM generate_series(1, 4000) g");
  run("CREATE FUNCTION f() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM old.t; "
      "END'");
  run(kBackUp);
  run(kAttach);
  const std::string scan = "SELECT count(v) FROM old.t";
  EXPECT_EQ(
      bytes_fetched_by("ANALYZE; SELECT * FROM quorate.verify(); SELECT pg_table_size('old.t')"),
      0u);
  const uint64_t point = bytes_fetched_by("SELECT v FROM old.t WHERE id = 2000");
  EXPECT_GT(point, 0u);
  EXPECT_GT(bytes_fetched_by(scan), 10 * point);
  EXPECT_EQ(bytes_fetched_by(scan), 0u);
  EXPECT_EQ(run("ANALYZE old.t; SELECT reltuples FROM pg_class WHERE oid = 'old.t'::regclass"),
            "4000");

  connect(1);
  s3->faults.outage = true;
  expect_error("SET LOCAL statement_timeout = '1s'; " + scan, "57014");
  client->cancel_after(std::chrono::seconds(1));
  expect_error(scan, "57014");
  expect_error("SELECT f()", "58030");
  s3->faults.outage = false;

  const auto sound = s3->objects;
  for (auto& [name, bytes] : s3->objects)
    if (name.find("/data/") != name.npos) bytes[bytes.size() / 3] ^= 1;
  expect_error(scan, "XX001");
  s3->objects = sound;
  EXPECT_EQ(run("SELECT count(v) FROM old.t WHERE id < 5"), "4");

  for (int i = 0; i < 3; ++i) {
    pass(3);
    run(kBackUp + std::string(" WITH (full, retention = '1 second')"));
  }
  for (const size_t node : {1, 2}) {
    connect(node);
    expect_error(scan, "58P01 the attached backup of ");
  }
  s3->faults.outage = true;
  run("DETACH BACKUP old");
}

TEST_F(Attach, keeps_its_moment_while_the_logs_are_merged) {
  begin(7);
  run("CREATE TABLE t AS SELECT 0 AS n; CREATE TABLE u AS TABLE t");
  run(kBackUp + std::string(" WITH (continuous, period = '1s')"));
  for (int i = 0; i < 30; ++i) {
    if (i == 2) {
      run("ATTACH BACKUP 's3://bucket/b' AS OF SYSTEM TIME '" + run("SELECT now()") + "' AS old");
      EXPECT_EQ(run("TABLE old.t"), "2");
      pass(1);
    }
    run("UPDATE t SET n = n + 1; INSERT INTO u SELECT generate_series(1, 100)");
    pass(1);
  }
  for (const size_t node : {0, 1}) {
    connect(node);
    EXPECT_EQ(run("SELECT (TABLE old.t), count(*) FROM old.u"), "2 201");
  }
}

TEST_F(Attach, outlasts_restarts_but_its_key_is_in_no_backup) {
  begin(5);
  run("CREATE TYPE e AS ENUM ('x'); CREATE TABLE t AS SELECT 'x'::e");
  const std::string with = " WITH (passphrase = 'two words')";
  run(kBackUp + with);
  run("DROP TABLE t; DROP TYPE e");
  expect_error(kAttach, "28P01");
  run(kAttach + with);
  run("ATTACH BACKUP 's3://bucket/b' AS unused" + with);
  run(kBackUp + with);
  cluster->kill(1, runtime::SimCrash::kProcess);
  cluster->start_all();
  pass(20);
  connect(1);
  run("CREATE TABLE saved AS TABLE old.t");
  run("BACKUP INTO 's3://bucket/second'");
  const auto objects = s3->objects;
  client.reset();
  s3.reset();

  begin(6);
  s3->objects = objects;
  run("RESTORE CLUSTER FROM 's3://bucket/second'");
  EXPECT_EQ(sources().size(), 0u);
  EXPECT_EQ(run("TABLE saved"), "x");
  expect_error("TABLE unused.t", "42P01");
  expect_error("TABLE old.t", "55000");
  run("ALTER TYPE old.e SET SCHEMA public; DETACH BACKUP old");
  run("RESTORE DATABASE postgres FROM 's3://bucket/second' INTO again");
  connect(0, {.database = "again"});
  expect_error("TABLE old.t", "55000");
  run("DETACH BACKUP old CASCADE");
}

}  // namespace
}  // namespace quorate::sim
