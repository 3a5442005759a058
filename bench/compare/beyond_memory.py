#!/usr/bin/env python3
"""One node in a cgroup that holds a quarter of its data. It needs the right to make a memory cgroup.

One client reads rows that stay in memory, and one updates a small table. Their latency is measured alone,
beside other clients that read the same rows, and beside as many that read all rows, mostly from the disk.
"""

import argparse
import re
import statistics
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import systems
import workloads

HOT_ROWS = 200
PROBES = {f"\\set id random(1, {HOT_ROWS})\nSELECT k FROM big WHERE id = :id": 500,  # times a second
          "\\set id random(1, 100)\nUPDATE small SET n = n + 1 WHERE id = :id": 100}
SETUP = ["CREATE TABLE big (id int PRIMARY KEY, k int, c text)",
         "CREATE TABLE small (id int PRIMARY KEY, n int)",
         "INSERT INTO small SELECT i, 0 FROM generate_series(1, 100) i",
         "INSERT INTO big SELECT i, i, repeat(md5(i::text), 15) FROM generate_series(1, {rows}) i"]


def pgbench(system: systems.System, script: str, seconds: int, *more: str) -> str:
    with tempfile.NamedTemporaryFile("w") as file:
        print(script, file=file, flush=True)
        command = ["pgbench", "-n", "-M", "prepared", "-f", file.name, "-T", str(seconds), *more, system.urls()]
        return str(workloads.call(command, seconds))


def probe(system: systems.System, script: str, rate: int, seconds: int) -> list[float]:
    """The median, the 99th percentile and the longest, in ms."""
    with tempfile.TemporaryDirectory() as directory:
        pgbench(system, script, seconds, "-R", str(rate), "-l", "--log-prefix", f"{directory}/log")
        lines = [line.split() for log in Path(directory).iterdir() for line in log.read_text().splitlines()]
    took = [(int(fields[2]) - int(fields[6])) / 1000 for fields in lines]  # without the client's own lag
    return [statistics.median(took), statistics.quantiles(took, n=100)[-1], max(took)]


def measure(system: systems.Quorate, rows: int, args: argparse.Namespace) -> str:
    """Other clients read the first `rows` rows."""
    script = f"\\set id random(1, {rows})\nSELECT k FROM big WHERE id = :id"
    before = system.counters()
    with ThreadPoolExecutor() as pool:
        probes = [pool.submit(probe, system, text, rate, args.seconds) for text, rate in PROBES.items()]
        report = pgbench(system, script, args.seconds, "-c", str(args.clients)) if rows else ""
        latencies = [ms for done in probes for ms in done.result()]
    found = re.search(r"tps = (\d+)", report)
    counted = system.counters() - before
    counts = [int(found[1]) if found else 0, counted["prefetches"], counted["store_major_faults"]]
    return "".join(f" {n:,} |" for n in counts) + "".join(f" {ms:.2f} |" for ms in latencies)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench beyond_memory", description=__doc__)
    parser.add_argument("--rows", type=int, default=2_000_000, help="about 500 bytes each")
    parser.add_argument("--clients", type=int, default=8)
    parser.add_argument("--seconds", type=int, default=30)
    args = parser.parse_args()
    with systems.running("q1") as system:
        for sql in SETUP:
            system.sql(sql.format(rows=args.rows))
        system.stop()
        size = systems.evict(system.directory)
        with systems.memory_cgroup(size // 4) as cgroup:
            try:
                system.cgroups = [cgroup]
                system.start()
                print(f"{size >> 20:,} MB of data, {size >> 22:,} MB of memory\n")
                print("| other clients read | a second | prefetches | faults of the store's thread | "
                      "cached read: median, ms | p99 | longest | update: median | p99 | longest |")
                print("|---" * 10 + "|")
                system.sql(f"SELECT count(*) FROM big WHERE id <= {HOT_ROWS}")
                for name, rows in {"nothing": 0, "cached rows": HOT_ROWS, "all rows": args.rows}.items():
                    print(f"| {name} |{measure(system, rows, args)}", flush=True)
            finally:
                system.stop()


if __name__ == "__main__":
    main()
