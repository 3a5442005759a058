#!/bin/bash
# Large scans on three nodes: they run in pieces on helper threads, send few rows, see one snapshot
# beside writers, and conflict only with rows that match their filters.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
http=127.0.0.1:$((base_port + 50))
node_flags="--http $http" node_start 1
node_start 2
node_start 3
cluster_init
wait_replicated
python3 large_scans.py "$(sql_port 1)" "$(sql_port 2)" "$http" || fail "large_scans.py"
echo "large_scans: passed"
