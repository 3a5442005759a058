#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""The recipes for migrations without a long lock read and lock no more than in PostgreSQL, which runs them first.
A table whose primary key was swapped that way survives a dump, a backup and a change stream.

    recipes.py [CASE...]

Sessions a, b and c are at the three nodes. The answers of a @case are also PostgreSQL 15's.
"""

import subprocess
import sys
import time
import traceback
from typing import Any

from script import ON_POSTGRES, SCRATCH, end, needs, three_ports
from servers import SLOWER
from sessions import Error, Session

needs("pg_dump")
if not ON_POSTGRES and (code := subprocess.run([*sys.argv, "--postgres"]).returncode):
    end(code)
(SCRATCH / "backups").mkdir()
PORTS = three_ports("--backup-dir", SCRATCH / "backups", wal_level="logical")
PATIENCE = 30 * SLOWER
LEVELS = ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")
PSQL = ["psql", "-XAt", "-h", "127.0.0.1", "-p", str(PORTS[0]), "-U", "postgres"]
ROWS = 20
EVENTS = """CREATE TABLE event (month int, id int, note text, PRIMARY KEY (month, id)) PARTITION BY LIST (month);
CREATE TABLE event_1 PARTITION OF event FOR VALUES IN (1); CREATE TABLE event_2 PARTITION OF event FOR VALUES IN (2);
INSERT INTO event VALUES (1, 1), (2, 1)"""
DETACH = "ALTER TABLE event DETACH PARTITION event_1"
SWAP = "DROP CONSTRAINT t_pkey, ADD CONSTRAINT t_pkey PRIMARY KEY USING INDEX next"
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


def one(session, text):
    return do(session, text)[0][0]


def waits_for(waiter, holder, text):
    waiter.send(text)
    end = time.time() + PATIENCE
    while one(observer, f"SELECT {holder.pid} = ANY (pg_blocking_pids({waiter.pid}))") != "t":
        assert not waiter.ready(0.005), f"{text} did not wait: {waiter.result()!r}"
        assert time.time() < end, "no end"


def rows_read(session, text):
    """By the change, which stays."""
    counted = "SELECT sum(seq_tup_read) FROM pg_stat_xact_user_tables"
    before = int(one(session, f"BEGIN; {counted}"))
    do(session, text)
    after = int(one(session, counted))
    do(session, "COMMIT")
    return after - before


def locked(session):
    return [row[0] for row in do(observer, f"""
        SELECT DISTINCT relname FROM pg_locks JOIN pg_class ON oid = relation
        WHERE pid = {session.pid} AND relkind = 'r' AND relname LIKE 'event%' ORDER BY 1""")]


# --- what is read ---

@case
def a_valid_check_spares_the_scan_of_set_not_null(a, b, c):
    for check, reads in [("(n IS NOT NULL)", 0), ("(NOT n IS NULL AND id > 0)", 0), ("(n > 0)", ROWS),
                         ("(n IS NOT NULL) NOT VALID", ROWS), ("(n IS NOT NULL OR id > 0)", ROWS),
                         ("(id IS NOT NULL)", ROWS)]:
        do(a, f"CREATE TABLE t AS SELECT g AS id, g AS n FROM generate_series(1, {ROWS}) g",
           f"ALTER TABLE t ADD CHECK {check}")
        same((check, rows_read(a, "ALTER TABLE t ALTER n SET NOT NULL")), (check, reads))
        do(a, "DROP TABLE t")


@case
def types_change_in_the_catalog_alone(a, b, c):
    do(a, "CREATE DOMAIN plain AS text; CREATE DOMAIN short AS text CHECK (length(VALUE) < 9)",
       "CREATE EXTENSION citext", "SET TimeZone = 'UTC'")
    for old, value, new, stays in [
            ("varchar(5)", "x", "varchar(9)", True), ("varchar(9)", "x", "varchar(5)", False),
            ("varchar(5)", "x", "text", True), ("text", "x", "varchar", True), ("text", "x", "varchar(5)", False),
            ("numeric(5,2)", "1.50", "numeric(9,2)", True), ("numeric(5,2)", "1.50", "numeric(9,1)", False),
            ("timestamp", "2030-01-01", "timestamptz", True), ("timestamp", "2030-01-01", "timestamp(6)", True),
            ("timestamp", "2030-01-01 0:0:0.26", "timestamp(1)", False), ("timetz(1)", "1:00+02", "timetz(3)", True),
            ("interval(1)", "1.5 s", "interval(3)", True), ("interval", "1.5 s", "interval minute", False),
            ("interval day", "2 days", "interval", True), ("cidr", "10.1/16", "inet", True),
            ("inet", "10.1.1.1/16", "cidr", False), ("bit(2)", "10", "varbit", True),
            ("text", "x", "plain", True), ("short", "x", "text", True), ("text", "x", "short", False),
            ("text", "X", "citext", True), ("citext", "X", "varchar", True), ("citext", "X", "varchar(5)", False),
            ("text", "x", 'text COLLATE "und-x-icu"', True), ("char(3)", "x", "text", False)]:
        # Only the last row stores the value.
        do(a, f"CREATE TABLE t AS SELECT generate_series(2, {ROWS}) AS id; ALTER TABLE t ADD v {old} DEFAULT '{value}';"
              "INSERT INTO t VALUES (1); ALTER TABLE t ALTER v DROP DEFAULT")
        expected = do(a, f"SELECT DISTINCT (v::{new})::text FROM t")
        same((old, new, rows_read(a, f"ALTER TABLE t ALTER v TYPE {new}")), (old, new, 0 if stays else ROWS))
        same(do(a, "SELECT DISTINCT v::text FROM t"), expected)
        do(a, "DROP TABLE t")


@case
def an_index_follows_a_new_type(a, b, c):
    do(a, "CREATE EXTENSION citext", "CREATE TABLE t (net cidr UNIQUE, name citext UNIQUE)",
       "INSERT INTO t VALUES ('10.1/16', 'Ada')", "SET enable_seqscan = off")
    same(rows_read(a, "ALTER TABLE t ALTER net TYPE inet"), 0)
    do(a, "ALTER TABLE t ALTER name TYPE text", "INSERT INTO t VALUES ('10.1.0.1/16', 'ada')")
    same(do(a, "SELECT name FROM t WHERE net = '10.1.0.0/16' UNION ALL SELECT name FROM t WHERE name = 'Ada'"),
         [["Ada"], ["Ada"]])


@case
def checks_and_indexes_follow_a_new_collation(a, b, c):
    do(a, """CREATE TABLE t (v text COLLATE "C" CHECK (v < 'a'), k text COLLATE "C" UNIQUE)""",
       "INSERT INTO t VALUES ('B', 'B'), ('C', 'a')", "SET enable_seqscan = off")
    same(a('ALTER TABLE t ALTER v TYPE text COLLATE "und-x-icu"', PATIENCE), "23514")
    do(a, 'ALTER TABLE t ALTER k TYPE text COLLATE "und-x-icu"')
    same(do(a, "SELECT k FROM t WHERE k >= 'a' ORDER BY k"), [["a"], ["B"]])


@own_case
def an_invalid_index_is_not_passed_over(a, b, c):
    do(a, "CREATE TABLE t (v int); CREATE INDEX i ON t (v); INSERT INTO t VALUES (1)", "BEGIN; TABLE t")
    waits_for(b, a, "DROP INDEX CONCURRENTLY i")
    do(c, f"SELECT pg_cancel_backend({b.pid})")
    same(b.result(), "57014")
    do(a, "COMMIT")
    same(b("REINDEX INDEX CONCURRENTLY i", PATIENCE), "0A000")
    do(b, "DROP INDEX CONCURRENTLY i", "CREATE INDEX CONCURRENTLY i ON t (v)")


@case
def columns_and_constraints_come_without_a_scan(a, b, c):
    do(a, f"CREATE TABLE t AS SELECT generate_series(1, {ROWS}) AS id; CREATE UNIQUE INDEX i ON t (id)",
       "CREATE TYPE mood AS ENUM ('a')")
    for change in ["ADD UNIQUE USING INDEX i", "ADD at timestamptz NOT NULL DEFAULT now()",
                   "ADD m mood NOT NULL DEFAULT 'a'", "ADD up int REFERENCES t (id)", "ADD CHECK (id > 0) NOT VALID",
                   "ADD FOREIGN KEY (id) REFERENCES t (id) NOT VALID", "ALTER at DROP NOT NULL", "DROP at"]:
        same((change, rows_read(a, f"ALTER TABLE t {change}")), (change, 0))
    same(rows_read(a, "ALTER TYPE mood ADD VALUE 'b'"), 0)
    same(a("ALTER TABLE t ADD other int DEFAULT 0 REFERENCES t (id)", PATIENCE), "23503")
    same(a("ALTER TABLE t ADD other int NOT NULL DEFAULT NULL", PATIENCE), "23502")


@case
def validation_lets_writers_go_on(a, b, c):
    do(a, "CREATE TABLE t (id int PRIMARY KEY, up int); INSERT INTO t VALUES (1, 1), (-1, 1)")
    for number, level in enumerate(LEVELS, 2):
        do(a, "ALTER TABLE t ADD CONSTRAINT k CHECK (id <> 0) NOT VALID, ADD CONSTRAINT bad CHECK (id > 0) NOT VALID,"
              "ADD CONSTRAINT f FOREIGN KEY (up) REFERENCES t NOT VALID")
        do(b, "BEGIN", f"INSERT INTO t VALUES ({number}, 1)")
        do(a, f"BEGIN ISOLATION LEVEL {level}", "ALTER TABLE t VALIDATE CONSTRAINT k")
        do(b, "COMMIT")
        do(a, "ALTER TABLE t VALIDATE CONSTRAINT f")
        do(c, f"INSERT INTO t VALUES ({number + 10}, 1)")
        do(a, "COMMIT", f"BEGIN ISOLATION LEVEL {level}")
        same(a("ALTER TABLE t VALIDATE CONSTRAINT bad", PATIENCE), "23514")
        # It sees its own writes.
        do(a, "ROLLBACK", f"BEGIN ISOLATION LEVEL {level}", "DELETE FROM t WHERE id < 0",
           "ALTER TABLE t VALIDATE CONSTRAINT bad", "ROLLBACK",
           "ALTER TABLE t DROP CONSTRAINT k, DROP CONSTRAINT bad, DROP CONSTRAINT f")


@case
def a_valid_check_spares_the_scan_of_attach(a, b, c):
    in_range, in_list = ("RANGE (n)", "FROM (1) TO (100)"), ("LIST (n)", "IN (5, 6)")
    for (by, bound), check, reads in [
            (in_range, "n IS NOT NULL AND n >= 1 AND n < 100", 0), (in_range, "n >= 1 AND n < 100", ROWS),
            (in_range, "n IS NOT NULL AND n BETWEEN 2 AND 50", 0),
            (in_range, "n IS NOT NULL AND n BETWEEN 1 AND 100", ROWS),
            (in_range, "n IS NOT NULL AND (n = 5 OR n IN (7, 8))", 0),
            (in_range, "n IS NOT NULL AND (n = 5 OR id = 1)", ROWS), (in_range, "n IS NOT NULL AND n > 0", ROWS),
            (in_list, "n IS NOT NULL AND n = 5", 0), (in_list, "n IS NOT NULL AND n IN (5, 7)", ROWS),
            (in_list, "n IS NOT NULL AND n IN (5, NULL)", ROWS), (("LIST (n)", "IN (5, NULL)"), "n = 5", 0),
            (("RANGE (day)", "FROM ('2030-01-01') TO ('2030-02-01')"),
             "day IS NOT NULL AND day >= '2030-01-01' AND day < '2030-02-01'", 0),
            (("LIST (name)", "IN ('x', 'y')"), "name IS NOT NULL AND name IN ('x', 'y')", 0),
            (("RANGE (n, id)", "FROM (1, 0) TO (9, 0)"), "n IS NOT NULL AND n = 5", ROWS),
            (("RANGE (n, id)", "FROM (1, 0) TO (9, 0)"), "n IS NOT NULL AND id IS NOT NULL AND n = 5", 0),
            (("HASH (n)", "WITH (MODULUS 1, REMAINDER 0)"), "n IS NOT NULL AND n = 5", ROWS)]:
        do(a, f"""CREATE TABLE p (id int, n bigint, day timestamptz, name varchar(9)) PARTITION BY {by};
                  CREATE TABLE t (LIKE p, CHECK ({check}));
                  INSERT INTO t SELECT generate_series(1, {ROWS}), 5, '2030-01-05', 'x'""")
        same((check, rows_read(a, f"ALTER TABLE p ATTACH PARTITION t FOR VALUES {bound}")), (check, reads))
        do(a, "DROP TABLE p")


@case
def a_valid_check_spares_the_scan_of_the_default_partition(a, b, c):
    for check, reads in [("n < 10 OR n >= 20", 0), ("NOT (n >= 10 AND n < 20)", 0), ("n < 11", ROWS),
                         ("n <> 15", ROWS)]:
        do(a, f"""CREATE TABLE p (n int NOT NULL) PARTITION BY RANGE (n);
                  CREATE TABLE rest PARTITION OF p (CHECK ({check})) DEFAULT;
                  INSERT INTO p SELECT 1 FROM generate_series(1, {ROWS})""")
        same((check, rows_read(a, "CREATE TABLE t PARTITION OF p FOR VALUES FROM (10) TO (20)")), (check, reads))
        do(a, "DROP TABLE p")


# --- primary keys ---

def swap_key(a, old_key):
    do(a, f"""CREATE TABLE t (id int, name text, price numeric, big bigint NOT NULL, n int, PRIMARY KEY ({old_key}));
              INSERT INTO t SELECT g, 'row ' || g, g + 0.50, -g, 0 FROM generate_series(1, {ROWS}) g;
              CREATE INDEX ON t (n); CREATE UNIQUE INDEX next ON t (big);
              CREATE TABLE child (big bigint REFERENCES t (big) ON DELETE CASCADE); INSERT INTO child VALUES (-3)""")
    same(rows_read(a, f"ALTER TABLE t {SWAP}"), 0)


@case
def a_swapped_key_is_the_primary_key_and_the_old_one_is_gone(a, b, c):
    for old_key in "id", "name", "price, name, id":
        swap_key(a, old_key)
        same(do(b, "SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 't'::regclass"),
             [["PRIMARY KEY (big)"]])
        do(b, "ALTER TABLE t ADD late int DEFAULT 7, ALTER id DROP NOT NULL",
           "CREATE TABLE other (big int8 REFERENCES t)",
           "INSERT INTO t VALUES (1, 'row 1', 1.50, 100, 1), (NULL, 'row 1', 1.50, 101, 1)",
           "UPDATE t SET id = 1, name = 'row 1', price = 1.5 WHERE big = -2", "DELETE FROM t WHERE id = 3",
           "INSERT INTO t VALUES (0, '', 0, -4) ON CONFLICT ON CONSTRAINT t_pkey DO UPDATE SET late = t.id")
        same(b("INSERT INTO t VALUES (99, '', 0, -5)", PATIENCE), "23505")
        same(b("INSERT INTO other VALUES (-3)", PATIENCE), "23503")
        for step in "SELECT 1", "CREATE INDEX ON t (name)", "REINDEX TABLE t":
            do(c, step)
            same(do(c, "SELECT big FROM t WHERE name = 'row 1' ORDER BY 1"), [["-2"], ["-1"], ["100"], ["101"]])
            same(do(c, "SELECT count(*), sum(id), sum(late), max(name), (SELECT count(*) FROM child) FROM t"),
                 [["21", "207", "144", "row 9", "0"]])
            same(do(c, "SELECT id, name, price FROM t WHERE ctid = (SELECT ctid FROM t WHERE big = -5) GROUP BY big"),
                 [["5", "row 5", "5.50"]])
            same(c("INSERT INTO other VALUES (-3)", PATIENCE), "23503")
            do(c, "INSERT INTO other VALUES (-5)")
        do(a, "DROP TABLE t, child, other")


@case
def the_old_key_can_be_dropped_with_its_column(a, b, c):
    swap_key(a, "id, name")
    same(rows_read(a, "ALTER TABLE t DROP id"), 0)
    do(b, "UPDATE t SET n = 1 WHERE big > -5")
    same(do(c, "SELECT * FROM t WHERE big IN (-4, -5) ORDER BY big"),
         [["row 5", "5.50", "-5", "0"], ["row 4", "4.50", "-4", "1"]])
    same(rows_read(a, "ALTER TABLE t DROP CONSTRAINT t_pkey CASCADE"), 0)


@case
def a_change_of_the_old_key_is_a_conflict(a, b, c):
    swap_key(a, "id")
    do(a, "ALTER TABLE t ADD late int DEFAULT 0")
    for column in "id", "late", "id", "n":
        for session, big in (a, -1), (b, -2):
            do(session, "BEGIN ISOLATION LEVEL SERIALIZABLE", f"SELECT {column} FROM t WHERE big = {big}")
        do(a, f"UPDATE t SET {column} = {column} + 100 WHERE big = -2", "COMMIT")
        same(b(f"UPDATE t SET {column} = {column} + 100 WHERE big = -1; COMMIT", PATIENCE), "40001")
        b("ROLLBACK")


@case
def a_table_with_a_swapped_key_becomes_a_partition(a, b, c):
    do(a, "CREATE TABLE t (id int PRIMARY KEY, part int NOT NULL CHECK (part = 1))",
       "INSERT INTO t VALUES (1, 1), (2, 1); CREATE UNIQUE INDEX next ON t (id, part)",
       "CREATE TABLE p (LIKE t, PRIMARY KEY (id, part)) PARTITION BY LIST (part)",
       "CREATE TABLE t2 PARTITION OF p FOR VALUES IN (2)")
    same(rows_read(a, f"ALTER TABLE t {SWAP}; ALTER TABLE p ATTACH PARTITION t FOR VALUES IN (1)"), 0)
    do(a, "CREATE TABLE child (id int, part int, FOREIGN KEY (id, part) REFERENCES p ON UPDATE CASCADE)",
       "INSERT INTO p VALUES (3, 1), (1, 2), (1, 1) ON CONFLICT DO NOTHING", "INSERT INTO child VALUES (1, 2), (3, 1)",
       "UPDATE p SET part = 2 WHERE id = 3", "UPDATE p SET id = 9 WHERE id = 2", "BEGIN", "DELETE FROM p WHERE id = 9")
    waits_for(b, a, "INSERT INTO child VALUES (9, 1)")
    do(a, "COMMIT")
    same(b.result(PATIENCE), "23503")
    same(do(c, "SELECT tableoid::regclass, id FROM p ORDER BY id, part"), [["t", "1"], ["t2", "1"], ["t2", "3"]])


@case
def a_dump_has_the_swapped_key(a, b, c):
    swap_key(a, "id")
    dump = subprocess.run(["pg_dump", "-h", "127.0.0.1", "-p", str(PORTS[0]), "-U", "postgres", "-t", "recipes.t"],
                          check=True, capture_output=True, text=True).stdout
    assert "ADD CONSTRAINT t_pkey PRIMARY KEY (big);" in dump and "\n7\trow 7\t7.50\t-7\t0\n" in dump, dump
    same((dump.count("PRIMARY KEY"), dump.count("CREATE UNIQUE")), (1, 0))


@case
def a_stream_identifies_rows_by_the_swapped_key(a, b, c):
    do(a, "CREATE TABLE t (id int PRIMARY KEY, big bigint NOT NULL, n int)",
       "INSERT INTO t VALUES (1, 10), (2, 20), (3, 30)",
       "CREATE UNIQUE INDEX next ON t (big); CREATE PUBLICATION recipes FOR TABLE t",
       "SELECT pg_create_logical_replication_slot('recipes', 'test_decoding')")
    try:
        do(a, "DELETE FROM t WHERE id = 3", f"ALTER TABLE t {SWAP}", "UPDATE t SET id = 5 WHERE id = 1",
           "UPDATE t SET big = 11 WHERE id = 5", "DELETE FROM t WHERE id = 2")
        changes, end = [], time.time() + PATIENCE
        while len(changes) < 4 and time.time() < end:
            changes += [row[0].removeprefix("table recipes.t: ") for row in do(
                a, "SELECT data FROM pg_logical_slot_get_changes('recipes', NULL, NULL) WHERE data LIKE 'table%'")]
        same(changes, ["DELETE: id[integer]:3", "UPDATE: id[integer]:5 big[bigint]:10 n[integer]:null",
                       "UPDATE: old-key: big[bigint]:10 new-tuple: id[integer]:5 big[bigint]:11 n[integer]:null",
                       "DELETE: big[bigint]:20"])
    finally:
        do(a, "SELECT pg_drop_replication_slot('recipes')", "DROP PUBLICATION recipes")


@own_case
def a_backup_has_the_rows_under_their_old_key(a, b, c):
    do(a, "CREATE TYPE mood AS ENUM ('a', 'b')",
       "CREATE TABLE t (m mood, id int, big bigint NOT NULL, PRIMARY KEY (m, id))",
       "INSERT INTO t VALUES ('a', 1, 1), ('b', 2, 2); CREATE UNIQUE INDEX next ON t (big); CREATE INDEX ON t (m)",
       f"ALTER TABLE t {SWAP}", "INSERT INTO t VALUES ('a', 1, 3)", "BACKUP INTO 'file://recipes'",
       "RESTORE DATABASE postgres FROM 'file://recipes' INTO copy")
    copy = Session(PORTS[0], database="copy")
    do(copy, "SET enable_seqscan = off", "UPDATE recipes.t SET id = id + 1 WHERE big = 2")
    same(do(copy, "SELECT * FROM recipes.t WHERE m >= 'a' ORDER BY big"),
         [["a", "1", "1"], ["b", "3", "2"], ["a", "1", "3"]])
    same(do(copy, "SELECT * FROM quorate.verify()"), [])
    copy.close()
    do(a, "DROP DATABASE copy WITH (FORCE)")


# --- locks on partitions ---

@case
def statements_lock_the_partitions_that_they_reach(a, b, c):
    do(a, EVENTS)
    do(b, "BEGIN", "ALTER TABLE event_1 ADD CHECK (id > 0)")
    for number, level in enumerate(LEVELS, 1):
        do(a, f"BEGIN ISOLATION LEVEL {level}", f"INSERT INTO event VALUES (2, {number}0)",
           f"INSERT INTO event SELECT 2, g FROM generate_series({number}1, {number}3) g",
           "INSERT INTO event VALUES (2, 1) ON CONFLICT (month, id) DO UPDATE SET note = 'again'",
           "SELECT * FROM event WHERE month = 2 FOR UPDATE", "UPDATE event SET note = 'x' WHERE month >= 2",
           "SELECT * FROM event x JOIN event y USING (id) WHERE x.month = 2 AND y.month IN (2, 3)",
           "DELETE FROM event WHERE month = 2 AND id = 0", "DECLARE k CURSOR FOR SELECT * FROM event WHERE month = 2",
           "FETCH k", "EXPLAIN SELECT * FROM event WHERE month = 2")
        same(locked(a), ["event_2"])
        do(a, "COMMIT")
    do(c, "INSERT INTO event VALUES (2, 2)")
    waits_for(c, b, "SELECT count(*) FROM event")
    do(b, "COMMIT")
    same(c.result(PATIENCE), [["15"]])


@case
def routines_lock_the_partitions_that_they_reach(a, b, c):
    do(a, EVENTS, """
        CREATE FUNCTION add(m int, n int) RETURNS int LANGUAGE sql AS 'INSERT INTO event VALUES (m, n) RETURNING id';
        CREATE FUNCTION tally(m int) RETURNS bigint LANGUAGE plpgsql STABLE AS
          'BEGIN RETURN (SELECT count(*) FROM event WHERE month = m); END';
        CREATE PROCEDURE touch(m int) LANGUAGE plpgsql AS 'DECLARE r record; BEGIN
          FOR r IN UPDATE event SET note = ''x'' WHERE month = m RETURNING id LOOP
            EXECUTE ''DELETE FROM event WHERE month = $1 AND id = $2'' USING m, -r.id;
          END LOOP; END'""")
    do(b, "BEGIN", "ALTER TABLE event_1 ADD CHECK (id > 0)")
    for number, level in enumerate(LEVELS, 2):
        do(a, f"BEGIN ISOLATION LEVEL {level}", f"SELECT add(2, {number})", "CALL touch(2)")
        same(one(a, "SELECT tally(2)"), str(number))
        same(locked(a), ["event_2"])
        do(a, "COMMIT")
    waits_for(c, b, "SELECT tally(1)")
    do(b, "COMMIT")
    same(c.result(PATIENCE), [["1"]])


