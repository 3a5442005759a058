#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Rows that change while a statement waits for them, large transactions, and ids from several nodes.

    changed_rows.py [--postgres] [WORD]     WORD chooses cases by name

Every answer is also PostgreSQL 15's, but for those in AS_IF_LATER: there it is its answer to a statement that starts
after the wait. Those in CANNOT_START_OVER fail only here.
"""

import sys
import time
from typing import Any, Callable

from script import three_ports
from sessions import Session

PORTS = three_ports()
CHOSEN = sys.argv[1] if len(sys.argv) > 1 else ""
failures = 0

TABLES = """
CREATE TABLE item (code text PRIMARY KEY, kind int, stock int NOT NULL);
CREATE TABLE kind (id int PRIMARY KEY, open bool NOT NULL);
CREATE TABLE hold (kind int);
CREATE TABLE part (id int PRIMARY KEY, kind int, stock int) PARTITION BY RANGE (id);
CREATE TABLE part1 PARTITION OF part FOR VALUES FROM (0) TO (10);
CREATE TABLE part2 PARTITION OF part FOR VALUES FROM (10) TO (20);
CREATE TABLE owner (id int PRIMARY KEY, name text UNIQUE, note int);
CREATE TABLE pet (id int PRIMARY KEY, owner int REFERENCES owner ON DELETE CASCADE, note int);
CREATE TABLE card (id int PRIMARY KEY, name text REFERENCES owner (name));
CREATE TABLE many (id int PRIMARY KEY, n int NOT NULL);
CREATE TABLE line (shop int, id int, n int, PRIMARY KEY (shop, id)) {interleaved};
CREATE TABLE log (code text);
CREATE VIEW open_item AS SELECT * FROM item WHERE kind IN (SELECT id FROM kind WHERE open);
CREATE FUNCTION note(c text) RETURNS int LANGUAGE sql AS 'INSERT INTO log VALUES (c) RETURNING 1';
CREATE FUNCTION next_of(c refcursor) RETURNS int LANGUAGE plpgsql AS
  'DECLARE n int; BEGIN FETCH c INTO n; RETURN n; END';
CREATE FUNCTION seven() RETURNS int LANGUAGE plpgsql AS $$
DECLARE c refcursor; n int;
BEGIN
  OPEN c FOR SELECT 7;
  n = next_of(c);
  CLOSE c;
  RETURN n;
END $$;
CREATE FUNCTION restock() RETURNS int LANGUAGE plpgsql AS $$
DECLARE n int;
BEGIN
  PERFORM note('before');
  UPDATE item SET stock = 0 WHERE kind = 1;
  GET DIAGNOSTICS n = ROW_COUNT;
  RETURN n;
