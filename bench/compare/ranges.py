#!/usr/bin/env python3
"""What splitting costs: TPC-C in one range, with each table split by warehouse, and with interleaved tables split so.

Each layout has servers of its own, and they take turns. A warehouse's terminals connect to one node.
"""

import argparse
import contextlib
import json
import statistics

import systems
from workloads import TPCC, call

LAYOUTS: dict[str, list[str]] = {
    "one range": [],
    "split": ["--split"],
    "split, interleaved": ["--split", "--interleave"],
}


def run(system: systems.System, args: argparse.Namespace) -> tuple[float, float]:
    """Transactions a second, and server CPU in µs for each."""
    before = system.cpu()
    text = call([TPCC, "run", "-q", "--no-wait", "--home-urls", "--url", system.urls(), "--warehouses", args.warehouses,
                 "--terminals", args.clients, "--duration", str(args.seconds), "--json", "-"], args.seconds)
    report = json.loads(text[text.index("{"):])
    return report["tx_per_s"], 1e6 * (system.cpu() - before) / report["transactions"]


def compare(name: str, args: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        running = {layout: stack.enter_context(systems.running(name)) for layout in args.layouts or LAYOUTS}
        for layout, system in running.items():
            call([TPCC, "load", "-q", "--url", system.urls(), "--warehouses", args.warehouses, *LAYOUTS[layout]], 1800)
            run(system, args)  # leases move to their clients
        rounds = [{layout: run(system, args) for layout, system in running.items()} for _ in range(args.rounds)]
        first = next(iter(running))
        for layout, system in running.items():
            call([TPCC, "check", "-q", "--url", system.urls(), "--warehouses", args.warehouses], 600)
            rate, cpu = (statistics.median(r[layout][i] for r in rounds) for i in (0, 1))
            ratios = [r[layout][0] / r[first][0] for r in rounds]
            print(f"| {system.name} | {layout} | {rate:,.0f} | {statistics.median(ratios):.2f} "
                  f"({min(ratios):.2f} to {max(ratios):.2f}) | {cpu:,.0f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench ranges", description=__doc__)
    parser.add_argument("--systems", default="q1,q3", help="as in compare; Quorate only")
    parser.add_argument("--layouts", nargs="+", choices=LAYOUTS, help="default: all")
    parser.add_argument("--warehouses", default="3")
    parser.add_argument("--clients", default="9")
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args()
    print("| system | layout | tx/s | ratio | server CPU µs/tx |\n" + "|---" * 5 + "|")
    for name in args.systems.split(","):
        compare(name, args)


if __name__ == "__main__":
    main()
