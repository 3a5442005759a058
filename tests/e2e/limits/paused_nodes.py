#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""With two of three nodes paused, each kind of statement ends by its timeout. The leases are at a
paused node, then at the running one, and then again so with threads for sessions.
"""

import os
import signal
import time
from pathlib import Path

from script import cluster
from servers import SLOWER
from sessions import Error, Session

PORT = cluster.start_three()[0]
PATIENCE = 30 * SLOWER
# Each has a table and a sequence of its own.
STATEMENTS = [
    "SELECT nextval('{t}_s')", "SELECT setval('{t}_s', 5)", "ALTER TABLE {t} SPLIT AT VALUES (5)", "DROP TABLE {t}",
    "BEGIN; LOCK {t}", "SELECT pg_advisory_lock(7)", "TABLE pg_locks", "TABLE pg_stat_activity", "TABLE quorate.ranges",
    "TABLE quorate.locks", "TABLE quorate.events", "TABLE quorate.replica_checksums"]
# A running leaseholder answers these, or comes to their commit, which a timeout does not end.
NEED_LEASEHOLDER = [
    "SELECT * FROM {t}", "UPDATE {t} SET n = 2", "CREATE INDEX ON {t} (n)", "CREATE TABLE {t}_new (n int)",
    "ANALYZE {t}", "SELECT * FROM quorate.verify('{t}')", "SELECT quorate.transfer_lease(1, 1)",
    "TABLE quorate.versions"]


def insist(session, text):
    end = time.time() + PATIENCE
    while isinstance(answer := session(text, PATIENCE), Error):
        assert time.time() < end, f"{text}: {answer!r}"
        time.sleep(0.05)
    return answer


def has_stopped(pid):
    """Threads run on until one of them has taken the signal."""
    return all("\nState:\tT" in status.read_text() for status in Path(f"/proc/{pid}/task").glob("*/status"))


def try_statements(schema, leaseholder):
    statements = STATEMENTS + (NEED_LEASEHOLDER if leaseholder != 1 else [])
    paused = cluster[2].pid, cluster[3].pid
    admin = Session(PORT)
    tables = [f"{schema}.t{i}" for i in range(len(statements))]
    insist(admin, f"CREATE SCHEMA {schema}")
    for t in tables:
        insist(admin, f"CREATE SEQUENCE {t}_s; CREATE TABLE {t} (id int PRIMARY KEY, n int);"
                      f"INSERT INTO {t} VALUES (1, 1)")
    sessions = [Session(PORT) for _ in statements]
    for session in sessions:
        insist(session, f"SELECT 1 FROM {tables[-1]}")
    port = cluster[leaseholder].port
    [[node]] = insist(admin, f"SELECT node_id FROM quorate.nodes WHERE sql_address LIKE '%:{port}'")
    insist(admin, f"SELECT quorate.transfer_lease(range_id, {node}) FROM quorate.ranges")
    for session in sessions:
        session("SET statement_timeout = 200", PATIENCE)

    for pid in paused:
        os.kill(pid, signal.SIGSTOP)
    try:
        while not all(map(has_stopped, paused)):
            time.sleep(0.01)
        for session, text, t in zip(sessions, statements, tables):
            session.send(text.format(t=t))
        end = time.time() + PATIENCE
        answers = [s.result() if s.ready(end - time.time()) else "no answer" for s in sessions]
    finally:
        for pid in paused:
            os.kill(pid, signal.SIGCONT)
    wrong = {text: answer for text, answer in zip(statements, answers) if answer != "57014"}
    assert not wrong, wrong

    for session, t in zip(sessions, tables):
        insist(session, "ROLLBACK; RESET statement_timeout")
        assert insist(session, f"TABLE {t}") == [["1", "1"]], t
    for session in admin, *sessions:
        session.close()


try_statements("first", leaseholder=2)
try_statements("second", leaseholder=1)
cluster[1].kill()
cluster[1].command += ["--cores", "2"]
cluster.form()
try_statements("third", leaseholder=2)
try_statements("fourth", leaseholder=1)
