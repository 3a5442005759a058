#!/bin/bash
# Borders of SPLIT AT stay until UNSPLIT. Then their ranges merge, beside transactions over several of them, and all nodes
# are killed in the middle of merges.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs pgbench
ranges() { sql 2 'SELECT count(*) FROM quorate.ranges'; }
await_ranges() {
  for _ in $(seq "$(within 600)"); do
    [ "$(ranges)" "$1" "$2" ] && return
    sleep 0.2
  done
  fail "$(ranges) ranges instead of $2: $(sql 2 "SELECT * FROM quorate.moves WHERE state <> 'done'")"
}
node_flags="--merge-after 1"
cluster_start
wait_replicated
sql 1 "CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL, w int); CREATE INDEX t_w ON t (w);
  INSERT INTO t SELECT g, 0, g FROM generate_series(1, 1000) g" || fail create
# The first border keeps the catalog's requests out of the table's ranges.
sql 1 "ALTER TABLE t SPLIT AT VALUES ($(seq -s '), (' 0 50 950)); ALTER INDEX t_w SPLIT AT VALUES (500)" || fail split
expect "$(ranges)" 24 "ranges"
[[ $(sql 1 "CREATE ROLE other; SET ROLE other; ALTER TABLE t UNSPLIT ALL") == *"must be owner"* ]] || fail "anybody unsplits"

cat >"$cluster_dir/update.sql" <<'SQL'
\set a random(1, 500)
BEGIN ISOLATION LEVEL READ COMMITTED;
UPDATE t SET v = v + 1 WHERE id = :a;
UPDATE t SET v = v + 1 WHERE id = :a + 500;
COMMIT;
SQL
pgbench -n -c 2 -R 15 -T "$(within 8)" -f "$cluster_dir/update.sql" -h 127.0.0.1 -p "$(sql_port 3)" -U postgres postgres \
  >"$cluster_dir/pgbench.out" 2>&1 &
clients=$!
# 7 is no border.
sql 2 "ALTER TABLE t UNSPLIT AT VALUES (7), ($(seq -s '), (' 100 50 950))" || fail unsplit
await_ranges -le 6
wait $clients || fail "pgbench: $(<"$cluster_dir/pgbench.out")"
grep -q "number of failed transactions: 0 " "$cluster_dir/pgbench.out" || fail "$(<"$cluster_dir/pgbench.out")"
updates=$((2 * $(sed -n 's/.*actually processed: //p' "$cluster_dir/pgbench.out")))
expect "$(ranges)" 6 "ranges with a pinned start"
expect "$(sql 3 "SELECT count(*) FROM quorate.moves WHERE kind = 'merge' AND state = 'done'")" 18 "quorate.moves"

# Node 1 may still have the old borders in its cache.
sql 1 "ALTER TABLE t SPLIT AT VALUES ($(seq -s '), (' 100 25 950))" || fail "split again"
expect "$(ranges)" 41 "ranges after the second split"
sql 3 "ALTER TABLE t UNSPLIT ALL; ALTER TABLE t SPLIT AT VALUES (0)" || fail "unsplit all"
await_ranges -lt 41
for n in 1 2 3; do node_kill $n; done
for n in 1 2 3; do node_start $n; done
for n in 1 2 3; do wait_sql $n; done
for n in 1 2 3; do expect "$(insist $n 'SELECT count(*), sum(v) FROM t')" "1000|$updates" "rows through node $n"; done
echo "merges: passed"
