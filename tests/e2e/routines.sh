#!/bin/bash
# Routines and triggers under concurrent sessions at three nodes.
set -u
cd "$(dirname "$0")" && source ./cluster.bash
command -v python3 >/dev/null || { echo "skipped: no python3 on this machine"; exit 77; }
cluster_start
wait_replicated
python3 routines.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" || fail "routines.py"
echo "routines: passed"
