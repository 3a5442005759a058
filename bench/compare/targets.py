#!/usr/bin/env python3
"""The long comparison with PostgreSQL, and the ratios that Quorate aims at. All of it takes about three hours.

Each row has fresh servers, which take turns. The runs are long enough for Quorate's checkpoints and for autovacuum;
a row of Quorate tells how many checkpoints a node finished in it.
PostgreSQL checkpoints every five minutes: --seconds 300 counts that too.
"""

import argparse
import contextlib
import dataclasses
import sys
from typing import Iterator

import compare
import systems
from workloads import Sysbench, Tpcc, is_named

SETS = ("usual", "large", "crowd")
LARGE_SHARE = 0.8  # of a target, at the large size
CROWD = 256
CROWD_RETRIES_MOST = 2
TPCC_CPU_MOST = 0.55


@dataclasses.dataclass
class Row:
    workload: Sysbench | Tpcc
    targets: dict[tuple[str, str], float | None]  # by Quorate's system and the one that it is held against
    clients: int = 8


def both(one_node: float | None = None, three_nodes: float | None = None) -> dict[tuple[str, str], float | None]:
    return {("q1", "pg"): one_node, ("q3", "pg+2"): three_nodes}


def rows_of(name: str, args: argparse.Namespace) -> Iterator[Row]:
    if name == "crowd":
        yield Row(Tpcc(args.warehouses), both(), CROWD)
        yield Row(Sysbench("oltp_read_write", args.rows), both(), CROWD)
        return
    large = name == "large"
    rows, warehouses = (args.large_rows, args.large_warehouses) if large else (args.rows, args.warehouses)
    yield Row(Tpcc(warehouses), both(1.5, 1.5))
    yield Row(Tpcc(warehouses, at_leaseholder=True), {("q3", "pg"): 1.0})
    for script in "oltp_write_only", "oltp_update_index", "oltp_insert":
        yield Row(Sysbench(script, rows, uniform=large), both(1.4, 1.5))
    yield Row(Sysbench("oltp_read_write", rows, uniform=True), both(1.6, 1.6))
    if not large:
        yield Row(Sysbench("oltp_read_write", rows), both(1.2, 1.2))
        for script in "oltp_point_select", "oltp_read_only":
            yield Row(Sysbench(script, rows), both())


def measure(row: Row, args: argparse.Namespace) -> dict[str, compare.Cell]:
    cells = {name: compare.Cell() for pair in row.targets for name in reversed(pair)}
    table = {(row.workload.name, row.clients, name): cell for name, cell in cells.items()}
    with contextlib.ExitStack() as stack:
        running = [stack.enter_context(systems.running(name)) for name in cells]
        progress = compare.Progress(len(running) * args.rounds)
        compare.measure(row.workload, running, [row.clients], args, progress, table)
        progress.clear()
        for system in running:
            print(compare.row(row.workload, row.clients, system, running, table), flush=True)
    return cells


def summary(name: str, row: Row, cells: dict[str, compare.Cell]) -> Iterator[str]:
    for (system, baseline), target in row.targets.items():
        ours, theirs = cells[system], cells[baseline]
        start = f"| {name} | {row.workload.name} | {system} / {baseline} |"
        if ours.error or theirs.error or not theirs.tps():
            yield start + " |" * 5 + " failed |"
            continue
        least = (target or 0) * (LARGE_SHARE if name == "large" else 1)
        ratio, cpu = ours.tps() / theirs.tps(), ours.cpu() / theirs.cpu()
        retries = sum(r.extra["retries"] for r in ours.results) / max(1, sum(r.count for r in ours.results))
        missed = {"throughput": ratio < least,
                  "CPU": (name, row.workload.name, system) == ("usual", "TPC-C", "q1") and cpu > TPCC_CPU_MOST,
                  "a second without commits": ours.worst_second() == 0,
                  "retries": retries > CROWD_RETRIES_MOST}
        yield (f"{start} {ratio:.2f} | {f'{least:.2f}' if least else ''} | {cpu:.2f} | "
               f"{compare.number(ours.worst_second())} / {compare.number(theirs.worst_second())} | {retries:.2f} | "
               f"{', '.join(what for what in missed if missed[what])} |")


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench targets", description=__doc__)
    parser.add_argument("--sets", nargs="+", choices=SETS, default=SETS, help=f"crowd has {CROWD} clients, not 8")
    parser.add_argument("--only", type=compare.split, default=[""], help="workloads, as in compare")
    parser.add_argument("--systems", type=compare.split, default="q1,q3", help="of q1 and q3; PostgreSQL comes along")
    for flag, default in {"warmup": 60, "seconds": 90, "rounds": 1, "rows": 100_000, "warehouses": 2,
                          "large-rows": 4_000_000, "large-warehouses": 20}.items():
        parser.add_argument(f"--{flag}", type=int, default=default, help="default: %(default)s")
    systems.add_lock_pages_option(parser)
    args = parser.parse_args()
    print(compare.systems_note(systems.enter_cgroup()))
    lines: list[str] = []
    failed = False
    for name in args.sets:
        print(f"\n{name}\n\n{compare.HEADING}", flush=True)
        for row in rows_of(name, args):
            row.targets = {pair: target for pair, target in row.targets.items() if pair[0] in args.systems}
            if row.targets and is_named(row.workload, args.only):
                cells = measure(row, args)
                lines += summary(name, row, cells)
                failed |= any(cell.error for cell in cells.values())
    if not lines:
        parser.error("--only and --systems leave nothing to run")
    print("\n| set | workload | systems | throughput | target | CPU | worst second, tx | retries a commit | missed |",
          "|---" * 9 + "|", *lines, sep="\n")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
