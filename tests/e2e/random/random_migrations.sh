#!/bin/bash
# Random migrations on one connection leave the tables that they leave in PostgreSQL.
#
#   random_migrations.sh [SEED [COUNT [OPTION...]]]      the options are those of random_migrations.py
#
# SIDE_BY_SIDE=N sets how many single nodes share the histories.
set -u
source "$(dirname "$0")/../fixture/script.bash"
needs python3
seed=${1:-1} count=${2:-24}
side_by_side=${SIDE_BY_SIDE:-$((count < 12 ? 4 : count < 200 ? 12 : 24))}
pg_settings="-c fsync=off" source "$fixture/postgres.bash"
NODES=1 source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
ports=() node_flags=$short_history
for n in $(seq "$side_by_side"); do node_start "$n"; ports+=("$(sql_port "$n")"); done
for n in $(seq "$side_by_side"); do wait_sql "$n"; done
python3 -B random_migrations.py --postgres "$pg_port" --ports "${ports[@]}" --seed "$seed" --count "$count" \
  --garbage-seconds $garbage_seconds "${@:3}" ||
  { grep -h -A12 -i 'check failed' "$cluster_dir"/*.log | head -40; grep -iE 'warn|error' "$cluster_dir"/*.log | tail -20; exit 1; }
