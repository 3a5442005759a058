#!/usr/bin/env python3
"""Prints a table with the types of ltree, cube, earthdistance and intarray, random indexes on it, and random searches
and writes with the operators that those indexes serve.

    random_extensions.py SEED COUNT
"""

import random
import sys
from typing import Callable

rng = random.Random(int(sys.argv[1]))
pick = rng.choice
LABELS = ["a", "a", "b", "A", "ab", "a_b", "b_a", "c1", "0"]
# One of each list is created.
INDEXES = [["gist (path)", "gist (path gist_ltree_ops (siglen = 16))"],
           ["gist (paths)"],
           ["gist (shape)"],
           ["btree (path)", "btree (shape)"],
           ["gist (ll_to_earth(lat, lng))"],
           ["gin (tags gin__int_ops)", "gist (tags gist__int_ops)", "gist (tags gist__intbig_ops)", "gin (tags)"]]


def several(draw: Callable[[], str], least: int, most: int, between: str = ", ") -> str:
    return between.join(draw() for _ in range(rng.randint(least, most)))


def formula(word: Callable[[], str], depth: int = 2) -> str:
    if depth == 0 or rng.random() < 0.35:
        return pick(["", "", "", "!"]) + word()
    return f"{pick(['', '', '', '!'])}({formula(word, depth - 1)} {pick('&&|')} {formula(word, depth - 1)})"


def path() -> str:
    return "'" + several(lambda: pick(LABELS), pick([0] + [1] * 9), 4, ".") + "'::ltree"


def label_pattern() -> str:
    return pick(LABELS) + pick(["", "", "", "", "@", "*", "%", "@*"])


def path_pattern() -> str:
    def level() -> str:
        if rng.random() < 0.3:
            return "*" + pick(["", "", "", "{1}", "{,1}", "{1,2}", "{0}"])
        times = pick([""] * 6 + ["{,1}", "{1,}"])
        return pick(["", "", "", "!"]) + several(label_pattern, 1, pick([1, 2]), "|") + times
    return f"'{several(level, 1, 3, '.')}{pick(['', '.*'])}'::lquery"


def shape(dimensions: int, size: int) -> str:
    def coordinate() -> float:
        return pick([rng.randint(-6, 6)] * 8 + [rng.uniform(-6, 6), rng.randint(-9, 9) * 1000])
    low = [coordinate() for _ in range(dimensions)]
    high = [x + rng.randint(-size, size) for x in low]
    return f"'{low}'::cube".replace("[", "(").replace("]", ")") if rng.random() < 0.2 else \
        f"cube(ARRAY{low}::float8[], ARRAY{high}::float8[])"


def place() -> str:
    """Around a city, the date line and a pole."""
    lat, lng = pick([(52.5, 13.4), (0, 179.99), (89.9, 0)])
    return f"{lat + rng.uniform(-0.05, 0.05):.4f}, {lng + rng.uniform(-0.05, 0.05):.4f}"


def tag() -> str:
    return str(pick([rng.randint(0, 7)] * 9 + [rng.randint(-100, 100)]))


def tags(most: int) -> str:
    return f"'{{{several(tag, pick([0] + [1] * 9), most)}}}'::int[]"


def row(number: int, dimensions: int) -> str:
    values = [path(), f"ARRAY[{several(path, 0, 2)}]::ltree[]", shape(dimensions, 3), tags(5)]
    return f"({number}, {', '.join('NULL' if rng.random() < 0.05 else v for v in values)}, {place()})"


def comparison(column: str, operators: str, value: str) -> str:
    operator = pick(operators.split())
    return f"{value} {operator} {column}" if rng.random() < 0.25 else f"{column} {operator} {value}"


def search(dimensions: int) -> str:
    column = pick(["path", "path", "paths"])
    return pick([
        comparison(column, "<@ @>", path()), comparison("path", "= < <= > >=", path()),
        comparison(column, "~", path_pattern()), comparison(column, "?", f"ARRAY[{several(path_pattern, 1, 2)}]"),
        comparison(column, "@", f"'{formula(label_pattern)}'::ltxtquery"),
        comparison("shape", "&& @> <@", shape(pick([dimensions] * 3 + [1, 2, 4]), pick([1, 9]))),
        f"shape {pick(['=', '<', '>='])} (SELECT shape FROM thing WHERE id = {rng.randrange(100)})",
        comparison("ll_to_earth(lat, lng)", "<@ @> &&", f"earth_box(ll_to_earth({place()}), {pick([300, 2000, 9e6])})"),
        comparison("tags", "&& @> <@ =", tags(2)), f"tags @@ '{formula(tag)}'::query_int"])


def statement(number: int, dimensions: int) -> str:
    where = search(dimensions)
    if rng.random() < 0.2:
        where += f" {pick(['AND', 'OR', 'AND NOT'])} {search(dimensions)}"
    kind = rng.randrange(20)
    if kind == 0:
        return f"INSERT INTO thing VALUES {row(1000 + number, dimensions)};"
    if kind == 1:
        return f"DELETE FROM thing WHERE id % 40 = {rng.randrange(40)} AND ({where});"
    if kind == 2:
        return (f"UPDATE thing SET (path, paths, shape, tags, lat, lng) = {row(0, dimensions).replace('0, ', '', 1)} "
                f"WHERE id % 40 = {rng.randrange(40)} AND ({where});")
    if kind == 3:
        column, operator = pick([("path", "<@"), ("path", "@>"), ("shape", "&&"), ("tags", "@>")])
        return (f"SELECT count(*), sum(x.id) FROM thing x JOIN thing y ON x.{column} {operator} y.{column} "
                f"WHERE y.id % 90 = {rng.randrange(90)};")
    return f"SELECT count(*), sum(id) FROM thing WHERE {where};"


def main() -> None:
    print("SET client_min_messages = warning; SET jit = off;")
    # PostgreSQL reads the table, because its index on ltree[] misses rows for patterns such as a{,1}.*.
    print("DO $$BEGIN IF to_regnamespace('quorate') IS NOT NULL THEN SET enable_seqscan = off;"
          " ELSE SET enable_indexscan = off; SET enable_bitmapscan = off; END IF; END$$;")
    print("CREATE EXTENSION ltree; CREATE EXTENSION earthdistance CASCADE; CREATE EXTENSION intarray;")
    for number in range(int(sys.argv[2])):
        if number % 300 == 0:
            dimensions = rng.randint(1, 4)  # of all stored cubes, since only then is their order PostgreSQL's
            print("DROP TABLE IF EXISTS thing; CREATE TABLE thing (id int PRIMARY KEY, path ltree, paths ltree[], "
                  "shape cube, tags int[], lat float8, lng float8);")
            steps = [f"CREATE INDEX ON thing USING {pick(choices)};" for choices in INDEXES]
            steps.append(f"INSERT INTO thing VALUES {', '.join(row(i, dimensions) for i in range(300))};")
            print(*rng.sample(steps, len(steps)), sep="\n")
        if number % 300 == 150:
            print("ANALYZE thing;")
        print(statement(number, dimensions))


main()
