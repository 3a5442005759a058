#!/bin/bash
# Statistics at three nodes, the plans that follow from them, and EXPLAIN's JSON.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
wait_replicated

run() { local said; said=$(sql "$1" "$2") || fail "$2: $said"; }
eventually() { # node, query, answer
  for _ in $(seq "$(within 300)"); do [ "$(sql "$1" "$2")" = "$3" ] && return; sleep 0.2; done
  expect "$(sql "$1" "$2")" "$3" "$2"
}
plans() { # query, pattern
  local plan
  plan=$(sql 1 "EXPLAIN $1")
  [[ $plan =~ $2 ]] || fail "$1: no $2 in $plan"
}
tuples() { echo "SELECT reltuples FROM pg_class WHERE relname = '$1'"; }

# As asyncpg looks up types. A sub-plan would read pg_attribute once for each table.
plans "SELECT (SELECT array_agg(attname::text ORDER BY attnum) FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
  WHERE reltype = t.oid) FROM pg_type t" "Left Join"

run 2 "CREATE TABLE spared (i int) WITH (autovacuum_enabled = off); INSERT INTO spared SELECT generate_series(1, 300)"
run 2 "CREATE TABLE unasked AS SELECT i FROM generate_series(1, 700) i"
run 1 "CREATE TABLE a (id int PRIMARY KEY, k int, s text, state int); CREATE TABLE b (id int PRIMARY KEY, a int, v int);
  CREATE INDEX ON a (k); CREATE INDEX ON a (s); CREATE INDEX ON a (state, k DESC); CREATE INDEX ON b (a)"
run 1 "INSERT INTO a SELECT i, nullif(i % 500, 0), 'n' || i, (i % 999 = 0)::int FROM generate_series(1, 6000) i;
  INSERT INTO b SELECT i, i / 2, i % 1000 FROM generate_series(1, 6000) i"

# Without ORDER BY, the first row tells which index a cached plan reads.
common="SELECT (array_agg(s))[1] FROM a WHERE state = 0"
run 2 "$common"
run 1 "ANALYZE a, b"
eventually 2 "$(tuples a)" 6000
expect "$(sql 2 "$common")" n1 "a common value"
expect "$(sql 2 "SELECT (array_agg(s))[1] FROM a WHERE k > 0")" n1 "a wide range"
expect "$(sql 2 "SELECT (array_agg(s))[2] FROM a WHERE k > 497")" n998 "a narrow range"

plans "SELECT * FROM a WHERE state = 0" "^Seq Scan.*rows=5994 "
plans "SELECT * FROM a WHERE state = 1" "^Index Scan.*rows=6 "
plans "SELECT id FROM a WHERE k IN (1, 2)" "^Index Only Scan.*rows=24 "
plans "SELECT * FROM a WHERE k IS NULL" "^Index Scan.*rows=12 "
plans "SELECT * FROM a WHERE s LIKE 'n123%'" "^Index Scan using a_s_idx"
# Another pattern shares that plan until one execution has read many rows with it.
plans "SELECT * FROM a WHERE s LIKE '%123'" "^Index Scan using a_s_idx"
run 1 "SELECT * FROM a WHERE s LIKE '%123'"
plans "SELECT * FROM a WHERE s LIKE '%123'" "^Seq Scan"
plans "SELECT * FROM a WHERE k = 7 OR s = 'n9'" "^Append.*a_k_idx.*a_s_idx"
plans "SELECT k, count(*) FROM a GROUP BY k" "^HashAggregate.*rows=499 "
plans "SELECT * FROM a JOIN b USING (id)" "^Merge Join"
plans "SELECT * FROM a WHERE NOT EXISTS (SELECT FROM b WHERE b.a = a.id)" "^Merge Anti Join"
plans "SELECT * FROM a JOIN b ON b.a = a.id WHERE v = 3" "^Lookup Join using a_pkey"
plans "SELECT * FROM b JOIN a ON b.a = a.id WHERE k = 3" "^Nested Loop.*a_k_idx.*b_a_idx"
plans "SELECT * FROM a WHERE id IN (SELECT a FROM b WHERE v = 3)" "^Lookup Join.*HashAggregate"
plans "SELECT * FROM a JOIN b ON b.a = a.id ORDER BY b.id DESC LIMIT 5" "Lookup Join.*Backward using b_pkey"
plans "SELECT * FROM a JOIN b ON b.v = a.id LIMIT 5" "Lookup Join"
plans "SELECT * FROM a WHERE id > 7000 AND s = 'n1'" "a_s_idx"
plan=$(sql 1 "EXPLAIN (ANALYZE, FORMAT JSON) SELECT * FROM b WHERE v = 3")
expect "$(sql 1 "SELECT '$plan'::jsonb #>> '{0,Plan,Rows Removed by Filter}'")" 5994 "JSON"

plan=$(sql 1 "EXPLAIN ANALYZE SELECT sum(a) FROM b WHERE v < 500")
[[ $plan =~ rows=3000\ loops.*Filter:\ 3000.*Leaseholder:\ (5744|6000) ]] || fail "no pushdown in $plan"

eventually 3 "$(tuples unasked)" 700
expect "$(sql 3 "$(tuples spared)")" -1 "autovacuum_enabled"
node_kill 3
node_start 3
eventually 3 "$(tuples b)" 6000
echo "planner: passed"
