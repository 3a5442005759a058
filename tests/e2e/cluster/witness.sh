#!/bin/bash
# Two nodes and a witness outlive either node, also while the other lags. Then a read replica joins them.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
admin() { "$quorate" "$@" --rpc "127.0.0.1:$(rpc_port 2)" 2>&1; }
says() { [[ $1 == *"$2"* ]] || fail "expected \"$2\" in \"$1\""; }
flags=(- "--locality region=eu,zone=a" "--locality region=eu,zone=b" "--locality region=eu,zone=c --witness" "--locality region=us")
up() { node_flags=${flags[$1]} node_start "$1"; }
id_of() { sql 3 "SELECT node_id FROM quorate.nodes WHERE address = '127.0.0.1:$(rpc_port "$1")'"; }
wrong_start() { timeout 20 "$quorate" start --data "$cluster_dir/n$1" --sql "127.0.0.1:$(sql_port "$1")" \
  --rpc "127.0.0.1:$(rpc_port "$1")" --join "$(join_list)" "${@:2}" 2>&1; }

for n in 1 2 3; do up $n; done
says "$("$quorate" init --rpc "127.0.0.1:$(rpc_port 3)" 2>&1)" "a witness cannot be the first node"
cluster_init
witness=$(id_of 3)
expect "$(sql 3 "CREATE TABLE t (id int PRIMARY KEY, v text)")" ""
expect_soon 3 "SELECT is_met, survives FROM quorate.placement" "t|zone"
expect "$(sql 1 "SELECT DISTINCT witnesses FROM quorate.ranges")" "{$witness}"
says "$(sql 1 "SELECT quorate.transfer_lease(3, $witness)")" "It is a witness."
says "$(admin node decommission 1)" "each range needs 3 replicas"

node_kill 2
says "$(wrong_start 2 --witness)" "a witness needs a new one"
expect "$(sql 1 "ALTER TABLE t SPLIT AT VALUES (2000)")" ""
expect "$(sql 1 "INSERT INTO t SELECT g, repeat('x', 1000) FROM generate_series(1, 4000) g")" ""
node_kill 1
up 2
expect_soon 2 "SELECT count(*) FROM t" 4000
expect "$(sql 3 "SELECT pg_table_size('t') > 3e6")" t "the size through the witness"
expect_soon 3 "SELECT survives FROM quorate.placement" none
up 1
wait_sql 1
says "$(admin node wait)" "up to date"
expect "$(sql 1 "SELECT count(*) FROM quorate.replica_checksums WHERE node_id = $witness")" 0

# The planner of a node without rows learns a table's size from the others.
# The table is filled in small pieces, since one large load would leave statistics.
expect "$(sql 1 "CREATE TABLE fresh (id int) WITH (autovacuum_enabled = off)")" ""
for _ in $(seq 12); do expect "$(sql 1 "INSERT INTO fresh SELECT generate_series(1, 4200)")" ""; done
expect "$(sql 1 "CREATE FUNCTION planned() RETURNS int LANGUAGE plpgsql AS \$\$ DECLARE line text; BEGIN
  EXECUTE 'EXPLAIN SELECT * FROM fresh' INTO line; RETURN substring(line FROM 'rows=(\d+)'); END \$\$")" ""
expect_soon 3 "SELECT planned() BETWEEN 25000 AND 100000" t

says "$(sql 1 "ALTER TABLESPACE pg_default SET (nodes = 'region=eu', read_replicas = 'region=us')")" "needs a node in region=us for a read replica"
up 4
wait_sql 4
expect_soon 1 "SELECT bool_and(is_met) FROM quorate.placement" t
reader=$(id_of 4)
of_t="range_id = quorate.range_of('t', 3000)"
expect_soon 1 "SELECT count(*) > 0 FROM quorate.raft_log(quorate.range_of('t', 3000))
  WHERE description LIKE 'replicas are on nodes %$witness (witness)%$reader (read replica)%'" t
expect "$(sql 1 "ALTER TABLE t SPLIT AT VALUES (3000)")" ""
expect "$(sql 1 "SELECT cardinality(replicas), read_replicas FROM quorate.ranges WHERE $of_t")" "3|{$reader}"
expect_soon 1 "SELECT count(checksum), count(DISTINCT checksum) FROM quorate.replica_checksums WHERE $of_t" "3|1"
expect "$(sql 1 "ALTER TABLESPACE pg_default RESET (read_replicas)")" ""
expect_soon 1 "SELECT DISTINCT read_replicas FROM quorate.ranges" "{}"

node_kill 3
says "$(wrong_start 3)" "start it with --witness"
