// What a session tells its client, statement after statement.
#include <gtest/gtest.h>

#include "runtime/sync.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

class SessionTest : public testing::Test {
 protected:
  SessionNode node;
  ClientSession s{node};
};

TEST_F(SessionTest, discard_all_leaves_nothing_to_the_next_client) {
  (void)s.query("SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY");
  (void)s.query("SET TIME ZONE 'Asia/Tokyo'; SET app.shop = '7'; PREPARE p AS SELECT 1");
  (void)s.query("DECLARE c CURSOR WITH HOLD FOR SELECT 1");
  EXPECT_EQ(s.query("SHOW transaction_read_only"), "transaction_read_only:25\non\nSHOW\n");
  EXPECT_EQ(s.query("DISCARD ALL"), "DISCARD ALL\n");
  EXPECT_EQ(s.query("SHOW transaction_read_only"), "transaction_read_only:25\noff\nSHOW\n");
  EXPECT_EQ(s.query("SHOW TIME ZONE"), "TimeZone:25\nUTC\nSHOW\n");
  EXPECT_EQ(s.query("SELECT current_setting('app.shop')"), "current_setting:25\n\nSELECT 1\n");
  EXPECT_EQ(s.query("EXECUTE p"), "ERROR 26000: prepared statement \"p\" does not exist\n");
  EXPECT_EQ(s.query("FETCH c"), "ERROR 34000: cursor \"c\" does not exist\n");
}

TEST_F(SessionTest, transaction_settings_follow_their_defaults) {
  (void)s.query("SELECT set_config('default_transaction_read_only', 'on', false)");
  EXPECT_EQ(s.query("SHOW transaction_read_only"), "transaction_read_only:25\non\nSHOW\n");
  (void)s.query("SET default_transaction_deferrable = on");
  EXPECT_EQ(s.query("SHOW transaction_deferrable"), "transaction_deferrable:25\non\nSHOW\n");
}

TEST_F(SessionTest, pools_reset_a_connection) {
  EXPECT_EQ(s.query("UNLISTEN *"), "UNLISTEN\n");
  EXPECT_EQ(s.query("SELECT pg_advisory_unlock_all()"),
            "pg_advisory_unlock_all:2278\n\nSELECT 1\n");
  EXPECT_EQ(s.query("SELECT pg_advisory_unlock(5)"),
            "pg_advisory_unlock:16\nf\nWARNING: you don't own a lock of type ExclusiveLock\n"
            "SELECT 1\n");
}

TEST_F(SessionTest, settings_take_what_is_done_and_refuse_the_rest_by_name) {
  // What pg_dump and drivers say when they connect.
  for (const char* sql :
       {"SET standard_conforming_strings = on", "SET check_function_bodies = false",
        "SET xmloption = content", "SET client_min_messages = warning", "SET row_security = off",
        "SET default_tablespace = ''", "SET default_table_access_method = heap",
        "SET synchronize_seqscans TO off", "SET extra_float_digits = 3", "SET jit = off",
        "SET enable_seqscan = off", "SET work_mem = '64MB'", "SET synchronous_commit = off",
        "SET lc_messages = 'en_US.UTF-8'", "SET lc_time = 'C'",
        "SET timezone_abbreviations = 'Default'"})
    EXPECT_EQ(s.query(sql), "SET\n") << sql;
  EXPECT_EQ(s.query("SET transform_null_equals = on"),
            "ERROR 0A000: transform_null_equals = on is not supported yet\n");
  for (const char* sql : {"SET quote_all_identifiers = on", "SET exit_on_error = on",
                          "SET lc_numeric = 'de_DE.UTF-8'", "SET temp_tablespaces = 'fast'",
                          "SET array_nulls = off", "SET standard_conforming_strings = off"})
    EXPECT_TRUE(s.query(sql).starts_with("ERROR 0A000")) << sql;
  EXPECT_EQ(s.query("SET tcp_keepalives_idle = '2min'; SHOW tcp_keepalives_idle"),
            "SET\ntcp_keepalives_idle:25\n120\nSHOW\n");
}

