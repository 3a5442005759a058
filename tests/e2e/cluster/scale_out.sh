#!/bin/bash
# Nodes join and leave under load, while the allocator's node is killed: they get their share, replicas are spread over
# zones, and clients notice nothing.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs pgbench
admin() { "$quorate" "${@:2}" --rpc "127.0.0.1:$(rpc_port "$1")" 2>&1; }
says() { [[ $1 == *"$2"* ]] || fail "expected \"$2\" in \"$1\""; }
start_in_zone() { node_flags="--locality region=eu,zone=z$(($1 % 3))" node_start "$1"; }
id_of() { sql "$1" "SELECT node_id FROM quorate.nodes WHERE address = '127.0.0.1:$(rpc_port "$1")'"; }
replicas_on() { sql "$1" "SELECT count(*) FROM quorate.ranges WHERE $(id_of "$1") = ANY (replicas)"; }

for wrong in zone zone= a=b,a=c 'a=b, c=d' a=b,; do
  says "$("$quorate" start --data "$cluster_dir/none" --single --locality "$wrong" 2>&1)" "--locality: "
done

for n in 1 2 3; do start_in_zone $n; done
cluster_init
wait_replicated
sql 1 "CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL); INSERT INTO t SELECT g, 0 FROM generate_series(1, 2100) g" || fail create
sql 1 "ALTER TABLE t SPLIT AT VALUES ($(seq -s '), (' 100 100 2100))" || fail split
says "$(admin 1 node decommission "$(id_of 3)")" "Add a node first"
says "$(admin 1 node decommission 99)" "node 99 does not exist"

# The allocator is at node 1, so clients use node 2, and node 3 leaves.
expect "$(sql 1 'SELECT node_id FROM quorate.nodes WHERE is_allocator')" "$(id_of 1)" "the allocator's node"
says "$(admin 2 cluster balance --pause)" "balance is paused"
for n in 4 5 6; do start_in_zone $n; done
for n in 4 5 6; do wait_sql $n; done
says "$(admin 4 node wait --balanced)" "balance is paused"
expect "$(replicas_on 4)" 0 "replicas that moved during a pause"

range=$(sql 1 "SELECT quorate.range_of('t', 150)")
says "$(sql 1 "SELECT quorate.move_replica($range, $(id_of 1), $(id_of 5))")" "shares a locality"
says "$(sql 1 "SELECT quorate.move_replica($range, $(id_of 4), $(id_of 5))")" "holds no replica"
says "$(sql 1 "SELECT quorate.move_replica(9999, 1, 2)")" "does not exist"
expect "$(sql 6 "SELECT quorate.move_replica($range, $(id_of 1), $(id_of 4))")" t "move_replica"
expect "$(sql 5 "SELECT kind, to_node, reason FROM quorate.moves WHERE range_id = $range")" \
  "move replica|$(id_of 4)|quorate.move_replica()" "quorate.moves"

# The leaseholder's replica moves, and takes the lease and the row locks along. Else COMMIT fails.
from=$(id_of 4) to=$(id_of 1)
sql 2 "SELECT quorate.transfer_lease($range, $from)" >/dev/null || fail transfer_lease
for _ in 1 2 3 4; do
  sql 2 "BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET v = v + 0 WHERE id = 150;
    SELECT quorate.move_replica($range, $from, $to); UPDATE t SET v = v + 0 WHERE id = 151; COMMIT" >/dev/null || fail "a lock is lost"
  expect "$(sql 2 "SELECT leaseholder FROM quorate.ranges WHERE range_id = $range")" "$to" "the leaseholder"
  read -r from to <<<"$to $from"
done

cat >"$cluster_dir/update.sql" <<'SQL'
\set id random(1, 2100)
UPDATE t SET v = v + 1 WHERE id = :id;
SQL
pgbench -n -c 2 -R 100 -T "$(within 20)" -f "$cluster_dir/update.sql" -h 127.0.0.1 -p "$(sql_port 2)" -U postgres postgres \
  >"$cluster_dir/pgbench.out" 2>&1 &
clients=$!
leaver=$(id_of 3)
says "$(admin 2 cluster balance --resume)" "balance is on"
admin 3 node decommission "$leaver" --timeout "$(within 200)" >"$cluster_dir/decommission.out" &
decommission=$!
until [ "$(sql 2 "SELECT is_leaving FROM quorate.nodes WHERE node_id = $leaver")" = t ]; do
  kill -0 $decommission 2>/dev/null || fail "$(<"$cluster_dir/decommission.out")"
done
node_kill 1
sleep 4
start_in_zone 1
wait $decommission || fail "decommission: $(<"$cluster_dir/decommission.out")"
wait "${node_pid[3]}" || fail "the decommissioned node exits with $?"
says "$(admin 2 node recommission "$leaver")" "was removed"
wait $clients || fail "pgbench: $(<"$cluster_dir/pgbench.out")"
says "$(<"$cluster_dir/pgbench.out")" "number of failed transactions: 0 "
expect "$(sql 6 'SELECT sum(v) FROM t')" "$(sed -n 's/.*actually processed: //p' "$cluster_dir/pgbench.out")" "updates"

# Zone 0 has node 6 alone now. Node 1 has restarted, so only zone 2 evens out within this test.
expect "$(sql 2 "SELECT count(*) FROM quorate.ranges r WHERE
  (SELECT count(DISTINCT locality) FROM quorate.nodes WHERE node_id = ANY (r.replicas)) <> 3")" 0 "ranges in fewer zones"
expect "$(replicas_on 6)" "$(sql 2 'SELECT count(*) FROM quorate.ranges')" "replicas on the last node of a zone"
[ "$(replicas_on 5)" -gt 0 ] || fail "node 5 has no replica"
echo "scale_out: passed"
