#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Runs the same random transactions in PostgreSQL and in Quorate, and compares their pgoutput streams.

The streams must hold the same messages in the same order, apart from positions, ids and times. A statement that can
change several rows stands between two logical messages, and its changes may come in any order. Each change is compared
together with the Relation message that was last sent for its table. Quorate's LSNs must rise throughout.
"""

import argparse
import random
import struct
import sys
from typing import Any, Callable

from script import cluster, start_postgres
from sessions import Error, Session

SCHEMA = """
CREATE TYPE mood AS ENUM ('calm', 'eager');
CREATE TABLE parent (id int PRIMARY KEY, u int NOT NULL UNIQUE, v text);
CREATE TABLE child (id int PRIMARY KEY, u int REFERENCES parent ON DELETE CASCADE ON UPDATE CASCADE, v text);
CREATE TABLE orphan (id int PRIMARY KEY, u int REFERENCES child ON DELETE SET NULL ON UPDATE CASCADE, v text);
CREATE TABLE heap (id int, u int, v text);
ALTER TABLE heap REPLICA IDENTITY FULL;
CREATE TABLE coded (LIKE parent INCLUDING ALL);
ALTER TABLE coded REPLICA IDENTITY USING INDEX coded_u_key;
CREATE TABLE inexact (id numeric(6, 2) PRIMARY KEY, u int, v text, m mood DEFAULT 'calm',
                      g int GENERATED ALWAYS AS (u + 1) STORED);
CREATE TABLE parted (id int PRIMARY KEY, u int, v text) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF parted FOR VALUES FROM (-100) TO (5);
CREATE TABLE high (v text, u int, id int NOT NULL);
ALTER TABLE parted ATTACH PARTITION high DEFAULT;
CREATE TABLE woven (id int PRIMARY KEY, u int, v text);
CREATE TABLE beside (LIKE woven INCLUDING ALL);
CREATE TABLE shifting (LIKE woven INCLUDING ALL);
CREATE TABLE unsent (LIKE woven INCLUDING ALL);
CREATE TABLE watched (LIKE woven INCLUDING ALL);
CREATE TABLE deferred (LIKE woven INCLUDING ALL);
CREATE TABLE journal (id int, u int, v text);
ALTER TABLE journal REPLICA IDENTITY FULL;
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO journal VALUES (OLD.id, NEW.id, TG_WHEN || ' ' || TG_OP);
  RETURN coalesce(NEW, OLD);
END $$;
CREATE TRIGGER early BEFORE UPDATE OR DELETE ON watched FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER late AFTER INSERT OR UPDATE ON watched FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER emptied BEFORE TRUNCATE ON watched EXECUTE FUNCTION note();
CREATE CONSTRAINT TRIGGER last AFTER INSERT ON deferred INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note();
CREATE PUBLICATION wide FOR TABLE parent, child, orphan, heap, coded, inexact, parted, woven, beside, shifting, watched,
  deferred, journal;
CREATE PUBLICATION narrow FOR TABLE child (id, v), coded WHERE (u < 5), parted, beside
  WITH (publish_via_partition_root);
