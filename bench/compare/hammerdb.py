#!/usr/bin/env python3
"""HammerDB's TPROC-C, from a source tree that you give, on PostgreSQL and on Quorate in turn.

It runs HammerDB's own loader, procedures and timed driver under Debian's tcl8.6, tcl-thread and libpgtcl. The data is
loaded once and kept. Figures are medians. CPU times are for one new order, with its share of the other transactions.
"""

import argparse
import contextlib
import re
import shutil
import statistics
import subprocess
import sys
from pathlib import Path

import systems
from large_tpcc import read_into_memory, started

HOST = Path(__file__).with_suffix(".tcl")


def virtual_user(system: systems.System, script: str, position: int, users: int, args: argparse.Namespace,
                 **settings: object) -> list[str]:
    """Its command. The users take the nodes in turn."""
    settings |= {"pg_host": "127.0.0.1", "pg_port": system.ports[position % len(system.ports)],
                 "pg_sslmode": "disable", "pg_storedprocs": str(not args.functions).lower()}
    words = [str(word) for pair in settings.items() for word in pair]
    return ["tclsh8.6", str(HOST), str(args.tree), script, str(position), str(users), *words]


def timed_run(system: systems.System, args: argparse.Namespace) -> float:
    """HammerDB's own count of new orders a minute."""
    users = 1 + args.users * args.warehouses
    monitor, *workers = (virtual_user(system, "loadtimedpgtpcc", position, users, args, pg_rampup=0.1,
                                      pg_duration=args.minutes) for position in range(1, users + 1))
    with contextlib.ExitStack() as stack:
        running = [stack.enter_context(subprocess.Popen(worker, stdout=subprocess.DEVNULL)) for worker in workers]
        for process in running:
            stack.callback(process.kill)
        output = subprocess.run(monitor, stdout=subprocess.PIPE, text=True, check=True).stdout
        if any(process.poll() is not None for process in running):
            sys.exit(f"{system.name}: a virtual user has ended early")
    [nopm] = re.findall(r"achieved ([\d.]+) NOPM", output)
    return float(nopm)


def load_once(name: str, args: argparse.Namespace) -> None:
    directory = Path(systems.make(name, str(args.data)).directory)
    if (directory / "loaded").exists():
        return
    shutil.rmtree(directory, ignore_errors=True)
    with started(name, 0, args) as system:
        subprocess.run(virtual_user(system, "build_pgtpcc", 1, 1, args, pg_count_ware=args.warehouses),
                       stdout=subprocess.DEVNULL, check=True)
        print(f"{name}: {system.cpu() / args.warehouses:.1f} s of CPU time to load a warehouse", flush=True)
    (directory / "loaded").touch()


def run_round(system: systems.System, args: argparse.Namespace) -> dict[str, float]:
    def new_orders() -> int:
        return int(system.sql("SELECT sum(d_next_o_id) FROM district"))

    system.database = "tpcc"
    read_into_memory(system)
    before, cpu_before = new_orders(), [systems.cpu_seconds([pid]) for pid in system.pids()]
    nopm = timed_run(system, args)
    count = new_orders() - before
    cpu = [1000 * (systems.cpu_seconds([pid]) - spent) / count for pid, spent in zip(system.pids(), cpu_before)]
    figures = {"NOPM": nopm, "CPU ms": sum(cpu), "busiest": max(cpu)}
    print(f"  {system.name}: " + ", ".join(f"{value:,.2f} {title}" for title, value in figures.items()),
          file=sys.stderr, flush=True)
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench hammerdb", description=__doc__)
    parser.add_argument("tree", type=Path, help="a checkout of github.com/TPC-Council/HammerDB")
    parser.add_argument("--systems", default="pg+2,q3", help="as in compare; ratios are to the first")
    parser.add_argument("--warehouses", type=int, default=4)
    parser.add_argument("--users", type=int, default=2, help="for each warehouse")
    parser.add_argument("--functions", action="store_true", help="HammerDB's functions in place of its procedures")
    parser.add_argument("--data", type=Path, help="where it is kept; default: build/hammerdb-WAREHOUSES")
    parser.add_argument("--minutes", type=float, default=2, help="of a round; a multiple of 0.5")
    parser.add_argument("--rounds", type=int, default=3)
    systems.add_lock_pages_option(parser)
    args = parser.parse_args()
    if args.minutes <= 0 or args.minutes % 0.5:
        parser.error("--minutes must be a multiple of 0.5")
    if not (args.tree / "src/postgresql/pgoltp.tcl").exists():
        parser.error(f"{args.tree} has no src/postgresql/pgoltp.tcl")
    kept = f"hammerdb-{args.warehouses}" + "-functions" * args.functions
    args.data = (args.data or Path(systems.BUILD, kept)).resolve()
    print(systems.enter_cgroup())
    names = args.systems.split(",")
    for name in names:
        load_once(name, args)
    with contextlib.ExitStack() as stack:
        running = [stack.enter_context(started(name, 0, args)) for name in names]
        rounds = [[run_round(system, args) for system in running] for _ in range(args.rounds)]
    columns = list(rounds[0][0])
    print(f"\n| system | {' | '.join(columns)} |\n" + "|---" * (1 + len(columns)) + "|")
    for i, name in enumerate(names):
        print(f"| {name} | {' | '.join(f'{statistics.median(r[i][c] for r in rounds):,.2f}' for c in columns)} |")
        if i > 0:
            ratios = [f"{statistics.median(r[i][c] / r[0][c] for r in rounds):.2f}" for c in columns]
            print(f"| {name} / {names[0]} | {' | '.join(ratios)} |")


if __name__ == "__main__":
    main()
