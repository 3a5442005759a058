#!/bin/bash
# Every setting takes the values that it takes in PostgreSQL, and random histories of setting, storing, dumping and
# resetting them give PostgreSQL's answers.
#
#   random_settings.sh [SEED [COUNT]]
set -u
source "$(dirname "$0")/../fixture/script.bash"
needs python3
pg_settings="-c fsync=off" source "$fixture/postgres.bash"
NODES=1 source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
cluster_start
python3 -B random_settings.py --postgres "$pg_port" --port "$(sql_port 1)" --pg-dump "$pg_bin/pg_dump" \
  --seed "${1:-1}" --count "${2:-80}" || fail "seed ${1:-1}"
