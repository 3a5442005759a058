#!/bin/bash
# Interleaved tables answer like plain ones, share ranges by prefix, and commit in one entry.
set -u
cd "$(dirname "$0")"
NODES=1
source ./cluster.bash
trap cluster_remove EXIT
command -v python3 >/dev/null || { echo "skipped: no python3 on this machine"; exit 77; }
http=127.0.0.1:$((base_port + 50))
node_flags="--http $http" cluster_start
python3 interleave.py "$(sql_port 1)" "$http" || fail "interleave.py"
echo "interleave: passed"
