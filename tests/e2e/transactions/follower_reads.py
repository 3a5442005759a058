#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""quorate.max_staleness and prepared AS OF SYSTEM TIME, by the extended protocol and on session reactors."""

import os
import signal
import struct
import time
from typing import Callable

from script import cluster
from sessions import Error, Session

TIMESTAMPTZ, INTERVAL, INT = 1184, 1186, 23
QUERY = "SELECT v FROM t WHERE id = 1"
ports = cluster.start_three("--cores", 3, "--spread", "shuffle")
writer, reader = Session(ports[0]), Session(ports[2])


def same(got: object, wanted: object) -> None:
    assert got == wanted, (got, wanted)


def run(session: Session, *texts: str) -> None:
    for text in texts:
        result = session(text)
        assert not isinstance(result, Error), (text, result)


def parse(name: str, text: str, *types: int) -> list[bytes]:
    return [f"P{name}\0{text}\0".encode() + struct.pack(f"!h{len(types)}i", len(types), *types), f"DS{name}\0".encode()]


def execute(name: str, *values: str | None, rows: int = 0) -> list[bytes]:
    bound = b"".join(struct.pack("!i", -1 if v is None else len(v)) + (v or "").encode() for v in values)
    return [f"B\0{name}\0".encode() + struct.pack("!hh", 0, len(values)) + bound + b"\0\0", b"DP\0",
            b"E\0" + struct.pack("!i", rows)]


def ask(messages: list[bytes]) -> str:
    """The values of one column, or an error's code."""
    answer, values = reader.exchange(*messages), []
    while answer:
        end = 1 + int.from_bytes(answer[1:5], "big")
        if answer[:1] == b"E":
            return str(answer.split(b"\0C", 1)[1][:5].decode())
        if answer[:1] == b"D":
            values.append(answer[11:end].decode())
        answer = answer[end:]
    return " ".join(values)


def once(text: str, *values: str) -> str:
    return ask(parse("", text) + execute("", *values))


def until(get: Callable[[], str], wanted: str) -> None:
    deadline = time.time() + 60
    while wanted not in (got := get()):
        assert time.time() < deadline, (got, wanted)
        time.sleep(0.1)


def prepared_past() -> None:
    run(reader, "CREATE TABLE gone AS SELECT 5 AS v")
    moment = reader("SELECT clock_timestamp() FROM pg_sleep(0.01)")[0][0]
    run(reader, "SELECT pg_sleep(0.01)", "UPDATE t SET v = 2", "DROP TABLE gone")
    text = "SELECT v FROM t AS OF SYSTEM TIME $1 WHERE id = $2"
    same(ask(parse("text", text) + parse("time", text, TIMESTAMPTZ) + parse("ago", text, INTERVAL)), "")
    for _ in range(2):
        same(ask(execute("text", moment, "1")), "1")
        same(ask(execute("time", moment, "1", rows=1)), "1")
        same(ask(execute("ago", "1 us ago", "1")), "2")
    same(once(f"SELECT v FROM gone AS OF SYSTEM TIME '{moment}'"), "5")
    for value, code in (None, "22023"), ("2999-01-01", "22023"), ("", "22007"), ("$2", "22007"):
        same(ask(execute("text", value, "1")), code)
    same(ask(execute("ago", "1 s", "1")), "22023")
    same(ask(parse("", text, INT)), "42804")
    same(reader(text), "42P02")
    same(once("SELECT 1 AS OF SYSTEM TIME $0"), "42P02")
    same(once("DELETE FROM t AS OF SYSTEM TIME $1", moment), "0A000")
    same(once("BEGIN AS OF SYSTEM TIME $1", moment) + once(QUERY), "1")
    same(ask(execute("text", moment, "1")), "0A000")
    run(reader, "ROLLBACK", "PREPARE by_sql(timestamptz) AS " + text)
    same(reader(f"EXECUTE by_sql('{moment}', 1)"), [["1"]])
    same(reader(f"CREATE TABLE copied AS EXECUTE by_sql('{moment}', 1)"), "0A000")
    # Preparing leaves the transaction in the present, and each execution takes the time anew.
    same(ask(parse("recent", QUERY + " AS OF SYSTEM TIME '-1us'") + parse("", "UPDATE t SET v = 3") + execute("")), "")
    same(ask(execute("recent")), "3")


def follower() -> None:
    run(reader, "SET quorate.max_staleness = '1min'")
    same(ask(parse("point", QUERY)), "")
    same(ask(execute("point") + parse("", "UPDATE t SET v = 4") + execute("")), "3")
    until(lambda: once("EXPLAIN (ANALYZE, CONSENSUS) " + QUERY), "follower on node")
    until(lambda: ask(execute("point")), "4")
    others = [cluster[1].pid, cluster[2].pid]
    try:
        for pid in others:
            os.kill(pid, signal.SIGSTOP)
        same(ask(execute("point")), "4")
        same(ask(execute("point", rows=5)), "4")
        same(once("BEGIN READ ONLY") + ask(execute("point")) + once("SELECT count(*) FROM t") + once("COMMIT"), "41")
        run(reader, "SET quorate.max_staleness = '100ms'; SET statement_timeout = '500ms'")
        until(lambda: ask(execute("point")), "57014")
    finally:
        for pid in others:
            os.kill(pid, signal.SIGCONT)


run(writer, "CREATE TABLE t (id int PRIMARY KEY, v int)", "INSERT INTO t VALUES (1, 1)",
    "SELECT quorate.transfer_lease(range_id, 1) FROM quorate.ranges")
prepared_past()
follower()
