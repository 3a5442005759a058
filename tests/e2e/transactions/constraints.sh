#!/bin/bash
# Deferred keys, sequences, refreshes and index builds beside concurrent writers at three nodes; which plans use such indexes.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
cluster_start
wait_replicated
/usr/bin/python3 constraints.py "$(sql_port 1)" "$(sql_port 2)" "$(sql_port 3)" || fail "constraints.py"
echo "constraints: passed"
