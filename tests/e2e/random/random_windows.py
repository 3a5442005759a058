#!/usr/bin/env python3
"""Prints a table and random window queries over it, whose results don't depend on the order of peers.

    random_windows.py SEED COUNT
"""

import random
import sys

rng = random.Random(int(sys.argv[1]))
pick = rng.choice
SPECIAL = ["NaN", "Infinity", "-Infinity"]
DAYS = [f"2026-0{m}-{d:02}" for m in (1, 2) for d in (1, 2, 4, 28)] + ["infinity"]
SPANS = ["'0'", "'1 day'", "'36 hours'", "interval '1 month'", "'2 hours'"]
# name: type, values, offsets for RANGE
COLUMNS = {
    "i": ("int", range(-5, 12), ["0", "1", "4", "3000000000"]),
    "n": ("numeric", [k / 4 for k in range(40)] + SPECIAL, ["0", "1.5", "3", "'Infinity'"]),
    "f": ("float8", [k / 2 for k in range(20)] + SPECIAL, ["0", "0.5", "3", "'Infinity'"]),
    "d": ("date", DAYS, SPANS),
    "z": ("timestamptz", DAYS, SPANS),
    "c": ("time", ["00:30", "02:00", "04:00", "23:00"], SPANS),
    "t": ("timetz", ["00:30+00", "02:00+00", "03:00+01", "04:00+00", "23:00-08"], SPANS),
    "v": ("interval", ["1 day", "3 hours", "2 days", "1 mon"], SPANS),
    "s": ("text", ["a", "b", "c" * 30], []),
}
AGGREGATES = ["count(*)", "count(s)", "sum(i)", "avg(i)", "sum(id::int8)", "sum(id * 0.5)", "avg(id * 0.5)", "sum(f)",
              "min(s)", "max(d)", "max(n)", "bool_or(i > 9)", "bit_xor(i)", "sum(v)", "var_pop(i)"]
RANKS = ["rank()", "dense_rank()", "percent_rank()", "cume_dist()"]
BY_POSITION = ["row_number()", "ntile(7)", "ntile(abs(i) + 1)", "lag(s)", "lead(id, i)", "lag(n, 2, id)",
               "first_value(id)", "last_value(id)", "nth_value(id, 3)", "array_agg(i)", "string_agg(s, ',')"]
BOUNDS = ["UNBOUNDED PRECEDING", "{} PRECEDING", "CURRENT ROW", "{} FOLLOWING", "UNBOUNDED FOLLOWING"]


def call():
    unit = pick(["", "ROWS", "RANGE", "RANGE", "GROUPS"])
    unique = unit == "ROWS" or rng.random() < 0.3
    keys, offsets = [pick(list(COLUMNS))], ["0", "1", "2", "9", "70"]
    if unit == "RANGE" and (unique or keys == ["s"]):
        keys = ["id"]
    elif unit == "RANGE":
        offsets = COLUMNS[keys[0]][2]
    elif unique:
        keys.append("id")
    window = pick(["", "", "PARTITION BY s ", "PARTITION BY id % 2, i > 3 "]) + "ORDER BY "
    window += ", ".join(k + pick(["", " DESC"]) + pick(["", " NULLS FIRST", " NULLS LAST"]) for k in keys)
    if unit:
        start = rng.randint(0, 3)
        bounds = (BOUNDS[b].format(pick(offsets)) for b in (start, rng.randint(max(start, 1), 4)))
        window += f" {unit} BETWEEN " + " AND ".join(bounds)
        window += pick(["", "", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP", " EXCLUDE TIES"])
    function = pick(AGGREGATES + RANKS + (BY_POSITION * 2 if unique else []))
    if function in AGGREGATES and rng.random() < 0.2:
        function += " FILTER (WHERE i % 3 <> 0)"
    return f"{function} OVER ({window})"


print("CREATE TABLE w (id int PRIMARY KEY, " + ", ".join(f"{k} {c[0]}" for k, c in COLUMNS.items()) + ");")
for row in range(140):
    values = ("NULL" if rng.random() < 0.1 else f"'{pick(c[1])}'" for c in COLUMNS.values())
    print(f"INSERT INTO w VALUES ({row}, {', '.join(values)});")
for _ in range(int(sys.argv[2])):
    calls = ", ".join(f"{call()} AS c{k}" for k in range(rng.randint(1, 3)))
    query = f"SELECT id, {calls} FROM w WHERE id < {pick([1, 10, 25, 25, 140])}"
    if rng.random() < 0.3:
        query = f"SELECT * FROM ({query}) q WHERE id % 3 = 0"
    print(f"{query} ORDER BY id{pick(['', ' DESC LIMIT 5'])};")
