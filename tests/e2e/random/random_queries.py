#!/usr/bin/env python3
"""Prints random tables with nulls and indexes, and random queries and writes over them: joins, sub-queries, WITH,
grouping, views, windows and set operations. Some tables have partitions or children.
Some queries have parameters, and some are sent by a role with policies.

    random_queries.py SEED COUNT
"""

import random
import re
import sys

from random_grouping import Grouping

rng = random.Random(int(sys.argv[1]))
pick = rng.choice
NUMBERS = ["id", "a", "b"]
INDEXES = ["(a)", "(a)", "(b)", "(a DESC)", "(b NULLS FIRST)", "(b, a)", "(a, b DESC)", "(s)", "(s DESC)", "(b, s)",
           "(a) INCLUDE (b, s)", "(a) WHERE b > 2", "((a + b))",
           "(total(a, b))", "(ending(s))", "(b) WHERE is_small(a)"]
# They are not declared immutable, and may be indexed only because they are inlined.
FUNCTIONS = ["total(x int8, y int) RETURNS int8 LANGUAGE sql STABLE AS 'SELECT x + y'",
             "ending(s text) RETURNS text LANGUAGE sql AS 'SELECT right(s, 2)'",
             "is_small(x int8) RETURNS bool LANGUAGE sql RETURN x < 40"]
# What the checks of children say. A child gets the rows that pass its check, also by a null.
CHILD_CHECKS = ["id < 8", "id >= 8 AND id < 300", "a BETWEEN 3 AND 12", "b IN (1, 2)", "b = 0", "a > 12 AND b <= 5",
                "s IN ('3', '12', '1é')", "a < 5 OR b = 3", "b IS NULL"]
PATTERNS = ["1%", "12%", "2_", "%3", "", "é%", "1\\%%", "3", "1é%"]
LARGE = ["t0", "t1"]  # above the size up to which the planner treats all tables alike
SMALL = ["t2", "t3"]
VIEWS = {
    "grouped": "AS SELECT min(id) id, a, max(b) b, min(s) s FROM t0 GROUP BY a",
    "numbered": "AS SELECT id, (row_number() OVER (PARTITION BY b ORDER BY id))::int a, b, s FROM t1",
    "united": "AS SELECT * FROM t1 UNION ALL SELECT * FROM t2",
    "optional": "AS SELECT x.id, x.a, y.b, x.s FROM t0 x LEFT JOIN t1 y ON y.id = x.a",
    "guarded": "WITH (security_barrier) AS SELECT * FROM t0 WHERE b > 0",
    "invoked": "WITH (security_invoker) AS SELECT DISTINCT ON (a) * FROM t1 ORDER BY a, id"}
POLICIES = ["b <> 1", "a > 100 OR s LIKE '1%'", "b IN (SELECT b FROM t2)", "id % 3 = 0 AND b < length(current_user)",
            "EXISTS (SELECT FROM t0 WHERE t0.id = t1.a AND t0.b = 2)"]
aliases = 0
parents: set[str] = set()


def chance(p):
    return rng.random() < p


