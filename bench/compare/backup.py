#!/usr/bin/env python3
"""Measures backups into a directory, in three parts. Rounds alternate; medians count.

  tools       BACKUP and RESTORE of TPC-C's tables on one node, beside PostgreSQL's tools. All compress at level 1, and
              sync. pg_dump and pg_restore run two jobs
  continuous  TPC-C with and without a continuous backup at the default period
  size        BACKUP, ATTACH with a point query, and RESTORE of a table of random bytes, once for each --gigabytes. The
              backup is read from the disk, not the page cache

In `tools` and `size` each step begins with a server that has just started. Memory is the peak of anonymous and shared
memory, of server and tool together.
"""

import argparse
import contextlib
import os
import random
import re
import shutil
import statistics
import struct
import subprocess
import tempfile
import threading
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path
from typing import Callable, Iterator, NamedTuple

import systems
import workloads

TABLES = "warehouse district customer history new_order orders order_line item stock".split()
COUNT_ROWS = "SELECT " + ", ".join(f"(SELECT count(*) FROM {table})" for table in TABLES)
SAMPLE_SECONDS = 0.1
MB = 1 << 20
PAYLOAD_BYTES = 1_000
ROWS_PER_COPY = 100_000
FIRST_LOG_SECONDS = 600


class Figures(NamedTuple):
    seconds: float
    written_mb: float
    peak_mb: float


class Traffic(NamedTuple):
    per_second: float
    cpu_micros: float  # of the servers, for a transaction
    retries: float  # for a transaction
    worst_age: float


def run(command: list[str], given: bytes = b"") -> str:
    done = subprocess.run(command, input=given, capture_output=True)
    if done.returncode != 0:
        raise SystemExit(f"failed: {' '.join(command)}\n{done.stderr.decode()}")
    return done.stdout.decode()


def psql(system: systems.System, *statements: str) -> list[str]:
    return ["psql", "-XqAt", "-vON_ERROR_STOP=1", system.urls().split(",")[0], *(f"-c{sql}" for sql in statements)]


@contextlib.contextmanager
def sampling(look: Callable[[], float]) -> Iterator[list[float]]:
    samples, done = [look()], threading.Event()

    def sample() -> None:
        while not done.wait(SAMPLE_SECONDS):
            samples.append(look())

    with ThreadPoolExecutor() as pool:
        sampler = pool.submit(sample)
        try:
            yield samples
        finally:
            done.set()
        sampler.result()


def bytes_in(folder: Path) -> int:
    return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())


def memory_of_children() -> int:
    return memory_of(systems.tree([os.getpid()]) - {os.getpid()})


def memory_of(pids: set[int]) -> int:
    """Shared memory counts once, by the process that has touched the most of it."""
    private, shared = 0, 0
    for pid in pids:
        with contextlib.suppress(OSError):
            kb = dict(re.findall(r"Rss(Anon|Shmem):\s+(\d+)", Path(f"/proc/{pid}/status").read_text()))
            private += int(kb.get("Anon", 0))
            shared = max(shared, int(kb.get("Shmem", 0)))
    return (private + shared) * 1024


def restart(system: systems.System, flags: list[str]) -> None:
    system.relaunch(lambda command: command + flags)


def measure(system: systems.System, command: list[str], folder: Path) -> Figures:
    restart(system, [])
    os.sync()
    before = bytes_in(folder)
    with sampling(memory_of_children) as samples:
        began = time.monotonic()
        run(command)
        seconds = time.monotonic() - began
    return Figures(seconds, (bytes_in(folder) - before) / MB, max(samples) / MB)


def back_up(system: systems.System, folder: Path) -> Iterator[tuple[str, Figures]]:
    if isinstance(system, systems.Postgres):
        run(psql(system, "VACUUM"))
        for tool, flags in (("pg_basebackup", ["-Ft", "-Zzstd:1", "-cfast", "-Xfetch", f"-D{folder}/base"]),
                            ("pg_dump", ["-Fd", "-j2", "-Z1", f"-f{folder}/dump"])):
            yield tool, measure(system, [f"{system.bin}/{tool}", "-d", system.urls(), *flags], folder)
        return
    restart(system, ["--backup-dir", str(folder)])
    yield "BACKUP", measure(system, psql(system, "BACKUP INTO 'file://tpcc'"), folder)
    shutil.copytree(folder / "tpcc", folder / "full", copy_function=os.link)
    run(psql(system, "UPDATE stock SET s_quantity = s_quantity + 1 WHERE s_i_id % 100 = 0"))
    yield "BACKUP, after 1 % of stock has changed", measure(system, psql(system, "BACKUP INTO 'file://tpcc'"), folder)


