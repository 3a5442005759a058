#!/bin/bash
# Table locks among the sessions of three nodes, and schema changes side by side.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
wait_replicated
python3 table_locks.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[3]}" "$@" || fail "table_locks.py"
echo "table_locks: passed"
