"""Calls the functions, operators, aggregates and casts of the catalog with large and awkward arguments under a
timeout. Lists the calls that block the reactor, outlast the timeout or meet a defect."""

import argparse
import itertools
import math
import random
import re
import sys
import time
from collections.abc import Iterator
from typing import Any

from edge_values import VALUES
from held_node import BLOCKED_MS_MAX, LATE_SECONDS_MAX, Node, state_of

Call = tuple[str, tuple[str, ...]]  # a template with {} for each argument, and their types or values

TIMEOUT_MS = 100
LARGE_BYTES = 6_000_000
STORED_BYTES_MAX = 8_000_000  # larger values are computed by each call
CALLS = """
SELECT CASE prokind WHEN 'a' THEN 'aggregate ' ELSE '' END || quote_ident(nspname) || '."' || proname || '"('
       || substr(repeat(', {}', pronargs), 3) || ')', proargtypes::text, provariadic
  FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE prokind IN ('f', 'a') AND pronargs > 0
UNION ALL
SELECT CASE oprleft WHEN 0 THEN '' ELSE '{} ' END || oprname || ' {}', concat_ws(' ', nullif(oprleft, 0), oprright), 0
  FROM pg_operator
UNION ALL
SELECT '{}::"' || typname || '"', castsource::text, 0 FROM pg_cast JOIN pg_type t ON t.oid = casttarget
UNION ALL
SELECT '{}::"' || typname || '"', '25', 0 FROM pg_type WHERE typtype IN ('b', 'r', 'm')
UNION ALL
SELECT '{}::text', oid::text, 0 FROM pg_type WHERE typtype IN ('b', 'r', 'm')
"""
POLYMORPHIC = [
    {"anyelement": "text", "anyarray": "_text", "anyrange": "numrange", "anymultirange": "nummultirange"},
    {"anyelement": "int4", "anyarray": "_int4", "anyrange": "int4range", "anymultirange": "int4multirange"},
    {"anyelement": "numeric", "anyarray": "_numeric", "anyrange": "numrange", "anymultirange": "nummultirange"},
    {"anyelement": "jsonb", "anyarray": "_jsonb", "anyrange": "int8range", "anymultirange": "int8multirange"},
]
# Small values that make much work, beside those of edge_values.py.
AWKWARD = {
    "int4": ["1", "30", "32000", "100000", "50000000", "2147483647", "-100000"],
    "int8": ["1", "32000", "50000000", "9223372036854775807"],
    "text": ["a", "", "a*b|a", "(a*)*\\1b", "(a{200}){200}", "%a_%b", "g", "hex", "base64", "escape", "UTF8", "LATIN1",
             "sha512", "NFKD", "%1$999999s" * 50, "$2a$13$" + "a" * 22],
    "numeric": ["0.5", "1.0000001", "1e131071", "1e-16383", "5999", "2147483647"],
    "_int4": ["{2000,2000}", "{1}"],
    "_text": ["{a}", "{0}"],
    "jsonpath": ["$.**", "$.**.**.**", "$[*] ? (@ == $[*])", '$.** ? (@ like_regex "a*b|(a*)\\\\1c")', "$.keyvalue()"],
    "interval": ["1 microsecond", "1000 years"],
}
# These run on the reactor's thread however large the argument is. Each gets every large value of its type.
HARD = [
    ("aggregate json_agg({})", "jsonb"), ("aggregate jsonb_agg({})", "jsonb"),
    ("aggregate json_object_agg('a', {})", "jsonb"), ("aggregate array_agg({})", "_int4"),
    ("has_table_privilege({}, 'SELECT')", "text"), ("has_table_privilege('pg_class', {})", "text"),
    ("has_column_privilege({}, 'a', 'SELECT')", "text"), ("has_type_privilege({}, 'USAGE')", "text"),
    ("pg_get_serial_sequence({}, 'a')", "text"), ("{}::regoperator", "text"), ("{}::regtype", "text"),
    ("gen_salt({})", "text"), ("timezone({}, timetz '12:00+05')", "text"),
    ("length({}, 'WIN1258')", "bytea"), ("pg_options_to_table({})", "_text"), ("pg_get_viewdef({})", "text"),
]