def restore(system: systems.System, folder: Path) -> tuple[str, Figures]:
    if isinstance(system, systems.Postgres):
        command = [f"{system.bin}/pg_restore", "-j2", "-d", system.urls(), f"{folder}/dump"]
        return "pg_restore", measure(system, command, folder)
    restart(system, ["--backup-dir", str(folder)])
    return "RESTORE", measure(system, psql(system, "RESTORE CLUSTER FROM 'file://full'"), folder)


def one_round(name: str, warehouses: int) -> Iterator[tuple[str, Figures]]:
    with tempfile.TemporaryDirectory(prefix="quorate-bench-") as folder:
        with systems.running(name) as system:
            run([f"{systems.BUILD}/quorate", "bench", "tpcc", "load", "--url", system.urls(), f"-w{warehouses}"])
            rows = run(psql(system, COUNT_ROWS))
            yield from back_up(system, Path(folder))
        with systems.running(name) as system:
            yield restore(system, Path(folder))
            if run(psql(system, COUNT_ROWS)) != rows:
                raise SystemExit(f"{name} has restored other rows than it had")


def print_steps(steps: dict[str, Figures]) -> None:
    print("| step | seconds | backup, MB | peak memory, MB |\n|---|---|---|---|")
    for step, (seconds, written, peak) in steps.items():
        print(f"| {step} | {seconds:,.2f} | {f'{written:,.1f}' if written else ''} | {peak:,.0f} |")
    print()


def beside_tools(args: argparse.Namespace) -> None:
    runs: dict[str, list[Figures]] = defaultdict(list)
    for name in (["q1"] if args.alone else ["pg", "q1"]) * args.rounds:
        for step, figures in one_round(name, args.warehouses):
            runs[step].append(figures)
    medians = {step: Figures._make(statistics.median(x) for x in zip(*rounds)) for step, rounds in runs.items()}
    print_steps(medians)
    for ours, theirs in ("BACKUP", "pg_basebackup"), ("BACKUP", "pg_dump"), ("RESTORE", "pg_restore"):
        if theirs in medians:
            a, b = medians[ours], medians[theirs]
            size = f" and {a.written_mb / b.written_mb:.2f}× the space" if b.written_mb else ""
            print(f"{ours} takes {a.seconds / b.seconds:.2f}× the time{size} of {theirs}.")


