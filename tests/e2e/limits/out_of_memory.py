#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Values beyond a statement's memory, and statements beyond what the process may have (ulimit -v): each gets 53200, and
its session and the node go on.
"""

import ctypes
import resource
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import psycopg2

from script import cluster, has_sanitizer, skip

if has_sanitizer():
    skip("a sanitizer has its own allocator")
# The store maps the largest part that fits. The test leaves statements less than the rest.
cluster.add("--single", "--cores", 1, "--sql-memory", "8GB").command[:0] = ["prlimit", f"--as={3 << 30}:"]
[PORT], PID = cluster.form(), cluster[1].pid
MIB = 1 << 20
PIECE = "repeat(repeat('x', 1000), 100)"
NOISE = "(SELECT string_agg(md5(i::text), '') FROM generate_series(1, 2048) i)"  # 64 KiB that do not compress
# Each is far beyond the limit of 4 MB.
VALUES = [
    "repeat('x', 1000000000)",
    "lpad('', 200000000, repeat('x', 1000))",
    "rpad('', 200000000, repeat('x', 1000))",
    f"array_fill({PIECE}, ARRAY[2000])",
    "array_fill(1, ARRAY[8000000])",
    f"(SELECT string_agg({PIECE}, '') FROM generate_series(1, 200))",
    " || ".join([f"repeat({PIECE}, 10)"] * 100),
    f"concat({', '.join([f'repeat({PIECE}, 30)'] * 50)})",
    f"replace(repeat('x', 10000), 'x', {PIECE})",
    f"regexp_replace(repeat('x', 10000), 'x', {PIECE}, 'g')",
    "format('%100000000s', 'x')",
    "format('%1000000000s', 'x')",
    "format('%*s', 1000000000, 'x')",
    f"array_to_string(array_fill(1, ARRAY[10000]), {PIECE})",
    "ROW(" * 30 + "'\"'" + ")" * 30 + "::text",
    "jsonb_pretty(('[' || repeat(repeat('[', 1000) || repeat(']', 1000) || ',', 50) || '1]')::jsonb)",
]


def connect() -> Any:
    connection = psycopg2.connect(host="127.0.0.1", port=PORT, user="postgres")
    connection.autocommit = True
    return connection.cursor()


def run(cursor: Any, text: str) -> Any:
    """The first value, or the SQLSTATE."""
    try:
        cursor.execute(text)
        return cursor.fetchone()[0] if cursor.description else None
    except psycopg2.Error as error:
        return error.pgcode or str(error)


def refused(cursor: Any, text: str) -> None:
    answer = run(cursor, text)
    assert answer == "53200", f"{text[:100]}: {str(answer)[:200]}"
    assert run(cursor, "SELECT 1") == 1, f"{text[:100]}: the session has ended"


def status(name: str) -> int:
    return int(Path(f"/proc/{PID}/status").read_text().split(name + ":")[1].split()[0]) * 1024


def with_parameter(cursor: Any, text: str, value: bytes | None) -> str | None:
    """The SQLSTATE, by the extended protocol, which psycopg2 does not speak."""
    libpq = ctypes.CDLL("libpq.so.5")
    libpq.PQexecParams.restype = ctypes.c_void_p
    libpq.PQresultErrorField.restype = ctypes.c_char_p
    result = ctypes.c_void_p(libpq.PQexecParams(ctypes.c_void_p(cursor.connection.pgconn_ptr), text.encode(), 1, None,
                                                (ctypes.c_char_p * 1)(value), None, None, 0))
    state = libpq.PQresultErrorField(result, ord("C"))
    libpq.PQclear(result)
    assert run(cursor, "SELECT 1") == 1, f"{text[:100]}: the session has ended"
    return state.decode() if state else None


def leave_room(size: int) -> None:
    resource.prlimit(PID, resource.RLIMIT_AS, (status("VmSize") + size, resource.RLIM_INFINITY))


def large_values(cursor: Any) -> None:
    peak = status("VmHWM")
    run(cursor, "SET quorate.max_statement_memory = '4MB'")
    for value in VALUES:
        refused(cursor, f"SELECT {value} IS NULL")
    refused(cursor, "SELECT " + "ROW(" * 30 + "'\"'" + ")" * 30)
    refused(cursor, "SELECT " + ", ".join([f"repeat({PIECE}, 30 + g)"] * 100) + " FROM generate_series(0, 0) g")
    refused(cursor, f"PREPARE p AS SELECT length({VALUES[0]}); EXECUTE p")
    refused(cursor, "DO $$ DECLARE t text := 'x'; BEGIN LOOP t := t || t; END LOOP; END $$")
    assert run(cursor, f"DO $$ BEGIN PERFORM {VALUES[0]}; EXCEPTION WHEN out_of_memory THEN END $$") is None
    # A null parameter is checked against its domain when it is bound.
    assert run(cursor, "CREATE DOMAIN heavy AS int CHECK (repeat('x', coalesce(VALUE, 1000000000)) <> '')") is None
    assert with_parameter(cursor, "SELECT $1::heavy", b"1") is None
    assert with_parameter(cursor, "SELECT $1::heavy", None) == "53200"
    # What has gone does not count.
    assert run(cursor, "SELECT " + " + ".join([f"length(repeat({PIECE}, 30))"] * 3)) == 9_000_000
    assert status("VmHWM") - peak < 80 * MIB
    run(cursor, "RESET quorate.max_statement_memory")
    assert run(cursor, f"SELECT octet_length(repeat({PIECE}, 200))") == 20_000_000
    refused(cursor, f"SELECT length({VALUES[0]})")


def full_process(cursor: Any) -> None:
    other = connect()
    run(other, "CREATE TABLE t (a int PRIMARY KEY); CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT 7'")
    # ICU's work runs on a thread of its own. Without room to start that thread, the answer would be 53000.
    assert run(cursor, f"SELECT length(upper(repeat({PIECE}, 30) COLLATE \"und-x-icu\"))") == 3_000_000
    leave_room(60 * MIB)
    hungry = [
        f"SELECT length(repeat({PIECE}, 4000))",
        f"SELECT length(repeat({PIECE}, 1000) || 'x')",
        f"SELECT length(upper(repeat({PIECE}, 300) COLLATE \"und-x-icu\"))",
        # Many small blocks: in an operator, in a function, in the grammar, in the scanner, on stacks.
        "SELECT cardinality(array_agg(repeat(repeat('y', 100), 100) || g)) FROM generate_series(1, 12000) g",
        "SELECT length((SELECT jsonb_agg(repeat(repeat('y', 100), 100)) FROM generate_series(1, 12000))::text)",
        "SELECT 1 IN (1" + ",1" * 150_000 + ") OR 1 IN (1" + ",-a" * 150_000 + ")",
        "SELECT 1" + " ISNULL" * 2_000_000,
        "DO $$ BEGIN PERFORM 1" + ",1" * 1_000_000 + "; END $$",
    ]
    for n, text in enumerate(hungry):
        refused(cursor, text)
        assert run(other, f"INSERT INTO t VALUES ({n}) RETURNING f()") == 7, text[:100]
    assert run(other, "SELECT count(*) FROM t") == len(hungry)


def large_writes(cursor: Any) -> None:
    run(cursor, "CREATE TABLE w (a int PRIMARY KEY, v text); INSERT INTO w VALUES (0, 'kept')")
    leave_room(60 * MIB)
    huge = "x" * (100 * MIB)
    for text in [f"INSERT INTO w VALUES (1, '{huge}')",
                 f"INSERT INTO w SELECT g, repeat({NOISE}, 230) FROM generate_series(1, 20) g",
                 # Rows out of order wait to be sorted.
                 "INSERT INTO w SELECT -g, repeat(repeat('x', 100), 20) FROM generate_series(1, 50000) g"]:
        refused(cursor, text)
    assert with_parameter(cursor, "INSERT INTO w VALUES (1, $1)", huge.encode()) == "53200"
    for text in (huge, huge[:36 * MIB]):
        assert with_parameter(cursor, f"INSERT INTO w VALUES ($1, '{text}')", b"1") == "53200"
    # A message that is not read fails its block.
    assert run(cursor, "BEGIN; INSERT INTO w VALUES (1, 'undone')") is None
    assert run(cursor, f"INSERT INTO w VALUES (2, '{huge}')") == "53200"
    assert run(cursor, "SELECT 1") == "25P02"
    assert run(cursor, "COMMIT") is None
    assert run(cursor, "SELECT string_agg(v, ',') FROM w") == "kept"
    # These fit if the store keeps up. They are there whole or not at all.
    answer = run(cursor, f"INSERT INTO w SELECT g, repeat({NOISE}, 15) FROM generate_series(1, 150) g")
    assert (answer, run(cursor, "SELECT count(*) FROM w")) in [(None, 151), ("53200", 1)], answer


def recovers(cursor: Any) -> None:
    """What the node has kept of earlier work does not stay in the way."""
    def wait_for_room() -> None:
        deadline = time.monotonic() + 30
        while (answer := run(cursor, f"SELECT octet_length(repeat({PIECE}, 200))")) != 20_000_000:
            assert answer == "53200" and time.monotonic() < deadline, f"the idle node answers {answer}"
            time.sleep(0.5)

    run(cursor, "CREATE FUNCTION nap() RETURNS void LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(0.3); END'")
    run(cursor, "CREATE TABLE c (v text)")
    leave_room(100 * MIB)
    wait_for_room()
    # Each call has a stack.
    with ThreadPoolExecutor(8) as pool:
        assert set(pool.map(lambda c: run(c, "SELECT nap()"), [connect() for _ in range(8)])) == {"", "53200"}
    wait_for_room()
    # The memtable and the log's cache fill.
    for _ in range(120):
        assert run(cursor, f"INSERT INTO c VALUES (repeat({PIECE}, 5))") in (None, "53200")
    wait_for_room()


large_values(connect())
full_process(connect())
recovers(connect())
large_writes(connect())
assert "defect" not in cluster[1].log.read_text(), "a lack of memory counts as a defect"
