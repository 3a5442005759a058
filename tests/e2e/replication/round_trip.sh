#!/bin/bash
# pgbench runs on PostgreSQL while a cluster subscribes and loses nodes. Then it runs on the cluster, and PostgreSQL
# subscribes. A table of every type goes both ways.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/publisher.bash"
cluster_start
wait_replicated
url=postgresql://postgres@127.0.0.1:$(sql_port 1),127.0.0.1:$(sql_port 2),127.0.0.1:$(sql_port 3)/postgres
tables=(pgbench_{history,accounts,branches,tellers} every_type)
types() { python3 -B every_type.py "$@"; }
start_load() {
  touch "$cluster_dir/busy"
  while [ -e "$cluster_dir/busy" ]; do "$pg_bin/pgbench" -n -c 2 -R 100 -T 2 --max-tries 0 "$1"; done &>/dev/null &
  node_pid[load]=$!
}
stop_load() { rm "$cluster_dir/busy"; wait "${node_pid[load]}"; }
job="FROM quorate.jobs WHERE command = 'SUBSCRIPTION'"

{ "$pg_bin/pgbench" -i "$PG_URL" && "$pg_bin/pgbench" -i -I dtp "$url"; } &>/dev/null || fail "pgbench's tables"
both "$(types create)"
there "$(types insert 0)"
both "CREATE PUBLICATION p FOR ALL TABLES"
start_load "$PG_URL"
here "CREATE SUBSCRIPTION inbound CONNECTION '$publisher' PUBLICATION p"
# The first one falls into the copy.
for round in 1 2 3; do
  owner=$(insist 1 "SELECT node_id $job")
  victim=$(($(insist 1 "SELECT split_part(sql_address, ':', 2) FROM quorate.nodes WHERE node_id = $owner") - base_port))
  node_kill $victim
  other=$((victim % 3 + 1))
  expect_soon $other "SELECT node_id <> $owner $job" t
  there "$(types insert ${round}000); UPDATE every_type SET id = -id"
  node_start $victim
  wait_sql $victim
  same every_type
  here "ALTER SUBSCRIPTION inbound SET (binary = $((round % 2)))"
done
stop_load
same "${tables[@]}"
here "DROP SUBSCRIPTION inbound"

rows=$(pg "SELECT count(*) FROM pgbench_history")
there "CREATE SUBSCRIPTION outbound CONNECTION '$url' PUBLICATION p WITH (copy_data = false)"
start_load "$url"
here "$(types insert 4000); UPDATE every_type SET c0 = NOT c0"
node_kill 1
expect_soon 2 "SELECT count(*) > $rows + 300 FROM pgbench_history" t
node_start 1
stop_load
same "${tables[@]}"
