#!/bin/bash
# Deferred keys, sequences, refreshes and index builds beside concurrent writers at three nodes; which plans use such indexes.
set -u
cd "$(dirname "$0")" && source ./cluster.bash
/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || { echo "skipped: no psycopg2 on this machine"; exit 77; }
cluster_start
wait_replicated
/usr/bin/python3 constraints.py "$(sql_port 1)" "$(sql_port 2)" "$(sql_port 3)" || fail "constraints.py"
echo "constraints: passed"
