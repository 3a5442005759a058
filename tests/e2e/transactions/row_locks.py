#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Who waits for whom: locks of keys alone, unique keys, foreign keys, cursors, and long statements beside writers.

    row_locks.py [--postgres] [WORD]     WORD chooses cases by name

Every answer is also PostgreSQL 15's, but for those of ONLY_HERE.
"""

import socket
import struct
import sys
import time
import traceback

from script import three_ports
from sessions import Error, Session

PORTS = three_ports()
CHOSEN = sys.argv[1] if len(sys.argv) > 1 else ""
RC, RR, SERIALIZABLE = LEVELS = ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")
TABLES = """
CREATE TABLE tag (id int PRIMARY KEY, name text UNIQUE, n int);
CREATE TABLE post (id int PRIMARY KEY, tag int REFERENCES tag, name text REFERENCES tag (name));
CREATE TABLE job (id int PRIMARY KEY, n int);
CREATE TABLE day (id int PRIMARY KEY, n int) PARTITION BY RANGE (id);
CREATE TABLE day1 PARTITION OF day FOR VALUES FROM (0) TO (10);
CREATE TABLE day2 (n int, id int NOT NULL);
ALTER TABLE day ATTACH PARTITION day2 FOR VALUES FROM (10) TO (20);
CREATE TABLE visit (day int REFERENCES day);
CREATE TABLE shift (id int) PARTITION BY LIST (id);
CREATE TABLE shift1 PARTITION OF shift (UNIQUE (id)) FOR VALUES IN (1);
CREATE TABLE shift2 PARTITION OF shift FOR VALUES IN (2);
CREATE TABLE duty (shift int REFERENCES shift1 (id));
INSERT INTO shift VALUES (1);
CREATE FUNCTION loud(n int) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE 'at %', n; RETURN true; END $$"""
ROWS = """
DELETE FROM post; DELETE FROM tag; DELETE FROM job; DELETE FROM visit; DELETE FROM day;
INSERT INTO tag VALUES (1, 'a', 0), (2, 'b', 0), (3, 'c', 0); INSERT INTO day VALUES (1, 0), (11, 0);
INSERT INTO job SELECT generate_series(1, 6), 0"""


def same(got, wanted):
    assert got == wanted, f"expected {wanted!r}, got {got!r}"


def run(session, text):
    answer = session(text, 120)
    assert not isinstance(answer, Error), f"{text}: {answer!r}"
    return answer


def ids(session, text):
    return "".join(row[0] for row in run(session, text))


def until(holds):
    end = time.time() + 20
    while not holds():
        assert time.time() < end, "no end"
        time.sleep(0.005)


def free_jobs_are(wanted):
    """Locks go a moment after the answer to COMMIT, so it asks again. ROLLBACK TO waits for that."""
    run(observer, "BEGIN; SAVEPOINT s")
    try:
        until(lambda: ids(observer, "ROLLBACK TO s; SELECT id FROM job ORDER BY id FOR UPDATE SKIP LOCKED") == wanted)
    finally:
        run(observer, "ROLLBACK TO s; COMMIT")


def waits(waiter, text):
    waiter.send(text)
    until(lambda: waiter.ready(0) or observer(f"SELECT pg_blocking_pids({waiter.pid}) <> '{{}}'") == [["t"]])
    assert not waiter.ready(0), f"{text} did not wait: {waiter.result()!r}"


def take_snapshot(session):
    """Rows of every node are certain after it."""
    run(session, "BEGIN; SELECT FROM tag WHERE id = 0; SELECT FROM day WHERE id IN (0, 10)")
    time.sleep(0.6)


class Wire:
    """A session that sees notices, and fetches from a portal."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), 20)
        self.file = self.socket.makefile("rb")
        self.send(b"", struct.pack("!i", 196608) + b"user\0postgres\0options\0-c search_path=row_locks\0\0")
        self.until(b"Z")

    def send(self, kind, body=b""):
        self.socket.sendall(kind + struct.pack("!i", len(body) + 4) + body)

    def until(self, kinds):
        """The first columns of the rows on the way."""
        rows = b""
        while True:
            kind, size = struct.unpack("!ci", self.file.read(5))
            body = self.file.read(size - 4)
            assert kind != b"E", body
            rows += body[6:6 + struct.unpack("!i", body[2:6])[0]] if kind == b"D" else b""
            if kind in kinds:
                return rows.decode()

    def query(self, text, answer=b"Z"):
        self.send(b"Q", text.encode() + b"\0")
        return self.until(answer)

    def fetch(self, count):
        self.send(b"E", b"p\0" + struct.pack("!i", count))
        self.send(b"S")
        return self.until(b"Z")

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.file.close()
        self.socket.close()


