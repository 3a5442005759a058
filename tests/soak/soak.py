#!/usr/bin/env python3
"""Runs what `./dev test` has no time for: see `./dev soak --help`."""

import argparse
import fcntl
import os
import signal
import sys
from pathlib import Path

import jobs
from scheduler import FAILED, Soak


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev soak")
    parser.add_argument("--minutes", type=float, default=45)
    parser.add_argument("--list", action="store_true")
    parser.add_argument("names", nargs="*")
    options = parser.parse_args()
    os.chdir(Path(__file__).resolve().parents[2])
    os.environ.pop("QUORATE_BUILD_DIR", None)
    folder = Path("build/soak")
    folder.mkdir(parents=True, exist_ok=True)
    lock = open(folder / "lock", "wb")
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit("another soak is running in this tree")
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, signal.default_int_handler)

    soak = Soak(folder, options.minutes * 60, int(os.environ.get("JOBS") or len(os.sched_getaffinity(0))))
    soak.add([jobs.RELEASE])
    try:
        soak.run([jobs.RELEASE])
        if soak.passed.get(jobs.RELEASE.name):
            soak.add(jobs.all_jobs())
            soak.complete = True
            for name in options.names:
                if not any(known.startswith(name) for known in soak.jobs):
                    parser.error(f"no job's name begins with {name}")
            todo = soak.in_order([job for job in soak.jobs.values() if job.name.startswith(tuple(options.names) or "")])
            if options.list:
                print("\n".join(map(soak.line, todo)))
            soak.run([] if options.list else todo)
    except KeyboardInterrupt:
        print(f"stopped; {soak.summary()}")
        return 130
    print(f"{soak.summary()} ({folder / 'result.txt'})")
    return 1 if soak.count(FAILED) else 0


if __name__ == "__main__":
    sys.exit(main())
