#!/usr/bin/env python3
"""TPC-C with the specification's keying and think times: ten terminals a warehouse, and at most 12.86 tpmC.

Each system takes more warehouses until its efficiency or its response times fail. Only the last size that passes
tells a capacity. "For a busy core" divides by the servers' CPU time, so it leaves out memory and disk.
"""

import argparse
import time
from concurrent.futures import ThreadPoolExecutor

import systems
from workloads import Tpcc

EFFICIENCY_LEAST = 0.85


def passes(name: str, warehouses: int, args: argparse.Namespace) -> bool:
    tpcc = Tpcc(warehouses, procedures=args.procedures)
    with systems.running(name) as system, ThreadPoolExecutor(1) as pool:
        tpcc.prepare(system, args)
        run = pool.submit(tpcc.report, system, args.seconds, "--home-urls", f"--connections={args.connections}",
                          warmup=args.warmup)
        time.sleep(args.warmup)
        before = system.cpu()
        report = run.result()
        cores = (system.cpu() - before) / args.seconds
        tpcc.finish(system)
    errors = sum(report["errors"].values())
    passed = report["efficiency"] >= EFFICIENCY_LEAST and report["in_time"] and errors == 0
    print(f"| {system.name} | {warehouses:,} | {report['tpmC']:,.0f} | {100 * report['efficiency']:.1f} % | "
          f"{report['kinds']['new-order']['p90_ms']:,.1f} | {errors} | {cores:.3f} | "
          f"{f'{warehouses / cores:,.0f}' if passed and cores else 'failed'} |", flush=True)
    return passed


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench warehouses", description=__doc__)
    parser.add_argument("--systems", default="pg,q1", help="as in compare")
    parser.add_argument("--warehouses", type=int, nargs="+", default=[20, 100], help="about 100 MB each")
    parser.add_argument("--connections", type=int, default=30, help="that the terminals share")
    parser.add_argument("--procedures", action="store_true", help="run PL/pgSQL procedures")
    parser.add_argument("--warmup", type=int, default=60)
    parser.add_argument("--seconds", type=int, default=300)
    systems.add_lock_pages_option(parser)
    args = parser.parse_args()
    print("| system | warehouses | tpmC | efficiency | new-order p90, ms | errors | server cores in use | "
          "warehouses for a busy core |\n" + "|---" * 8 + "|")
    for name in args.systems.split(","):
        for warehouses in sorted(args.warehouses):
            if not passes(name, warehouses, args):
                break


if __name__ == "__main__":
    main()