def large_values(size: int) -> dict[str, list[str]]:
    """By type, expressions for values of about so many bytes."""
    def repeated(piece: str, before: str = "", after: str = "", most: int = size) -> str:
        return f"'{before}' || repeat('{piece}', {min(size, most) // len(piece.encode())}) || '{after}'"

    def joined(item: str, bytes_each: int, brackets: str, most: int = size) -> str:
        return (f"(SELECT '{brackets[0]}' || string_agg({item}, ',') || '{brackets[1]}' "
                f"FROM generate_series(1, {min(size, most) // bytes_each}) g)")

    json = [joined("g::text", 8, "[]"), joined("format('\"%s\":%1$s', g)", 18, "{}"),
            joined("format('[%s]', g)", 10, "[]"), repeated("a", '"', '"'),
            f"repeat('[', 500) || {repeated('1,', '', '1')} || repeat(']', 500)"]
    points = "format('(%s,%s)', g, g % 7)"
    texts = [repeated("a"), repeated("a", "", "b", size // 2), repeated("äß漢 "), repeated(" "), repeated("9"),
             repeated("\u0301\u0316", "a"), repeated("%_"), repeated("a."), repeated("(a)|"), repeated("\\\\"), json[0],
             joined("g::text", 8, "{}"), joined("chr(g % 50000 + 200)", 4, "[]")]
    values = {
        "text": texts, "varchar": texts[:4], "bpchar": texts[:4],
        "bytea": [repeated("a"), repeated("a", "", "b", size // 2), repeated("ä")],
        "json": json, "jsonb": json,
        "citext": texts[:3], "hstore": [joined("g || '=>' || g", 20, "  "), repeated("a", "a=>")],
        "jsonpath": [repeated("1,", "$[", "1]", 50_000), repeated("a", '$."', '"', 900_000)],  # more is refused
        "numeric": [repeated("9", most=131_000), repeated("7", "1.", most=16_000), repeated("3", most=60_000)],
        "bit": [repeated("10")], "varbit": [repeated("10"), repeated("0"), repeated("0", "", "1", size // 2)],
        "_int4": [joined("g::text", 4, "{}"), joined("(-g)::text", 4, "{}"), repeated("1,", "{", "1}")],
        "_text": [joined("g::text", 7, "{}"), repeated("a,", "{", "a}"), repeated("a", "{", "}")],
        "_numeric": [joined("g || '.5'", 7, "{}"), repeated("1e100000,", "{", "1}", 200)],
        "_jsonb": [joined("g::text", 7, "{}")], "_float8": [joined("(1.0 / g)::text", 9, "{}")],
        "polygon": [joined(points, 16, "()"), joined(points, 16, "()", 20_000)], "path": [joined(points, 16, "[]")],
    }
    for name in "int4", "int8", "num":
        values[name + "multirange"] = [joined(f"format('[%s,%s)', 4 * g + {n}, 4 * g + {n + 1})", 20, "{}")
                                       for n in (0, 2)]
    return {name: [f'({e})::"{name}"' for e in expressions] for name, expressions in values.items()}


class Arguments:
    """Keeps large values in tables, so that a call's time is its own."""

    def __init__(self, cursor: Any, size: int) -> None:
        self.cursor, self.size, self.large = cursor, size, large_values(size)
        self.tables: dict[str, str] = {}
        self.numbers = itertools.count()

    def choices(self, name: str) -> list[str]:
        small = AWKWARD.get(name) or VALUES.get(name, ["1"])[1:][-2:] or ["1"]
        quoted = ["'" + text.replace("'", "''") + f"'::\"{name}\"" for text in small]
        return self.large.get(name, []) * (1 + len(small) // 8) + quoted

    def source(self, expression: str) -> str:
        if expression.startswith("'") or self.size > STORED_BYTES_MAX:
            return f"(SELECT {expression} AS v OFFSET 0)"
        if expression not in self.tables:
            self.tables[expression] = f"large_{self.size}_{next(self.numbers)}"
            self.cursor.execute(f"CREATE TABLE {self.tables[expression]} AS SELECT {expression} AS v")
        return self.tables[expression]

    def forget(self, values: tuple[str, ...]) -> None:
        """So that a repeated call also stores its values again."""
        for value in self.tables.keys() & values:
            self.cursor.execute(f"DROP TABLE {self.tables.pop(value)}")

    def query(self, template: str, values: tuple[str, ...]) -> str:
        sources = ", ".join(f"{self.source(v)} a{i}" for i, v in enumerate(values))
        result = template.removeprefix("aggregate ").format(*(f"a{i}.v" for i in range(len(values))))
        if template.startswith("aggregate "):
            sources += ", generate_series(1, 20)"
        return f"SELECT count(r) FROM (SELECT {result} AS r FROM {sources} OFFSET 0) s"


def signatures(cursor: Any) -> list[Call]:
    cursor.execute("SELECT oid, typname FROM pg_type")
    names = {str(oid): name for oid, name in cursor.fetchall()}
    cursor.execute(CALLS)
    out = set()
    for template, oids, variadic in cursor.fetchall():
        types = [names.get(oid, "text").replace("compatible", "") for oid in oids.split()]
        if variadic and types[-1] != "any":
            template = "VARIADIC {}".join(template.rsplit("{}", 1))
        elif variadic:
            template, types = template[:-1] + ", {})", types + ["any"]
        if re.search('"percentile_|"mode"', template):
            template = re.sub(r"(, )?\{\}\)$", ") WITHIN GROUP (ORDER BY {})", template)
        for bound in POLYMORPHIC:
            element = {"any": bound["anyelement"], "anynonarray": bound["anyelement"]}
            out.add((template, tuple({**bound, **element}.get(t, t) for t in types)))
    return sorted(out)


def drawn_calls(arguments: Arguments, chosen: list[Call], draws: int, seed: int) -> Iterator[Call]:
    for template, types in chosen:
        rng = random.Random(f"{seed} {arguments.size} {template} {types}")  # the same whatever else is called
        choices = [arguments.choices(t) for t in types]
        if math.prod(map(len, choices)) <= draws:
            drawn = list(itertools.product(*choices))
        else:
            drawn = [tuple(map(rng.choice, choices)) for _ in range(draws)]
        yield from ((template, values) for values in dict.fromkeys(drawn))


def hard_calls(arguments: Arguments) -> Iterator[Call]:
    for template, name in HARD:
        yield from ((template, (value,)) for value in arguments.large[name])


def call(node: Node, cursor: Any, query: str) -> tuple[str, float, int]:
    """Its SQLSTATE, its seconds, and the milliseconds of long steps since the last call."""
    began = time.time()
    state = state_of(cursor, query)
    return state, time.time() - began, node.blocked_ms()


def count_faults(node: Node, arguments: Arguments, calls: Iterator[Call]) -> int:
    cursor, count, faults = None, 0, 0
    for template, values in calls:
        if cursor is None or cursor.connection.closed:
            cursor = node.connect()
            cursor.execute(f"SET statement_timeout = {TIMEOUT_MS}")
        state, took, blocked = call(node, cursor, arguments.query(template, values))
        if blocked > BLOCKED_MS_MAX and not cursor.connection.closed:
            print(f"repeated after a step of {blocked} ms: {template.format(*values)}", flush=True)
            arguments.forget(values)
            state, took_again, blocked = call(node, cursor, arguments.query(template, values))
            took = max(took, took_again)
        count += 1
        if blocked > BLOCKED_MS_MAX or took > TIMEOUT_MS / 1000 + LATE_SECONDS_MAX or cursor.connection.closed:
            faults += 1
            print(f"{state} after {took:.1f} s, blocked {blocked} ms: {template.format(*values)}", flush=True)
    print(f"{count} calls with values of {arguments.size} bytes, {faults} faults", flush=True)
    return faults


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("port")
    parser.add_argument("http")
    parser.add_argument("--all", action="store_true", help="every signature, not 150 of those with large types")
    parser.add_argument("--hard", action="store_true", help="only the fixed calls that a whole run ends with")
    parser.add_argument("--draws", type=int, help="calls for each signature and size (1; with --all 4)")
    parser.add_argument("--bytes", type=int, nargs="+", help="sizes of values (900000; with --all also 6000000)")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--only", default="", help="a pattern for the signatures")
    parser.add_argument("--start", default="", help="leave out the signatures that sort before this text")
    options = parser.parse_args()
    node = Node(options.port, options.http)
    setup = node.connect()
    setup.execute('CREATE EXTENSION pgcrypto; CREATE EXTENSION "uuid-ossp"')
    setup.execute("CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE EXTENSION unaccent")
    calls = [c for c in signatures(setup) if c[0] >= options.start and re.search(options.only, c[0].format(*c[1]))]
    if not (options.all or options.only or options.start):
        calls = random.Random(options.seed).sample([c for c in calls if set(c[1]) & set(large_values(1))], 150)
    draws = options.draws or (4 if options.all else 1)
    # Two of the first size are just small enough for a call on the reactor's own thread.
    sizes = [] if options.hard else options.bytes or [900_000] + [LARGE_BYTES] * options.all
    by_size = {size: Arguments(setup, size) for size in sizes + [LARGE_BYTES]}
    faults = sum(count_faults(node, by_size[size], drawn_calls(by_size[size], calls, draws, options.seed))
                 for size in sizes)
    if options.hard or not (options.only or options.start):
        faults += count_faults(node, by_size[LARGE_BYTES], hard_calls(by_size[LARGE_BYTES]))
    sys.exit(faults > 0)


if __name__ == "__main__":
    main()
