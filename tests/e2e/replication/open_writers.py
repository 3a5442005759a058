#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Publications change beside open writers, on their node and on another. The stream must be that of PostgreSQL."""

import time

from script import cluster, start_postgres
from servers import SLOWER
from sessions import Error, Session

POSTGRES = start_postgres(wal_level="logical").port
PORT, OTHER_PORT, _ = cluster.start_three()
TABLES = """
CREATE SCHEMA a; CREATE SCHEMA b;
CREATE TABLE a.t (id int PRIMARY KEY, v text); CREATE TABLE b.u (LIKE a.t INCLUDING ALL);
CREATE TABLE b.root (LIKE a.t INCLUDING ALL) PARTITION BY RANGE (id);
INSERT INTO a.t VALUES (0), (9)"""
ATTACH = "ALTER TABLE b.root ATTACH PARTITION a.t DEFAULT"
ALTER, AGAIN = "ALTER PUBLICATION p", "DROP PUBLICATION p; CREATE PUBLICATION p"
# The publication, and a change that does not wait for writers.
BESIDE = [
    ("FOR TABLE a.t, b.u", f"{ALTER} DROP TABLE a.t"),
    ("FOR TABLE b.u", f"{ALTER} ADD TABLE a.t"),
    ("FOR TABLE b.u; CREATE PUBLICATION q FOR TABLE a.t", f"{ALTER} ADD TABLE a.t"),
    ("FOR TABLE a.t", f"{ALTER} SET TABLE b.u"),
    ("FOR TABLE a.t", f"{ALTER} SET (publish = 'update')"),
    ("FOR TABLE a.t WITH (publish = 'delete')", f"{ALTER} SET (publish = 'insert, update')"),
    ("FOR TABLE a.t WHERE (id > 3)", f"{ALTER} SET TABLE a.t WHERE (id < 3)"),
    ("FOR TABLE a.t", f"{ALTER} SET TABLE a.t (id)"),
    ("FOR TABLES IN SCHEMA a", f"{ALTER} DROP TABLES IN SCHEMA a"),
    ("FOR TABLES IN SCHEMA b", f"{ALTER} ADD TABLES IN SCHEMA a"),
    ("FOR ALL TABLES", f"{AGAIN} FOR TABLE b.u"),
    ("FOR TABLE b.u", f"{AGAIN} FOR ALL TABLES"),
    ("FOR TABLE a.t; CREATE PUBLICATION q FOR TABLE b.u", f"{ALTER} RENAME TO r; ALTER PUBLICATION q RENAME TO p"),
    (f"FOR TABLE b.root; {ATTACH}", f"{ALTER} DROP TABLE b.root"),
    (f"FOR TABLE b.root; {ATTACH}", f"{ALTER} SET (publish_via_partition_root)"),
]
# Changes that wait.
BEHIND = [
    ("FOR TABLES IN SCHEMA a", "ALTER TABLE a.t SET SCHEMA b"),
    ("FOR TABLES IN SCHEMA b", "ALTER TABLE a.t SET SCHEMA b"),
    ("FOR TABLE b.root", ATTACH),
    (f"FOR TABLE b.root; {ATTACH}", "ALTER TABLE b.root DETACH PARTITION a.t"),
    ("FOR TABLE a.t", "ALTER TABLE a.t REPLICA IDENTITY FULL"),
]
BEFORE = ("INSERT INTO a.t VALUES (5, 'x'), (1, 'y'); INSERT INTO b.u VALUES (1); UPDATE a.t SET v = 'z' WHERE id = 5; "
          "DELETE FROM a.t WHERE id = 0")
AFTER = ("INSERT INTO a.t VALUES (7), (2); INSERT INTO b.u VALUES (2); UPDATE a.t SET v = 'w' WHERE id = 1; "
         "DELETE FROM a.t WHERE id = 7; DELETE FROM a.t WHERE id = 9")
# What each of three open transactions writes before the change, and after it.
WRITERS = [(BEFORE, AFTER), ("INSERT INTO a.t VALUES (6)", "SELECT"),
           ("INSERT INTO a.t VALUES (4)", "SAVEPOINT s; INSERT INTO a.t VALUES (8); ROLLBACK TO s; "
            "INSERT INTO a.t VALUES (3), (-1)")]


def run(session, text):
    answer = session(text, 60 * SLOWER)
    assert not isinstance(answer, Error), f"{text}: {answer}"
    return answer


def expect(got, wanted):
    assert got == wanted, f"{got!r} instead of {wanted!r}"


def is_waiting(session, observer):
    end = time.time() + 20 * SLOWER
    while not run(observer, "SELECT 1 FROM pg_locks WHERE NOT granted"):
        if session.ready(0.02) or time.time() > end:
            return False
    return True