@case
def a_row_of_a_routine_waits_for_its_partition_and_obeys_the_change(a, b, c):
    do(a, EVENTS, "CREATE TABLE audit (id int)", """
        CREATE FUNCTION add(n int) RETURNS SETOF int LANGUAGE plpgsql AS 'BEGIN
          INSERT INTO audit VALUES (n);
          RETURN QUERY INSERT INTO event SELECT CASE WHEN g < 1500 THEN 2 ELSE 1 END, n + g
            FROM generate_series(1, 1500) g RETURNING month; END'""", "PREPARE one AS INSERT INTO event VALUES (1, 2)")
    for number, level in enumerate((None, *LEVELS), 1):
        if level:
            do(a, f"BEGIN ISOLATION LEVEL {level}", "INSERT INTO audit VALUES (0)")
        do(b, "BEGIN", "TRUNCATE event_1")
        waits_for(a, b, f"SELECT count(*), sum(add) FROM add({number}0000)")
        do(b, "COMMIT")
        same(a.result(PATIENCE), [["1500", "2999"]])
        do(a, "COMMIT")
        same(do(c, f"SELECT id, (SELECT count(*) FROM audit WHERE id = {number}0000) FROM event_1"),
             [[f"{number}1500", "1"]])
    do(b, "BEGIN", "ALTER TABLE event_1 ADD CHECK (id > 2)")
    waits_for(a, b, "DO 'BEGIN EXECUTE ''EXECUTE one''; END'")
    do(b, "COMMIT")
    same(a.result(PATIENCE), "23514")


