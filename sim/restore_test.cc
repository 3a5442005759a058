// RESTORE and --restore-from, into clusters that have a past of their own.
#include "backup/restore/restore.h"

#include <gmock/gmock.h>

#include "backup/restore/restore_copy.h"
#include "backup/saved_keys.h"
#include "check/sql_client.h"
#include "objects/sim/s3_server.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class Restore : public ClusterFixture {
 protected:
  using Client = std::unique_ptr<check::SqlClient>;
  using Seconds = std::chrono::seconds;
  static constexpr Seconds kPatience{120};
  static constexpr int kEntries = 3'000;  // of fill()
  const std::string restore = "RESTORE CLUSTER FROM 's3://bucket/b'";
  const std::string back_up = "BACKUP INTO 's3://bucket/b'";

  void SetUp() override {
    SimCluster::Options options;
    options.nodes = 1;
    options.make_node = make_sql_node;
    form(1, options);
    bucket.emplace(*world);
    outside.emplace(*world, "clients");
    main = connect(0);
  }

  void lose_cluster(size_t nodes, SimCluster::Options options) {
    main.reset();
    for (size_t i = 0; i < cluster->size(); ++i) cluster->kill(i, runtime::SimCrash::kProcess);
    lost.push_back(std::move(cluster));
    options.nodes = nodes;
    options.host_prefix = fmt::format("c{}n", lost.size());
    options.node.upkeep.history = Seconds(5);
    cluster = std::make_unique<SimCluster>(*world, std::move(options));
    ASSERT_EQ(cluster->form(kPatience), "");
  }

  void move_to(size_t nodes, PlantedBugs planted = {}) {
    SimCluster::Options options;
    options.make_node = make_sql_node;
    options.node.planted = planted;
    lose_cluster(nodes, options);
    main = connect(0);
    world->run_for(Seconds(1));
  }

  sql::CatalogHead head() {
    const auto txn = cluster->node(0)->txn().begin({});
    txn->begin_statement();
    return cluster->run(0, sql::catalog_store::read_head(txn.get(), txn::LockMode::kNone))->head;
  }

  bool soon(const std::function<bool()>& holds) {
    for (const runtime::Instant end = world->now() + kPatience; world->now() < end;) {
      if (holds()) return true;
      world->run_for(std::chrono::milliseconds(250));
    }
    return false;
  }

  Status log_in(check::SqlClient& client, size_t host) {
    return outside->run(client.connect(sql_addresses(*cluster)[host], kPatience));
  }
  Client connect(size_t host, check::SqlLogin login = {}) {
    auto client = std::make_unique<check::SqlClient>(outside->env(), std::move(login));
    EXPECT_TRUE(soon([&] { return log_in(*client, host).ok(); }));
    return client;
  }

  // The values with blanks between them.
  std::string run(const Client& client, const std::string& text) {
    const auto answer = outside->run(client->query(text, kPatience));
    EXPECT_TRUE(answer.ok()) << text << ": " << answer.status().to_string();
    std::string out;
    for (size_t i = 0; answer.ok() && i < answer->rows.size(); ++i)
      for (const auto& value : answer->rows[i])
        out += (out.empty() ? "" : " ") + value.value_or("null");
    return out;
  }
  std::string run(const std::string& text) { return run(main, text); }
  std::string error(const Client& client, const std::string& text) {
    return outside->run(client->query(text, kPatience)).status().to_string();
  }
  void expect_error(const std::string& text, const std::string& pattern) {
    EXPECT_THAT(error(main, text), testing::ContainsRegex(pattern));
  }
  void expect_state(const std::string& job, const std::string& state) {
    const std::string query = "SELECT state FROM quorate.jobs WHERE job_id = " + job;
    EXPECT_TRUE(soon([&] { return run(query) == state; })) << run("TABLE quorate.jobs");
  }

  void fill() {
    run("CREATE TABLE t (id serial PRIMARY KEY, v text UNIQUE)");
    run("CREATE TABLE woven (a int, b int, PRIMARY KEY (a, b)) WITH (interleave = g)");
    run("INSERT INTO t (v) SELECT md5(n::text) FROM generate_series(1, 1000) n");
    run("INSERT INTO woven SELECT n / 100, n FROM generate_series(1, 1000) n");
    filled = digest(main);
  }
  std::string digest(const Client& client) {
    return run(client,
               "SELECT md5(string_agg(t::text, '' ORDER BY id)), (SELECT sum(a * b) FROM woven), "
               "'t'::regclass::oid FROM t");
  }
  void expect_filled() {
    EXPECT_EQ(digest(main), filled);
    EXPECT_EQ(run("SELECT * FROM quorate.verify()"), "");
  }
  std::string tables() {
    return run("SELECT relname FROM pg_class WHERE oid >= 16384 AND relkind = 'r' ORDER BY 1");
  }

  // Live entries of user tables on the first host, whether or not the catalog names them.
  int entries(Timestamp written_before = Timestamp::max()) {
    storage::RowIteratorOptions options;
    options.span = backup::saved_tables();
    options.ts = Timestamp::max();
    int count = 0;
    for (auto it = cluster->node(0)->store().engine().view_now().rows(options); it->valid();
         it->next())
      count += it->ts() < written_before;
    return count;
  }
  // The bucket goes away when so many have arrived.
  void stall_at(int count) {
    for (int ms = 0; entries() < count && ms < 100'000; ++ms)
      world->run_for(std::chrono::milliseconds(1));
    bucket->faults.outage = true;
    world->run_for(Seconds(1));
    EXPECT_GE(entries(), count);
    EXPECT_LT(entries(), kEntries);
  }
  std::string restore_in_part(const Client& client) {
    const std::string job = run(client, restore + " WITH (detached)");
    stall_at(300);
    return job;
  }

  std::optional<objects::S3Server> bucket;
  std::optional<runtime::SimNodeEnv> outside;
  std::vector<std::unique_ptr<SimCluster>> lost;
  Client main;
  std::string filled;
};

