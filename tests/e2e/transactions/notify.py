#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""LISTEN and NOTIFY between sessions at three nodes, one of which is killed.

With --postgres it runs on PostgreSQL, as far as that does the same.
"""

from script import ON_POSTGRES, cluster, three_ports
from sessions import Error, Session


def check(got, wanted):
    assert got == wanted, f"expected {wanted!r}, got {got!r}"


def hears(session, *payloads):
    check([session.notification() for _ in payloads], list(payloads))


def commit_order(a, b, c):
    b("CREATE TABLE notified (n int)")
    for n in range(10):
        b(f"BEGIN; INSERT INTO notified VALUES (1); NOTIFY news, 'late {n}'")
        c(f"NOTIFY other; NOTIFY news, 'early {n}'")
        check(b("COMMIT"), "COMMIT")
        hears(a, f"early {n}", f"late {n}")
    b("DROP TABLE notified")


def transactions(a, b, c):
    b("BEGIN; NOTIFY news, 'undone'; ROLLBACK")
    check(b("NOTIFY news, 'failed'; SELECT 1 / 0"), "22012")
    a("BEGIN; UNLISTEN news")
    b("BEGIN READ ONLY; NOTIFY news, 'x'; SAVEPOINT s; NOTIFY news, 'y'; ROLLBACK TO s;"
      "NOTIFY news; SELECT pg_notify('news', 'x'); COMMIT")
    check(a.notification(0.2), None)
    a("ROLLBACK")
    hears(a, "x", "")
    c("LISTEN z; LISTEN own; LISTEN z; NOTIFY own, 'echo'")
    hears(c, "echo")
    check(c("SELECT pg_listening_channels()"), [["z"], ["own"]])
    c("DISCARD ALL")
    check(c("SELECT pg_listening_channels()"), [])


def sizes(a, b, c):
    check(b("SELECT pg_notify(NULL, '')"), "22023: channel name cannot be empty")
    check(b("SELECT pg_notify(repeat('c', 64), '')"), "22023: channel name too long")
    check(b("SELECT pg_notify('c', repeat('p', 8000))"), "22023: payload string too long")
    b("SELECT pg_notify('news', lpad(n::text, 7999)) FROM generate_series(1, 300) n")
    hears(a, *(str(n).rjust(7999) for n in range(1, 301)))


def limits(a, b, c):
    flood = "SELECT count(pg_notify('news', n || repeat(repeat('x', 790), 10))) FROM generate_series(1, {}) n"
    check(b(flood.format(3000)), "54000")
    a("BEGIN")
    c("LISTEN done")
    for _ in range(3):
        check(b(flood.format(1500), 60), [["1500"]])
    b("NOTIFY done")
    hears(c, "")
    check(a.notification(), None)
    assert a.is_closed()


def failover(a, b, c):
    b("SELECT quorate.transfer_lease(range_id, 3) FROM quorate.ranges")
    b("NOTIFY news, 'before'")
    cluster[3].kill()
    assert any(not isinstance(b("NOTIFY other"), Error) for _ in range(10))
    check(b("NOTIFY news, 'after'"), "NOTIFY")
    hears(a, "before", "after")


ports = three_ports()
for test in [commit_order, transactions, sizes] + ([] if ON_POSTGRES else [limits, failover]):
    sessions = [Session(port) for port in ports]
    check(sessions[0]("LISTEN news"), "LISTEN")
    test(*sessions)
    for s in sessions:
        s.close()