def start_copy(rows: list[tuple[int, int]], level: str) -> tuple[subprocess.Popen[str], int]:
    """Gives a psql that sends the rows, and its pid at the server."""
    psql = subprocess.Popen([*PSQL, "-v", "VERBOSITY=sqlstate"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT, text=True)
    assert psql.stdin and psql.stdout
    print(f"SELECT pg_backend_pid() FROM set_config('default_transaction_isolation', '{level}', false);",
          "COPY recipes.event (month, id) FROM STDIN;", *(f"{month}\t{n}" for month, n in rows), "\\.",
          sep="\n", file=psql.stdin, flush=True)
    return psql, int(psql.stdout.readline())


def copy_answer(psql: subprocess.Popen[str]) -> str:
    assert psql.stdin and psql.stdout
    psql.stdin.close()
    psql.wait(PATIENCE)
    return psql.stdout.read().strip()


def copy_after(holder: Any, rows: list[tuple[int, int]], level: str = "read committed") -> str:
    """The answer of a COPY that has waited for the holder's commit."""
    psql, pid = start_copy(rows, level)
    end = time.time() + PATIENCE
    while one(observer, f"SELECT {holder.pid} = ANY (pg_blocking_pids({pid}))") != "t":
        assert time.time() < end, "COPY did not wait"
        time.sleep(0.01)
    do(holder, "COMMIT")
    return copy_answer(psql)


@case
def copy_locks_the_partitions_that_it_reaches(a, b, c):
    do(a, EVENTS)
    do(b, "BEGIN", "ALTER TABLE event_1 ADD CHECK (id > 0)")
    same(copy_answer(start_copy([(2, 2), (2, 3)], "read committed")[0]), "COPY 2")
    dumped = subprocess.run([*PSQL, "-c", "COPY (SELECT id FROM recipes.event WHERE month = 2 ORDER BY 1) TO STDOUT"],
                            capture_output=True, text=True, timeout=PATIENCE)
    same(dumped.stdout, "1\n2\n3\n")


@case
def a_copied_row_waits_for_its_partition_and_obeys_the_change(a, b, c):
    do(a, EVENTS)
    for number, (level, before) in enumerate(zip(LEVELS, (4700, 0, 3)), 1):
        do(b, "BEGIN", "TRUNCATE event_1", "CREATE INDEX ON event_1 (id)")
        rows = [(2, number * 10000 + n) for n in range(before)] + [(1, 5), (2, -number), (1, 6)]
        same(copy_after(b, rows, level), f"COPY {before + 3}")
        same(do(c, "SELECT id FROM event_1 ORDER BY 1"), [["5"], ["6"]])
    same(one(c, "SELECT count(*) FROM event_2"), "4707")
    # An error after the wait takes back the rows before it, and those count for the keys of later ones.
    for rows, state in ([(2, 7), (1, 7)], "23514"), ([(2, 7), (1, 8), (2, 7)], "23505"):
        do(b, "BEGIN", "ALTER TABLE event_1 ADD CHECK (id <> 7)")
        same(copy_after(b, rows), f"ERROR:  {state}")
    same(one(c, "SELECT count(*) FROM event"), "4709")
    # A parent may come after its child.
    do(a, "ALTER TABLE event ADD up int GENERATED ALWAYS AS (CASE id WHEN 20 THEN 21 END) STORED",
       "ALTER TABLE event ADD FOREIGN KEY (month, up) REFERENCES event")
    do(b, "BEGIN", "CREATE INDEX ON event_1 (note)")
    same(copy_after(b, [(2, 20), (1, 9), (2, 21)]), "COPY 3")


@case
def a_foreign_key_locks_the_partition_of_the_parent(a, b, c):
    do(a, EVENTS, "CREATE TABLE child (month int, id int, FOREIGN KEY (month, id) REFERENCES event)",
       "SET plan_cache_mode = force_custom_plan")
    for level in LEVELS:
        do(b, "BEGIN", "LOCK event_1")
        do(a, f"BEGIN ISOLATION LEVEL {level}", "INSERT INTO child VALUES (2, 1)", "UPDATE child SET id = 1")
        same(locked(a), ["event_2"])
        do(a, "COMMIT", f"BEGIN ISOLATION LEVEL {level}")
        same(a("INSERT INTO child VALUES (3, 1)", PATIENCE), "23503")
        do(a, "ROLLBACK")
        do(b, "COMMIT")
    # The parent must be looked for in the storage that the partition has after the wait.
    for number, begin in enumerate(("SELECT 1", "BEGIN"), 2):
        do(b, "BEGIN", "REINDEX TABLE event_1", "LOCK event_1", f"INSERT INTO event_1 VALUES (1, {number})")
        do(a, begin)
        waits_for(a, b, f"INSERT INTO child VALUES (2, 1), (1, {number})")
        do(b, "COMMIT")
        same(a.result(PATIENCE), "INSERT 0 2")
        do(a, "COMMIT")
    same(one(c, "SELECT count(*) FROM child"), "7")


@case
def dates_lock_one_partition(a, b, c):
    do(a, """CREATE TABLE event (at timestamptz DEFAULT now()) PARTITION BY RANGE (at);
             CREATE TABLE event_old PARTITION OF event FOR VALUES FROM (MINVALUE) TO ('2020-01-01');
             CREATE TABLE event_new PARTITION OF event FOR VALUES FROM ('2020-01-01') TO (MAXVALUE)""",
       "BEGIN", "INSERT INTO event DEFAULT VALUES", "SELECT * FROM event WHERE at >= '2021-01-01'",
       "SELECT * FROM event WHERE at >= '2021-01-01'::timestamptz")
    same(locked(a), ["event_new"])
    do(b, "TRUNCATE event_old")


@case
def a_row_waits_for_its_partition_and_obeys_the_change(a, b, c):
    do(a, EVENTS, "CREATE TABLE audit (id int)",
       "CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS "
       "'BEGIN INSERT INTO audit VALUES (new.id); RETURN new; END'",
       "CREATE TRIGGER noted BEFORE INSERT ON event_2 FOR EACH ROW EXECUTE FUNCTION note()")
    for number, level in enumerate((None, *LEVELS), 1):
        if level:
            do(a, f"BEGIN ISOLATION LEVEL {level}", "INSERT INTO audit VALUES (0)")
        do(b, "BEGIN", f"ALTER TABLE event_1 ADD CHECK (id <> {number}9)")
        waits_for(a, b, f"INSERT INTO event VALUES (2, {number}0), (1, {number}0) RETURNING month")
        do(b, "COMMIT")
        same(a.result(PATIENCE), [["2"], ["1"]])
        do(a, "COMMIT")
        same(one(c, f"SELECT count(*) FROM audit WHERE id = {number}0"), "1")
    same(one(c, "SELECT count(*) FROM audit WHERE id = 0"), "3")
    do(b, "BEGIN", "ALTER TABLE event_1 ADD CHECK (note IS NULL)")
    waits_for(a, b, "UPDATE event SET month = 1, id = 5, note = 'x' WHERE month = 2 AND id = 1")
    do(b, "COMMIT")
    same(a.result(PATIENCE), "23514")


@case
def a_row_goes_to_the_storage_that_its_partition_has_by_then(a, b, c):
    do(a, EVENTS)
    do(b, "SELECT pg_advisory_lock(1)")
    waits_for(a, b, "INSERT INTO event SELECT 1, 7 FROM pg_advisory_xact_lock(1)")
    do(c, "TRUNCATE event_1")
    do(b, "SELECT pg_advisory_unlock(1)")
    same(a.result(PATIENCE), "INSERT 0 1")
    same(do(c, "SELECT id FROM event_1"), [["7"]])


# --- DETACH CONCURRENTLY ---

@case
def a_concurrent_detach_keeps_nobody_out(a, b, c):
    do(a, EVENTS)
    for level, rows in ("READ COMMITTED", "2"), ("REPEATABLE READ", "3"):
        do(a, f"BEGIN ISOLATION LEVEL {level}", "SELECT count(*) FROM event")
        waits_for(b, a, f"{DETACH} CONCURRENTLY")
        same(one(c, "SELECT count(*) FROM event WHERE id = 1"), "1")
        do(c, "UPDATE event SET note = 'x' WHERE id = 1", "INSERT INTO event_1 VALUES (1, 9)",
           "DELETE FROM event_1 WHERE id = 9")
        same(c("INSERT INTO event VALUES (1, 5)", PATIENCE), "23514")
        do(a, "INSERT INTO event VALUES (2, 2)")
        same(one(a, "SELECT count(*) FROM event"), rows)
        do(a, "DELETE FROM event WHERE month = 2 AND id = 2", "COMMIT")
        same(b.result(PATIENCE), "ALTER TABLE")
        same(one(c, "SELECT relispartition FROM pg_class WHERE oid = 'event_1'::regclass"), "f")
        same(do(c, "SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conname LIKE 'event_1%check%'"),
             [["event_1_month_check", "CHECK (((month IS NOT NULL) AND (month = 1)))"]])
        same(rows_read(b, "ALTER TABLE event ATTACH PARTITION event_1 FOR VALUES IN (1)"), 0)


def leave_detach_pending(a, b):
    do(a, "BEGIN", "SELECT FROM event WHERE month = 2")
    waits_for(b, a, f"{DETACH} CONCURRENTLY")
    do(observer, f"SELECT pg_cancel_backend({b.pid})")
    same(b.result(PATIENCE), "57014")
    do(a, "COMMIT")


@case
def a_canceled_detach_is_finalized(a, b, c):
    do(a, EVENTS)
    same(b(f"{DETACH} FINALIZE", PATIENCE), "55000")
    leave_detach_pending(a, b)
    same(do(c, "SELECT inhrelid::regclass FROM pg_inherits WHERE inhdetachpending"), [["event_1"]])
    for refused in [f"{DETACH} CONCURRENTLY", "ALTER TABLE event DETACH PARTITION event_2 CONCURRENTLY",
                    "ALTER TABLE event_1 ADD CHECK (id > 0)"]:
        same((refused, c(refused, PATIENCE)), (refused, "55000"))
    same(c("INSERT INTO event_1 VALUES (2, 2)", PATIENCE), "23514")
    do(a, "BEGIN", "TABLE event_1")
    waits_for(b, a, f"{DETACH} FINALIZE")
    same(one(c, "SELECT count(*) FROM event"), "1")
    do(a, "COMMIT")
    same(b.result(PATIENCE), "ALTER TABLE")
    same(do(c, "SELECT inhrelid::regclass FROM pg_inherits WHERE inhparent = 'event'::regclass"), [["event_2"]])


@case
def a_pending_partition_can_be_dropped(a, b, c):
    do(a, EVENTS)
    leave_detach_pending(a, b)
    do(c, "DROP TABLE event_1", "ALTER TABLE event DETACH PARTITION event_2 CONCURRENTLY")


@case
def no_row_refers_to_a_detached_partition(a, b, c):
    do(a, EVENTS, "CREATE TABLE child (month int, id int, FOREIGN KEY (month, id) REFERENCES event)",
       "INSERT INTO child VALUES (1, 1)")
    same(b(f"{DETACH} CONCURRENTLY", PATIENCE), "23503")
    do(a, "DELETE FROM child")
    leave_detach_pending(a, b)
    same(c("INSERT INTO child VALUES (1, 1)", PATIENCE), "23503")
    do(c, "INSERT INTO child VALUES (2, 1)", f"{DETACH} FINALIZE")


def connect(number):
    s = Session(PORTS[number % len(PORTS)])
    do(s, "SET search_path = recipes; SET default_transaction_isolation = 'read committed'")
    s.pid = int(one(s, "SELECT pg_backend_pid()"))
    return s


observer = connect(0)
failures = 0
for function in cases:
    if sys.argv[1:] and function.__name__ not in sys.argv[1:]:
        continue
    do(observer, "DROP SCHEMA IF EXISTS recipes CASCADE; CREATE SCHEMA recipes")
    sessions = [connect(i) for i in range(3)]
    try:
        function(*sessions)
        if not ON_POSTGRES:
            same(do(observer, "SELECT * FROM quorate.verify()"), [])
    except (AssertionError, RuntimeError):
        failures += 1
        print(f"FAILED {function.__name__}: {traceback.format_exc()}", flush=True)
    for session in sessions:
        session.close()
sys.exit(failures > 0)
