#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Compares PostgreSQL and Quorate on random calls of every immutable function, operator, aggregate and cast
that both list, on damaged literals, and on the binary form and index order of every type.

Types, values, SQLSTATEs and messages must be equal. A call that Quorate refuses with 0A000 is only counted.
"""

import argparse
import collections
import io
import random
import re
import sys

import psycopg2

from edge_values import EXTENSIONS, RANGES, VALUES
from script import cluster, start_postgres

# Their work grows with an argument, so they get small ones.
GROWING = re.compile(r'"(repeat|[lr]pad|factorial|array_fill|polygon|generate_series)"')
# Signatures and queries that are left out, with the reason.
LEFT_OUT = re.compile("|".join([
    r'"generate_series"\(timestamp',  # endless
    r'"hstore_hash',  # of the stored bytes
    r'"(acldefault|setweight|ts_parse|ts_token_type)"',  # XX000 in PostgreSQL
    r"""make_(date|timestamp)"(.*VALUES )?\('-""",  # PostgreSQL's errors show a year BC off by one
    r'"age".*infinity',  # PostgreSQL takes infinity for a date
    r'"make_interval".*[0-9]{9}',  # PostgreSQL wraps around
    r'"(subpath|subarray|index|cube_coord_llur)".*[0-9]{9}|~> .*[0-9]{9}',  # likewise
    r"^(?=.*cube).*NaN",  # see docs/sql/differences.md
    r'''"cube_enlarge".*Infinity'::"float8"''',  # likewise: an infinite radius gives NaN
    r"^(?=.*ltree).*[^ -~]",  # letters depend on the locale
    r"""levenshtein.*'(-[0-9]|[0-9]{5})""",  # likewise, or a cost is negative
    r'"int[24]_sum".*[0-9]{19}',  # likewise
    r'"width_bucket".*e308',  # likewise
    r""""width_bucket"\([^,]*, '-?[0-9]{20}""",  # see INSIDE_BOUNDS
    r"""^(?=.*( / |"cash_div)).*-92233720368547758\.08.*money.*'-1'::"int""",  # 22P01 in older PostgreSQL 15
    r'"inet".*-9223372036854775808',  # PostgreSQL negates this with an overflow
    r''':((.*[:.])?\.|[^']*\./)[^']*'::"(inet|cidr)"$''',  # PostgreSQL reads a missing octet in IPv6 as 0
    r''':[^']*[^:]:(/[^']*)?'::"(inet|cidr)"$''',  # and passes over a colon at its end
    r''':(?=[^':]*\.)([^':]*\.)?0[0-9][^':]*'::"(inet|cidr)"$''',  # a padded octet in IPv6: see docs/sql/differences.md
]))
# The value lies between the bounds. PostgreSQL rounds, and gives the bucket for values outside them.
INSIDE_BOUNDS = "SELECT width_bucket(1.00, 12345678901234567890.123456789, -1.50, 2)"
# What the three rules for IPv6 leave out, with our answer. None is 22P02.
MALFORMED_IPV6 = {"::ffff:1.2.3.04": "::ffff:1.2.3.4", "::ffff:1.2..4": None, "::ffff:1.2.3./120": None,
                  "1::2:/64": None}
# The comma after a point may be missing.
RUN_TOGETHER = [("(-5,-5-5,5)", "box"), ("1,+2+3,4", "lseg"), ("1,2.5.5,4", "line"), ("1,2+3", "circle"),
                ("1,2-3", "circle"), ("1,1e1-3,4", "box"), ("1,2inf,4", "box"), ("1,1e999-3,4", "box"),
                ("1,2x3,4", "box"), ("1,+-2,3,4", "box"), ("1-2", "point"), ("1,2-3,4,5", "polygon"), ("1,", "point")]
# Distances to an edge are computed in another way, so the last digits differ.
ROUNDED = re.compile(r"(?=.*(<->|dist)).*(polygon|box)")
# PostgreSQL reads tid and macaddr with C functions that also accept signs and missing digits.
DAMAGED = re.compile(r"bit|inet|cidr|money|pg_lsn|(int|num).*range|point|box|circle|polygon|path|lseg|line|uuid|bool"
                     r"|ltree|lquery|ltxtquery|cube|query_int")

