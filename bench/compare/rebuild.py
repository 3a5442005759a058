#!/usr/bin/env python3
"""Loads a table on three nodes. The third loses its disk and is rebuilt, is away and catches up; the table is dropped.

During the rebuild pgbench updates a small table at a fixed rate through the other two nodes. Bytes are those that
the device wrote, less what it writes for that load alone in the same time. So nothing else may write to it.
The kernel's count for the processes is given too: it charges a whole folio of the page cache for one changed page.
"""

import argparse
import contextlib
import glob
import os
import shutil
import subprocess
import time
from typing import Callable, Iterator

import systems
from many_ranges import psql

ROW_BYTES = 1000
USUAL_SECONDS = 20


def load(system: systems.System, first_mb: int, end_mb: int) -> None:
    psql(system, "".join(f"INSERT INTO big SELECT i, rpad('', {ROW_BYTES}, md5(i::text)) "
                         f"FROM generate_series({mb * 1000}, {mb * 1000 + 999}) i;\n"
                         for mb in range(first_mb, end_mb)))


def device_megabytes(directory: str) -> float:
    device = os.stat(directory).st_dev
    try:
        with open(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat", encoding="utf-8") as counts:
            return int(counts.read().split()[6]) * 512 / 1e6
    except FileNotFoundError:  # no block device
        return float("nan")


def charged_megabytes(pids: list[int]) -> float:
    total = 0
    for pid in pids:
        with open(f"/proc/{pid}/io", encoding="utf-8") as io:
            fields = dict(line.split(": ") for line in io)
        total += int(fields["write_bytes"]) - int(fields["cancelled_write_bytes"])
    return total / 1e6


def disk_megabytes(pattern: str) -> float:
    total = 0
    for path in glob.glob(pattern, recursive=True):
        with contextlib.suppress(FileNotFoundError):
            total += os.stat(path).st_blocks * 512
    return total / 1e6


def snapshots_installed(system: systems.System) -> int:
    with open(os.path.join(system.directory, "n3.log"), encoding="utf-8") as log:
        return sum("snapshot at index" in line for line in log)


def wait_until(done: Callable[[], bool]) -> float:
    began = time.monotonic()
    while not done():
        if time.monotonic() - began > 900:
            raise SystemExit("the cluster did not heal")
        time.sleep(1)
    return time.monotonic() - began


class Updates:
    """pgbench on each of the first two nodes."""

    def __init__(self, system: systems.System, rate: int) -> None:
        script = os.path.join(system.directory, "update.sql")
        with open(script, "w", encoding="utf-8") as out:
            out.write("\\set id random(1, 10000)\nUPDATE small SET v = v + 1 WHERE id = :id;\n")
        self.logs = os.path.join(system.directory, "latency")
        self.runs = [subprocess.Popen(["pgbench", "-n", "-M", "prepared", "-c", "4", "-R", str(rate / 2),
                                       "-T", "3600", "-f", script, "-l", "--log-prefix", self.logs, url],
                                      stdout=subprocess.DEVNULL)
                     for url in system.urls().split(",")[:2]]

    def stop(self) -> None:
        time.sleep(2)  # its log is buffered
        for run in self.runs:
            if run.poll() is not None:
                raise SystemExit("pgbench has failed")
            run.kill()
            run.wait()

    def p99(self, began: float, ended: float) -> float:
        times = []
        for path in glob.glob(self.logs + ".*"):
            with open(path, encoding="utf-8") as log:
                rows = [line.split() for line in log if line.endswith("\n")]
            times += [int(row[2]) / 1000 for row in rows if began <= int(row[4]) + int(row[5]) / 1e6 <= ended]
        return sorted(times)[len(times) * 99 // 100]


def rebuild(system: systems.System, rate: int) -> Iterator[tuple[str, float]]:
    def counts(nodes: int = 3) -> tuple[float, float]:
        return device_megabytes(system.directory), charged_megabytes(system.pids()[:nodes])

    updates = Updates(system, rate)
    began, before = time.time(), counts()
    time.sleep(USUAL_SECONDS)
    usual_rates = [(now - then) / USUAL_SECONDS for now, then in zip(counts(), before)]
    usual = (began, time.time())
    system.kill(2)
    shutil.rmtree(os.path.join(system.directory, "n3"))
    time.sleep(8)  # for its leases to move
    began, before, spools = time.time(), counts(2), [0.0]
    system.restart(2)

    def is_whole() -> bool:
        spools.extend(disk_megabytes(f"{system.directory}/n{i}/store/spool/*") for i in (1, 2))
        whole = "SELECT bool_and(4 = ANY (replicas) AND cardinality(replicas) = 3) FROM quorate.ranges"
        return psql(system, whole) == "t"

    seconds = wait_until(is_whole)
    written, charged = (now - then - each * seconds for now, then, each in zip(counts(), before, usual_rates))
    during = (began, time.time())
    updates.stop()
    yield "rebuild, s", seconds
    yield "rebuild, MB written", written
    yield "rebuild, MB charged to the processes", charged
    yield "the new store, MB on disk", disk_megabytes(f"{system.directory}/n3/**")
    yield "rebuild, MB of one node's spool", max(spools)
    yield "p99 before, ms", updates.p99(*usual)
    yield "p99 during the rebuild, ms", updates.p99(*during)


def catch_up(system: systems.System, first_mb: int, end_mb: int) -> Iterator[tuple[str, float]]:
    system.kill(2)
    time.sleep(8)
    load(system, first_mb, end_mb)
    before = snapshots_installed(system)
    system.restart(2)

    def leads_all() -> bool:
        """Only a replica that has caught up takes a lease."""
        others = "FROM quorate.ranges WHERE leaseholder <> 4"
        for range_id in psql(system, f"SELECT range_id {others}").split():
            transfer = f"SELECT quorate.transfer_lease({range_id}, 4)"
            subprocess.run(["psql", "-Xc", transfer, system.urls().split(",")[0]], capture_output=True, check=False)
        return psql(system, f"SELECT count(*) {others}") == "0"

    yield f"catching up with {end_mb - first_mb} MB, s", wait_until(leads_all)
    yield "snapshots for that", snapshots_installed(system) - before


def count_ranges(system: systems.System) -> int:
    return int(psql(system, "SELECT count(*) FROM quorate.ranges"))


def drop(system: systems.System, first_ranges: int) -> Iterator[tuple[str, float]]:
    def largest() -> float:
        return max(disk_megabytes(f"{system.directory}/n{i}/**") for i in (1, 2, 3))

    yield "MB on disk before DROP TABLE", largest()
    yield "ranges before DROP TABLE", count_ranges(system)
    psql(system, "DROP TABLE big")
    began = time.monotonic()
    time.sleep(45)
    system.kill(1)
    system.restart(1)
    for _ in range(30):
        if (megabytes := largest()) < 500:
            break
        yield f"MB on disk after {time.monotonic() - began:.0f} s", megabytes
        time.sleep(30)
    else:
        raise SystemExit("the disk space did not come back")
    yield "until all are below 500 MB, with a kill -9, s", time.monotonic() - began
    wait_until(lambda: count_ranges(system) <= first_ranges + 2)
    yield "until the ranges are as many as at first, or two more, s", time.monotonic() - began


def measure(system: systems.System, args: argparse.Namespace) -> Iterator[tuple[str, float]]:
    psql(system, "CREATE TABLE small (id int PRIMARY KEY, v int); CREATE TABLE big (id int PRIMARY KEY, v text);"
         "INSERT INTO small SELECT i, 0 FROM generate_series(1, 10000) i")
    wait_until(lambda: psql(system, "SELECT bool_and(cardinality(replicas) = 3) FROM quorate.ranges") == "t")
    first_ranges = count_ranges(system)
    load(system, 0, args.mb)
    time.sleep(10)
    yield from rebuild(system, args.rate)
    yield from catch_up(system, args.mb, args.mb + args.missed)
    load(system, args.mb + args.missed, args.dropped)
    yield from drop(system, first_ranges)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench rebuild", description=__doc__)
    parser.add_argument("--system", default="q3", help="q3, or q3=BINARY")
    parser.add_argument("--mb", type=int, default=1500, help="of the table")
    parser.add_argument("--missed", type=int, default=500, help="MB written while the node is away")
    parser.add_argument("--dropped", type=int, default=3000, help="MB to which the table grows before it is dropped")
    parser.add_argument("--rate", type=int, default=400, help="updates a second")
    args = parser.parse_args()
    print(f"| {args.mb:,} MB | {args.system} |\n|---|---|")
    with systems.running(args.system) as system:
        for what, figure in measure(system, args):
            print(f"| {what} | {figure:,.1f} |", flush=True)


if __name__ == "__main__":
    main()
