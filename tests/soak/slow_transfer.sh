#!/bin/bash
# slow_transfer.sh OLD_BINARY
# Commits through a new node wait while an old leaseholder hands its lease to a slow node. Release 0.2 refuses them at
# once, which used up their sends and gave 08007.
set -u
old=$(realpath "$1")
source "$(dirname "$0")/../e2e/fixture/cluster.bash"
quorate=$old cluster_start
wait_replicated
sql 1 "CREATE TABLE t (a int PRIMARY KEY)" || fail "set-up"
node_kill 2
node_start 2
wait_sql 2
slow=$(sql 1 "SELECT node_id FROM quorate.nodes WHERE address = '127.0.0.1:$(rpc_port 3)'")
insist 1 "SELECT quorate.transfer_lease(range_id, 1) FROM quorate.ranges" >/dev/null
range=$(sql 1 "SELECT max(range_id) FROM quorate.ranges")
session() { psql -Xq -h 127.0.0.1 -p "$(sql_port "$1")" -U postgres "${@:2}" 2>&1; }

for n in $(seq 150); do echo "BEGIN; INSERT INTO t VALUES ($n); COMMIT; SELECT pg_sleep(0.02) \gset"; done |
  session 2 >"$cluster_dir/errors" &
writer=$!
said=$(session 1 -c "SELECT pg_sleep(1)" -c "\! kill -STOP ${node_pid[3]}; sleep 0.1" \
  -c "SELECT quorate.transfer_lease($range, $slow)")
wait $writer
kill -CONT "${node_pid[3]}"
[[ $said == *"lease transfer timed out"* ]] || fail "the transfer was not slow: $said"
expect "$(sort -u "$cluster_dir/errors")" "" "errors of the client"
expect "$(sql 2 "SELECT count(*) FROM t")" 150 "rows"
verify_at_end= # release 0.2 has no quorate.verify()
echo "slow_transfer: passed"
