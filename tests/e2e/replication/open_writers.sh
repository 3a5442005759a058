#!/bin/bash
# Publications change beside open writers, on their node and on another. The stream must be that of PostgreSQL.
set -u
source "$(dirname "$0")/../fixture/script.bash"
needs python3
pg_settings="-c fsync=off -c wal_level=logical" source "$fixture/postgres.bash"
NODES=3 source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
cluster_start
python3 -B open_writers.py "$slower" "$pg_port" "$(sql_port 1)" "$(sql_port 2)" || fail "the streams differ"
echo "open_writers: passed"
