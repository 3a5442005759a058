#!/bin/bash
# Sequences on three nodes: their order, round trips and locks, also when the lease moves or its node dies.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
for n in 1 2 3; do node_flags="--http 127.0.0.1:$((base_port + 50 + n))" node_start $n; done
cluster_init
wait_replicated
python3 sequences.py "$base_port" "${node_pid[3]}" || fail "sequences.py"
cluster_verify_last 1
echo "sequences: passed"
