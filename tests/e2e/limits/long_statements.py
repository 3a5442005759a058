#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""While a statement computes for long, its node answers /health and other sessions, and obeys cancel and timeouts.

  long_statements.py [PATTERN]
"""

import ctypes
import ctypes.util
import functools
import io
import os
import re
import signal
import sys
import time
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, Callable

import psycopg2

import script
from held_node import BLOCKED_MS_MAX, CANCELED, LATE_SECONDS_MAX, SLOWER, Node, state_of
from script import cluster

SETUP = """
CREATE EXTENSION pgcrypto;
CREATE EXTENSION ltree;
CREATE TABLE t (id int PRIMARY KEY, v text);
INSERT INTO t SELECT g, 'a' FROM generate_series(1, 200) g;
CREATE FUNCTION slow(v text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$
  BEGIN RETURN regexp_replace(repeat(v, 300000), 'a*b|a', 'x', 'g'); EXCEPTION WHEN OTHERS THEN RETURN 'caught'; END $$;
CREATE DOMAIN checked AS text CHECK (regexp_count(repeat(VALUE, 300000), 'a*b|a') > 0);
CREATE DOMAIN called AS int CHECK (slow(CASE WHEN VALUE > 0 THEN 'c' END) <> 'caught');
CREATE TABLE guarded (v text CHECK (regexp_count(repeat(v, 300000), 'a*b|a') > 0));
"""
QUADRATIC = "regexp_replace(repeat({}, 300000), 'a*b|a', 'x', 'g')"
CONSTANT = QUADRATIC.format("'a'")


def numbers(first: int, last: int) -> str:
    return f"ARRAY(SELECT generate_series({first}, {last}))"


# They end only by a cancel or a timeout.
ENDLESS = {
    "a pattern, while planning": f"SELECT {CONSTANT}",
    "a pattern, for a row": f"SELECT {QUADRATIC.format('v')} FROM t",
    "a pattern, on another thread": "SELECT regexp_count(repeat(v, 3000000), 'a*b|a') FROM t",
    "crypt() over rows": "UPDATE t SET v = crypt(v, gen_salt('bf', 12))",
    "crypt() at its highest cost": "SELECT crypt(v, gen_salt('bf', 14)) FROM t",
    "keys from a password": "SELECT pgp_sym_encrypt(v, 'k', 's2k-count=65011712') FROM t, generate_series(1, 50)",
    "an lquery": "SELECT (repeat('a.', 60000) || v)::ltree ~ (repeat('A@{0,}.', 60000) || 'b')::lquery FROM t",
    "the text search parser": "SELECT to_tsvector(repeat('<!--', 400000) || v) FROM t",
    "a headline": "SELECT ts_headline(repeat('x ', 99999) || v, 'x <-> y', 'MaxWords=99999') FROM t",
    "LIKE": "SELECT repeat('a', 900000) LIKE '%' || repeat('a_', 100000) || 'b'",
    "jsonb @>": "SELECT j @> j FROM (SELECT jsonb_agg(ARRAY[g]) AS j FROM generate_series(1, 20000) g) s, t",
    "powers": "SELECT sum(length(((1 + id / 1e9) ^ 2e9::int)::text) + length(factorial(30000 + g % 9)::text)) "
              "FROM t, generate_series(1, 500) g",
    "a sort by ICU": "SELECT (SELECT max(n) FROM (SELECT rank() OVER (ORDER BY s COLLATE \"de-x-icu\") n FROM (SELECT "
                     "repeat(CASE WHEN g % 2 = 0 THEN 'ä' ELSE 'Ä' END, 9000) || g AS s "
                     "FROM generate_series(id, 2000) g) r) w) FROM t",
    "a nested loop": "SELECT count(*) FROM t a, t b, t c, t d WHERE a.id + b.id + c.id + d.id = 0",
    "a loop of PL/pgSQL": "DO $$ DECLARE s text := repeat('a', 999999); BEGIN LOOP s := upper(s); END LOOP; END $$",
    "a long body": "DO $$ DECLARE " + "".join(f"v{i} int;" for i in range(9900)) + " BEGIN " + "v5000 := 1;" * 50000
                   + " LOOP END LOOP; END $$",
    "a routine with a handler": "SELECT slow(v) FROM t",
    "an index expression": f"CREATE INDEX ON t (md5({QUADRATIC.format('v')}))",
    "a new check": f"ALTER TABLE t ADD CHECK ({QUADRATIC.format('v')} <> '')",
    "a new default": f"ALTER TABLE t ADD w text DEFAULT {CONSTANT}",
    "a domain": "SELECT 'a'::checked",
}
# They took time in the square of their size. With the first value of their result.
FINITE: dict[str, tuple[str, object]] = {
    "position": ("SELECT position(repeat('a', 500000) || 'b' IN repeat('a', 1500000) || 'b')", 1000001),
    "LIKE a text": ("SELECT repeat('a', 1500000) LIKE '%' || repeat('a', 500000) || 'b%'", False),
    "LIKE an end": ("SELECT repeat('a', 1500000) || 'b' LIKE '%' || repeat('a', 500000)", False),
    "normalize": (r"SELECT normalize('a' || repeat(U&'\0301\0316', 200000))"
                  r" = U&'\00e1' || repeat(U&'\0316', 200000) || repeat(U&'\0301', 199999)", True),
    "IS NORMALIZED": (r"SELECT 'a' || repeat(U&'\0301\0316', 200000) IS NFKC NORMALIZED", False),
    "&&": (f"SELECT {numbers(1, 50000)} && {numbers(50001, 100000)}", False),
    "@>": (f"SELECT {numbers(1, 50000)} @> {numbers(2, 50000)}", True),
    "not @>": (f"SELECT {numbers(1, 50000)} @> {numbers(2, 50001)}", False),
    "@> of jsonb arrays": (f"SELECT to_jsonb({numbers(1, 30000)}) @> to_jsonb({numbers(2, 30000)})", True),
    "@> of objects": ("SELECT j @> j FROM (SELECT jsonb_object_agg(g, g) j FROM generate_series(1, 30000) g) s", True),
    "sub-queries": ("SELECT cardinality(ARRAY[" + ", ".join(f"(SELECT {i})" for i in range(5000)) + "])", 5000),
    "correlated sub-queries": ("SELECT cardinality(ARRAY[" + ", ".join(f"(SELECT id + {i})" for i in range(5000))
                               + "]) FROM t WHERE id = 1", 5000),
    "EXISTS": ("SELECT count(*) FROM t WHERE id = 1 AND "
               + " AND ".join(f"EXISTS (SELECT FROM t u WHERE u.id = t.id + {i % 99})" for i in range(1000)), 1),
    "a long text": ("SELECT 7 IN (" + ",".join(map(str, range(100000))) + ")", True),
    "a large value": ("SELECT md5(upper(repeat('ab', 10000000))) = md5(repeat('AB', 10000000))", True),
}

server = cluster.start_single("--cores", os.environ.get("QUORATE_CORES", 1), "--drain-limit", 1)
BEGAN = time.time()
node = Node(server)
wanted = re.compile(sys.argv[1] if len(sys.argv) > 1 else "")
pool = ThreadPoolExecutor(64)
other = node.connect()


def expect(holds: bool, text: str) -> None:
    if not holds:
        print("FAILED:", text, flush=True)
        script.end(1)  # threads may still wait for the node


def ask_others(name: str) -> None:
    """Limits that tell a frozen node from a loaded machine."""
    try:
        pool.submit(node.get, "/health", 5 * SLOWER).result()
        pool.submit(other.execute, "SELECT 1").result(5 * SLOWER)
    except TimeoutError:
        expect(False, f"{name}: the node does not answer")


def watch(name: str, running: "Future[Any]", seconds: float) -> None:
    until = time.time() + seconds
    while not running.done() and time.time() < until:
        time.sleep(0.02)
        ask_others(name)


def expect_short_steps(name: str, work: Callable[[], None]) -> None:
    work()
    if (blocked := node.blocked_ms()) > BLOCKED_MS_MAX:
        print(f"repeated after a step of {blocked} ms: {name}", flush=True)
        work()
        blocked = node.blocked_ms()
    print(f"{time.time() - BEGAN:5.1f} s: {name}", flush=True)
    expect(blocked <= BLOCKED_MS_MAX, f"{name}: the reactor was blocked for {blocked} ms")


def interrupt(name: str, run: Callable[[Any], str]) -> None:
    if wanted.search(name):
        expect_short_steps(name, lambda: interrupt_both_ways(name, run))


def interrupt_both_ways(name: str, run: Callable[[Any], str]) -> None:
    cursor = node.connect()
    for how in "timeout", "cancel":
        cursor.execute(f"SET statement_timeout = {150 if how == 'timeout' else 0}")
        running = pool.submit(run, cursor)
        watch(name, running, 0.15)
        until = time.time() + LATE_SECONDS_MAX
        while not running.done() and time.time() < until:
            if how == "cancel":  # again, since one that comes before the statement is lost
                cursor.connection.cancel()
            watch(name, running, 0.2)
        expect(running.done(), f"{name}: it goes on after its {how}")
        expect(running.result() == CANCELED, f"{name}: {running.result()} after its {how}")
    cursor.execute("SELECT count(*) FROM t WHERE v = 'a'")
    expect(cursor.fetchone() == (200,), f"{name}: rows have changed")


def finish(name: str, query: str, value: object) -> None:
    cursor = node.connect()
    running = pool.submit(cursor.execute, query)
    watch(name, running, 30 * SLOWER)
    expect(running.done(), f"{name}: no answer")
    expect(running.exception() is None and cursor.fetchone()[0] == value, f"{name}: {running.exception()}")


def copy_row(cursor: Any) -> str:
    try:
        cursor.copy_expert("COPY guarded FROM STDIN", io.StringIO("a\n"))
        return "00000"
    except psycopg2.Error as e:
        return str(e.pgcode)


def bind(cursor: Any, domain: str, value: str) -> str:
    """By the extended protocol, whose Bind first tries to get by without pausing."""
    query = f"SELECT $1::{domain} IS NULL".encode()
    result = libpq.PQexecParams(cursor.connection.pgconn_ptr, query, 1, None,
                                (ctypes.c_char_p * 1)(value.encode()), None, None, 0)
    return str((libpq.PQresultErrorField(result, ord("C")) or b"00000").decode())


libpq = ctypes.CDLL(ctypes.util.find_library("pq"))
libpq.PQexecParams.restype, libpq.PQresultErrorField.restype = ctypes.c_void_p, ctypes.c_char_p
libpq.PQexecParams.argtypes = [ctypes.c_void_p, ctypes.c_char_p, ctypes.c_int, *[ctypes.c_void_p] * 4, ctypes.c_int]
libpq.PQresultErrorField.argtypes = [ctypes.c_void_p, ctypes.c_int]

other.execute(SETUP)
for name, query in ENDLESS.items():
    interrupt(name, functools.partial(state_of, query=query))
interrupt("COPY", copy_row)
interrupt("Bind", lambda cursor: bind(cursor, "checked", "a"))
expect(bind(other, "called", "1") == "00000", "a handler has seen that Bind left its fast path")

for name, (query, value) in FINITE.items():
    if wanted.search(name):
        expect_short_steps(name, functools.partial(finish, name, query, value))

# Many at once take turns, and a node can stop in the middle of their pauses.
crowd = [pool.submit(state_of, node.connect(), query) for query in list(ENDLESS.values())[:4] * 8]
expect_short_steps("a crowd", lambda: watch("a crowd", crowd[0], 0.5))
other.execute("SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE query LIKE 'UPDATE%'")
expect(crowd[3].result(10 * SLOWER) == CANCELED, "pg_cancel_backend()")
server.signal(signal.SIGTERM)
expect(all(running.result(60 * SLOWER) != "00000" for running in crowd), "a statement has ended by itself")
expect(server.wait() == 0, "the node has failed while statements were computing")
cluster.form()
