#!/bin/bash
# Routines and triggers under concurrent sessions at three nodes.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
wait_replicated
python3 routines.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" || fail "routines.py"
echo "routines: passed"
