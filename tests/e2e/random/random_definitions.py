#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Makes views of random queries, and views, checks and defaults of random expressions, in PostgreSQL and Quorate.

Both must show the same definitions, and a view made from Quorate's text must give the rows of the first.
"""

import argparse
import collections
import random
import re
import subprocess
import sys
from collections.abc import Iterator

import psycopg2

from edge_values import VALUES
from random_expressions import GROWING, Failure, Server, bind, common_calls, literal
from script import cluster, start_postgres

# Each {} is a value of one type; {bool} and the like name their own.
SYNTAX = [
    "{} IN ({}, {})", "{} NOT IN ({}, {}, {})", "{} IN ({})", "{} BETWEEN {} AND {}", "{} = ANY (ARRAY[{}, {}])",
    "{} NOT BETWEEN SYMMETRIC {} AND {}", "{} IS DISTINCT FROM {}", "{} IS NOT DISTINCT FROM {}", "{} IS NULL",
    "coalesce({}, {})", "nullif({}, {})", "greatest({}, {})", "ARRAY[{}, {}]", "ARRAY[{}]::text[]",
    "({}, {}) = ({}, {})", "CASE {} WHEN {} THEN {} END", "CASE WHEN {bool} THEN {} ELSE {} END", "{}::varchar(5)",
    "{bool} AND {bool}", "{bool} OR {bool}", "NOT {bool}", "{bool} IS NOT TRUE", "{int4} - {int4}",
    "- {int4}", "{int4}::numeric(12, 2)", "{text} LIKE {text}", "{text} NOT SIMILAR TO {text}", '{text} COLLATE "C"',
    "trim({text})", "substring({text} FROM {int4})", "position({text} IN {text})", "extract(year FROM {date})",
    "{timestamp} AT TIME ZONE 'UTC'", "({_int4})[{int4}]", "({_text})[:{int4}]", "concat({}, {text})",
    "({}, {}) < ({}, {})", "{int4} * {numeric}",
]
COMMON = ["int4", "int8", "numeric", "float8", "text", "varchar", "bpchar", "date", "bool"]
# What is cast implicitly.
NARROWER = {"int4": "int2", "int8": "int4", "numeric": "int4", "float8": "numeric", "text": "varchar",
            "timestamp": "date", "timestamptz": "timestamp"}
VIEW = "SELECT pg_get_viewdef('v'), pg_get_viewdef('v', true), pg_get_viewdef('v'::regclass, 60)"
CHECK = "SELECT pg_get_constraintdef(oid), pg_get_constraintdef(oid, true) FROM pg_constraint WHERE conname = 'c'"
DEFAULT = "SELECT pg_get_expr(adbin, adrelid), pg_get_expr(adbin, adrelid, true) FROM pg_attrdef"


def tried(server: Server, statements: str) -> object:
    """The answer to the last statement. All are rolled back."""
    answer = server.answer(f"BEGIN; {statements}")
    server.cursor.execute("ROLLBACK")
    return answer


class Comparison:
    def __init__(self, postgres: Server, quorate: Server) -> None:
        self.postgres, self.quorate = postgres, quorate
        self.counts: collections.Counter[str] = collections.Counter()

    def execute(self, statement: str) -> None:
        for server in self.postgres, self.quorate:
            server.cursor.execute(statement)

    def same(self, what: str, expected: object, got: object) -> None:
        self.counts["equal" if expected == got else "different"] += 1
        if expected != got:
            print(f"{what}\n  expected: {expected!r}\n  got:      {got!r}")

    def definition(self, create: str, show: str) -> list[str]:
        """Quorate's texts. Whether both accept the statement is for the other comparisons to say."""
        texts = []
        for server in self.postgres, self.quorate:
            if isinstance(server.answer(f"BEGIN; {create}; SELECT 1"), Failure):
                server.cursor.execute("ROLLBACK")
                self.counts["not accepted"] += 1
                return []
            texts.append([text for row in server.rows(show) for text in row])
            server.cursor.execute("ROLLBACK")
        self.same(create, *next((pair for pair in zip(*texts) if pair[0] != pair[1]), texts))
        return texts[1]

    def view(self, query: str) -> bool:
        def rows(text: str) -> object:
            answer = tried(self.quorate, f"CREATE VIEW v AS {text}; TABLE v")
            return answer.state if isinstance(answer, Failure) else answer

        texts = self.definition(f"CREATE VIEW v AS {query}", VIEW)
        expected = rows(query) if texts else None
        for text in texts[:2]:
            self.same(f"the rows of {query}\nas {text}", expected, rows(text))
        return bool(texts)

    def stored(self, e: str) -> None:
        """A check is stored in its normal form, which must give the value of what was written."""
        answer = tried(self.quorate, f"ALTER TABLE typed ADD value text; UPDATE typed SET value = ({e})::text;"
                       f"ALTER TABLE typed ADD CHECK (({e})::text IS NOT DISTINCT FROM value); SELECT 1")
        self.same(f"a stored {e} has another value", False, isinstance(answer, Failure) and answer.state == "23514")


