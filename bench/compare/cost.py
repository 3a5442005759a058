#!/usr/bin/python3
"""Counts what a transaction costs one node, under callgrind and with a fixed seed, so that noise does not decide.

It counts the store's thread, which also runs the session: not the kernel, and not the checkpoint.
It needs a free core: valgrind runs one thread at a time, so a starved thread of low priority stops the node.
"""

import argparse
import itertools
import os
import random
import shutil
import subprocess
from pathlib import Path
from typing import Callable, NamedTuple

import psycopg

import systems
from workloads import TPCC, Tpcc

LINE_BYTES = 64
# Under a limit, the store maps no more than valgrind can give it.
CALLGRIND = ["prlimit", f"--as={40 << 30}",
             "valgrind", "--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes", "--dump-instr=yes",
             "--compress-pos=no", "--callgrind-out-file=profile", "--cache-sim=yes",
             f"--I1=32768,8,{LINE_BYTES}", f"--D1=32768,8,{LINE_BYTES}", f"--LL=1048576,16,{LINE_BYTES}"]
MIX = {"new-order": 45, "payment": 43, "order-status": 4, "delivery": 4, "stock-level": 4}
STATEMENTS = {"point select": "SELECT i_name FROM item WHERE i_id = %s::int",
              "one-row update": "UPDATE item SET i_im_id = i_im_id + 1 WHERE i_id = %s::int"}
STATEMENTS_A_ROUND = 300
WARM_ROUNDS = 12  # new-order has 140 statements to prepare


class Profile(NamedTuple):
    instructions: int
    misses: int  # of the instruction cache
    code_bytes: int  # in cache lines that ran half as often as the transaction; that leaves out the ticks
    file: Path


def read_profile(file: Path, times: int) -> Profile:
    fields: dict[str, list[str]] = {}
    lines, library = set(), ""
    for previous, line in itertools.pairwise(file.read_text(errors="replace").splitlines()):
        if line.startswith("0x") and not previous.startswith("calls="):
            address, _, runs, *_ = line.split() + ["0"]
            if 2 * int(runs) >= times:
                lines.add((library, int(address, 16) // LINE_BYTES))
        elif line.startswith("ob="):
            library = line.split()[0]
        elif line.startswith(("events:", "totals:")):
            name, *fields[name] = line.split()
    totals = dict(zip(fields["events:"], map(int, fields["totals:"])))
    return Profile(totals.get("Ir", 0), totals.get("I1mr", 0), len(lines) * LINE_BYTES, file)


class Callgrind:
    """Restarts a node under it."""

    def __init__(self, system: systems.Quorate) -> None:
        system.relaunch(lambda command: CALLGRIND + command + ["--cores", "1"])
        self.folder, self.pid = Path(system.directory), system.pids()[0]

    def tell(self, *command: str) -> None:
        subprocess.run(["vgdb", f"--pid={self.pid}", *command], check=True, capture_output=True)

    def count(self, work: Callable[[], None], times: int) -> Profile:
        for _ in range(1 + times // 4):  # valgrind translates the code
            work()
        before = set(self.folder.glob("profile.*"))
        self.tell("zero")
        for _ in range(times):
            work()
        self.tell("dump")
        files = set(self.folder.glob("profile.*")) - before
        return max(read_profile(file, times) for file in files if "pgwire::" in file.read_text(errors="replace"))


def measure(system: systems.Quorate, args: argparse.Namespace) -> None:
    Tpcc(1).prepare(system, args)
    callgrind = Callgrind(system)
    keys = random.Random(1)
    step = [TPCC, "step", "--url", system.urls()] + ["--procedures"] * args.procedures
    with subprocess.Popen(step, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as terminal, \
            psycopg.connect(system.urls(), autocommit=True) as client:

        def run(name: str) -> None:
            if name in STATEMENTS:
                client.execute(STATEMENTS[name], [str(keys.randint(1, 100_000))], prepare=True)
                return
            print(name, file=terminal.stdin, flush=True)
            if not terminal.stdout or not terminal.stdout.readline():
                raise SystemExit(f"{name} failed")

        for name, share in MIX.items():
            for _ in range(WARM_ROUNDS * share):
                run(name)
        callgrind.tell("instrumentation", "on")
        instructions = misses = 0.0
        for name, share in (dict.fromkeys(STATEMENTS, STATEMENTS_A_ROUND) | MIX).items():
            times = share * args.rounds
            p = callgrind.count(lambda: run(name), times)
            print(f"| {system.name} | {name} | {p.instructions / times:,.0f} | {p.misses / times:,.0f} | "
                  f"{p.code_bytes / 1000:,.0f} |", flush=True)
            instructions += p.instructions / times * MIX.get(name, 0) / 100
            misses += p.misses / times * MIX.get(name, 0) / 100
            if args.keep:
                os.makedirs(args.keep, exist_ok=True)
                shutil.copy(p.file, Path(args.keep, f"{system.name}.{name.replace(' ', '-')}"))
        print(f"| {system.name} | TPC-C's mix | {instructions:,.0f} | {misses:,.0f} | |", flush=True)
    system.kill(0)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench cost", description=__doc__)
    parser.add_argument("--systems", default="q1", help="q1, and q1=FILE for another build")
    parser.add_argument("--rounds", type=int, default=5, help="hundreds of TPC-C transactions")
    parser.add_argument("--procedures", action="store_true", help="TPC-C as PL/pgSQL procedures")
    parser.add_argument("--keep", metavar="FOLDER", help="keep the profiles, for callgrind_annotate")
    args = parser.parse_args()
    names = args.systems.split(",")
    if any(name.partition("=")[0] != "q1" for name in names):
        parser.error("only q1 can be counted")
    print("| system | transaction | instructions | instruction cache misses | code that ran, kB |\n" + "|---" * 5 + "|")
    for name in names:
        with systems.running(name) as system:
            measure(system, args)


if __name__ == "__main__":
    main()
