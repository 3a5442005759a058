#!/bin/bash
# Memory that no operator counts is charged all the same: the planner's copies, batches of wide rows, write buffers,
# prepared statements and descriptors. The node spills, lets statements wait, and refuses the largest user.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
if grep -qE '__[at]san_init' "$quorate"; then skip "a sanitizer has its own allocator"; fi
node_flags="--sql-memory 16MB --store-memory 64MB"
cluster_start
/usr/bin/python3 -B memory_budget.py "$(sql_port 1)" "${node_pid[1]}" "$@" || fail "memory_budget.py"
echo "memory budget: passed"
