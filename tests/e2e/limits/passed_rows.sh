#!/bin/bash
# A query keeps no memory for rows that it has passed over, and nested loops don't multiply what they keep.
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
echo "passed rows: passed"
