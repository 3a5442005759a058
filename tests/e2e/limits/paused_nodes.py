#!/usr/bin/env python3
"""Statements that need a paused node end by their timeout, and their sessions go on afterwards.

    paused_nodes.py PORT PORT2 PID2 PID3 SCHEMA     the sessions are at PORT; the leases go to the node at PORT2
"""

import os
import signal
import sys
import time
from pathlib import Path

from sessions import Error, Session

PORT, LEASEHOLDER_PORT, *PAUSED = (int(word) for word in sys.argv[1:5])
SCHEMA = sys.argv[5]
PATIENCE = 30 * int(os.environ.get("QUORATE_SLOWER", 1))
# Each has a table and a sequence of its own.
STATEMENTS = [
    "SELECT nextval('{t}_s')", "SELECT setval('{t}_s', 5)", "ALTER TABLE {t} SPLIT AT VALUES (5)", "DROP TABLE {t}",
    "BEGIN; LOCK {t}", "SELECT pg_advisory_lock(7)", "TABLE pg_locks", "TABLE pg_stat_activity", "TABLE quorate.ranges",
    "TABLE quorate.locks", "TABLE quorate.events", "TABLE quorate.replica_checksums"]
# A running leaseholder answers these, or comes to their commit, which a timeout does not end.
if LEASEHOLDER_PORT != PORT:
    STATEMENTS += [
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


admin = Session(PORT)
tables = [f"{SCHEMA}.t{i}" for i in range(len(STATEMENTS))]
insist(admin, f"CREATE SCHEMA {SCHEMA}")
for t in tables:
    insist(admin, f"CREATE SEQUENCE {t}_s; CREATE TABLE {t} (id int PRIMARY KEY, n int); INSERT INTO {t} VALUES (1, 1)")
sessions = [Session(PORT) for _ in STATEMENTS]
for session in sessions:
    insist(session, f"SELECT 1 FROM {tables[-1]}")
[[node]] = insist(admin, f"SELECT node_id FROM quorate.nodes WHERE sql_address LIKE '%:{LEASEHOLDER_PORT}'")
insist(admin, f"SELECT quorate.transfer_lease(range_id, {node}) FROM quorate.ranges")
for session in sessions:
    session("SET statement_timeout = 200", PATIENCE)

for pid in PAUSED:
    os.kill(pid, signal.SIGSTOP)
try:
    while not all(map(has_stopped, PAUSED)):
        time.sleep(0.01)
    for session, text, t in zip(sessions, STATEMENTS, tables):
        session.send(text.format(t=t))
    end = time.time() + PATIENCE
    answers = [s.result() if s.ready(end - time.time()) else "no answer" for s in sessions]
finally:
    for pid in PAUSED:
        os.kill(pid, signal.SIGCONT)
wrong = {text: answer for text, answer in zip(STATEMENTS, answers) if answer != "57014"}
assert not wrong, wrong

for session, t in zip(sessions, tables):
    insist(session, "ROLLBACK; RESET statement_timeout")
    assert insist(session, f"TABLE {t}") == [["1", "1"]], t
