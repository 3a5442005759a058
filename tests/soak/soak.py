#!/usr/bin/env python3
"""Runs what `./dev test` has no time for: see `./dev soak --help`."""

import argparse
import fcntl
import os
import signal
import sys
from pathlib import Path

import jobs
import record
from scheduler import HALF_MINUTES, Soak

INCOMPLETE = 3


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev soak")
    parser.add_argument("--half", type=int, choices=(1, 2))
    parser.add_argument("--minutes", type=float)
    parser.add_argument("--afresh", action="store_true")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("names", nargs="*")
    options = parser.parse_intermixed_args()
    if options.afresh and options.list:
        parser.error("--afresh changes the record, so it does not go with --list")
    os.chdir(Path(__file__).resolve().parents[2])
    os.environ.pop("QUORATE_BUILD_DIR", None)

    table = jobs.all_jobs()
    chosen = [job for job in table if options.half in (None, job.half)]
    for name in options.names:
        if not any(job.name.startswith(name) for job in chosen):
            parser.error(f"no job's name begins with {name}" + f" in half {options.half}" * bool(options.half))
    if options.names:
        chosen = [job for job in chosen if job.name.startswith(tuple(options.names))]
    elif not options.half:
        chosen = [job for job in chosen if job.needs == (jobs.RELEASE,)]

    folder = Path("build/soak")
    minutes = options.minutes if options.minutes is not None else HALF_MINUTES if options.half else 45
    soak = Soak(table, folder, minutes * 60, int(os.environ.get("JOBS") or len(os.sched_getaffinity(0))))
    in_order = soak.in_table_order if options.half else soak.in_turns
    code = 0
    if options.list:
        for job in in_order(chosen):
            print(record.line(job.name, soak.row(job)))
    else:
        folder.mkdir(parents=True, exist_ok=True)
        lock = open(folder / "lock", "wb")
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit("another soak is running in this tree")
        for number in signal.SIGTERM, signal.SIGHUP:
            if signal.getsignal(number) != signal.SIG_IGN:
                signal.signal(number, signal.default_int_handler)
        if options.afresh:
            soak.forget_passes(chosen)
        try:
            soak.run(in_order(chosen))
        except KeyboardInterrupt:
            code = 130
        print(f"{len(soak.ended)} jobs have ended in this call; the verdicts are in {record.PATH}")
    for half in 1, 2:
        print(f"half {half}: {soak.summary([job for job in table if job.half == half])}")
    if options.list or code:
        return code
    return 1 if soak.failed(chosen) else INCOMPLETE if options.half and any(map(soak.is_due, chosen)) else 0


if __name__ == "__main__":
    sys.exit(main())
