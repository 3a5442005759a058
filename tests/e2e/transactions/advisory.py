#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Advisory locks between sessions at three nodes: waits, deadlocks, moved leases, a node that is cut off.

With --postgres it runs on PostgreSQL, as far as that does the same.
"""

import os
import signal
import time
from pathlib import Path

from script import ON_POSTGRES, cluster, three_ports
from sessions import Error, Session

DONE, YES, NO = [[""]], [["t"]], [["f"]]


def check(got, wanted):
    assert got == wanted, f"expected {wanted!r}, got {got!r}"


def wait_in(session, text, observer):
    """Sends a statement and returns when it stands in a lock's queue."""
    count = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"
    before = observer(count)
    session.send(text)
    while observer(count) == before:
        assert session.waits(0.02), session.result()


def queue_order(a, b, c):
    check(a("SELECT pg_advisory_lock_shared(1)"), DONE)
    check(c("SELECT pg_try_advisory_xact_lock_shared(1)"), YES)
    wait_in(b, "SELECT pg_advisory_lock(1)", a)
    check(c("SELECT pg_try_advisory_lock_shared(1)"), NO)
    wait_in(c, "SELECT pg_advisory_lock_shared(1)", a)
    check(a("SELECT pg_advisory_lock(1)"), DONE)
    a("DISCARD ALL")
    check(b.result(), DONE)
    assert c.waits()
    b.close()
    check(c.result(), DONE)


def holder_goes_before_waiters(a, b, c):
    for held, wanted, unlock in (("xact_lock", "advisory_lock", "unlock"),
                                 ("xact_lock", "try_advisory_lock", "unlock"),
                                 ("xact_lock", "advisory_lock_shared", "unlock_shared"),
                                 ("xact_lock_shared", "advisory_lock", "unlock"),
                                 ("xact_lock_shared", "advisory_xact_lock", None)):
        a(f"BEGIN; SELECT pg_advisory_{held}(11)")
        wait_in(b, "SELECT pg_advisory_lock(11)", c)
        check(a(f"SELECT pg_{wanted}(11)"), YES if "try" in wanted else DONE)
        a("COMMIT")
        if unlock:
            assert b.waits(0.5), f"two sessions hold the lock after {held} and {wanted}"
            check(a(f"SELECT pg_advisory_{unlock}(11)"), YES)
        check(b.result(), DONE)
        check(b("SELECT pg_advisory_unlock(11)"), YES)


def waits_end(a, b, c):
    a("BEGIN; SELECT pg_advisory_xact_lock(2)")
    check(b("SET lock_timeout = 100; SELECT pg_advisory_lock(2)"), "55P03")
    c("SET statement_timeout = 500")
    check(c("SELECT pg_advisory_lock(2)"), "57014")
    check(a("SELECT 1 / 0"), "22012")
    check(b("SELECT pg_advisory_lock(2)"), DONE)


def deadlock(*sessions):
    for i, s in enumerate(sessions):
        check(s(f"BEGIN; SELECT pg_advisory_xact_lock(3, {i})"), DONE)
    for i, s in enumerate(sessions):
        s.send(f"SELECT pg_advisory_xact_lock(3, {(i + 1) % 3}); COMMIT")
    check([r for r in (s.result() for s in sessions) if r != "COMMIT"], ["40P01"])


def overtaking_ends_a_cycle(a, b, c):
    a("SELECT pg_advisory_lock_shared(4)")
    c("SELECT pg_advisory_lock(5)")
    wait_in(b, "SELECT pg_advisory_lock(4)", a)
    wait_in(c, "SELECT pg_advisory_lock_shared(4)", a)
    a.send("SELECT pg_advisory_lock(5)")
    check(c.result(), DONE)
    c.close()
    check(a.result(), DONE)
    a.close()
    check(b.result(), DONE)


