#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""A node that often reads a range which nobody writes reads its own replica, and never a stale row: not after a write
through another node, a move of the lease or a pause.

Each case has its own range.
"""

import os
import re
import signal
import time

from script import cluster
from sessions import Error, Session

ports = cluster.start_three("--cores", 3, "--spread", "shuffle")
writer, reader, READER_PID = Session(ports[0]), Session(ports[2]), cluster[3].pid
ROWS = WRITTEN, MOVED, PAUSED = 1, 11, 21


def run(session, text):
    result = session(text)
    assert not isinstance(result, Error), (text, result)
    return result


def price(row):
    return int(run(reader, f"SELECT price FROM items WHERE id = {row}")[0][0])


def steps(session, row):
    return str(run(session, f"EXPLAIN (ANALYZE, CONSENSUS) SELECT * FROM items WHERE id = {row}"))


def node_of(session):
    return int(re.findall(r"transaction \w+ on node (\d+)", steps(session, WRITTEN))[0])


def is_read_in_place(row):
    return "follower on node" in steps(reader, row)


def read_until_promised(rows):
    deadline = time.monotonic() + 60
    while not all(is_read_in_place(row) for row in rows):
        assert time.monotonic() < deadline, "the node does not read its own replica"
        assert all(price(row) == 1 for row in rows for _ in range(20))


def move_lease(row, node):
    run(writer, f"SELECT quorate.transfer_lease({range_of[row]}, {node})")


def raise_price(row):
    run(writer, f"UPDATE items SET price = price + 1 WHERE id = {row}")


run(writer, "CREATE TABLE items (id int PRIMARY KEY, price int)")
run(writer, "CREATE TABLE orders (id int PRIMARY KEY, price int)")
run(writer, "INSERT INTO items SELECT g, 1 FROM generate_series(1, 30) g")
run(writer, "ALTER TABLE items SPLIT AT VALUES (0), (10), (20), (30)")
range_of = {}
for row in ROWS:
    range_of[row] = int(re.findall(r": range (\d+)", steps(writer, row))[0])
    move_lease(row, node_of(writer))
read_until_promised(ROWS)

# A transaction that has relied on a promise comes before the write that ends it, so it can't commit after it.
run(reader, "BEGIN")
assert price(WRITTEN) == 1
run(writer, "BEGIN; SELECT count(*) FROM orders")
raise_price(WRITTEN)
run(writer, "COMMIT")
run(reader, "INSERT INTO orders VALUES (1, 1)")
assert reader("COMMIT") == "40001"
assert price(WRITTEN) == 2 and not is_read_in_place(WRITTEN)

read_until_promised([MOVED, PAUSED])
move_lease(MOVED, ({1, 2, 3} - {node_of(writer), node_of(reader)}).pop())
raise_price(MOVED)
assert price(MOVED) == 2

read_until_promised([PAUSED])
os.kill(READER_PID, signal.SIGSTOP)
try:
    raise_price(PAUSED)
    reader.send(f"SELECT price FROM items WHERE id = {PAUSED}")
finally:
    os.kill(READER_PID, signal.SIGCONT)
assert reader.result() == [["2"]]
