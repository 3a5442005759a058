#!/bin/bash
# Schema changes that need the same tables, alone and as first statements of blocks, all end without an error.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
sql 1 "CREATE TABLE a (x int); CREATE TABLE b (x int)" || fail "CREATE TABLE"
repeat() {
  { echo "SET statement_timeout = $(within 30000);"; yes "$1" | head -n 10; } |
    psql -X -q -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port 1)" -U postgres
}
clients=()
for change in "TRUNCATE b;" "TRUNCATE a, b;" "ALTER TABLE b ALTER x SET DEFAULT 1;" \
  "BEGIN; TRUNCATE b; INSERT INTO b VALUES (1); COMMIT;" "BEGIN; TRUNCATE a, b; ROLLBACK;"; do
  repeat "$change" &
  clients+=($!)
done
for client in "${clients[@]}"; do wait "$client" || fail "a schema change failed or did not end"; done
expect "$(sql 1 "SELECT count(*) FROM a")" 0 "the table is in use again"
echo "schema contention: passed"
