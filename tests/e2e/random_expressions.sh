#!/bin/bash
# Random calls of the operators, functions, aggregates and casts give what PostgreSQL gives.
#
#   random_expressions.sh [SEED [COUNT [PATTERN]]]
set -u
cd "$(dirname "$0")" || exit 1
/usr/bin/python3 -c 'import psycopg2' 2>/dev/null || { echo "skipped: no psycopg2 on this machine"; exit 77; }
NODES=1 source ./cluster.bash
cluster_start
port=$(sql_port 1)
(source ./postgres.bash &&
  /usr/bin/python3 -B random_expressions.py "$PG_URL" "postgresql://postgres@127.0.0.1:$port/postgres" "$@")