CREATE SCHEMA fresh;
CREATE PUBLICATION new FOR TABLES IN SCHEMA fresh WITH (publish = 'insert, delete')
"""
INTERLEAVE = "ALTER TABLE woven SET (interleave = cloth); ALTER TABLE beside SET (interleave = cloth)"
STREAMS = {"wide": "'publication_names', 'wide,new'", "narrow": "'publication_names', 'narrow', 'origin', 'any'"}
TABLES = ["parent", "parent", "child", "child", "orphan", "heap", "coded", "inexact", "parted", "woven", "beside",
          "shifting", "shifting", "unsent", "watched", "deferred"]
# One row of these can lead to several changes whose order PostgreSQL does not define.
UNORDERED = {"parent", "child", "heap"}
SCHEMA_CHANGES = [
    "ALTER TABLE shifting ADD extra int DEFAULT 7", "ALTER TABLE shifting DROP extra",
    "ALTER TABLE shifting ALTER u TYPE numeric USING u + 0", "ALTER TABLE shifting ALTER u TYPE int USING u + 1",
    "ALTER TABLE shifting RENAME extra TO spare", "ALTER TABLE shifting DROP spare",
    "ALTER TABLE shifting REPLICA IDENTITY FULL", "ALTER TABLE shifting REPLICA IDENTITY DEFAULT",
    "ALTER TYPE mood RENAME VALUE 'eager' TO 'keen'", "ALTER TYPE mood RENAME VALUE 'keen' TO 'eager'",
    "UPDATE inexact SET m = enum_last(m) WHERE id = 1",
    "CREATE TABLE fresh.made (id int PRIMARY KEY, v text); INSERT INTO fresh.made VALUES (1, 'first')",
    "INSERT INTO fresh.made VALUES (2, 'second'); DELETE FROM fresh.made WHERE id = 1; DROP TABLE fresh.made",
    "ALTER TABLE fresh.made RENAME v TO w", "CREATE INDEX by_v ON woven (v)", "DROP INDEX by_v",
    "ALTER PUBLICATION narrow SET (publish = 'insert, update')",
    "ALTER PUBLICATION narrow SET (publish = 'insert, update, delete, truncate')",
    "TRUNCATE shifting", "TRUNCATE heap, coded RESTART IDENTITY", "TRUNCATE parted", "TRUNCATE low", "TRUNCATE watched",
    "TRUNCATE orphan, woven", "TRUNCATE child CASCADE", "TRUNCATE journal, unsent"]


def emit(prefix: str, content: str = "''", transactional: bool = True) -> str:
    """PostgreSQL gives a message the LSN of the next change, and may swap the two if they are of two savepoints. So a
    second message follows, which is not compared."""
    padding = ", pg_logical_emit_message(true, 'padding', '')" * transactional
    return f"SELECT pg_logical_emit_message({transactional}, '{prefix}', {content}){padding}"


class Statements:
    """Draws the statements of transactions. Some of them fail."""

    def __init__(self, seed: int) -> None:
        self.r, self.values = random.Random(seed), 0

    def key(self) -> int:
        return self.r.randrange(10)

    def value(self) -> str:
        self.values += 1
        return self.r.choice([f"'v{self.values}'"] * 5 + ["NULL", "''"])

    def write(self) -> tuple[str, bool]:
        """A statement, and whether its changes may come in any order."""
        t, a, b, v = self.r.choice(TABLES), self.key(), self.key(), self.value()
        insert = f"INSERT INTO {t} (id, u, v) VALUES ({a}, {b}, {v})"
        upsert = insert if t == "heap" else f"{insert} ON CONFLICT (id) DO UPDATE SET v = excluded.v"
        several = t != "deferred"  # its trigger fires at COMMIT, in the order of the rows
        choices = [
            (insert, False), (upsert, False), (upsert, False), (f"{insert} ON CONFLICT DO NOTHING", False),
            (f"{insert}, ({b}, {a}, NULL), ({a + 10}, NULL, 'far') ON CONFLICT DO NOTHING", False),
            (f"UPDATE {t} SET v = {v} WHERE id = {a}", t == "heap"),
            (f"UPDATE {t} SET u = {b} WHERE id = {a}", t == "heap"),
            (f"UPDATE {t} SET id = {b} WHERE id = {a}", t in UNORDERED),
            (f"DELETE FROM {t} WHERE id = {a}", t in UNORDERED),
            (f"UPDATE {t} SET v = {v} WHERE id IN ({a}, {b})", True),
            (f"UPDATE {t} SET v = v WHERE u > {a}", True),
            (f"DELETE FROM {t} WHERE id > {a + 5}", True),
            (f"DO $$ BEGIN {upsert}; {insert}; EXCEPTION WHEN integrity_constraint_violation THEN "
             f"INSERT INTO journal VALUES ({a}, {b}, 'caught'); END $$", False),
            (f"MERGE INTO {t} t USING (VALUES ({a})) s (id) ON t.id = s.id WHEN MATCHED AND t.u > {b} THEN DELETE "
             f"WHEN MATCHED THEN UPDATE SET v = {v} WHEN NOT MATCHED THEN INSERT (id, u) VALUES (s.id, {b})",
             t in UNORDERED)]
        if several:
            choices.append((f"WITH gone AS (DELETE FROM {t} WHERE id = {a} RETURNING id) "
                            "INSERT INTO journal SELECT id, NULL, 'moved' FROM gone", True))
        return self.r.choice(choices)

    def step(self) -> list[str]:
        kind = self.r.random()
        if kind < 0.07:
            return [self.r.choice(SCHEMA_CHANGES)]
        if kind < 0.12:
            return [emit("outbox", f"coalesce({self.value()}, 'x')", self.r.random() < 0.7)]
        text, unordered = self.write()
        return [f"{emit('any order')}; {text}; {emit('end')}" if unordered else text]

    def transaction(self) -> list[str]:
        if self.r.random() < 0.3:
            return self.step()
        if self.r.random() < 0.05:
            return ["SELECT pg_replication_origin_session_setup('far away')", "BEGIN",
                    f"SELECT pg_replication_origin_xact_setup('1/{self.values:X}', '2020-01-01')", *self.step(),
                    "COMMIT", "SELECT pg_replication_origin_session_reset()"]
        out = [f"BEGIN ISOLATION LEVEL {self.r.choice(['READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'])}"]
        savepoints = 0
        for _ in range(self.r.randrange(1, 9)):
            kind = self.r.random()
            if kind < 0.12:
                savepoints += 1
                out.append(f"SAVEPOINT s{savepoints}")
            elif kind < 0.24 and savepoints:
                savepoints = self.r.randint(1, savepoints)
                out.append(f"ROLLBACK TO s{savepoints}")
            else:
                out += self.step()
        return out + ["COMMIT" if self.r.random() < 0.93 else "ROLLBACK"]


class Stream:
    """One slot's messages, without what differs between servers."""

    def __init__(self, session: Session, slot: str, options: str, is_ours: bool) -> None:
        self.session, self.slot, self.is_ours = session, slot, is_ours
        self.options = options if is_ours else options.replace(", 'origin', 'any'", "")
        self.relations: dict[int, tuple[Any, ...]] = {}
        self.data, self.at, self.lsn = b"", 0, 0
        works(session, f"SELECT pg_create_logical_replication_slot('{slot}', 'pgoutput')")

    def take(self, form: str) -> Any:
        value, = struct.unpack_from("!" + form, self.data, self.at)
        self.at += struct.calcsize("!" + form)
        return value

    def text(self) -> bytes:
        start, self.at = self.at, self.data.index(0, self.at) + 1
        return self.data[start:self.at - 1]

    def describe(self) -> None:
        oid, name = self.take("I"), (self.text(), self.text(), self.take("c"))
        columns = [(self.take("B"), self.text(), min(self.take("I"), 16384), self.take("i"))
                   for _ in range(self.take("H"))]
        self.relations[oid] = (*name, tuple(columns))

    def message(self, data: bytes) -> tuple[Any, ...] | None:
        self.data, self.at, kind = data, 1, chr(data[0])
        if kind == "R":
            self.describe()
        elif kind in "IUD":
            return kind, self.relations[self.take("I")], data[self.at:]
        elif kind == "T":
            count, flags = self.take("I"), self.take("B")
            return kind, flags, [self.relations[self.take("I")][1] for _ in range(count)]
        elif kind == "M" and not data[10:].startswith(b"padding"):
            return kind, data[1], data[10:]
        elif kind in "BCO":
            return kind, data[1:] if kind == "O" else b""
        return None

    def read(self) -> list[tuple[Any, ...]]:
        rows = works(self.session, f"SELECT lsn - '0/0', encode(data, 'hex') FROM pg_logical_slot_get_binary_changes("
                     f"'{self.slot}', NULL, NULL, 'proto_version', '1', 'messages', 'true', {self.options})")
        out: list[tuple[Any, ...]] = []
        unordered_from = 0
        for lsn, data in rows:
            message = self.message(bytes.fromhex(data))
            if message is None:
                continue
            if self.is_ours and message[0] not in "BO":
                assert int(lsn) > self.lsn, f"the LSN of {message} does not rise"
                self.lsn = int(lsn)
            if message[0] == "M" and message[2].startswith(b"end\0"):
                out[unordered_from:] = sorted(out[unordered_from:], key=repr)
            out.append(message)
            if message[0] == "M":
                unordered_from = len(out)
        return out


