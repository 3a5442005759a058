#!/bin/bash
# A recovery loses commits that two backups have, and its command is interrupted when the table serves again.
# No backup or replication slot may continue from those commits, and the moments before the loss still have them.
set -u
NODES=5 source "$(dirname "$0")/../fixture/cluster.bash"
mkdir "$cluster_dir/backups"
export PGOPTIONS="-c client_min_messages=warning"
rpc=(--rpc "127.0.0.1:$(rpc_port 1)")
start() { node_flags="--backup-dir $cluster_dir/backups --locality host=h$1" node_start "$1"; }
works() { out=$(sql 1 "$1") || fail "$1: $out"; }
rows="SELECT string_agg(id || v, ' ' ORDER BY id) FROM"
# Sets $moment, and waits until the continuous backup has it or a later one. An idle job would take a minute.
await_backup() {
  moment=$(sql 1 'SELECT clock_timestamp()')
  expect_soon 1 "INSERT INTO beat DEFAULT VALUES; SELECT recovery_point > '$moment' FROM quorate.jobs WHERE job_id = $job" t
}
# expect_saved SOURCE ROWS
expect_saved() {
  works "ATTACH BACKUP $1 AS old"
  expect "$(sql 1 "$rows old.t")" "$2" "$1"
  works "DETACH BACKUP old"
}
for n in 1 2 3 4 5; do start $n; done
cluster_init
# The catalog and the job keep their quorum.
works "ALTER TABLESPACE pg_default SET (replicas = 5)"
works "CREATE TABLESPACE frail LOCATION '' WITH (replicas = 3, nodes = 'host=h3, host=h4, host=h5')"
works "CREATE TABLE beat (); CREATE TABLE t (id int PRIMARY KEY, v text) TABLESPACE frail; INSERT INTO t VALUES (1, 'old'), (2, 'old')"
"$quorate" node wait --balanced "${rpc[@]}" &>/dev/null || fail "the table does not move"
works "SELECT string_agg(node_id::text, ',') FROM quorate.nodes WHERE locality IN ('host=h4', 'host=h5')"
lost=$out
works "BACKUP INTO 'file://logs' WITH (continuous, period = '1s')"
job=${out%%|*}
works "SELECT pg_create_logical_replication_slot('s', 'test_decoding')"

node_kill 3
expect "$(insist 1 "UPDATE t SET v = 'lost' WHERE id = 1; INSERT INTO t VALUES (3, 'lost')")" "" "the commit to lose"
await_backup
before=$moment
works "BACKUP INTO 'file://images'"
node_kill 4
node_kill 5
start 3

"$quorate" cluster recover "${rpc[@]}" --lost "$lost" --apply &>"$cluster_dir/recover.log" &
command=$!
while kill -0 $command 2>/dev/null && ! grep -q 'recovered as' "$cluster_dir/n3.log"; do sleep 0.02; done
kill -9 $command 2>/dev/null
wait $command 2>/dev/null
expect_soon 1 "$rows t" "1old 2old"
[[ $(sql 1 "SELECT pg_logical_slot_get_changes('s', NULL, NULL)") == *invalidated*recovery* ]] || fail "a slot goes on"
works "INSERT INTO t VALUES (4, 'new')"
await_backup
expect_saved "'file://logs'" "1old 2old 4new"
works "BACKUP INTO 'file://images'"
expect_saved "'file://images'" "1old 2old 4new"

out=$("$quorate" cluster recover "${rpc[@]}" --lost "$lost" --apply 2>&1) || fail "$out"
works "DELETE FROM t WHERE id = 2"
await_backup
expect_saved "'file://logs'" "1old 4new"
expect_saved "'file://logs' AS OF SYSTEM TIME '$before'" "1lost 2old 3lost"
works "CHECK BACKUP 'file://logs'"
echo "across_recovery: passed"
