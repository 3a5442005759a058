#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Calls every function, aggregate, operator, cast and collation of the catalog with large and awkward arguments, under
a timeout. Lists the calls that hold the reactor for over 100 ms, compute on after their timeout, take more memory
than the node has for them, or meet a defect. So that nothing escapes unnoticed, it also lists each signature that it
cannot call and each type for which it has no large value.

Without options it calls a sample of them. The soak gives --all.
"""

import argparse
import glob
import itertools
import os
import random
import re
import shlex
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from held_node import BLOCKED_MS_MAX, CANCELED, LATE_SECONDS_MAX, SLOWER, Node, state_of
from large_arguments_values import ALWAYS_SMALL, MARKS, LargeValues, Value, repeated, small_values
from script import cluster, end

# Long enough for a call to get past the loops that count their work.
TIMEOUT_MS = 300
HUNG_SECONDS = 15 * SLOWER
# Many values are refused above the first size. Calls leave the reactor's thread when all arguments together have 2 MiB.
SIZES = MODEST, TWO_IN_PLACE, ONE_IN_PLACE, APART = 50_000, 1_000_000, 2_000_000, 6_000_000
COLLATED_SIZES = [8_000, 240_000, 240_000, ONE_IN_PLACE]

OPTIONS = ["kk", "ks-identic", "kb-kc-kf-upper-kn-ka-shifted", "ks-level1-kr-grek"]
SETUP = [
    "CREATE TYPE pair AS (a text, b int[])", "CREATE TYPE mood AS ENUM ('ok')",
    *(f"""CREATE COLLATION "{o}" (provider = icu, locale = 'und-u-{o}', deterministic = {i % 2 == 0})"""
      for i, o in enumerate(OPTIONS)),
]
FUNCTIONS = """
SELECT quote_ident(nspname) || '."' || proname || '"', proargtypes::text, provariadic <> 0, aggkind
  FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace LEFT JOIN pg_aggregate ON aggfnoid = p.oid
 WHERE pronargs > 0
"""
OPERATORS_AND_CASTS = """
SELECT CASE oprleft WHEN 0 THEN '' ELSE '{} ' END || oprname || ' {}', concat_ws(' ', nullif(oprleft, 0), oprright)
  FROM pg_operator
