#!/bin/bash
# Random transactions give the same change stream on three nodes as in PostgreSQL.
#
#   random_changes.sh [SEED [TRANSACTIONS]]
set -u
source "$(dirname "$0")/../fixture/script.bash"
needs python3
pg_settings="-c fsync=off -c wal_level=logical" source "$fixture/postgres.bash"
NODES=3 source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
cluster_start
python3 -B random_changes.py --postgres "$pg_port" --ports "$(sql_port 1)" "$(sql_port 2)" "$(sql_port 3)" \
  --seed "${1:-1}" --count "${2:-150}" || fail "seed ${1:-1}"
