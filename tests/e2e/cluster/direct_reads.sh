#!/bin/bash
# Session threads send their reads to the leaseholder's node themselves, with and without TLS. Node 1 serves them on its
# session threads, and node 3, which has none, on its storage thread. A wait for a lock outlives its leaseholder.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs curl
metric() { curl -s "127.0.0.1:$((base_port + 50 + $1))/metrics" | awk -v name="quorate_$2" '$1 == name { print $2 }'; }
start() {
  local threads="--cores 2 --spread always"
  [ "$1" != 3 ] || threads="--cores 1"
  node_flags="$threads --http 127.0.0.1:$((base_port + 50 + $1))" node_start "$1"
}
lease_to() {
  local node="(SELECT node_id FROM quorate.nodes WHERE address = '127.0.0.1:$(rpc_port "$1")')"
  for _ in $(seq "$(within 100)"); do
    [ "$(sql 2 "SELECT leaseholder = $node FROM quorate.ranges WHERE range_id = quorate.range_of('t', 1)")" = t ] && return
    sql 2 "SELECT quorate.transfer_lease(quorate.range_of('t', 1), $node)" >/dev/null
    sleep 0.1
  done
  fail "the lease does not move to node $1"
}
# Most of 200 reads through node 2 must arrive directly. A node may take the lease away meanwhile, so it tries again.
reads_arrive_at() {
  local before
  for _ in $(seq 20); do
    lease_to "$1"
    before=$(metric "$1" network_direct_requests_total)
    expect "$(seq -f 'SELECT v FROM t WHERE id = %g;' 200 | psql -XqAt -h 127.0.0.1 -p "$(sql_port 2)" -U postgres)" \
      "$(seq 200)" "reads from node $1"
    (($(metric "$1" network_direct_requests_total) - before > 100)) && return
  done
  fail "the reads do not reach node $1 directly"
}

"$quorate" cert ca --certs "$cluster_dir/certs" >/dev/null
"$quorate" cert node --certs "$cluster_dir/certs" 127.0.0.1 >/dev/null
for n in 1 2 3; do QUORATE_CERTS=$cluster_dir/certs start $n; done
QUORATE_CERTS=$cluster_dir/certs cluster_init
expect "$(sql 2 "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT g, g FROM generate_series(1, 200) g")" "" "the table"
wait_replicated
reads_arrive_at 1

for n in 1 2 3; do node_kill $n; done
for n in 1 2 3; do start $n; done
for n in 1 2 3; do wait_sql $n; done
reads_arrive_at 3
reads_arrive_at 1

# A stopped process keeps its connections open, so only its silence tells the waiter to ask another node.
{
  echo "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT v FROM t WHERE id = 7 FOR UPDATE;"
  for _ in $(seq "$(within 600)"); do [ -e "$cluster_dir/release" ] && break; sleep 0.1; done
  echo "ROLLBACK;"
} | psql -XqAt -h 127.0.0.1 -p "$(sql_port 3)" -U postgres >"$cluster_dir/holder" &
for _ in $(seq "$(within 300)"); do [ -s "$cluster_dir/holder" ] && break; sleep 0.1; done
printf '%s\n' "SELECT 0;" "BEGIN ISOLATION LEVEL READ COMMITTED;" "SELECT v FROM t WHERE id = 7 FOR UPDATE;" |
  timeout "$(within 60)" psql -XqAt -h 127.0.0.1 -p "$(sql_port 2)" -U postgres >"$cluster_dir/waiter" 2>&1 &
waiter=$!
expect_soon 2 "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'" 1
kill -STOP "${node_pid[1]}"
touch "$cluster_dir/release"
wait $waiter
kill -CONT "${node_pid[1]}"
expect "$(cat "$cluster_dir/waiter")" $'0\n7' "the waiter's rows"