UNION ALL
SELECT '{}::"' || typname || '"', castsource::text FROM pg_cast JOIN pg_type t ON t.oid = casttarget
"""
POLYMORPHIC = [
    {"anyelement": "text", "anyarray": "_text", "anyrange": "numrange", "anymultirange": "nummultirange"},
    {"anyelement": "int4", "anyarray": "_int4", "anyrange": "int4range", "anymultirange": "int4multirange"},
    {"anyelement": "numeric", "anyarray": "_numeric", "anyrange": "numrange", "anymultirange": "nummultirange"},
    {"anyelement": "jsonb", "anyarray": "_jsonb", "anyrange": "int8range", "anymultirange": "int8multirange"},
    {"anyelement": "pair", "anyarray": "_pair", "anyrange": "numrange", "anymultirange": "nummultirange"},
]
# No client has a value of these types, and these functions may end the test's own session.
NO_VALUES = {"internal", "record", "trigger", "void", "unknown", "pg_node_tree"}
LEFT_OUT = r'"pg_(terminate|cancel)_backend"'
# The catalog lists these for its tools, and SQL can't call most of them. Casts reach the input and output of types.
ONLY_LISTED = r'(_in|_out|unknownin|send|typmodin|typmodout|_validator)"'

# A template is an expression, with {} for each argument. After `aggregate` it gets 20 rows; after `from` it is an
# item of FROM; after `select` it is the rest of a query over the rows r(v), which are its arguments.
SORT = "select v FROM r ORDER BY v{collate}"
COLLATED = [SORT, "select DISTINCT v{collate} FROM r", "select max(v{collate}) FROM r", "{}{collate} < {}",
            "lower({}{collate}) = upper({})", "initcap({}{collate}) = {}", "{}{collate} ILIKE {}",
            "{}::citext{collate} < {}::citext", "hashtext({}{collate}) = length({})"]
OF_EACH_TYPE = [SORT.format(collate=""), "select DISTINCT v FROM r", "select lag(v) OVER (PARTITION BY v) FROM r",
                "{0} = ANY (ARRAY[{1}, {1}])", "greatest({}, {})", "ROW({}, {})::text", "to_jsonb(ARRAY[{}, {}])"]
TREE = "'(VALUES (' || quote_literal({0}) || ', ' || quote_literal({1}) || ')) x(k, p)', 'k', 'p'"
CELLS = "'VALUES (' || quote_literal({0}) || ', ' || quote_literal({1}) || ', ' || quote_literal({0}) || ')'"
# The functions that take SQL or need a list of columns, by a pattern for their names.
BY_HAND = {
    "connectby": [(f"from {{name}}({TREE}, {{1}}, 0, '') t(k text, p text, l int, b text)", "text text"),
                  (f"from {{name}}({TREE}, 'k', {{1}}, 0, {{0}}) t(k text, p text, l int, b text, n int)",
                   "text text")],
    "crosstab": [(f"from {{name}}({CELLS}) t(k text, v text)", "text text"),
                 (f"from {{name}}({CELLS}, 'SELECT ' || quote_literal({{1}})) t(k text, v text)", "text text")],
    r"crosstab\d": [(f"from {{name}}({CELLS})", "text text")],
    "ts_stat": [("from {name}('SELECT ' || quote_literal({0}) || '::tsvector', {1})", "tsvector text")],
    "json_to_record(set)?": [('from {name}({0}) t("1" text, "2" int[])', "json")],
    "jsonb_to_record(set)?": [('from {name}({0}) t("1" text, "2" int[])', "jsonb")],
}
# Calls that once had a fault, or that run on the reactor's thread however large their argument is.
HARD = [
    ("aggregate json_agg({})", "jsonb"), ("aggregate jsonb_agg({})", "jsonb"),
    ("aggregate json_object_agg('a', {})", "jsonb"), ("aggregate array_agg({})", "_int4"),
    ("has_table_privilege({}, 'SELECT')", "text"), ("has_table_privilege('pg_class', {})", "text"),
    ("has_column_privilege({}, 'a', 'SELECT')", "text"), ("has_type_privilege({}, 'USAGE')", "text"),
    ("pg_get_serial_sequence({}, 'a')", "text"), ("{}::regoperator", "text"), ("{}::regtype", "text"),
    ("gen_salt({})", "text"), ("timezone({}, timetz '12:00+05')", "text"),
    ("dmetaphone({})", "text"), ("information_schema._pg_expandarray({})", "oidvector"),
    ("ROW({})::text", "polygon"), ("encode({}, 'escape')", "bytea"),
    ("length({}, 'WIN1258')", "bytea"), ("pg_options_to_table({})", "_text"), ("pg_get_viewdef({})", "text"),
    ("ROW({})::text", "pg_snapshot"), ("'a'::tsvector @@ {}", "tsquery"),
    ("select DISTINCT v FROM r", "datemultirange"),
]


class Signature(NamedTuple):
    template: str
    types: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.template} ({', '.join(self.types)})"


class Process:
    """What the system tells of the node."""

    def __init__(self, pid: str) -> None:
        self.folder = f"/proc/{pid}"
        self.given_up: set[str] = set()

    def megabytes(self, field: str) -> int:
        return int(re.findall(rf"{field}:\s*(\d+)", Path(self.folder, "status").read_text())[0]) // 1024

    def reset_peak(self) -> int:
        Path(self.folder, "clear_refs").write_text("5")
        return self.megabytes("VmRSS")

    def computing(self) -> dict[str, float]:
        """The processor seconds of each compute thread that is at work."""
        found = {}
        for path in set(glob.glob(f"{self.folder}/task/*/stat")) - self.given_up:
            try:
                fields = Path(path).read_text().split()
            except OSError:
                continue
            if fields[1:3] == ["(compute)", "R"]:
                found[path] = (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
        return found

    def computes_on(self) -> bool:
        """Waits for the compute threads, for as much processor time as a cancellation may take."""
        first = self.computing()
        while busy := {path: now - first[path] for path, now in self.computing().items() if path in first}:
            if max(busy.values()) > LATE_SECONDS_MAX:
                self.given_up |= busy.keys()
                return True
            time.sleep(0.01)
        return False


class Caller:
    def __init__(self, node: Node, process: Process, megabytes_max: int) -> None:
        self.node, self.process, self.megabytes_max = node, process, megabytes_max
        self.large = LargeValues(node.connect())
        self.cursor: Any = None
        self.calls = self.faults = 0
        self.running: tuple[float, str] | None = None
        threading.Thread(target=self.watch, daemon=True).start()

    def watch(self) -> None:
        """A node that hangs can't be asked anything, so the run ends."""
        while not (running := self.running) or time.monotonic() < running[0] + HUNG_SECONDS:
            time.sleep(1)
        print(f"hangs: {running[1]}", flush=True)
        end(1)

    def report(self, text: str) -> None:
        self.faults += 1
        print(text, flush=True)

    def query(self, template: str, values: tuple[Value, ...]) -> str | None:
        sources = [self.large.source(v) for v in values]
        if None in sources:
            return None
        form, _, rest = template.partition(" ")
        if form == "select":
            rows = " UNION ALL ".join(f"SELECT v FROM {source} a" for source in sources)
            return f"WITH r AS ({rows}) SELECT count(c) FROM (SELECT {rest} OFFSET 0) s(c)"
        tables = ", ".join(f"{source} a{i}" for i, source in enumerate(sources))
        call = (rest if form in ("from", "aggregate") else template).format(*(f"a{i}.v" for i in range(len(values))))
        if form == "from":
            return f"SELECT count(*) FROM {tables}, {call}"
        if form == "aggregate":
            has_direct_argument = "({}) WITHIN GROUP" in template
            tables += ", generate_series(1, 20)" + " GROUP BY a0.v" * has_direct_argument
        return f"SELECT count(r) FROM (SELECT {call} AS r FROM {tables} OFFSET 0) s"

    def once(self, query: str, shown: str) -> tuple[str, str]:
        """Its SQLSTATE, and its fault if it has one."""
        if self.cursor is None or self.cursor.connection.closed:
            self.cursor = self.node.connect()
            self.cursor.execute(f"SET statement_timeout = {TIMEOUT_MS}; SET client_min_messages = error")
        before, began = self.process.reset_peak(), time.monotonic()
        self.running = began, shown
        state = state_of(self.cursor, query)
        took, self.running = time.monotonic() - began, None
        if self.cursor.connection.closed or state == "XX000" and "pgp_" not in query:  # pgcrypto's own code
            return state, "meets a defect"
        if state == CANCELED and self.process.computes_on():
            return state, "computes on after its timeout"
        if took * 1000 > BLOCKED_MS_MAX and (blocked := self.node.blocked_ms()) > BLOCKED_MS_MAX:
            return state, f"blocks for {blocked} ms"
        if took > TIMEOUT_MS / 1000 + LATE_SECONDS_MAX:
            return state, f"ends after {took:.1f} s"
        grown = self.process.megabytes("VmHWM") - before
        return state, f"takes {grown} MB" if grown > self.megabytes_max else ""

    def call(self, template: str, values: tuple[Value, ...]) -> str | None:
        """Its SQLSTATE, or None after a fault. The machine or the stored values may be to blame, so it must repeat."""
        query = self.query(template, values)
        if query is None:
            return "54000"
        self.calls += 1
        shown = f"{template} with {', '.join(str(v)[:160] for v in values)}"
        state, fault = self.once(query, shown)
        if fault.startswith(("blocks", "ends")):
            state, fault = self.once(query, shown)
        if fault:
            self.report(f"{fault} ({state}): {shown}")
        return None if fault else state


