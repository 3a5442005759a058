#!/usr/bin/env python3
"""The memory of each system's servers while sysbench writes, in MB. One system after the other.

Pages that processes share count once. Mapped files are page cache, which the kernel takes back under pressure;
page cache that is not mapped, such as that of PostgreSQL's files, does not show. At the end all servers get kill -9,
and the time until they have taken a write again is shown.
"""

import argparse
import re
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import systems
import workloads

HOLDERS = {"Pss_Anon": "private", "Pss_Shmem": "shared", "Pss_File": "mapped files"}


def megabytes(pids: list[int]) -> Counter[str]:
    kilobytes: Counter[str] = Counter()
    for pid in systems.tree(pids):
        try:
            text = Path(f"/proc/{pid}/smaps_rollup").read_text()
        except OSError:
            continue  # it has ended
        kilobytes.update({name: int(size) for name, size in re.findall(r"(\w+): +(\d+) kB", text)})
    return Counter({name: round(kilobytes[name] / 1024) for name in HOLDERS})


def restart_seconds(system: systems.System) -> float:
    for i in range(len(system.servers)):
        system.kill(i)
    began = time.monotonic()
    for i in range(len(system.servers)):
        system.restart(i)
    system.wait_for_sql()
    system.sql("UPDATE sbtest1 SET k = k + 1 WHERE id <= 10")
    return time.monotonic() - began


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench memory", description=__doc__)
    parser.add_argument("--systems", default="pg,q1", help="as in compare")
    parser.add_argument("--workload", default="oltp_write_only")
    parser.add_argument("--rows", type=int, default=400_000, help="about 250 bytes each")
    parser.add_argument("--uniform", action="store_true", help="as in compare")
    parser.add_argument("--clients", type=int, default=8)
    parser.add_argument("--seconds", type=int, default=600)
    parser.add_argument("--samples", type=int, default=10)
    args = parser.parse_args()
    workload = workloads.Sysbench(args.workload, args.rows, uniform=args.uniform)
    step = max(1, args.seconds // args.samples)
    print("| system | seconds | tx/s | " + " | ".join(HOLDERS.values()) + " | sum |\n" + "|---" * 7 + "|")
    restarts = []
    for name in args.systems.split(","):
        with systems.running(name) as system, ThreadPoolExecutor(1) as pool:
            workload.prepare(system, args)
            for seconds in range(step, args.seconds + 1, step):
                run = pool.submit(workload.run, system, args.clients, step)
                time.sleep(0.95 * step)  # PostgreSQL's backends, and their pages, go with the clients
                used = megabytes(system.pids())
                cells = [seconds, round(run.result().tps), *used.values(), used.total()]
                print(f"| {system.name} |" + "".join(f" {cell:,} |" for cell in cells), flush=True)
            restarts.append(f"{system.name} {restart_seconds(system):.1f} s")
    print("\nRestart after kill -9: " + ", ".join(restarts))


if __name__ == "__main__":
    main()
