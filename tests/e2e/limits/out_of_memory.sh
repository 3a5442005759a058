#!/bin/bash
# Values beyond a statement's memory, and statements beyond what the process may have (ulimit -v): each gets 53200, and
# its session and the node go on.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
if grep -qE '__[at]san_init' "$quorate"; then echo "skipped: a sanitizer has its own allocator"; exit 77; fi
node_flags="--cores 1 --sql-memory 8GB"
# The store maps the largest part that fits. The test leaves statements less than the rest.
ulimit -Sv $((3 << 20))
cluster_start
ulimit -Sv unlimited
/usr/bin/python3 out_of_memory.py "$(sql_port 1)" "${node_pid[1]}" || fail "out_of_memory.py"
! grep defect "$cluster_dir/n1.log" || fail "a lack of memory counts as a defect"
echo "out of memory: passed"
