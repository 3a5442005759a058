#!/bin/bash
# What a publisher can do to make a subscription lose or double rows without an error.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/publisher.bash"
cluster_start

echo "--- a partition is published by itself and through its root"
both "CREATE TABLE tree (n int) PARTITION BY LIST (n); CREATE TABLE leaf PARTITION OF tree DEFAULT"
there "CREATE USER mover REPLICATION IN ROLE pg_read_all_data; INSERT INTO tree VALUES (1);
  CREATE PUBLICATION p FOR ALL TABLES; CREATE PUBLICATION root FOR TABLE tree WITH (publish_via_partition_root)"
here "CREATE SUBSCRIPTION s CONNECTION '$publisher user=mover' PUBLICATION p, root"
expect_soon 1 "SELECT srrelid::regclass, srsubstate FROM pg_subscription_rel" "tree|r"
there "INSERT INTO leaf VALUES (2)"
same tree

echo "--- row security"
both "CREATE TABLE guarded (n int)"
there "INSERT INTO guarded VALUES (1); ALTER TABLE guarded ENABLE ROW LEVEL SECURITY"
here "ALTER SUBSCRIPTION s REFRESH PUBLICATION"
job_says running "row-level security"
there "ALTER USER mover BYPASSRLS"
same guarded

echo "--- a rewrite commits between the snapshot and the copy"
soon_there() {
  local end=$((SECONDS + $(within 30)))
  until [ -n "$(pg "$1")" ]; do
    [ $SECONDS -lt $end ] || fail "no row from $1"
    sleep 0.1
  done
}
# hold NAME STATEMENT: a transaction that commits when release NAME has seen somebody wait for it.
hold() {
  PGAPPNAME=$1 pg "$2; DO 'BEGIN PERFORM pg_sleep(600); EXCEPTION WHEN query_canceled THEN END'" >/dev/null &
  soon_there "SELECT 1 FROM pg_stat_activity WHERE application_name = '$1' AND wait_event = 'PgSleep'"
}
blocker() { echo "FROM pg_stat_activity h, pg_stat_activity w WHERE h.application_name = '$1' AND h.pid = ANY (pg_blocking_pids(w.pid))"; }
awaited() { soon_there "SELECT 1 $(blocker "$1")"; }
release() { soon_there "SELECT pg_cancel_backend(h.pid) $(blocker "$1") LIMIT 1"; }
both "CREATE TABLE widened (n int)"
there "INSERT INTO widened VALUES (1)"
# A new slot waits twice for the open transactions, but not for those that begin later.
hold first "SELECT txid_current()"
here "ALTER SUBSCRIPTION s REFRESH PUBLICATION"
awaited first
hold second "SELECT txid_current()"
release first
awaited second
hold rewrite "ALTER TABLE widened ALTER n TYPE bigint USING n + 0"
release second
release rewrite
same widened

echo "--- the lag grows while a transaction is tried again"
there "ALTER TABLE widened ADD more int; INSERT INTO widened VALUES (2, 2)"
job_says running "missing replicated column"
IFS='|' read -r errors since < <(sql 1 "SELECT apply_error_count, now() FROM pg_stat_subscription_stats")
expect_soon 1 "SELECT apply_error_count >= $errors + 4 FROM pg_stat_subscription_stats" t
expect "$(sql 1 "$(job "recovery_point < '$since'")")" t
here "ALTER TABLE widened ADD more int"
expect_soon 1 "$(job "recovery_point > '$since'")" t

echo "--- a delete that no partition takes"
both "CREATE TABLE kinds (id int, kind int) PARTITION BY LIST (kind); CREATE TABLE kind1 PARTITION OF kinds (PRIMARY KEY (id)) FOR VALUES IN (1)"
there "ALTER TABLE kinds REPLICA IDENTITY FULL; INSERT INTO kinds VALUES (1, 1); ALTER PUBLICATION root ADD TABLE kinds"
here "ALTER SUBSCRIPTION s REFRESH PUBLICATION"
same kinds
there "DELETE FROM kinds"
job_says paused "no partition of relation"
here "CREATE TABLE kind0 PARTITION OF kinds DEFAULT; DELETE FROM kinds"
here "ALTER SUBSCRIPTION s ENABLE"
there "INSERT INTO kinds VALUES (2, 1)"
same kinds

echo "--- somebody else has read the slot"
here "ALTER SUBSCRIPTION s DISABLE"
soon_there "SELECT 1 FROM pg_replication_slots WHERE slot_name = 's' AND NOT active"
there "INSERT INTO guarded VALUES (2)"
there "SELECT pg_replication_slot_advance('s', pg_current_wal_lsn())"
here "ALTER SUBSCRIPTION s ENABLE"
job_says paused "name the slot again"
here "ALTER SUBSCRIPTION s SET (slot_name = s)"
there "INSERT INTO tree VALUES (3)"
same tree

echo "--- likewise before the first start"
here "DROP SUBSCRIPTION s"
here "CREATE SUBSCRIPTION s CONNECTION '$publisher' PUBLICATION root WITH (copy_data = false, enabled = false)"
there "INSERT INTO tree VALUES (4)"
there "SELECT pg_replication_slot_advance('s', pg_current_wal_lsn())"
here "ALTER SUBSCRIPTION s ENABLE"
job_says paused "name the slot again"

echo "--- the publisher's log ends before the position"
here "DROP SUBSCRIPTION s"
here "CREATE PUBLICATION p"
here "CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=$(sql_port 1) dbname=postgres' PUBLICATION p"
expect_soon 1 "SELECT latest_end_lsn > '1/0' FROM pg_stat_subscription" t
there "SELECT pg_create_logical_replication_slot('s', 'pgoutput')"
here "ALTER SUBSCRIPTION s CONNECTION '$publisher'"
job_says paused "log ends at"
