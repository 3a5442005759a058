#!/bin/bash
# What released versions stored opens whole: rows of each type, indexes, constraints, sequences and
# databases answer as they did, after a crash and after an orderly stop, and again after a restart.
# Then two new nodes join the stored one, and answer the same without it.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
# A digest of each table's rows.
contents() {
  psql -XqAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port "$1")" -U postgres -d postgres <<'SQL'
SELECT format('SELECT count(*), md5(string_agg(r, '','' ORDER BY r)) FROM (SELECT (t.*)::text AS r FROM %I.%I t) s',
              schemaname, tablename)
FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema') ORDER BY 1 \gexec
SQL
}
look() {
  (cd "$release" && psql -Xq -h 127.0.0.1 -p "$(sql_port "$1")" -U postgres -d postgres -f look.sql 2>&1) |
    diff "$release/expected.txt" - || fail "$release answers otherwise: $2"
}
# unpack crashed|stopped: as the directory of node 1
unpack() {
  rm -rf "$cluster_dir"/n?
  tar -xJf "$release/store.tar.xz" -C "$cluster_dir" "$1" && mv "$cluster_dir/$1" "$cluster_dir/n1" || fail "unpack $release"
}

on_one_node() {
  local before
  unpack "$1"
  cluster_start
  look 1 "$1"
  before=$(contents 1) && [ -n "$before" ] || fail "the tables of $release, $1"
  node_kill 1
  cluster_start
  expect "$(contents 1)" "$before" "$release, $1, after a restart"
  cluster_verify_last 1
  node_kill 1
}

on_three_nodes() {
  local nodes=3 n
  unpack "$1"
  for n in 1 2 3; do node_start $n; done
  for n in 1 2 3; do wait_sql $n; done
  wait_replicated
  "$quorate" node wait --rpc "127.0.0.1:$(rpc_port 1)" >/dev/null 2>&1 || fail "the replicas of $release do not catch up"
  kill -TERM "${node_pid[1]}"
  wait "${node_pid[1]}"
  look 2 "$1, on three nodes"
  cluster_verify_last 3
  for n in 2 3; do node_kill $n; done
}

count=0
for archive in "$root"/tests/stored/*/store.tar.xz; do
  release=${archive%/*} count=$((count + 1))
  on_one_node crashed
  on_one_node stopped
  on_three_nodes crashed
done
echo "stored data: $count releases passed"
