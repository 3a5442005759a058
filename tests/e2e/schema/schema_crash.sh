#!/bin/bash
# A node dies in the middle of a schema change: others have the table back soon, and so has the node that comes again; another
# node finishes an index.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
wait_replicated
sql 1 "BEGIN; CREATE TABLE t (a int PRIMARY KEY, b text); INSERT INTO t SELECT g, repeat('x', 20) FROM generate_series(1, 100000) g; COMMIT" ||
  fail "a table is made and filled in one block"
locked() { sql "$1" "SET statement_timeout = $(within 100); SELECT 1 FROM t WHERE a = 1" | grep -q "statement timeout"; }
# change NODE: kills it once it holds the table for itself.
change() {
  sql "$1" "ALTER TABLE t ADD COLUMN c float8 DEFAULT random()" >"$cluster_dir/change.out" 2>&1 &
  for i in $(seq "$(within 50)"); do locked "$2" && break; done
  node_kill "$1"
}
free_within() { # NODE SECONDS WHAT
  local until=$((SECONDS + $(within "$2")))
  while [ "$(sql "$1" "SET statement_timeout = $(within 1000); SELECT count(*) FROM t")" != 100000 ]; do
    [ "$SECONDS" -lt "$until" ] || fail "$3"
    sleep 0.2
  done
}
change 2 1
free_within 1 40 "a table that a dead node's change holds is not given back"
node_start 2
wait_sql 2
change 2 1
node_start 2
wait_sql 2
free_within 2 40 "a node that comes back does not give back what its change held"
expect "$(sql 1 "ALTER TABLE t ADD COLUMN d int DEFAULT 3" && sql 3 "SELECT sum(d) FROM t")" 300000 "the next change"

# The expression makes the build slow enough to be watched.
sql 2 "CREATE INDEX by_b ON t (b, md5(repeat(b, 400)))" >/dev/null 2>&1 &
until_true() { # QUERY WHAT
  local until=$((SECONDS + $(within 60)))
  while [ "$(sql 1 "$1")" != t ]; do
    [ "$SECONDS" -lt "$until" ] || fail "$2"
    sleep 0.05
  done
}
valid="SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass('by_b')"
until_true "SELECT ($valid) OR EXISTS (SELECT FROM quorate.jobs, pg_stat_progress_create_index WHERE rows_done > 0 AND index_relid = job_id)" \
  "an index build shows no progress"
node_kill 2
until_true "$valid" "nobody finishes the index"
! grep -rs --include='*.log' "build of index by_b after 0 rows" "$cluster_dir" || fail "the build began anew"
expect "$(sql 1 "SELECT count(*) FROM quorate.jobs")" 0 "jobs after the build"
expect "$(sql 3 "SELECT count(*) FROM t WHERE b = repeat('x', 20)")" 100000 "rows by the index"
echo "schema crash: passed"