TEST_F(SessionTest, replica_role_neither_checks_nor_follows_foreign_keys) {
  (void)s.query(
      "CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (p int REFERENCES p ON DELETE "
      "CASCADE); INSERT INTO p VALUES (1); INSERT INTO c VALUES (1)");
  EXPECT_TRUE(s.query("INSERT INTO c VALUES (7)").starts_with("ERROR 23503"));
  (void)s.query("SET session_replication_role = replica");
  EXPECT_EQ(s.query("INSERT INTO c VALUES (7)"), "INSERT 0 1\n");
  EXPECT_EQ(s.query("DELETE FROM p"), "DELETE 1\n");
  EXPECT_EQ(s.query("SELECT count(*) FROM c"), "count:20\n2\nSELECT 1\n");
  (void)s.query("RESET session_replication_role");
  EXPECT_TRUE(s.query("INSERT INTO c VALUES (7)").starts_with("ERROR 23503"));
}

TEST_F(SessionTest, cursor_survives_an_error_behind_a_later_savepoint) {
  (void)s.query("BEGIN");
  (void)s.query("DECLARE c CURSOR FOR SELECT i FROM generate_series(1, 4) i");
  (void)s.query("DECLARE d NO SCROLL CURSOR FOR SELECT 1");
  EXPECT_EQ(s.query("FETCH c"), "i:23\n1\nFETCH 1\n");
  (void)s.query("SAVEPOINT a");
  (void)s.query("DECLARE e CURSOR FOR SELECT 1");
  EXPECT_TRUE(s.query("SELECT nothing").starts_with("ERROR 42703"));
  EXPECT_EQ(s.query("ROLLBACK TO a"), "ROLLBACK\n");
  EXPECT_EQ(s.query("FETCH c"), "i:23\n2\nFETCH 1\n");
  EXPECT_EQ(s.query("FETCH e"), "ERROR 34000: cursor \"e\" does not exist\n");
  (void)s.query("ROLLBACK TO a");
  // What failed itself can only be closed.
  EXPECT_TRUE(s.query("FETCH BACKWARD 1 FROM d").starts_with("ERROR 55000"));
  (void)s.query("ROLLBACK TO a");
  EXPECT_EQ(s.query("FETCH d"), "ERROR 55000: portal \"d\" cannot be run\n");
  (void)s.query("ROLLBACK TO a");
  EXPECT_EQ(s.query("CLOSE d"), "CLOSE CURSOR\n");
  EXPECT_EQ(s.query("COMMIT"), "COMMIT\n");
}

// A write first reads the rest of each open cursor.
TEST_F(SessionTest, cursor_that_failed_before_a_write_gives_no_more_rows) {
  s.set_up("CREATE TABLE beside (n int)");
  (void)s.query("BEGIN");
  (void)s.query("DECLARE c CURSOR FOR SELECT i, 1 / (i - 300) FROM generate_series(1, 600) i");
  (void)s.query("MOVE 1 IN c");
  (void)s.query("SAVEPOINT a");
  EXPECT_TRUE(s.query("INSERT INTO beside VALUES (1)").starts_with("ERROR 22012"));
  (void)s.query("ROLLBACK TO a");
  EXPECT_EQ(s.query("MOVE ALL IN c"), "ERROR 55000: portal \"c\" cannot be run\n");
  (void)s.query("ROLLBACK TO a");
  EXPECT_EQ(s.query("INSERT INTO beside VALUES (1)"), "INSERT 0 1\n");
  EXPECT_EQ(s.query("COMMIT"), "COMMIT\n");
}

