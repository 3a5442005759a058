#!/bin/bash
# pg_stat_database and the views of tables and indexes sum all nodes and threads, and go on without a dead node.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs pgbench
node_flags="--cores 3 --spread shuffle"
cluster_start
wait_replicated
sql 1 "CREATE TABLE t (id int PRIMARY KEY, a int, b int); CREATE INDEX ON t (a); CREATE INDEX unused ON t (b);
  INSERT INTO t SELECT g, g, g FROM generate_series(1, 30) g" || fail "the table"
sql 2 "SELECT pg_stat_reset()" >/dev/null || fail "pg_stat_reset()"
cat >"$cluster_dir/load.sql" <<'SQL'
SELECT b FROM t WHERE id = 1;
SELECT id FROM t WHERE a = 2;
SELECT sum(a + b) FROM t;
UPDATE t SET b = b + 1 WHERE id = 3 + :client_id;
BEGIN;
ROLLBACK;
SQL
for n in 1 2 3; do
  pgbench -n -M prepared -c 2 -t 5 -f "$cluster_dir/load.sql" -h 127.0.0.1 -p "$(sql_port $n)" -U postgres postgres >/dev/null || fail "pgbench"
done
table="SELECT seq_scan, seq_tup_read, idx_scan, idx_tup_fetch, n_tup_ins, n_tup_upd FROM pg_stat_user_tables"
expect_soon 1 "SELECT xact_commit BETWEEN 120 AND 160, xact_rollback, tup_updated, stats_reset < now() FROM pg_stat_database WHERE datname = 'postgres'" "t|30|30|t"
expect_soon 2 "$table" "30|900|90|90|0|30"
expect_soon 3 "SELECT array_agg(idx_scan ORDER BY indexrelname) FROM pg_stat_user_indexes" "{30,60,0}"
third=$(sql 1 "SELECT node_id FROM quorate.nodes WHERE sql_address LIKE '%:$(sql_port 3)'")
node_kill 3
expect_soon 1 "$table" "WARNING:  node $third is down, and is left out
20|600|60|60|0|20"
export PGOPTIONS="-c client_min_messages=error"
insist 1 "SELECT pg_stat_reset_single_table_counters('t'::regclass)" >/dev/null
expect_soon 2 "$table" "0|0|60|60|0|0"

# ON CONFLICT scans the index that it names.
insist 1 "CREATE TABLE u (id int PRIMARY KEY, a int, UNIQUE (a, id)) PARTITION BY LIST (id); CREATE TABLE u1 PARTITION OF u DEFAULT" >/dev/null
for action in NOTHING NOTHING "UPDATE SET a = 3"; do
  sql 1 "INSERT INTO u VALUES (1, 1), (2, 2) ON CONFLICT (id) DO $action" || fail "ON CONFLICT DO $action"
done
expect_soon 2 "SELECT array_agg((idx_scan, idx_tup_fetch)::text ORDER BY indexrelname) FROM pg_stat_user_indexes WHERE relname = 'u1'" '{"(0,0)","(6,4)"}'
