#!/bin/bash
# Rows of 64 MiB: through every node, beside small writes, to a replica that was down, and over a crash.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
wait_replicated
# Under TSan one step over such a row outlasts a lease. There the rows have 17 MiB: more than release 0.2 takes.
bytes=$((64 << 20))
if grep -q __tsan_init "$quorate"; then bytes=$((17 << 20)); fi
# Compression finds no repetition within 64 KiB.
value() { echo "repeat((SELECT string_agg(md5('$1' || i), '' ORDER BY i) FROM generate_series(1, 2048) i), $((${2:-$bytes} >> 16)))"; }
digest() {
  python3 -c 'import sys; from hashlib import md5
block = "".join(md5(f"{sys.argv[1]}{i}".encode()).hexdigest() for i in range(1, 2049))
print(md5(block.encode() * (int(sys.argv[2]) >> 16)).hexdigest())' "$1" $bytes
}
expect "$(insist 1 "CREATE TABLE big (k text PRIMARY KEY, body text); CREATE TABLE small (n serial PRIMARY KEY)")" "" "set-up"
expect "$(insist 1 "INSERT INTO big VALUES (repeat('k', 8000), 'short'); SELECT count(*) FROM small")" 0 "a long key"

# Writes to another range never fail meanwhile. Their longest is printed.
(while [ ! -e "$cluster_dir/enough" ]; do echo "INSERT INTO small DEFAULT VALUES;"; sleep 0.05; done) |
  psql -Xq -h 127.0.0.1 -p "$(sql_port 2)" -U postgres -c '\timing on' -f - >"$cluster_dir/small.out" 2>&1 &
beside=$!
for node in 1 2; do
  expect "$(insist $node "INSERT INTO big VALUES ('$node', $(value abcdefg$node))")" "" "a write through node $node"
done
for node in 1 2 3; do
  expect "$(insist $node "SELECT md5(body) FROM big WHERE k = '1'")" "$(digest abcdefg1)" "a read through node $node"
done
touch "$cluster_dir/enough"
wait $beside
grep ERROR "$cluster_dir/small.out" && fail "a small write has failed"
echo "longest small write: $(awk '/^Time/ {print $2}' "$cluster_dir/small.out" | sort -n | tail -1) ms"
[[ "$(insist 1 "INSERT INTO big VALUES ('x', repeat('x', 70000000))")" == "ERROR:  row is too big: size "*", maximum size 68157440" ]] ||
  fail "a row above the limit"

# The log lets go of so much, so node 3 needs a snapshot.
node_kill 3
for _ in $(seq "$(within 10)"); do [ "$(sql 1 "SELECT count(*) FROM big WHERE k = ''")" = 0 ] && break; done
expect "$(insist 1 "UPDATE big SET body = $(value updated1) WHERE k = '1'")" "" "an update"
expect "$(insist 2 "INSERT INTO big VALUES ('3', $(value abcdefg3))")" "" "a write without node 3"
node_start 3
wait_sql 3
leaseholder() { sql 3 "SELECT leaseholder FROM quorate.ranges WHERE range_id = quorate.range_of('big', '1')"; }
for _ in $(seq "$(within 120)"); do
  sql 1 "SELECT quorate.transfer_lease(quorate.range_of('big', '1'), 3)" >/dev/null
  [ "$(leaseholder)" = 3 ] && break
  sleep 0.5
done
expect "$(leaseholder)" 3 "node 3 has caught up"
all="SELECT string_agg(md5(body), ' ' ORDER BY k) FROM big WHERE k < 'k'"
wanted="$(digest updated1) $(digest abcdefg2) $(digest abcdefg3)"
expect "$(insist 3 "$all")" "$wanted" "rows at node 3"

for node in 1 2 3; do node_kill $node; done
for node in 1 2 3; do node_start $node; done
for node in 1 2 3; do wait_sql $node; done
expect "$(insist 2 "$all")" "$wanted" "rows after a crash"
expect "$(insist 2 "SELECT body FROM big WHERE k = repeat('k', 8000)")" short "the long key"

# A node with little memory refuses such a row rather than end in the middle of storing it.
node_kill 3
node_flags="--sql-memory 20MB" node_start 3
wait_sql 3
[[ "$(insist 3 "INSERT INTO big VALUES ('x', $(value x 30000000))")" == *"all sessions on this node may use"* ]] || fail "a large row with little memory"
echo "large_values: passed"
