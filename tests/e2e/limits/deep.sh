#!/bin/bash
# deep.sh [SIZE...]: statements and values of many shapes, each nested SIZE times. The answer is the result or 54001,
# and the session goes on.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
ulimit -s 1024 # threads must not depend on it
cluster_start
/usr/bin/python3 deep.py "$(sql_port 1)" "$@" || fail "deep.py"
echo "deep: passed"