TEST_F(SessionTest, row_of_a_cursor_can_be_changed) {
  (void)s.query(
      "CREATE TABLE t (a int, b text, n int, PRIMARY KEY (b, a)); INSERT INTO t VALUES "
      "(1, 'x', 0), (2, 'x', 0), (1, 'y', 0)");
  (void)s.query("BEGIN; DECLARE c CURSOR FOR SELECT n, a, b FROM t ORDER BY b, a FOR UPDATE");
  EXPECT_EQ(s.query("SAVEPOINT s; UPDATE t SET n = 1 WHERE CURRENT OF c"),
            "SAVEPOINT\nERROR 24000: cursor \"c\" is not positioned on a row\n");
  (void)s.query("ROLLBACK TO s; FETCH 2 FROM c");
  EXPECT_EQ(s.query("UPDATE t SET n = 1 WHERE CURRENT OF c RETURNING a, b"),
            "a:23|b:25\n2|x\nUPDATE 1\n");
  (void)s.query("FETCH c");
  EXPECT_EQ(s.query("DELETE FROM t WHERE CURRENT OF c"), "DELETE 1\n");
  EXPECT_EQ(s.query("COMMIT; SELECT * FROM t ORDER BY a"),
            "COMMIT\na:23|b:25|n:23\n1|x|0\n2|x|1\nSELECT 2\n");
}

TEST_F(SessionTest, prepared_statements_and_cursors_are_listed) {
  (void)s.query("PREPARE p AS SELECT $1 || 'x', $2 + 1");
  EXPECT_EQ(
      s.query("SELECT name, statement, parameter_types, from_sql FROM pg_prepared_statements"),
      "name:25|statement:25|parameter_types:2211|from_sql:16\n"
      "p|PREPARE p AS SELECT $1 || 'x', $2 + 1|{text,integer}|t\nSELECT 1\n");
  (void)s.query("BEGIN; DECLARE c NO SCROLL CURSOR WITH HOLD FOR SELECT 1");
  EXPECT_EQ(s.query("SELECT name, is_holdable, is_scrollable FROM pg_cursors"),
            "name:25|is_holdable:16|is_scrollable:16\nc|t|f\nSELECT 1\n");
}

TEST_F(SessionTest, lock_table_needs_a_block_and_a_weak_mode_needs_no_write_access) {
  s.set_up("CREATE TABLE t (a int)");
  s.set_up("SELECT pg_sleep(1)");
  EXPECT_EQ(s.query("LOCK TABLE t"),
            "ERROR 25P01: LOCK TABLE can only be used in transaction blocks\n");
  EXPECT_EQ(s.query("BEGIN; LOCK TABLE t; INSERT INTO t VALUES (1); COMMIT"),
            "BEGIN\nLOCK TABLE\nINSERT 0 1\nCOMMIT\n");
  // As pg_dump does it.
  EXPECT_EQ(s.query("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; LOCK TABLE t IN ACCESS SHARE "
                    "MODE; COMMIT"),
            "BEGIN\nLOCK TABLE\nCOMMIT\n");
  EXPECT_EQ(s.query("BEGIN AS OF SYSTEM TIME '-1us'; LOCK TABLE t IN ACCESS SHARE MODE; COMMIT"),
            "BEGIN\nLOCK TABLE\nCOMMIT\n");
}

TEST_F(SessionTest, a_savepoint_does_not_fix_the_modes_that_are_set_after_its_release) {
  s.set_up("CREATE TABLE t (a int PRIMARY KEY)");
  s.set_up("BEGIN READ ONLY; SAVEPOINT a; RELEASE a; SET TRANSACTION READ WRITE");
  EXPECT_EQ(s.query("INSERT INTO t VALUES (1); COMMIT"), "INSERT 0 1\nCOMMIT\n");

  s.set_up("BEGIN ISOLATION LEVEL READ COMMITTED; SAVEPOINT a; RELEASE a");
  s.set_up("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; TABLE t");
  ClientSession other(node);
  other.set_up("INSERT INTO t VALUES (2)");
  EXPECT_EQ(s.run("SELECT count(*) FROM t").rows.at(0), "1");
  s.set_up("COMMIT");
}

