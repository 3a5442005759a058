#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""The state at a time has nothing that was committed after it."""

import time

from script import cluster
from sessions import Error, Session

PORT = cluster.start_three()[0]
db, other = Session(PORT), Session(PORT)
MAX_CLOCK_OFFSET = 0.5


def run(session, text):
    result = session(text)
    assert not isinstance(result, Error), (text, result)
    return result


def now():
    return run(db, "SELECT clock_timestamp()")[0][0]


def expect_row_until(moment, case):
    assert run(db, f"SELECT id FROM orders AS OF SYSTEM TIME '{moment}'") == [["1"]], case
    assert run(db, "SELECT id FROM orders") == [], case
    run(db, "INSERT INTO orders VALUES (1)")


run(db, "CREATE TABLE orders (id int PRIMARY KEY); CREATE TABLE rates (rate int)")
run(db, "INSERT INTO orders VALUES (1); INSERT INTO rates VALUES (1)")

for level, pause in ("READ COMMITTED", 0), ("REPEATABLE READ", 0), ("SERIALIZABLE", MAX_CLOCK_OFFSET):
    for before, after in ("SELECT * FROM orders", "DELETE FROM orders; COMMIT"), ("DELETE FROM orders", "COMMIT"):
        run(other, f"BEGIN ISOLATION LEVEL {level}; {before}")
        time.sleep(pause)
        moment = now()
        run(other, after)
        expect_row_until(moment, (level, before))

# A single statement that has waited for a lock.
holder = Session(PORT)
run(holder, "BEGIN; SELECT * FROM orders FOR UPDATE")
other.send("DELETE FROM orders")
assert other.waits(2 * MAX_CLOCK_OFFSET)
moment = now()
run(holder, "ROLLBACK")
assert other.result() == "DELETE 1"
expect_row_until(moment, "a single statement")

# This block could only commit before the UPDATE, which was long before its DELETE.
run(other, "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT * FROM rates")
run(db, "UPDATE rates SET rate = 2")
time.sleep(MAX_CLOCK_OFFSET)
assert other("DELETE FROM orders; COMMIT") == "40001"
