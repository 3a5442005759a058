#!/usr/bin/env python3
"""Times schema changes of one client, one after another. Systems alternate; medians count."""

import argparse
import statistics
from collections import defaultdict
from typing import Iterator

import systems
from large import Client

COLUMNS = "(id int PRIMARY KEY, a int, b int, c text, d text)"
REPEATS = 20
TABLES_PER_BLOCK = 250


def single_changes(client: Client, prefix: str) -> Iterator[tuple[str, float]]:
    for name, rest in ("CREATE TABLE", COLUMNS), ("ALTER TABLE", "ADD e int"), ("DROP TABLE", ""):
        yield f"`{name}`", statistics.median(client.ask(f"{name} {prefix}{i} {rest}") for i in range(REPEATS))


def measure(client: Client, tables: int) -> Iterator[tuple[str, float]]:
    yield from single_changes(client, "few")
    block = ["BEGIN", "CREATE TEMP TABLE t (a int) ON COMMIT DROP", "INSERT INTO t VALUES (1)", "COMMIT"]
    yield "a block with a temporary table", statistics.median(sum(map(client.ask, block)) for _ in range(REPEATS))
    schema = [sql for i in range(100)
              for sql in [f"CREATE TABLE s{i} {COLUMNS}", *(f"CREATE INDEX ON s{i} ({c})" for c in "abcd")]]
    yield "100 tables and 400 indexes", sum(map(client.ask, schema))
    for first in range(100, tables, TABLES_PER_BLOCK):
        last = min(first + TABLES_PER_BLOCK, tables)
        for sql in ["BEGIN", *(f"CREATE TABLE s{i} {COLUMNS}" for i in range(first, last)), "COMMIT"]:
            client.ask(sql)
    for name, took in single_changes(client, "many"):
        yield f"{name} beside {tables:,} tables", took


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench ddl", description=__doc__)
    parser.add_argument("--systems", default="pg,q1,q3", help="as in compare")
    parser.add_argument("--tables", type=int, default=3000, help="of the large catalog; at least 100")
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    names = args.systems.split(",")
    runs: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for name in names * args.rounds:
        with systems.running(name) as system:
            client = Client(system.urls().split(",")[0])
            for change, took in measure(client, max(args.tables, 100)):
                runs[change][name].append(took)
            client.psql.communicate()
    print("| change |" + "".join(f" {name}, ms |" for name in names))
    print("|---" * (1 + len(names)) + "|")
    for change, times in runs.items():
        print(f"| {change} |" + "".join(f" {statistics.median(times[name]):,.1f} |" for name in names))


if __name__ == "__main__":
    main()
