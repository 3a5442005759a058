"""Ordinary migrations with which release 0.2 damages its data: damage.py PORT,PORT,PORT PID_OF_NODE_3

Each way has a schema of its own. Every statement is acknowledged, and the script checks that the damage is done.
"""

import os
import signal
import sys
import time
from typing import Any

from sessions import Error, Session

PORTS = sys.argv[1].split(",")


def run(session: Session, *texts: str) -> Any:
    result = None
    for text in texts:
        result = session(text, 60)
        assert not isinstance(result, Error), (text, result)
    return result


def finish(session: Session) -> None:
    result = session.result(60)
    assert not isinstance(result, Error), result


def sessions_in(schema: str) -> list[Session]:
    """One on each node."""
    made = [Session(port) for port in PORTS]
    run(made[0], f"CREATE SCHEMA {schema}")
    for session in made:
        run(session, f"SET search_path = {schema}")
    return made


def settle() -> None:
    """Until all nodes know the last schema change."""
    time.sleep(0.5)


def shared_storage() -> None:
    """In a connection's second block with DDL, a rewritten table takes the storage of a new one."""
    a = sessions_in("shared")[0]
    run(a, "BEGIN", "CREATE TABLE old (a int PRIMARY KEY, b int)", "INSERT INTO old VALUES (1, 10)", "COMMIT")
    run(a, "BEGIN", "CREATE TABLE fresh (k int PRIMARY KEY, v int)", "ALTER TABLE old ALTER b TYPE bigint", "COMMIT")
    assert run(a, "SELECT * FROM fresh") == [["1", "10"]]

    a = sessions_in("mixed")[0]
    run(a, "BEGIN", "CREATE TABLE runs (id int PRIMARY KEY, name text, n int)", "CREATE INDEX ON runs (n)",
        "INSERT INTO runs VALUES (1, 'first', 1), (2, 'second', 2)", "COMMIT")
    run(a, "BEGIN", "CREATE TABLE tags (id int PRIMARY KEY, doc jsonb, n int)", "ALTER TABLE runs ALTER n TYPE bigint",
        "COMMIT")
    run(a, "DELETE FROM tags WHERE id = 2", "INSERT INTO tags VALUES (3, '{}', 3)")


def storage_as_garbage(schema: str) -> Session:
    """After a second rewrite in that block, the new table's storage is garbage."""
    a = sessions_in(schema)[0]
    run(a, "BEGIN", "CREATE TABLE old (a int CONSTRAINT pk PRIMARY KEY, b int NOT NULL)", "COMMIT")
    run(a, "BEGIN", "CREATE TABLE version (v int PRIMARY KEY)", "ALTER TABLE old DROP CONSTRAINT pk",
        "ALTER TABLE old ADD PRIMARY KEY (a, b)", "INSERT INTO version VALUES (1)", "COMMIT")
    run(a, "CREATE TABLE applied (id int PRIMARY KEY, v int REFERENCES version)", "INSERT INTO applied VALUES (1, 1)")
    return a


def early_snapshot() -> None:
    """A block at READ COMMITTED scans a table as it was before the writers that it has waited for."""
    a, b, _ = sessions_in("early")

    def beside(tables: str, write: str, change: str) -> None:
        run(a, tables)
        settle()
        run(b, "BEGIN ISOLATION LEVEL READ COMMITTED", "SELECT 1")
        run(a, "BEGIN ISOLATION LEVEL READ COMMITTED")
        a.send(change)
        assert a.waits(1)
        run(b, write, "COMMIT")
        finish(a)
        run(a, "COMMIT")

    beside("CREATE TABLE payment (id int PRIMARY KEY, cents int)", "INSERT INTO payment VALUES (2, 200)",
           "ALTER TABLE payment ALTER cents TYPE bigint")
    assert run(a, "TABLE payment") == []
    beside("CREATE TABLE invoice (id int PRIMARY KEY, cents int);"
           "CREATE TABLE item (id int PRIMARY KEY, invoice int REFERENCES invoice)",
           "INSERT INTO invoice VALUES (2, 200); INSERT INTO item VALUES (1, 2)",
           "ALTER TABLE invoice ALTER cents TYPE bigint")
    beside("CREATE TABLE visit (id int PRIMARY KEY, page text, ms int);"
           "INSERT INTO visit VALUES (1, 'home', 1), (2, 'shop', 2), (3, 'cart', 3), (4, 'exit', 4)",
           "INSERT INTO visit VALUES (5, 'help', 5); DELETE FROM visit WHERE id = 1;"
           "UPDATE visit SET page = 'sale' WHERE id = 2; UPDATE visit SET ms = 30 WHERE id = 3",
           "CREATE INDEX ON visit (page) INCLUDE (ms)")
    beside("CREATE TABLE post (id int PRIMARY KEY, tags text[]); INSERT INTO post VALUES (1, '{a}')",
           "UPDATE post SET tags = '{b,c}'", "CREATE INDEX ON post USING gin (tags)")
    beside("CREATE TABLE account (id int PRIMARY KEY, mail text, age int);"
           "INSERT INTO account VALUES (1, 'ann', 30)",
           "INSERT INTO account VALUES (2, 'ann', -1), (3, NULL, 1)",
           "ALTER TABLE account ADD UNIQUE (mail), ALTER mail SET NOT NULL, ADD CHECK (age > 0)")
    beside("CREATE TABLE log (day int) PARTITION BY RANGE (day); CREATE TABLE log_1 (day int PRIMARY KEY)",
           "INSERT INTO log_1 VALUES (99)", "ALTER TABLE log ATTACH PARTITION log_1 FOR VALUES FROM (0) TO (10)")


