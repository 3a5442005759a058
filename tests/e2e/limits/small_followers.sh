#!/bin/bash
# Two followers have little memory (ulimit -v), their leaseholder has plenty. A row that they could not apply is
# refused, smaller ones are taken, and no node ends.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
if grep -qE '__[at]san_init' "$quorate"; then skip "a sanitizer has its own allocator"; fi
node_flags="--cores 2"
node_start 1
ulimit -Sv $((1600 << 10))
node_start 2
node_start 3
ulimit -Sv unlimited
cluster_init
wait_replicated
# A composite value stays in its row, uncompressed.
sql 1 "CREATE TYPE boxed AS (t text); CREATE TABLE big (id int PRIMARY KEY, v boxed)" || fail "CREATE TABLE"
sql 1 "SELECT quorate.transfer_lease(range_id, 1) FROM quorate.ranges" >/dev/null || fail "transfer_lease"
answer=$(sql 1 "INSERT INTO big VALUES (0, ROW(repeat('x', 60000000)))")
[[ $answer =~ "out of memory".*"Node "[23]" has memory for a write of "([0-9]+) ]] || fail "60 MB: $answer"
size=$((BASH_REMATCH[1] * 19 / 20))  # the other node may have a little less
((size > 8 << 20)) || fail "no row of $size bytes goes in pieces"
for id in 1 2 3 4 5 6; do
  sql 1 "INSERT INTO big VALUES ($id, ROW(repeat('x', $size)))" || fail "row $id of $size bytes"
done
expect "$(sql 1 "SELECT count(*), min(length((v).t)) FROM big")" "6|$size" "the rows"
expect "$(running_nodes | xargs)" "1 2 3" "the nodes that run"
echo "small followers: passed"