def works(session: Session, text: str) -> Any:
    answer = session(text, 120)
    assert not isinstance(answer, Error), f"{text}: {answer}"
    return answer


def run(theirs: Session, ours: Session, statements: list[str], tell: Callable[[str], None]) -> None:
    """Within a block, a statement that fails is undone by itself, so that the others still commit."""
    in_block = False
    for text in statements:
        guards = in_block and not text.startswith(("SAVEPOINT", "ROLLBACK", "COMMIT"))
        if guards:
            works(theirs, "SAVEPOINT guard")
        expected = theirs(text, 120)
        tell(f"{text};  -- {expected}")
        if guards and isinstance(expected, Error):
            works(theirs, "ROLLBACK TO guard")
            works(ours, "SAVEPOINT guard")
        got = ours(text, 120)
        assert getattr(got, "state", "") == getattr(expected, "state", ""), f"{text}: {got} instead of {expected}"
        if guards and isinstance(got, Error):
            works(ours, "ROLLBACK TO guard")
        in_block = text.startswith("BEGIN") or in_block and text not in ("COMMIT", "ROLLBACK")


def compare(name: str, expected: list[tuple[Any, ...]], got: list[tuple[Any, ...]]) -> None:
    if got == expected:
        return
    at = next((i for i, pair in enumerate(zip(expected, got)) if pair[0] != pair[1]), min(len(expected), len(got)))
    around = ["\n".join(map(repr, side[max(0, at - 3):at + 4])) for side in (expected, got)]
    raise AssertionError(f"stream {name} differs at message {at}\nPostgreSQL:\n{around[0]}\nQuorate:\n{around[1]}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", nargs="?", type=int, default=1)
    parser.add_argument("count", nargs="?", type=int, default=150)
    parser.add_argument("--round", type=int, default=25, help="transactions between two comparisons")
    args = parser.parse_args()
    theirs = Session(start_postgres(wal_level="logical").port)
    nodes = [Session(port) for port in cluster.start_three()]
    for session in theirs, nodes[0]:
        works(session, SCHEMA)
        works(session, "SELECT pg_replication_origin_create('far away')")
    works(nodes[0], INTERLEAVE)
    streams = [(name, Stream(theirs, name, options, False),
                Stream(nodes[-1], name, options, True)) for name, options in STREAMS.items()]
    statements, messages = Statements(args.seed), 0
    for done in range(0, args.count, args.round):
        told: list[str] = []
        try:
            for _ in range(min(args.round, args.count - done)):
                run(theirs, statements.r.choice(nodes), statements.transaction(), told.append)
            # Only a commit that has written something flushes a last nontransactional message.
            works(theirs, f"COMMENT ON TABLE unsent IS '{done}'")
            for name, expected, got in streams:
                sent = expected.read()
                compare(name, sent, got.read())
                messages += len(sent)
        except AssertionError as difference:
            print("\n".join(told), difference, sep="\n")
            return 1
    print(f"{args.count} transactions gave the same {messages} messages")
    return 0


if __name__ == "__main__":
    sys.exit(main())
