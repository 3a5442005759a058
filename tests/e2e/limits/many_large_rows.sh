#!/bin/bash
# many_large_rows.sh [ROUNDS]: writers and readers of large rows, who together need far more than the nodes may have
# (ulimit -v). Each gets its rows or an error, and no node ends. Node 1 has more than the others.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
if grep -qE '__[at]san_init' "$quorate"; then skip "a sanitizer has its own allocator"; fi
node_flags="--cores 2"
for n in 1 2 3; do
  ulimit -Sv $((n == 1 ? 3 << 20 : 2 << 20))
  node_start $n
done
ulimit -Sv unlimited
cluster_init
wait_replicated
/usr/bin/python3 many_large_rows.py "${1:-1}" "$(sql_port 1)" "$(sql_port 2)" "$(sql_port 3)" || fail "many_large_rows.py"
expect "$(running_nodes | xargs)" "1 2 3" "the nodes that run"
echo "many large rows: passed"
