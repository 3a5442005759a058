#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Row locks that end with their savepoint, keys that are not locked at all, and cycles through two kinds of locks.

    lock_lifetimes.py [--postgres]

Every answer is also PostgreSQL 15's.
"""

import sys
import time
import traceback

from script import three_ports
from sessions import Error, Session

PORTS = three_ports()
LEVELS = ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")
MODES = ("KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE")
TABLES = """
CREATE TABLE tag (id int PRIMARY KEY, name text UNIQUE, n int);
CREATE TABLE post (id int PRIMARY KEY, tag int REFERENCES tag DEFERRABLE);
CREATE TABLE day (id int PRIMARY KEY, name text, n int) PARTITION BY RANGE (id);
CREATE TABLE day1 (n int, name text UNIQUE, id int NOT NULL);
ALTER TABLE day ATTACH PARTITION day1 FOR VALUES FROM (0) TO (100)"""
ROWS = """
DELETE FROM post; DELETE FROM tag; DELETE FROM day;
INSERT INTO tag VALUES (1, 'a', 0), (2, 'b', 0), (3, 'c', 0); INSERT INTO day TABLE tag"""


def same(got, wanted):
    assert got == wanted, f"expected {wanted!r}, got {got!r}"


def run(session, text):
    answer = session(text, 60)
    assert not isinstance(answer, Error), f"{text}: {answer!r}"
    return answer


def until(holds):
    end = time.time() + 20
    while not holds():
        assert time.time() < end, "no end"
        time.sleep(0.005)


def free_rows_are(wanted, mode="UPDATE", table="tag"):
    """The observer's own locks go a moment after its answer, so it asks again."""
    text = f"SELECT id FROM {table} ORDER BY id FOR {mode} SKIP LOCKED"
    until(lambda: "".join(row[0] for row in run(observer, text)) == wanted)


def waits_for(waiter, holder, text):
    waiter.send(text)
    blocked = f"SELECT pg_isolation_test_session_is_blocked({waiter.pid}, '{{%s}}')"
    until(lambda: waiter.ready(0) or observer(blocked % holder.pid) == [["t"]])
    assert not waiter.ready(0), f"{text} did not wait: {waiter.result()!r}"
    same(observer(blocked % observer.pid), [["f"]])


def rollback_releases(a, b, c):
    for touch in ("UPDATE tag SET n = 1 WHERE id = 2", "DELETE FROM tag WHERE name = 'b'",
                  "SELECT FROM tag WHERE id > 1 FOR SHARE"):
        run(a, f"BEGIN; UPDATE tag SET n = 5 WHERE id = 1; SAVEPOINT s; {touch}")
        waits_for(b, a, "SELECT n FROM tag WHERE id = 2 FOR UPDATE")
        run(a, "ROLLBACK TO s")
        same(b.result(), [["0"]])
        free_rows_are("23")
        same(a("COMMIT"), "COMMIT")


def rollback_restores_the_mode(a, b, c):
    run(a, "BEGIN")
    for number, mode in enumerate(MODES):
        run(a, f"SAVEPOINT s{number}; SELECT FROM tag WHERE id = 1 FOR {mode}")
    for number, wanted in zip((3, 2, 1, 0), MODES):
        free_rows_are("23", wanted)
        run(a, f"ROLLBACK TO s{number}")
        free_rows_are("123", wanted)


def release_keeps(a, b, c):
    run(a, "BEGIN; SAVEPOINT s; SAVEPOINT t; UPDATE tag SET n = 1 WHERE id = 1; RELEASE t")
    run(a, "SAVEPOINT u; SELECT FROM tag FOR UPDATE; ROLLBACK TO u")
    free_rows_are("23")
    run(a, "ROLLBACK TO s; UPDATE tag SET n = 1 WHERE id = 2")
    free_rows_are("13")


def error_releases(a, b, c):
    run(b, "BEGIN; SELECT FROM tag WHERE id = 3 FOR UPDATE")
    run(a, "BEGIN; SAVEPOINT s")
    waits_for(a, b, "SELECT FROM tag ORDER BY id FOR UPDATE")
    run(observer, f"SELECT pg_cancel_backend({a.pid})")
    same(a.result(), "57014")
    run(b, "COMMIT")
    free_rows_are("123")


def handler_releases(a, b, c):
    run(a, """BEGIN; DO $$ DECLARE r record; BEGIN FOR r IN SELECT * FROM tag WHERE id < 3 FOR UPDATE LOOP
                BEGIN DELETE FROM tag; RAISE 'no'; EXCEPTION WHEN raise_exception THEN END;
              END LOOP; END $$""")
    free_rows_are("3")


