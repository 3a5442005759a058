#!/bin/bash
# EXPLAIN (CONSENSUS), quorate.raft_log() and the details of conflicts, on three nodes. It ends by killing two.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
wait_replicated
python3 consensus.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[2]},${node_pid[3]}" || fail "consensus.py"
node_start 2  # a quorum for quorate.verify()
echo "consensus: passed"
