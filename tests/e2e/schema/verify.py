#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""quorate.verify() names the damage in a cluster of release 0.2 (damaged/make.sh).
The repairs of docs/verify.md leave nothing to find. Then rights, transactions and other sessions.
"""

import re
import shutil
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from findings import findings
from script import SCRATCH, cluster
from servers import lock_ports
from sessions import Error, Session

# The data directories name their nodes' addresses, which are those of damaged/addresses.bash.
ports_lock = lock_ports("damaged", waits=True)
cluster.base_port, cluster.rpc_base = 27000, 27050
shutil.unpack_archive("damaged/store.tar.xz", SCRATCH)
for _ in range(3):
    cluster.add()
PORTS = cluster.form()
ALL = "SELECT * FROM quorate.verify()"

assert "shared storage" in findings(PORTS), "the end of a cluster test would not notice"
assert cluster[2].sql(ALL) == Path("damaged/expected.txt").read_text().strip()
assert re.fullmatch(r"3\|.*", cluster[1].sql("SET quorate.skip_damaged_rows = on; SELECT * FROM mixed.tags"))
subprocess.run(["psql", "-Xq", "-v", "ON_ERROR_STOP=1", cluster[1].url, "-f", "damaged/repair.sql"], check=True)
assert not findings(PORTS)
PROGRESS = "SELECT table_name, phase, tables_done, tables_total, findings FROM quorate.verify_progress"


def same(got: Any, wanted: Any) -> None:
    assert got == wanted, f"expected {wanted!r}, got {got!r}"


def run(session: Session, *texts: str) -> None:
    for text in texts:
        result = session(text, 60)
        assert not isinstance(result, Error), (text, result)


def becomes(get: Callable[[], Any], wanted: Any) -> None:
    until = time.time() + 60
    while get() != wanted and time.time() < until:
        time.sleep(0.05)
    same(get(), wanted)


def keys(table: str, suffix: str = "") -> str:
    return f"SELECT key FROM quorate.verify('{table}') {suffix}"


def orphan(key: int) -> str:
    return (f"SET LOCAL session_replication_role = replica; INSERT INTO child VALUES ({key}, {key});"
            "SET LOCAL session_replication_role = origin")


def arguments() -> None:
    run(a, "CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (id int PRIMARY KEY, p int REFERENCES parent);"
        "CREATE VIEW v AS TABLE parent; CREATE SEQUENCE s")
    for argument, error in (("NULL", "22004"), ("'nosuch'", "42P01"), ("999999", "42P01"), ("'v'", "42809"),
                            ("'s'", "42809"), ("'parent_pkey'", "42809"), ("'pg_class'", "42809")):
        same((argument, a(f"SELECT * FROM quorate.verify({argument})")), (argument, error))
    run(b, "CREATE TEMP TABLE mine (id int PRIMARY KEY); CREATE TEMP TABLE lost (id int PRIMARY KEY REFERENCES mine)",
        "SET session_replication_role = replica", "INSERT INTO lost VALUES (1)", "RESET session_replication_role")
    same(b("SELECT problem FROM quorate.verify()"), [["foreign key violation"]])
    becomes(lambda: a("SELECT quorate.verify(oid) FROM pg_class WHERE relname = 'lost'"), "0A000")
    same(a(ALL), [])
    run(b, "DISCARD TEMP")


def transactions() -> None:
    run(a, "BEGIN", orphan(1))
    same(a(keys("child")), [["(id)=(1)"]])
    same(b(keys("child")), [])
    run(a, "CREATE INDEX ON child (p)", "CREATE TABLE found AS " + ALL, "COMMIT")
    same(a("SELECT key FROM found"), [["(id)=(1)"]])

    moment = a("SELECT now()")[0][0]
    run(c, "BEGIN ISOLATION LEVEL REPEATABLE READ", "TABLE parent")
    run(a, "INSERT INTO parent VALUES (1)")
    same(c(keys("child")), [["(id)=(1)"]])
    run(c, "COMMIT")
    same(a(keys("child")), [])
    same(a(keys("child", f"AS OF SYSTEM TIME '{moment}'")), [["(id)=(1)"]])

    # What it has read is no reason to refuse a commit.
    run(a, "BEGIN", ALL)
    run(b, "INSERT INTO parent VALUES (2); INSERT INTO child VALUES (2, 2)", "TABLE found")
    run(a, "INSERT INTO found VALUES ('x')", "COMMIT")

    # Neither a locked row nor a table that a schema change holds is waited for.
    run(b, "BEGIN", "UPDATE parent SET id = 3 WHERE id = 9", "ALTER TABLE child ALTER p TYPE bigint USING p + 0",
        "DELETE FROM child")
    same(a(ALL), [])
    run(b, "ROLLBACK")


def rights() -> None:
    run(a, "CREATE ROLE ann LOGIN; CREATE SCHEMA ann AUTHORIZATION ann; GRANT ALL ON child TO ann",
        "BEGIN", orphan(5), "COMMIT")
    ann = Session(PORTS[0], "ann")
    run(ann, "CREATE FUNCTION f(int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT true'",
        "CREATE TABLE t (id int PRIMARY KEY CHECK (f(id))); CREATE TABLE log (id int); INSERT INTO t VALUES (1)")
    same(ann(ALL), [])
    same(ann(keys("child")), "42501")
    run(a, "DELETE FROM child WHERE id = 5")
    path = a("SHOW search_path")
    for body, told in (("RAISE '%', current_user", "P0001: ann"),
                       ("INSERT INTO ann.log VALUES (1)", "25006"),
                       ("CREATE TEMP TABLE parent (id int)", "42501"),
                       ("SET ROLE postgres", "42501"),
                       ("PERFORM FROM public.parent", "42501"),
                       ("SET search_path = ann; RAISE 'set'", "P0001: set")):
        run(ann, "CREATE OR REPLACE FUNCTION f(int) RETURNS bool LANGUAGE plpgsql"
            f" AS $$BEGIN {body}; RETURN true; END$$")
        for begin in ("SELECT", "BEGIN", "BEGIN; INSERT INTO parent VALUES (77)"):
            run(a, begin)
            found = a("SELECT detail FROM quorate.verify('ann.t')")
            assert not isinstance(found, Error) and f"Error {told}" in found[0][0], (body, begin, found)
            same((a("SHOW search_path"), a("SELECT current_user")), (path, [["postgres"]]))
            run(a, "DELETE FROM parent WHERE id = 77", "COMMIT")
    run(a, "DROP SCHEMA ann CASCADE")


def long_run() -> None:
    run(a, "CREATE FUNCTION pause() RETURNS bool LANGUAGE sql AS"
        " $$SELECT pg_sleep(coalesce(current_setting('test.pause', true), '0')::float8) IS NOT NULL$$",
        "CREATE TABLE slow (id int PRIMARY KEY CHECK (pause())); INSERT INTO slow VALUES (1)",
        "SET test.pause = 600", "SET statement_timeout = 200")
    same(a(keys("slow")), "57014")
    run(a, "RESET statement_timeout")
    pid = a("SELECT pg_backend_pid()")[0][0]
    a.send(keys("slow"))
    shown = [["slow", "checking rows", "0", "1", "0"]]
    becomes(lambda: b(PROGRESS), shown)
    # Schema changes do not wait for it.
    run(b, "ALTER TABLE slow ALTER id TYPE bigint USING id + 0", "DROP TABLE slow", f"SELECT pg_cancel_backend({pid})")
    same(a.result(), "57014")
    same(b(PROGRESS), [])


def traffic() -> None:
    run(a, "CREATE TABLE busy (id int PRIMARY KEY, u int UNIQUE, p int REFERENCES busy (u), tags int[]);"
        "CREATE INDEX ON busy USING gin (tags)",
        "INSERT INTO busy SELECT g, g, g, ARRAY[g] FROM generate_series(1, 600) g",
        "ALTER TABLE busy SPLIT AT VALUES (300)")
    done = threading.Event()
    outcomes = []

    def write() -> None:
        while not done.is_set():
            outcomes.append(b("UPDATE busy SET u = -u, p = -p, tags = ARRAY[-u] WHERE id IN (1, 290, 600)"))

    writer = threading.Thread(target=write)
    writer.start()
    try:
        rounds = 0
        while rounds < 3 or len(outcomes) < 20:
            same(c(keys("busy")), [])
            rounds += 1
    finally:
        done.set()
        writer.join()
    same([o for o in outcomes if o != "UPDATE 3"], [])


a, b, c = (Session(port) for port in PORTS)
for test in (arguments, transactions, rights, long_run, traffic):
    test()