def function_templates(name: str, types: list[str], is_variadic: bool, aggregate: str | None) -> Iterator[Signature]:
    for pattern, calls in BY_HAND.items():
        if re.search(f'"{pattern}"', name):
            yield from (Signature(call.replace("{name}", name), tuple(of.split())) for call, of in calls)
            return
    places = ["{}"] * len(types)
    if is_variadic and types[-1] == "any":
        places, types = places + ["{}"], types + ["any"]
    elif is_variadic:
        places[-1] = "VARIADIC {}"
    call = f"{name}({', '.join(places)})"
    if re.search('"percentile_|"mode"', name):
        call = f"{name}({', '.join(places[1:])}) WITHIN GROUP (ORDER BY {{}})"
    yield Signature(f"aggregate {call}" if aggregate else call, tuple(types))


def signatures(cursor: Any) -> list[Signature]:
    cursor.execute("SELECT oid::text, typname FROM pg_type")
    names = dict(cursor.fetchall())

    def types_of(oids: str) -> list[str]:
        return [names[oid].replace("anycompatible", "any") for oid in oids.split()]

    found: list[Signature] = []
    cursor.execute(FUNCTIONS)
    for name, oids, is_variadic, aggregate in cursor.fetchall():
        found += function_templates(name, types_of(oids), is_variadic, aggregate)
    cursor.execute(OPERATORS_AND_CASTS)
    found += [Signature(template, tuple(types_of(oids))) for template, oids in cursor.fetchall()]
    cursor.execute("SELECT typname, typlen < 0 AND typname !~ '^_' FROM pg_type WHERE typname = 'pair' OR typtype "
                   "IN ('b', 'r', 'm') AND typelem NOT IN (SELECT reltype FROM pg_class WHERE reltype <> 0)")
    for name, is_variable in cursor.fetchall():
        found += [Signature(f'{{}}::"{name}"', (f"text of {name}",)), Signature("{}::text", (name,))]
        found += [Signature(template, (name, name)) for template in OF_EACH_TYPE if is_variable]
    bound = set()
    for (template, types), kinds in itertools.product(found, POLYMORPHIC):
        element = kinds["anyelement"]
        known = {**kinds, "any": element, "anynonarray": element, "anyenum": "mood", "record": "pair"}
        bound.add(Signature(template, tuple(known.get(t, t) for t in types)))
    return sorted(s for s in bound if not NO_VALUES & {t.split()[-1].lstrip("_") for t in s.types}
                  and not re.search(LEFT_OUT, s.template))