def migration(a, b, c):
    """Waiters don't hold up the holder's schema changes, and then see them."""
    a("SELECT pg_advisory_lock(6)")
    b("BEGIN")
    wait_in(b, "SELECT pg_advisory_xact_lock(6)", a)
    wait_in(c, "SELECT pg_advisory_lock(6)", a)
    for text in ("DROP TABLE IF EXISTS versions", "CREATE TABLE versions (n int)", "CREATE INDEX ON versions (n)",
                 "INSERT INTO versions VALUES (1)", "ALTER TABLE versions ADD m int DEFAULT 2",
                 "SELECT pg_advisory_unlock(6)"):
        assert not isinstance(a(text), Error), text
    check(b.result(), DONE)
    check(b("SELECT * FROM versions"), [["1", "2"]])
    check(b("ALTER TABLE versions DROP m; UPDATE versions SET n = 3; COMMIT"), "COMMIT")
    check(c.result(), DONE)
    check(c("SELECT * FROM versions"), [["3"]])


def snapshot_is_renewed(a, b, c):
    """Unless the waiter has read something."""
    a("CREATE TABLE guarded (n int)")
    rows = 0
    for level in ("REPEATABLE READ", "SERIALIZABLE"):
        for first in ("SELECT 1", "SAVEPOINT s", "SAVEPOINT s; SELECT count(*) FROM guarded"):
            a("SELECT pg_advisory_lock(10)")
            b(f"BEGIN ISOLATION LEVEL {level}; {first}")
            wait_in(b, "SELECT pg_advisory_xact_lock(10)", c)
            time.sleep(0.7)  # past the snapshot's uncertainty
            a("INSERT INTO guarded VALUES (1)")
            rows += 1
            a("SELECT pg_advisory_unlock(10)")
            check(b.result(), DONE)
            check(b("SELECT count(*) FROM guarded"), [[str(rows - ("guarded" in first))]])
            if first == "SAVEPOINT s":
                check(b("INSERT INTO guarded VALUES (2); ROLLBACK TO s; SELECT count(*) FROM guarded"), [[str(rows)]])
                check(c("SELECT pg_try_advisory_xact_lock(10)"), YES)
            check(b("COMMIT"), "COMMIT")


def migration_in_savepoint(a, b, c):
    """The waiter sees the new schema and its rows, also after it has rolled back to before its wait."""
    for level in ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"):
        a("DROP TABLE IF EXISTS migrated; CREATE TABLE migrated (n int); INSERT INTO migrated VALUES (1)")
        a("SELECT pg_advisory_lock(11)")
        b(f"BEGIN ISOLATION LEVEL {level}; SAVEPOINT s")
        wait_in(b, "SELECT pg_advisory_xact_lock(11)", c)
        for text in ("ALTER TABLE migrated ALTER n TYPE text, ADD m int DEFAULT 2",
                     "CREATE UNIQUE INDEX ON migrated (n)", "INSERT INTO migrated VALUES ('b', 3)",
                     "SELECT pg_advisory_unlock(11)"):
            assert not isinstance(a(text), Error), text
        check(b.result(), DONE)
        check(b("SELECT * FROM migrated ORDER BY n"), [["1", "2"], ["b", "3"]])
        check(b("INSERT INTO migrated VALUES ('b')"), "23505")
        check(b("ROLLBACK TO s; INSERT INTO migrated VALUES ('c'); COMMIT"), "COMMIT")
        check(c("SELECT m FROM migrated WHERE n = 'c'"), [["2"]])


def make_pair(session):
    check(session("DROP TABLE IF EXISTS paid, got; CREATE TABLE paid (id int PRIMARY KEY, n int);"
                  "CREATE TABLE got (id int PRIMARY KEY, n int); INSERT INTO paid VALUES (1, 100), (2, 100);"
                  "INSERT INTO got TABLE paid"), "INSERT 0 2")


def rewrite_and_pay(session):
    check(session("REINDEX TABLE paid", 60), "REINDEX")
    check(session("UPDATE paid SET n = n - 30; UPDATE got SET n = n + 30", 60), "UPDATE 2")


OLD, READ_PAID, LOCK_GOT = [["100"]], "SELECT n FROM paid WHERE id = 1", "SELECT n FROM got WHERE id = 1 FOR SHARE"