TEST_F(SessionTest, a_block_keeps_the_isolation_level_that_it_shows) {
  s.set_up("CREATE TABLE t (a int PRIMARY KEY)");
  ClientSession other(node);
  for (const char* change :
       {"SET default_transaction_isolation = 'read committed'",
        "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL READ COMMITTED"}) {
    s.set_up("BEGIN");
    s.set_up(change);
    const auto before = s.run("SELECT count(*) FROM t").rows;
    other.set_up("INSERT INTO t SELECT count(*) FROM t");
    EXPECT_EQ(s.run("SELECT count(*) FROM t").rows, before) << change;
    s.set_up("ROLLBACK");
  }
  s.set_up("BEGIN ISOLATION LEVEL READ COMMITTED");
  EXPECT_NE(s.query("SELECT set_config('transaction_isolation', 'serializable', true)")
                .find("ERROR 25001"),
            std::string::npos);
  s.set_up("ROLLBACK");
}

TEST_F(SessionTest, modes_are_not_changed_inside_a_savepoint) {
  s.set_up("BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY; SAVEPOINT a");
  EXPECT_EQ(
      s.query("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE"),
      "ERROR 25001: SET TRANSACTION ISOLATION LEVEL must not be called in a subtransaction\n");
  s.set_up("ROLLBACK TO a; SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
  EXPECT_EQ(s.query("SET TRANSACTION READ WRITE"),
            "ERROR 25001: cannot set transaction read-write mode inside a read-only transaction\n");
  s.set_up("ROLLBACK");
}

TEST_F(SessionTest, a_first_temporary_table_that_is_rolled_back_leaves_no_schema_to_keep) {
  s.set_up("BEGIN; CREATE TEMP TABLE gone (a int); ROLLBACK");
  EXPECT_TRUE(node.catalog.temporary_schemas()->empty());
  s.set_up("CREATE TEMP TABLE kept AS SELECT 1");
  s.set_up("BEGIN; CREATE TEMP TABLE gone (a int); ROLLBACK");
  EXPECT_EQ(node.catalog.temporary_schemas()->size(), 1u);
  EXPECT_EQ(s.run("TABLE kept").rows.size(), 1u);
}

TEST_F(SessionTest, the_first_statement_of_a_block_waits_for_a_table_that_its_trigger_needs) {
  s.set_up(
      "CREATE TABLE t (a int); CREATE TABLE audit (a int); CREATE FUNCTION note() RETURNS trigger "
      "LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit VALUES (NEW.a); RETURN NEW; END'; "
      "CREATE TRIGGER note BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION note()");
  ClientSession changer(node);
  changer.set_up("BEGIN; ALTER TABLE audit ALTER a TYPE bigint");
  s.set_up("BEGIN");
  auto& executor = node.client.executor();
  std::vector<runtime::Task<Answer>> both;
  both.push_back(s.run_async("INSERT INTO t VALUES (7)"));
  both.push_back(changer.run_async("SELECT pg_sleep(1); COMMIT"));
  (void)run_task(executor, runtime::when_all(executor, std::move(both)));
  EXPECT_EQ(s.query("COMMIT"), "COMMIT\n");
  EXPECT_EQ(s.run("SELECT a FROM t UNION ALL TABLE audit").rows,
            (std::vector<std::string>{"7", "7"}));
}

TEST_F(SessionTest, a_name_of_another_database_is_not_taken_for_a_local_one) {
  s.set_up("CREATE TABLE t (a int)");
  EXPECT_EQ(s.run("SELECT (current_database() || '.public.t')::regclass").rows.at(0), "t");
  for (const auto& [expression, error] : {std::pair{"'o.public.t'::regclass", "0A000"},
                                          {"to_regclass('o.public.t')", "0A000"},
                                          {"to_regproc('o.pg_catalog.now')", "0A000"},
                                          {"to_regclass('a.b.public.t')", "42601"},
                                          {"to_regprocedure('now')", "22P02"}})
    EXPECT_EQ(s.run(std::string("SELECT ") + expression).status.sqlstate().view(), error);
}

TEST_F(SessionTest, split_at_runs_beside_other_statements_and_counts_as_a_write) {
  EXPECT_EQ(
      s.query("CREATE TABLE t (a int PRIMARY KEY); /**/ ALTER  TABLE t SPLIT AT VALUES (1), (2)"),
      "CREATE TABLE\nALTER TABLE\n");
  EXPECT_EQ(s.prepared("ALTER INDEX t_pkey SPLIT AT VALUES (3)"), "ALTER INDEX\n");
  EXPECT_EQ(s.query("BEGIN READ ONLY; ALTER TABLE t SPLIT AT VALUES (4)"),
            "BEGIN\nERROR 25006: cannot execute ALTER TABLE in a read-only transaction\n");
  EXPECT_EQ(node.server.splits.size(), 3u);
}

TEST_F(SessionTest, every_way_to_start_a_plan_refuses_a_write_in_a_read_only_transaction) {
  s.set_up(
      "CREATE TABLE t (a int); CREATE FUNCTION w() RETURNS void LANGUAGE sql AS 'DELETE FROM t'");
  s.set_up("PREPARE p AS DELETE FROM t");
  for (const std::string sql :
       {"DELETE FROM t", "EXECUTE p", "EXPLAIN ANALYZE DELETE FROM t", "SELECT w()",
        "COPY (DELETE FROM t RETURNING a) TO STDOUT", "COPY t FROM STDIN",
        "DECLARE c CURSOR FOR SELECT a FROM t FOR UPDATE", "CREATE TABLE u AS SELECT 1",
        "CREATE MATERIALIZED VIEW v AS SELECT 1", "LOCK TABLE t", "TRUNCATE t"}) {
    s.set_up("BEGIN READ ONLY");
    EXPECT_NE(s.query(sql).find("ERROR 25006"), std::string::npos) << sql;
    s.set_up("ROLLBACK");
  }
}

TEST_F(SessionTest, services_follow_savepoints_and_the_end_of_the_transaction) {
  ClientSession other(node);
  const auto is_free = [&](const std::string& key) {
    return other.run("SELECT pg_try_advisory_xact_lock(" + key + ")").rows.at(0) == "t";
  };
  const std::string listening = "SELECT string_agg(c, ',') FROM pg_listening_channels() c";
  s.set_up("BEGIN; SELECT pg_advisory_xact_lock(1); LISTEN a; SAVEPOINT p");
  s.set_up("SELECT pg_advisory_xact_lock(2), pg_advisory_lock(3); LISTEN b; ROLLBACK TO p");
  EXPECT_FALSE(is_free("1"));
  EXPECT_TRUE(is_free("2"));
  s.set_up("COMMIT");
  EXPECT_TRUE(is_free("1"));
  EXPECT_FALSE(is_free("3"));
  EXPECT_EQ(s.run(listening).rows.at(0), "a");
  // A service that joins after the savepoint, in a block that fails.
  (void)s.query("BEGIN; SAVEPOINT p; LISTEN c; SELECT pg_advisory_xact_lock(4); SELECT 1 / 0");
  EXPECT_TRUE(is_free("4"));
  s.set_up("ROLLBACK TO p; COMMIT");
  EXPECT_EQ(s.run(listening).rows.at(0), "a");
}

TEST_F(SessionTest, what_was_drawn_from_an_undone_sequence_is_forgotten) {
  s.set_up("BEGIN; CREATE SEQUENCE q; SELECT nextval('q'); ROLLBACK");
  s.set_up("CREATE SEQUENCE r");
  EXPECT_NE(s.query("SELECT currval('r')").find("ERROR 55000"), std::string::npos);
}

TEST_F(SessionTest, a_session_that_changes_reactors_keeps_its_state) {
  s.set_up("CREATE ROLE guest SUPERUSER; CREATE SEQUENCE q; SET ROLE guest; SET app.shop = '7'");
  s.set_up("CREATE TEMP TABLE t (a int) ON COMMIT DELETE ROWS");
  s.set_up("PREPARE p AS SELECT current_user, current_setting('app.shop'), currval('q')");
  s.set_up("SELECT nextval('q'), pg_advisory_lock(1)");
  EXPECT_FALSE(s.session().can_move());
  s.set_up("SELECT pg_advisory_unlock(1)");
  s.move();
  EXPECT_EQ(s.run("EXECUTE p").rows.at(0), "guest|7|1");
  s.set_up("INSERT INTO t VALUES (1)");
  EXPECT_EQ(s.run("SELECT count(*) FROM t").rows.at(0), "0");
  s.set_up("RESET ROLE");
  EXPECT_EQ(s.run("SELECT current_user").rows.at(0), "postgres");
}

TEST_F(SessionTest, a_function_waits_in_any_part_of_a_query) {
  s.set_up("CREATE TABLE t (id int PRIMARY KEY CHECK (pg_sleep(0.001) IS NOT NULL))");
  s.set_up("INSERT INTO t VALUES (1), (2), (3)");
  for (const char* sql :
       {"SELECT id FROM t WHERE id = 2 AND pg_advisory_lock(id) IS NOT NULL FOR UPDATE",
        "SELECT a.id FROM t a LEFT JOIN t b ON a.id < b.id AND pg_try_advisory_xact_lock(a.id + "
        "b.id) "
        "WHERE a.id = 2",
        "SELECT id FROM t WHERE id = sign(txid_current())::int + 1",
        "SELECT max(id) FILTER (WHERE pg_try_advisory_xact_lock(id)) OVER () FROM t WHERE id = 2"})
    EXPECT_EQ(s.run(sql).rows, std::vector<std::string>{"2"}) << s.query(sql);
}

TEST_F(SessionTest, a_queue_locks_only_the_row_that_it_takes) {
  ClientSession other(node);
  s.set_up("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)");
  const std::string take = "SELECT id FROM t WHERE pg_try_advisory_lock(id) LIMIT 1 FOR UPDATE";
  EXPECT_EQ(s.run(take).rows, std::vector<std::string>{"1"});
  EXPECT_EQ(other.run(take).rows, std::vector<std::string>{"2"});
}

TEST_F(SessionTest, check_follows_its_column) {
  (void)s.query("CREATE TABLE t (\"from\" int CHECK (\"from\" > 0), b int CHECK (b < \"from\"))");
  EXPECT_EQ(s.query("ALTER TABLE t RENAME COLUMN \"from\" TO \"to\""), "ALTER TABLE\n");
  EXPECT_EQ(s.query("SELECT pg_get_constraintdef(oid) AS d FROM pg_constraint WHERE conrelid = "
                    "'t'::regclass ORDER BY 1"),
            "d:25\nCHECK ((\"to\" > 0))\nCHECK ((b < \"to\"))\nSELECT 2\n");
  EXPECT_TRUE(s.query("INSERT INTO t VALUES (0, -1)").starts_with("ERROR 23514"));
  EXPECT_EQ(s.query("INSERT INTO t VALUES (2, 1)"), "INSERT 0 1\n");
}

TEST_F(SessionTest, renamed_table_can_be_changed_in_the_same_block) {
  (void)s.query("CREATE TABLE r (id int PRIMARY KEY, a int); INSERT INTO r VALUES (1, 2)");
  EXPECT_EQ(s.query("BEGIN"), "BEGIN\n");
  EXPECT_EQ(s.query("ALTER TABLE r RENAME COLUMN a TO b"), "ALTER TABLE\n");
  EXPECT_EQ(s.query("ALTER TABLE r ADD COLUMN a bigint DEFAULT 5"), "ALTER TABLE\n");
  EXPECT_EQ(s.query("ALTER TABLE r RENAME TO q"), "ALTER TABLE\n");
  EXPECT_EQ(s.query("CREATE INDEX qb ON q (b)"), "CREATE INDEX\n");
  EXPECT_EQ(s.query("ALTER INDEX qb RENAME TO qc"), "ALTER INDEX\n");
  EXPECT_EQ(s.query("COMMIT"), "COMMIT\n");
  EXPECT_EQ(s.query("SELECT * FROM q"), "id:23|b:23|a:20\n1|2|5\nSELECT 1\n");
}

}  // namespace
}  // namespace quorate::sql
