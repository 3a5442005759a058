#!/bin/bash
# Random joins, sub-queries and index conditions, with and without statistics, give what PostgreSQL gives.
#
#   random_queries.sh [SEED [COUNT]]
set -u
cd "$(dirname "$0")" || exit 1
command -v python3 >/dev/null || { echo "skipped: no python3 on this machine"; exit 77; }
seed=${1:-1} count=${2:-1500}
answers() { # port
  python3 random_queries.py "$seed" "$count" |
    psql -XAat -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$1" -U postgres -d postgres 2>&1
}
expected=$(source ./postgres.bash && answers "$pg_port") || { status=$?; tail -3 <<<"$expected"; exit $status; }
NODES=1 source ./cluster.bash
cluster_start
if ! diff -U1 -F 'SELECT' <(echo "$expected") <(answers "$(sql_port 1)") >"$cluster_dir/diff"; then
  head -40 "$cluster_dir/diff"
  fail "seed $seed"
fi
echo "random_queries: $count queries of seed $seed as PostgreSQL"