TEST(RestoreFormat, is_frozen) {
  const backup::RestoreSpecification job{
      .source = {"u",
                 {"n", "p", "o", "s"},
                 {.layers = {{"d", 1, "a", "z", 2, 3, "h", {4, 5, 6}}}},
                 Timestamp(7)},
      .storage = {8, {0, 9}},
      .recovered = Timestamp(10)};
  EXPECT_EQ(to_hex(encode(job)),
            "010175016e0170016f0173010164010161017a020301680405060000000000000000000000000000000000"
            "000700000000000000080200090a00000000"
            "00000000");
  backup::RestoreSpecification partial{.plan = backup::RestorePlan{.found_schemas = {{"s", 7}}}};
  const std::string first_format = to_hex(encode(partial));
  partial.format = 2;
  EXPECT_EQ(to_hex(encode(partial)), "02" + first_format.substr(2) + "01017307");
  EXPECT_EQ(to_hex(encode(backup::CopiedPiece{.span = {"a", "b"}, .rows = 2})), "010161016202");
}

TEST_F(Restore, all_nodes_of_a_larger_cluster_have_it_at_once) {
  fill();
  run("CREATE TABLESPACE far LOCATION '' WITH (replicas = 5, nodes = 'region=moon')");
  run("ALTER TABLE t SET TABLESPACE far");
  run("CREATE TABLE sampled AS SELECT n, 0 AS v FROM generate_series(1, 50) n");
  run("ANALYZE sampled");
  run("UPDATE sampled SET v = n");  // new statistics would differ
  run(back_up);
  move_to(3);
  const Client second = connect(1), third = connect(2);
  run(restore);
  EXPECT_EQ(digest(third), filled);
  EXPECT_EQ(digest(second), filled);
  expect_filled();
  EXPECT_EQ(run("SELECT count(*) > 1 FROM quorate.ranges WHERE range_id > 3"), "t");
  EXPECT_EQ(run("SELECT is_met FROM quorate.placement WHERE table_name = 't'"), "f");
  EXPECT_EQ(run(third, "INSERT INTO t (v) VALUES ('new') RETURNING id > 1000"), "t");
  EXPECT_TRUE(soon([this] {
    return run("SELECT min(n_distinct), max(n_distinct) FROM pg_stats WHERE tablename = "
               "'sampled'") == "-1 1";
  }));
}

TEST_F(Restore, takes_the_image_of_exactly_the_time) {
  run("CREATE TABLE t AS SELECT 1 AS n");
  const auto first = outside->run(main->query(back_up, kPatience));
  const std::string time = *first->rows[0][2];
  run("UPDATE t SET n = 2");
  run(back_up);
  move_to(1);
  const std::string before = run("SELECT '" + time + "'::timestamptz - interval '1 microsecond'");
  expect_error(restore + " AS OF SYSTEM TIME '" + before + "'", "22023.*the oldest is of");
  const std::string after = run("SELECT '" + time + "'::timestamptz + interval '1 microsecond'");
  expect_error(restore + " AS OF SYSTEM TIME '" + after + "'", "22023.*lies in a gap");
  expect_error(restore + " AS OF SYSTEM TIME '2099-01-01'", "22023.*reaches only to");
  EXPECT_THAT(run(restore + " AS OF SYSTEM TIME '" + time + "'"), testing::HasSubstr(time));
  EXPECT_EQ(run("TABLE t"), "1");
  expect_error(restore, "55000.*table \"postgres.public.t\"");
  run("DROP TABLE t");
  run(restore);
  EXPECT_EQ(run("TABLE t"), "2");
}

