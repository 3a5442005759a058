#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Random prepared writes by key, through the leaseholder and its followers, give what PostgreSQL gives.

  random_writes.py [SEED [COUNT]]
"""

import difflib
import random
import re
import sys
from collections.abc import Callable, Sequence

import psycopg

from script import cluster, start_postgres

SEED, COUNT = map(int, sys.argv[1:] + ["1", "400"][len(sys.argv) - 1:])
draw = random.Random(SEED)
told: list[str] = []  # each statement and its answer
turn = 0

SCHEMA = f"""
CREATE TABLE shops (id int PRIMARY KEY, name text NOT NULL DEFAULT 'new', total numeric(5, 2) DEFAULT 0);
CREATE TABLE goods (note text, shop int REFERENCES shops, gone int DEFAULT 1, code text, n int CHECK (n < 9),
  ratio float4 DEFAULT 0.5, sold bool, tag int UNIQUE, PRIMARY KEY (shop, code), CHECK (n <> tag));
CREATE INDEX ON goods (n) INCLUDE (note);
CREATE INDEX ON goods (length(note)) WHERE sold;
CREATE TABLE sales (id serial PRIMARY KEY, shop int REFERENCES shops, n int NOT NULL, tag int UNIQUE, turn serial);
CREATE TABLE log (n int, note varchar(30));
CREATE INDEX ON log (n);
CREATE TABLE wide (id numeric PRIMARY KEY, {", ".join(f"c{i} int DEFAULT {i}" for i in range(70))});
CREATE INDEX ON wide (c66, c2);
CREATE VIEW few AS SELECT shop, code, n FROM goods WHERE n < 5 WITH CHECK OPTION;
CREATE FUNCTION sell(s int, k int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN
  UPDATE shops SET total = total + 1 WHERE id = s;
  INSERT INTO sales (shop, n, tag) VALUES (s, 1, k) RETURNING id INTO k;
  RETURN k;
EXCEPTION WHEN unique_violation THEN RETURN -1; END $$;
INSERT INTO shops VALUES (0), (1), (2), (3);
INSERT INTO goods (shop, code, n) SELECT id, code, id FROM shops, unnest('{{a,b}}'::text[]) code;
INSERT INTO wide VALUES (1.0), (2.00);
ALTER TABLE goods DROP gone, ADD later text DEFAULT 'from before the column was added'"""

VALUES: dict[str, Callable[[], object]] = {
    "id": lambda: draw.randrange(5),
    "n": lambda: draw.randrange(10),
    "tag": lambda: draw.randrange(30),
    "code": lambda: draw.choice(["a", "b", "a code that is too long to stand in a datum"]),
    "text": lambda: draw.choice("xy") * draw.choice([0, 1, 25, 300]),
    "size": lambda: draw.choice([1, 1, 70_000, 300_000]),
}
ONE, SOME = "WHERE shop = :id AND code = :code", "WHERE shop = :id AND code IN (:code, :code, 'b')"
STATEMENTS = [
    "INSERT INTO shops (id, name) VALUES (:id, :text) RETURNING *",
    "INSERT INTO goods (shop, code, n, tag) VALUES (:id, :code, :n, :tag) RETURNING goods, xmax = 0",
    "INSERT INTO goods (code, shop, note, sold) VALUES (:code, :id, :text, true), ('b', 1, :text, DEFAULT)",
    "INSERT INTO few (shop, code, n) VALUES (:id, 'c' || :tag || :tag, :n)",
    "INSERT INTO sales (shop, n, tag) VALUES (:id, :n, :tag) RETURNING id, turn",
    "INSERT INTO sales (shop, n) VALUES (1, :n), (1, :n), (:n, 1) RETURNING id, turn",
    "INSERT INTO log VALUES (:n, :text), (:n, 'second') RETURNING *",
    "INSERT INTO log DEFAULT VALUES",
    "INSERT INTO wide (id, c66) VALUES (:id, :n)",
    "UPDATE shops SET total = total + 10.0 / :n WHERE id = :id RETURNING total, md5(name)",
    "UPDATE shops SET name = repeat('z', :size) WHERE id IN (:id, :id) RETURNING length(name)",
    f"UPDATE goods SET n = n + 1, ratio = n {ONE} RETURNING ratio, later",
    f"UPDATE goods SET note = :text, sold = :n > 3 {SOME} RETURNING code, note || later",
    f"UPDATE goods SET later = note, note = later {SOME} RETURNING goods",
    f"UPDATE goods SET n = :n {ONE}",
    f"UPDATE goods SET tag = :tag {ONE}",
    "UPDATE wide SET c66 = c67 + :n, c67 = c1 WHERE id = :id RETURNING id, c69, c3",
    "UPDATE wide SET c68 = :n WHERE id = :id",
    f"DELETE FROM goods {ONE} RETURNING later, 10 / n",
    "DELETE FROM sales WHERE id IN (:tag, :tag, :tag)",
    "DELETE FROM shops WHERE id = :id + 4",
    "DELETE FROM wide WHERE id = :n RETURNING c68",
    f"SELECT later, code, n + 1 FROM goods {SOME} FOR UPDATE",
    f"SELECT * FROM goods {ONE} FOR SHARE",
    f"SELECT code, note FROM goods {SOME}",
    "SELECT n, note FROM goods WHERE n = :n",
    "SELECT sell(:id, :tag)",
]


def run(connection: psycopg.Connection, text: str, values: Sequence[str | None] = ()) -> bool:
    told.append(f"{text} {[value and value[:5] for value in values]}")
    try:
        cursor = connection.execute(text, values, prepare=True)
    except psycopg.Error as error:
        told.append(f"  ERROR {error.sqlstate} {error.diag.message_primary}")
        return False
    told.append(f"  {cursor.statusmessage} {sorted(map(str, cursor.fetchall())) if cursor.description else ''}")
    return True


def run_random(connection: psycopg.Connection) -> bool:
    text = draw.choice(STATEMENTS)
    values = [None if draw.random() < 0.04 else str(VALUES[kind]()) for kind in re.findall(r":(\w+)", text)]
    # Each node has its own block of a sequence's values.
    if ("INTO sales" in text or "sell" in text) and turn != 0:
        return True
    return run(connection, re.sub(r":\w+", "%s", text), values)


def run_block(connection: psycopg.Connection) -> None:
    level = draw.choice(["SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"])
    run(connection, f"BEGIN ISOLATION LEVEL {level}")
    for i in range(draw.randrange(1, 12)):
        if i == 0 or draw.random() < 0.5:
            run(connection, "SAVEPOINT s")
        if not run_random(connection):
            run(connection, "ROLLBACK TO s")
    if draw.random() < 0.1:
        run(connection, "SET TRANSACTION READ ONLY")
        run(connection, "DELETE FROM wide WHERE id = 1")
    run(connection, "COMMIT")


def answers(ports: list[int]) -> list[str]:
    global turn
    draw.seed(SEED)
    told.clear()
    # PostgreSQL's custom plans take parameters for constants, which may fail without a row (docs/sql/differences.md).
    connections = [psycopg.connect(host="127.0.0.1", port=port, user="postgres", autocommit=True,
                                   options="-c plan_cache_mode=force_generic_plan") for port in ports]
    for statement in re.split(r";\n(?=CREATE|INSERT|ALTER)", SCHEMA):
        connections[0].execute(statement)
    for _ in range(COUNT):
        turn = draw.randrange(3)
        (run_block if draw.random() < 0.3 else run_random)(connections[turn % len(ports)])
    for rows in ("id, md5(name), total FROM shops", "* FROM goods", "* FROM sales", "* FROM log", "* FROM wide"):
        run(connections[0], f"SELECT {rows}")
    return told.copy()


difference = list(difflib.unified_diff(answers([start_postgres().port]), answers(cluster.start_three()), n=1))
assert not difference, "\n".join([f"seed {SEED}", *difference[:40]])
