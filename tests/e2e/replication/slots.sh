#!/bin/bash
# pg_recvlogical, and slots through a crash, a restore, a silent client, a drain and DROP DATABASE.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs pg_recvlogical
mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups"
cluster_start
export PGHOST=127.0.0.1 PGPORT=$(sql_port 1) PGUSER=postgres
works() { out=$(sql 1 "$1") || fail "$1: $out"; }
receive=(pg_recvlogical -d postgres -S s --no-loop --start -f - -o include-xids=off -o skip-empty-xacts=on)
changes() { timeout "$(within 20)" "${receive[@]}" --endpos "$(sql 1 'SELECT pg_current_wal_lsn()')" 2>&1 | paste -sd'|'; }
# refuses REPLICATION COMMAND WORDS
refuses() {
  out=$(psql -X "dbname=postgres replication=$1" -c "$2" 2>&1)
  [[ $out == *"$3"* ]] || fail "$2: $out"
}
active="SELECT active FROM pg_replication_slots"

works "CREATE TABLE t (id int PRIMARY KEY) WITH (interleave = g); CREATE SCHEMA back"
pg_recvlogical -d postgres -S s --create-slot || fail "a new slot"
works "INSERT INTO t VALUES (1)"
expect "$(changes)" "BEGIN|table public.t: INSERT: id[integer]:1|COMMIT" "the first change"
expect_soon 1 "$active" f
works "UPDATE t SET id = 2"
node_kill 1
node_start 1
wait_sql 1
expect "$(changes)" "BEGIN|table public.t: UPDATE: old-key: id[integer]:1 new-tuple: id[integer]:2|COMMIT" "after a crash"
works "BACKUP INTO 'file://b'"
works "RESTORE TABLE t FROM 'file://b' INTO SCHEMA back"
expect "$(changes)" "BEGIN|table back.t: INSERT: id[integer]:2|COMMIT" "restored rows"

refuses true IDENTIFY_SYSTEM "physical replication"
refuses database BASE_BACKUP "physical replication"
refuses database "CREATE_REPLICATION_SLOT p PHYSICAL" "physical replication"
refuses database "CREATE_REPLICATION_SLOT p LOGICAL pgoutput (TWO_PHASE)" "two-phase"
refuses database "CREATE_REPLICATION_SLOT p LOGICAL pgoutput (SNAPSHOT 'use')" "inside a transaction"
refuses database "START_REPLICATION SLOT s LOGICAL FFFFFFFF/0" "is ahead"

works "CREATE DATABASE other"
pg_recvlogical -d other -S elsewhere --create-slot || fail "a slot of another database"
refuses database "START_REPLICATION SLOT elsewhere LOGICAL 0/0" "not created in this database"
works "DROP DATABASE other"
expect_soon 1 "SELECT slot_name, active FROM pg_replication_slots" "s|f"

PGOPTIONS="-c wal_sender_timeout=1s" "${receive[@]}" &>/dev/null &
node_pid[silent]=$!
expect_soon 1 "$active" t
kill -STOP $!
expect_soon 1 "$active" f

"${receive[@]}" &>"$cluster_dir/drained" &
expect_soon 1 "SELECT state FROM pg_stat_replication" streaming
cluster_verify_last
kill "${node_pid[1]}"
wait $!
grep -q "administrator command" "$cluster_dir/drained" || fail "a drain: $(cat "$cluster_dir/drained")"
echo "slots: passed"
