#!/bin/bash
# LISTEN and NOTIFY between sessions at three nodes, one of which is killed.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
wait_replicated
python3 notify.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[3]}" || fail "notify.py"
echo "notify: passed"