END $$;
INSERT INTO kind VALUES (1, true), (2, false), (3, true);
INSERT INTO hold VALUES (2);
INSERT INTO line VALUES (1, 1, 0), (1, 2, 0);
INSERT INTO many SELECT g, 0 FROM generate_series(1, 2500) g"""
ROWS = """
DELETE FROM item; DELETE FROM part; DELETE FROM card; DELETE FROM owner; DELETE FROM log;
INSERT INTO item VALUES ('a', 1, 10), ('b', 1, 10), ('c', 2, 10);
INSERT INTO part VALUES (1, 1, 10), (11, 1, 10);
INSERT INTO owner VALUES (1, 'ann', 0), (2, 'bob', 0);
INSERT INTO pet VALUES (1, 1, 0)"""

CLOSE = "UPDATE item SET kind = 2 WHERE code = 'a'"
SELL = "UPDATE item SET stock = 1 WHERE code = 'a'"
RENAME = "UPDATE item SET code = 'z' WHERE code = 'b'"
# The row takes the key of another that the statement has found, so the statement starts over.
REPLACE = "DELETE FROM item WHERE code = 'c'; UPDATE item SET code = 'c' WHERE code = 'b'"
REMOVE = "DELETE FROM item WHERE code = 'b'"
ITEMS = "SELECT * FROM item ORDER BY 1"
# Each holds for kind 1 and not for kind 2.
CONDITIONS = {
    "IN": "kind IN (SELECT id FROM kind WHERE open)",
    "IN under OR": "(kind IS NULL OR kind IN (SELECT id FROM kind WHERE open))",
    "NOT IN": "kind NOT IN (SELECT kind FROM hold)",
    "EXISTS": "EXISTS (SELECT FROM kind k WHERE k.id = item.kind AND open)",
    "NOT EXISTS": "NOT EXISTS (SELECT FROM hold h WHERE h.kind = item.kind)",
    "a value": "(SELECT open FROM kind k WHERE k.id = item.kind)",
    "a count": "(SELECT count(*) FROM hold h WHERE h.kind = item.kind) = 0",
    "ALL": "kind < ALL (SELECT kind FROM hold)",
    "a join inside": "EXISTS (SELECT FROM kind k JOIN kind l ON l.id = k.id AND l.open WHERE k.id = item.kind)",
    "the whole row": "(SELECT (item).kind = min(id) FROM kind)",
    "a function that waits": "kind = 1 AND pg_sleep(0.001) IS NOT NULL",
}

# What the first session does, the statement that waits for it, its answer; a later query and its answer.
Case = tuple[str, ...]
CASES: dict[str, Case] = {}
for name, condition in CONDITIONS.items():
    CASES[f"UPDATE, {name}"] = (CLOSE, f"UPDATE item SET stock = 0 WHERE {condition} RETURNING code", "b")
    CASES[f"FOR UPDATE, {name}"] = (
        CLOSE, f"SELECT code FROM item WHERE {condition} ORDER BY 1 LIMIT 1 FOR UPDATE", "b")
    CASES[f"still holds, {name}"] = (SELL, f"DELETE FROM item WHERE {condition} RETURNING code, stock", "a|1 b|10")
CTIDS = "SELECT ctid FROM item WHERE kind = 1"
for name, choice in {
    "IN": f"WHERE ctid IN ({CTIDS})",
    "IN with LIMIT": f"WHERE ctid IN ({CTIDS} LIMIT 5)",
    "ANY": f"WHERE ctid = ANY (ARRAY({CTIDS}))",
    "a join": f"USING ({CTIDS} LIMIT 5) chosen WHERE chosen.ctid = item.ctid",
}.items():
    CASES[f"ctid, {name}"] = (CLOSE, f"DELETE FROM item {choice} RETURNING code", "b")
    CASES[f"ctid of a row that was only locked, {name}"] = (
        "SELECT FROM item FOR UPDATE", f"DELETE FROM item {choice}", "DELETE 2")
CASES.update({
    "ctid, one row": (CLOSE, f"UPDATE item SET kind = 3 WHERE ctid = ({CTIDS} ORDER BY code LIMIT 1)", "UPDATE 0"),
    "ctid, NOT IN": (SELL, "DELETE FROM item WHERE ctid NOT IN (SELECT ctid FROM item WHERE kind = 2)", "DELETE 2"),
    "a guard beside a sub-query": (
        SELL, f"UPDATE item SET stock = stock - 8 WHERE code = 'a' AND stock >= 8 AND {CONDITIONS['a count']}",
        "UPDATE 0"),
    "a count that changes and holds": (
        CLOSE, "SELECT code, (SELECT count(*) FROM hold h WHERE h.kind = item.kind) FROM item FOR SHARE",
        "a|1 b|0 c|1"),
    "a volatile key of ORDER BY": (
        SELL, "SELECT code, stock * note(code) FROM item WHERE kind = 1 ORDER BY 2, 1 FOR UPDATE", "a|1 b|10",
        "SELECT code FROM log ORDER BY 1", "a a b"),
    "a sub-query in ORDER BY": (
        CLOSE, "SELECT code, (SELECT open FROM kind WHERE id = item.kind) FROM item ORDER BY 2 FOR UPDATE",
        "a|f b|t c|f"),
    "a sub-query keeps its answer": (
        SELL + "; INSERT INTO log VALUES ('a')",
        "UPDATE item SET kind = 3 WHERE code = 'a' AND NOT EXISTS (SELECT FROM log WHERE code = item.code)",
        "UPDATE 1"),
    "a sub-query that runs once": (
        SELL, "DELETE FROM item WHERE stock >= (SELECT note('x'))", "DELETE 3", "SELECT count(*) FROM log", "1"),
    "only changed rows call again": (
        SELL, "UPDATE item SET kind = 3 WHERE note(code) = 1", "UPDATE 3", "SELECT * FROM log", "a a b c"),
    "an update to the same values": (
        "UPDATE item SET stock = stock WHERE code = 'a'", "DELETE FROM item WHERE note(code) = 1", "DELETE 3",
        "SELECT * FROM log", "a a b c"),
    "JOIN ON": (CLOSE, "SELECT code FROM item i JOIN kind k ON k.id = i.kind AND open FOR UPDATE OF i", "b"),
    "UPDATE FROM": (CLOSE, "UPDATE item SET stock = 0 FROM kind k WHERE k.id = kind AND open RETURNING code", "b"),
    "UPDATE FROM a sub-query": (
        CLOSE, "UPDATE item SET stock = 0 FROM (SELECT id FROM kind WHERE open) k WHERE k.id = kind RETURNING code",
        "b"),
    "LEFT JOIN": (
        CLOSE, "SELECT code, k.id FROM item i LEFT JOIN kind k ON k.id = i.kind FOR UPDATE OF i", "a| b|1 c|2"),
    "RIGHT JOIN": (
        CLOSE, "SELECT code, k.id FROM kind k RIGHT JOIN item i ON k.id = i.kind FOR SHARE OF i", "a| b|1 c|2"),
    "two LEFT JOINs": (
        CLOSE, "SELECT code, l.id FROM item i LEFT JOIN kind k ON k.id = i.kind LEFT JOIN kind l ON l.id = k.id "
        "WHERE code < 'c' FOR UPDATE OF i", "a| b|1"),
    "WHERE above a LEFT JOIN": (
        CLOSE, "SELECT code FROM item i LEFT JOIN kind k ON k.id = i.kind WHERE coalesce(open, false) FOR UPDATE OF i",
        "b"),
    "a JOIN below a LEFT JOIN": (
        CLOSE, "SELECT code FROM item i JOIN kind k ON k.id = i.kind AND open LEFT JOIN hold h ON h.kind = k.id "
        "FOR UPDATE OF i", "b"),
    "MERGE": (
        CLOSE,
        "MERGE INTO item USING (VALUES ('a')) s (c) ON code = c AND (SELECT open FROM kind WHERE id = item.kind) "
        "WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES ('n', 3, 0)", "MERGE 1",
        "SELECT code FROM item", "a b c n"),
    "a view, written": (CLOSE, "UPDATE open_item SET stock = 0 RETURNING code", "b"),
    "a view, locked": (CLOSE, "SELECT code FROM open_item FOR UPDATE", "b"),
    "a writing WITH": (
        CLOSE, "WITH k AS MATERIALIZED (SELECT id FROM kind WHERE open), "
        "d AS (DELETE FROM item WHERE kind IN (SELECT id FROM k) RETURNING code) SELECT * FROM d", "b"),
    "partitions": (
        "UPDATE part SET kind = 2 WHERE id = 11",
        "UPDATE part SET stock = 0 WHERE (SELECT open FROM kind k WHERE k.id = part.kind) RETURNING id", "1"),

    "a new key, UPDATE": (
        RENAME, "UPDATE item SET stock = stock + 1 WHERE kind = 1", "UPDATE 2", ITEMS, "a|1|11 c|2|10 z|1|11"),
    "a new key, DELETE": (RENAME, "DELETE FROM item WHERE kind = 1 RETURNING code", "a z"),
    "a new key, FOR UPDATE": (RENAME, "SELECT code FROM item WHERE kind = 1 FOR UPDATE", "a z"),
    "a new key, MERGE": (
        RENAME, "MERGE INTO item USING kind k ON kind = k.id AND open WHEN MATCHED THEN UPDATE SET stock = 0",
        "MERGE 2"),
    "a new key that is not wanted": (RENAME, "UPDATE item SET stock = 0 WHERE code = 'b' AND stock > 0", "UPDATE 0"),
    "a new key, in a cursor": (
        RENAME, "DECLARE c CURSOR FOR SELECT code FROM item FOR UPDATE; SAVEPOINT s; FETCH ALL c", "a c z",
        "ROLLBACK TO s", "ROLLBACK"),
    "a new key, in a function": (RENAME, "SELECT restock()", "2", "SELECT * FROM log", "before"),
    "a new key, writes are undone": (
        RENAME, "UPDATE item SET stock = note(code) WHERE note('-') = 1", "UPDATE 3",
        "SELECT * FROM log WHERE code <> '-'", "a c z"),
    "a new key, earlier writes stay": (
        RENAME, "INSERT INTO log VALUES ('x'); WITH u AS (UPDATE item SET stock = 0 RETURNING code) "
        "INSERT INTO log SELECT * FROM u", "INSERT 0 3", "SELECT * FROM log", "a c x z"),
    "a new key, and a function's own cursor": (RENAME, "UPDATE item SET stock = 0 WHERE seven() = 7", "UPDATE 3"),
    "a new key, and a cursor that has moved": (
        RENAME, "DECLARE c CURSOR FOR SELECT generate_series(1, 9); UPDATE item SET stock = 0 WHERE next_of('c') > 0",
        "UPDATE 3"),
    "another's key, and a cursor that has moved": (
        REPLACE, "DECLARE c CURSOR FOR SELECT generate_series(1, 9); UPDATE item SET stock = 0 WHERE next_of('c') > 0",
        "40001"),
    "another's key": (REPLACE, "UPDATE item SET stock = stock + 1", "UPDATE 2", ITEMS, "a|1|11 c|1|11"),
    "another's key, in a function": (REPLACE, "SELECT restock()", "2", "SELECT * FROM log", "before"),
    "another's key, and a function's own cursor": (REPLACE, "UPDATE item SET stock = 0 WHERE seven() = 7", "UPDATE 2"),
    "another's key, earlier writes stay": (
        REPLACE, "INSERT INTO log VALUES ('x'); WITH u AS (UPDATE item SET stock = 0 RETURNING code) "
        "INSERT INTO log SELECT * FROM u", "INSERT 0 2", "SELECT * FROM log", "a c x"),
    "a new key, under a session's lock": (
        RENAME, "SELECT code FROM item WHERE pg_try_advisory_lock(7) FOR UPDATE", "a c z"),
    "a new key, twice": (
        RENAME + "; UPDATE item SET code = 'y' WHERE code = 'z'; UPDATE item SET code = 'z' WHERE code = 'c'",
        "SELECT code, kind FROM item WHERE pg_try_advisory_lock(7) FOR UPDATE", "a|1 y|1 z|2"),
    "a new key, then deleted": (RENAME + "; DELETE FROM item WHERE code = 'z'", "DELETE FROM item", "DELETE 2"),
    "two keys are swapped": (
        RENAME + "; UPDATE item SET code = 'b' WHERE code = 'c'; UPDATE item SET code = 'c' WHERE code = 'z'",
        "UPDATE item SET stock = stock + kind", "UPDATE 3", ITEMS, "a|1|11 b|2|12 c|1|11"),
    "two rows come to one key": (
        RENAME + "; DELETE FROM item WHERE code = 'z'; UPDATE item SET code = 'z' WHERE code = 'c'",
        "UPDATE item SET stock = stock + 1", "UPDATE 2", ITEMS, "a|1|11 z|2|11"),
    "a new key in a partition": (
        "UPDATE part SET id = 2 WHERE id = 1", "DELETE FROM part WHERE kind = 1 RETURNING id", "11 2"),
    "a new partition": ("UPDATE part SET id = 12 WHERE id = 1", "UPDATE part SET stock = 0", "40001"),
    "a new key in a large table": (
        "UPDATE many SET id = 8000 WHERE id = 2400", "UPDATE many SET n = n + 1", "UPDATE 2500",
        "SELECT min(n), max(n) FROM many", "1|1"),
    "a new key after many rows": (
        "UPDATE many SET id = id + 9000 WHERE id = 600", "SELECT 1 FROM many WHERE id % 9000 <= 600 FOR UPDATE",
        " ".join("1" * 600)),
    "a new key, and another row at the old one": (
        RENAME + "; INSERT INTO item VALUES ('b', 2, 10)", "DELETE FROM item WHERE kind = 1 RETURNING code", "a z"),
    "a new key in an interleaved table": (
        "UPDATE line SET shop = 2 WHERE id = 1", "UPDATE line SET n = n + 1 RETURNING shop, id", "1|2 2|1"),
    "a new key in a large transaction": (
        "UPDATE many SET id = -id, n = 7; INSERT INTO log SELECT repeat('x', 900) FROM generate_series(1, 9000)",
        "UPDATE many SET id = abs(id), n = 1", "UPDATE 2500"),
    "a new key that was undone": (
        "SAVEPOINT s; " + RENAME + "; ROLLBACK TO s; " + REMOVE, "UPDATE item SET stock = 0 WHERE note(code) = 1",
        "UPDATE 2", "SELECT * FROM log", "a b c"),
    "a new partition, seen from the old one": (
        "UPDATE part SET id = 12 WHERE id = 1", "UPDATE part1 SET stock = 0", "40001"),
    "deleted beside an insert": (
        REMOVE + "; INSERT INTO item VALUES ('n', 1, 1)", "UPDATE item SET stock = 0 WHERE note(code) = 1",
        "UPDATE 2", "SELECT * FROM log", "a b c"),
    "deleted beside an insert into another partition": (
        "DELETE FROM part WHERE id = 1; INSERT INTO part VALUES (12, 1, 1)",
        "UPDATE part SET stock = 0 WHERE id <= 11 RETURNING id", "11"),
    "deleted after rows were sent": (
        "DELETE FROM many WHERE id = 2300",
        "SELECT repeat('x', 200) FROM many WHERE id BETWEEN 700 AND 2300 FOR UPDATE",
        " ".join(["x" * 200] * 1600)),
    "deleted": (REMOVE, "UPDATE item SET stock = 0 WHERE note(code) = 1", "UPDATE 2", "SELECT * FROM log", "a b c"),
    "deleted, under a session's lock": (
        REMOVE, "SELECT code FROM item WHERE pg_try_advisory_lock(ascii(code)) FOR UPDATE", "a c"),
    "deleted from a partition": ("DELETE FROM part WHERE id = 1", "UPDATE part SET stock = 0 RETURNING id", "11"),
    "deleted from a large table": (
        "DELETE FROM many WHERE id = 7", "DELETE FROM many WHERE id BETWEEN 6 AND 8", "DELETE 2"),

    "a new child": ("INSERT INTO card VALUES (1, 'ann')", "DELETE FROM owner WHERE id = 1", "23503"),
    "a new child, and its key changes": (
        "INSERT INTO card VALUES (1, 'ann')", "UPDATE owner SET name = 'amy' WHERE id = 1", "23503"),
    "a new child, CASCADE": (
        "INSERT INTO pet VALUES (2, 1)", "DELETE FROM owner WHERE id = 1", "DELETE 1", "TABLE pet", ""),
    "a child changes": ("UPDATE pet SET note = 1", "DELETE FROM owner WHERE id = 1", "DELETE 1", "TABLE pet", ""),
    "a child leaves": ("UPDATE pet SET owner = 2", "DELETE FROM owner WHERE id = 1", "DELETE 1", "TABLE pet", "1|2|0"),
    "a child's new key": ("UPDATE pet SET id = 5", "DELETE FROM owner WHERE id = 1", "DELETE 1", "TABLE pet", ""),
    "a parent goes": ("DELETE FROM owner WHERE id = 2", "INSERT INTO card VALUES (1, 'bob')", "23503"),
    "a parent comes back": ("DELETE FROM owner WHERE id = 2; INSERT INTO owner VALUES (2, 'bob')",
                            "SELECT FROM owner WHERE id = 2 FOR SHARE; INSERT INTO pet VALUES (2, 2)", "INSERT 0 1"),
    "an updated parent goes": ("UPDATE owner SET note = 1 WHERE id = 2; DELETE FROM owner WHERE id = 2",
                               "INSERT INTO pet VALUES (2, 2)", "23503"),
    "a stronger lock on an own row": ("SELECT FROM owner WHERE id = 2 FOR KEY SHARE",
                                      "UPDATE owner SET note = 1 WHERE id = 2; DELETE FROM owner WHERE id = 2",
                                      "DELETE 1"),
})
# PostgreSQL does not test an anti join again, and computes SET before it waits.
AS_IF_LATER = ("UPDATE, NOT EXISTS", "FOR UPDATE, NOT EXISTS", "a new key, writes are undone")
# PostgreSQL follows the row to its new key, and need not start over.
CANNOT_START_OVER = ("another's key, and a cursor that has moved",)


def connect(node: int) -> Session:
    s = Session(PORTS[node % len(PORTS)])
    s("SET search_path = changed_rows; SET default_transaction_isolation = 'read committed'")
    return s


def text(answer: Any) -> str:
    if isinstance(answer, list):
        return " ".join(sorted("|".join(row) for row in answer))
    return str(getattr(answer, "state", answer))


def check(what: str, got: Any, wanted: str) -> None:
    global failures
    if text(got) != wanted:
        failures += 1
        print(f"FAILED {what}: expected {wanted[:200]!r}, got {repr(got)[:200]}", flush=True)


def until(what: str, holds: Callable[[], bool]) -> None:
    end = time.time() + 60
    while not holds():
        if time.time() > end:
            raise RuntimeError(f"{what}: no end")
        time.sleep(0.005)


def start_waiting(what: str, s: Session, statement: str) -> None:
    pid = text(s("SELECT pg_backend_pid()"))
    s.send(statement)
    until(what, lambda: s.ready(0.005) or text(watcher(f"SELECT pg_blocking_pids({pid}) <> '{{}}'")) == "t")


def run_case(name: str, case: Case) -> None:
    change, statement, wanted, *later = case
    check(f"{name}: rows", watcher(ROWS), "INSERT 0 1")
    first("BEGIN; " + change)
    second("BEGIN")
    start_waiting(name, second, statement)
    check(f"{name}: its change", first("COMMIT"), "COMMIT")
    check(name, second.result(60), wanted)
    if later:
        check(f"{name}: afterwards", second(later[0], 60), later[1])
    check(f"{name}: its end", second("COMMIT", 60), "ROLLBACK" if wanted in ("23503", "40001") else "COMMIT")


def own_row_waits() -> None:
    for level in ("READ COMMITTED", "SERIALIZABLE"):
        watcher(ROWS)
        first("BEGIN; SELECT FROM owner WHERE id = 2 FOR KEY SHARE")
        check(f"own row, {level}", second(f"BEGIN ISOLATION LEVEL {level}; UPDATE owner SET note = 1 WHERE id = 2"),
              "UPDATE 1")
        check(f"own row, skipped, {level}", second("SELECT id FROM owner FOR UPDATE SKIP LOCKED"), "1")
        check(f"own row, NOWAIT, {level}", second("SELECT FROM owner WHERE id = 2 FOR UPDATE NOWAIT"), "55P03")
        first("COMMIT")
        second("ROLLBACK")


def same_key_waits_for_nobody() -> None:
    watcher(ROWS)
    first("BEGIN; INSERT INTO card VALUES (1, 'ann'); INSERT INTO pet VALUES (2, 1)")
    check("the same key", second("UPDATE owner SET name = 'ann', note = 1 WHERE id = 1"), "UPDATE 1")
    check("its children", first("COMMIT"), "COMMIT")


def same_values_conflict() -> None:
    """An update that changes nothing is how applications prevent write skew at REPEATABLE READ."""
    touches = ("UPDATE owner SET note = note WHERE id = 1",
               "INSERT INTO owner VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 1",
               "MERGE INTO owner USING (SELECT 1 k) s ON id = k WHEN MATCHED THEN UPDATE SET note = 0")
    for touch in touches:
        for later in (*touches, "SELECT FROM owner WHERE id = 1 FOR UPDATE"):
            watcher(ROWS)
            check(touch, second("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM log"), "0")
            check(touch, first(f"BEGIN; {touch}; INSERT INTO log VALUES ('a'); COMMIT"), "COMMIT")
            check(f"{later} after {touch}", second(f"{later}; INSERT INTO log VALUES ('b'); COMMIT"), "40001")
            second("ROLLBACK")


def prepare_is_not_repeated() -> None:
    """No rollback undoes PREPARE or DEALLOCATE, so a block that has run one does not start over."""
    second("SET default_transaction_isolation = serializable")
    for command in ("PREPARE once AS SELECT 1", "DEALLOCATE once"):
        watcher(ROWS)
        first("BEGIN; UPDATE owner SET note = 5 WHERE id = 1")
        start_waiting(command, second, f"DO $$ BEGIN EXECUTE '{command}'; PERFORM sum(note) FROM owner; "
                      "UPDATE owner SET note = 6 WHERE id = 1; END $$")
        first("COMMIT")
        check(command, second.result(60), "40001")
    second("SET default_transaction_isolation = 'read committed'")


def skip_locked() -> None:
    """The row changes, and is free again, between the scan and the lock."""
    for level in ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"):
        for name in ("IN", "IN under OR", "a count"):
            watcher(ROWS)
            first("SELECT pg_advisory_lock(1)")
            second(f"BEGIN ISOLATION LEVEL {level}")
            start_waiting(level, second, f"SELECT code FROM item WHERE code < 'b' AND {CONDITIONS[name]} "
                          "AND pg_advisory_xact_lock(1) IS NOT NULL FOR UPDATE SKIP LOCKED")
            first(CLOSE)
            first("SELECT pg_advisory_unlock(1)")
            answer = second.result()
            if level == "READ COMMITTED" or text(answer) != "40001":
                check(f"SKIP LOCKED, {name}, {level}", answer, "")
            second("ROLLBACK")


def children_of_later_parents() -> None:
    """One scan has found the children of both owners when the first one's cascade waits."""
    for change, left in [("UPDATE pet SET owner = 3 WHERE id = 2", "2|3|0"), ("UPDATE pet SET id = 5 WHERE id = 2", ""),
                         ("DELETE FROM pet WHERE id = 2", ""), ("UPDATE pet SET note = 1 WHERE id = 2", "")]:
        check("rows", watcher(f"{ROWS}; INSERT INTO owner VALUES (3); INSERT INTO pet VALUES (2, 2, 0)"), "INSERT 0 1")
        first("BEGIN; SELECT FROM pet WHERE id = 1 FOR UPDATE")
        second("BEGIN")
        start_waiting(change, second, "DELETE FROM owner WHERE id < 3")
        check(change, watcher(f"BEGIN; {change}; COMMIT", 60), "COMMIT")
        first("COMMIT")
        check(f"{change}: the parents", second.result(60), "DELETE 2")
        check(f"{change}: their commit", second("COMMIT", 60), "COMMIT")
        check(f"{change}: afterwards", second("TABLE pet"), left)


