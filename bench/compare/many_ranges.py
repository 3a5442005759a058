#!/usr/bin/env python3
"""Splits a table into many ranges, and measures what they cost while idle and at a restart.

Idle figures are those of the node that costs most. The restart is that of the first node, after kill -9. It ends
when a scan of the table through that node has counted all rows.
"""

import argparse
import subprocess
import time
from collections import defaultdict
from typing import Iterator

import systems

IDLE_SECONDS = 20


def psql(system: systems.System, script: str) -> str:
    command = ["psql", "-XqAt", "-v", "ON_ERROR_STOP=1", system.urls().split(",")[0]]
    return subprocess.run(command, input=script, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def resident_megabytes(pid: int) -> float:
    with open(f"/proc/{pid}/status", encoding="utf-8") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmRSS:")) * 1024 / 1e6


def split_statements(ranges: int, keys_a_statement: int, rows_a_range: int) -> str:
    keys = [f"({n * rows_a_range})" for n in range(1, ranges)]
    return "".join(f"ALTER TABLE t SPLIT AT VALUES {', '.join(keys[i:i + keys_a_statement])};\n"
                   for i in range(0, len(keys), keys_a_statement))


def measure(system: systems.System, args: argparse.Namespace) -> Iterator[tuple[str, float]]:
    rows = args.ranges * args.rows
    psql(system, "CREATE TABLE t (id int PRIMARY KEY, v int);"
         f"INSERT INTO t SELECT i, i FROM generate_series(0, {rows - 1}) i")
    whole = f"SELECT bool_and(array_length(replicas, 1) = {len(system.ports)}) FROM quorate.ranges"
    while psql(system, whole) != "t":
        time.sleep(0.2)
    began = time.monotonic()
    psql(system, split_statements(args.ranges, args.keys, args.rows))
    yield "splitting, s", time.monotonic() - began

    time.sleep(args.settle)
    before = [systems.cpu_seconds([pid]) for pid in system.pids()]
    time.sleep(IDLE_SECONDS)
    spent = [systems.cpu_seconds([pid]) - cpu for pid, cpu in zip(system.pids(), before)]
    yield "idle, % of a core", 100 * max(spent) / IDLE_SECONDS
    yield "idle, MB resident", max(map(resident_megabytes, system.pids()))

    system.kill(0)
    began = time.monotonic()
    system.restart(0)
    system.wait_for_sql()
    if (counted := int(psql(system, "SELECT count(*) FROM t"))) != rows:
        raise SystemExit(f"{counted} of {rows} rows after the restart")
    yield "restart, s", time.monotonic() - began
    yield "restart, s of CPU", systems.cpu_seconds(system.pids()[:1])

    if args.drop:
        psql(system, "DROP TABLE t")
        began = time.monotonic()
        while int(psql(system, "SELECT count(*) FROM quorate.ranges")) > 3:
            if time.monotonic() - began > 60 + args.ranges:
                raise SystemExit("the ranges of the dropped table do not merge")
            time.sleep(2)
        yield "from DROP TABLE until all have merged, s", time.monotonic() - began


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench many_ranges", description=__doc__)
    parser.add_argument("--systems", default="q1,q3", help="as in compare; Quorate only")
    parser.add_argument("--ranges", type=int, default=10_000)
    parser.add_argument("--rows", type=int, default=10, help="of each range")
    parser.add_argument("--keys", type=int, default=1, help="of each SPLIT AT; the statements go up the table")
    parser.add_argument("--settle", type=float, default=90, help="seconds between the splits and the idle time")
    parser.add_argument("--drop", action="store_true", help="at last drop the table, and wait for the merges")
    args = parser.parse_args()
    names = args.systems.split(",")
    figures: dict[str, list[float]] = defaultdict(list)
    for name in names:
        with systems.running(name) as system:
            for what, figure in measure(system, args):
                figures[what].append(figure)
    print(f"| {args.ranges:,} ranges |" + "".join(f" {name} |" for name in names))
    print("|---" * (1 + len(names)) + "|")
    for what, row in figures.items():
        print(f"| {what} |" + "".join(f" {figure:,.1f} |" for figure in row))


if __name__ == "__main__":
    main()