def key_share_ignores_other_columns(a, b, c):
    for query in "tag WHERE id = 1", "tag WHERE name < 'b'", "day WHERE id > 10":
        run(observer, ROWS)
        take_snapshot(a)
        run(b, "UPDATE tag SET n = 5; UPDATE day SET n = 5")
        same(a(f"SELECT n FROM {query} FOR KEY SHARE"), [["5" if a.level == RC else "0"]])
        waits(b, f"DELETE FROM {query}")
        run(a, "COMMIT")
        same(b.result(), "DELETE 1")


def key_share_sees_changed_keys(a, b, c):
    for change in ("UPDATE tag SET name = 'z' WHERE id = 1", "UPDATE tag SET id = 9 WHERE id = 1",
                   "DELETE FROM tag WHERE id = 1; INSERT INTO tag VALUES (1, 'a', 0)"):
        run(observer, ROWS)
        take_snapshot(a)
        run(b, change)
        same(a("SELECT FROM tag WHERE id = 1 FOR KEY SHARE"), "could not serialize access due to concurrent update")
        run(a, "ROLLBACK")


def parent_may_change(a, b, c):
    take_snapshot(a)
    run(b, "UPDATE tag SET n = 5; UPDATE day SET n = 5")
    run(a, "INSERT INTO post VALUES (1, 1, 'b'); INSERT INTO visit VALUES (11)")
    run(b, "UPDATE tag SET n = 6; UPDATE day SET n = 6")
    run(c, "TABLE post; TABLE visit")  # so that the commit comes after these updates
    for row in 1, 2:
        same(b(f"SELECT FROM tag WHERE id = {row} FOR UPDATE NOWAIT"), "55P03")
    same(a("COMMIT"), "COMMIT")


def later_rows_are_not_locked(a, b, c):
    take_snapshot(a)
    run(b, "INSERT INTO tag VALUES (4, 'd', 0)")
    same(a("UPDATE tag SET n = 1 WHERE id = 4"), "UPDATE 0")
    same(a("INSERT INTO post VALUES (1, 4)"), "23503")


def later_partitioned_parent_counts(a, b, c):
    take_snapshot(a)
    run(b, "INSERT INTO day VALUES (12, 0)")
    same(a("INSERT INTO visit VALUES (12); COMMIT"), "COMMIT")


def snapshot_stays(a, b, c):
    """No row of the session's own node is uncertain."""
    if is_quorate:
        node = run(a, f"SELECT node_id FROM quorate.nodes WHERE sql_address LIKE '%:{a.port}'")[0][0]
        until(lambda: not isinstance(a(f"SELECT quorate.transfer_lease(quorate.range_of('job', 1), {node})"), Error))
        run(a, "TABLE job")
    for _ in range(5):
        with Wire(a.port) as near:
            near.query("BEGIN; INSERT INTO job SELECT max(id) + 1 FROM job")
            before = run(a, "BEGIN; SELECT id FROM job ORDER BY id")
            near.query("COMMIT")
        same(a("SELECT id FROM job ORDER BY id"), before)
        run(a, "COMMIT")


def missing_rows_are_not_locked(a, b, c):
    run(a, "BEGIN; DELETE FROM tag WHERE id = 9; DELETE FROM tag WHERE id = 1")
    run(b, "BEGIN; INSERT INTO tag VALUES (9, 'z', 0)")
    same(c("UPDATE tag SET n = 1 WHERE id = 9"), "UPDATE 0")
    same(c("INSERT INTO post VALUES (1, 9)"), "23503")
    waits(b, "UPDATE tag SET n = 1 WHERE id = 1")
    run(a, "COMMIT")
    same(b.result(), "UPDATE 0")
    run(c, "INSERT INTO tag VALUES (1, 'a', 0)")
    same(b("COMMIT"), "COMMIT")


