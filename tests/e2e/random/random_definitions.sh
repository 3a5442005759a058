#!/bin/bash
# Random views, checks and defaults are shown as PostgreSQL shows them.
#
#   random_definitions.sh [SEED [COUNT]]
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
cluster_start
port=$(sql_port 1)
(source "$fixture/postgres.bash" &&
  /usr/bin/python3 -B random_definitions.py "$PG_URL" "postgresql://postgres@127.0.0.1:$port/postgres" "$@")