def rewrite_beside_waiter(a, b, c):
    """A table that the waiter has used stays as it is. No other one is found empty."""
    make_pair(a)
    a("CREATE FUNCTION payments() RETURNS bigint STABLE LANGUAGE plpgsql "
      "AS 'BEGIN RETURN (SELECT count(*) FROM paid); END'")
    a("SELECT pg_advisory_lock(12)")
    b("BEGIN ISOLATION LEVEL READ COMMITTED; TABLE got")
    wait_in(b, "SELECT pg_advisory_xact_lock(12), payments()", c)
    check(a("REINDEX TABLE got", 60), "40P01")
    rewrite_and_pay(a)
    a("SELECT pg_advisory_unlock(12)")
    check(b.result(), "40001")


def other_waiters(a, b, c):
    """Statements that plan or compute by themselves do not hold up the holder's schema change either."""
    b("PREPARE p (bool) AS SELECT $1")
    locks = "pg_advisory_xact_lock(13)"
    for text in (f"COPY (SELECT {locks}) TO STDOUT", f"EXECUTE p ({locks} IS NULL)",
                 f"EXPLAIN EXECUTE p ({locks} IS NULL)", f"EXPLAIN ANALYZE SELECT {locks}"):
        make_pair(a)
        a("SELECT pg_advisory_lock(13)")
        wait_in(b, text, c)
        check(a("REINDEX TABLE paid"), "REINDEX")
        a("SELECT pg_advisory_unlock(13)")
        assert not isinstance(b.result(), Error), text


def rewrite_during_pause(a, b, c):
    """The same without an advisory lock: the blocks' node stands still until its leases have expired."""
    make_pair(a)
    other = Session(cluster[3].port)
    check(c(f"BEGIN ISOLATION LEVEL SERIALIZABLE; {READ_PAID}"), OLD)
    check(other("BEGIN ISOLATION LEVEL READ COMMITTED; SAVEPOINT s"), "SAVEPOINT")
    freeze(cluster[3].pid)
    try:
        rewrite_and_pay(a)
    finally:
        cluster[3].signal(signal.SIGCONT)
    check(c(LOCK_GOT, 60), "40001")
    check(other("SELECT paid.n + got.n FROM paid JOIN got USING (id) WHERE id = 2", 60), [["200"]])
    other.close()


def leases_move(a, b, c):
    c("SELECT pg_advisory_lock(7)")
    for node in (2, 3, 1):
        moved = a(f"SELECT quorate.transfer_lease(range_id, {node}) FROM quorate.ranges")
        assert not isinstance(moved, Error), moved
        check(b("SELECT pg_try_advisory_lock(7)"), NO)


def freeze(pid):
    """Returns when all threads have stopped: kill() does not wait for that."""
    os.kill(pid, signal.SIGSTOP)
    while any("State:\tT" not in thread.read_text() for thread in Path(f"/proc/{pid}/task").glob("*/status")):
        time.sleep(0.01)


def node_is_cut_off(a, b, c):
    a("SELECT pg_advisory_lock(9)")
    time.sleep(1)
    c("SELECT pg_advisory_lock(8)")
    freeze(cluster[3].pid)
    c.send("INSERT INTO versions VALUES (99)")
    check(b("SELECT pg_advisory_lock(8)", 60), DONE)
    cluster[3].signal(signal.SIGCONT)
    assert c.ready(20)
    check(b("SELECT count(*) FROM versions WHERE n = 99"), [["0"]])
    check(b("SELECT pg_try_advisory_lock(9)"), NO)  # that lease was renewed


ports = three_ports()
tests: list = [queue_order, holder_goes_before_waiters, waits_end, deadlock, overtaking_ends_a_cycle, migration]
if not ON_POSTGRES:
    tests += [snapshot_is_renewed, migration_in_savepoint, rewrite_beside_waiter,
              other_waiters, rewrite_during_pause, leases_move, node_is_cut_off]
for test in tests:
    opened = [Session(port) for port in ports]
    test(*opened)
    for session in opened:
        session.close()
