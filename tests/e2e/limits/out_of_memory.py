"""out_of_memory.py PORT PID: see out_of_memory.sh."""
import resource
import sys
from pathlib import Path
from typing import Any

import psycopg2

PORT, PID = sys.argv[1], int(sys.argv[2])
MIB = 1 << 20
PIECE = "repeat(repeat('x', 1000), 100)"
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
    # What has gone does not count.
    assert run(cursor, "SELECT " + " + ".join([f"length(repeat({PIECE}, 30))"] * 3)) == 9_000_000
    assert status("VmHWM") - peak < 80 * MIB
    run(cursor, "RESET quorate.max_statement_memory")
    assert run(cursor, f"SELECT octet_length(repeat({PIECE}, 200))") == 20_000_000
    refused(cursor, f"SELECT length({VALUES[0]})")


def full_process(cursor: Any) -> None:
    other = connect()
    run(other, "CREATE TABLE t (a int PRIMARY KEY); CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT 7'")
    resource.prlimit(PID, resource.RLIMIT_AS, (status("VmSize") + 60 * MIB, resource.RLIM_INFINITY))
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
    # A message that does not fit ends its session.
    assert run(connect(), f"SELECT '{'x' * (200 * MIB)}'") != 1
    assert run(other, "SELECT count(*) FROM t") == len(hungry)


large_values(connect())
full_process(connect())
