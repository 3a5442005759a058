#!/bin/bash
# Row locks among the sessions of three nodes: who waits for whom, how long a lock lasts, and rows that change meanwhile.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
wait_replicated
sleep 1
python3 changed_rows.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" || fail "changed_rows.py"
python3 lock_lifetimes.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" || fail "lock_lifetimes.py"
python3 row_locks.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" || fail "row_locks.py"
echo "row_locks: passed"