def deferred_check_of_parents() -> None:
    first("CREATE TABLE tag (owner int REFERENCES owner INITIALLY DEFERRED)")
    for end, wanted in [("COMMIT", "COMMIT"), ("ROLLBACK", "23503")]:
        check("rows", watcher(f"DELETE FROM tag; {ROWS}; INSERT INTO tag VALUES (2)"), "INSERT 0 1")
        first("BEGIN; DELETE FROM tag")
        second("BEGIN; DELETE FROM owner WHERE id = 2")
        start_waiting(end, second, "COMMIT")
        first(end)
        check(f"a parent's check after its child's {end}", second.result(60), wanted)
    first("DROP TABLE tag", 60)


def one_scan_serves_many_parents() -> None:
    if not is_quorate:
        return
    first("CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree); INSERT INTO tree SELECT id FROM many")
    plan = text(first("EXPLAIN ANALYZE DELETE FROM tree", 120))
    requests = int(plan.split("requests=")[1].split()[0])
    check(f"{requests} requests for 2,500 parents", requests < 100, "True")


def large_transactions() -> None:
    """Rows that have left the write buffer are locked, checked and undone."""
    wide = "INSERT INTO owner SELECT g, NULL, 0 FROM generate_series(100, 4700) g"
    for level in ("READ COMMITTED", "REPEATABLE READ"):
        for name, statements in {
            "children of a new parent":
                "INSERT INTO owner VALUES (3); INSERT INTO pet SELECT g, 3 FROM generate_series(10, 4700) g",
            "a lock on an own row": f"{wide}; SELECT FROM owner WHERE id IN (100, 4700) FOR UPDATE",
            "an update is undone": f"{wide}; SAVEPOINT s; UPDATE owner SET note = 1 WHERE id > 4600; ROLLBACK TO s",
            "a load is undone":
                f"SAVEPOINT s; {wide}; SELECT FROM owner WHERE id = 4700 FOR SHARE; ROLLBACK TO s; "
                "INSERT INTO owner VALUES (4700)",
        }.items():
            check(f"{name}, {level}", first(f"BEGIN ISOLATION LEVEL {level}; {statements}; COMMIT", 120), "COMMIT")
            first("ROLLBACK; TRUNCATE owner, pet, card", 120)


