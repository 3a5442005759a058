#!/bin/bash
# Rows on their way through a query: those that were passed over are not kept, and large ones go few at a time.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
pid=${node_pid[1]}
peak() { awk '/VmHWM/ {print int($2 / 1024)}' "/proc/$pid/status"; }
# Sanitizers keep freed memory, and need more than any cap.
[ "$slower" -le 1 ] || skip_part "the node's growth, which a sanitizer hides"
[ "$slower" -gt 1 ] || prlimit --pid "$pid" --data=$((2 << 30)) || fail "no memory cap"
expect "$(sql 1 "CREATE TABLE few (id int PRIMARY KEY); INSERT INTO few VALUES (-1), (-2);
  CREATE TABLE many (id int PRIMARY KEY, pad text);
  INSERT INTO many SELECT g, repeat('p', 3000) FROM generate_series(1, 300) g; ANALYZE")" "" "set-up"

check() { # what, the plan's step, the query, its answer
  local before grown
  sql 1 "${settings:-} EXPLAIN $3" | grep -q "$2" || fail "$1: the plan has no $2"
  echo 5 >"/proc/$pid/clear_refs"
  before=$(peak)
  expect "$(sql 1 "${settings:-} $3")" "$4" "$1"
  grown=$(($(peak) - before))
  [ "$grown" -lt 100 ] || [ "$slower" -gt 1 ] || fail "$1: the node grew by $grown MB"
}
# Small rows, each of which keeps 4 kB of its input alive: 320 MB in all.
wide="SELECT g, repeat(repeat('x', 100), 40) || g AS b FROM generate_series(1, 80000) g OFFSET 0"
rows="(SELECT g, octet_length(b) / 5000 AS z FROM ($wide) a OFFSET 0) r"
check "a filter" Filter "SELECT g FROM $rows WHERE z > 0 OR g = 80000" 80000
check "OFFSET" Limit "SELECT g + z FROM $rows OFFSET 79999" 80000
check "DISTINCT" Aggregate "SELECT DISTINCT z FROM $rows" 0
check "UNION" Union "SELECT z FROM $rows UNION SELECT 0" 0
check "EXCEPT" SetOp "SELECT z FROM $rows EXCEPT SELECT 0" ""
check "a hash join" "Hash Semi Join" "SELECT count(*) FROM $rows WHERE z IN (SELECT n FROM generate_series(1, 2) n)" 0
settings="SET enable_hashjoin = off; SET enable_mergejoin = off;"
check "a lookup join" "few_pkey" "SELECT count(*) FROM $rows JOIN few ON id = z" 0
check "outer rows of a loop" "Nested Loop" "SELECT count(*) FROM $rows, LATERAL (SELECT WHERE z > 0 OFFSET 0) i" 0
check "inner rows of a loop" "Nested Loop" \
  "SELECT count(r.g) FROM (VALUES (1)) v (n) LEFT JOIN LATERAL (SELECT *, n AS m FROM $rows OFFSET 0) r ON z = n" 0
# Each inner row comes from a chunk of its own.
inner() { echo "LEFT JOIN LATERAL (SELECT * FROM many WHERE id >= $1.id - 1000 OFFSET 0) $2 ON $2.id = $1.id"; }
check "one row of each inner scan" "Nested Loop" "SELECT sum(length(b.pad)) FROM many a $(inner a b)" 900000
step() { echo "LEFT JOIN LATERAL (SELECT $1.n + 1 AS n FROM few WHERE id = -1 OFFSET 0) $2 ON true"; }
check "five loops" "Nested Loop" \
  "SELECT sum(f.n) FROM generate_series(1, 1000) a (n) $(step a b) $(step b c) $(step c d) $(step d e) $(step e f)" 505500

settings="SET work_mem = '4MB';"
large="repeat(repeat('x', 1000), 1000) || g" series="generate_series(1, 256) g"
bytes() { echo "SELECT sum(octet_length(b)) FROM ($1 OFFSET 0) s"; }
all=256000660
check "large values of a sub-query" SubPlan "$(bytes "SELECT (SELECT $large) AS b FROM $series")" $all
check "large sorted rows" Sort "$(bytes "SELECT $large AS b FROM $series ORDER BY g DESC")" $all
check "large groups" Aggregate "$(bytes "SELECT max($large) AS b FROM $series GROUP BY g")" $all
check "large kept rows" CTE "WITH w AS MATERIALIZED (SELECT $large AS b FROM $series) $(bytes "SELECT w.b FROM w, (SELECT count(*) FROM w) c")" $all
check "large inner rows" "Nested Loop" "$(bytes "SELECT b FROM $series, LATERAL (SELECT repeat($large, 8) AS b OFFSET 0) i WHERE g <= 32")" 256000440
check "large returned rows" Insert "WITH w AS (INSERT INTO many SELECT 1000 + g FROM generate_series(1, 512) g
  RETURNING repeat(repeat('x', 1000), CASE WHEN id > 1256 THEN 1000 ELSE 50 END) AS b) $(bytes "SELECT b FROM w")" 268800000
# A second pass would need twice the space.
expect "$(sql 1 "$settings SET temp_file_limit = '90MB'; $(bytes "SELECT repeat(repeat('x', 200), CASE g WHEN 5 THEN 15000 ELSE 1 END) AS b
  FROM generate_series(1, 300000) g ORDER BY -g")")" 62999800 "one large row among small sorted ones"
# Batches of the two functions end at different rows.
expect "$(sql 1 "SELECT count(*), count(a), count(*) FILTER (WHERE ltrim(a, 'x') = b::text AND b = n)
  FROM ROWS FROM (unnest(ARRAY(SELECT repeat('x', 10000) || g FROM generate_series(1, 300) g)), generate_series(1, 700))
  WITH ORDINALITY r (a, b, n)")" "700|300|300" "ROWS FROM"

# Values that no operator stores have a limit for the whole node: here 8 MB and 128 MB.
if [ "$slower" -le 1 ]; then
  node_kill 1
  ulimit -Sv $((4 << 20))
  node_flags="--sql-memory 8MB" node_start 1
  ulimit -Sv unlimited
  wait_sql 1
  row() { # of so many values of 20 MB
    local columns
    columns=$(printf "repeat(repeat('x', 1000 + id * 0), 20000), %.0s" $(seq "$1"))
    sql 1 "SELECT num_nulls(s) FROM (SELECT $columns generate_series(1, 1) FROM few WHERE id = -1 OFFSET 0) s"
  }
  for try in 1 2; do
    [[ "$(row 100)" == *"out of memory"*"all sessions on this node may use 136 MB"* ]] || fail "a wide row, try $try"
  done
  expect "$(sql 1 "$(bytes "SELECT $large AS b FROM $series")")" $all "large values afterwards"
fi
echo "query memory: passed"
