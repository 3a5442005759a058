#!/bin/bash
# A node that starts from an old copy of its data directory is refused and rebuilt, although the only peer that runs has
# restarted and lacks the last rows. Then the whole cluster is recovered from snapshots of different moments.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
rpc=(--rpc "127.0.0.1:$(rpc_port 1)" --timeout "$(within 60)")
caught_up() { "$quorate" node wait "${rpc[@]}" >/dev/null 2>&1 || fail "the replicas do not catch up"; }
stop() { kill -TERM "${node_pid[$1]}"; wait "${node_pid[$1]}"; }
# The node is paused, so that the copy is of one moment, as a snapshot of its machine would be.
snapshot() {
  kill -STOP "${node_pid[$1]}"
  cp -a "$cluster_dir/n$1" "$cluster_dir/copy$1"
  kill -CONT "${node_pid[$1]}"
}
put_back() { node_kill "$1"; rm -r "$cluster_dir/n$1"; mv "$cluster_dir/copy$1" "$cluster_dir/n$1"; }
is_refused() {
  timeout "$(within 60)" tail -s 0.02 --pid "${node_pid[$1]}" -f /dev/null || fail "node $1 runs from its old copy"
  wait "${node_pid[$1]}"
  expect $? 1 "exit code of node $1"
  [[ $(tail -2 "$cluster_dir/n$1.log") == *"is an old copy: node "*"start the node with an empty one"* ]] || fail "the advice"
}

cluster_start
caught_up
sql 1 "CREATE TABLE t (id int PRIMARY KEY)" || fail "a table"
stop 3
cp -a "$cluster_dir/n3" "$cluster_dir/copy3"
node_start 3
wait_sql 3
caught_up
stop 2
insist 1 "INSERT INTO t SELECT generate_series(1, 10)"
node_kill 1
put_back 3
node_start 2
node_start 3
is_refused 3
rm -r "$cluster_dir/n3"
for n in 1 3; do node_start $n; done
wait_sql 3
caught_up
expect "$(insist 3 "SELECT count(*) FROM t")" 10 "the rows after the node was rebuilt"

for n in 1 2 3; do
  insist 1 "INSERT INTO t VALUES (10 + $n)"
  caught_up
  snapshot $n
done
insist 1 "INSERT INTO t VALUES (99)"
for n in 1 2 3; do node_kill $n; done
for n in 1 2 3; do
  put_back $n
  touch "$cluster_dir/n$n/recover.signal"
done
for n in 1 2 3; do node_start $n; done
out=$("$quorate" cluster recover --apply "${rpc[@]}" 2>&1) || fail "recover: $out"
caught_up
expect "$(insist 2 "SELECT count(*), max(id) FROM t")" "13|13" "the rows of the newest snapshot"
expect "$(ls "$cluster_dir"/n?/recover.signal 2>/dev/null)" "" "the files after the recovery"
echo "old copy: passed"
