#!/bin/bash
# Sessions at three nodes that wait for each other's row locks: deadlocks over ranges, timeouts, NOWAIT and SKIP LOCKED.
# It has limits of a second, so nothing runs beside it. row_locks.sh has the cases without such limits.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
wait_replicated
sleep 1
python3 locks.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" quorate || fail "locks.py"
echo "locks: passed"
