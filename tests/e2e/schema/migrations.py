#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Migrations on one connection and beside the sessions of three nodes: no row is lost or mixed.

    migrations.py [CASE...]

Sessions a, b and c are at the three nodes. Where a case accepts an error, PostgreSQL has none.
"""

import signal
import sys
import time
from collections.abc import Callable

from script import cluster, has_sanitizer
from servers import SLOWER
from sessions import Error, Session

ports = cluster.start_three()
patience = 20 * SLOWER
Case = Callable[[Session, Session, Session], None]
cases: list[Case] = []


def case(function: Case) -> Case:
    cases.append(function)
    return function


def expect(got: object, wanted: object) -> None:
    assert got == wanted, f"expected {wanted!r}, got {got!r}"


def do(s: Session, *statements: str) -> None:
    for text in statements:
        answer = s(text, patience)
        assert not isinstance(answer, Error), f"{text}: {answer!r}"


def done(s: Session) -> object:
    return s.result(patience)


def ids(s: Session, rest: str) -> list[int]:
    rows = s(f"SELECT id FROM {rest} ORDER BY id", patience)
    assert isinstance(rows, list), f"{rest}: {rows!r}"
    return [int(row[0]) for row in rows]


def table(s: Session) -> None:
    """In a block, whose COMMIT waits until all nodes know the table."""
    do(s, "BEGIN; CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 1); COMMIT")


def start_waiting(s: Session, text: str) -> None:
    s.send(text)
    assert s.waits(0.5), f"{text} did not wait: {done(s)!r}"


@case
def later_blocks_give_each_table_its_own_storage(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(a, "BEGIN", "CREATE TABLE undone (id int)", "ROLLBACK")
    for i, rewrite in enumerate(["ALTER TABLE t ALTER n TYPE bigint USING n + 0", "REINDEX TABLE t",
                                 "ALTER TABLE t DROP CONSTRAINT t_pkey", "ALTER TABLE t ADD s serial"]):
        do(a, "BEGIN", f"CREATE TABLE fresh{i} (id int PRIMARY KEY, v int)", rewrite, "COMMIT")
        expect(ids(a, f"fresh{i}"), [])
        do(a, f"DELETE FROM fresh{i}")
        expect(ids(a, "t"), [1])


@case
def compatible_types_keep_the_rows(a: Session, b: Session, c: Session) -> None:
    do(a, "CREATE DOMAIN word AS text CHECK (VALUE <> '')",
       "CREATE TABLE t (id int PRIMARY KEY, n smallint CHECK (n << 16 >= 0), at timestamp(3) UNIQUE, w word, m int)",
       "CREATE TABLE r (id int REFERENCES t); CREATE INDEX ON t ((m << 31))",
       "INSERT INTO t VALUES (-7, 3, '2030-01-01', 'x', 1); INSERT INTO r VALUES (-7)")
    for zone, change, stays in [("UTC", "id TYPE bigint", True), ("UTC", "n TYPE bigint", True),
                                ("UTC", "at TYPE timestamptz", True), ("UTC", "w TYPE text", True),
                                ("UTC", "m TYPE bigint", False), ("UTC", "n TYPE int", False),
                                ("UTC", "at TYPE timestamptz(0)", False),
                                ("Europe/London", "at TYPE timestamp", False)]:
        do(a, f"SET TimeZone = '{zone}'", "UPDATE t SET m = m")
        before = a("SELECT xmin FROM t")
        do(a, f"ALTER TABLE t ALTER {change}")
        expect((change, a("SELECT xmin FROM t") == before), (change, stays))
    do(b, "INSERT INTO t (id) VALUES (5000000000)")
    expect(ids(b, "t WHERE id > -8"), [-7, 5000000000])
    expect(ids(b, "t WHERE at = '2030-01-01' AND m << 31 = 2147483648"), [-7])
    expect(b("DELETE FROM t WHERE id = -7"), "23503")
    do(a, "CREATE TABLE wraps (n int CHECK (n << 31 < 0)); INSERT INTO wraps VALUES (1)")
    expect(a("ALTER TABLE wraps ALTER n TYPE bigint"), "23514")


@case
def only_a_valid_check_spares_the_scan_for_nulls(a: Session, b: Session, c: Session) -> None:
    do(a, "CREATE TABLE t (id int PRIMARY KEY, n int)", "INSERT INTO t VALUES (1, NULL)",
       "ALTER TABLE t ADD CONSTRAINT filled CHECK (n IS NOT NULL AND n > 0) NOT VALID")
    expect(a("ALTER TABLE t ALTER n SET NOT NULL"), "23502")
    do(a, "UPDATE t SET n = 1", "INSERT INTO t SELECT i, i FROM generate_series(2, 500) i",
       "ALTER TABLE t VALIDATE CONSTRAINT filled")
    do(a, "ALTER TABLE t ALTER n SET NOT NULL", "ALTER TABLE t DROP CONSTRAINT filled")
    expect(b("INSERT INTO t VALUES (0, NULL)"), "23502")


@case
def a_concurrent_drop_of_an_index_keeps_nobody_out(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(a, "CREATE UNIQUE INDEX by_n ON t (n)", "CREATE TABLE r (n int REFERENCES t (n))")
    expect(b("DROP INDEX CONCURRENTLY by_n"), "2BP01")
    do(a, "DROP TABLE r", "BEGIN", "SET LOCAL enable_seqscan = off",
       "DECLARE old CURSOR FOR SELECT id FROM t WHERE n > 0")
    start_waiting(b, "DROP INDEX CONCURRENTLY by_n")
    do(c, "SET lock_timeout = '100ms'", "INSERT INTO t VALUES (2, 2)")
    expect(c("INSERT INTO t VALUES (3, 2)"), "23505")
    expect(ids(c, "t WHERE n > 0"), [1, 2])
    expect(a("FETCH 1 FROM old"), [["1"]])
    do(a, "COMMIT")
    expect(done(b), "DROP INDEX")
    do(c, "INSERT INTO t VALUES (3, 2)")
    expect(c("SELECT to_regclass('by_n') IS NULL"), [["t"]])


@case
def a_session_forgets_objects_that_were_rolled_back(a: Session, b: Session, c: Session) -> None:
    do(a, "BEGIN", "CREATE SEQUENCE undone", "SELECT nextval('undone')", "ROLLBACK", "CREATE SEQUENCE next")
    expect((a("SELECT currval('next')"), a("SELECT lastval()")), ("55000", "55000"))
    do(a, "BEGIN", "CREATE TYPE e AS ENUM ('a')", "PREPARE p (e) AS SELECT $1::text", "ROLLBACK")
    do(a, "CREATE TYPE k AS ENUM ('x')")
    assert isinstance(a("EXECUTE p ('x')"), Error), "the parameter has got another type"
    do(a, "BEGIN", "SAVEPOINT s", "CREATE DOMAIN d AS int", "PREPARE q (d) AS SELECT $1", "ROLLBACK TO s", "ROLLBACK")
    do(a, "CREATE DOMAIN negative AS int CHECK (VALUE < 0)")
    assert isinstance(a("EXECUTE q (-5)"), Error), "the parameter has got another domain"


@case
def a_sequence_serves_again_after_its_change_was_undone(a: Session, b: Session, c: Session) -> None:
    """Nothing may keep its row locked. The index sends what the block has written to the ranges."""
    do(a, "BEGIN; CREATE SEQUENCE s; CREATE TABLE t (id serial, n int); INSERT INTO t (n) VALUES (1); COMMIT")
    for number, change in enumerate(("DROP SEQUENCE s; CREATE INDEX ON t (n)",
                                     "ALTER SEQUENCE s RESTART 70; SELECT nextval('s')",
                                     "ALTER SEQUENCE s RESTART; SELECT setval('s', 80)")):
        do(a, "BEGIN; SAVEPOINT p", change, "ROLLBACK TO p", f"SELECT setval('s', {number + 1})")
        expect(a("SELECT nextval('s')", patience), [[str(number + 2)]])
        do(b, "SELECT setval('s', 9)")
        do(a, "COMMIT")


@case
def a_savepoint_gives_no_number_of_a_new_sequence_back(a: Session, b: Session, c: Session) -> None:
    do(a, "BEGIN; CREATE SEQUENCE s; SAVEPOINT p; SELECT nextval('s'); ROLLBACK TO p")
    expect(a("SELECT nextval('s')"), [["2"]])
    do(a, "ALTER SEQUENCE s RESTART 50; SELECT nextval('s'); ROLLBACK TO p; COMMIT")
    expect(a("SELECT nextval('s')"), [["3"]])


@case
def a_change_that_timed_out_frees_its_table_at_once(a: Session, b: Session, c: Session) -> None:
    table(a)
    for change in ("ALTER TABLE t ADD m int", "TRUNCATE t", "BEGIN; DROP TABLE t"):
        do(b, "BEGIN; TABLE t")
        do(a, "SET statement_timeout = 700")
        expect(a(change, patience), "57014")
        do(a, "ROLLBACK", "RESET statement_timeout")
        expect(ids(c, "t"), [1])
        do(b, "COMMIT")


@case
def a_limit_that_a_backfill_meets_is_an_ordinary_error(a: Session, b: Session, c: Session) -> None:
    """The text of the duplicate key doubles its quotes at each level."""
    if has_sanitizer():
        print("skipped a_limit_that_a_backfill_meets_is_an_ordinary_error: a sanitizer's allocator knows no limit")
        return
    types = "; ".join(f"CREATE TYPE n{i + 1} AS (a n{i})" for i in range(22))
    do(a, f"CREATE TYPE n0 AS (a text); {types}; CREATE TABLE t (v n22)")
    do(a, f"INSERT INTO t SELECT {'ROW(' * 23}'a b'{')' * 23}::n22 FROM generate_series(1, 2)")
    do(a, "SET quorate.max_statement_memory = '1MB'")
    expect(a("CREATE UNIQUE INDEX i ON t (v)", patience), "53200")
    expect(a("SELECT count(*) FROM pg_indexes WHERE schemaname = 'work'"), [["0"]])


@case
def reindex_beside_deferred_checks_is_refused(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(a, "CREATE TABLE u (id int PRIMARY KEY, t int REFERENCES t INITIALLY DEFERRED)")
    do(a, "BEGIN", "INSERT INTO u VALUES (1, 1)")
    expect(a("REINDEX TABLE u", patience), "0A000")
    do(a, "ROLLBACK", "BEGIN", "INSERT INTO u VALUES (2, 1)")
    do(a, "SET CONSTRAINTS ALL IMMEDIATE", "REINDEX TABLE u", "COMMIT")
    expect(ids(a, "u"), [2])


@case
def a_scan_sees_the_writers_that_it_waited_for(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(c, "SET enable_seqscan = off")
    for i, (level, change) in enumerate([("READ COMMITTED", "CREATE INDEX ON t (n)"),
                                         ("READ COMMITTED", "ALTER TABLE t ALTER n TYPE bigint USING n + 0"),
                                         ("REPEATABLE READ", "REINDEX TABLE t")]):
        do(b, "BEGIN", f"INSERT INTO t VALUES ({2 + 2 * i}, 1)")
        do(a, f"BEGIN ISOLATION LEVEL {level}")
        start_waiting(a, change)
        do(b, f"INSERT INTO t VALUES ({3 + 2 * i}, 1)", "COMMIT")
        assert not isinstance(done(a), Error)
        do(a, "COMMIT")
        expect(ids(c, "t WHERE n = 1"), list(range(1, 4 + 2 * i)))


@case
def a_change_that_timed_out_waits_again(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(b, "BEGIN", "INSERT INTO t VALUES (2, 1)")
    do(a, "BEGIN", "CREATE TABLE other (id int)", "SAVEPOINT s", "SET LOCAL statement_timeout = 1500")
    expect(a("ALTER TABLE t ALTER n TYPE bigint USING n + 0"), "57014")
    do(a, "ROLLBACK TO s")
    start_waiting(a, "ALTER TABLE t ALTER n TYPE bigint USING n + 0")
    do(b, "COMMIT")
    expect(done(a), "ALTER TABLE")
    do(a, "COMMIT")
    expect(ids(c, "t"), [1, 2])


@case
def a_block_that_waited_for_another_sees_its_rewrite(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(a, "BEGIN", "ALTER TABLE t ALTER n TYPE bigint USING n + 0")
    do(b, "BEGIN ISOLATION LEVEL REPEATABLE READ")
    b.send("CREATE TABLE copy (id int)")
    expect(b.waits(patience), False)
    do(c, "BEGIN ISOLATION LEVEL REPEATABLE READ", "SAVEPOINT s")
    start_waiting(c, "SELECT id FROM t")
    a.send("COMMIT")
    expect(done(c), [["1"]])
    do(c, "COMMIT")
    expect(done(b), "CREATE TABLE")
    expect(b("INSERT INTO copy SELECT id FROM t"), "INSERT 0 1")
    do(b, "COMMIT")
    expect(done(a), "COMMIT")


@case
def copy_drop_and_rename_keeps_writers_out(a: Session, b: Session, c: Session) -> None:
    table(a)
    steps = ["LOCK TABLE t", "CREATE TABLE next (id bigint PRIMARY KEY, n int)"]
    for i, first in enumerate([steps, steps[::-1]]):
        do(a, "BEGIN", *first, "INSERT INTO next SELECT * FROM t")
        start_waiting(b, f"INSERT INTO t VALUES ({2 + i}, 1)")
        do(a, "DROP TABLE t", "ALTER TABLE next RENAME TO t", "COMMIT")
        expect(done(b), "INSERT 0 1")
        expect(ids(c, "t"), list(range(1, 3 + i)))


@case
def drop_keeps_writers_out(a: Session, b: Session, c: Session) -> None:
    create = "CREATE SCHEMA IF NOT EXISTS inner_; CREATE TABLE inner_.t (id int)"
    do(a, f"BEGIN; {create}; COMMIT")
    for drop in ["DROP TABLE inner_.t", "DROP SCHEMA inner_ CASCADE"]:
        do(a, "BEGIN", drop, create)
        start_waiting(b, "INSERT INTO inner_.t VALUES (1)")
        do(a, "COMMIT")
        expect(done(b), "INSERT 0 1")
        expect(ids(c, "inner_.t"), [1])
    do(a, "DROP SCHEMA inner_ CASCADE")


@case
def a_table_that_the_block_has_changed_can_be_taken(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(a, "CREATE SCHEMA other; CREATE TABLE other.child (id int REFERENCES t)")
    do(a, "BEGIN", "DROP SCHEMA other CASCADE", "ALTER TABLE t ALTER n TYPE bigint USING n + 0", "COMMIT")
    expect(ids(b, "t"), [1])


@case
def migrations_take_turns_by_lock_table(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(a, "BEGIN", "LOCK TABLE t")
    do(b, "BEGIN ISOLATION LEVEL SERIALIZABLE", "SELECT 1")
    start_waiting(b, "LOCK TABLE t")
    do(a, "CREATE TABLE first (id int)", "INSERT INTO t VALUES (2, 1)", "COMMIT")
    expect(done(b), "LOCK TABLE")
    expect(ids(b, "t"), [1, 2])
    do(b, "CREATE TABLE second (id int)", "COMMIT")


@case
def a_change_does_not_wait_for_ever_for_its_own_waiter(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(a, "BEGIN; CREATE TABLE old (id int); COMMIT", "BEGIN", "UPDATE t SET n = 2")
    start_waiting(b, "UPDATE t SET n = n + 10")
    answer = a("DROP TABLE old", patience)
    assert answer in ("DROP TABLE", "40P01"), answer
    do(a, "ROLLBACK")
    expect(done(b), "UPDATE 1")


@case
def an_error_in_a_savepoint_keeps_the_writers_version(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(b, "BEGIN", "INSERT INTO t VALUES (2, 1)", "SAVEPOINT s")
    start_waiting(a, "ALTER TABLE t ALTER n TYPE bigint USING n + 0")
    expect(b("SELECT * FROM nosuch"), "42P01")
    do(b, "ROLLBACK TO s")
    assert a.waits(0.7), "the rewrite went ahead"
    do(b, "INSERT INTO t VALUES (3, 1)", "COMMIT")
    expect(done(a), "ALTER TABLE")
    expect(ids(c, "t"), [1, 2, 3])


@case
def failed_ddl_in_a_savepoint_loses_no_row(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(b, "BEGIN", "INSERT INTO t VALUES (2, 1)", "SAVEPOINT s")
    start_waiting(a, "ALTER TABLE t ALTER n TYPE bigint USING n + 0")
    expect(b("CREATE INDEX CONCURRENTLY ON t (n)"), "25001")
    do(b, "ROLLBACK TO s")
    a.waits(0.7)
    answer = b("COMMIT", patience)
    expect(done(a), "ALTER TABLE")
    assert answer in ("COMMIT", "40001"), answer
    expect(ids(c, "t"), [1, 2] if answer == "COMMIT" else [1])
    # Without another change the block goes on.
    do(b, "BEGIN", "INSERT INTO t VALUES (3, 1)", "SAVEPOINT s")
    expect(b("CREATE INDEX CONCURRENTLY ON t (n)"), "25001")
    do(b, "ROLLBACK TO s", "COMMIT")


@case
def foreign_keys_wait_for_the_tables_that_they_reach(a: Session, b: Session, c: Session) -> None:
    do(a, """BEGIN; CREATE TABLE top (id int PRIMARY KEY, n int);
             CREATE TABLE middle (id int PRIMARY KEY REFERENCES top ON UPDATE CASCADE);
             CREATE TABLE t (id int PRIMARY KEY, up int REFERENCES middle ON UPDATE CASCADE);
             INSERT INTO top VALUES (1); INSERT INTO middle VALUES (1); INSERT INTO t VALUES (1, 1); COMMIT""")
    do(a, "BEGIN", "CREATE INDEX ON t (up)")
    do(c, "UPDATE top SET n = 1")
    start_waiting(b, "UPDATE top SET id = 7")
    do(a, "COMMIT")
    expect(done(b), "UPDATE 1")
    do(c, "SET enable_seqscan = off")
    expect(ids(c, "t WHERE up = 7"), [1])
    # A check must not find the parent in storage that a rewrite has left.
    do(a, "INSERT INTO top VALUES (8)", "BEGIN", "ALTER TABLE top ADD s serial", "DELETE FROM top WHERE id = 8")
    start_waiting(b, "INSERT INTO middle VALUES (8)")
    do(a, "COMMIT")
    expect(done(b), "23503")


@case
def a_new_database_is_known_at_once(a: Session, b: Session, c: Session) -> None:
    for i in range(4):
        do(a, f"CREATE DATABASE new{i}")
        Session(ports[1 + i % 2], database=f"new{i}").close()


@case
def a_block_commits_across_nodes_while_writers_wait(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(a, "ALTER TABLE t SPLIT AT VALUES (0)", "SELECT quorate.transfer_lease(3, 1)",
       "SELECT quorate.transfer_lease(quorate.range_of('t', 1), 2)", "BEGIN", "REINDEX TABLE t")
    start_waiting(b, "INSERT INTO t VALUES (2, 1)")
    start_waiting(c, "INSERT INTO t VALUES (3, 1)")
    do(a, "COMMIT")
    expect((done(b), done(c)), ("INSERT 0 1", "INSERT 0 1"))


@case
def a_paused_node_commits_nothing_to_old_storage(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(b, "BEGIN", "INSERT INTO t VALUES (2, 1)")
    cluster[2].signal(signal.SIGSTOP)
    try:
        while (answer := a("ALTER TABLE t ALTER n TYPE bigint USING n + 0", 3 * patience)) == "57P03":
            pass
        expect(answer, "ALTER TABLE")
    finally:
        cluster[2].signal(signal.SIGCONT)
    time.sleep(1.5)  # for the node to renew its leases
    assert isinstance(b("COMMIT", patience), Error), "the commit succeeded"
    expect(ids(c, "t"), [1])


@case
def no_definition_names_what_was_dropped_during_its_wait(a: Session, b: Session, c: Session) -> None:
    table(a)
    do(a, "CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END'")
    for text in ["CREATE VIEW x AS SELECT f(1)", "CREATE MATERIALIZED VIEW x AS SELECT 'a'::m::text WITH NO DATA",
                 "CREATE TABLE x (n int DEFAULT nextval('s'))", "BEGIN; CREATE TABLE x (n int CHECK (f(n) > 0))",
                 "CREATE DOMAIN x int CHECK (f(VALUE) > 0)", "ALTER TABLE t ALTER n SET DEFAULT f(1)",
                 "CREATE TRIGGER x AFTER INSERT ON t WHEN (f(1) > 0) EXECUTE FUNCTION fire()"]:
        do(a, "CREATE FUNCTION f(int) RETURNS int RETURN 1; CREATE TYPE m AS ENUM ('a'); CREATE SEQUENCE s",
           "BEGIN; DROP FUNCTION f; DROP TYPE m; DROP SEQUENCE s")
        start_waiting(b, text)
        do(a, "COMMIT")
        assert getattr(done(b), "state", None) in ("42883", "42704", "42P01"), text
        do(b, "ROLLBACK")


@case
def a_definition_goes_by_the_columns_after_its_wait(a: Session, b: Session, c: Session) -> None:
    do(a, "CREATE TABLE x (); CREATE TABLE src (id int)")
    do(b, "PREPARE rows AS SELECT id, src::text AS whole FROM src", "SET client_min_messages = warning")
    for text, wanted in [("CREATE TABLE x AS TABLE src", [["1", "2.75"]]),
                         ("BEGIN; SELECT * INTO x FROM src; COMMIT", [["1", "2.75"]]),
                         ("DO 'DECLARE k int = 1; BEGIN CREATE TEMP TABLE x AS SELECT k, n FROM src; END'",
                          [["1", "2.75"]]),
                         ("CREATE TABLE x AS EXECUTE rows", [["1", "(1,2.75)"]]),
                         ("CREATE TABLE x (LIKE src); INSERT INTO x TABLE src", [["1", "2.75"]]),
                         ("CREATE VIEW x AS TABLE src", [["1", "2.75"]])]:
        do(b, "DROP TABLE x, src; CREATE TABLE src (id int, gone int, n int); INSERT INTO src VALUES (1, 100, 3)")
        do(a, "BEGIN; ALTER TABLE src DROP gone, ALTER n TYPE numeric USING 2.75")
        start_waiting(b, text)
        do(a, "COMMIT")
        answer = done(b)
        assert not isinstance(answer, Error), f"{text}: {answer!r}"
        expect((text, b("TABLE x", patience)), (text, wanted))


@case
def a_name_is_resolved_after_the_wait(a: Session, b: Session, c: Session) -> None:
    do(a, "CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE t (m mood); INSERT INTO t VALUES ('ok')")
    do(a, "BEGIN; ALTER TYPE mood RENAME TO kept")
    start_waiting(b, "DROP TYPE mood CASCADE")
    do(a, "COMMIT")
    expect((done(b), c("TABLE t")), ("42704", [["ok"]]))
    do(a, "BEGIN; ALTER TABLE t RENAME TO old; CREATE TABLE t ()")
    start_waiting(b, "GRANT SELECT ON t TO PUBLIC")
    do(a, "COMMIT")
    expect(done(b), "GRANT")
    expect(c("SELECT relname FROM pg_class WHERE relname IN ('t', 'old') AND relacl IS NOT NULL"), [["t"]])


@case
def rows_of_a_former_shape_are_not_misread(a: Session, b: Session, c: Session) -> None:
    table(a)
    block = "DO 'DECLARE r t[] = ARRAY(SELECT t FROM t); BEGIN ALTER TABLE t DROP id; {} PERFORM r[1].n; END'"
    expect(a(block.format("")), "42804")
    expect(a(block.format("r = ARRAY(SELECT t FROM t);")), "DO")


@case
def a_cursor_changes_no_other_row_after_a_rewrite(a: Session, b: Session, c: Session) -> None:
    do(a, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
    for change, wanted in [("ALTER id TYPE int USING 3 - id", "55006"), ("ADD n int", "DELETE 1")]:
        for before in ("SELECT", "REINDEX TABLE t"):
            do(a, "BEGIN", before, "DECLARE k CURSOR FOR TABLE t FOR UPDATE", "FETCH k", f"ALTER TABLE t {change}")
            expect(a("DELETE FROM t WHERE CURRENT OF k"), wanted)
            do(a, "ROLLBACK")


@case
def a_cursor_changes_no_other_row_after_a_move(a: Session, b: Session, c: Session) -> None:
    parts = """PARTITION BY LIST (id); CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1);
        CREATE TABLE t2 PARTITION OF t DEFAULT"""
    for table in "(id int PRIMARY KEY)", f"(id int PRIMARY KEY) {parts}", f"(id int) {parts}":
        do(a, "BEGIN", f"CREATE TABLE t {table}", "INSERT INTO t VALUES (1), (2)",
           "DECLARE k CURSOR FOR TABLE t ORDER BY id FOR UPDATE", "FETCH k", "SAVEPOINT s", "UPDATE t SET id = id - 1")
        expect(a("DELETE FROM t WHERE CURRENT OF k"), "0A000")
        do(a, "ROLLBACK TO s", *["UPDATE t SET id = id + 10 WHERE CURRENT OF k", "FETCH k"] * 2)
        expect(a("SELECT sum(id) FROM t"), [["23"]])
        do(a, "ROLLBACK")


def main() -> int:
    failures = 0
    for function in cases:
        if sys.argv[1:] and function.__name__ not in sys.argv[1:]:
            continue
        sessions = [Session(port) for port in ports]
        try:
            do(sessions[0], "DROP SCHEMA IF EXISTS work CASCADE; CREATE SCHEMA work")
            for s in sessions:
                do(s, "SET search_path = work", "SET default_transaction_isolation = 'read committed'")
            function(*sessions)
        except (AssertionError, RuntimeError) as e:
            failures += 1
            print(f"FAILED {function.__name__}: {e}", flush=True)
        for s in sessions:
            s.close()
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