class Server:
    def __init__(self, port, other_port):
        self.admin = Session(port)
        self.writers = [Session(other_port), Session(port), Session(other_port)]
        run(self.admin, "CREATE PUBLICATION p")
        run(self.admin, "SELECT pg_create_logical_replication_slot('s', 'pgoutput')")

    def begin_case(self, publication, title):
        run(self.admin, "DROP SCHEMA IF EXISTS a, b CASCADE; DROP PUBLICATION IF EXISTS p, q, r; CREATE PUBLICATION p; "
            + TABLES)
        run(self.admin, f"{AGAIN} {publication}; SELECT pg_logical_emit_message(true, 'case', $${title}$$)")

    def beside(self, publication, change):
        self.begin_case(publication, f"{publication}: {change}")
        for writer, (before, _) in zip(self.writers, WRITERS):
            run(writer, f"BEGIN ISOLATION LEVEL READ COMMITTED; {before}")
        run(self.admin, change)
        for writer, (_, after) in zip(self.writers, WRITERS):
            run(writer, f"{after}; COMMIT")
            # Transactions that share no row could commit in either order.
            run(self.admin, "SELECT count(*) FROM a.t")
        self.writers.reverse()

    def behind(self, publication, change):
        self.begin_case(publication, f"{publication}: {change}")
        run(self.writers[0], f"BEGIN ISOLATION LEVEL READ COMMITTED; {BEFORE}")
        self.admin.send(change)
        assert is_waiting(self.admin, self.writers[1]), f"{change} does not wait"
        run(self.writers[0], f"{AFTER}; COMMIT")
        assert not isinstance(self.admin.result(60 * SLOWER), Error), change

    def within(self, publication, change):
        self.begin_case(publication, f"{publication}: {change}, by the writer")
        run(self.admin, f"{BEFORE}; {change}; {AFTER}")

    def stream(self):
        """The messages of each case, with the names of tables for their OIDs."""
        cases, names, case = {}, {}, []
        for row in run(self.admin, "SELECT encode(data, 'hex') FROM pg_logical_slot_get_binary_changes('s', NULL, "
                       "NULL, 'proto_version', '1', 'publication_names', 'p', 'messages', 'true')"):
            data = bytes.fromhex(row[0])
            if data[:1] == b"R":
                names[data[1:5]] = data[5:].split(b"\0")[1]
            elif data[:1] == b"M":
                case = cases.setdefault(data[19:].decode(), [])
            elif data[:1] in b"IUD":
                case.append((data[:1], names[data[1:5]], data[5:]))
        return cases


def compare_with_postgres(ours):
    theirs = Server(POSTGRES, POSTGRES)
    for server in theirs, ours:
        for case in BESIDE:
            server.beside(*case)
            server.within(*case)
        for case in BEHIND:
            server.behind(*case)
    expected, got = theirs.stream(), ours.stream()
    expect(len(expected), 2 * len(BESIDE) + len(BEHIND))
    wrong = [f"{case}\n  PostgreSQL: {sent}\n  Quorate:    {got.get(case)}" for case, sent in expected.items()
             if got.get(case) != sent]
    assert not wrong, "\n".join(wrong)


def new_slot(ours):
    """It waits for the writer, whose first rows pgoutput leaves out. test_decoding gets their net changes."""
    admin, writer = ours.admin, ours.writers[0]
    ours.begin_case("FOR TABLE b.u", "new slot")
    run(writer, "BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO a.t VALUES (1); DELETE FROM a.t WHERE id = 0")
    run(admin, "SELECT pg_create_logical_replication_slot('all', 'test_decoding')")
    run(admin, "CREATE PUBLICATION q FOR ALL TABLES")
    admin.send("SELECT pg_create_logical_replication_slot('new', 'pgoutput')")
    assert is_waiting(admin, ours.writers[1]), "a new slot does not wait"
    run(writer, "UPDATE a.t SET v = 'x' WHERE id = 1; DELETE FROM a.t WHERE id = 9; COMMIT")
    assert not isinstance(admin.result(60 * SLOWER), Error)
    expect(run(admin, "SELECT count(*) FROM pg_logical_slot_get_binary_changes('new', NULL, NULL, "
               "'proto_version', '1', 'publication_names', 'q')"), [["0"]])
    expect([row[0] for row in run(admin, "SELECT data FROM pg_logical_slot_get_changes('all', NULL, NULL) "
                                  "WHERE data LIKE 'table%'")],
           ["table a.t: DELETE: id[integer]:0", "table a.t: DELETE: id[integer]:9",
            "table a.t: INSERT: id[integer]:1 v[text]:'x'"])


def dropped_publication(ours):
    ours.begin_case("FOR TABLE a.t", "dropped")
    run(ours.writers[0], "BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO a.t VALUES (1)")
    run(ours.admin, "DROP PUBLICATION p")
    run(ours.writers[0], "COMMIT")
    expect(len(ours.stream()["dropped"]), 1)


quorate = Server(PORT, OTHER_PORT)
compare_with_postgres(quorate)
new_slot(quorate)
dropped_publication(quorate)
