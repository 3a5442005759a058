#!/usr/bin/env python3
"""Prints tables with random policies, and random statements of a role that is under them.

    random_policies.py SEED COUNT

A restrictive policy hides the rows with s = 0, and the statements divide by s.
"""

import random
import sys

rng = random.Random(int(sys.argv[1]))
pick = rng.choice
TABLES = ["keyed", "heap", "parted"]
HIDING = ["s > 0", "abs(s) = 1", "s IN (SELECT n FROM listed)", "EXISTS (SELECT FROM listed WHERE n = s)",
          "s = (SELECT min(n) FROM listed)", "s + random() >= 1"]


def condition(t: str) -> str:
    n = rng.randint(0, 5)
    return pick([f"{t}.a <> {n}", f"{t}.a >= {n}", f"{t}.a IN (1, 2, {n})", f"{t}.b IS NOT NULL", f"{t}.id % 7 <> {n}",
                 f"{t}.id < {n * 9}", f"({t}.a = {n} OR {t}.id = {n})", f"{t}.a = current_setting('app.a')::int",
                 f"{t}.b IN (SELECT n FROM listed)", f"NOT EXISTS (SELECT FROM listed WHERE n = {t}.a + {n})", "true"])


def curious(t: str) -> str:
    n = rng.randint(1, 9)
    probe = pick([f"1 / {t}.s = 1", f"({t}.id = {n} OR {t}.id / {t}.s > 9)", f"{t}.a / {t}.s IN (SELECT n FROM listed)",
                  f"EXISTS (SELECT FROM listed WHERE n >= 1 / {t}.s)"])
    return f"{probe} AND {pick([condition(t), 'true', f'{t}.id = {n}', f'{t}.id = abs({n})'])}"


def new_policies(table: str) -> None:
    print(f"ALTER POLICY hiding ON {table} USING ({pick(HIDING)});")
    for n in range(4):
        command = pick(["ALL", "SELECT", "INSERT", "UPDATE", "DELETE"]) if n else "ALL"
        clauses = "" if command == "INSERT" else f" USING ({condition(table)})"
        if command not in ("SELECT", "DELETE") and rng.random() < 0.5:
            clauses += f" WITH CHECK ({condition(table)})"
        print(f"DROP POLICY IF EXISTS p{n} ON {table}; CREATE POLICY p{n} ON {table} "
              f"AS {'RESTRICTIVE' if n == 3 else 'PERMISSIVE'} "
              f"FOR {command} TO {pick(['PUBLIC', 'reader', 'reader', 'postgres'])}{clauses};")


def query() -> str:
    x, y = (f"{pick([*TABLES, 'barred'])} {alias}" for alias in "xy")
    link = f"y.{pick(['id', 'a', 'id / y.s'])} = x.{pick(['id', 'b', 'b / x.s'])}"
    return pick([
        f"SELECT id FROM {x} WHERE {curious('x')} ORDER BY id {pick(['', 'DESC LIMIT 3', 'FOR UPDATE'])}",
        f"SELECT {pick(['count(*)', 'max(id)', 'sum(b)'])} FROM {x} WHERE {condition('x')}",
        f"SELECT count(*), sum(x.id), sum(y.id) FROM {x} {pick(['', 'LEFT', 'RIGHT'])} JOIN {y} "
        f"ON {link} AND {curious('y')}",
        f"SELECT count(*), sum(x.id), sum(y.id) FROM {x} FULL JOIN {y} ON {link} WHERE {condition('x')}",
        f"SELECT sum(id) FROM {x} WHERE {pick(['', 'NOT'])} EXISTS (SELECT FROM {y} WHERE {link} AND {curious('y')})",
        f"SELECT id, (SELECT count(*) FROM {y} WHERE {link}) FROM (SELECT * FROM {x}) x "
        f"WHERE {curious('x')} ORDER BY id"])


def write(table: str) -> str:
    change = f"SET {pick('ab')} = {rng.randint(0, 5)}"
    row = f"({rng.randint(30, 50)}, {rng.randint(0, 5)}, 1, 1)"
    return pick([
        f"UPDATE {table} {change}", f"DELETE FROM {table}", f"UPDATE {table} x {change} WHERE {curious('x')}",
        f"DELETE FROM {table} x USING {pick(TABLES)} y WHERE x.id = y.b AND {curious('x')}",
        f"INSERT INTO {table} VALUES {row} {pick(['', 'RETURNING id', 'ON CONFLICT DO NOTHING'])}",
        f"INSERT INTO keyed VALUES {row} ON CONFLICT (id) DO UPDATE {change}",
        f"MERGE INTO {table} x USING (VALUES {row}) v ON x.id = column1 AND 1 / x.s = 1 "
        f"WHEN MATCHED THEN {pick(['DELETE', f'UPDATE {change}'])} "
        "WHEN NOT MATCHED THEN INSERT VALUES (99, column2, 2, 1)"])


print(r"""\set ON_ERROR_STOP 0
\set VERBOSITY sqlstate
SET client_min_messages = error; SET jit = off; SET app.a = 2; CREATE ROLE reader;
CREATE TABLE listed (n int PRIMARY KEY); INSERT INTO listed VALUES (1), (3), (4); GRANT ALL ON listed TO reader;
CREATE TABLE keyed (id int PRIMARY KEY, a int, b int, s int); CREATE TABLE heap (LIKE keyed);
CREATE TABLE parted (LIKE keyed) PARTITION BY LIST (a); CREATE TABLE rest PARTITION OF parted DEFAULT;
CREATE TABLE few (s int, b int, a int, id int NOT NULL); ALTER TABLE parted ATTACH PARTITION few FOR VALUES IN (1, 2);
CREATE VIEW barred WITH (security_barrier) AS SELECT s, id, a, b + 0 AS b FROM keyed WHERE s IN (SELECT n FROM listed);
GRANT ALL ON barred TO reader;""")
for name in TABLES:
    rows = (f"({i}, {rng.randint(0, 5)}, {pick(['NULL', *'12345'])}, {pick('0111')})" for i in range(40))
    print(f"INSERT INTO {name} VALUES {', '.join(rows)}; CREATE INDEX ON {name} (a); GRANT ALL ON {name} TO reader;")
    print(f"ALTER TABLE {name} ENABLE ROW LEVEL SECURITY; CREATE POLICY hiding ON {name} AS RESTRICTIVE USING (s > 0);")
for i in range(int(sys.argv[2])):
    name = pick(TABLES)
    if i % 10 == 0:
        new_policies(name)
        print(f"SET enable_seqscan = {pick(['on', 'off'])};")
    print(f"BEGIN; SET LOCAL ROLE reader; {pick([query(), write(name)])}; RESET ROLE; "
          f"SELECT sum(id * a), sum(b) FROM {name}; ROLLBACK;")
