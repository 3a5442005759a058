#!/bin/bash
# Rows and locks that together exceed a frame between nodes, and a split at the longest key.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
wait_replicated

# A composite value stays in its row, uncompressed.
insist 1 "CREATE TYPE boxed AS (t text); CREATE TABLE wide (id int PRIMARY KEY, tag int, body boxed); CREATE INDEX ON wide (tag)" >/dev/null
for from in $(seq 1 10 140); do
  insist 1 "INSERT INTO wide SELECT g, 1, ROW(repeat('x', 500000 + g))::boxed FROM generate_series($from, $from + 9) g ON CONFLICT DO NOTHING" >/dev/null
done
# Two nodes, so that one at least is not the leaseholder.
for node in 1 2; do
  for rows in "id IN ($(seq -s, 140))" "id IN ($(seq -s, 140)) FOR UPDATE" "tag = 1"; do
    expect "$(insist "$node" "SET enable_seqscan = off; SELECT count(*), sum(id) FROM (SELECT id, length((body).t) n FROM wide WHERE $rows) w WHERE n = 500000 + id")" \
      "140|9870" "rows by ${rows:0:7} through node $node"
  done
done

# The answers of many ranges leave for one node at once.
insist 1 "ALTER TABLE wide SPLIT AT VALUES $(seq -s, -f '(%g)' 8 8 139)" >/dev/null
insist 1 "SELECT quorate.transfer_lease(quorate.range_of('wide', g), 1) FROM generate_series(1, 140, 8) g" >/dev/null
expect "$(sql 2 "SELECT sum(length((body).t)) FROM wide WHERE id IN ($(seq -s, 140))")" 70009870 "rows of 18 ranges"

expect "$(sql 2 "INSERT INTO wide VALUES (200, 2, ROW(repeat('x', 1000000))), (201, 2, ROW(repeat('x', 16000000)))")" "" "a row near the limit behind another"

expect "$(PGAPPNAME=$(printf 'a%.0s' $(seq 100)) sql 1 "SELECT max(length(application_name)) FROM pg_stat_activity")" 63 "a long application name"

# Each lock travels with its key and the key of its transaction's first one. These are too many, so the lease stays.
insist 1 "CREATE TABLE many (k text PRIMARY KEY)" >/dev/null
for from in $(seq 1 10000 80000); do
  insist 1 "INSERT INTO many SELECT rpad(g::text, 440, 'k') FROM generate_series($from, $from + 9999) g ON CONFLICT DO NOTHING" >/dev/null
done
move() { echo "\\! psql -XAt -h 127.0.0.1 -p $(sql_port 3) -U postgres -c \"SELECT quorate.transfer_lease(quorate.range_of('many', '5'), $1)\" >/dev/null"; }
expect "$(psql -XqAt -h 127.0.0.1 -p "$(sql_port 1)" -U postgres <<SQL
BEGIN;
SELECT count(*) FROM (SELECT FROM many FOR UPDATE) m;
$(move 1)
$(move 2)
COMMIT;
SELECT 'committed' WHERE :'LAST_ERROR_SQLSTATE' = '00000';
SQL
)" $'80000\ncommitted' "locked rows"
for node in 1 2 3; do expect "$(insist "$node" "SELECT count(*) FROM many")" 80000 "node $node after the lease was asked to move"; done

for again in 1 2; do expect "$(sql 1 "ALTER TABLE many SPLIT AT VALUES ('5$(printf 'k%.0s' $(seq 469))')")" "" "split $again at the longest key"; done
expect "$(insist 2 "SELECT count(*) FROM many")" 80000 "rows after the split"
grep "exceeds the maximum" "$cluster_dir"/n?.log && fail "the new range is not in the directory"
echo "large_messages: passed"
