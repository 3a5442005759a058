#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Sessions, subscriptions and slots keep to their database and role when names change or are used again.

What could go wrong: a database is dropped or renamed under its sessions, or whatever knows a database or a
role by name goes on, without an error, in the next one that gets the name. The names change through another node
than the session's.
"""

import threading
import time

from script import cluster
from servers import SLOWER
from sessions import Error, Session

FIRST, SECOND, THIRD = cluster.start_three()
PATIENCE = 30 * SLOWER
admin = Session(FIRST)


def works(session, *texts):
    for text in texts:
        result = session(text, PATIENCE)
        assert not isinstance(result, Error), f"{text}: {result}"
    return result


def expect(session, text, wanted):
    """`wanted` is the single row with | between its values, or the SQLSTATE."""
    result = session(text, PATIENCE)
    seen = result.state if isinstance(result, Error) else " ".join("|".join(row) for row in result)
    assert seen == wanted, f"{text}: {result}, not {wanted}"


def expect_soon(session, text, wanted):
    end = time.time() + PATIENCE
    while time.time() < end and session(text, PATIENCE) != [[wanted]]:
        time.sleep(0.1)
    expect(session, text, wanted)


def expect_ended(session):
    for _ in range(2):
        try:
            result = session("SELECT 1", PATIENCE)
        except RuntimeError:
            return
        assert isinstance(result, Error) and result.state in ("57P01", "08006"), f"the session goes on: {result}"


def swap(kind, one, other):
    works(admin, f"ALTER {kind} {one} RENAME TO swapping; ALTER {kind} {other} RENAME TO {one};"
                 f"ALTER {kind} swapping RENAME TO {other}")


def pid_of(session):
    return works(session, "SELECT pg_backend_pid()")[0][0]


def create_shop(name):
    works(admin, f"CREATE DATABASE {name}")
    session = Session(FIRST, database=name)
    works(session, f"CREATE TABLE t (n int PRIMARY KEY); CREATE TABLE label AS SELECT '{name}' AS made_as;"
                   "GRANT ALL ON t, label TO PUBLIC")
    return session


def expect_in_use(text, session=admin):
    """The lock timeout shortens the wait of five seconds."""
    works(session, "SET lock_timeout = 300")
    for _ in range(PATIENCE):  # a slow node may not have answered by then
        result = session(text, PATIENCE)
        if not isinstance(result, Error) or result.state != "55P03":
            break
    assert isinstance(result, Error) and result.state == "55006", f"{text}: {result}"
    works(session, "RESET lock_timeout")


def a_database_in_use_stays():
    one, two = create_shop("one"), create_shop("two")
    works(admin, "CREATE USER clerk CREATEDB", "ALTER DATABASE one OWNER TO clerk")
    idle = Session(SECOND, database="one")
    before = works(admin, "SELECT clock_timestamp()")[0][0]
    one.close()
    two.close()
    for text in ("DROP DATABASE one", "ALTER DATABASE one RENAME TO three", "CREATE DATABASE three TEMPLATE one",
                 "ALTER DATABASE two RENAME TO three; ALTER DATABASE one RENAME TO two"):
        expect_in_use(text)
    expect(admin, "ALTER DATABASE one RENAME TO two", "42P04")
    expect(Session(THIRD, user="clerk"), "DROP DATABASE one WITH (FORCE)", "42501")
    works(idle, "CREATE DATABASE three TEMPLATE one", "DROP DATABASE three")

    # The statement waits for a session that leaves, and a login waits for the statement.
    threading.Timer(0.3, idle.close).start()
    works(admin, "BEGIN; ALTER DATABASE one RENAME TO swapping; ALTER DATABASE two RENAME TO one;"
                 "ALTER DATABASE swapping RENAME TO two")
    commit = threading.Timer(0.3, works, (admin, "COMMIT"))
    commit.start()
    late = Session(THIRD, database="one")
    commit.join()
    expect(late, "TABLE label", "two")
    expect(late, f"SELECT made_as FROM label AS OF SYSTEM TIME '{before}'", "two")
    late.close()


def no_login_slips_past_a_rename():
    """Clients that connect for a moment must find the name that they asked for, for as long as they stay."""
    wrong, done = [], threading.Event()

    def visit(port):
        while not done.is_set():
            session = Session(port, database="one")
            seen = [session("SELECT current_database()", PATIENCE) for _ in range(3)]
            wrong.extend(answer for answer in seen if answer != [["one"]])
            session.close()

    def guarded(port):
        try:
            visit(port)
        except RuntimeError as failure:
            wrong.append(failure)

    visitors = [threading.Thread(target=guarded, args=(port,)) for port in (FIRST, SECOND, THIRD)]
    for visitor in visitors:
        visitor.start()
    try:
        for _ in range(6):
            swap("DATABASE", "one", "two")
    finally:
        done.set()
    for visitor in visitors:
        visitor.join()
    assert not wrong, wrong


def sessions_end_with_their_database():
    create_shop("gone").close()
    eager, listener = Session(SECOND, database="gone"), Session(THIRD, database="gone")
    listener_pid = pid_of(listener)
    works(listener, "LISTEN news")
    before = works(admin, "SELECT clock_timestamp()")[0][0]
    works(admin, "DROP DATABASE gone WITH (FORCE)", "CREATE DATABASE gone")
    expect_ended(eager)
    expect_soon(admin, f"SELECT count(*) FROM pg_stat_activity WHERE pid = {listener_pid}", "0")
    expect_ended(listener)

    # A superuser can still read the dropped database, and is back in the new one afterwards.
    heir, rival = Session(SECOND, database="gone"), Session(FIRST, database="gone")
    works(heir, f"BEGIN AS OF SYSTEM TIME '{before}'", "SELECT pg_advisory_lock(2)")
    expect(heir, "TABLE label", "gone")
    works(heir, "COMMIT")
    expect(heir, "TABLE label", "42P01")
    expect(rival, "SELECT pg_try_advisory_lock(2)", "f")

    works(heir, "CREATE TABLE t (n int)", "BEGIN; INSERT INTO t VALUES (1)")
    works(rival, "BEGIN; INSERT INTO t VALUES (2)")
    expect(Session(FIRST, user="clerk"), "DROP DATABASE gone WITH (FORCE)", "42501")
    works(heir, "INSERT INTO t VALUES (3)")
    works(admin, "DROP DATABASE gone WITH (FORCE)")
    expect_ended(heir)
    expect_ended(rival)


def sessions_keep_their_role():
    works(admin, "CREATE USER ann SUPERUSER; CREATE ROLE bob; CREATE ROLE red; CREATE ROLE blue")
    ann = Session(SECOND, user="ann")
    ann_pid = pid_of(ann)
    works(ann, "SET ROLE red")
    swap("ROLE", "red", "blue")
    expect(ann, "SELECT current_user, current_setting('role')", "blue|red")
    works(ann, "BEGIN; SET LOCAL ROLE red")
    expect(ann, "SELECT current_user", "red")
    works(ann, "ROLLBACK")
    expect(ann, "SELECT current_user", "blue")
    works(ann, "SET ROLE red")
    expect(ann, "SELECT current_user", "red")
    works(admin, "DROP ROLE red; CREATE ROLE red")
    expect(ann, "SELECT current_user", "42704")
    works(ann, "SET ROLE red")
    expect(ann, "SELECT current_user", "red")

    swap("ROLE", "ann", "bob")
    expect(admin, f"SELECT usename FROM pg_stat_activity WHERE pid = {ann_pid}", "bob")
    works(ann, "SET SESSION AUTHORIZATION ann")
    expect(ann, "SELECT session_user, current_setting('is_superuser')", "ann|off")
    works(ann, "RESET SESSION AUTHORIZATION")
    expect(ann, "SELECT session_user, current_setting('is_superuser')", "bob|on")
    works(admin, "DROP ROLE bob; CREATE ROLE bob SUPERUSER")
    expect(ann, "SELECT session_user", "42704")
    expect(ann, "SELECT count(*) FROM pg_authid", "42501")
    expect(admin, f"SELECT usename IS NULL FROM pg_stat_activity WHERE pid = {ann_pid}", "t")


def replication_stays_in_its_databases():
    source, copy, other = create_shop("source"), create_shop("copy"), create_shop("other")
    works(source, "INSERT INTO t VALUES (1); CREATE PUBLICATION p FOR TABLE t")
    works(copy, f"CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port={THIRD} dbname=source' PUBLICATION p")
    works(source, "INSERT INTO t VALUES (2)")
    expect_soon(copy, "SELECT count(*) FROM t", "2")
    expect_soon(admin, "SELECT state FROM pg_stat_replication", "streaming")
    copy.close()
    other.close()
    expect_in_use("ALTER DATABASE copy RENAME TO swapping")
    expect(admin, "DROP DATABASE source WITH (FORCE)", "55006")
    copy = Session(FIRST, database="copy")
    works(copy, "ALTER SUBSCRIPTION s DISABLE")
    copy.close()
    swap("DATABASE", "copy", "other")
    copy, other = Session(FIRST, database="other"), Session(FIRST, database="copy")
    works(copy, "ALTER SUBSCRIPTION s ENABLE")
    works(source, "INSERT INTO t VALUES (3)")
    expect_soon(copy, "SELECT count(*) FROM t", "3")
    works(copy, "ALTER SUBSCRIPTION s DISABLE", "ALTER SUBSCRIPTION s ENABLE")
    works(source, "INSERT INTO t VALUES (4)")
    expect_soon(copy, "SELECT count(*) FROM t", "4")
    expect(other, "TABLE t", "")

    # Changes wait while another schema has the name, and none is dropped.
    works(copy, "ALTER SCHEMA public RENAME TO former; CREATE SCHEMA public; CREATE TABLE t (n int PRIMARY KEY)")
    works(source, "INSERT INTO t VALUES (5)")
    expect_soon(admin, "SELECT count(*) FROM quorate.jobs WHERE error LIKE '%public.t%has been replaced%'", "1")
    works(copy, "DROP SCHEMA public CASCADE; ALTER SCHEMA former RENAME TO public")
    expect_soon(copy, "SELECT count(*) FROM t", "5")
    works(copy, "DROP TABLE t; CREATE TABLE t (n int PRIMARY KEY)")
    works(source, "INSERT INTO t VALUES (6)")
    works(copy, "ALTER SUBSCRIPTION s REFRESH PUBLICATION")
    works(source, "INSERT INTO t VALUES (7)")
    expect_soon(copy, "SELECT count(*) FROM t", "7")
    expect_soon(admin, "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'", "1")

    works(copy, "ALTER SUBSCRIPTION s DISABLE")
    source.close()
    other.close()
    swap("DATABASE", "source", "copy")
    expect(admin, "SELECT database FROM pg_replication_slots WHERE slot_name = 's'", "copy")


for test in (a_database_in_use_stays, no_login_slips_past_a_rename, sessions_end_with_their_database,
             sessions_keep_their_role, replication_stays_in_its_databases):
    print("---", test.__name__, flush=True)
    test()