def can_be_called(caller: Caller, signature: Signature) -> bool:
    """Whether the analyzer accepts it, or refuses it by name."""
    query = caller.query(signature.template, tuple(small_values(t.split()[0])[0] for t in signature.types))
    return not state_of(caller.large.cursor, f"EXPLAIN {query}").startswith("42")


def try_signature(caller: Caller, signature: Signature, draws: int, rng: random.Random) -> None:
    """Looks for small arguments that it accepts, and then makes some of them large."""
    template, types = signature
    small = [small_values(t.split()[0]) for t in types]
    drawn = [tuple(rng.choice(s) for s in small) for _ in range(4 * draws)]
    tried = list(dict.fromkeys([tuple(s[0] for s in small), *drawn]))
    states = []
    for values in tried:
        states.append(caller.call(template, values))
        if states[-1] is None:
            return
    accepted = [values for values, state in zip(tried, states) if state == "00000"] or tried
    places = [i for i, t in enumerate(types) if caller.large.of(t, MODEST)]

    def with_large(chosen: dict[int, Value]) -> tuple[Value, ...]:
        return tuple(chosen.get(i, v) for i, v in enumerate(rng.choice(accepted)))

    calls = []
    for i, j in list(itertools.permutations(places, 2))[:draws]:  # one nearly occurs in the other
        calls.append(with_large({i: caller.large.of(types[i], TWO_IN_PLACE)[0],
                                 j: caller.large.of(types[j], TWO_IN_PLACE)[:2][-1]}))
    for _ in range(draws if places else 0):
        some = rng.sample(places, rng.randint(1, len(places)))
        in_place = ONE_IN_PLACE if len(some) == 1 else TWO_IN_PLACE
        size = rng.choice([MODEST, in_place, in_place, APART])
        calls.append(with_large({i: rng.choice(caller.large.of(types[i], size)) for i in some}))
    for values in dict.fromkeys(calls):
        if caller.call(template, values) is None:
            break


