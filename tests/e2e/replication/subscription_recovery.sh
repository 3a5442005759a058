#!/bin/bash
# A recovery loses rows that two subscriptions have applied, and keeps their positions. They must pause and say
# what to do, and go on only after the user has copied the tables again or accepted the gap.
set -u
NODES=4 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/publisher.bash"
rpc=(--rpc "127.0.0.1:$(rpc_port 1)")
start() { node_flags="--locality host=h$1" node_start "$1"; }
rows() { echo "SELECT string_agg(n::text, ' ' ORDER BY n) FROM $1"; }
paused="SELECT count(*) FROM quorate.jobs WHERE state = 'paused' AND error LIKE '%recovery%DROP SUBSCRIPTION%'"
for n in 1 2 3 4; do start $n; done
cluster_init
here "ALTER TABLESPACE pg_default SET (nodes = 'host=h1, host=h3, host=h4')"
here "CREATE TABLESPACE frail LOCATION '' WITH (replicas = 3, nodes = 'host=h2, host=h3, host=h4')"
for t in a b; do
  there "CREATE TABLE $t (n int PRIMARY KEY); INSERT INTO $t VALUES (1); CREATE PUBLICATION $t FOR TABLE $t"
  here "CREATE TABLE $t (n int PRIMARY KEY) TABLESPACE frail"
  here "CREATE SUBSCRIPTION $t CONNECTION '$publisher' PUBLICATION $t"
done
same a b
"$quorate" node wait --balanced "${rpc[@]}" &>/dev/null || fail "the tables do not move"
here "SELECT string_agg(node_id::text, ',') FROM quorate.nodes WHERE locality IN ('host=h3', 'host=h4')"
lost=$out

node_kill 2
there "INSERT INTO a VALUES (2); INSERT INTO b VALUES (2)"
same a b
here "ALTER SUBSCRIPTION b DISABLE"
node_kill 3
node_kill 4
start 2
out=$("$quorate" cluster recover "${rpc[@]}" --lost "$lost" --apply 2>&1) || fail "$out"
there "INSERT INTO a VALUES (3); INSERT INTO b VALUES (3)"
expect_soon 1 "$paused" 1
here "ALTER SUBSCRIPTION b ENABLE"
expect_soon 1 "$paused" 2

echo "--- neither ENABLE nor REFRESH makes it forget"
here "ALTER SUBSCRIPTION a REFRESH PUBLICATION"
here "ALTER SUBSCRIPTION a ENABLE"
expect_soon 1 "$paused" 2
expect "$(sql 1 "$(rows a)")|$(sql 1 "$(rows b)")" "1|1" "the rows after the recovery"

echo "--- the two ways to go on"
here "DROP SUBSCRIPTION a"
here "TRUNCATE a"
here "CREATE SUBSCRIPTION a CONNECTION '$publisher' PUBLICATION a"
same a
here "ALTER SUBSCRIPTION b SET (slot_name = b)"
expect_soon 1 "$(rows b)" "1 3"
echo "subscription_recovery: passed"