def compatible_locks_pass_the_queue(a, b, c):
    for held, queued, passing in (("UPDATE tag SET n = 1", "NO KEY UPDATE", "INSERT INTO post VALUES (1, 1)"),
                                  ("SELECT FROM tag FOR SHARE", "UPDATE", "SELECT FROM tag FOR SHARE"),
                                  ("SELECT FROM tag FOR KEY SHARE", "UPDATE", "UPDATE tag SET n = 2")):
        run(a, f"BEGIN; {held}")
        waits(b, f"SELECT id FROM tag WHERE id = 1 FOR {queued}")
        run(c, passing)
        run(a, "COMMIT")
        same(b.result(), [["1"]])


def upsert_lets_children_in(a, b, c):
    for row, key in ("1, 'x'", "id"), ("9, 'a'", "name"):
        run(observer, ROWS)
        run(a, f"BEGIN; INSERT INTO tag VALUES ({row}) ON CONFLICT ({key}) DO UPDATE SET n = 1")
        run(b, "INSERT INTO post VALUES (1, 1, 'a')")
        run(a, f"INSERT INTO tag VALUES ({row}) ON CONFLICT ({key}) DO UPDATE SET {key} = excluded.{key}")
        waits(b, "SELECT id FROM tag WHERE id = 1 FOR KEY SHARE")
        run(a, "COMMIT")
        same(b.result(), [["1"]])


def taken_keys_wait_for_their_rows(a, b, c):
    upsert = "INSERT INTO tag VALUES (9, 'a', 7) ON CONFLICT ({}) DO UPDATE SET n = 8 RETURNING id, n"
    for change in "DELETE FROM tag WHERE id = 1", "UPDATE tag SET name = 'z' WHERE id = 1":
        for statement, committed, undone in (
                ("INSERT INTO tag VALUES (9, 'a')", "INSERT 0 1", "23505"),
                ("UPDATE tag SET name = 'a' WHERE id = 2", "UPDATE 1", "23505"),
                (upsert.format("name"), [["9", "7"]], [["1", "8"]]), (upsert.format("id"), [["9", "7"]], "23505")):
            for end, answer in ("COMMIT", committed), ("ROLLBACK", undone):
                run(observer, ROWS)
                run(a, f"BEGIN; {change}")
                run(b, "BEGIN; SELECT")
                waits(b, statement)
                same(a(end), end)
                same((statement, end, b.result()), (statement, end, answer))
                same(b("COMMIT"), "ROLLBACK" if answer == "23505" else "COMMIT")


def key_taken_after_the_snapshot(a, b, c):
    for statement, answer in (
            ("INSERT INTO tag VALUES (8, 'z')", "23505"), ("INSERT INTO tag VALUES (9, 'q')", "23505"),
            ("UPDATE tag SET name = 'q' WHERE id = 2", "23505"), ("UPDATE tag SET id = 8 WHERE id = 2", "23505"),
            ("INSERT INTO day VALUES (12)", "23505"),
            ("INSERT INTO tag VALUES (8, 'z') ON CONFLICT DO NOTHING", "40001"),
            ("INSERT INTO tag VALUES (9, 'q') ON CONFLICT (name) DO UPDATE SET n = 1", "40001")):
        run(observer, ROWS)
        run(b, "BEGIN; SELECT FROM tag; SELECT FROM day; SAVEPOINT s")
        run(a, "INSERT INTO tag VALUES (8, 'q'); INSERT INTO day VALUES (12)")
        same((statement, b(statement)), (statement, answer))
        run(b, "ROLLBACK TO s")
        same(ids(b, "SELECT id FROM tag ORDER BY id"), "123")
        same(b("COMMIT"), "COMMIT")
    # The key is taken while the statement waits for another one.
    run(observer, ROWS)
    run(c, "BEGIN; INSERT INTO tag VALUES (9, 'z')")
    run(b, "BEGIN; SELECT FROM tag")
    waits(b, "INSERT INTO tag VALUES (9, 'q') ON CONFLICT (name) DO NOTHING")
    run(a, "INSERT INTO tag VALUES (8, 'q')")
    run(c, "ROLLBACK")
    same(b.result(), "40001")


def upsert_follows_its_key(a, b, c):
    run(a, "BEGIN; UPDATE tag SET name = 'z' WHERE id = 1; UPDATE tag SET name = 'a' WHERE id = 2")
    waits(b, "INSERT INTO tag VALUES (9, 'a') ON CONFLICT (name) DO UPDATE SET n = 8 RETURNING id")
    run(a, "COMMIT")
    same(b.result(), [["2"]])


