#!/bin/bash
# Statements that need much more memory than the node has for them, at once: they end with the right answers from
# temporary files, or are refused by name; the node stays small, others are served, and no file is left.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
node_flags="--sql-memory 8MB"
cluster_start
pid=${node_pid[1]}
peak() { awk '/VmHWM/ {print int($2 / 1024)}' "/proc/$pid/status"; }
before=$(peak)
# 25 MB of rows each.
rows="(SELECT g * 7919 % 150001 AS a, repeat('x', 60) || g AS b FROM generate_series(1, 150000) g) r"
sort="SELECT count(*), min(a), max(length(b)) FROM (SELECT * FROM $rows ORDER BY a, b OFFSET 10) s"
group="SELECT count(*), sum(n) FROM (SELECT a, b, count(*) AS n FROM $rows GROUP BY a, b) s"
for i in $(seq 6); do
  sql 1 "$sort" >"$cluster_dir/sort$i" &
  jobs[i]=$!
  sql 1 "$group" >"$cluster_dir/group$i" &
  jobs[i + 10]=$!
done
expect "$(sql 1 "SELECT sum(a) FROM (SELECT g AS a FROM generate_series(1, 100) g ORDER BY 1) s")" 5050 "another session"
wait "${jobs[@]}"
for i in $(seq 6); do
  expect "$(cat "$cluster_dir/sort$i")" "149990|11|66" "sort $i"
  expect "$(cat "$cluster_dir/group$i")" "150000|150000" "groups $i"
done
case "$(sql 1 "SELECT length(array_agg(b || b || b)::text) FROM $rows")" in
  *"out of memory"*"The statement needs more than 8 MB"*) ;; *) fail "a list larger than the node's memory" ;;
esac
# Rows that are kept: what a cursor has given, and what RETURNING gives.
out=$(sql 1 "SET work_mem = '64kB'; BEGIN; DECLARE c SCROLL CURSOR FOR SELECT g, repeat('y', 50) || g FROM generate_series(1, 20000) g;
  MOVE 15000 IN c; FETCH BACKWARD 2 FROM c; FETCH ABSOLUTE 3 FROM c; FETCH LAST FROM c; COMMIT" | tr -d 'y\n')
expect "$out" "14999|1499914998|149983|320000|20000" "a cursor"
sql 1 "CREATE TABLE kept (id int PRIMARY KEY, v text)" || fail "create"
out=$(sql 1 "SET work_mem = '64kB'; INSERT INTO kept SELECT g, repeat('z', 50) FROM generate_series(1, 5000) g RETURNING id" | awk '{s += $1} END {print NR, s}')
expect "$out" "5000 12502500" "RETURNING"
grown=$(($(peak) - before))
[ "$grown" -lt 200 ] || [ "$slower" -gt 1 ] || fail "the node grew by $grown MB"
# Large files are closed later, by a thread of low priority that also syncs the store.
for try in $(seq 101); do
  # One that it has inherited from ctest is deleted when another ctest runs.
  left=$(ls -l "/proc/$pid/fd" | grep deleted | grep -v /Testing/Temporary/) || break
  [ "$try" -le 100 ] || fail "temporary files are left: $left"
  sleep 0.1
done
# Short texts whose expressions would double at each of forty levels.
stacked="SELECT count(*) AS a FROM kept" between=true cases=1
for i in $(seq 40); do
  stacked="SELECT a + a AS a FROM ($stacked) s" between="($between BETWEEN false AND true)" cases="CASE $cases WHEN 1 THEN 2 WHEN 2 THEN 1 END"
done
expect "$(sql 1 "$stacked")" $((5000 << 40)) "stacked sub-queries"
expect "$(sql 1 "SELECT $between" | head -1)" "ERROR:  out of memory" "nested operands in a small budget"
long=$(echo "SELECT 1 IN ($(printf '1,%.0s' $(seq 200000))1)" | psql -Xq -h 127.0.0.1 -p "$(sql_port 1)" -U postgres 2>&1 | head -1)
expect "$long" "ERROR:  out of memory" "a long statement"
expect "$(sql 1 'SELECT 1')" 1 "it lives"
# With the default budget, their number of nodes ends them first.
node_kill 1
node_flags= node_start 1
wait_sql 1
for e in "$between" "$cases"; do expect "$(sql 1 "SELECT $e" | head -1)" "ERROR:  statement too complex" "nested operands"; done
echo "sql memory: passed"
