#!/bin/bash
# PostgreSQL subscribes under pgbench, and the node that feeds it is killed. Then a slot without a client
# keeps its history, until it exceeds max_slot_wal_keep_size.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
pg_settings="-c wal_retrieve_retry_interval=500ms" source "$fixture/postgres.bash"
trap 'pg_remove; cluster_remove' EXIT
cluster_start
wait_replicated
works() { out=$(insist 3 "$1"); [[ $out != *ERROR* ]] || fail "$1: $out"; }
pg() { psql -XqAt "$PG_URL" -c "$1" 2>&1; }
pg_soon() {
  local end=$((SECONDS + $(within 60)))
  until [ "$(pg "$1")" = "$2" ]; do
    [ $SECONDS -lt $end ] || fail "$1: expected \"$2\", got \"$(pg "$1")\": $(tail "$pg_dir/log")"
    sleep 0.5
  done
}
export PGDATABASE=postgres
bench=("$pg_bin/pgbench" -h 127.0.0.1 -p "$(sql_port 3)" -U postgres -n)
"${bench[@]}" -i -I dtpg &>/dev/null && "$pg_bin/pgbench" -i -I dtp "$PG_URL" &>/dev/null || fail "pgbench's tables"
works "CREATE PUBLICATION p FOR ALL TABLES"
works "CREATE DATABASE quiet"
quiet() { psql -XqAt -h 127.0.0.1 -p "$(sql_port 3)" -U postgres quiet -c "$1" 2>&1; }
for step in "SELECT pg_create_logical_replication_slot('idle', 'test_decoding')" "CREATE TABLE t AS SELECT 1 AS id" "DELETE FROM t" "DROP TABLE t"; do
  out=$(quiet "$step") || fail "$step: $out"
done
idle_since=$SECONDS
works "ALTER SYSTEM SET quorate.max_protection = '30s'"
works "ALTER SYSTEM SET max_slot_wal_keep_size = '1GB'"

while [ ! -e "$cluster_dir/enough" ]; do "${bench[@]}" -c 2 -R 50 -T 2 --max-tries 0; done &>/dev/null &
node_pid[load]=$!
out=$(pg "CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1,127.0.0.1 port=$(sql_port 1),$(sql_port 2) user=postgres' PUBLICATION p") || fail "$out"
pg_soon "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate = 'r'" 4
works "TRUNCATE pgbench_history"
works "ALTER TABLE pgbench_accounts SPLIT AT VALUES (5000)"
works "UPDATE pgbench_accounts SET filler = 'changed' WHERE aid <= 10000"
node_kill 1
sleep 5
touch "$cluster_dir/enough"
wait "${node_pid[load]}"
for table in history accounts branches tellers; do
  digest="SELECT count(*), md5(string_agg(t::text, '' ORDER BY t::text COLLATE \"C\")) FROM pgbench_$table t"
  pg_soon "$digest" "$(insist 3 "$digest")"
done
expect_soon 3 "SELECT application_name, state FROM pg_stat_replication" "s|streaming"
out=$(pg "DROP SUBSCRIPTION s") || fail "$out"

while [ $((SECONDS - idle_since)) -lt 60 ]; do sleep 1; done
peek="SELECT count(*) FROM pg_logical_slot_peek_changes('idle', NULL, NULL) WHERE data LIKE 'table%'"
expect "$(quiet "$peek")" 2 "changes beyond quorate.history and quorate.max_protection"
works "ALTER SYSTEM SET max_slot_wal_keep_size = '1MB'"
expect_soon 3 "SHOW max_slot_wal_keep_size" 1MB
expect_soon 3 "SELECT slot_name, wal_status FROM pg_replication_slots" "idle|lost"
[[ $(quiet "$peek") == *invalidated*max_slot_wal_keep_size* ]] || fail "a lost slot: $(quiet "$peek")"
works "SELECT pg_drop_replication_slot('idle')"
echo "postgres_subscriber: passed"