TEST_F(Restore, garbage_and_caches_of_dropped_objects_with_the_same_ids_do_no_harm) {
  move_to(1);
  fill();
  const std::string oid = run("SELECT 't'::regclass::oid");
  run(back_up);
  move_to(1);
  run("CREATE TABLE t (id serial PRIMARY KEY, v bigint UNIQUE, w bool)");
  ASSERT_EQ(run("SELECT 't'::regclass::oid"), oid);
  run("CREATE TABLE woven (a int, b int, PRIMARY KEY (a, b)) WITH (interleave = g)");
  run("ALTER SEQUENCE t_id_seq CACHE 100");
  run("INSERT INTO t (v) VALUES (1); INSERT INTO woven VALUES (1, 5000)");
  digest(main);
  run("DROP TABLE t, woven");
  run(restore);
  expect_filled();
  EXPECT_TRUE(soon([this] { return entries() == kEntries; }));
  world->run_for(Seconds(30));
  expect_filled();
}

TEST_F(Restore, a_block_of_a_dropped_sequence_is_void) {
  run("CREATE SEQUENCE s START 500 CACHE 100");
  const std::string oid = run("SELECT 's'::regclass::oid");
  run(back_up);
  move_to(1);
  run("CREATE SEQUENCE s CACHE 100");
  ASSERT_EQ(run("SELECT nextval('s'), 's'::regclass::oid"), "1 " + oid);
  run("DROP SEQUENCE s");
  run(restore);
  EXPECT_EQ(run("SELECT nextval('s')"), "500");
}

TEST_F(Restore, pooled_ids_go_to_no_new_object) {
  run("CREATE TABLE a (); CREATE TABLE b (); CREATE TABLE c (); CREATE TABLE d ()");
  run(back_up);
  const auto tables_after = [this](PlantedBugs planted) {
    move_to(1, planted);
    run("BEGIN; CREATE TABLE x (); ROLLBACK");
    run(restore);
    error(main, "CREATE TEMP TABLE x ()");
    main = connect(0);
    return run("SELECT count(*) FROM pg_tables WHERE schemaname = 'public'");
  };
  EXPECT_EQ(tables_after({}), "4");
#ifdef QUORATE_PLANTED_BUGS
  EXPECT_NE(tables_after(PlantedBugs::only("oid_floor_ignored")), "4");
#endif
}

TEST_F(Restore, open_schema_changes_fail) {
  run("CREATE TABLE t (a int PRIMARY KEY CHECK (a > 0))");
  run(back_up);
  move_to(1);
  const Client other = connect(0);
  // The next id is that of a part of t, which has no descriptor to conflict with.
  run("CREATE TABLE x (); DROP TABLE x");
  run(other, "BEGIN; CREATE TABLE early ()");
  const Client undoing = connect(0), reading = connect(0);
  run(undoing, "BEGIN; CREATE TABLE undone ()");
  run(reading, "BEGIN; CREATE TABLE unread ()");
  run(restore);
  run(undoing, "ROLLBACK");
  EXPECT_THAT(error(reading, "TABLE unread"), testing::StartsWith("40001"));
  EXPECT_THAT(error(other, "COMMIT"), testing::StartsWith("40001"));
  run(other, "CREATE TABLE early ()");
  EXPECT_EQ(tables(), "early t");
}

TEST_F(Restore, the_session_of_a_dropped_role_does_not_become_a_restored_role) {
  run("CREATE USER boss SUPERUSER; CREATE TABLE secret ()");
  const std::string oid = run("SELECT 'boss'::regrole::oid");
  run(back_up);
  move_to(1);
  run("CREATE USER guest");
  ASSERT_EQ(run("SELECT 'guest'::regrole::oid"), oid);
  const Client guest = connect(0, {.user = "guest"});
  expect_error(restore, "55000.*role \"guest\"");
  run("DROP USER guest");
  run(restore);
  EXPECT_THAT(error(guest, "TABLE secret"), testing::StartsWith("57P01"));
  run(connect(0, {.user = "boss"}), "TABLE secret");
}

