#!/bin/bash
# A client that goes past the limits of a session gets their SQLSTATE, keeps its session, and leaves the node small.
set -u
cd "$(dirname "$0")" && NODES=1 source ./cluster.bash
node_flags="--cores 1"
cluster_start
# Sanitizers need more memory than any cap.
[ "$slower" -gt 1 ] || prlimit --pid "${node_pid[1]}" --data=$((1 << 30)) || fail "no memory cap"
python3 limits.py "$(sql_port 1)" || fail "limits.py"
echo "limits: passed"
