#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""What sessions see of each other, the outcome of transactions, and the rows of dropped tables."""

import sys
import time

from script import SHORT_HISTORY, cluster
from servers import SLOWER
from sessions import Session

ports = cluster.start_three(SHORT_HISTORY)
failures = 0


def check(what, got, wanted):
    global failures
    if got != wanted:
        failures += 1
        print(f"{what}: got {got!r}, wanted {wanted!r}")


def becomes(what, ask, wanted, seconds=20):
    until = time.time() + seconds * SLOWER
    while (got := ask()) != wanted and time.time() < until:
        time.sleep(0.1)
    check(what, got, wanted)


def sessions_of_a_node():
    a, b = Session(ports[0]), Session(ports[0])
    a("SET application_name = 'first'")
    pid = a("SELECT pg_backend_pid()")[0][0]
    row = f"""SELECT datname, usename, application_name, client_addr, client_port > 0, state, query,
                     backend_start <= query_start, query_start <= state_change, xact_start IS NULL
              FROM pg_stat_activity WHERE pid = {pid}"""
    check("idle", b(row), [["postgres", "postgres", "first", "127.0.0.1", "t", "idle", "SELECT pg_backend_pid()", "t", "t", "t"]])
    a("BEGIN")
    a("SELECT 1")
    check("in a block", b(row)[0][5:7] + b(row)[0][9:], ["idle in transaction", "SELECT 1", "f"])
    a("SELECT 1/0")
    check("in a failed block", b(row)[0][5], "idle in transaction (aborted)")
    a("ROLLBACK")
    a.send("SELECT pg_sleep(30)")
    time.sleep(0.3)
    check("running", b(row)[0][5:7], ["active", "SELECT pg_sleep(30)"])
    check("itself", b("SELECT state FROM pg_stat_activity WHERE pid = pg_backend_pid()"), [["active"]])
    check("cancel", b(f"SELECT pg_cancel_backend({pid})"), [["t"]])
    check("cancelled", a.result(), "57014: canceling statement due to user request")
    check("still there", a("SELECT 1"), [["1"]])
    check("terminate", b(f"SELECT pg_terminate_backend({pid})"), [["t"]])
    becomes("gone", lambda: b(f"SELECT count(*) FROM pg_stat_activity WHERE pid = {pid}"), [["0"]])
    check("nobody", b("SELECT pg_cancel_backend(123456789)"), [["f"]])
    a.close()
    b.close()


def a_join_of_many_rows():
    a, b = Session(ports[0]), Session(ports[0])
    a("CREATE TABLE many AS SELECT g AS a FROM generate_series(1, 20000) g")
    pid = a("SELECT pg_backend_pid()")[0][0]
    a.send("SELECT count(*) FROM many x, many y, many z WHERE x.a <= y.a AND y.a <= z.a")
    time.sleep(0.5)
    for _ in range(5):
        b("SELECT 1")
        check("others go on", b.took < 1, True)
    b(f"SELECT pg_cancel_backend({pid})")
    check("cancelled", a.result(), "57014: canceling statement due to user request")
    a.close()
    b.close()


def outcomes():
    a, b = Session(ports[0]), Session(ports[-1])
    a("CREATE TABLE noted (a int)")
    status = lambda xid: b(f"SELECT pg_xact_status('{xid}')")[0][0]
    a("BEGIN")
    a("INSERT INTO noted VALUES (1)")
    xid = a("SELECT txid_current()")[0][0]
    check("the same in one transaction", a("SELECT pg_current_xact_id()")[0][0], xid)
    check("its own", a(f"SELECT pg_xact_status('{xid}')")[0][0], "in progress")
    check("another's", status(xid), "in progress")
    check("COMMIT", a("COMMIT"), "COMMIT")
    check("committed", status(xid), "committed")
    a("BEGIN")
    other = a("SELECT txid_current()")[0][0]
    check("another transaction, another number", int(other) > int(xid), True)
    a("SAVEPOINT s")
    a("INSERT INTO noted VALUES (2)")
    a("ROLLBACK TO s")
    check("COMMIT after ROLLBACK TO", a("COMMIT"), "COMMIT")
    check("committed after ROLLBACK TO", status(other), "committed")
    a("BEGIN")
    xid = a("SELECT txid_current()")[0][0]
    a("INSERT INTO noted VALUES (3)")
    a("ROLLBACK")
    becomes("aborted", lambda: status(xid), "aborted")
    a("BEGIN")
    xid = a("SELECT txid_current()")[0][0]
    a.close()
    becomes("aborted with its client", lambda: status(xid), "aborted")
    check("alone", b("SELECT txid_current() > 0"), [["t"]])
    check("too old", b("SELECT pg_xact_status('3') IS NULL"), [["t"]])
    check("the future", b("SELECT pg_xact_status('9000000000000000000')"), "22023: transaction ID 9000000000000000000 is in the future")
    check("rows", b("SELECT count(*) FROM noted"), [["1"]])
    b("BEGIN READ ONLY")
    xid = b("SELECT pg_current_xact_id()")[0][0]
    check("the same in a read-only transaction", b("SELECT txid_current()"), [[xid]])
    b("COMMIT")
    check("a read-only transaction has committed", status(xid), "committed")
    a = Session(ports[0])
    visible = lambda xid: b(f"SELECT pg_visible_in_snapshot('{xid}', pg_current_snapshot())")[0][0]
    for end in "COMMIT", "ROLLBACK":
        a("BEGIN")
        xid = a("SELECT pg_current_xact_id()")[0][0]
        becomes("a running transaction is the xmin", lambda: b("SELECT pg_snapshot_xmin(pg_current_snapshot())"),
                [[xid]])
        check("it is not visible", visible(xid), "f")
        a(end)
        becomes(f"visible after {end}", lambda: visible(xid), "t")
    b("BEGIN ISOLATION LEVEL SERIALIZABLE")
    b("SELECT pg_current_snapshot()")
    xid = a("INSERT INTO noted VALUES (4) RETURNING pg_current_xact_id()")[0][0]
    seen = b("SELECT count(*) > 0 FROM noted WHERE a = 4")[0][0]
    check("the snapshot agrees with the rows", visible(xid), seen)
    b("COMMIT")
    b("BEGIN ISOLATION LEVEL REPEATABLE READ")
    b("SELECT pg_export_snapshot()")
    a("INSERT INTO noted VALUES (5)")
    b("SELECT pg_advisory_xact_lock(5)")
    check("a lock does not move an exported snapshot", b("SELECT count(*) FROM noted WHERE a = 5"), [["0"]])
    check("min and max", b("SELECT min(x), max(x) FROM unnest('{7,10}'::xid8[]) x"), [["7", "10"]])
    b("COMMIT")
    a.close()
    b.close()


def space_comes_back():
    """row_count is an estimate, and it includes the system's own rows. So no other table may be large yet."""
    a = Session(ports[0])
    rows = lambda: int(a("SELECT sum(row_count)::int FROM quorate.ranges")[0][0])
    a("CREATE TABLE large (a int PRIMARY KEY, b text)")
    for statement in "TRUNCATE large", "DROP TABLE large":
        before = rows()
        a("INSERT INTO large SELECT g, 'x' FROM generate_series(1, 3000) g")
        check(f"rows before {statement}", rows() > before + 2000, True)
        a(statement)
        becomes(f"rows after {statement}", lambda: rows() < before + 500, True, 60)
    a.close()


space_comes_back()
sessions_of_a_node()
a_join_of_many_rows()
outcomes()
sys.exit(1 if failures else 0)