TEST_F(Restore, built_in_objects_are_replaced_also_the_database_of_the_session) {
  run("CREATE DATABASE shop");
  main = connect(0, {.database = "shop"});
  run("DROP DATABASE postgres");
  run("CREATE TABLE t ()");
  run(back_up);
  move_to(1);
  run("DROP SCHEMA public; CREATE SCHEMA public");
  run("ALTER ROLE postgres PASSWORD 'here'; ALTER ROLE postgres SET work_mem = '7MB'");
  run(restore);
  expect_error("SELECT * FROM pg_class", "57P01");
  main = connect(0, {.database = "shop"});
  EXPECT_EQ(tables(), "t");
  EXPECT_NE(run("SHOW work_mem"), "7MB");
  EXPECT_EQ(run("SELECT rolpassword IS NULL FROM pg_authid WHERE oid = 10"), "f");
}

TEST_F(Restore, a_session_does_not_move_to_a_database_that_gets_the_id_of_its_own) {
  move_to(1);
  run("CREATE DATABASE shop");
  const std::string oid = run("SELECT oid FROM pg_database WHERE datname = 'shop'");
  run(back_up);
  move_to(1);
  main = connect(0, {.database = "template1"});
  run("DROP DATABASE postgres");
  run("CREATE DATABASE postgres");
  ASSERT_EQ(run("SELECT oid FROM pg_database WHERE datname = 'postgres'"), oid);
  main = connect(0);
  run(restore);
  expect_error("SELECT current_database()", "57P01");
}

TEST_F(Restore, leaves_out_what_was_dropped_temporary_or_half_done) {
  move_to(1);
  fill();
  run("CREATE INDEX gone ON woven (a, b DESC); CREATE TABLE old AS TABLE t");
  run("DROP INDEX gone; DROP TABLE old");
  run("CREATE TEMP TABLE scratch AS TABLE t; CREATE DOMAIN pg_temp.brief AS int");
  run("CREATE TABLE leaning (a int, b pg_temp.brief)");
  const Client writer = connect(0), builder = connect(0);
  run(writer, "BEGIN; INSERT INTO t (v) VALUES ('open')");
  auto building = [](check::SqlClient* client) -> runtime::Task<void> {
    auto query = client->query("CREATE INDEX CONCURRENTLY half ON t (v, id)", kPatience);
    (void)co_await query;
  };
  runtime::TaskScope scope(outside->executor());
  scope.spawn(building(builder.get()));
  const std::string invalid = "SELECT count(*) FROM pg_index WHERE NOT indisvalid";
  ASSERT_TRUE(soon([&] { return run(invalid) == "1"; }));
  run(back_up);
  move_to(1);
  run(restore);
  EXPECT_EQ(tables(), "leaning t woven");
  EXPECT_EQ(run("SELECT column_name FROM information_schema.columns WHERE table_name = 'leaning'"),
            "a");
  EXPECT_EQ(run(invalid), "0");
  expect_filled();
  EXPECT_EQ(entries(), kEntries);
  run("CREATE INDEX half ON t (v, id)");
}

TEST_F(Restore, a_permanent_object_that_is_made_meanwhile_fails_it_and_the_space_returns) {
  fill();
  run(back_up);
  move_to(1);
  const std::string job = restore_in_part(main);
  EXPECT_EQ(tables(), "");
  run("CREATE TABLE mine AS SELECT 7");
  bucket->faults.outage = false;
  expect_state(job, "failed");
  EXPECT_THAT(run("SELECT error FROM quorate.jobs"), testing::HasSubstr("mine"));
  EXPECT_TRUE(soon([this] { return entries() == 1; }));
  EXPECT_EQ(tables(), "mine");
  EXPECT_EQ(run("TABLE mine"), "7");
}

TEST_F(Restore, goes_on_after_a_pause_and_beside_a_temporary_table) {
  fill();
  run(back_up);
  move_to(1);
  const std::string job = restore_in_part(main);
  run("PAUSE JOB " + job);
  world->run_for(Seconds(2));
  bucket->faults.outage = false;
  expect_error(restore, "55006");
  run("CREATE TEMP TABLE mine AS SELECT 7");
  const int copied = entries();
  const Timestamp paused = cluster->node(0)->txn().now();
  run("RESUME JOB " + job);
  expect_state(job, "succeeded");
  expect_filled();
  EXPECT_EQ(entries(paused), copied);
  EXPECT_EQ(run("TABLE mine"), "7");
}

TEST_F(Restore, may_be_tried_again_at_once_after_a_cancel) {
  fill();
  run(back_up);
  move_to(1);
  const std::string job = restore_in_part(main);
  run("CANCEL JOB " + job);
  expect_state(job, "canceled");
  bucket->faults.outage = false;
  run(restore);
  expect_filled();
  EXPECT_GT(entries(), kEntries);
  EXPECT_TRUE(soon([this] { return entries() == kEntries; }));
  expect_filled();
}

