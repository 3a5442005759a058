#!/bin/bash
# Tablespaces place replicas and leases on five nodes, outlive a zone, and come back from pg_dumpall.
set -u
NODES=5
source "$(dirname "$0")/../fixture/cluster.bash"
needs pg_dumpall
admin() { "$quorate" "$@" --rpc "127.0.0.1:$(rpc_port 1)" 2>&1; }
says() { [[ $1 == *"$2"* ]] || fail "expected \"$2\" in \"$1\""; }
run() { local s; for s in "$@"; do expect "$(sql 1 "$s")" "" "$s"; done; }
soon() { expect_soon 1 "$@"; }
zones=(- a b c a b)
start_in_zone() { node_flags="--locality zone=${zones[$1]}" node_start "$1"; }
# The zones of a table's replicas, with a star at the lease.
zones_of() {
  echo "SELECT string_agg(right(locality, 1) || CASE WHEN node_id = leaseholder THEN '${2:-}' ELSE '' END, '' ORDER BY locality)
        FROM quorate.ranges JOIN quorate.nodes ON node_id = ANY (replicas) WHERE range_id = quorate.range_of('$1', 1)"
}
dump() { pg_dumpall -h 127.0.0.1 -p "$(sql_port "$1")" -U postgres | grep -v '^\\\(un\)\?restrict'; }

for n in 1 2 3 4 5; do start_in_zone $n; done
cluster_init
soon "SELECT count(locality) FROM quorate.nodes WHERE is_live" 5
run "CREATE TABLESPACE wide LOCATION '' WITH (replicas = 5, survive = zone, leases = 'zone=c, zone=b')"
says "$(sql 1 "CREATE TABLESPACE one LOCATION '' WITH (replicas = 1, nodes = 'zone=c')")" "losing a node loses data"
says "$(sql 1 "CREATE TABLESPACE two LOCATION '' WITH (nodes = 'zone=a,zone=b', survive = 'zone')")" \
  'WARNING:  tablespace "two" needs a third zone in zone=a or zone=b'
run "CREATE TABLE w (id int PRIMARY KEY, v int) TABLESPACE wide" "CREATE INDEX w_v ON w (v) TABLESPACE pg_default" \
  "CREATE TABLE s (id int PRIMARY KEY) TABLESPACE one" "CREATE TABLE u (id int PRIMARY KEY) TABLESPACE two" \
  "CREATE TABLE i (id int PRIMARY KEY) WITH (interleave = 'g') TABLESPACE wide" "CREATE DATABASE shop TABLESPACE wide" \
  "INSERT INTO w VALUES (1, 1)" "COMMENT ON TABLESPACE wide IS 'all zones'" "GRANT CREATE ON TABLESPACE one TO PUBLIC"
soon "$(zones_of w '*')" "aabbc*"
soon "$(zones_of i)" aabbc
soon "$(zones_of s)" c
run "TRUNCATE s" "INSERT INTO s VALUES (1)"
soon "SELECT table_name, index_name, is_met, survives, missing FROM quorate.placement ORDER BY 1, 2" "i||t|zone|
s||t|none|
u||f|node|needs a third zone in zone=a or zone=b
w|w_v|t|zone|
w||t|zone|"
soon "SELECT min(cardinality(replicas)) FROM quorate.ranges WHERE range_id <= 3" 5
says "$(admin cluster balance --rate 32MB)" "up to 32 MiB a second"
says "$(admin node wait)" "up to date"
says "$(admin node decommission 2)" "a tablespace needs 5 replicas"

# A removed replica gives sizes until it learns of its removal. It never gets these rows, so node 1 has none when it counts them.
run "INSERT INTO s SELECT generate_series(2, 5000)"
counted="SELECT pg_table_size('s') > 32768"
for _ in $(seq 100); do [ "$(sql 1 "$counted")" = t ] && break; sleep 0.3; done
soon "$counted" t
run "DELETE FROM s WHERE id > 1"
node_kill 3
soon "SELECT ($(zones_of w '*')) LIKE '%b*%'" t
run "INSERT INTO w VALUES (2, 2)"
soon "SELECT is_met, survives FROM quorate.placement WHERE table_name IN ('i', 's') ORDER BY table_name" $'f|node\nf|none'
says "$(sql 1 "SELECT pg_table_size('s')")" "no replica of range"
start_in_zone 3
soon "$(zones_of w '*')" "aabbc*"

# A node without a replica tells the same sizes, wherever the call stands.
run "CREATE TABLE sized (id int PRIMARY KEY, v text) TABLESPACE one" "ALTER TABLE sized SPLIT AT VALUES (2000)" \
  "INSERT INTO sized SELECT g, repeat('x', 1000) FROM generate_series(1, 4000) g"
soon "SELECT is_met FROM quorate.placement WHERE table_name = 'sized'" t
sizes="SELECT sum(pg_table_size(oid)) BETWEEN 3e6 AND 6e6, pg_tablespace_size('one') BETWEEN 3e6 AND 6e6
  FROM pg_class WHERE relname = 'sized' AND pg_relation_size(oid) > 0"
for n in 1 2 3 4 5; do
  # Here too a removed replica may answer at first.
  for _ in $(seq 100); do [ "$(sql $n "$sizes")" = "t|t" ] && break; sleep 0.3; done
  expect_soon $n "$sizes" "t|t"
done
run "ALTER TABLE w ADD CONSTRAINT quota CHECK (pg_table_size('sized') > 3e6)" "INSERT INTO w VALUES (3, 3)" \
  "ALTER TABLE w DROP CONSTRAINT quota"
run "DROP TABLE sized"

# The only replica moves.
sql 1 "ALTER TABLESPACE one SET (nodes = 'zone=b')" >/dev/null
soon "$(zones_of s)" b
expect "$(sql 2 "SELECT * FROM s")" 1 "the row of one replica"

# DROP waits for a transaction on another node that is about to use the tablespace.
run "CREATE TABLESPACE raced LOCATION ''"
sql 2 "BEGIN; CREATE TABLE r (a int) TABLESPACE raced; SELECT pg_sleep($(within 2)); COMMIT" >/dev/null &
soon "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'" 1
says "$(sql 1 "DROP TABLESPACE raced")" "is not empty"
wait $! || fail "CREATE TABLE beside DROP TABLESPACE"

dump 1 >"$cluster_dir/first.sql"
says "$(cat "$cluster_dir/first.sql")" "SET (replicas=5, survive='zone', leases='zone=c, zone=b')"
nodes=1 node_start 6
wait_sql 6
out=$(grep -v '^CREATE ROLE postgres' "$cluster_dir/first.sql" |
  psql -Xq -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port 6)" -U postgres 2>&1) || fail "restore: $out"
policies="SELECT table_name, index_name, tablespace, replicas, nodes, survive, leases FROM quorate.placement ORDER BY 1, 2"
expect "$(sql 6 "$policies")" "$(sql 1 "$policies")" "restored policies"
dump 6 | diff "$cluster_dir/first.sql" - || fail "the second dump differs"
says "$(psql -X -h 127.0.0.1 -p "$(sql_port 6)" -U postgres -c '\db+')" "all zones"