def ids_ascend() -> None:
    first("SELECT count(nextval('ids')) FROM generate_series(1, 300)")
    drawn = [int(text(s("SELECT nextval('ids')"))) for s in (second, first, watcher, first)]
    check("ids ascend", str(drawn), str(sorted(drawn)))


first, second, watcher = connect(0), connect(1), connect(2)
first("DROP SCHEMA IF EXISTS changed_rows CASCADE", 120)
is_quorate = isinstance(first("SELECT FROM quorate.nodes"), list)
tables = TABLES.format(interleaved="WITH (interleave = shops)" * is_quorate)
check("tables", first(f"CREATE SCHEMA changed_rows; CREATE SEQUENCE ids; {tables}", 120), "INSERT 0 2500")
for session in (second, watcher):
    until("tables", lambda: text(session("SELECT count(*) FROM kind")) == "3")
for name, case in CASES.items():
    if CHOSEN in name and (is_quorate or name not in AS_IF_LATER + CANNOT_START_OVER):
        run_case(name, case)
for test in (own_row_waits, same_key_waits_for_nobody, prepare_is_not_repeated, skip_locked, ids_ascend,
             same_values_conflict, children_of_later_parents, deferred_check_of_parents, one_scan_serves_many_parents,
             large_transactions):
    if CHOSEN in test.__name__:
        test()
sys.exit(1 if failures else 0)
