#!/usr/bin/env python3
"""Makes build/tuned/quorate: BOLT lays out the program's code by a profile of TPC-C and sysbench.

pgbench stays out of the training, so that it can tell the gain for other workloads. The folder links to the rest of
the build, and so serves as QUORATE_BUILD_DIR.
"""

import argparse
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import systems
from exception_tables import tables_of, with_aliases
from workloads import Sysbench, Tpcc

TOOLS = Path("/usr/lib/llvm-19/bin")
# Functions are not split, since a part could lose its exception table unseen.
# Equal functions are not folded, since a failed check goes by its caller's name (base/defect.h).
LAYOUT = ["-reorder-blocks=ext-tsp", "-reorder-functions=cdsort"]
SCRIPTS = ["oltp_point_select", "oltp_read_write", "oltp_update_index", "oltp_insert"]
CLIENTS = 4
PASSES_MAX = 5


def run(*command: str | Path) -> bytes:
    done = subprocess.run(command, capture_output=True)
    if done.returncode != 0:
        raise SystemExit(f"{command[0]} failed:\n{(done.stdout + done.stderr)[-4000:].decode(errors='replace')}")
    return done.stdout


def train(plain: Path, counting: Path) -> None:
    """On three nodes, which run all that one does. The load is not counted."""
    sysbench = [Sysbench(script, 10_000) for script in SCRIPTS]
    with systems.running(f"q3={plain}") as system:
        sysbench[0].prepare(system, None)
        Tpcc(1).prepare(system, None)
        system.relaunch(lambda command: [counting, *command[1:], "--drain-limit=1"])
        for workload in Tpcc(1, at_leaseholder=True), Tpcc(1), Tpcc(1, at_leaseholder=True, procedures=True):
            workload.run(system, CLIENTS, 5)
        for script in sysbench:
            script.run(system, CLIENTS, 2)


def whole_function(name: str) -> str:
    """Without what GCC appends to a cold part, and BOLT to a private name."""
    return re.split(r"\.cold|/", name)[0]


def lay_out(plain: Path, profile: Path, tuned: Path) -> None:
    """BOLT drops exception handlers of some functions (docs/decisions/0063). Without counts it leaves them alone."""
    wanted = tables_of(plain)
    for _ in range(PASSES_MAX):
        run(TOOLS / "llvm-bolt", plain, "-o", tuned, f"-data={profile}", "-lite", *LAYOUT)
        harmed = with_aliases({whole_function(name) for name, _ in wanted - tables_of(tuned)}, plain)
        if not harmed:
            return
        print(f"tuning: again, without {len(harmed)} functions", file=sys.stderr)
        # A line counts the branches from its second word to its fifth.
        lines = profile.read_text().splitlines(keepends=True)
        profile.write_text("".join(s for s in lines if harmed.isdisjoint(map(whole_function, s.split()[1:5:3]))))
    raise SystemExit(f"BOLT drops a handler of {min(harmed)}")


def check(plain: Path, tuned: Path) -> None:
    """The simulator prints a hash of its trace."""
    for scenario in "bank", "sql-tpcc":
        simulate = ["sim", "--scenario", scenario, "--seed", "1", "--until", "5", "--no-timeline"]
        if run(plain, *simulate) != run(tuned, *simulate):
            raise SystemExit(f"the tuned program differs in: quorate {' '.join(simulate)}")


def tune(plain: Path, scratch: Path) -> Path:
    counting, profile, tuned = scratch / "counting", scratch / "profile", scratch / "quorate"
    print("tuning: adding counters", file=sys.stderr)
    run(TOOLS / "llvm-bolt", plain, "-o", counting, "-instrument", f"-instrumentation-file={scratch}/counts",
        "-instrumentation-file-append-pid")
    print("tuning: training", file=sys.stderr)
    train(plain, counting)
    counts = list(scratch.glob("counts*"))
    if len(counts) != 3:
        raise SystemExit("a node did not end cleanly, and left no profile")
    run(TOOLS / "merge-fdata", "-o", profile, *counts)
    print("tuning: laying out", file=sys.stderr)
    lay_out(plain, profile, tuned)
    check(plain, tuned)
    return tuned


def main() -> None:
    argparse.ArgumentParser(prog="./dev tune", description=__doc__).parse_args()
    build = Path(systems.BUILD)
    plain, folder = build / "quorate_for_tuning", build / "tuned"
    tuned = folder / "quorate"
    folder.mkdir(exist_ok=True)
    if not tuned.exists() or tuned.stat().st_mtime < max(plain.stat().st_mtime, Path(__file__).stat().st_mtime):
        with tempfile.TemporaryDirectory(dir=folder) as scratch:
            tune(plain, Path(scratch)).replace(tuned)
    for name in {p.name for p in build.iterdir()} - {p.name for p in folder.iterdir()} - {folder.name}:
        (folder / name).symlink_to(Path("..", name))


if __name__ == "__main__":
    main()
