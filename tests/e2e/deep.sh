#!/bin/bash
# deep.sh [SIZE...]: statements and values of many shapes, each nested SIZE times. The answer is the result or 54001,
# and the session goes on.
set -u
cd "$(dirname "$0")" && NODES=1 source ./cluster.bash
/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || { echo "skipped: no psycopg2 on this machine"; exit 77; }
ulimit -s 1024 # threads must not depend on it
cluster_start
/usr/bin/python3 deep.py "$(sql_port 1)" "$@" || fail "deep.py"
echo "deep: passed"
