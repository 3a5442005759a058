#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""EXPLAIN (CONSENSUS), quorate.raft_log() and the details of conflicts, on three nodes. It ends by killing two."""

import json
import os
import re
import signal
import subprocess
import sys
import time

from script import cluster
from sessions import Error, Session

ports = cluster.start_three()
pids = [cluster[2].pid, cluster[3].pid]
EXPLAIN = "EXPLAIN (ANALYZE, CONSENSUS) "
UPDATE = "UPDATE accounts SET balance = balance + 1 WHERE id = {}"
failures = []


def expect(answer, *patterns, without=None):
    """The patterns must appear in this order."""
    if isinstance(answer, Error):
        answer = f"{answer}\nDETAIL: {answer.detail}\nHINT: {answer.hint}"
    elif isinstance(answer, list):
        answer = "\n".join("|".join(row) for row in answer)
    if not re.search(".*".join(patterns), answer, re.S) or (without and re.search(without, answer)):
        failures.append(patterns)
        print(f"FAILED: expected {patterns} without {without} in\n{answer}", flush=True)


def psql(*statements):
    command = ["psql", "-XAt", "-h", "127.0.0.1", "-p", str(ports[1]), "-U", "postgres"]
    return subprocess.run(command + [f"-c{s}" for s in statements], capture_output=True, text=True).stderr


def until_blocked():
    while c("SELECT count(*) FROM quorate.locks WHERE NOT granted") == [["0"]]:
        time.sleep(0.02)


def stories():
    b("SET quorate.guess_writes = off")
    expect(b(EXPLAIN + UPDATE.format(7)), "Lock and read accounts id=7: range", "leaseholder node 1", "Commit accounts",
           "2 of 3 replicas", "quorum of nodes", "Committed", "Predicted", "Clock Uncertainty: 500 ms")
    story = json.loads(a("EXPLAIN (ANALYZE, CONSENSUS, FORMAT JSON) " + UPDATE.format(7))[0][0])[0]["Consensus"]
    replicas = story["Steps"][-1]["Events"][-1]["Events"]
    expect(f"{story['Commit Round Trips']} {[r['In Quorum'] for r in replicas]}", r"1 \[True, True, False\]")
    expect(a("EXPLAIN (CONSENSUS) SELECT 1"), "22023", "requires ANALYZE")
    expect(a(EXPLAIN + "SELECT (SELECT balance FROM accounts WHERE id = g % 40 LIMIT 1) "
             "FROM generate_series(1, 500) g"),
           "steps not shown", "nothing was written")
    expect(psql("BEGIN", "SET LOCAL quorate.trace_consensus = on", UPDATE.format(1), EXPLAIN + UPDATE.format(60),
                "COMMIT", UPDATE.format(2)), "NOTICE", "Statement: UPDATE", "id=1", "id=60", "Statement: COMMIT",
           "Stage", "Stage", "Committed", without="id=2")
    expect(psql(EXPLAIN + "INSERT INTO accounts VALUES (1)"), "NOTICE", "Rolled back", "duplicate key")


def ranges_of_one_node():
    """The trace shows the one request and the two entries that such a commit takes without it."""
    a("CREATE TABLE pairs (id int PRIMARY KEY)"), a("ALTER TABLE pairs SPLIT AT VALUES (0), (10)")
    for row in 1, 11:
        expect(a(f"SELECT quorate.transfer_lease(quorate.range_of('pairs', {row}), 1)"), "^t$")
    a("INSERT INTO pairs VALUES (1), (11)")
    expect(a("EXPLAIN ANALYZE INSERT INTO pairs VALUES (2), (12)"), "proposals=2")
    expect(a(EXPLAIN + "INSERT INTO pairs VALUES (3), (13)"), "proposals=2", "Commit pairs id=3 and 1 more",
           r"Propose Raft log entry \d+ in", "quorum of nodes", r"Propose Raft log entry \d+ of range",
           "quorum of nodes", "1 from there to a quorum", without="Stage")


def waits_and_retries():
    a("BEGIN")
    expect(a(EXPLAIN + UPDATE.format(3)), "the commit comes later", without="Propose")
    b("SET default_transaction_isolation = 'repeatable read'")
    b.send(EXPLAIN + UPDATE.format(3))
    until_blocked()
    c("SELECT balance FROM accounts WHERE id = 3")  # so that a commits after the snapshot of b
    a("COMMIT")
    expect(b.result(), r"Wait for the lock on accounts id=3, held by transaction \w+ on node 1", "Conflict over",
           "Retry from the start: could not serialize", "Committed")
    b("RESET ALL")
    expect(b("SELECT balance FROM accounts WHERE id = 3"), "^2$")


