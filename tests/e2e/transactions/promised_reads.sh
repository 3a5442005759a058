#!/bin/bash
# A node that often reads a range which nobody writes reads its own replica, and never a stale row: not after a write
# through another node, a move of the lease or a pause.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
export QUORATE_CORES=3 QUORATE_SPREAD=shuffle
cluster_start
wait_replicated
python3 promised_reads.py "$(sql_port 1)" "$(sql_port 3)" "${node_pid[3]}" || fail "promised_reads.py"
echo "promised reads: passed"