def cursor_keeps_its_rows(a, b, c):
    run(a, "BEGIN; DECLARE c CURSOR FOR SELECT id FROM tag WHERE id < 3 FOR UPDATE")
    run(a, "SAVEPOINT s; SELECT FROM post; INSERT INTO post VALUES (1); ROLLBACK TO s")
    same(sorted(a("FETCH ALL c")), [["1"], ["2"]])
    free_rows_are("3")


def transaction_number_stays(a, b, c):
    number = run(a, "BEGIN; SAVEPOINT s; SELECT pg_current_xact_id()")[0][0]
    run(a, "ROLLBACK TO s")
    same(b(f"SELECT pg_xact_status('{number}')"), [["in progress"]])
    same(a("COMMIT"), "COMMIT")


def undone_checks_are_forgotten(a, b, c):
    run(a, "BEGIN ISOLATION LEVEL READ COMMITTED; SAVEPOINT s")
    run(a, "INSERT INTO tag VALUES (4, 'd', 0); INSERT INTO post VALUES (1, 2)")
    same(a("INSERT INTO tag VALUES (1, 'x', 0)"), "23505")
    run(a, "ROLLBACK TO s")
    run(b, "INSERT INTO tag VALUES (4, 'd', 7); DELETE FROM tag WHERE id = 2; UPDATE tag SET n = 3 WHERE id = 1")
    same(a("UPDATE tag SET n = n + 1 WHERE id = 1 RETURNING n"), [["4"]])
    same(a("COMMIT"), "COMMIT")


def deferred_check_runs_again(a, b, c):
    run(a, "BEGIN ISOLATION LEVEL READ COMMITTED; SET CONSTRAINTS ALL DEFERRED; INSERT INTO post VALUES (1, 2)")
    run(a, "SAVEPOINT s; SET CONSTRAINTS ALL IMMEDIATE; ROLLBACK TO s")
    run(b, "DELETE FROM tag WHERE id = 2")
    same(a("COMMIT"), "23503")


def do_nothing_locks_nothing(a, b, c):
    for table in ("tag", "day"):
        run(c, f"BEGIN; SELECT FROM {table} FOR SHARE")
        for s in (a, b):
            same(s(f"BEGIN; INSERT INTO {table} VALUES (1, 'x'), (9, 'b') ON CONFLICT DO NOTHING"), "INSERT 0 0")
        run(c, "COMMIT")
        free_rows_are("123", table=table)
        run(c, f"INSERT INTO {table} VALUES (9, 'x')")
        for s in (a, b):
            same(s("COMMIT"), "COMMIT")


def do_nothing_needs_only_the_key(a, b, c):
    run(a, "BEGIN; INSERT INTO tag VALUES (1, 'x') ON CONFLICT DO NOTHING")
    run(b, "UPDATE tag SET n = 1 WHERE id = 1")
    run(observer, "TABLE post")
    same(a("INSERT INTO post VALUES (1); COMMIT"), "COMMIT")


def do_nothing_waits_for_writers(a, b, c):
    run(b, "SET default_transaction_isolation = 'read committed'")
    for table in ("tag", "day"):
        for change, row, committed, undone in (
                ("DELETE FROM {} WHERE id = 1", "1, 'x'", 1, 0), ("DELETE FROM {} WHERE id = 1", "9, 'a'", 1, 0),
                ("UPDATE {} SET name = 'z' WHERE id = 1", "9, 'a'", 1, 0), ("UPDATE {} SET n = 1", "1, 'a'", 0, 0),
                ("INSERT INTO {} VALUES (8, 'x')", "9, 'x'", 0, 1)):
            for end, inserted in ("COMMIT", committed), ("ROLLBACK", undone):
                run(observer, ROWS)
                run(a, "BEGIN; " + change.format(table))
                run(b, "BEGIN")
                waits_for(b, a, f"INSERT INTO {table} VALUES ({row}) ON CONFLICT DO NOTHING")
                same(a(end), end)
                same((change, end, b.result()), (change, end, f"INSERT 0 {inserted}"))
                if not inserted:
                    run(observer, f"DELETE FROM {table}")
                same(b("COMMIT"), "COMMIT")


def do_nothing_sees_own_writes(a, b, c):
    run(a, "BEGIN; DELETE FROM tag WHERE id = 1; UPDATE tag SET name = 'z' WHERE id = 2")
    same(a("INSERT INTO tag VALUES (1, 'b'), (4, 'z'), (5, 'a'), (6, 'a'), (3, 'y'), (7, 'y') "
           "ON CONFLICT DO NOTHING RETURNING id"), [["1"], ["5"], ["7"]])
    same(a("WITH d AS (DELETE FROM tag WHERE id = 3 RETURNING *) INSERT INTO tag TABLE d ON CONFLICT DO NOTHING"),
         "INSERT 0 1")
    same(a("INSERT INTO tag VALUES (8, 'c') ON CONFLICT (id) DO NOTHING"), "23505")


