#!/bin/bash
# A reader that has been sent rows gets no 40001 for what is written on other nodes while it reads.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
wait_replicated
insist 1 "CREATE TABLE spread (id int PRIMARY KEY, v int)" >/dev/null
insist 1 "INSERT INTO spread SELECT g, 0 FROM generate_series(1, 3000) g" >/dev/null
for node in 2 3; do insist 1 "ALTER TABLE spread SPLIT AT VALUES ($((node * 1000 - 1000)))" >/dev/null; done
for node in 1 2 3; do insist 1 "SELECT quorate.transfer_lease(quorate.range_of('spread', $((node * 1000 - 1))), $node)" >/dev/null; done
insist 1 "SELECT count(*) FROM spread" >/dev/null

# Its statements come from the standard input. `\! $write` changes a row of each range in between.
reader() { psql -X -q -A -t -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port "$1")" -U postgres -d postgres 2>&1; }
write="psql -X -q -h 127.0.0.1 -p $(sql_port 2) -U postgres -c 'UPDATE spread SET v = v + 1 WHERE id IN (1, 1500, 3000)'"
writes=0
for node in 1 3; do
  for level in "READ COMMITTED" "SERIALIZABLE"; do
    expect "$(reader "$node" <<SQL
BEGIN ISOLATION LEVEL $level;
DECLARE c CURSOR FOR SELECT v FROM spread ORDER BY id;
FETCH 1 FROM c;
\! $write
MOVE 2998 IN c;
FETCH 1 FROM c;
COMMIT;
SQL
)" "$writes"$'\n'"$writes" "a cursor at $level through node $node"
    writes=$((writes + 1))
  done
  # As pg_dump reads one table after another.
  expect "$(reader "$node" <<SQL
BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY;
SELECT 'dump';
SELECT sum(v) FROM spread WHERE id < 500;
\! $write
SELECT sum(v) FROM spread WHERE id > 2500;
COMMIT;
SQL
)" "dump"$'\n'"$writes"$'\n'"$writes" "a read-only block through node $node"
  writes=$((writes + 1))
done
echo "large_reads: passed"