TEST_F(Restore, a_cancel_after_the_last_commit_is_too_late) {
  fill();
  run(back_up);
  move_to(3);
  connect(2);
  const std::string job = run(restore + " WITH (detached)");
  // The job then waits until this node's lease has ended.
  while (entries() < kEntries - 500) world->run_for(std::chrono::milliseconds(1));
  cluster->kill(2, runtime::SimCrash::kProcess);
  ASSERT_TRUE(soon([this] { return head().restored; }));
  run("CANCEL JOB " + job);
  expect_state(job, "succeeded");
  world->run_for(Seconds(30));
  EXPECT_EQ(digest(main), filled);
}

TEST_F(Restore, names_a_missing_object_and_shows_nothing) {
  fill();
  run(back_up);
  move_to(1);
  const auto largest =
      std::ranges::max_element(bucket->objects, {}, [](const auto& o) { return o.second.size(); });
  auto object = bucket->objects.extract(largest);
  expect_error(restore, "XX001.*" + object.key().substr(2));
  EXPECT_EQ(tables(), "");
  bucket->objects.insert(std::move(object));
  run(restore);
  expect_filled();
}

TEST_F(Restore, another_node_takes_it_over) {
  fill();
  run(back_up + " WITH (passphrase = 'p')");
  move_to(3);
  const std::string job = run(connect(1), restore + " WITH (detached, passphrase = 'p')");
  stall_at(300);
  cluster->kill(1, runtime::SimCrash::kProcess);
  bucket->faults.outage = false;
  world->run_for(Seconds(10));
  expect_state(job, "succeeded");
  EXPECT_EQ(digest(main), filled);
}

TEST_F(Restore, at_start_runs_once_across_restarts_and_admits_no_client_before) {
  fill();
  run(back_up);
  bucket->faults.outage = true;
  SimCluster::Options options;
  options.make_node = restoring_sql_nodes({{"s3://bucket/b"}, sql::kPostgresRole});
  lose_cluster(3, options);
  const auto restart_all = [this] {
    for (size_t i = 0; i < 3; ++i) cluster->kill(i, runtime::SimCrash::kProcess);
    cluster->start_all();
    world->run_for(Seconds(10));
  };
  bucket->faults.outage = false;
  stall_at(300);
  restart_all();
  for (size_t i = 0; i < 3; ++i) {
    check::SqlClient early(outside->env());
    EXPECT_THAT(log_in(early, i).to_string(), testing::ContainsRegex("57P03.*being restored"));
  }
  bucket->faults.outage = false;
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(digest(connect(i)), filled);
  run(connect(0), "DROP TABLE t, woven");
  const uint64_t requests = bucket->requests;
  restart_all();
  main = connect(1);
  EXPECT_EQ(tables(), "");
  EXPECT_EQ(run("SELECT count(*) FROM quorate.jobs"), "1");
  EXPECT_EQ(bucket->requests, requests);
}

class PartialRestore : public Restore {
 protected:
  void SetUp() override {
    Restore::SetUp();
    move_to(1);
  }
  static std::string restore_table(const std::string& names, const std::string& rest = "") {
    return "RESTORE TABLE " + names + " FROM 's3://bucket/b' " + rest;
  }
  static std::string restore_database(const std::string& rest) {
    return "RESTORE DATABASE postgres FROM 's3://bucket/b' " + rest;
  }
  // Into a cluster without rows.
  std::string stalled(const std::string& statement) {
    const std::string job = run(statement + " WITH (detached)");
    stall_at(300);
    return job;
  }
  void expect_failure(const std::string& job, const std::string& reason) {
    bucket->faults.outage = false;
    expect_state(job, "failed");
    EXPECT_THAT(run("SELECT error FROM quorate.jobs WHERE job_id = " + job),
                testing::HasSubstr(reason));
    EXPECT_TRUE(soon([this] { return entries() == 0; }));
  }
  void expect_rows(const Client& client) {
    EXPECT_THAT(digest(client), testing::StartsWith(filled.substr(0, filled.rfind(' '))));
    EXPECT_EQ(run(client, "SELECT * FROM quorate.verify()"), "");
  }
};

