#!/bin/bash
# Advisory locks between sessions at three nodes: waits, deadlocks, moved leases, a node that is cut off.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
wait_replicated
python3 advisory.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[3]}" || fail "advisory.py"
echo "advisory: passed"