def marked_texts(marks: str, size: int) -> tuple[Value, ...]:
    return tuple(Value("text", repeated(size // 2, marks, letter), True) for letter in "aA")


def try_collation(caller: Caller, name: str, draws: int, rng: random.Random) -> None:
    # Most locales of a country have the rules of their language.
    count = 4 * draws if name in OPTIONS else 0 if re.search(r"-([A-Z]{2}|\d+)-", name) else draws // 4
    calls = [(SORT, MARKS[0], 240_000)]
    calls += [(rng.choice(COLLATED), rng.choice(MARKS), rng.choice(COLLATED_SIZES)) for _ in range(count)]
    for template, marks, size in calls:
        if caller.call(template.replace("{collate}", f' COLLATE "{name}"'), marked_texts(marks, size)) is None:
            break


def try_hard_calls(caller: Caller) -> None:
    for template, name in HARD:
        for value in caller.large.of(name, APART)[:13]:
            caller.call(template, (value,))
    for name, marks, size in [("vi-x-icu", MARKS[0], 240_000), ("vi-x-icu", MARKS[0], ONE_IN_PLACE),
                              ("und-x-icu", MARKS[1], 240_000), ("lt-x-icu", MARKS[3], ONE_IN_PLACE),
                              ("ks-identic", MARKS[2], 240_000)]:
        for template in SORT, "{}{collate} < {}":
            caller.call(template.replace("{collate}", f' COLLATE "{name}"'), marked_texts(marks, size))
    caller.call("{}::numeric", (Value("text", repeated(6_000_000, "9"), True),))
    caller.call("ts_stat({})", (Value("text", repeated(ONE_IN_PLACE, "a,"), True),))
    haystack, needle = caller.large.of("text", ONE_IN_PLACE)[:2]
    caller.call(BY_HAND["connectby"][0][0].replace("{name}", "connectby"), (needle, haystack))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--all", action="store_true", help="all signatures and collations, not a sample")
    parser.add_argument("--hard", action="store_true", help="only the fixed calls that a whole run ends with")
    parser.add_argument("--draws", type=int, help="of large arguments for each signature (1; with --all 8)")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--only", default="", help="a pattern for the signatures, and for `collation NAME`")
    parser.add_argument("--start", default="", help="leave out the signatures that sort before this text")
    options = parser.parse_args()
    # As for a node with 512 MB. One call may take three quarters of that.
    server = cluster.start_single("--cores", 1, "--sql-memory", "128MB", "--store-memory", "64MB")
    node = Node(server)
    setup = node.connect()
    setup.execute("SELECT name FROM pg_available_extensions")
    for statement in [f'CREATE EXTENSION IF NOT EXISTS "{name}" CASCADE' for name, in setup.fetchall()] + SETUP:
        setup.execute(statement)
    caller = Caller(node, Process(str(server.pid)), 384)
    setup.execute("SELECT typname FROM pg_type WHERE typlen < 0 AND typtype IN ('b', 'r', 'm')")
    for name, in setup.fetchall():
        if name not in ALWAYS_SMALL and not caller.large.of(name, MODEST):
            caller.report(f"has no large values: {name}")

    is_whole = not (options.only or options.start)
    setup.execute("SELECT collname FROM pg_collation ORDER BY 1")
    collations = [name for name, in setup.fetchall() if re.search(options.only, f"collation {name}")]
    chosen = [s for s in signatures(setup) if str(s) >= options.start and re.search(options.only, str(s))]
    if options.hard:
        chosen, collations = [], []
    elif is_whole and not options.all:
        rng = random.Random(options.seed)
        chosen = rng.sample([s for s in chosen if any(caller.large.of(t, MODEST) for t in s.types)], 80)
        collations = rng.sample(collations, 10)
    draws = options.draws or (8 if options.all else 1)
    if options.all:
        # A polymorphic one need not accept each type.
        called = {s.template for s in chosen if re.search(ONLY_LISTED, s.template) or can_be_called(caller, s)}
        for template in sorted({s.template for s in chosen} - called):
            caller.report(f"is never called, and needs an entry of BY_HAND: {template}")
    # Each gets the same arguments whatever else is called.
    for signature in chosen:
        try:
            try_signature(caller, signature, draws, random.Random(f"{options.seed} {signature}"))
        except KeyboardInterrupt:
            sys.exit(f"go on with --start {shlex.quote(str(signature))}")
    for name in collations:
        try_collation(caller, name, draws, random.Random(f"{options.seed} {name}"))
    if is_whole:
        try_hard_calls(caller)
    print(f"{caller.calls} calls of {len(chosen)} signatures and {len(collations)} collations, {caller.faults} faults")
    sys.exit(caller.faults > 0)


if __name__ == "__main__":
    main()
