#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Table locks among the sessions of three nodes, and schema changes side by side.

    table_locks.py [--postgres] [CASE...]

Sessions a, b and c are at the three nodes. The answers of a @case are also PostgreSQL 15's.
"""

import signal
import sys
import time
import traceback

from script import ON_POSTGRES, cluster, three_ports
from servers import SLOWER
from sessions import Error, Session

PORTS = three_ports()
PATIENCE = 30 * SLOWER
LEVELS = ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")
# With the modes that each conflicts with, by their places in this list.
MODES = {"ACCESS SHARE": "8", "ROW SHARE": "78", "ROW EXCLUSIVE": "5678", "SHARE UPDATE EXCLUSIVE": "45678",
         "SHARE": "34678", "SHARE ROW EXCLUSIVE": "345678", "EXCLUSIVE": "2345678", "ACCESS EXCLUSIVE": "12345678"}
TABLES = """
CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 1), (2, 2);
CREATE TABLE u (id int PRIMARY KEY, n int); INSERT INTO u VALUES (1, 1)"""
cases = []


def case(function):
    cases.append(function)


def own_case(function):
    if not ON_POSTGRES:
        cases.append(function)


def same(got, wanted):
    assert got == wanted, f"expected {wanted!r}, got {got!r}"


def do(session, *texts):
    for text in texts:
        answer = session(text, PATIENCE)
        assert not isinstance(answer, Error), f"{text}: {answer!r}"
    return answer


def done(session):
    return session.result(PATIENCE)


def until(holds):
    end = time.time() + PATIENCE
    while not holds():
        assert time.time() < end, "no end"
        time.sleep(0.005)


def blockers(session):
    return {int(row[0]) for row in do(observer, f"SELECT unnest(pg_blocking_pids({session.pid}))")}


def waits_for(waiter, holder, text):
    waiter.send(text)
    until(lambda: waiter.ready(0) or holder.pid in blockers(waiter))
    assert not waiter.ready(0), f"{text} did not wait: {done(waiter)!r}"


def modes_held(session, table):
    rows = do(observer, f"""SELECT mode FROM pg_locks WHERE locktype = 'relation' AND pid = {session.pid}
                            AND relation = '{table}'::regclass AND granted""")
    return {row[0].removesuffix("Lock") for row in rows}


@case
def modes_conflict_as_in_the_table(a, b, c):
    for held, conflicts in MODES.items():
        do(a, f"BEGIN; LOCK t IN {held} MODE")
        for number, wanted in enumerate(MODES, 1):
            answer = b(f"BEGIN; LOCK u, t IN {wanted} MODE NOWAIT", PATIENCE)
            refusal = '55P03: could not obtain lock on relation "t"'
            same((held, wanted, answer), (held, wanted, refusal if str(number) in conflicts else "LOCK TABLE"))
            do(b, "ROLLBACK")
        do(a, "COMMIT")


@case
def statements_take_their_modes(a, b, c):
    do(a, "CREATE VIEW v AS TABLE t; ALTER TABLE t ADD CONSTRAINT k CHECK (n > 0) NOT VALID",
       "CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END'")
    for text, mode in [("TABLE v", "AccessShare"), ("TABLE t FOR SHARE", "RowShare"), ("DELETE FROM v", "RowExclusive"),
                       ("COMMENT ON TABLE t IS 'x'", "ShareUpdateExclusive"),
                       ("ALTER TABLE t VALIDATE CONSTRAINT k", "ShareUpdateExclusive"),
                       ("ALTER TABLE t SET (fillfactor = 50)", "ShareUpdateExclusive"),
                       ("CREATE INDEX ON t (n)", "Share"), ("CREATE TABLE w (t int REFERENCES t)", "ShareRowExclusive"),
                       ("CREATE TRIGGER x BEFORE INSERT ON t EXECUTE FUNCTION fire()", "ShareRowExclusive"),
                       ("ALTER TABLE t ADD m int", "AccessExclusive"),
                       ("ALTER TABLE t RENAME n TO m", "AccessExclusive"),
                       ("TRUNCATE t", "AccessExclusive"), ("GRANT SELECT ON t TO PUBLIC", None)]:
        do(a, "BEGIN", text)
        order = [name.title().replace(" ", "") for name in MODES]
        same((text, max(modes_held(a, "t"), key=order.index, default=None)), (text, mode))
        do(a, "ROLLBACK")


@case
def changes_leave_other_tables_and_changes_alone(a, b, c):
    do(a, "BEGIN", "UPDATE u SET n = 5", "CREATE TABLE x (id int)", "ALTER TABLE u ADD m int")
    do(b, "ALTER TABLE t ALTER n TYPE bigint USING n + 0", "CREATE INDEX ON t (n)",
       "BEGIN", "CREATE TABLE y (id int)", "DROP TABLE t")
    do(c, "CREATE TYPE e AS ENUM ()", "CREATE ROLE passer_by", "DROP ROLE passer_by")
    do(b, "COMMIT")
    do(a, "INSERT INTO y VALUES (1)", "COMMIT")
    same(c("SELECT n, m, y.id, to_regclass('t'), to_regclass('x') FROM u, y"), [["5", "", "1", "", "x"]])


@case
def changes_at_both_ends_of_a_foreign_key_take_turns(a, b, c):
    do(c, "CREATE TABLE p (k numeric PRIMARY KEY); CREATE UNLOGGED TABLE r (k int)",
       "ALTER TABLE r ADD FOREIGN KEY (k) REFERENCES p NOT VALID")
    for one, other, state in [("p SET UNLOGGED", "r SET LOGGED", "42P16"),
                              ("p ALTER k TYPE bigint", "r ALTER k TYPE numeric", "42804")]:
        for first, second in [(one, other), (other, one)]:
            do(a, "BEGIN", f"ALTER TABLE {first}")
            waits_for(b, a, f"ALTER TABLE {second}")
            do(a, "COMMIT")
            same((second, done(b)), (second, state))
            do(c, "ALTER TABLE p SET LOGGED; ALTER TABLE r SET UNLOGGED",
               "ALTER TABLE r ALTER k TYPE int; ALTER TABLE p ALTER k TYPE numeric")
    # What the second one lacks, the first one brings.
    do(c, "ALTER TABLE r SET LOGGED")
    do(a, "BEGIN", "ALTER TABLE r SET UNLOGGED")
    waits_for(b, a, "ALTER TABLE p SET UNLOGGED")
    do(a, "COMMIT")
    same(done(b), "ALTER TABLE")


@own_case
def a_field_is_not_renamed_beside_its_first_use(a, b, c):
    do(c, "CREATE TYPE pair AS (x int, y int); ALTER TABLE t ADD p pair",
       "CREATE FUNCTION pair_of(int) RETURNS pair IMMUTABLE LANGUAGE sql AS 'SELECT $1, $1'")
    for use in ("t ADD CONSTRAINT k CHECK ((p).y > 0)", "u ADD CONSTRAINT k CHECK ((pair_of(n)).y > 0)"):
        do(a, "BEGIN", f"ALTER TABLE {use}")
        waits_for(b, a, "ALTER TYPE pair RENAME ATTRIBUTE y TO z")
        do(a, "COMMIT")
        same(done(b), "0A000")
        do(c, f"ALTER TABLE {use[0]} DROP CONSTRAINT k")
        do(a, "BEGIN", "ALTER TYPE pair RENAME ATTRIBUTE y TO z")
        waits_for(b, a, f"ALTER TABLE {use}")
        do(a, "COMMIT")
        same(done(b), "42703")
        do(c, "ALTER TYPE pair RENAME ATTRIBUTE z TO y")


@case
def a_waiting_statement_goes_by_the_new_definition(a, b, c):
    for number, level in enumerate(LEVELS):
        do(b, f"PREPARE p{number} AS INSERT INTO t (id) VALUES ($1)", f"EXECUTE p{number} ({10 + number})",
           f"BEGIN ISOLATION LEVEL {level}")
        do(a, "BEGIN", f"ALTER TABLE t ADD c{number} float8 DEFAULT random() + 1")
        waits_for(b, a, f"EXECUTE p{number} ({20 + number})")
        waits_for(c, a, f"SELECT min(c{number}) >= 1 FROM t")
        do(a, "COMMIT")
        same((done(b), done(c)), ("INSERT 0 1", [["t"]]))
        do(b, "COMMIT")
        same(a(f"SELECT count(c{number}) FROM t"), [[str(4 + 2 * number)]])


@case
def the_queue_is_fair_and_holders_go_on(a, b, c):
    do(a, "BEGIN", "TABLE t")
    waits_for(b, a, "ALTER TABLE t ADD m int")
    waits_for(c, b, "SELECT * FROM t WHERE id = 1")
    do(a, "UPDATE t SET n = 7", "LOCK t", "COMMIT")
    same((done(b), done(c)), ("ALTER TABLE", [["1", "7", ""]]))


@case
def timeouts_and_cancels_end_each_wait(a, b, c):
    for holds, wants in [("TABLE t", "ALTER TABLE t ADD m int"), ("LOCK t", "TABLE t"), ("LOCK t", "TRUNCATE t"),
                         ("DELETE FROM t", "CREATE INDEX i ON t (n)"), ("CREATE TABLE x ()", "CREATE TABLE x ()")]:
        do(a, "BEGIN", holds)
        for setting, state in ("lock_timeout", "55P03"), ("statement_timeout", "57014"):
            do(b, f"SET {setting} = 200")
            same((wants, b(wants, PATIENCE)), (wants, state))
            do(b, f"RESET {setting}")
        waits_for(b, a, wants)
        do(c, f"SELECT pg_cancel_backend({b.pid})")
        same(done(b), "57014")
        do(a, "ROLLBACK")
        do(c, "BEGIN; LOCK t NOWAIT; COMMIT")
    same(c("SELECT to_regclass('i')"), [[""]])


@case
def errors_and_savepoints_release(a, b, c):
    for undo in "ROLLBACK TO s", "SELECT 1 / 0":
        do(a, "BEGIN", "TABLE u", "SAVEPOINT s", "ALTER TABLE t ADD m int", "DELETE FROM u")
        waits_for(b, a, "SELECT count(*) FROM t")
        a(undo)
        same(done(b), [["2"]])
        same(modes_held(a, "u"), {"AccessShare"})
        do(b, "ALTER TABLE t ADD m text", "ALTER TABLE t DROP m")
        do(a, "ROLLBACK TO s", "ALTER TABLE t ALTER n SET DEFAULT 1", "COMMIT")
    do(a, "BEGIN", "LOCK t")
    waits_for(b, a, "SELECT count(*) FROM t")
    a.close()
    same(done(b), [["2"]])


@case
def lock_table_keeps_writers_out_at_each_level(a, b, c):
    for number, level in enumerate(LEVELS):
        do(b, "BEGIN", f"INSERT INTO t VALUES ({10 + number})")
        waits_for(a, b, f"BEGIN ISOLATION LEVEL {level}; LOCK t IN SHARE MODE")
        do(b, "COMMIT")
        same(done(a), "LOCK TABLE")
        waits_for(b, a, f"INSERT INTO t VALUES ({20 + number})")
        same((a("SELECT count(*) FROM t"), c("SELECT count(*) FROM t")), ([[str(3 + 2 * number)]],) * 2)
        do(a, "COMMIT")
        same(done(b), "INSERT 0 1")
    same(a("LOCK t; SELECT 1"), [["1"]])


@case
def each_kind_of_cycle_has_one_victim(a, b, c):
    for held in "LOCK u", "TABLE u FOR UPDATE", "SELECT pg_advisory_xact_lock(28)":
        do(a, "BEGIN", "LOCK t")
        do(b, "BEGIN", held)
        waits_for(a, b, held)
        b.send("SELECT FROM t")
        until(lambda: a.ready(0.01) and b.ready(0.01))
        same((held, [done(a), done(b)].count("40P01")), (held, 1))
        do(a, "ROLLBACK"), do(b, "ROLLBACK")
    do(a, "BEGIN", "TABLE t"), do(b, "BEGIN", "TABLE t")
    waits_for(a, b, "LOCK t")
    same((b("LOCK t", PATIENCE), done(a)), ("40P01", "LOCK TABLE"))


@case
def a_cycle_through_the_queue_has_none(a, b, c):
    do(b, "SET quorate.lock_queue_timeout = 0")
    do(a, "BEGIN", "TABLE t")
    do(c, "BEGIN", "LOCK u")
    waits_for(b, a, "BEGIN; LOCK t")
    waits_for(a, c, "SELECT id FROM u")
    do(c, "TABLE t", "COMMIT")
    same(done(a), [["1"]])
    do(a, "COMMIT")
    same(done(b), "LOCK TABLE")


@case
def partitions_come_and_go_beside_traffic(a, b, c):
    do(a, """CREATE TABLE p (id int) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
             CREATE TABLE p2 (id int); CREATE TABLE p3 (id int)""")
    do(b, "BEGIN", "INSERT INTO p VALUES (1)")
    do(a, "ALTER TABLE p ATTACH PARTITION p2 FOR VALUES IN (2)")
    do(b, "INSERT INTO p VALUES (2)")
    waits_for(a, b, "ALTER TABLE p DETACH PARTITION p1")
    do(b, "COMMIT")
    same((done(a), c("TABLE p")), ("ALTER TABLE", [["2"]]))
    do(a, "CREATE TABLE rest PARTITION OF p DEFAULT", "BEGIN", "ALTER TABLE p ATTACH PARTITION p3 FOR VALUES IN (3)")
    waits_for(b, a, "INSERT INTO rest VALUES (3)")
    do(a, "COMMIT")
    same(done(b), "23514")


@case
def a_cached_plan_learns_of_a_second_foreign_key(a, b, c):
    do(a, "ALTER TABLE t ADD UNIQUE (n)", "ALTER TABLE u ADD FOREIGN KEY (id) REFERENCES t")
    do(b, "UPDATE t SET n = n + 10 WHERE id = 2")
    do(a, "BEGIN", "ALTER TABLE u ADD FOREIGN KEY (n) REFERENCES t (n)")
    waits_for(b, a, "UPDATE t SET n = n + 10 WHERE id = 1")
    do(a, "COMMIT")
    same(done(b), "23503")


@case
def an_old_snapshot_reads_without_a_newer_index(a, b, c):
    for level in LEVELS[1:]:
        do(a, "DROP INDEX IF EXISTS i", "UPDATE t SET n = id")
        do(b, f"BEGIN ISOLATION LEVEL {level}", "SET LOCAL enable_seqscan = off", "SELECT FROM t")
        time.sleep(0.6)  # beyond what clocks may differ by
        do(a, "UPDATE t SET n = 9", "CREATE INDEX i ON t (n)", "COMMENT ON TABLE t IS 'x'")
        same(b("SELECT id FROM t WHERE n = 2"), [["2"]])
        do(b, "COPY (SELECT id FROM t WHERE n = 2) TO STDOUT", "COMMIT")


@case
def temporary_tables_wait_for_nobody(a, b, c):
    do(a, "BEGIN", "ALTER TABLE t ADD m int")
    for rows in 1, 3, 5000, 2:
        same(b(f"""BEGIN; CREATE TEMP TABLE s (id serial PRIMARY KEY, n int) ON COMMIT DROP;
                   INSERT INTO s (n) SELECT generate_series(1, {rows}); SELECT count(*), max(id) FROM s""", PATIENCE),
             [[str(rows)] * 2])
        do(b, "COMMIT")
    do(b, "CREATE TEMP TABLE kept (id int)", "INSERT INTO kept VALUES (1)", "ALTER TABLE kept ADD n int")
    same(b("SELECT count(*), to_regclass('s') FROM kept"), [["1", ""]])


@case
def a_wait_through_a_rename_leaves_the_old_table_free(a, b, c):
    for text in "TABLE t", "LOCK t IN SHARE MODE":
        do(a, "BEGIN", "ALTER TABLE t RENAME TO old", "CREATE TABLE t ()")
        do(b, "BEGIN")
        waits_for(b, a, text)
        do(a, "COMMIT")
        assert not isinstance(done(b), Error)
        do(c, "DROP TABLE old")
        do(b, "ROLLBACK")


@case
def a_key_that_is_assigned_itself_is_not_locked(a, b, c):
    do(a, "BEGIN", "SELECT FROM t WHERE id = 1 FOR KEY SHARE")
    same(do(b, "UPDATE t SET id = id, n = 5 WHERE id = 1"), "UPDATE 1")
    waits_for(b, a, "UPDATE t SET id = n WHERE id = 1")
    do(a, "ROLLBACK")
    same(done(b), "UPDATE 1")


@case
def no_action_accepts_a_key_that_is_still_there(a, b, c):
    do(a, "CREATE TABLE p (n numeric PRIMARY KEY, k int UNIQUE)", "INSERT INTO p VALUES (1.0, 1), (2, 2)",
       "CREATE TABLE child (n numeric REFERENCES p, k int REFERENCES p (k))", "INSERT INTO child VALUES (1, 1)",
       "UPDATE p SET n = n * 1.00", "UPDATE p SET n = n - 1", "UPDATE p SET k = k - 1")
    same(a("UPDATE p SET n = n - 1"), "23503")
    same(a("UPDATE p SET k = k - 1"), "23503")


@case
def indexes_of_partitions_are_attached_in_turn(a, b, c):
    do(a, "CREATE TABLE p (id int) PARTITION BY LIST (id)",
       *(f"CREATE TABLE p{i} PARTITION OF p FOR VALUES IN ({i}); CREATE INDEX part{i} ON p{i} (id)" for i in (1, 2)),
       "CREATE INDEX whole ON ONLY p (id)", "BEGIN", "ALTER INDEX whole ATTACH PARTITION part1")
    waits_for(b, a, "ALTER INDEX whole ATTACH PARTITION part2")
    do(a, "COMMIT")
    same(done(b), "ALTER INDEX")
    same(do(c, "SELECT indisvalid FROM pg_index WHERE indexrelid = 'whole'::regclass"), [["t"]])


@own_case
def a_read_counts_after_its_lock_was_released(a, b, c):
    reads = ("SAVEPOINT s; SELECT n FROM t WHERE n > 0; ROLLBACK TO s",
             "DO 'BEGIN PERFORM 1 / (n - n) FROM t WHERE n > 0; EXCEPTION WHEN others THEN END'",
             "SAVEPOINT s; COPY (SELECT n FROM t WHERE n > 0) TO STDOUT; ROLLBACK TO s",
             "SAVEPOINT s; DECLARE k CURSOR FOR SELECT n FROM t WHERE n > 0; FETCH k; ROLLBACK TO s",
             "SAVEPOINT s; CREATE TABLE x AS SELECT n FROM t WHERE n > 0; TABLE x; ROLLBACK TO s")
    for read in reads:
        for change in "REINDEX TABLE t", "ALTER TABLE t ALTER n TYPE bigint USING n + 1", "DROP INDEX by_n":
            for rest in "UPDATE t SET n = 101; COMMIT", "UPDATE u SET n = 5; COMMIT":
                do(a, "CREATE INDEX IF NOT EXISTS by_n ON t (n)")
                do(b, "SET enable_seqscan = off", "BEGIN ISOLATION LEVEL SERIALIZABLE", read)
                do(a, "BEGIN", change, "UPDATE t SET n = n + 50", "COMMIT")
                same((read, b(rest)), (read, "40001"))
                do(b, "ROLLBACK")
    do(b, "BEGIN ISOLATION LEVEL SERIALIZABLE", reads[0], "SAVEPOINT l; LOCK u; ROLLBACK TO l")
    do(a, "BEGIN", "LOCK u")
    do(b, "UPDATE t SET n = 1", "COMMIT")


@own_case
def an_attached_partition_is_no_phantom(a, b, c):
    do(a, "CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id)",
       "CREATE TABLE p0 PARTITION OF p FOR VALUES IN (0)")
    steps = [("SERIALIZABLE", "TABLE p", "TABLE p", "40001"), ("REPEATABLE READ", "TABLE p", "TABLE p", "40001"),
             ("SERIALIZABLE", "TABLE p; UPDATE u SET n = 2", "COMMIT", "40001"),
             ("SERIALIZABLE", "TABLE u", "SELECT count(*) FROM p", [["4"]])]
    for i, (level, first, second, answer) in enumerate(steps, 1):
        do(b, f"BEGIN ISOLATION LEVEL {level}", first)
        do(a, f"CREATE TABLE p{i} (LIKE p)", f"INSERT INTO p{i} VALUES ({i})",
           f"ALTER TABLE p ATTACH PARTITION p{i} FOR VALUES IN ({i})")
        same(b(second), answer)
        do(b, "ROLLBACK")


def attach_and_tally(session, k):
    do(session, f"""CREATE TABLE p{k} AS SELECT {k} AS id; ALTER TABLE p ATTACH PARTITION p{k} FOR VALUES IN ({k});
                    UPDATE u SET n = n + 1""")


@own_case
def a_plan_that_has_waited_lacks_no_partition(a, b, c):
    do(a, "CREATE TABLE p (id int) PARTITION BY LIST (id)", "UPDATE u SET n = 0")
    do(b, "PREPARE q (text) AS SELECT n - (SELECT count(*) FROM p) FROM u")
    for k, level in enumerate(LEVELS):
        do(c, f"SELECT pg_advisory_lock({k})")
        do(b, f"BEGIN ISOLATION LEVEL {level}")
        waits_for(b, c, f"EXECUTE q (pg_advisory_lock({k})::text)")
        attach_and_tally(a, k)
        do(c, f"SELECT pg_advisory_unlock({k})")
        same((done(b), b("COMMIT")), ([["0"]], "COMMIT"))


@own_case
def a_partition_keeps_the_date_of_its_attach(a, b, c):
    """A lock renews the snapshot of a transaction that has met no row yet."""
    for read in "TABLE p", "COPY (TABLE p) TO STDOUT", "DECLARE k CURSOR FOR TABLE p; FETCH k; CLOSE k":
        for later in "ALTER TABLE p1 RENAME TO other", "TRUNCATE p1", "SELECT":
            do(a, "DROP TABLE IF EXISTS p", "CREATE TABLE p (id int) PARTITION BY LIST (id)")
            do(b, "BEGIN ISOLATION LEVEL SERIALIZABLE", read)
            attach_and_tally(a, 1)
            same(do(b, "SELECT pg_advisory_xact_lock(1)", "TABLE u"), do(a, "TABLE u"))
            do(a, later)
            same((read, later, b("COMMIT")), (read, later, "40001"))
    do(b, "BEGIN ISOLATION LEVEL SERIALIZABLE", "TABLE p")
    attach_and_tally(a, 2)
    do(a, "ALTER TABLE p2 RENAME TO other")
    same(b("COMMIT"), "COMMIT")


@case
def a_new_table_of_a_write_locks_what_cascades(a, b, c):
    do(a, "ALTER TABLE u ADD FOREIGN KEY (n) REFERENCES t ON UPDATE CASCADE", "BEGIN", "CREATE INDEX ON u (n)")
    waits_for(b, a, "CREATE TABLE x AS WITH w AS (UPDATE t SET id = 7 WHERE id = 1 RETURNING id) TABLE w")
    do(a, "COMMIT")
    same(done(b), "SELECT 1")
    same(do(c, "SET enable_seqscan = off", "SELECT id FROM u WHERE n = 7"), [["1"]])


ARCHIVE = """CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql
               AS 'BEGIN INSERT INTO archive TABLE t; RETURN NULL; END';
             CREATE TRIGGER keep BEFORE TRUNCATE ON t EXECUTE FUNCTION keep()"""


@case
def a_truncate_trigger_sees_the_writers_that_were_waited_for(a, b, c):
    do(a, "CREATE TABLE archive (LIKE t)", ARCHIVE, "BEGIN", "INSERT INTO t VALUES (3, 3)")
    waits_for(b, a, "TRUNCATE t")
    do(a, "COMMIT")
    same((done(b), c("SELECT count(*) FROM archive")), ("TRUNCATE TABLE", [["3"]]))


@case
def a_truncate_fires_the_triggers_that_it_finds_after_its_wait(a, b, c):
    do(a, "CREATE TABLE archive (LIKE t)", "DELETE FROM t")
    for truncate in "TRUNCATE t", "BEGIN; UPDATE u SET n = 5; TRUNCATE t; COMMIT":
        for change, kept in (ARCHIVE, "1"), ("DROP FUNCTION keep CASCADE", "0"):
            do(a, "INSERT INTO t VALUES (1, 1); DELETE FROM archive", "BEGIN", change)
            waits_for(b, a, truncate)
            do(a, "COMMIT")
            assert done(b) in ("TRUNCATE TABLE", "COMMIT")
            same(c("SELECT count(*), (SELECT count(*) FROM t) FROM archive"), [[kept, "0"]])


@case
def a_view_within_a_new_schema_is_analyzed_after_its_wait(a, b, c):
    do(a, "DROP SCHEMA IF EXISTS shown CASCADE", "BEGIN", "ALTER TABLE t DROP n")
    waits_for(b, a, "CREATE SCHEMA shown CREATE VIEW v AS SELECT * FROM t")
    do(a, "COMMIT")
    same((done(b), c("TABLE shown.v ORDER BY 1")), ("CREATE SCHEMA", [["1"], ["2"]]))
    do(a, "DROP SCHEMA shown CASCADE")


@case
def a_read_in_place_counts_after_its_lock_was_released(a, b, c):
    for session in a, b, c:  # one is at the leaseholder
        do(session, "BEGIN ISOLATION LEVEL SERIALIZABLE; SAVEPOINT s")
        session.send_extended("SELECT n FROM t WHERE id = 1")
        n = int(done(session)[0][0])
        do(session, "ROLLBACK TO s")
        do(observer, "REINDEX TABLE t", "UPDATE t SET n = n + 10")
        same(session(f"UPDATE t SET n = {n + 1} WHERE id = 1; COMMIT"), "40001")
        do(session, "ROLLBACK")


@own_case
def a_deferred_check_locks_a_new_partition(a, b, c):
    do(a, "CREATE TABLE p (id int PRIMARY KEY, n int) PARTITION BY LIST (id)",
       "CREATE TABLE k (i int REFERENCES p INITIALLY DEFERRED)", "BEGIN; INSERT INTO k VALUES (1)")
    do(b, "ALTER TABLE p ATTACH PARTITION u FOR VALUES IN (1)")
    do(a, "SET CONSTRAINTS ALL IMMEDIATE")
    waits_for(b, a, "REINDEX TABLE u")
    do(a, "COMMIT")
    same((done(b), b("DELETE FROM u")), ("REINDEX", "23503"))


@case
def a_suspended_portal_ends_with_its_savepoint(a, b, c):
    def next_row(portal):
        return a.exchange(b"E" + portal + b"\0\0\0\0\1")

    do(a, "BEGIN")
    for portal in b"older", b"newer":
        do(a, "SAVEPOINT s")
        a.exchange(b"P\0TABLE t FOR UPDATE\0\0\0", b"B" + portal + bytes(8))
        same(next_row(portal)[:1], b"D")
    do(a, "ROLLBACK TO s")
    same((next_row(b"older")[:1], b"C34000" in next_row(b"newer")), (b"D", True))


def routine(result, body):
    return f"CREATE OR REPLACE FUNCTION f() RETURNS {result} LANGUAGE plpgsql AS 'BEGIN {body}; END'"


SECOND_SCHEMA = "DROP SCHEMA IF EXISTS m CASCADE; CREATE SCHEMA m; SET search_path = locks, m"


@case
def execute_plans_after_its_arguments(a, b, c):
    do(a, routine("int", "TRUNCATE t; RETURN 7"), "PREPARE p (int) AS INSERT INTO t VALUES ($1, $1)", "EXECUTE p (f())")
    same(a("TABLE t"), [["7", "7"]])


@case
def a_table_in_use_is_found_after_the_wait(a, b, c):
    do(b, SECOND_SCHEMA, "CREATE TABLE m.t (i int)", routine("int", "TRUNCATE t; RETURN 7"))
    do(a, "BEGIN; DROP TABLE t")
    waits_for(b, a, "INSERT INTO m.t SELECT f()")
    do(a, "COMMIT")
    same(done(b), "55006")


@case
def pending_events_are_found_after_the_wait(a, b, c):
    do(b, SECOND_SCHEMA, "CREATE TABLE m.t (i int)", routine("trigger", "RETURN NULL"),
       "CREATE CONSTRAINT TRIGGER g AFTER INSERT ON m.t INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION f()",
       "BEGIN; INSERT INTO m.t VALUES (1)")
    do(a, "BEGIN; DROP TABLE t")
    waits_for(b, a, "ALTER TABLE t ADD z int")
    do(a, "COMMIT")
    same(done(b), "55006")


@own_case
def a_default_partition_in_use_keeps_its_bound(a, b, c):
    do(a, "CREATE TABLE p (id int) PARTITION BY LIST (id); CREATE TABLE rest PARTITION OF p DEFAULT",
       "CREATE TABLE loose (id int)")
    for change in "CREATE TABLE p7 PARTITION OF p", "ALTER TABLE p ATTACH PARTITION loose":
        do(a, routine("int", f"{change} FOR VALUES IN (7); RETURN 7"))
        same(a("INSERT INTO rest VALUES (f())"), "55006")


@own_case
def a_truncate_empties_no_table_that_has_hidden_its_own(a, b, c):
    do(b, SECOND_SCHEMA, "CREATE TABLE m.k AS SELECT 1 i", routine("trigger", "DELETE FROM u; RETURN NULL"),
       "CREATE TRIGGER g BEFORE TRUNCATE ON m.k EXECUTE FUNCTION f()")
    do(a, "BEGIN; LOCK u; CREATE TABLE k AS SELECT 2 i")
    waits_for(b, a, "TRUNCATE k")
    do(a, "COMMIT")
    same((done(b), b("SELECT (TABLE locks.k), (TABLE m.k)")), ("55006", [["2", "1"]]))


@own_case
def a_new_table_has_the_columns_of_its_rows(a, b, c):
    do(b, SECOND_SCHEMA, "CREATE TABLE k (t int REFERENCES t ON DELETE CASCADE); CREATE TABLE m.s AS SELECT 5 v")
    do(a, "BEGIN; LOCK k; CREATE TABLE s AS SELECT 1.5 v")
    waits_for(b, a, "CREATE TABLE x AS WITH d AS (DELETE FROM t) TABLE s")
    do(a, "COMMIT")
    same(done(b), "40001")


@case
def a_new_table_hides_none_from_its_own_query(a, b, c):
    do(a, "CREATE TEMP TABLE t AS SELECT 't'::regclass = 'locks.t'::regclass, count(*) FROM t")
    same(a("TABLE t"), [["t", "2"]])
    do(a, "CREATE TEMP TABLE u AS SELECT (r).n, (r).id FROM (SELECT '(1,2)'::u r) x")
    same(a("TABLE u"), [["2", "1"]])
    do(b, "CREATE SEQUENCE q", "CREATE TEMP TABLE q AS SELECT nextval('q')",
       "CREATE TEMP TABLE t AS SELECT 't'::regtype = 'locks.t'::regtype")
    same(b("SELECT * FROM q, t"), [["1", "t"]])


@own_case
def no_stable_function_gives_rows_of_the_table_that_it_fills(a, b, c):
    do(a, "CREATE FUNCTION g() RETURNS SETOF int LANGUAGE sql STABLE AS 'SELECT id FROM t'")
    same(a("CREATE TEMP TABLE t AS SELECT * FROM g() AS id"), "0A000")
    do(a, "CREATE TEMP TABLE u AS SELECT * FROM g()")
    same(a("SELECT count(*) FROM u"), [["2"]])


@case
def temporary_objects_hide_those_of_pg_catalog(a, b, c):
    do(a, "CREATE VIEW v AS SELECT '2020-01-02'::date AS d, count(*) > 1 AS n FROM pg_class",
       "CREATE TEMP TABLE pg_class AS SELECT 7 AS i", "CREATE TEMP TABLE date (i int)")
    seen = """SELECT (SELECT count(*) = 1 FROM pg_class), 'pg_class'::regclass::oid <> 1259,
                     'date'::regtype::oid <> 1082, pg_typeof(NULL::date)::oid <> 1082"""
    same(a(seen), [["t"] * 4])
    same(a("TABLE v"), [["2020-01-02", "t"]])
    same(a("SELECT 'date'::regtype, pg_type_is_visible('date'::regtype), pg_type_is_visible(1082)"),
         [["date", "t", "f"]])
    do(a, "CREATE TEMP VIEW w AS SELECT ('(3)'::date).i", "SET search_path = locks, pg_temp")
    same(a(seen), [["f"] * 4])
    same(a("TABLE w"), [["3"]])
    do(a, "SET search_path = pg_temp, pg_catalog")
    same(a(seen), [["t"] * 4])


@case
def a_table_is_made_like_a_view_of_pg_catalog(a, b, c):
    do(a, "CREATE TEMP TABLE x (LIKE pg_locks)", "INSERT INTO x TABLE pg_locks",
       "CREATE TABLE y (LIKE pg_catalog.pg_stat_activity INCLUDING ALL)", "INSERT INTO y TABLE pg_stat_activity")
    same(a("SELECT count(*) FROM y WHERE pid = pg_backend_pid()"), [["1"]])


@own_case
def a_temporary_type_in_a_primary_key_keeps_nothing_else(a, b, c):
    left = """SELECT relname FROM pg_class WHERE relname IN ('own', 'later')
              UNION ALL SELECT typname FROM pg_type WHERE typname = 'e'"""
    for text in ("""CREATE TYPE pg_temp.e AS ENUM ('a'); CREATE TABLE k (x e PRIMARY KEY);
                    CREATE TEMP VIEW own AS TABLE t""",
                 "CREATE TEMP TABLE later ()"):
        session = connect(0)
        do(session, text)
        session.close()
    until(lambda: a(left) == [["e"]])
    do(a, "DROP TABLE k")
    until(lambda: a(left) == [])


@case
def routines_before_pg_catalog_hide_its_own(a, b, c):
    do(a, "CREATE FUNCTION lower(text) RETURNS text LANGUAGE sql AS $$ SELECT 'mine' $$",
       "CREATE FUNCTION alike(int, int) RETURNS bool LANGUAGE sql AS 'SELECT true'",
       "CREATE OPERATOR = (leftarg = int, rightarg = int, function = alike)")
    seen = "SELECT lower('AB'::text), 1 = 2"
    do(a, f"CREATE VIEW v (l, e) AS {seen}")
    same(a(seen), [["ab", "f"]])
    assert isinstance(a("DROP FUNCTION lower(text)"), Error)
    do(a, "SET search_path = locks, pg_catalog", f"CREATE VIEW w (l, e) AS {seen}")
    same(a(seen), [["mine", "t"]])
    same(a("SELECT pg_catalog.lower('AB'), 'locks.lower(text)'::regprocedure"), [["ab", "lower(text)"]])
    same(a("TABLE v"), [["ab", "f"]])
    same(b("TABLE w"), [["mine", "t"]])


@case
def no_statement_finds_a_table_that_pg_catalog_hides(a, b, c):
    do(a, "CREATE TABLE pg_settings (a serial PRIMARY KEY, n int UNIQUE)",
       "INSERT INTO locks.pg_settings (n) VALUES (1)", "CREATE TABLE pg_roles AS SELECT 1 AS n")
    for text in ("DELETE FROM pg_settings", "TRUNCATE pg_settings", "INSERT INTO pg_settings (n) VALUES (2)",
                 "ALTER TABLE pg_settings DROP n", "DROP TABLE pg_settings", "CREATE INDEX ON pg_settings (n)"):
        assert isinstance(a(text), Error), text
    same(a("SELECT * FROM locks.pg_settings, locks.pg_roles"), [["1", "1", "1"]])
    do(a, "SET search_path = locks, pg_catalog", "DELETE FROM pg_settings", "DROP TABLE pg_settings")


@case
def a_new_table_keeps_collations(a, b, c):
    do(a, """CREATE TABLE x AS SELECT s COLLATE "en-x-icu" FROM unnest('{a,B}'::text[]) s; CREATE TABLE y AS TABLE x""")
    same(a("TABLE y ORDER BY 1"), [["a"], ["B"]])


@case
def a_temporary_table_owns_no_permanent_sequence(a, b, c):
    same(a("CREATE TEMP TABLE x (i int); CREATE SEQUENCE s OWNED BY x.i"), "55000")


@own_case
def no_function_reads_a_half_filled_view(a, b, c):
    do(a, routine("bigint", "RETURN count(*) FROM u"), "CREATE MATERIALIZED VIEW v AS SELECT id, f() FROM t",
       "CREATE UNIQUE INDEX ON v (id)", routine("bigint", "RETURN count(*) FROM v"))
    for how in "", "CONCURRENTLY":
        same(a(f"REFRESH MATERIALIZED VIEW {how} v"), "0A000")
    same(a("SELECT f()"), [["2"]])


@case
def a_terminated_session_waits_for_no_client(a, b, c):
    a.send("COPY t FROM STDIN")
    b.send("SELECT repeat('x', 10000) FROM u, generate_series(1, 100000)")
    until(lambda: modes_held(a, "t"))
    until(lambda: c(f"SELECT wait_event FROM pg_stat_activity WHERE pid = {b.pid}") == [["ClientWrite"]])
    for session, table in (a, "t"), (b, "u"):
        waits_for(c, session, f"TRUNCATE {table}")
        do(observer, f"SELECT pg_terminate_backend({session.pid})")
        same(done(c), "TRUNCATE TABLE")


@case
def a_deferred_check_needs_no_newer_index(a, b, c):
    do(a, "CREATE TABLE k (i int REFERENCES t INITIALLY DEFERRED)")
    for write, index in ("INSERT INTO k VALUES (1)", "t (n)"), ("DELETE FROM t WHERE id = 2", "k (i)"):
        do(a, "BEGIN ISOLATION LEVEL REPEATABLE READ", "TABLE u", write)
        do(observer, "UPDATE u SET n = n + 1", f"CREATE INDEX ON {index}")
        same(a("COMMIT"), "COMMIT")


@case
def a_deferred_check_locks_no_sibling(a, b, c):
    do(a, "CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id)",
       *(f"CREATE TABLE p{k} PARTITION OF p FOR VALUES IN ({k})" for k in (1, 2)), "INSERT INTO p VALUES (1)",
       "CREATE TABLE k (i int REFERENCES p INITIALLY DEFERRED)", "BEGIN; DELETE FROM p1")
    do(b, "BEGIN; REINDEX TABLE p2")
    waits_for(b, a, "REINDEX TABLE p1")
    same((a("COMMIT"), done(b)), ("COMMIT", "REINDEX"))


@case
def a_reader_of_the_default_partition_may_split_it(a, b, c):
    do(a, "CREATE TABLE p (id int) PARTITION BY LIST (id); CREATE TABLE d PARTITION OF p DEFAULT",
       "INSERT INTO p VALUES (7)", routine("int", """CREATE TABLE q AS TABLE d; DELETE FROM d;
           ALTER TABLE p ATTACH PARTITION q FOR VALUES IN (7); RETURN 7"""))
    same(a("SELECT f() FROM (SELECT DISTINCT id FROM d) s"), [["7"]])


@case
def a_portal_belongs_to_the_savepoint_of_its_bind(a, b, c):
    do(a, "BEGIN")
    a.exchange(b"P\0TABLE t\0\0\0", b"Bp" + bytes(8))
    for step in "SAVEPOINT s", "ROLLBACK TO s":
        do(a, step)
        same(a.exchange(b"Ep\0\0\0\0\1")[:1], b"D")


@case
def a_new_table_takes_arguments_that_query(a, b, c):
    do(a, routine("int", "RETURN (SELECT count(*) FROM u)"), "PREPARE q (int) AS SELECT $1 a",
       "CREATE TABLE x AS EXECUTE q (f())")


@own_case
def changes_of_one_object_take_turns(a, b, c):
    do(a, "CREATE TYPE e AS ENUM (); CREATE SCHEMA passing; CREATE DOMAIN d int")
    for first, second, answer in [
            ("ALTER TYPE e ADD VALUE 'a'", "ALTER TYPE e ADD VALUE 'b'", "ALTER TYPE"),
            ("GRANT SELECT ON t TO PUBLIC", "ALTER TABLE t ADD m int", "ALTER TABLE"),
            ("CREATE TABLE x ()", "CREATE TABLE IF NOT EXISTS x (id int)", "CREATE TABLE"),
            ("CREATE INDEX y ON t (n)", "CREATE SEQUENCE y", "42P07"),
            ("CREATE TABLE z (e e)", "DROP TYPE e", "2BP01"),
            ("CREATE TABLE w AS SELECT (-1)::d AS d", "ALTER DOMAIN d ADD CHECK (VALUE > 0)", "23514"),
            ("DROP SCHEMA passing", "CREATE TABLE passing.t ()", "3F000")]:
        do(a, "BEGIN", first)
        waits_for(b, a, second)
        do(a, "COMMIT")
        same((second, done(b)), (second, answer))
    same(c("SELECT enum_range(NULL::e), has_table_privilege('public', 't', 'SELECT'), count(m) FROM t"),
         [["{a,b}", "t", "0"]])


@own_case
def a_waiting_change_lets_traffic_through(a, b, c):
    do(a, "BEGIN", "TABLE t")
    do(b, "SET quorate.lock_queue_timeout = 500")
    waits_for(b, a, "ALTER TABLE t ALTER n TYPE bigint USING n + 0")
    do(c, "BEGIN", "INSERT INTO t VALUES (3, 3)")
    do(a, "COMMIT")
    until(lambda: blockers(b) == {c.pid})
    do(c, "COMMIT")
    same((done(b), a("SELECT count(*) FROM t")), ("ALTER TABLE", [["3"]]))


@own_case
def an_old_snapshot_never_finds_new_storage_empty(a, b, c):
    for level in LEVELS[1:]:
        for changes_what_was_read in False, True:
            do(b, f"BEGIN ISOLATION LEVEL {level}", "TABLE u")
            do(a, *["UPDATE u SET n = n + 1"] * changes_what_was_read, "REINDEX TABLE t")
            same(b("SELECT count(*) FROM t"), "40001" if changes_what_was_read else [["2"]])
            do(b, "ROLLBACK")


@own_case
def a_read_only_snapshot_that_moves_twice_shows_one_state(a, b, c):
    for level in LEVELS[1:]:
        do(b, f"BEGIN ISOLATION LEVEL {level} READ ONLY", "SELECT")
        time.sleep(0.6)  # beyond what clocks may differ by
        do(a, "REINDEX TABLE u")
        do(b, "TABLE u")
        do(a, "UPDATE u SET n = n + 1; UPDATE t SET n = n + 1", "REINDEX TABLE t")
        same(b("TABLE t"), "40001")
        do(b, "ROLLBACK")


@case
def a_read_only_block_sees_the_catalog_of_its_snapshot(a, b, c):
    names = "SELECT relname FROM pg_class WHERE relnamespace = 'locks'::regnamespace ORDER BY 1"
    before = [["t"], ["t_pkey"], ["u"], ["u_pkey"]]
    for level in LEVELS[1:]:
        for first in ("TABLE u", names):
            do(b, f"BEGIN ISOLATION LEVEL {level} READ ONLY", first)
            time.sleep(0.6)  # beyond what clocks may differ by
            do(a, "CREATE TABLE x ()", "CREATE UNIQUE INDEX later ON t (n)")
            same(b(names), before)
            same(b("SELECT count(*) FROM information_schema.tables WHERE table_schema = 'locks'"), [["2"]])
            same(b("SELECT count(*) FROM t"), [["2"]])
            do(b, "SAVEPOINT s", "ROLLBACK TO s")
            same(b(names), before)
            do(b, "COMMIT")
            same(len(b(names)), 6)
            do(a, "DROP TABLE x", "DROP INDEX later")


@case
def a_read_only_block_sees_the_constraints_of_its_snapshot(a, b, c):
    checks = "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'positive'"
    for level in LEVELS[1:]:
        do(a, "CREATE DOMAIN d AS int CONSTRAINT positive CHECK (VALUE > 0)")
        do(b, f"BEGIN ISOLATION LEVEL {level} READ ONLY", checks)
        do(a, "ALTER DOMAIN d DROP CONSTRAINT positive")
        same(b(checks), [["CHECK ((VALUE > 0))"]])
        do(b, "COMMIT")
        same(b(checks), [])
        do(a, "DROP DOMAIN d")


@case
def an_advisory_lock_that_times_out_is_not_kept(a, b, c):
    """The timeout can also come just after the function has returned, but seldom does."""
    failed = kept = 0
    for key in range(300):
        do(a, "SET statement_timeout = 1")
        answer = a(f"SELECT pg_advisory_lock({key})")
        until(lambda: a("RESET statement_timeout") == "RESET")
        held = do(a, f"SELECT pg_advisory_unlock({key})") == [["t"]]
        assert held or answer == "57014", answer
        failed += answer == "57014"
        kept += answer == "57014" and held
    assert kept <= 3 + failed // 20, f"{kept} of {failed}"


@own_case
def an_exported_snapshot_stays_before_a_restart(a, b, c):
    """Else a parallel dump would have the old rows, and a sequence that gives their ids again."""
    do(a, "CREATE TABLE x (id serial PRIMARY KEY)", "INSERT INTO x SELECT FROM generate_series(1, 5)")
    [[snapshot]] = do(b, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", "TABLE t", "SELECT pg_export_snapshot()")
    do(a, "TRUNCATE x RESTART IDENTITY")
    do(b, "SELECT count(*) FROM pg_class", "LOCK x IN ACCESS SHARE MODE")
    same(b("SELECT last_value >= 5, is_called FROM x_id_seq"), [["t", "t"]])
    do(c, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", f"SET TRANSACTION SNAPSHOT '{snapshot}'")
    same(c("SELECT max(id) FROM x"), [["5"]])
    same(c("SELECT last_value >= 5, is_called FROM x_id_seq"), [["t", "t"]])
    same(b("TABLE x"), "40001")
    do(b, "ROLLBACK")
    same(do(c, "COMMIT", "SELECT last_value, is_called FROM x_id_seq"), [["1", "f"]])


@case
def a_dump_has_no_row_beyond_its_sequence(a, b, c):
    do(a, "CREATE TABLE x (id serial PRIMARY KEY)", "INSERT INTO x DEFAULT VALUES")
    for dump, writer in (a, b), (b, a), (b, c), (c, b):
        for writer_is_older in True, False:
            do(writer, "BEGIN ISOLATION LEVEL REPEATABLE READ", "TABLE u" if writer_is_older else "SHOW port")
            do(dump, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", "SELECT count(*) FROM pg_class")
            [[last]] = do(dump, "LOCK x IN ACCESS SHARE MODE", "SELECT last_value FROM x_id_seq")
            do(writer, "INSERT INTO x SELECT FROM generate_series(1, 100)", "COMMIT")
            same(dump(f"SELECT count(*) FROM x WHERE id > {last}"), [["0"]])
            do(dump, "COMMIT")


@own_case
def a_dump_asks_all_nodes_before_it_reads_the_catalog(a, b, c):
    """Else the first row that it meets on another node would be uncertain, and move the snapshot past a change."""
    do(a, "ALTER TABLE t SPLIT AT VALUES (0), (2)")
    for key, port in (1, PORTS[1]), (2, PORTS[2]):
        move = (f"SELECT quorate.transfer_lease(quorate.range_of('t', {key}), node_id) FROM quorate.nodes "
                f"WHERE sql_address LIKE '%:{port}'")
        until(lambda: not isinstance(a(move, PATIENCE), Error))
    for _ in range(3):
        before = do(a, "SELECT n FROM t ORDER BY id")
        do(a, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", "SELECT count(*) FROM pg_class")
        same(a("SELECT n FROM t WHERE id = 1"), before[:1])
        do(b, "UPDATE t SET n = n + 1")
        same(a("SELECT n FROM t WHERE id = 2"), before[1:])
        do(a, "COMMIT")


@own_case
def a_snapshot_whose_catalog_was_read_does_not_move(a, b, c):
    """Else a dump would have neither the table x nor the rows that went there."""
    for level in LEVELS[1:]:
        do(b, f"BEGIN ISOLATION LEVEL {level} READ ONLY", "SELECT count(*) FROM pg_class")
        do(a, "BEGIN; CREATE TABLE x AS TABLE t; DELETE FROM t; REINDEX TABLE t; COMMIT")
        same(b("TABLE t"), "40001")
        do(b, "ROLLBACK")
        do(a, "DROP TABLE x")


@own_case
def a_timeout_ends_a_wait_for_a_paused_leaseholder(a, b, c):
    do(a, "ALTER TABLE t SPLIT AT VALUES (2)")
    third = do(a, f"SELECT node_id FROM quorate.nodes WHERE sql_address LIKE '%:{PORTS[2]}'")[0][0]
    move = f"SELECT quorate.transfer_lease(quorate.range_of('t', 2), {third})"
    until(lambda: not isinstance(a(move, PATIENCE), Error))
    do(a, "SET statement_timeout = 100")
    cluster[3].signal(signal.SIGSTOP)
    try:
        same(a("ALTER TABLE t SPLIT AT VALUES (5)", PATIENCE), "57014")
    finally:
        cluster[3].signal(signal.SIGCONT)
    do(a, "RESET statement_timeout", "ALTER TABLE t SPLIT AT VALUES (5)")
    same(a("SELECT count(*) FROM t", PATIENCE), [["2"]])


@own_case
def a_lost_node_loses_its_locks(a, b, c):
    do(c, "BEGIN", "LOCK t", "INSERT INTO t VALUES (3, 3)")
    do(a, "CREATE TABLE x AS TABLE u", "SET quorate.lock_queue_timeout = 0")
    cluster[3].signal(signal.SIGSTOP)
    try:
        until(lambda: b("UPDATE x SET n = 2", PATIENCE) == "UPDATE 1")
        a.send("ALTER TABLE x ALTER n TYPE bigint USING n + 0")
        time.sleep(0.2)
        same(b("SELECT n FROM x", PATIENCE), [["2"]])
        same(b("SELECT count(*) FROM t", PATIENCE), [["2"]])
        same(done(a), "ALTER TABLE")
    finally:
        cluster[3].signal(signal.SIGCONT)
    assert isinstance(c("COMMIT", PATIENCE), Error), "the commit succeeded"
    until(lambda: c("SELECT count(*) FROM t", PATIENCE) == [["2"]])


def connect(number):
    s = Session(PORTS[number % len(PORTS)])
    do(s, "SET search_path = locks; SET default_transaction_isolation = 'read committed'")
    s.pid = int(do(s, "SELECT pg_backend_pid()")[0][0])
    return s


observer = connect(0)
failures = 0
for function in cases:
    if sys.argv[1:] and function.__name__ not in sys.argv[1:]:
        continue
    do(observer, f"DROP SCHEMA IF EXISTS locks CASCADE; CREATE SCHEMA locks; {TABLES}")
    sessions = [connect(i) for i in range(3)]
    try:
        function(*sessions)
    except (AssertionError, RuntimeError):
        failures += 1
        print(f"FAILED {function.__name__}: {traceback.format_exc()}", flush=True)
    for session in sessions:
        session.close()
sys.exit(failures > 0)