@contextlib.contextmanager
def recovery_points(system: systems.System, url: str) -> Iterator[Callable[[], float]]:
    """Gives a function for the age of the continuous backup in seconds, which is infinite while there is none."""
    with subprocess.Popen(psql(system), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
        def age() -> float:
            assert session.stdin and session.stdout
            print("SHOW BACKUPS;\n\\echo", file=session.stdin, flush=True)
            newest = -float("inf")
            while line := session.stdout.readline().strip():
                place, _, kind, _, until = line.split("|")[:5]
                if (place, kind) == (url, "continuous"):
                    newest = max(newest, datetime.fromisoformat(until).timestamp())
            return time.time() - newest

        yield age


def traffic(system: systems.System, args: argparse.Namespace, url: str) -> Traffic:
    """Without a URL there is no backup, but the same questions about it. The first image is not measured."""
    with recovery_points(system, url) as age:
        if url:
            job = run(psql(system, f"BACKUP INTO '{url}' WITH (continuous, detached)")).strip()
            deadline = time.monotonic() + FIRST_LOG_SECONDS
            while age() > 2:
                if time.monotonic() > deadline:
                    raise SystemExit("the continuous backup does not catch up")
                run(psql(system, "UPDATE warehouse SET w_tax = w_tax", "SELECT pg_sleep(0.5)"))
        os.sync()
        with sampling(age) as ages:
            before = system.cpu()
            done = workloads.Tpcc(args.warehouses).run(system, args.clients, args.seconds)
            cpu = system.cpu() - before
        if url:
            run(psql(system, f"CANCEL JOB {job}"))
            while run(psql(system, "SELECT job_id FROM quorate.jobs WHERE ended_at IS NULL")):
                time.sleep(SAMPLE_SECONDS)
    return Traffic(done.tps, cpu / done.count * 1e6, done.extra["retries"] / done.count, max(ages))


def beside_traffic(args: argparse.Namespace) -> None:
    runs: dict[bool, list[Traffic]] = {False: [], True: []}
    with tempfile.TemporaryDirectory(prefix="quorate-bench-") as folder, systems.running(f"q{args.nodes}") as system:
        restart(system, ["--backup-dir", folder])
        workloads.Tpcc(args.warehouses).prepare(system, args)
        traffic(system, args, "")  # warms up
        print("| round | backup | tx/s | CPU, µs/tx | retries/tx | oldest recovery point, s |\n" + "|---" * 6 + "|")
        for n in range(1, args.rounds + 1):
            # The tables grow, so each goes first in turn.
            for backed_up in n % 2 == 0, n % 2 == 1:
                got = traffic(system, args, f"file://round{n}" if backed_up else "")
                runs[backed_up].append(got)
                age = f"{got.worst_age:.1f}" if backed_up else ""
                print(f"| {n} | {'continuous' if backed_up else 'none'} | {got.per_second:,.0f} "
                      f"| {got.cpu_micros:,.0f} | {got.retries:.3f} | {age} |", flush=True)
    pairs = list(zip(runs[True], runs[False]))
    rate = statistics.median(a.per_second / b.per_second for a, b in pairs)
    cpu = statistics.median(a.cpu_micros / b.cpu_micros for a, b in pairs)
    print(f"\nWith a continuous backup TPC-C has {rate:.2f}× the rate and {cpu:.2f}× the CPU time for a transaction. "
          f"The recovery point is at most {max(a.worst_age for a in runs[True]):.1f} s old.")


def load_random(system: systems.System, rows: int) -> None:
    run(psql(system, "CREATE TABLE large (id bigint PRIMARY KEY, payload bytea)"))
    for first in range(0, rows, ROWS_PER_COPY):
        body = b"".join(struct.pack("!hiqi", 2, 8, key, PAYLOAD_BYTES) + random.randbytes(PAYLOAD_BYTES)
                        for key in range(first, min(rows, first + ROWS_PER_COPY)))
        run(psql(system, "COPY large FROM STDIN (FORMAT binary)"), b"PGCOPY\n\xff\r\n" + bytes(9) + body + b"\xff\xff")


def uncache(folder: Path) -> None:
    for path in filter(Path.is_file, folder.rglob("*")):
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def bytes_read(system: systems.System) -> int:
    """By all read calls of the server, whose own rows are mapped."""
    return int(Path(f"/proc/{system.pids()[0]}/io").read_text().split()[1])


def one_size(gigabytes: float, folder: Path) -> None:
    rows = round(gigabytes * 1024 * MB / PAYLOAD_BYTES)
    point = f"SELECT md5(payload) FROM large WHERE id = {rows * 2 // 3}"
    steps = {}
    with systems.running("q1") as system:
        restart(system, ["--backup-dir", str(folder)])
        load_random(system, rows)
        wanted = run(psql(system, point))
        steps[f"BACKUP of {gigabytes:g} GB"] = measure(system, psql(system, "BACKUP INTO 'file://full'"), folder)
    with systems.running("q1") as system:
        restart(system, ["--backup-dir", str(folder)])
        uncache(folder)
        before, began = bytes_read(system), time.monotonic()
        attached = run(psql(system, "ATTACH BACKUP 'file://full' AS old", "SET search_path = old", point))
        seconds, fetched = time.monotonic() - began, bytes_read(system) - before
    with systems.running("q1") as system:
        uncache(folder)
        steps[f"RESTORE of {gigabytes:g} GB"] = restore(system, folder)[1]
        restored = run(psql(system, point, "SELECT count(*) FROM large"))
        if not attached.endswith(wanted) or restored != f"{wanted}{rows}\n":
            raise SystemExit("the backup has other rows than the table had")
    print_steps(steps)
    print(f"ATTACH of {gigabytes:g} GB and a point query take {seconds:.2f} s and read {fetched / MB:.2f} MB.\n")


def by_size(args: argparse.Namespace) -> None:
    for gigabytes in args.gigabytes:
        with tempfile.TemporaryDirectory(prefix="quorate-bench-") as folder:
            one_size(gigabytes, Path(folder))


def main() -> None:
    parts = {"tools": beside_tools, "continuous": beside_traffic, "size": by_size}
    parser = argparse.ArgumentParser(prog="./dev bench backup", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=parts, default=list(parts), help="these parts")
    parser.add_argument("--warehouses", type=int, default=5, help="tools, continuous: about 100 MB each")
    parser.add_argument("--rounds", type=int, default=3, help="tools, continuous")
    parser.add_argument("--alone", action="store_true", help="tools: without PostgreSQL")
    parser.add_argument("--nodes", type=int, choices=(1, 3), default=1, help="continuous")
    parser.add_argument("--clients", type=int, default=8, help="continuous")
    parser.add_argument("--seconds", type=int, default=30, help="continuous: of each run")
    parser.add_argument("--gigabytes", type=float, nargs="+", default=[0.5, 5], help="size")
    args = parser.parse_args()
    for part in args.only:
        parts[part](args)
        print(flush=True)


if __name__ == "__main__":
    main()
