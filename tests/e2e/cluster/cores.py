#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Sessions on three threads beside the store's: `quorate check`, and meanwhile all that concerns more than one reactor.
Then the same with sessions that move after each transaction. Run it under ThreadSanitizer too.
"""

import ctypes
import os
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from script import PROGRAM, cluster, verify
from servers import SLOWER
from sessions import Error, Session, _pq

PATIENCE = 30 * SLOWER
_pq.PQrequestCancel.argtypes = [ctypes.c_void_p]


def ok(session, text):
    result = session(text, PATIENCE)
    assert not isinstance(result, Error), (text, result)
    return result


def one(session, text):
    return ok(session, text)[0][0]


def until(session, text, wanted):
    deadline = time.time() + PATIENCE
    while one(session, text) != wanted:
        assert time.time() < deadline, text
        time.sleep(0.01)


def together(sessions, text):
    for s in sessions:
        s.send(text)
    return [s.result(PATIENCE) for s in sessions]


def own_state(sessions):
    for i, s in enumerate(sessions):
        ok(s, f"SET application_name = 'cores'; SET TIME ZONE 'Asia/Tokyo'; SET my.number = {i}")
        ok(s, "PREPARE p(int) AS SELECT $1, 'a constant that is too long for a Datum', current_setting('my.number')")
    ok(sessions[0], "CREATE TEMP TABLE mine AS SELECT 7 AS n")
    ok(sessions[1], "DECLARE held CURSOR WITH HOLD FOR SELECT generate_series(0, 9)")
    for n in range(5):
        assert [r[0][2] for r in together(sessions, "EXECUTE p(1)")] == [str(i) for i in range(len(sessions))]
        assert one(sessions[2], "SELECT to_timestamp(0)") == "1970-01-01 09:00:00+09"
        assert one(sessions[0], "SELECT n FROM mine") == "7"
        assert one(sessions[1], "FETCH held") == str(n)
    ok(sessions[1], "CLOSE held")


def sequences(sessions):
    ok(sessions[0], "CREATE SEQUENCE numbers")
    numbers = [int(one(s, "SELECT nextval('numbers')")) for s in sessions * 5]
    assert numbers == sorted(set(numbers)), numbers
    drawn = together(sessions, "SELECT nextval('numbers') FROM generate_series(1, 300)")
    assert len({row[0] for rows in drawn for row in rows}) == 300 * len(sessions)
    assert [one(s, "SELECT currval('numbers')") for s in sessions] == [rows[-1][0] for rows in drawn]
    ok(sessions[1], "DROP SEQUENCE numbers")


def schemas_and_locks(sessions):
    ok(sessions[0], "CREATE TABLE wide (id int PRIMARY KEY); INSERT INTO wide VALUES (1), (100)")
    for i, s in enumerate(sessions[:3]):
        ok(s, f"ALTER TABLE wide ADD c{i} int")
        assert all(len(rows[0]) == i + 2 for rows in together(sessions, "SELECT * FROM wide"))
    ok(sessions[1], "ALTER TABLE wide SPLIT AT VALUES (50)")
    assert all(len(rows) > 3 for rows in together(sessions, "SELECT * FROM quorate.ranges"))
    # Long enough for the store to ask whether the holder is still open.
    ok(sessions[0], "BEGIN; UPDATE wide SET c0 = 1")
    sessions[1].send("UPDATE wide SET c0 = c0 + 1")
    assert sessions[1].waits(0.8)
    ok(sessions[0], "COMMIT")
    assert sessions[1].result(PATIENCE) == "UPDATE 2"
    assert one(sessions[2], "SELECT sum(c0) FROM wide") == "4"
    # Readers that meet the intents of a commit over two ranges.
    for _ in range(20):
        sessions[0].send("UPDATE wide SET c0 = c0 + 1")
        for _ in range(2):
            for rows in together(sessions[1:], "SELECT c0 FROM wide"):
                assert rows[0] == rows[1], rows
        assert sessions[0].result(PATIENCE) == "UPDATE 2"
    ok(sessions[2], "DROP TABLE wide")


def routines(sessions):
    ok(sessions[0], """CREATE SCHEMA r; CREATE TYPE r.kind AS ENUM ('a', 'b'); CREATE DOMAIN r.n int CHECK (VALUE > 0);
        CREATE TABLE r.log (id serial PRIMARY KEY, kind r.kind, n r.n);
        CREATE FUNCTION r.mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.kind = 'b'; RETURN NEW; END $$;
        CREATE TRIGGER mark BEFORE INSERT ON r.log FOR EACH ROW EXECUTE FUNCTION r.mark();
        CREATE FUNCTION r.add(i int) RETURNS r.kind LANGUAGE sql
            AS 'INSERT INTO r.log (n) VALUES (i) RETURNING kind'""")
    for _ in range(3):
        assert together(sessions, "SELECT r.add(i) FROM generate_series(1, 5) i") == [[["b"]] * 5] * len(sessions)
    ok(sessions[1], "DROP SCHEMA r CASCADE")


def advisory_locks(sessions):
    for _ in range(3):
        got = [rows[0][0] for rows in together(sessions, "SELECT pg_try_advisory_lock(4711, 1)")]
        assert got.count("t") == 1, got
        assert one(sessions[got.index("t")], "SELECT pg_advisory_unlock(4711, 1)") == "t"
    assert together(sessions, "SELECT pg_advisory_xact_lock(4711, 1)") == [[[""]]] * len(sessions)


def temporary_files(sessions):
    together(sessions, "SET work_mem = '64kB'")
    sort = "SELECT md5(i::text) FROM generate_series(1, 3000) i ORDER BY 1 OFFSET 2999"
    assert together(sessions, sort) == [ok(sessions[0], sort)] * len(sessions)


def roles(sessions, port):
    ok(sessions[0], "CREATE ROLE guest LOGIN CONNECTION LIMIT 2")
    guests = [Session(port, "guest") for _ in range(2)]
    try:
        Session(port, "guest")
        raise AssertionError("a connection beyond the limit")
    except RuntimeError as refusal:
        assert "too many connections" in str(refusal)
    ok(sessions[1], "SET ROLE guest")
    for s in sessions:
        pid = one(s, "SELECT pg_backend_pid()")
        assert together(guests, f"SELECT pg_terminate_backend({pid})") == ["42501"] * 2
        assert together(guests, "SET ROLE postgres") == ["42501"] * 2
        assert ok(sessions[1], "SELECT current_user, session_user") == [["guest", "postgres"]]
    for s in guests:
        s.close()
    ok(sessions[1], "RESET ROLE; DROP ROLE guest")


def cancels(sessions):
    watcher, *others = sessions
    ours = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'cores'"
    for _ in range(10):
        assert together(sessions, ours) == [[[str(len(sessions))]]] * len(sessions)
    for s in others:
        pid = one(s, "SELECT pg_backend_pid()")
        for by_protocol in (True, False):
            s.send("SELECT pg_sleep(1000)")
            until(watcher, f"SELECT state FROM pg_stat_activity WHERE pid = {pid}", "active")
            if by_protocol:
                assert _pq.PQrequestCancel(s.conn)
            else:
                assert one(watcher, f"SELECT pg_cancel_backend({pid})") == "t"
            assert s.result(PATIENCE) == "57014"
        # With a timeout it returns when the session has ended, on whichever reactor.
        assert one(watcher, f"SELECT pg_terminate_backend({pid}, {1000 * PATIENCE})") == "t"
        assert one(watcher, f"SELECT pg_cancel_backend({pid})") == "f"
    until(watcher, ours, "1")


def metrics(page):
    lines = page.splitlines()
    value = dict(line.rsplit(" ", 1) for line in lines if not line.startswith("#"))
    assert value["quorate_session_reactors"] == "3" and value["quorate_defects_total"] == "0"
    for name in ("session_moves", "store_calls", "sql_temporary_written_bytes"):
        assert int(value[f"quorate_{name}_total"]) > 0, name


def shutdown(sessions, pid):
    """Statements that run when the node is told to stop still commit."""
    watcher, holder, *writers = sessions
    ok(watcher, "CREATE TABLE IF NOT EXISTS last_words (n int)")
    ok(holder, "SELECT pg_advisory_lock(4712, 1)")
    for s in writers:
        s.send("SELECT pg_advisory_xact_lock_shared(4712, 1); INSERT INTO last_words VALUES (1)")
    until(watcher, "SELECT count(*) FROM pg_locks WHERE classid = 4712 AND NOT granted", str(len(writers)))
    os.kill(pid, signal.SIGTERM)
    for s in writers:
        assert s.result(PATIENCE) == "INSERT 0 1"


def check(workload):
    subprocess.run([PROGRAM, "check", f"--url=127.0.0.1:{node.port}", f"--workload=sql-{workload}",
                    f"--duration={SLOWER}", f"--seed={os.getpid()}"], check=True)


def run_round(spread, workloads):
    node.command[-1] = spread
    cluster.form()
    with ThreadPoolExecutor(1) as pool:
        checks = pool.map(check, workloads)
        sessions = [Session(node.port) for _ in range(6)]
        roles(sessions, node.port)
        for step in (own_state, sequences, schemas_and_locks, routines, advisory_locks, temporary_files, cancels):
            step(sessions)
        metrics(node.metrics())
        for session in sessions:
            session.close()
        list(checks)
    verify(is_last=True)
    shutdown([Session(node.port) for _ in range(6)], node.pid)
    assert node.wait() == 0


node = cluster.add("--single", "--cores", 3, "--spread", "always")
run_round("always", ["append", "bank", "queue", "skew"])
run_round("shuffle", ["append", "keys", "advisory"])