TEST_F(PartialRestore, a_copy_has_its_own_sequence_and_statistics) {
  run("CREATE TYPE e AS ENUM ('x', 'y'); CREATE TABLE t (id serial, e e DEFAULT 'x')");
  run("INSERT INTO t (id) VALUES (1), (2), (3); SELECT setval('t_id_seq', 3); ANALYZE t");
  run("UPDATE t SET e = 'y'");
  run(back_up);
  const auto next_id = [this](PlantedBugs planted) {
    move_to(1, planted);
    run("CREATE TABLE other (id serial)");
    run(restore_table("t"));
    error(main, "INSERT INTO t DEFAULT VALUES");
    return run("SELECT max(id) FROM t");
  };
  EXPECT_EQ(next_id({}), "4");
  EXPECT_TRUE(soon([this] {
    return run("SELECT most_common_vals FROM pg_stats WHERE attname = 'e'") == "{x}";
  }));
#ifdef QUORATE_PLANTED_BUGS
  EXPECT_NE(next_id(PlantedBugs::only("default_keeps_oids")), "4");
#endif
}

TEST_F(PartialRestore, keeps_to_its_schema_role_and_tablespace_while_names_are_swapped) {
  fill();
  run("CREATE SCHEMA a; CREATE SCHEMA b; CREATE ROLE a; CREATE ROLE b");
  run("CREATE TABLESPACE a LOCATION ''");
  run("CREATE TABLESPACE b LOCATION ''");
  run("ALTER TABLE t OWNER TO a; ALTER TABLE t SET TABLESPACE a");
  run(back_up);
  move_to(1);
  run("CREATE SCHEMA a; CREATE SCHEMA b; CREATE ROLE a; CREATE ROLE b");
  run("CREATE TABLESPACE a LOCATION ''");
  run("CREATE TABLESPACE b LOCATION ''");
  const std::string job = stalled(restore_table("t, woven", "INTO SCHEMA a"));
  for (const char* kind : {"SCHEMA", "ROLE", "TABLESPACE"})
    run(fmt::format("ALTER {0} a RENAME TO former; ALTER {0} b RENAME TO a", kind));
  bucket->faults.outage = false;
  expect_state(job, "succeeded");
  EXPECT_EQ(run("SELECT concat_ws(' ', schemaname, tableowner, tablespace) FROM pg_tables WHERE "
                "tablename = 't'"),
            "former former former");
}

TEST_F(PartialRestore, fails_if_its_schema_is_replaced) {
  fill();
  run(back_up);
  move_to(1);
  run("CREATE SCHEMA a");
  const std::string job = stalled(restore_table("t, woven", "INTO SCHEMA a"));
  run("DROP SCHEMA a; CREATE SCHEMA a");
  expect_failure(job, "was dropped during the restore");
}

TEST_F(PartialRestore, uses_live_types_and_functions_only_while_they_fit) {
  run("CREATE TYPE e AS ENUM ('a', 'c'); CREATE DOMAIN d AS int CHECK (VALUE > 0);"
      "CREATE TYPE r AS (e e); CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN $1;"
      "CREATE TABLE t (e e[], d d, r r PRIMARY KEY); CREATE INDEX ON t (f(d));"
      "INSERT INTO t VALUES ('{c}', 5, '(a)')");
  run(back_up);
  run("DROP TABLE t");
  const auto copies_after = [this](const std::string& change) {
    run(change);
    run(restore_table("t", "INTO SCHEMA s"));
    EXPECT_EQ(run("SELECT e, d, (r).e FROM s.t"), "{c} 5 a");
    EXPECT_EQ(run("SELECT * FROM quorate.verify()"), "");
    const std::string copies = run(
        "SELECT typname FROM pg_type WHERE typnamespace = 's'::regnamespace AND typname ~ '^[der]' "
        "UNION SELECT proname FROM pg_proc WHERE pronamespace = 's'::regnamespace ORDER BY 1");
    run("DROP TABLE s.t");
    return copies;
  };
  EXPECT_EQ(copies_after("ALTER TYPE e ADD VALUE 'b' BEFORE 'c'"), "");
  EXPECT_EQ(copies_after("ALTER TYPE r ADD ATTRIBUTE more text"), "");
  EXPECT_EQ(copies_after("ALTER DOMAIN d ADD CHECK (VALUE < 3)"), "d");
  expect_error(restore_table("t"), "42710.*type \"d\"");
  EXPECT_EQ(copies_after("CREATE OR REPLACE FUNCTION f(int) RETURNS int IMMUTABLE RETURN 0"),
            "d f");
  EXPECT_EQ(copies_after("DROP TYPE r, e; CREATE TYPE e AS ENUM ('a', 'b', 'c');"
                         "CREATE TYPE r AS (e e)"),
            "d e f r");
}

