#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""A transaction that only reads keeps its snapshot while leases move and ranges split.
Rows change just after a reader's snapshot, and then their leases move.
"""

import time

from script import cluster
from sessions import Error, Session

ports = cluster.start_three()
db = Session(ports[0])
ROWS = 3000


def run(session, text):
    result = session(text)
    assert not isinstance(result, Error), (text, result)
    return result


def insist(text):
    """A move is refused while the range changes its replicas."""
    for _ in range(100):
        if not isinstance(db(text), Error):
            return
        time.sleep(0.1)
    run(db, text)


def lead(node, *ids):
    for n in ids:
        insist(f"SELECT quorate.transfer_lease(quorate.range_of('stock', {n}), {node})")


def change():
    run(db, f"UPDATE stock SET units = units + 1 WHERE id IN (1, {ROWS})")


def move():
    for node in 3, 2:
        lead(node, 1, ROWS)


run(db, "CREATE TABLE stock (id int PRIMARY KEY, units int)")
run(db, f"INSERT INTO stock SELECT g, 0 FROM generate_series(1, {ROWS}) g")
insist(f"ALTER TABLE stock SPLIT AT VALUES ({ROWS // 2})")
FIRST, LAST = (f"SELECT units FROM stock WHERE id = {n}" for n in (1, ROWS))

# The reader meets the second range only after the move. Its node never leads, led before, or leads afterwards.
for port, mode in zip(ports * 2, ["SERIALIZABLE", "SERIALIZABLE", "SERIALIZABLE", "REPEATABLE READ",
                                  "REPEATABLE READ READ ONLY", "SERIALIZABLE READ ONLY DEFERRABLE"]):
    lead(1, 1, ROWS)
    reader = Session(port)
    run(reader, f"BEGIN ISOLATION LEVEL {mode}")
    before = run(reader, FIRST)
    change()
    move()
    assert run(reader, LAST) == before, mode
    assert run(reader, FIRST) == before, mode
    run(reader, "COMMIT")

# These have not met the node of the second range, which also splits.
for number, mode in enumerate(["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"], 1):
    lead(1, 1)
    lead(3, ROWS)
    reader = Session(ports[0])
    run(reader, f"BEGIN ISOLATION LEVEL {mode}")
    run(reader, "DECLARE c CURSOR FOR SELECT units FROM stock ORDER BY id")
    before = run(reader, "FETCH 1 FROM c")
    change()
    insist(f"ALTER TABLE stock SPLIT AT VALUES ({ROWS // 2 + 100 * number})")
    lead(2, 1, ROWS)
    run(reader, f"MOVE {ROWS - 2} IN c")
    assert run(reader, "FETCH 1 FROM c") == before, mode
    run(reader, "COMMIT")

# A COPY that waits for its client, since the rows are more than the sockets hold.
lead(1, 1, ROWS)
reader = Session(ports[2])
reader.send("COPY (SELECT units, repeat('x', 10000) FROM stock) TO STDOUT")
time.sleep(0.2)
change()
move()
assert reader.result() == f"COPY {ROWS}"