def key_of_a_waited_insert_is_not_locked(a, b, c):
    run(a, "BEGIN; INSERT INTO job VALUES (7)")
    run(b, "BEGIN")
    waits(b, "INSERT INTO job VALUES (7) ON CONFLICT DO NOTHING")
    run(a, "COMMIT")
    same(b.result(), "INSERT 0 0")
    free_jobs_are("1234567")


def parent_waits_for_its_child(a, b, c):
    for change, end, answer in (("DELETE FROM post", "COMMIT", "DELETE 1"), ("DELETE FROM post", "ROLLBACK", "23503"),
                                ("UPDATE post SET id = 2", "COMMIT", "23503")):
        run(observer, ROWS + "; INSERT INTO post VALUES (1, 1)")
        run(a, f"BEGIN; {change}")
        run(b, "BEGIN; SELECT")
        waits(b, "DELETE FROM tag WHERE id = 1")
        run(a, end)
        same(b.result(), answer)
        same(b("COMMIT"), "ROLLBACK" if answer == "23503" else "COMMIT")


def parent_in_another_partition(a, b, c):
    run(a, "BEGIN; UPDATE shift SET id = 2")
    run(b, "BEGIN")
    waits(b, "INSERT INTO duty VALUES (1)")
    run(a, "COMMIT")
    same(b.result(), "tuple to be locked was already moved to another partition due to concurrent update")


def children_of_others_are_no_conflict(a, b, c):
    run(observer, "INSERT INTO post VALUES (1, 2, 'b')")
    run(a, "BEGIN; DELETE FROM tag WHERE id = 1")
    run(b, "INSERT INTO post SELECT generate_series(2, 200), 3, 'c'; DELETE FROM post WHERE id = 1; TABLE tag")
    same(a("COMMIT"), "COMMIT")


def own_child_is_a_conflict(a, b, c):
    """At SERIALIZABLE a child locks no parent, so only the proof of the parent's delete finds it."""
    for child in "INSERT INTO post VALUES (2, 1)", "UPDATE post SET tag = 1":
        run(observer, ROWS + "; INSERT INTO post VALUES (1, 2)")
        run(b, f"BEGIN ISOLATION LEVEL SERIALIZABLE; {child}")
        run(a, "BEGIN; DELETE FROM tag WHERE id = 1")
        run(b, "COMMIT")
        same(a("COMMIT"), "40001")


def many_new_keys_are_no_conflict(a, b, c):
    run(a, "BEGIN")
    for first in range(100, 10100, 2000):
        run(a, f"INSERT INTO job SELECT generate_series({first}, {first + 1999}, 2)")
    run(b, "INSERT INTO job SELECT generate_series(101, 301, 2)")
    run(c, "SELECT count(*) FROM job")  # so that the commit comes after these inserts
    same(a("COMMIT", 120), "COMMIT")


def cursor_locks_what_it_fetched(a, b, c):
    for query in "job ORDER BY id FOR UPDATE", "job WHERE id IN (1, 2, 3, 4) ORDER BY id FOR UPDATE SKIP LOCKED":
        run(observer, ROWS)
        run(a, f"BEGIN; DECLARE c CURSOR FOR SELECT id, n FROM {query}; SELECT FROM post")
        free_jobs_are("123456")
        same(ids(a, "FETCH c"), "1")
        same(a("UPDATE job SET n = 1 WHERE CURRENT OF c"), "UPDATE 1")
        free_jobs_are("23456")
        run(a, "UPDATE job SET n = 1 WHERE id = 2; INSERT INTO job VALUES (0)")
        same(ids(a, "FETCH c"), "3")
        free_jobs_are("456")
        same(a("COMMIT"), "COMMIT")


def cursor_tests_rows_again(a, b, c):
    run(a, "BEGIN; DECLARE c CURSOR FOR SELECT id, n FROM job WHERE n < 5 ORDER BY id FOR UPDATE")
    run(a, "FETCH c; DELETE FROM job WHERE CURRENT OF c")
    run(b, "DELETE FROM job WHERE id = 2; UPDATE job SET n = id + 1 WHERE id IN (3, 4)")
    run(b, "UPDATE job SET id = 9 WHERE id = 5; INSERT INTO job VALUES (7, 0)")
    same(a("FETCH ALL c"), [["3", "4"], ["9", "0"], ["6", "0"]])
    same(a("COMMIT"), "COMMIT")
    same(ids(b, "SELECT id FROM job ORDER BY id"), "34679")


