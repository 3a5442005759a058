#!/bin/bash
# A transaction that only reads keeps its snapshot while leases move and ranges split, and the past has no later commit.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
wait_replicated
python3 moving_leases.py "$(sql_port 1)" "$(sql_port 2)" "$(sql_port 3)" || fail "moving_leases.py"
python3 commit_dates.py "$(sql_port 1)" || fail "commit_dates.py"
echo "moving_leases: passed"