def make_table(name):
    rows = rng.randint(1050, 1300) if name in LARGE else pick([0, 5, 12, 30])
    key = pick([", PRIMARY KEY (id)"] * 3 + [", UNIQUE (id)", ", UNIQUE (b, id)", ""])
    print(f"DROP TABLE IF EXISTS {name} CASCADE;")
    create = f"CREATE TABLE {name} (id int, a {pick(['int', 'int8'])}, b int, s {pick(['text', 'varchar(9)'])}{key})"
    partitioned = chance(0.2)
    if partitioned:
        create += (f" PARTITION BY RANGE (id); CREATE TABLE {name}_rest PARTITION OF {name} DEFAULT;"
                   f" CREATE TABLE {name}_low PARTITION OF {name} FOR VALUES FROM (0) TO (8)")
    print(f"{create};")
    for index in rng.sample(INDEXES, rng.randint(1, 4)):
        print(f"CREATE INDEX ON {name} {index};")
    values = []
    for i in range(rows):
        row = [rng.randint(0, rows // 2), int(rng.expovariate(0.4)), f"'{rng.randint(0, 150)}{pick(['', 'é', '%'])}'"]
        values.append(f"({i}, " + ", ".join("NULL" if chance(0.1) else str(v) for v in row) + ")")
    if values:
        print(f"INSERT INTO {name} VALUES {', '.join(values)};")
    parents.discard(name)
    if not partitioned and chance(0.35):
        parents.add(name)
        make_children(name)


def make_children(name: str) -> None:
    """Moves rows into children and grandchildren. Some have more columns, or their columns in another order."""
    family = [name]
    for check in rng.sample(CHILD_CHECKS, rng.randint(1, 4)):
        parent, child = pick([name, pick(family)]), f"{name}_{len(family)}"
        if parent == name and chance(0.4):
            print(f"CREATE TABLE {child} AS SELECT s, 1 AS own, b, a, id FROM {name} LIMIT 0;"
                  f" ALTER TABLE {child} ALTER id SET NOT NULL, ADD CHECK ({check}), INHERIT {name};")
        else:
            print(f"CREATE TABLE {child} (extra{len(family)} int DEFAULT 1, CHECK ({check})) INHERITS ({parent});")
        if chance(0.6):
            print(f"CREATE INDEX ON {child} {pick(INDEXES)};")
        print(f"WITH moved AS (DELETE FROM ONLY {parent} WHERE ({check}) IS NOT FALSE AND id % 4 > 0 RETURNING *)"
              f" INSERT INTO {child} (id, a, b, s) SELECT id, a, b, s FROM moved;")
        family.append(child)


def make_views_and_policy() -> None:
    for name, definition in VIEWS.items():
        print(f"CREATE VIEW {name} {definition};")
    print(f"ALTER TABLE t1 ENABLE ROW LEVEL SECURITY; CREATE POLICY shown ON t1 USING ({pick(POLICIES)});")
    print(f"GRANT SELECT ON {', '.join(LARGE + SMALL + list(VIEWS))} TO reader;")


def alias():
    global aliases
    aliases += 1
    return f"r{aliases}"


def literal() -> str:
    return "NULL" if chance(0.04) else str(rng.randint(0, pick([5, 12, 12, 700])))


def constant():
    """The marks let sent() make it a parameter."""
    return f"`{literal()}`"


def sent(text: str) -> str:
    values = re.findall("`(.*?)`", text)
    if not values or chance(0.7):
        return text.replace("`", "")
    numbers = iter(range(1, len(values) + 1))
    body = re.sub("`.*?`", lambda _: f"${next(numbers)}", text)
    return (f"SET plan_cache_mode = {pick(['auto', 'force_generic_plan', 'force_custom_plan'])};\n"
            f"PREPARE q ({', '.join(['int'] * len(values))}) AS {body}\n"
            f"EXECUTE q ({', '.join(values)}); EXECUTE q ({', '.join(literal() for _ in values)}); DEALLOCATE q;")


def simple(r):
    c = f"{r}.{pick(NUMBERS)}"
    return pick([
        f"{c} = {constant()}", f"{c} = {constant()}", f"{c} {pick(['<', '<=', '>', '>=', '<>'])} {constant()}",
        f"{c} BETWEEN {constant()} AND {constant()}", f"{c} IS {pick(['', '', 'NOT '])}NULL",
        f"{c} {pick(['', '', 'NOT '])}IN ({constant()}, {constant()}, {constant()})",
        f"{c} = ANY ('{{{literal()},{literal()}}}')", f"{r}.s LIKE '{pick(PATTERNS)}'", f"{r}.a + {r}.b IN (7, 9)",
        pick([f"total({r}.a, {r}.b) {pick(['=', '<'])} {constant()}", f"ending({r}.s) = '{pick(['12', '1é', '3'])}'",
              f"is_small({r}.a) AND {r}.b = {constant()}", f"{r}.s IN ('3', '{pick(['12', '13', '1é'])}')"]),
        f"{r}.s ~ '^1{pick(['', '2', '2?', '2*é', '.%'])}'",
        f"{c} {pick(['= ANY', '<> ALL'])} (ARRAY[{', '.join(constant() for _ in range(6))}, 0])"])


def link(x, y, joins=False):
    """By columns with many values, so that results stay small."""
    text = f"{x}.s = {y}.s" if chance(0.1) else f"{x}.{pick(['id', 'a'])} = {y}.{pick(['id', 'a'])}"
    if chance(0.05):
        text = f"{x}.id = {y}.a AND {x}.id = (SELECT max(id) FROM t0 WHERE id = {y}.a)" if joins else text
    return text + pick(["", "", "", f" AND {x}.b {pick(['=', '<', '<>'])} {y}.b", f" AND {simple(pick([x, y]))}"])


def subquery(r, tables, depth):
    z, no = alias(), pick(["", "NOT "])
    where = condition([z], depth + 1)
    member = f"{r}.{pick(NUMBERS)} {no}IN (SELECT {z}.{pick(NUMBERS)} FROM"
    return pick([
        f"{no}EXISTS (SELECT FROM {pick(tables)} {z} WHERE {link(z, r)})",
        f"{no}EXISTS (SELECT FROM {pick(tables)} {z} WHERE {link(z, r)} AND {simple(z)})",
        f"{member} {pick(tables)} {z} WHERE {where})", f"{member} {pick(tables)} {z} WHERE {where})",
        f"{member} {pick(SMALL)} {z} WHERE {z}.b = {r}.b)",
        # These fail if they run for a row that does not need them.
        f"CASE WHEN {r}.b > 0 THEN (SELECT 6 / {r}.b) > 1 ELSE {simple(r)} END",
        f"coalesce({r}.b, pg_backend_pid() * 0, (SELECT id FROM t0)) < {constant()}",
        f"{r}.b < (SELECT {pick(['count', 'max'])}({z}.b) FROM {pick(SMALL)} {z} WHERE {link(z, r)})"])


def condition(names, depth=0):
    r, kind = pick(names), rng.random()
    if kind < 0.3 and depth < 2:
        return subquery(r, SMALL + (LARGE * 2 if depth == 0 else []), depth)
    if kind < 0.45:
        return "(" + " OR ".join(simple(r) for _ in range(rng.randint(2, 3))) + ")"
    if kind < 0.65 and depth < 2:
        return f"({condition(names, depth + 1)} {pick(['AND', 'AND', 'OR'])} {condition(names, depth + 1)})"
    return simple(r)


def derived():
    z = alias()
    rest = f"FROM {pick(LARGE + SMALL)} {z} WHERE {condition([z], 1)}"
    return pick([f"(SELECT * {rest})", f"(SELECT * {rest} ORDER BY id {pick(['', 'DESC'])} LIMIT 300)",
                 f"(SELECT min(id) id, a, max(b) b, min(s) s {rest} GROUP BY a)",
                 f"(SELECT id, a, (count(*) OVER (PARTITION BY a))::int b, s {rest})",
                 f"(SELECT id, a, b, s FROM (SELECT *, {pick(['rank', 'dense_rank'])}() OVER (ORDER BY {pick(NUMBERS)})"
                 f" place {rest}) n WHERE place {pick(['<', '<=', '=', '>'])} {constant()})",
                 f"(SELECT * {rest} {pick(['UNION ALL', 'UNION', 'EXCEPT', 'INTERSECT ALL'])} "
                 f"SELECT * FROM {pick(LARGE + SMALL)} {z} WHERE {simple(z)})"])


def windowed(r: str, body: str) -> str:
    """Rows that tie in the order are equal in all that is returned."""
    keys = [f"{r}.{c}" for c in rng.sample(NUMBERS, pick([1, 2]))]
    order = [key + pick(["", " DESC"]) for key in keys]
    window = pick([f"ORDER BY {', '.join(order)}", f"PARTITION BY {keys[0]} ORDER BY {order[-1]}", f"ORDER BY {r}.s"])
    by_row = [] if ".s" in window else ["row_number()", f"lead({keys[0]}, 2)"]
    call = pick(["rank()", "count(*)", f"sum({r}.b)", "percent_rank()", *by_row])
    return f"SELECT {', '.join(keys)}, {call} OVER ({window}) x {body} ORDER BY {', '.join(order)}, x LIMIT 7;"


def query():
    names = [alias() for _ in range(pick([1, 1, 2, 2, 2, 3, 4]))]
    head = f"WITH w AS {pick(['', 'MATERIALIZED '])}{derived()} " if chance(0.15) else ""
    body = "FROM"
    for i, r in enumerate(names):
        source = derived() if chance(0.2) else pick(LARGE * 2 + SMALL + ["w"] * (4 if head else 0))
        source = pick(list(VIEWS)) if chance(0.15) else source
        source = f"ONLY {source}" if source in LARGE + SMALL and chance(0.1) else source
        kind = pick(["", "", "", "LEFT ", "LEFT ", "RIGHT ", "FULL "])
        on = link(r, pick(names[:i]), kind != "FULL ") if i else ""
        body += f" {kind}JOIN {source} {r} ON {on}" if i else f" {source} {r}"
    if chance(0.85):
        body += " WHERE " + " AND ".join(condition(names) for _ in range(pick([1, 1, 2])))
    if chance(0.1):
        return head + windowed(pick(names), body)
    if chance(0.3):
        r = pick(names)
        keys = [f"{r}.{c}" for c in rng.sample(NUMBERS + ["s"], pick([1, 1, 2]))]
        order = ", ".join(k + pick(["", " DESC"]) for k in keys)
        return f"{head}SELECT {', '.join(keys)} {body} ORDER BY {order} LIMIT {pick(['1', '7', '5 OFFSET 3'])};"
    if chance(0.1):
        return f"{head}SELECT count(*) FROM (SELECT {body} LIMIT 20) q;"
    product = " * ".join(f"coalesce({r}.{pick(NUMBERS)} + 2, 1)" for r in names)
    return f"{head}SELECT count(*), sum(1::int8 * {product}){pick(['', f', max({names[-1]}.s)'])} {body};"


def insert_sets() -> str:
    """Set-returning functions in one row of VALUES run side by side."""
    def numbers() -> str:
        # PostgreSQL would not call a function that is added to a constant NULL (docs/sql/differences.md).
        return pick([f"generate_series({constant()}, 9)", f"unnest(ARRAY[{constant()}, 1, {constant()}])", constant(),
                     f"generate_series(1, generate_series(0, 3)) + (SELECT {constant()}::int)", "DEFAULT",
                     f"generate_series(0, (SELECT max(b) FROM {pick(SMALL)}))"])
    words = pick(["regexp_split_to_table('a b é', ' ')", "'x'", "unnest('{1,NULL}'::text[])", "generate_series(1, 2)"])
    return (f"WITH w AS (INSERT INTO made VALUES ({numbers()}, {numbers()}, {words}) RETURNING *) "
            "SELECT array_agg(w ORDER BY w) FROM w;")


def write():
    if chance(0.25):
        return insert_sets()
    # A child's check may refuse other values.
    change = pick(["UPDATE {} r SET a = a + {more}, b = b + {more}", "DELETE FROM {} r"])
    table = pick(LARGE)
    only = table in parents and chance(0.4)
    change = change.format("ONLY " * only + table, more=int(only or table not in parents))
    return (f"BEGIN; WITH w AS ({change} WHERE {condition(['r'])} RETURNING *) "
            "SELECT count(*), sum(id), sum(a) FROM w; ROLLBACK;")


grouping = Grouping(rng)
print("SET client_min_messages = warning; SET jit = off; SET timezone = 'UTC'; CREATE ROLE reader;")
print(*(f"CREATE FUNCTION {text};" for text in FUNCTIONS), sep="\n")
print("CREATE TABLE made (a int8 DEFAULT 7, b numeric(5, 1), s text);")
print(*grouping.types(), sep="\n")
for n in range(int(sys.argv[2])):
    aliases = 0
    if n % 250 == 0:
        for table in LARGE + SMALL:
            make_table(table)
        make_views_and_policy()
        print(*grouping.tables(), sep="\n")
    if n % 250 in (50, 80):
        print(f"ANALYZE {pick(LARGE) if n % 250 == 50 else ', '.join(LARGE + SMALL)};")
    if n % 10 == 0:
        print(*(f"SET enable_{way} = {chance(0.85)};" for way in ("seqscan", "nestloop", "mergejoin")))
    if chance(0.25):
        print(f"SET ROLE reader;\n{sent(query())}\nRESET ROLE;")
    else:
        print(write().replace("`", "") if chance(0.06) else grouping.query() if chance(0.35) else sent(query()))