def log():
    a("INSERT INTO accounts VALUES (0, 'x', 1)"), a(UPDATE.format(0)), a("DELETE FROM accounts WHERE id = 0")
    expect(c("SELECT kind, description, committed, cardinality(replicas) >= 2"
             " FROM quorate.raft_log(quorate.range_of('accounts', 7))"),
           "splits off at accounts id=50", r"stage\|UPDATE accounts id=1: balance", r"commit\|INSERT accounts id=0",
           r"UPDATE accounts id=0: balance\|t\|t", "DELETE accounts id=0")
    expect(c("SELECT count(DISTINCT r) FROM (SELECT quorate.range_of('accounts', id) r FROM accounts) x"), "^2$")
    expect(c("SELECT * FROM quorate.raft_log(-1)"), "22023")
    expect(c("SELECT quorate.range_of('accounts', 1, 2)"), "22023")
    expect(c("SELECT quorate.range_of('accounts', 'x')"), "22P02")
    expect(c("SELECT quorate.range_of('pg_class', 1)"), "42809")


def conflicts():
    for written in (5, 70):  # the read is checked by the commit, or by a request of its own
        b("BEGIN"), b("SELECT balance FROM accounts WHERE id = 4")
        a("BEGIN"), a(f"SELECT balance FROM accounts WHERE id = {written}"), a(UPDATE.format(4)), a("COMMIT")
        b(UPDATE.format(written))
        expect(b("COMMIT"), "40001", "on node 1 changed accounts id=4", "ran: UPDATE accounts", "HINT", "retried")
    a("BEGIN"), a(EXPLAIN + UPDATE.format(8))  # known only to its session
    expect(b("SELECT FROM accounts WHERE id = 8 FOR UPDATE NOWAIT"), "55P03",
           "on node 1 holds the lock on accounts id=8", "ran: EXPLAIN", "HINT", "NOWAIT")
    clerk = Session(ports[0], "clerk")
    clerk("SET lock_timeout = 50")
    expect(clerk("UPDATE accounts SET balance = 0"), "55P03", "on node 1 holds the lock on a row of accounts",
           without="id=|UPDATE")
    expect(clerk("SELECT * FROM quorate.raft_log(1)"), "42501")
    expect(clerk("SELECT quorate.range_of('accounts', 1)"), "42501")
    b("BEGIN"), b(UPDATE.format(9))
    a.send(UPDATE.format(9))
    expect(b(UPDATE.format(8)), "40P01", "waits for", "holds the lock on accounts id=8", "ran: UPDATE", "order")
    a.result(), a("ROLLBACK"), b("ROLLBACK")
    expect(clerk(EXPLAIN + "UPDATE accounts SET balance = 0"), "Stage a row of accounts", without="id=")


def no_quorum():
    reader = Session(ports[0])
    reader("BEGIN"), reader("SELECT FROM accounts WHERE id = 2")
    a("BEGIN"), a(UPDATE.format(1))
    for pid in pids:
        os.kill(pid, signal.SIGKILL)
    a.send("COMMIT")
    reader.send("SELECT FROM accounts WHERE id = 60")
    expect(a.result(60), "08007", "nodes 1, 2 and 3 and needs 2", "cannot reach nodes 2 and 3", "may have committed")
    expect(reader.result(60), "57P03", "needs 2", "cannot reach nodes 2 and 3", "HINT: Restart")
    expect(a("SELECT description, replicas FROM quorate.raft_log(quorate.range_of('accounts', 1)) WHERE NOT committed"),
           r"UPDATE accounts id=1: balance\|\{1\}")


a, b, c = (Session(port) for port in ports)
a("CREATE TABLE accounts (id int PRIMARY KEY, owner text, balance int)")
a("CREATE ROLE clerk LOGIN"), a("GRANT UPDATE ON accounts TO clerk")
a("INSERT INTO accounts SELECT g, 'owner', 0 FROM generate_series(1, 99) g")
a("ALTER TABLE accounts SPLIT AT VALUES (50)")
for row, node in ((1, 1), (50, 2)):
    expect(a(f"SELECT quorate.transfer_lease(quorate.range_of('accounts', {row}), {node})"), "^t$")
for test in (stories, ranges_of_one_node, waits_and_retries, log, conflicts, no_quorum):
    test()
cluster[2].wait()
cluster[2].start()  # a quorum for quorate.verify()
sys.exit(1 if failures else 0)
