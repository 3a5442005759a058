#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Each reason for which a statement starts over gives one outcome, however the statement is sent.

A statement writes row 1, waits for another session at row 2, and must then run again. Its effects show once.
A wrong guess is left out, since only a client's short statement guesses.
"""

from collections.abc import Callable

from script import three_ports
from sessions import Session

TABLES = """
DROP TABLE IF EXISTS item, part, told CASCADE;
CREATE TABLE item (id int PRIMARY KEY, n int);
INSERT INTO item VALUES (1, 0), (2, 0);
CREATE TABLE part (id int PRIMARY KEY, n int) PARTITION BY LIST (id);
CREATE TABLE part_1 PARTITION OF part FOR VALUES IN (1);
CREATE TABLE part_2 PARTITION OF part FOR VALUES IN (2);
CREATE TABLE told (id int);
CREATE OR REPLACE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS
  $$ BEGIN INSERT INTO told VALUES (NEW.id); RETURN NEW; END $$;
CREATE TRIGGER tell BEFORE UPDATE OF n ON item FOR EACH ROW WHEN (NEW.n >= 10) EXECUTE FUNCTION tell();
CREATE TRIGGER tell BEFORE INSERT ON part FOR EACH ROW EXECUTE FUNCTION tell()"""
RAISE = "UPDATE item SET n = n + 10"
FILL = "INSERT INTO part (id, n) SELECT id, 10 FROM item ORDER BY id"
# What the other session does, the statement, its table, and the rows that result.
REASONS = {
    "a conflict": ("UPDATE item SET n = 5 WHERE id = 2", RAISE, "item", [["1", "10"], ["2", "15"]]),
    "a moved row": ("UPDATE item SET id = 3 WHERE id = 2", RAISE, "item", [["1", "10"], ["3", "10"]]),
    "a further partition": ("LOCK TABLE part_2", FILL, "part", [["1", "10"], ["2", "10"]]),
    "a changed catalog": ("ALTER TABLE part_2 ADD CHECK (n < 100); CREATE INDEX ON part_2 (n)", FILL, "part",
                          [["1", "10"], ["2", "10"]]),
}
FORMS: dict[str, Callable[[Session, str], None]] = {
    "a simple query": Session.send,
    "the extended protocol": Session.send_extended,
    "a prepared statement": lambda s, text: s.send(f"PREPARE p AS {text}; EXECUTE p"),
    "a routine": lambda s, text: s.send(f"DO $$ BEGIN {text}; END $$"),
    "COPY": lambda s, text: s.send(f"COPY ({text} RETURNING id) TO STDOUT"),
}


def check(got: object, wanted: object, case: str) -> None:
    assert got == wanted, f"{case}: expected {wanted!r}, got {got!r}"


ports = three_ports()
other = Session(ports[0])
for reason, (obstacle, statement, table, rows) in REASONS.items():
    for form, send in FORMS.items():
        case = f"{reason} in {form}"
        check(other(TABLES), "CREATE TRIGGER", case)
        session = Session(ports[1])
        session("BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO told VALUES (0)")
        other(f"BEGIN; {obstacle}")
        send(session, statement)
        assert session.waits(0.1), f"{case}: {session.result()!r}"
        check(other("COMMIT"), "COMMIT", case)
        answer = session.result()
        check(session("COMMIT"), "COMMIT", f"{case} gave {answer!r}")
        check(session(f"SELECT id, n FROM {table} ORDER BY id"), rows, case)
        check(session("SELECT id FROM told ORDER BY id"), [["0"], *[row[:1] for row in rows]], case)
        session.close()
