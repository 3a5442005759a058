#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Memory that no operator counts is charged all the same: the planner's copies, batches of wide rows, write buffers,
prepared statements and descriptors. The node spills, lets statements wait, and refuses the largest user.

    memory_budget.py [CASE...]

Sessions spill above 16 MB, and may have 144 MB.
"""

import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg2

from script import cluster, has_sanitizer, skip

if has_sanitizer():
    skip("a sanitizer has its own allocator")
NODE = cluster.start_single("--sql-memory", "16MB", "--store-memory", "64MB")
PORT, PID = NODE.port, NODE.pid
LARGE = "repeat(repeat('x', 1000), {})"


def connect():
    connection = psycopg2.connect(host="127.0.0.1", port=PORT, user="postgres")
    connection.autocommit = True
    return connection.cursor()


def run(cursor, text):
    """The first value, or the SQLSTATE."""
    try:
        cursor.execute(text)
        return cursor.fetchone()[0] if cursor.description else None
    except psycopg2.Error as error:
        return error.pgcode or str(error)


def expect(cursor, text, wanted=None):
    answer = run(cursor, text)
    assert answer == wanted, f"{text[:100]}: {str(answer)[:200]}"


def resident_mb():
    return int(re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{PID}/status").read_text())[1]) >> 10


def await_checkpoint():
    """Its buffers would count as the growth of the next statement."""
    [thread] = (task for task in Path(f"/proc/{PID}/task").iterdir() if (task / "comm").read_text() == "checkpoint\n")
    asleep_since = time.monotonic()
    while time.monotonic() < asleep_since + 1:
        if (thread / "stat").read_text().split()[2] != "S":
            asleep_since = time.monotonic()
        time.sleep(0.01)


def growth_mb(work):
    before = peak = resident_mb()
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(work)
        while not running.done():
            peak = max(peak, resident_mb())
            time.sleep(0.005)
        running.result()
    return peak - before


def planner_copies():
    db = connect()
    expect(db, "CREATE TABLE one (a int)")
    expect(db, f"CREATE FUNCTION big(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT coalesce({'$1,' * 5000}0)'")
    expect(db, "SET quorate.max_statement_memory = '1MB'")
    assert growth_mb(lambda: expect(db, f"SELECT big({'a+' * 29}a) FROM one", "53200")) < 60
    expect(db, "SELECT 1", 1)


def wide_lookups():
    db = connect()
    expect(db, "CREATE TABLE document (id int PRIMARY KEY, code int UNIQUE, body text)")
    expect(db, f"INSERT INTO document SELECT g, -g, {LARGE.format(500)} FROM generate_series(1, 80) g")
    await_checkpoint()
    # All rows together would be refused.
    expect(db, "SET quorate.max_statement_memory = '8MB'")
    keys = "ARRAY(SELECT {}g FROM generate_series(1, 90) g)"
    for rows in ["generate_series(1, 90) g JOIN document ON id = g",
                 "generate_series(1, 90) g JOIN document ON code = -g",
                 f"document WHERE id = ANY ({keys.format('')})", f"document WHERE code = ANY ({keys.format('-')})"]:
        query = f"SELECT sum(octet_length(body) + id) FROM {rows}"
        grown = growth_mb(lambda: expect(db, query, 80 * 500_000 + 80 * 81 // 2))
        assert grown < 40, f"{rows}: {grown} MB"
    expect(db, "SELECT count(*) - count(body) FROM generate_series(1, 90) g LEFT JOIN document ON id = g", 10)


def open_transactions():
    """Their writes exceed what all sessions may have, and none fails."""
    sessions = [connect() for _ in range(40)]
    expect(sessions[0], "CREATE TABLE imported (id int PRIMARY KEY, pad text)")

    def write(n):
        rows = f"SELECT {n} * 100 + g, {LARGE.format(50)} FROM generate_series(1, 80) g"
        expect(sessions[n], f"BEGIN; INSERT INTO imported {rows}")

    with ThreadPoolExecutor(len(sessions)) as pool:
        list(pool.map(write, range(len(sessions))))
    for n, db in enumerate(sessions):
        expect(db, f"SELECT count(*) FROM imported WHERE id BETWEEN {n * 100} AND {n * 100 + 99}", 80)
        expect(db, "COMMIT" if n < 3 else "ROLLBACK")
    expect(sessions[0], "SELECT count(*) FROM imported", 240)


def hold(db, cursors):
    """A cursor keeps the constants of its plans, here about 20 MB, and cannot spill them."""
    for n in range(cursors):
        expect(db, f"DECLARE c{n} CURSOR FOR SELECT {LARGE.format(10_000)} || g FROM generate_series(1, 2) g")


def largest_idle_transaction():
    expect(connect(), "CREATE TABLE marks (id int PRIMARY KEY)")
    for statement in ("COMMIT", "SELECT 1"):
        largest, others = connect(), [connect() for _ in range(2)]
        expect(largest, "BEGIN; INSERT INTO marks VALUES (1)")
        hold(largest, 4)
        for db in others:
            expect(db, "BEGIN")
            hold(db, 2)
        state = "SELECT count(*) FROM pg_stat_activity WHERE state = 'idle in transaction (aborted)'"
        deadline = time.monotonic() + 30
        while run(connect(), state) != 1:
            assert time.monotonic() < deadline, "no transaction is refused"
        expect(largest, statement, "53200")
        expect(largest, "ROLLBACK")
        expect(largest, "SELECT count(*) FROM marks", 0)
        for db in others:
            expect(db, "SELECT 1", 1)
            expect(db, "COMMIT")


def prepared_statements():
    """They outlast every transaction, so their session is refused more of them. Others go on."""
    db, other = connect(), connect()
    for n in range(200):
        if answer := run(db, f"PREPARE p{n} AS SELECT '{'x' * 1_000_000}'"):
            break
    assert answer == "53200" and n > 20, (n, answer)
    expect(other, "CREATE TABLE beside (id int PRIMARY KEY); INSERT INTO beside VALUES (1) RETURNING id", 1)
    expect(db, "DEALLOCATE ALL")
    expect(db, f"SELECT octet_length({LARGE.format(30_000)})", 30_000_000)


CASES = [planner_copies, wide_lookups, open_transactions, largest_idle_transaction, prepared_statements]
for case in CASES:
    if case.__name__ in sys.argv[1:] or not sys.argv[1:]:
        case()