def swapped_table() -> None:
    """Neither LOCK TABLE nor DROP TABLE keeps writers out. The row is gone without a trace."""
    a, b, _ = sessions_in("swapped")
    run(a, "CREATE TABLE note (id int PRIMARY KEY)", "INSERT INTO note VALUES (1)")
    settle()
    run(a, "BEGIN", "LOCK TABLE note", "CREATE TABLE note_next (id bigint PRIMARY KEY)",
        "INSERT INTO note_next SELECT * FROM note", "DROP TABLE note", "ALTER TABLE note_next RENAME TO note")
    run(b, "INSERT INTO note VALUES (2)")
    run(a, "COMMIT")
    assert run(a, "TABLE note") == [["1"]]


TWO_TABLES = ("CREATE TABLE entry (id int PRIMARY KEY, cents int);"
              "CREATE TABLE line (id int PRIMARY KEY, entry int REFERENCES entry)")
TWO_ROWS = "INSERT INTO entry VALUES (2, 2); INSERT INTO line VALUES (1, 2)"
REWRITE = "ALTER TABLE entry ALTER cents TYPE bigint"


def error_in_savepoint() -> None:
    """An error of class 42 gives back the catalog under which the transaction has written."""
    a, b, _ = sessions_in("savepoint")
    run(a, TWO_TABLES)
    settle()
    run(b, "BEGIN", TWO_ROWS, "SAVEPOINT s")
    a.send(REWRITE)
    assert a.waits(1) and b("SELECT * FROM nosuch") == "42P01"
    run(b, "ROLLBACK TO s")
    a.ready(1.5)
    run(b, "COMMIT")
    finish(a)
    assert run(a, "TABLE entry") == []


def paused_node() -> None:
    """A node renews its lease on a version of the catalog after the lease has expired."""
    a, _, c = sessions_in("paused")
    run(a, TWO_TABLES, "SELECT quorate.transfer_lease(range_id, (SELECT node_id FROM quorate.nodes"
        f" WHERE sql_address LIKE '%:{PORTS[0]}')) FROM quorate.ranges")
    settle()
    run(c, "BEGIN", TWO_ROWS)
    os.kill(int(sys.argv[2]), signal.SIGSTOP)
    try:
        run(a, REWRITE)
    finally:
        os.kill(int(sys.argv[2]), signal.SIGCONT)
    time.sleep(3)
    run(c, "COMMIT")
    assert run(a, "TABLE entry") == []


def cascade() -> None:
    """The action of a foreign key changes a table while a block indexes it."""
    a, b, _ = sessions_in("cascade")
    run(a, "CREATE TABLE head (id int PRIMARY KEY)",
        "CREATE TABLE line (id int PRIMARY KEY, head int REFERENCES head ON UPDATE CASCADE)",
        "INSERT INTO head VALUES (1)", "INSERT INTO line VALUES (1, 1)")
    settle()
    run(a, "BEGIN ISOLATION LEVEL READ COMMITTED", "CREATE INDEX ON line (head)")
    run(b, "UPDATE head SET id = 7")
    run(a, "COMMIT")


cleared = storage_as_garbage("cleared")
for way in (shared_storage, early_snapshot, swapped_table, error_in_savepoint, paused_node, cascade):
    way()
while run(cleared, "TABLE version") != []:
    time.sleep(1)
storage_as_garbage("doomed")
