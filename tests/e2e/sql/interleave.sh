#!/bin/bash
# Interleaved tables answer like plain ones, share ranges by prefix, and commit in one entry.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
http=127.0.0.1:$((base_port + 50))
node_flags="--http $http" cluster_start
python3 interleave.py "$(sql_port 1)" "$http" || fail "interleave.py"
echo "interleave: passed"
