#!/bin/bash
# The device of one node of three runs full: tables grow on through every node, its leases leave it, and it catches up
# when it has room again.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
mkdir -p "$cluster_dir/n3"
mount -t tmpfs -o size=600m quorate "$cluster_dir/n3" 2>/dev/null || skip "no tmpfs can be mounted here"
remove() { kill -9 "${node_pid[3]}" 2>/dev/null; umount -l "$cluster_dir/n3"; cluster_remove; }
trap remove EXIT
cluster_start
wait_replicated
sql 1 "CREATE TABLE t (id bigserial PRIMARY KEY, v text)" || fail "create"
space() { sql "$1" "SELECT disk_space FROM quorate.nodes WHERE node_id = $node"; }
leases() { sql 1 "SELECT count(*) FROM quorate.ranges WHERE leaseholder = $node"; }
await() { # what expected command...
  local what=$1 expected=$2 i out
  shift 2
  for i in $(seq "$(within 200)"); do
    out=$("$@")
    [ "$out" = "$expected" ] && return 0
    sleep 0.1
  done
  fail "$what: \"$out\" instead of \"$expected\""
}
node=$(sql 1 "SELECT node_id FROM quorate.nodes WHERE sql_address = '127.0.0.1:$(sql_port 3)'")
for range in $(sql 1 "SELECT range_id FROM quorate.ranges"); do sql 1 "SELECT quorate.transfer_lease($range, $node)" >/dev/null; done

left=$(df -k --output=avail "$cluster_dir/n3" | tail -1)
fallocate -l $((left - 190 * 1024))K "$cluster_dir/n3/ballast" || fail "fallocate"
await "the other nodes know" low space 1
await "the leases leave the full node" 0 leases
for i in $(seq 12); do
  out=$(sql $((i % 3 + 1)) "INSERT INTO t (v) SELECT repeat(md5(random()::text), 30) FROM generate_series(1, 2000)")
  expect "$out" "" "an insert through node $((i % 3 + 1))"
done
expect "$(sql 3 'SELECT count(*) FROM t')" 24000 "the full node's clients see all rows"
kill -0 "${node_pid[3]}" || fail "the full node has ended"

rm "$cluster_dir/n3/ballast"
await "there is room again" ok space 1
differ() {
  sql 1 "SELECT count(*) FROM (SELECT range_id FROM quorate.replica_checksums GROUP BY range_id
    HAVING count(DISTINCT checksum) <> 1 OR count(checksum) <> 3) d"
}
await "ranges whose replicas differ" 0 differ
cluster_verify_last
echo "full store: passed"
