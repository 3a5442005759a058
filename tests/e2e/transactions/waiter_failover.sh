#!/bin/bash
# A statement that has waited long for a row lock outlives the leaseholder: the wait must not use up its time for a failover.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
sql 1 "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0)" || fail "set-up"
sql 1 "ALTER TABLE t SPLIT AT VALUES (0), (100)" >/dev/null || fail "split"
wait_replicated
insist 1 "SELECT quorate.transfer_lease(range_id, node_id) FROM quorate.ranges, quorate.nodes
          WHERE start_key LIKE '%/t_pkey/0' AND address LIKE '%:$(rpc_port 3)'" >/dev/null || fail "transfer"

sql 1 "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM t FOR UPDATE; SELECT pg_sleep(60)" >/dev/null &
until [ "$(sql 2 "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")" = 1 ]; do sleep 0.1; done
sql 2 "UPDATE t SET n = n + 1 WHERE id = 1 RETURNING n" >"$cluster_dir/waiter" &
waiter=$!
sleep 7.8 # most of the 9 s that one request has
node_kill 3
insist 1 "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'" >/dev/null
wait "$waiter"
expect "$(cat "$cluster_dir/waiter")" 1 "the waiter's answer"
echo "waiter_failover: passed"
