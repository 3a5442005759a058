#!/bin/bash
# Advisory locks between sessions at three nodes: waits, deadlocks, moved leases, a node that is cut off.
set -u
cd "$(dirname "$0")" && source ./cluster.bash
command -v python3 >/dev/null || { echo "skipped: no python3 on this machine"; exit 77; }
cluster_start
wait_replicated
python3 advisory.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[3]}" || fail "advisory.py"
echo "advisory: passed"
