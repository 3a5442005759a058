#!/bin/bash
# LISTEN and NOTIFY between sessions at three nodes, one of which is killed.
set -u
cd "$(dirname "$0")" && source ./cluster.bash
command -v python3 >/dev/null || { echo "skipped: no python3 on this machine"; exit 77; }
cluster_start
wait_replicated
python3 notify.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[3]}" || fail "notify.py"
echo "notify: passed"
