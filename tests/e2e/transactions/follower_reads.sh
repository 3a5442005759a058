#!/bin/bash
# quorate.max_staleness and prepared AS OF SYSTEM TIME, by the extended protocol and on session reactors.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
export QUORATE_CORES=3 QUORATE_SPREAD=shuffle
cluster_start
wait_replicated
python3 follower_reads.py "$(sql_port 1)" "$(sql_port 3)" "${node_pid[1]}" "${node_pid[2]}" || fail "follower_reads.py"
echo "follower reads: passed"
