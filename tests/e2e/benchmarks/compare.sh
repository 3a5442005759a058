#!/bin/bash
# The comparison runs from beginning to end on what is installed, and its report says what it should:
# a figure for each system, the floor beside it, and no failure hidden.
set -euo pipefail
source "$(dirname "$0")/../fixture/script.bash"
cd "$root" || exit 1
command -v python3 >/dev/null && pgbench --version >/dev/null 2>&1 && ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 ||
  skip "needs python3, pgbench and a PostgreSQL server (cmake/debian-packages-test.txt)"
results=$(mktemp)
trap 'rm -f "$results"' EXIT
printf '# Results\n\n## Short runs\n\n### Old\n\n## Other figures\n' >"$results"
python3 bench/compare/compare.py --systems pg,floor --only select-only --seconds 1 --rounds 2 --clients 2 --scale 1 --results "$results"
grep -Eq '^\| pgbench select-only \| 2 \| pg \| [0-9,]+ ' "$results" || { echo "no figure for PostgreSQL"; exit 1; }
grep -Eq '^\| pgbench select-only \| 2 \| floor \| [0-9,]+ .*× pg' "$results" || { echo "no floor beside it"; exit 1; }
[ "$(grep '^#' "$results")" = $'# Results\n## Short runs\n## Other figures' ] || { echo "not just its own section was replaced"; exit 1; }
python3 -B - <<'PYTHON'
import argparse, sys
sys.path.insert(0, "bench/compare")
import compare, systems, workloads

class Fill:
    """The warm-up and the run each write until a checkpoint has ended."""

    def run(self, system, clients, seconds):
        before = system.counters()["checkpoints"]
        for _ in range(100):
            system.sql("INSERT INTO t SELECT repeat('x', 1000) FROM generate_series(1, 5000)")
            if system.counters()["checkpoints"] > before:
                return workloads.Result(1, 1)
        sys.exit("no checkpoint was counted in 500 MB")

with systems.running("q1") as system:
    system.relaunch(lambda command: command + ["--store-memory", "64MB"])
    system.sql("CREATE TABLE t (v text)")
    cell = compare.Cell()
    compare.measure_once(Fill(), system, 1, argparse.Namespace(warmup=1, seconds=1), cell)
    assert 0 < cell.results[0].extra["checkpoints"] < system.counters()["checkpoints"], "those of the run alone"
    system.kill(0)
    compare.measure_once(Fill(), system, 1, argparse.Namespace(warmup=0, seconds=1), cell)
    assert cell.error and len(cell.results) == 1, "a dead node fails its row, not the comparison"
PYTHON
if [ "$(ulimit -l)" = unlimited ] || [ "$(ulimit -l)" -ge 8192 ]; then
  python3 -B - <<'PYTHON'
import argparse, pathlib, re, sys
sys.path.insert(0, "bench/compare")
import systems

parser = argparse.ArgumentParser()
systems.add_lock_pages_option(parser)
parser.parse_args(["--lock-pages", "8MB"])
with systems.running("q1") as system:
    status = pathlib.Path(f"/proc/{system.pids()[0]}/status").read_text()
    assert re.search(r"VmLck:\s+(\d+)", status)[1] == "8192", "the node locks its store"
with systems.running("pg") as system:
    assert system.sql("SHOW shared_buffers") == "8MB", "PostgreSQL gets as much memory"
PYTHON
else
  skip_part "--lock-pages needs ulimit -l 8192"
fi
if python3 bench/compare/compare.py --systems nonsense --results - 2>/dev/null; then echo "accepted nonsense"; exit 1; fi
ln -s "$(python3 -B -c 'import sys; sys.path.insert(0, "bench/compare"); import systems; print(systems.BUILD)')/quorate" "$results.other"
trap 'rm -f "$results" "$results.other"' EXIT
builds() { python3 bench/compare/compare.py --systems "$1" --only select-only --seconds 1 --rounds 1 --scale 1 --results - 2>&1; }
[[ $(builds "q1,q1=$results.other") == *"× q1="* ]] || { echo "no ratio between two builds"; exit 1; }
[[ $(builds "q1=$results.other,q1=$results.other") == *"different file names"* ]] || { echo "accepted one name twice"; exit 1; }
echo passed
