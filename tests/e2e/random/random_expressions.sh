#!/bin/bash
# Random calls of the operators, functions, aggregates and casts give what PostgreSQL gives.
#
#   random_expressions.sh [SEED [COUNT [PATTERN]]]
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
cluster_start
port=$(sql_port 1)
(source "$fixture/postgres.bash" &&
  /usr/bin/python3 -B random_expressions.py "$PG_URL" "postgresql://postgres@127.0.0.1:$port/postgres" "$@")