def cursors_share_a_queue(a, b, c):
    for s in a, b:
        run(s, "BEGIN; DECLARE c CURSOR FOR SELECT id FROM job ORDER BY id FOR UPDATE SKIP LOCKED")
    for s, wanted in zip((a, b, a, b), "1234"):
        same(ids(s, "FETCH c"), wanted)
        run(s, "DELETE FROM job WHERE CURRENT OF c")
    same([a("COMMIT"), b("COMMIT")], ["COMMIT"] * 2)


def portal_locks_what_it_gave(a, b, c):
    with Wire(a.port) as wire:
        wire.query(f"BEGIN ISOLATION LEVEL {a.level}")
        wire.send(b"P", b"\0SELECT id FROM job ORDER BY id FOR UPDATE\0\0\0")
        wire.send(b"B", b"p\0\0" + bytes(6))
        same(wire.fetch(2), "12")
        wire.query("DELETE FROM job WHERE id = 1")
        free_jobs_are("3456")
        same(wire.fetch(1), "3")
        free_jobs_are("456")
        same(wire.fetch(0), "456")
        free_jobs_are("")


def limit_locks_no_more(a, b, c):
    for query, free in (("job ORDER BY id LIMIT 1 OFFSET 2 FOR UPDATE", "456"),
                        ("job WHERE id IN (2, 3, 4) LIMIT 1 FOR UPDATE", "13456"),
                        ("job ORDER BY id FETCH FIRST 2 ROWS WITH TIES FOR UPDATE", "456"),
                        ("(SELECT * FROM job ORDER BY id FOR UPDATE) j LIMIT 2", "3456"),
                        ("job ORDER BY id LIMIT (SELECT 2) FOR UPDATE", "3456")):
        run(a, f"BEGIN; SELECT id FROM {query}")
        free_jobs_are(free)
        run(a, "COMMIT")


def current_of_hits_no_other_row(a, b, c):
    for table, moved in ("job", 9), ("day", 2), ("day", 12):
        for more in "", f"INSERT INTO {table} VALUES (1, 7)":
            run(observer, ROWS)
            run(a, f"BEGIN; DECLARE c CURSOR FOR SELECT * FROM {table} WHERE id < 2; FETCH c")
            run(b, f"UPDATE {table} SET id = {moved} WHERE id = 1; {more}")
            same(a(f"DELETE FROM {table} WHERE CURRENT OF c"), "40001")
            run(a, "ROLLBACK")


def current_of_a_changed_row(a, b, c):
    run(a, "BEGIN; DECLARE c CURSOR FOR SELECT * FROM job WHERE id < 3; FETCH c")
    run(b, "UPDATE job SET n = 5 WHERE id = 1; DELETE FROM job WHERE id = 2; UPDATE job SET id = 9 WHERE id = 3")
    same(a("UPDATE job SET n = n + 1 WHERE CURRENT OF c RETURNING n"), [["6"]])
    same(a("FETCH c; UPDATE job SET n = 1 WHERE CURRENT OF c"), "UPDATE 0")


def notices_come_before_a_wait(a, b, c):
    """The second change makes the statement start over."""
    for change in "UPDATE job SET n = 1", "DELETE FROM job WHERE id = 2; UPDATE job SET id = 2 WHERE id = 1":
        run(b, f"BEGIN; {change}")
        with Wire(a.port) as wire:
            wire.query("BEGIN ISOLATION LEVEL READ COMMITTED")
            wire.query("UPDATE job SET n = 2 WHERE loud(id) AND id < 3 RETURNING n", b"N")
            run(b, "COMMIT")
            same(wire.until(b"Z"), "2" if "DELETE" in change else "22")
            wire.query("COMMIT")


def a_notice_does_not_prevent_a_retry(a, b, c):
    """The notice takes the RowDescription with it, which must not come again."""
    run(b, "BEGIN; UPDATE job SET n = 1 WHERE id = 1")
    with Wire(a.port) as wire:
        wire.query("UPDATE job SET n = n + 1 WHERE loud(id) AND id < 2 RETURNING n", b"N")
        run(b, "COMMIT")
        same(wire.until(b"TZ"), "2")