TEST_F(PartialRestore, finds_roles_by_name) {
  run("CREATE ROLE ann; CREATE ROLE bob; CREATE ROLE cy; CREATE TABLE t (r regrole);"
      "INSERT INTO t VALUES ('ann'), ('bob'); GRANT SELECT ON t TO bob, cy;"
      "ALTER TABLE t OWNER TO ann; CREATE FUNCTION f() RETURNS int SECURITY DEFINER RETURN 1;"
      "ALTER FUNCTION f OWNER TO ann");
  run(back_up);
  move_to(1);
  run("CREATE ROLE x; CREATE ROLE y; CREATE ROLE z; CREATE ROLE bob");
  run(restore_table("t"));
  EXPECT_EQ(run("SELECT relowner, relacl FROM pg_class WHERE relname = 't'"),
            "10 {postgres=arwdDxt/postgres,bob=r/postgres}");
  EXPECT_EQ(run("SELECT rolname FROM t JOIN pg_roles ON oid = r"), "bob");
  expect_error(restore_database("INTO d"), "42704.*SECURITY DEFINER");
}

TEST_F(PartialRestore, refuses_at_once_what_cannot_succeed) {
  run("CREATE TABLE t (id int PRIMARY KEY); CREATE VIEW v AS SELECT postgres.public.t.id FROM t;"
      "CREATE SCHEMA s; CREATE TABLE s.t (); CREATE TABLE p (r regclass) PARTITION BY RANGE (r)");
  run(back_up);
  expect_error(restore_database(""), "42P04");
  expect_error(restore_table("nowhere.public.t"), "3D000");
  expect_error(restore_table("none"), "42P01");
  expect_error(restore_table("t_pkey"), "42809");
  expect_error(restore_table("t", "INTO SCHEMA pg_catalog"), "42939");
  expect_error(restore_table("t, s.t", "INTO SCHEMA two"), "42P07");
  expect_error(restore_table("p", "INTO SCHEMA s"), "0A000");
  run("DROP VIEW v; ALTER TABLE t RENAME TO u");
  expect_error(restore_table("t"), "42P07.*t_pkey");
  expect_error(restore_table("v"), "42P01.*needs table \"t\"");
  EXPECT_EQ(run("SELECT count(*) FROM quorate.jobs WHERE command = 'RESTORE'"), "0");
  run("CREATE DATABASE d");
  main = connect(0, {.database = "d"});
  run(restore_table("postgres.public.v, postgres.public.t"));
  run("TABLE v");
}

TEST_F(PartialRestore, leaves_out_temporary_objects_and_indexes_over_oids) {
  run("CREATE TEMP TABLE scratch (); CREATE DOMAIN pg_temp.brief AS int");
  run("CREATE TABLE t (r regclass, b pg_temp.brief, rr int); INSERT INTO t VALUES ('t', 1, 2);"
      "CREATE INDEX gone ON t ((r::int)); CREATE INDEX kept ON t (r, (rr + 1))");
  run(back_up);
  run(restore_database("INTO d"));
  const Client copy = connect(0, {.database = "d"});
  EXPECT_EQ(run(copy, "TABLE t"), "t 2");
  EXPECT_EQ(run(copy, "SELECT relname FROM pg_class WHERE oid >= 16384 ORDER BY 1"), "kept t");
  EXPECT_EQ(run(copy, "SELECT * FROM quorate.verify()"), "");
}

TEST_F(PartialRestore, leaves_nothing_after_a_cancel_or_a_change_in_its_way) {
  fill();
  run("CREATE DOMAIN d AS int; ALTER TABLE woven ADD d d");
  run(back_up);
  move_to(1);
  run("CREATE DOMAIN d AS int");
  std::string job = stalled(restore_database("INTO copy"));
  run("CANCEL JOB " + job);
  expect_state(job, "canceled");
  bucket->faults.outage = false;
  EXPECT_TRUE(soon([this] { return entries() == 0; }));
  job = stalled(restore_database("INTO copy"));
  run("CREATE DATABASE copy");
  expect_failure(job, "database \"copy\" already exists");
  job = stalled(restore_table("t, woven"));
  run("ALTER DOMAIN d SET NOT NULL");
  expect_failure(job, "type \"d\" was changed");
  EXPECT_EQ(tables(), "");
}

TEST_F(PartialRestore, of_two_that_bring_one_type_the_later_fails_and_can_be_repeated) {
  fill();
  run("CREATE TYPE e AS ENUM ('x'); CREATE TABLE u (e e); ALTER TABLE woven ADD e e");
  run(back_up);
  move_to(1);
  const std::string job = stalled(restore_table("t, woven"));
  run("PAUSE JOB " + job);
  expect_state(job, "paused");
  bucket->faults.outage = false;
  run(restore_table("u"));
  run("RESUME JOB " + job);
  expect_failure(job, "type \"e\" already exists");
  run(restore_table("t, woven"));
  expect_rows(main);
}

