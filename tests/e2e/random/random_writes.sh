#!/bin/bash
# Random prepared writes by key, through the leaseholder and its followers, give what PostgreSQL gives.
#
#   random_writes.sh [SEED [COUNT]]
set -u
source "$(dirname "$0")/../fixture/script.bash"
needs_python psycopg
seed=${1:-1} count=${2:-400}
answers() { /usr/bin/python3 random_writes.py "$seed" "$count" "$@" 2>&1; }
expected=$(source "$fixture/postgres.bash" && answers "$pg_port") || { status=$?; tail -3 <<<"$expected"; exit $status; }
source "$fixture/cluster.bash"
cluster_start
wait_replicated
if ! diff -U1 <(echo "$expected") <(answers "$(sql_port 1)" "$(sql_port 2)" "$(sql_port 3)") >"$cluster_dir/diff"; then
  head -40 "$cluster_dir/diff"
  fail "seed $seed"
fi
echo "random_writes: $count transactions of seed $seed as PostgreSQL"