def beside_updates(a, b, statement, rows, table="job"):
    """Its answer, and how many single rows were updated meanwhile."""
    updates = 0
    a.send(statement)
    while not a.ready(0):
        updates += 1
        run(b, f"UPDATE {table} SET n = n + 1 WHERE id = {updates * 1994 % rows + 1}")
    return a.result(), updates


def long_statements_end(a, b, c):
    rows = 6000
    run(observer, f"INSERT INTO job SELECT generate_series(7, {rows}), 0")
    run(b, "SET default_transaction_isolation = 'read committed'")
    run(a, "CREATE OR REPLACE FUNCTION touch() RETURNS int LANGUAGE sql AS 'UPDATE job SET n = n + 0; SELECT 1'")
    run(a, "SET statement_timeout = '60s'")
    updates = 0
    for statement, answer in (("UPDATE job SET n = n + 1000000", f"UPDATE {rows}"),
                              ("DO 'BEGIN UPDATE job SET n = n + 0; END'", "DO"), ("SELECT touch()", [["1"]]),
                              ("DELETE FROM job WHERE n < 0 OR id % 2 = 0", f"DELETE {rows // 2}")):
        got, more = beside_updates(a, b, statement, rows)
        updates += more
        same(got, answer)
    same(run(b, "SELECT sum(n) FROM job"), [[str(rows // 2 * 1000000 + updates)]])


def long_lookups_end(a, b, c):
    rows = 16000
    run(observer, f"""INSERT INTO job SELECT generate_series(7, {rows}), 0;
                      INSERT INTO tag SELECT g, g, 0 FROM generate_series(4, {rows}) g""")
    run(b, "SET default_transaction_isolation = 'read committed'")
    run(a, "SET statement_timeout = '60s'")
    for table, statement in (
            ("job", "UPDATE tag SET n = (SELECT n FROM job WHERE id = tag.id)"),
            ("tag", "UPDATE job SET n = (SELECT n FROM tag WHERE name = job.id::text)"),
            ("job", f"MERGE INTO job USING generate_series(1, {rows}) g ON id = g WHEN MATCHED THEN UPDATE SET n = 1")):
        same(beside_updates(a, b, statement, rows, table)[0], f"{statement.split()[0]} {rows}")


def long_commands_end(a, b, c):
    rows = 6000
    run(observer, f"INSERT INTO job SELECT generate_series(7, {rows}), 0")
    run(b, "SET default_transaction_isolation = 'read committed'")
    run(a, "SET statement_timeout = '60s'")
    # Half of the rows are only read, and the output is more than one buffer.
    change, wide = "UPDATE job SET n = n + 1000000 WHERE id % 2 = 0 AND n >= 0", "repeat('x', 200)"
    updates, wrong = 0, []
    for statement, wanted in (
            (f"{change} RETURNING {wide}", rows // 2),
            (f"COPY ({change} RETURNING {wide}) TO STDOUT", f"COPY {rows // 2}"),
            (f"EXPLAIN (ANALYZE, FORMAT JSON) {change}", 1),
            (f"SELECT {wide} FROM job WHERE id % 2 = 0 AND n >= 0 FOR UPDATE", rows // 2),
            (f"SELECT {wide} FROM job WHERE n >= 0 FOR SHARE", rows),
            ("CREATE TABLE copied AS SELECT *, current_setting('transaction_isolation') AS level FROM job",
             f"SELECT {rows}")):
        answer, more = beside_updates(a, b, statement, rows)
        updates += more
        if (len(answer) if isinstance(answer, list) else answer) != wanted:
            wrong.append((statement, answer))
    same(wrong, [])
    same(run(b, "SELECT sum(n) FROM job"), [[str(3 * rows // 2 * 1000000 + updates)]])
    same(run(b, "SELECT DISTINCT level FROM copied"), [["serializable"]])


def new_table_of_a_write_is_serializable(a, b, c):
    run(b, "BEGIN; SELECT FROM job WHERE id = 1 FOR UPDATE")
    waits(a, "CREATE TABLE skewed AS WITH w AS (UPDATE job SET n = 1 WHERE id = 1) SELECT n FROM job WHERE id = 2")
    run(b, "SELECT n FROM job WHERE id = 1; UPDATE job SET n = 1 WHERE id = 2; COMMIT")
    answer = a.result()
    if isinstance(answer, Error):
        same(answer.state, "40001")
    else:
        same(run(c, "TABLE skewed"), [["1"]])


def copy_runs_again_after_a_schema_change(a, b, c):
    run(b, "BEGIN; UPDATE job SET n = n + 1")
    waits(a, "COPY (UPDATE job SET n = n + 1 RETURNING *) TO STDOUT")
    run(c, "CREATE TABLE unrelated ()")
    run(b, "COMMIT")
    same(a.result(), "COPY 6")
    same(run(c, "SELECT sum(n) FROM job"), [["12"]])


def write_with_a_row_limit_runs_again(a, b, c):
    """As executeUpdate() of JDBC sends it."""
    run(b, "BEGIN; UPDATE job SET n = n + 1")
    with Wire(PORTS[0]) as wire:
        pid = wire.query("SELECT pg_backend_pid()")
        wire.send(b"P", b"\0UPDATE job SET n = n + 1\0\0\0")
        wire.send(b"B", b"\0\0" + bytes(6))
        wire.send(b"E", b"\0" + struct.pack("!i", 1))
        wire.send(b"S")
        until(lambda: observer(f"SELECT pg_blocking_pids({pid}) <> '{{}}'") == [["t"]])
        run(b, "COMMIT")
        wire.until(b"Z")
    same(run(c, "SELECT sum(n) FROM job"), [["12"]])


def connect(number, level):
    s = Session(PORTS[number % len(PORTS)])
    run(s, f"SET search_path = row_locks; SET default_transaction_isolation = '{level}'; SET lock_timeout = '15s'")
    s.pid, s.level = run(s, "SELECT pg_backend_pid()")[0][0], level
    return s


CASES = {
    key_share_ignores_other_columns: LEVELS, key_share_sees_changed_keys: [RR], parent_may_change: [RC, RR],
    key_taken_after_the_snapshot: [RR],
    later_rows_are_not_locked: [RR], missing_rows_are_not_locked: [RC], compatible_locks_pass_the_queue: [RC],
    upsert_lets_children_in: [RC], taken_keys_wait_for_their_rows: [RC], upsert_follows_its_key: [RC],
    key_of_a_waited_insert_is_not_locked: [RC], parent_waits_for_its_child: [RC], parent_in_another_partition: [RC],
    children_of_others_are_no_conflict: [RC, RR], own_child_is_a_conflict: [RC], many_new_keys_are_no_conflict: [RC],
    cursor_locks_what_it_fetched: LEVELS, cursor_tests_rows_again: [RC], cursors_share_a_queue: [RC, RR],
    portal_locks_what_it_gave: LEVELS, limit_locks_no_more: [RC], current_of_hits_no_other_row: [RC],
    current_of_a_changed_row: [RC], notices_come_before_a_wait: [RC], long_statements_end: [SERIALIZABLE],
    a_notice_does_not_prevent_a_retry: [SERIALIZABLE],
    long_commands_end: [SERIALIZABLE], new_table_of_a_write_is_serializable: [SERIALIZABLE],
    copy_runs_again_after_a_schema_change: [SERIALIZABLE], write_with_a_row_limit_runs_again: [RC],
    later_partitioned_parent_counts: [RR], snapshot_stays: [RR], long_lookups_end: [SERIALIZABLE]}
# PostgreSQL makes the delete wait, follows the cursor's row, and gives 40001.
ONLY_HERE = [own_child_is_a_conflict, current_of_hits_no_other_row, long_statements_end, long_commands_end,
             long_lookups_end, copy_runs_again_after_a_schema_change, a_notice_does_not_prevent_a_retry]

observer = connect(0, RC)
is_quorate = isinstance(observer("SELECT FROM quorate.nodes"), list)
run(observer, "DROP SCHEMA IF EXISTS row_locks CASCADE")
run(observer, "CREATE SCHEMA row_locks")
run(observer, TABLES)
failures = 0
for case, levels in CASES.items():
    if CHOSEN not in case.__name__ or (case in ONLY_HERE and not is_quorate):
        continue
    for turn, level in enumerate(levels):
        run(observer, ROWS)
        sessions = [connect(turn + i, level) for i in range(3)]
        try:
            case(*sessions)
        except (AssertionError, RuntimeError, TimeoutError):
            failures += 1
            print(f"FAILED {case.__name__} at {level}: {traceback.format_exc()}", flush=True)
        for session in sessions:
            session.close()
sys.exit(failures > 0)