# One row for each way to call something: a template with {} for each argument, and the arguments' types.
CALLS = """
SELECT CASE prokind WHEN 'a' THEN 'aggregate ' ELSE '' END || '"' || proname || '"('
       || substr(repeat(', {}', pronargs), 3) || ')', proargtypes::text
  FROM pg_proc WHERE provolatile = 'i' AND prokind IN ('f', 'a') AND provariadic = 0
   AND (oid < 10000 OR pronamespace = 'public'::regnamespace)
   AND prorettype <> 'cstring'::regtype AND proname !~ 'send$|^percentile_|^mode$'
UNION ALL
SELECT CASE oprleft WHEN 0 THEN '' ELSE '{} ' END || oprname || ' {}', concat_ws(' ', nullif(oprleft, 0), oprright)
  FROM pg_operator
UNION ALL
SELECT '{}::"' || typname || '"', castsource::text
  FROM pg_cast JOIN pg_type t ON t.oid = casttarget WHERE typname !~ '^reg|xml'
"""
Failure = collections.namedtuple("Failure", "state message")


class Server:
    def __init__(self, url):
        connection = psycopg2.connect(url, client_encoding="UTF8")
        connection.autocommit = True
        self.cursor = connection.cursor()
        self.cursor.execute("SET TimeZone = 'UTC'; SET statement_timeout = '10s'")
        for extension in EXTENSIONS:
            self.cursor.execute(f"CREATE EXTENSION IF NOT EXISTS {extension}")
        # The types of extensions have other OIDs on each server.
        self.types = dict(self.rows("SELECT oid, typname FROM pg_type"))

    def calls(self) -> set[tuple[str, ...]]:
        """Each is a template and the names of its arguments' types."""
        return {(template, *(self.types.get(oid, oid) for oid in oids.split())) for template, oids in self.rows(CALLS)}

    def rows(self, query):
        self.cursor.execute(query)
        return self.cursor.fetchall()

    def answer(self, query):
        try:
            return self.rows(query), self.types[str(self.cursor.description[0].type_code)]
        except psycopg2.Error as e:
            if e.pgcode is None:
                sys.exit(f"{query}: {e}")
            return Failure(e.pgcode, e.diag.message_primary)

    def stored(self, name):
        """What a table with the values of a type gives after a binary copy, without and with indexes."""
        # PostgreSQL 15.18 refuses its own binary form of an empty tsquery.
        values = [v for v in VALUES[name] if (name, v) != ("tsquery", "")]
        rows = ", ".join(f"({i}, {literal(v, name)})" for i, v in enumerate(values))
        data = io.BytesIO()
        self.cursor.copy_expert(f"COPY (VALUES {rows}) TO STDOUT (FORMAT binary)", data)
        self.cursor.execute(f'BEGIN; CREATE TABLE stored (id int PRIMARY KEY, v "{name}")')
        self.cursor.copy_expert("COPY stored FROM STDIN (FORMAT binary)", io.BytesIO(data.getvalue()))
        seen = [data.getvalue(), self.rows("SELECT v FROM stored ORDER BY id")]
        seen.append(self.answer("SELECT min(id) FROM stored GROUP BY v ORDER BY 1"))
        if not isinstance(seen[-1], Failure) and name != "jsonb":
            for order, test in ("ASC", ">="), ("DESC", "<"):
                test = f"#{test}#" if name == "hstore" else test
                self.cursor.execute(f"CREATE INDEX by_value ON stored (v {order}, id)")
                for v in VALUES[name][:3]:
                    seen.append(self.rows(f"SELECT * FROM stored WHERE v {test} {literal(v, name)} "
                                          f"ORDER BY v {order}, id"))
                self.cursor.execute("DROP INDEX by_value")
        self.cursor.execute("ROLLBACK")
        return seen


def literal(text, name):
    return "'" + text.replace("'", "''") + f"'::\"{name}\""


def bind(types, rng):
    """Replaces the polymorphic types."""
    prefix = rng.choice(list(RANGES))
    element = rng.choice(["int4", "text", "numeric", "float8", "bool", "inet", "varbit", "int4range"])
    if any("range" in t for t in types):
        element = RANGES[prefix][0]
    bound = {"any": element, "anyelement": element, "anynonarray": element, "anyarray": "_" + element,
             "anyrange": prefix + "range", "anymultirange": prefix + "multirange"}
    return [bound.get(t.replace("compatible", ""), t) for t in types]


