#!/bin/bash
# While a statement computes for long, its node answers /health and other sessions, and obeys cancel and timeouts.
#
#   long_statements.sh [PATTERN]
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
http=127.0.0.1:$((base_port + 50))
node_flags="--http $http --cores ${QUORATE_CORES:-1} --drain-limit 1"
cluster_start
/usr/bin/python3 -B long_statements.py "$(sql_port 1)" "$http" "${node_pid[1]}" "$@" || fail "long_statements.py"
wait "${node_pid[1]}" || fail "the node ended with $? while statements were computing"
node_start 1
wait_sql 1
echo "long statements: passed"
