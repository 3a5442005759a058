#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""many_large_rows.py [ROUNDS]: writers and readers of large rows, who together need far more than the nodes may have
(ulimit -v). Each gets its rows or an error, and no node ends. Node 1 has more than the others.
"""

import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import psycopg2

from script import cluster, has_sanitizer, skip

if has_sanitizer():
    skip("a sanitizer has its own allocator")
for gigabytes in 3, 2, 2:
    cluster.add("--cores", 2).command[:0] = ["prlimit", f"--as={gigabytes << 30}:"]
ROUNDS, PORTS = int(sys.argv[1]) if sys.argv[1:] else 1, cluster.start_three()
TABLES = 4
# Writers, the rows of each, and a row's size in kB.
BURSTS = [(12, 1, 15_000), (3, 1, 38_000), (30, 4, 500)]
READERS, READ_BYTES = 72, 15_000_000
READS = ["SELECT octet_length(v) FROM big WHERE id = {}", "SELECT max(octet_length(v)) FROM big WHERE id <= {}",
         "SELECT max(octet_length(v)) FROM big WHERE id IN ({}, 2, 3, 4, 5)", "SELECT v FROM big WHERE id = {}"]
REFUSED, UNKNOWN = ("53200", "40001", "57P03"), "40003"


def run(port, text):
    """The rows, or the SQLSTATE. A node that has ended raises."""
    with closing(psycopg2.connect(host="127.0.0.1", port=port, user="postgres")) as connection:
        connection.autocommit = True
        cursor = connection.cursor()
        try:
            cursor.execute(text)
        except psycopg2.Error as error:
            if error.pgcode is None:
                raise
            return error.pgcode
        return cursor.fetchall() if cursor.description else []


def insist(port, text):
    deadline = time.monotonic() + 90
    while isinstance(answer := run(port, text), str):
        assert answer in REFUSED and time.monotonic() < deadline, f"{text}: {answer}"
        time.sleep(0.5)
    return answer


def write(writer, rows, size):
    """Every other writer commits across two ranges."""
    tables = range(writer, writer + 1 + writer % 2)
    return run(PORTS[writer % len(PORTS)], ";".join(
        f"INSERT INTO t{t % TABLES} SELECT {writer}, ROW(repeat(repeat('x', 1000), {size // len(tables)}))::boxed "
        f"FROM generate_series(1, {rows})" for t in tables))


def burst(writers, rows, size):
    with ThreadPoolExecutor(writers) as pool:
        answers = list(pool.map(lambda writer: write(writer, rows, size), range(writers)))
    print(f"{writers} writers of {rows} x {size} kB:", dict(Counter(a or "written" for a in answers)), flush=True)
    stored = Counter(w for t in range(TABLES) for w, in insist(PORTS[0], f"SELECT writer FROM t{t}"))
    for writer, answer in enumerate(answers):
        whole = rows * (1 + writer % 2)
        allowed = [whole] if answer == [] else [0] if answer in REFUSED else [0, whole] if answer == UNKNOWN else []
        assert stored[writer] in allowed, f"writer {writer} was told {answer} and has {stored[writer]} rows"
    insist(PORTS[0], "TRUNCATE " + ", ".join(f"t{t}" for t in range(TABLES)))
    return answers.count([])


def read(reader):
    answer = run(PORTS[reader % len(PORTS)], READS[reader // len(PORTS) % len(READS)].format(reader % 2))
    assert answer in REFUSED or answer[0][0] in (READ_BYTES, "x" * READ_BYTES), str(answer)[:100]
    return answer if answer in REFUSED else "read"


def send_literal(_):
    """Long texts are parsed on threads that start on demand. One that can't be read ends its session."""
    try:
        return run(PORTS[1], f"SELECT length('{'x' * 3_000_000}') FROM pg_sleep(0.3)")
    except psycopg2.OperationalError:
        return "closed"


with ThreadPoolExecutor(100) as senders:
    print("100 long texts:", dict(Counter(map(str, senders.map(send_literal, range(100))))), flush=True)
insist(PORTS[0], "CREATE TABLE big (id int PRIMARY KEY, v text)")
for row in range(6):
    insist(PORTS[0], f"INSERT INTO big VALUES ({row}, repeat(repeat('x', 1000), {READ_BYTES // 1000}))")
for _ in range(ROUNDS):
    with ThreadPoolExecutor(READERS) as readers:
        print(f"{READERS} readers:", dict(Counter(readers.map(read, range(READERS)))), flush=True)
insist(PORTS[0], "CREATE TYPE boxed AS (t text)")  # such a value stays in its row, uncompressed
for table in range(TABLES):
    insist(PORTS[0], f"CREATE TABLE t{table} (writer int, v boxed)")
assert sum(burst(*shape) for shape in BURSTS * ROUNDS) > 0, "nobody could write"
# The memory comes back, on each node.
for port in PORTS:
    insist(port, "INSERT INTO t0 VALUES (0, ROW(repeat(repeat('x', 1000), 4000)))")
assert all(node.is_running() for node in cluster.nodes)
