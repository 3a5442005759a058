#!/usr/bin/env python3
"""Backs up and restores TPC-C's tables on one node, beside PostgreSQL's own tools. Systems alternate; medians count.

All compress at level 1 into a directory, and sync. Each step begins with a server that has just started. Memory is the
peak of anonymous and shared memory, of server and tool together. pg_dump and pg_restore run two jobs.
"""

import argparse
import contextlib
import os
import re
import shutil
import statistics
import subprocess
import tempfile
import threading
import time
from collections import defaultdict
from pathlib import Path
from typing import Iterator, NamedTuple

import systems

TABLES = "warehouse district customer history new_order orders order_line item stock".split()
COUNT_ROWS = "SELECT " + ", ".join(f"(SELECT count(*) FROM {table})" for table in TABLES)
SAMPLE_SECONDS = 0.1
MB = 1 << 20


class Figures(NamedTuple):
    seconds: float
    written_mb: float
    peak_mb: float


def run(command: list[str]) -> str:
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        raise SystemExit(f"failed: {' '.join(command)}\n{done.stderr}")
    return done.stdout


def psql(system: systems.System, sql: str) -> list[str]:
    return ["psql", "-XqAt", system.urls(), "-c", sql]


def bytes_in(folder: Path) -> int:
    return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())


def memory_of_children() -> int:
    """Shared memory counts once, by the process that has touched the most of it."""
    private, shared = 0, 0
    for pid in systems.tree([os.getpid()]) - {os.getpid()}:
        with contextlib.suppress(OSError):
            kb = dict(re.findall(r"Rss(Anon|Shmem):\s+(\d+)", Path(f"/proc/{pid}/status").read_text()))
            private += int(kb.get("Anon", 0))
            shared = max(shared, int(kb.get("Shmem", 0)))
    return (private + shared) * 1024


def restart(system: systems.System, flags: list[str]) -> None:
    command, log, user = system.launched[system.pids()[0]]
    system.stop()
    system.launch(command + flags, log, user)
    system.wait_for_sql()


def measure(system: systems.System, command: list[str], folder: Path) -> Figures:
    restart(system, [])
    os.sync()
    before, samples, done = bytes_in(folder), [memory_of_children()], threading.Event()

    def sample() -> None:
        while not done.wait(SAMPLE_SECONDS):
            samples.append(memory_of_children())

    threading.Thread(target=sample, daemon=True).start()
    began = time.monotonic()
    run(command)
    seconds = time.monotonic() - began
    done.set()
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


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench backup", description=__doc__)
    parser.add_argument("--warehouses", type=int, default=5, help="the size: about 100 MB each")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--alone", action="store_true", help="without PostgreSQL")
    args = parser.parse_args()
    runs: dict[str, list[Figures]] = defaultdict(list)
    for name in (["q1"] if args.alone else ["pg", "q1"]) * args.rounds:
        for step, figures in one_round(name, args.warehouses):
            runs[step].append(figures)
    medians = {step: Figures._make(statistics.median(x) for x in zip(*rounds)) for step, rounds in runs.items()}
    print("| step | seconds | backup, MB | peak memory, MB |\n|---|---|---|---|")
    for step, (seconds, written, peak) in medians.items():
        print(f"| {step} | {seconds:,.2f} | {f'{written:,.1f}' if written else ''} | {peak:,.0f} |")
    print()
    for ours, theirs in ("BACKUP", "pg_basebackup"), ("BACKUP", "pg_dump"), ("RESTORE", "pg_restore"):
        if theirs in medians:
            a, b = medians[ours], medians[theirs]
            size = f" and {a.written_mb / b.written_mb:.2f}× the space" if b.written_mb else ""
            print(f"{ours} takes {a.seconds / b.seconds:.2f}× the time{size} of {theirs}.")


if __name__ == "__main__":
    main()