def draw(template, types, rng):
    types = bind(types, rng)
    if template == "literal {}":
        text = rng.choice(VALUES[types[0]])
        at = rng.randint(0, len(text))
        return "SELECT " + literal(text[:at] + rng.choice(["", " ", "9", *text]) + text[at + rng.randint(0, 1):],
                                   types[0])

    def value(name):
        texts = [v for v in VALUES[name] if not (GROWING.match(template) and re.search(r"\d{4}", v))]
        return f'NULL::"{name}"' if rng.random() < 0.03 else literal(rng.choice(texts), name)

    aggregate = template.startswith("aggregate ")
    if ROUNDED.match(template.format(*types)):
        template = f"({template})::float4"
    if not types or not aggregate and rng.random() < 0.5:
        return "SELECT " + template.removeprefix("aggregate ").format(*map(value, types))
    rows = ", ".join(f"({', '.join(map(value, types))})" for _ in range(rng.randint(1, 4) if aggregate else 1))
    call = template.removeprefix("aggregate ").format(*(f"column{i + 1}" for i in range(len(types))))
    return f"SELECT {call} FROM (VALUES {rows}) v"


def common_calls(postgres, quorate):
    calls = [("literal {}", [name]) for name in VALUES if DAMAGED.fullmatch(name)]
    for template, *types in sorted(postgres.calls() & quorate.calls()):
        if types and all(t in VALUES for t in bind(types, random)) and not LEFT_OUT.search(template.format(*types)):
            # Only the sign of a comparison function is defined.
            calls.append((f"sign({template})" if 'cmp"' in template else template, types))
    return calls


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", nargs="?", default="1")
    parser.add_argument("count", nargs="?", type=int, default=6000)
    parser.add_argument("pattern", nargs="?", type=re.compile, default="", help="only signatures that match")
    args = parser.parse_args()
    print(f"random_expressions: seed {args.seed}", flush=True)
    psycopg2.extensions.string_types.clear()  # every value stays text
    postgres, quorate = Server(start_postgres().url), Server(cluster.start_single().url)
    counts = collections.Counter()

    def same(what, expected, got):
        refused = isinstance(got, Failure) and got.state == "0A000"
        outcome = "equal" if expected == got else "refused" if refused else "different"
        counts[outcome] += 1
        if outcome == "different":
            print(f"{what}\n  PostgreSQL: {str(expected)[:300]}\n  Quorate:    {str(got)[:300]}")
        return outcome != "different"

    same(INSIDE_BOUNDS, ([("2",)], "int4"), quorate.answer(INSIDE_BOUNDS))
    for text, shown in MALFORMED_IPV6.items():
        refusal = Failure("22P02", f'invalid input syntax for type inet: "{text}"')
        same(text, ([(shown,)], "inet") if shown else refusal, quorate.answer(f"SELECT {literal(text, 'inet')}"))
    for query in (f"SELECT {literal(text, name)}" for text, name in RUN_TOGETHER):
        same(query, postgres.answer(query), quorate.answer(query))
    for name in VALUES:
        if args.pattern.search(name) and not name.startswith("_") and name != "query_int":  # it has no binary form
            for expected, got in zip(postgres.stored(name), quorate.stored(name)):
                same(f"a table of {name}", expected, got)
    calls = [c for c in common_calls(postgres, quorate) if args.pattern.search(c[0].format(*c[1]))]
    for template, types in calls:
        # A generator for each signature: a new function does not change the cases of the others.
        rng = random.Random(f"{args.seed} {template} {types}")
        for query in dict.fromkeys(draw(template, types, rng) for _ in range(args.count // len(calls) + 1)):
            if not LEFT_OUT.search(query) and not same(query, postgres.answer(query), quorate.answer(query)):
                break
    print(f"random_expressions: {len(calls)} signatures, " + ", ".join(f"{n} {k}" for k, n in counts.items()))
    return counts["different"] > 0


if __name__ == "__main__":
    sys.exit(main())