def mixed_cycle_has_one_victim(a, b, c):
    row, advisory = "SELECT FROM tag WHERE id = {} FOR UPDATE", "SELECT pg_advisory_xact_lock({})"
    for kinds in (advisory, row, row), (advisory, advisory, row):
        locks = [kind.format(i + 1) for i, kind in enumerate(kinds)]
        for s, lock in zip((a, b, c), locks):
            run(s, "BEGIN; " + lock)
        for s, lock in zip((c, a, b), locks):
            s.send(lock + "; COMMIT")
        same([r for r in (s.result() for s in (a, b, c)) if r != "COMMIT"], ["40P01"])
        for s in (a, b, c):
            run(s, "ROLLBACK")


def mixed_cycle_of_queue_order_has_none(a, b, c):
    run(a, "BEGIN; SELECT pg_advisory_xact_lock_shared(1)")
    run(c, "BEGIN; SELECT FROM tag WHERE id = 1 FOR UPDATE")
    waits_for(b, a, "BEGIN; SELECT pg_advisory_xact_lock(1); COMMIT")
    waits_for(a, c, "SELECT FROM tag WHERE id = 1 FOR UPDATE; COMMIT")
    c.send("SELECT pg_advisory_xact_lock_shared(1); COMMIT")
    same([s.result() for s in (a, b, c)], ["COMMIT"] * 3)


def mixed_chain_goes_on_waiting(a, b, c):
    run(a, "BEGIN; SELECT FROM tag WHERE id = 1 FOR UPDATE")
    run(b, "BEGIN; SELECT pg_advisory_xact_lock(1)")
    run(c, "BEGIN; SELECT FROM tag WHERE id = 2 FOR UPDATE")
    waits_for(b, a, "SELECT FROM tag WHERE id = 1 FOR UPDATE; COMMIT")
    waits_for(c, b, "SELECT pg_advisory_xact_lock(1); COMMIT")
    assert c.waits(1.5)
    same([a("COMMIT"), b.result(), c.result()], ["COMMIT"] * 3)


def committed_rows_are_free(a, b, c):
    run(a, "CREATE TABLE spread (id int PRIMARY KEY, n int); INSERT INTO spread SELECT id, 0 FROM tag")
    if len(PORTS) > 1:
        run(a, "ALTER TABLE spread SPLIT AT VALUES (2), (3)")
        move = "SELECT quorate.transfer_lease(quorate.range_of('spread', id), id) FROM generate_series(1, 3) id"
        until(lambda: not isinstance(a(move), Error))
    for n in range(30):
        run(a, f"UPDATE spread SET n = {n}")
        policy = ("NOWAIT", "SKIP LOCKED")[n % 2]
        same(a(f"SELECT n FROM spread WHERE id = {n % 3 + 1} FOR UPDATE {policy}"), [[str(n)]])


def other_nodes_know_a_change(a, b, c):
    for n in range(5):
        run(a, f"CREATE TABLE tenant{n} ()")
        same(b(f"SELECT to_regclass('tenant{n}') IS NULL"), [["f"]])
        run(a, f"ALTER TABLE tenant{n} ADD paid{n} bool")
        same(c(f"SELECT count(*) FROM pg_attribute WHERE attname = 'paid{n}'"), [["1"]])


def connect(number, level):
    s = Session(PORTS[number % len(PORTS)])
    run(s, f"SET search_path = lifetimes; SET default_transaction_isolation = '{level}'; SET lock_timeout = '15s'")
    s.pid = run(s, "SELECT pg_backend_pid()")[0][0]
    return s


AT_ALL_LEVELS = [rollback_releases, rollback_restores_the_mode, release_keeps, error_releases, handler_releases,
                 cursor_keeps_its_rows, transaction_number_stays, do_nothing_locks_nothing,
                 do_nothing_needs_only_the_key, do_nothing_sees_own_writes]
ONCE = [undone_checks_are_forgotten, deferred_check_runs_again, do_nothing_waits_for_writers,
        mixed_cycle_has_one_victim, mixed_cycle_of_queue_order_has_none, mixed_chain_goes_on_waiting,
        committed_rows_are_free, other_nodes_know_a_change]

observer = connect(0, LEVELS[0])
run(observer, "CREATE SCHEMA lifetimes")
run(observer, TABLES)
failures = 0
for turn, level in enumerate(LEVELS):
    for case in AT_ALL_LEVELS + ONCE * (turn == 0):
        run(observer, ROWS)
        sessions = [connect(turn + i, level) for i in range(3)]
        try:
            case(*sessions)
        except (AssertionError, RuntimeError):
            failures += 1
            print(f"FAILED {case.__name__} at {level}: {traceback.format_exc()}", flush=True)
        for session in sessions:
            session.close()
sys.exit(failures > 0)