TEST_F(PartialRestore, reads_the_type_names_that_release_0_2_stored_for_added_columns) {
  run("CREATE SCHEMA s; CREATE TYPE s.e AS ENUM (); CREATE DOMAIN \"it's\" AS int;"
      "CREATE TABLE t AS SELECT 1 AS id");
  run("ALTER TABLE t ADD one regtype, ADD many regtype[], ADD gone regtype");
  const auto txn = cluster->node(0)->txn().begin({});
  txn->begin_statement();
  const auto row = cluster->run(0, sql::catalog_store::read_head(txn.get(), txn::LockMode::kNone));
  sql::TableDescriptor t =
      *cluster->run(0, sql::catalog_store::load(txn.get(), *row))->table(sql::kPublicSchema, "t");
  t.columns[1].missing_sql = "'e'";
  t.columns[2].missing_sql = R"('{s.e[],integer,NULL,"\"it''s\""}')";
  t.columns[3].missing_sql = "'renamed'";
  sql::CatalogHead next = row->head;
  t.version = ++next.version;
  ASSERT_TRUE(txn->put(sql::catalog_store::descriptor_key(t.oid),
                       sql::catalog_store::encode_descriptor(t), range::kAllColumns, std::nullopt)
                  .ok());
  ASSERT_TRUE(
      txn->put(sql::catalog_store::head_key(), encode(next), range::kAllColumns, row->base).ok());
  ASSERT_TRUE(cluster->run(0, txn->commit()).ok());
  run("CREATE TABLE later ()");
  run(back_up);

  const std::string values = R"(1 s.e {s.e[],integer,NULL,"\"it's\""})";
  EXPECT_EQ(run("SELECT id, one, many FROM t"), values);
  expect_error("TABLE t", "42704.*\"gone\".*'renamed'");
  run("ATTACH BACKUP 's3://bucket/b' AS old");
  EXPECT_EQ(run("SELECT id, one, many FROM old.t"), values);
  run("ALTER TABLE t DROP gone; CREATE INDEX ON t (one); ANALYZE t");
  EXPECT_EQ(run("SELECT * FROM quorate.verify()"), "");
  // That change has stored the numbers.
  run("ALTER TYPE s.e RENAME TO f");
  run(back_up);
  run(restore_database("INTO d"));
  EXPECT_EQ(run(connect(0, {.database = "d"}), "SELECT one FROM t"), "s.f");
}

TEST_F(PartialRestore, waits_only_for_open_changes_that_are_in_its_way) {
  fill();
  run(back_up);
  move_to(1);
  const Client rival = connect(0), bystander = connect(0);
  run(bystander, "BEGIN; CREATE TABLE mine ()");
  run(rival, "BEGIN; CREATE TABLE t_id_seq ()");
  std::string job = run(restore_table("t", "WITH (detached)"));
  world->run_for(Seconds(20));
  expect_state(job, "running");
  run(rival, "COMMIT");
  expect_state(job, "failed");
  EXPECT_THAT(run("SELECT error FROM quorate.jobs"), testing::HasSubstr("\"t_id_seq\" already"));
  run("DROP TABLE t_id_seq");
  run(rival, "BEGIN; CREATE TABLE t ()");
  job = run(restore_table("t", "WITH (detached)"));
  run(restore_table("woven"));
  expect_error(restore, "55006");
  run(rival, "ROLLBACK");
  expect_state(job, "succeeded");
  run(bystander, "COMMIT");
  EXPECT_EQ(tables(), "mine t woven");
  EXPECT_TRUE(soon([this] { return entries() == kEntries; }));  // the open block held it back
  expect_rows(main);
}

TEST_F(PartialRestore, another_node_goes_on_with_the_same_numbers) {
  fill();
  run("CREATE TYPE e AS ENUM ('x'); ALTER TABLE t ADD e e[]; UPDATE t SET e = '{x}'");
  filled = digest(main);
  run(back_up);
  move_to(3);
  const std::string job = run(connect(1), restore_database("INTO d WITH (detached)"));
  stall_at(300);
  run("CREATE TABLE meanwhile ()");
  cluster->kill(1, runtime::SimCrash::kProcess);
  bucket->faults.outage = false;
  world->run_for(Seconds(10));
  expect_state(job, "succeeded");
  cluster->start_all();
  expect_rows(connect(1, {.database = "d"}));
}

}  // namespace
}  // namespace quorate::sim
