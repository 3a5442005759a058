#!/usr/bin/env python3
"""Measures the CPU time of schema changes, in an empty cluster and beside many tables.

One client sends one statement after another. The CPU time is that of all server processes. Systems alternate.
Medians count, also among the batches of one kind of statement, so that periodic work does not decide a figure.
"""

import argparse
import re
import statistics
import sys
from collections import defaultdict
from pathlib import Path
from typing import Iterator

import systems

sys.path.append(str(Path(__file__).resolve().parent.parent / "queries"))
from queries import CpuClock  # noqa: E402
from wire import Connection  # noqa: E402

COLUMNS = "(id int PRIMARY KEY, a int, b int, c text, d text)"
TABLES_PER_BLOCK, FIXTURE_TABLES = 250, 800
BATCHES = 5
# Each runs once for each number {i}, and leaves what the next one needs.
CHANGES = {
    "`CREATE TABLE`": f"CREATE TABLE t{{i}} {COLUMNS}",
    "`ADD COLUMN`": "ALTER TABLE t{i} ADD e int",
    "`CREATE INDEX`": "CREATE INDEX ON t{i} (a)",
    "`ADD FOREIGN KEY`": "ALTER TABLE t{i} ADD FOREIGN KEY (b) REFERENCES t{i}",
    "`DROP COLUMN`": "ALTER TABLE t{i} DROP d",
    "`CREATE VIEW`": "CREATE VIEW v{i} AS SELECT id, a FROM t{i}",
    "`CREATE FUNCTION`": "CREATE FUNCTION f{i}() RETURNS int LANGUAGE sql AS 'SELECT 1'",
    "`GRANT`": "GRANT SELECT ON t{i} TO PUBLIC",
    "`COMMENT`, and a query after it": "COMMENT ON TABLE t{i} IS 'c'\nSELECT * FROM v{i}",
    "`TRUNCATE`": "TRUNCATE t{i}",
    "`DROP FUNCTION`": "DROP FUNCTION f{i}",
    "`DROP TABLE` with its view": "DROP TABLE t{i} CASCADE",
    "a transaction with a temporary table":
        "BEGIN\nCREATE TEMP TABLE t (a int) ON COMMIT DROP\nINSERT INTO t VALUES (1)\nCOMMIT",
}


def cpu_ms(clock: CpuClock, db: Connection, statements: list[str]) -> float:
    return 1000 * float(clock.measure(lambda: [db.run(sql) for sql in statements]))


def create_tables(db: Connection, prefix: str, count: int, more: str = "") -> None:
    for first in range(0, count, TABLES_PER_BLOCK):
        db.run(";".join(f"CREATE TABLE {prefix}{i} (id int PRIMARY KEY, c text, a int {more.format(up=max(i - 1, 0))})"
                        for i in range(first, min(first + TABLES_PER_BLOCK, count))))


def switch_triggers(prefix: str) -> list[str]:
    """As Rails does around each load of fixtures."""
    return [sql for verb in ("DISABLE", "ENABLE") for sql in
            ["BEGIN", ";".join(f"ALTER TABLE {prefix}{i} {verb} TRIGGER ALL" for i in range(FIXTURE_TABLES)), "COMMIT"]]


def measure(system: systems.System, db: Connection, args: argparse.Namespace) -> Iterator[tuple[str, float]]:
    clock = CpuClock(system)
    for name, sql in CHANGES.items():
        batches = [[text for i in range(first, first + args.repeats) for text in sql.format(i=i).split("\n")]
                   for first in range(0, BATCHES * args.repeats, args.repeats)]
        yield name, statistics.median(cpu_ms(clock, db, texts) for texts in batches) / args.repeats
    for prefix, kind, more in ("plain", "", ""), ("linked", " with foreign keys", "REFERENCES linked{up}"):
        name = f"disabling and enabling the triggers of {FIXTURE_TABLES} tables{kind}"
        if re.search(args.triggers, name):
            create_tables(db, prefix, FIXTURE_TABLES, more)
            yield name, statistics.median(cpu_ms(clock, db, switch_triggers(prefix)) for _ in range(3))
            db.run("DROP TABLE " + ", ".join(f"{prefix}{i}" for i in range(FIXTURE_TABLES)))


def measure_all(system: systems.System, args: argparse.Namespace) -> Iterator[tuple[str, str, float]]:
    system.sql("CREATE DATABASE other")
    db, other = Connection(system.ports[0], "postgres"), Connection(system.ports[0], "other")
    yield from ((name, "", took) for name, took in measure(system, db, args))
    if isinstance(system, systems.Quorate) and args.tables > 0:
        create_tables(db, "many", args.tables)
        yield from ((name, f" beside {args.tables:,} tables", took) for name, took in measure(system, db, args))
        yield from ((name, " in another database", took) for name, took in measure(system, other, args))


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench ddl", description=__doc__)
    parser.add_argument("--systems", default="pg,q1,q3", help="as in compare")
    parser.add_argument("--tables", type=int, default=20_000, help="of the large catalog, which only Quorate gets")
    parser.add_argument("--repeats", type=int, default=10, help="of a statement in each batch")
    parser.add_argument("--triggers", default="", metavar="REGEX", help="the cases with triggers that are run")
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    runs: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for name in args.systems.split(",") * args.rounds:
        with systems.running(name) as system:
            for change, where, took in measure_all(system, args):
                runs[change][name + where].append(took)
    columns = list(next(iter(runs.values())))
    print("| ms of CPU |" + "".join(f" {column} |" for column in columns))
    print("|---" * (1 + len(columns)) + "|")
    for change, times in runs.items():
        print(f"| {change} |" + "".join(f" {statistics.median(times[column]):,.2f} |" for column in columns))


if __name__ == "__main__":
    main()
