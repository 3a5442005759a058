#!/usr/bin/env python3
"""What splitting costs: TPC-C in one range, with each table split by warehouse, and with interleaved tables split so.

Each layout has servers of its own, and they take turns. A warehouse's terminals connect to one node.
"""

import argparse
import contextlib
import statistics

import systems
from workloads import Tpcc, call

LAYOUTS: dict[str, list[str]] = {
    "one range": [],
    "split": ["--split"],
    "split, interleaved": ["--split", "--interleave"],
}


def run(system: systems.Quorate, args: argparse.Namespace, seconds: int) -> tuple[float, float, float]:
    """Transactions a second, server CPU in µs for each, and the share of commits that were not staged."""
    before = system.counters()
    report = Tpcc(args.warehouses).report(system, seconds, "--no-wait", "--home-urls", "--terminals", args.clients)
    spent = system.counters() - before
    return report["tx_per_s"], spent["cpu_micros"] / report["transactions"], systems.share_on_one_node(spent)


def compare(name: str, args: argparse.Namespace) -> None:
    tpcc = Tpcc(args.warehouses)
    with contextlib.ExitStack() as stack:
        running = {layout: stack.enter_context(systems.running(name)) for layout in args.layouts or LAYOUTS}
        for layout, system in running.items():
            call(tpcc.command("load", system) + LAYOUTS[layout], 1800)
            run(system, args, args.warmup)  # leases move to their clients
        rounds = [{layout: run(system, args, args.seconds) for layout, system in running.items()}
                  for _ in range(args.rounds)]
        first = next(iter(running))
        for layout, system in running.items():
            tpcc.finish(system)
            rate, cpu, local = (statistics.median(r[layout][i] for r in rounds) for i in range(3))
            ratios = [r[layout][0] / r[first][0] for r in rounds]
            print(f"| {system.name} | {layout} | {rate:,.0f} | {statistics.median(ratios):.2f} "
                  f"({min(ratios):.2f} to {max(ratios):.2f}) | {cpu:,.0f} | {100 * local:.0f} % |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench ranges", description=__doc__)
    parser.add_argument("--systems", default="q1,q3", help="as in compare; Quorate only")
    parser.add_argument("--layouts", nargs="+", choices=LAYOUTS, help="default: all")
    parser.add_argument("--warehouses", default="3")
    parser.add_argument("--clients", default="9")
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--warmup", type=int, default=60, help="seconds in which leases find their places")
    parser.add_argument("--rounds", type=int, default=5)
    systems.add_lock_pages_option(parser)
    args = parser.parse_args()
    print("| system | layout | tx/s | ratio | server CPU µs/tx | commits on one node |\n" + "|---" * 6 + "|")
    for name in args.systems.split(","):
        compare(name, args)


if __name__ == "__main__":
    main()
