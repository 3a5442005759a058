#!/usr/bin/env python3
"""TPC-C with the specification's keying and think times: ten terminals a warehouse, and at most 12.86 tpmC.

Each system takes more warehouses until its efficiency or its response times fail. Only the last size that passes
tells a capacity. "For a busy core" divides by the servers' CPU time in the first half, so it leaves out memory and
disk. Each run ends with the consistency checks, and every acknowledged new order and payment must be there.
"""

import argparse
import json
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import systems
from large_tpcc import WAREHOUSE_BYTES, load_once, started
from workloads import Tpcc, call

EFFICIENCY_LEAST = 0.85


def passes(name: str, warehouses: int, folder: Path, args: argparse.Namespace) -> bool:
    tpcc = Tpcc(warehouses, procedures=args.procedures)
    kept = argparse.Namespace(warehouses=warehouses, data=folder)
    load_once(name, kept)
    memory = warehouses * WAREHOUSE_BYTES // 5 if args.beyond_memory else 0
    with started(name, memory, kept) as system, ThreadPoolExecutor(1) as pool, tempfile.NamedTemporaryFile() as acked:
        run = pool.submit(tpcc.report, system, args.seconds, "--home-urls", f"--connections={args.connections}",
                          "--acked-log", acked.name, warmup=args.warmup)
        time.sleep(args.warmup)
        before = system.cpu()
        time.sleep(args.seconds / 2)
        cores = (system.cpu() - before) / (args.seconds / 2)
        if args.kill:
            system.kill(-1)
        report = run.result()
        (folder / "report.json").write_text(json.dumps(report))
        if args.kill:
            system.restart(-1)
            system.wait_for_sql()
        call([*tpcc.command("check", system), "--acked-log", acked.name], 600 + 60 * warehouses)
    errors = sum(report["errors"].values())
    passed = report["efficiency"] >= EFFICIENCY_LEAST and report["in_time"] and (errors == 0 or args.kill)
    print(f"| {system.name} | {warehouses:,} | {report['tpmC']:,.0f} | {100 * report['efficiency']:.1f} % | "
          f"{' | '.join(format(report['kinds']['new-order'][f'p{n}_ms'], ',.1f') for n in (50, 90, 99))} | "
          f"{errors} | {cores:.3f} | "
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
    parser.add_argument("--beyond-memory", action="store_true", help="each server has a fifth of the data's size")
    parser.add_argument("--kill", action="store_true",
                        help="the last server is killed halfway, and returns for the checks; its clients get errors")
    parser.add_argument("--keep", action="store_true", help="use and keep the data of large_tpcc, in build/")
    systems.add_lock_pages_option(parser)
    args = parser.parse_args()
    print("| system | warehouses | tpmC | efficiency | new-order p50, ms | p90 | p99 | errors | "
          "server cores in use | warehouses for a busy core |\n" + "|---" * 10 + "|")
    for name in args.systems.split(","):
        for warehouses in sorted(args.warehouses):
            with tempfile.TemporaryDirectory(prefix="quorate-bench-") as scratch:
                Path(scratch).chmod(0o755)
                folder = Path(systems.BUILD, f"tpcc-{warehouses}") if args.keep else Path(scratch)
                if not passes(name, warehouses, folder, args):
                    break


if __name__ == "__main__":
    main()
