#!/bin/bash
# Random schedules of several sessions on three nodes wait, answer and end as in PostgreSQL, but for named differences.
#
#   random_interleavings.sh [SEED [COUNT [OPTION...]]]      the options are those of random_interleavings.py
set -u
source "$(dirname "$0")/../fixture/script.bash"
needs python3
# With so short a timeout, PostgreSQL's victim is always the session that closes the cycle.
pg_settings="-c fsync=off -c deadlock_timeout=1ms -c autovacuum=off" source "$fixture/postgres.bash"
source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
cluster_start
wait_replicated
python3 -B random_interleavings.py --postgres "$pg_port" --ports "$(sql_port 1)" "$(sql_port 2)" "$(sql_port 3)" \
  --keep "${quorate%/*}/interleavings" --seed "${1:-1}" --count "${2:-200}" "${@:3}" ||
  { grep -h -A12 -i 'check failed' "$cluster_dir"/*.log | head -40; exit 1; }
