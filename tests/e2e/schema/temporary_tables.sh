#!/bin/bash
# Temporary tables on three nodes: hidden from other sessions, and removed with their session or node.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
wait_for_tables() { # how many temporary ones, after what
  for _ in $(seq "$(within 200)"); do
    [ "$(sql 1 "SELECT count(*) FROM pg_class WHERE relpersistence = 't'")" = "$1" ] && return 0
    sleep 0.2
  done
  fail "$2: there are not $1 temporary tables"
}
hold_table() { # node
  psql -X -q -h 127.0.0.1 -p "$(sql_port "$1")" -U postgres -c "CREATE TEMP TABLE t AS SELECT 2 AS a" \
    -c "SELECT a FROM t" -c "SELECT pg_sleep(200)" >/dev/null 2>&1 &
  wait_for_tables 1 "a new session"
}
cluster_start
wait_replicated
sql 1 "CREATE TABLE t AS SELECT 1 AS a"
expect "$(sql 1 "CREATE TEMP TABLE t AS SELECT 3 AS a; SELECT a FROM t")" 3 "its own session"
wait_for_tables 0 "the end of the session"

hold_table 2
for n in 1 2; do expect "$(sql $n "SELECT a FROM t")" 1 "another session"; done
schema=$(sql 1 "SELECT nspname FROM pg_namespace WHERE pg_is_other_temp_schema(oid)")
expect "$(sql 2 "SELECT a FROM $schema.t")" "ERROR:  cannot access temporary tables of other sessions" "by its schema"
node_kill 2
node_start 2
wait_sql 2
wait_for_tables 0 "a restart"

hold_table 3
node_kill 3
wait_for_tables 0 "the loss of the node"
echo "temporary tables: ok"
