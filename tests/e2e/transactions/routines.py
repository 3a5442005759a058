#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Routines and triggers under concurrent sessions at three nodes."""

from script import cluster
from sessions import Error, Session

a, b, c = sessions = [Session(port) for port in cluster.start_three()]


def check(got, wanted):
    assert got == wanted, f"{got}, expected {wanted}"


def run(session, sql):
    result = session(sql)
    assert not isinstance(result, Error), f"{sql}: {result}"


run(a, """
CREATE TABLE total (id int PRIMARY KEY, n int); INSERT INTO total VALUES (1, 0);
CREATE TABLE event (id serial PRIMARY KEY, n int);
CREATE FUNCTION tally() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  PERFORM FROM total;
  UPDATE total SET n = n + 1 RETURNING n INTO NEW.n;
  RETURN NEW;
EXCEPTION WHEN OTHERS THEN RETURN NEW;
END $$;
CREATE TRIGGER tally BEFORE INSERT ON event FOR EACH ROW EXECUTE FUNCTION tally();
CREATE FUNCTION fresh() RETURNS int LANGUAGE sql AS 'SELECT n FROM total';
CREATE FUNCTION stale() RETURNS int LANGUAGE sql STABLE AS 'SELECT n FROM total'""")

# A conflict inside a trigger is retried with its statement, and no handler hides it.
for level in "serializable", "repeatable read", "read committed":
    for s in sessions:
        run(s, f"SET default_transaction_isolation = '{level}'")
    for _ in range(10):
        for s in sessions:
            s.send("INSERT INTO event (n) VALUES (NULL), (NULL)")
        for s in sessions:
            check(s.result(), "INSERT 0 2")
check(c("SELECT count(DISTINCT n), count(*), fresh() FROM event"), [["180", "180", "180"]])

# At READ COMMITTED a volatile function takes new snapshots, and its caller keeps its own.
run(a, "SELECT pg_advisory_lock(1)")
b.send("SELECT stale(), pg_advisory_xact_lock(1), fresh(), stale()")
assert b.waits()
run(a, "UPDATE total SET n = 0")
run(a, "SELECT pg_advisory_unlock(1)")
check(b.result(), [["180", "", "0", "180"]])

# A trigger waits for a table that a schema change holds.
run(a, "BEGIN; ALTER TABLE total ADD note text")
b.send("INSERT INTO event (n) VALUES (NULL) RETURNING n")
assert b.waits()
run(a, "COMMIT")
check(b.result(), [["1"]])

# A routine that waits for a lock does not hold up the holder's schema changes.
run(a, "SELECT pg_advisory_lock(1)")
b.send("DO 'BEGIN PERFORM pg_advisory_xact_lock(1); UPDATE total SET n = 5; END'")
assert b.waits()
run(a, "ALTER TABLE total DROP note")
run(a, "SELECT pg_advisory_unlock(1)")
check(b.result(), "DO")

# All nodes use a new body at once.
run(a, "CREATE OR REPLACE FUNCTION fresh() RETURNS int LANGUAGE sql RETURN -1")
for s in sessions:
    check(s("SELECT fresh()"), [["-1"]])