class Expressions:
    """Each may use earlier ones, and the columns of the table `typed`."""

    def __init__(self, calls: list[tuple[str, list[str]]], rng: random.Random) -> None:
        self.calls = [c for c in calls if not re.match(r'literal|aggregate|"(generate_|.*unnest)', c[0])
                      and not GROWING.match(c[0])]
        self.rng = rng
        self.earlier: dict[str, list[str]] = collections.defaultdict(list)

    def operand(self, name: str) -> str:
        if self.rng.random() < 0.2:
            name = NARROWER.get(name, name)
        text = self.rng.choice(VALUES[name])
        choices = [f"of_{name}", f"of_{name}", literal(text, name), literal(text, name).rpartition("::")[0]]
        if name in ("int4", "int8", "numeric") and re.fullmatch(r"-?[\d.]+", text):
            choices += [f"({text})"] * 2
        return self.rng.choice(choices + [f"({e})" for e in self.earlier[name][-3:]])

    def draw(self) -> str:
        if self.rng.random() < 0.4:
            template, types = self.rng.choice(self.calls)
            return template.format(*map(self.operand, bind(types, self.rng)))
        name = self.rng.choice(COMMON)
        return re.sub(r"\{(\w*)\}", lambda m: self.operand(m[1] or name), self.rng.choice(SYNTAX))


def compare_expressions(both: Comparison, rng: random.Random, count: int) -> None:
    columns = (f"{literal(rng.choice(values), name)} AS of_{name}" for name, values in VALUES.items())
    both.execute(f"CREATE TABLE typed AS SELECT {', '.join(columns)}")
    expressions = Expressions(common_calls(both.postgres, both.quorate), rng)
    for _ in range(count):
        e = expressions.draw()
        if not both.view(f"SELECT {e} AS e FROM typed"):
            continue
        checked = both.definition(f"ALTER TABLE typed ADD CONSTRAINT c CHECK (({e}) IS NOT NULL) NOT VALID", CHECK)
        both.stored(e)
        if "of_" not in e:
            both.definition(f"CREATE TABLE d (x text DEFAULT ({e}))", DEFAULT)
        answer = both.postgres.answer(f"SELECT {e} FROM typed")
        if checked and len(e) < 150 and not isinstance(answer, Failure):
            expressions.earlier[answer[1]].append(e)


def statements(seed: int, count: int) -> Iterator[str]:
    for generator in "random_queries.py", "random_windows.py":
        yield from subprocess.check_output([sys.executable, generator, str(seed), str(count)], text=True).splitlines()


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", nargs="?", type=int, default=1)
    parser.add_argument("count", nargs="?", type=int, default=240)
    args = parser.parse_args()
    psycopg2.extensions.string_types.clear()  # every value stays text
    both = Comparison(Server(start_postgres().url), Server(cluster.start_single().url))
    compare_expressions(both, random.Random(args.seed), args.count)
    for statement in statements(args.seed, args.count // 8):
        if statement.startswith(("SELECT", "WITH")):
            both.view(statement)
        elif statement.startswith(("CREATE", "DROP", "INSERT")):
            both.execute(statement)
    print(f"random_definitions: seed {args.seed}, " + ", ".join(f"{n} {k}" for k, n in both.counts.items()))
    return both.counts["different"] > 0


if __name__ == "__main__":
    sys.exit(main())
