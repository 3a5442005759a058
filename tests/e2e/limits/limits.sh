#!/bin/bash
# A client that goes past the limits of a session gets their SQLSTATE, keeps its session, and leaves the node small.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
node_flags="--cores 1"
cluster_start
# Sanitizers need more memory than any cap.
[ "$slower" -le 1 ] || skip_part "the cap on the node's memory, which a sanitizer would exceed"
[ "$slower" -gt 1 ] || prlimit --pid "${node_pid[1]}" --data=$((1 << 30)) || fail "no memory cap"
python3 limits.py "$(sql_port 1)" || fail "limits.py"
echo "limits: passed"
