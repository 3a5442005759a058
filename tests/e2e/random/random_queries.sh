#!/bin/bash
# Random joins, sub-queries, grouping, views, windows, set operations and index conditions give what PostgreSQL gives,
# with and without statistics, parameters, policies, partitions and inheritance.
#
#   random_queries.sh [SEED [COUNT]]
set -u
source "$(dirname "$0")/../fixture/script.bash"
needs python3
seed=${1:-1} count=${2:-1500}
answers() { # port
  python3 random_queries.py "$seed" "$count" |
    psql -XAat -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$1" -U postgres -d postgres 2>&1
}
# PostgreSQL 15 can prune a default partition that has matching rows, if a join gives the key and the query also tests it for NULL.
expected=$(source "$fixture/postgres.bash" && PGOPTIONS='-c enable_partition_pruning=off' answers "$pg_port") ||
  { status=$?; tail -3 <<<"$expected"; exit $status; }
NODES=1 source "$fixture/cluster.bash"
cluster_start
if ! diff -U1 -F 'SELECT' <(echo "$expected") <(answers "$(sql_port 1)") >"$cluster_dir/diff"; then
  head -40 "$cluster_dir/diff"
  fail "seed $seed"
fi
echo "random_queries: $count queries of seed $seed as PostgreSQL"
