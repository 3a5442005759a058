#!/usr/bin/env python3
"""Runs ninja and shows how much time is left.

  progress.py BUILD_DIRECTORY JOBS [TARGET...]
  progress.py --up-to-date BUILD_DIRECTORY TARGET...    builds nothing; exits with 0 if there is nothing to build

Units differ widely in size, so the estimate counts bytes of source, not steps.
"""

import json
import os
import re
import subprocess
import sys
import time

HEADER_BYTES = 30_000  # what a unit's headers cost, in bytes of source
STEP = re.compile(r"\[\d+/\d+\] (?:Building CXX object (\S+))?")


def source_bytes(path: str) -> int:
    if "/joint/" not in path:
        return os.path.getsize(path) if os.path.exists(path) else 0
    with open(path, encoding="utf-8") as f:
        return sum(os.path.getsize(name) for name in re.findall(r'"(.*)"', f.read()))


def dry_run(build: str, targets: list[str]) -> str:
    # A dry run of build.ninja itself would stop at the step that looks for new files.
    with open(os.path.join(build, "dry-run.ninja"), "w", encoding="utf-8") as f:
        f.write("include build.ninja\n")
    command = ["ninja", "-C", build, "-f", "dry-run.ninja", "-n", *targets]
    return subprocess.run(command, capture_output=True, text=True).stdout


def pending_work(build: str, targets: list[str]) -> dict[str, int]:
    """The size of each object file's source, for those that are out of date."""
    with open(os.path.join(build, "compile_commands.json"), encoding="utf-8") as f:
        sources = {entry["command"].split(" -o ")[1].split()[0]: entry["file"] for entry in json.load(f)}
    return {o: HEADER_BYTES + source_bytes(sources[o]) for o in STEP.findall(dry_run(build, targets)) if o in sources}


def minutes(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def main() -> int:
    if sys.argv[1] == "--up-to-date":
        return 0 if "no work to do" in dry_run(sys.argv[2], sys.argv[3:]) else 1
    build, jobs, *targets = sys.argv[1:]
    os.environ["NINJA_STATUS"] = "[%f/%t] "
    work = pending_work(build, targets)
    total, done, began = sum(work.values()), 0, time.monotonic()
    with subprocess.Popen(["ninja", "-C", build, "-j", jobs, *targets], stdout=subprocess.PIPE, text=True) as ninja:
        for line in ninja.stdout or []:
            step = STEP.match(line)
            if not step:
                print(line, end="", flush=True)
            elif step[1] in work:
                done += work.pop(step[1])
                spent = time.monotonic() - began
                left = f", about {minutes(spent * (total - done) / done)} left" if total / 20 < done < total else ""
                name = re.sub(r".*/(.*)\.dir/(?:.*joint/\1/)?(.*?)(\.cc\.o)?$", r"\1: \2", step[1])
                print(f"[{100 * done // total:3}% {minutes(spent)}{left}] {name}", flush=True)
    return ninja.returncode


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
