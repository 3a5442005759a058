#!/bin/bash
# Runs the command blocks of docs/operations.md, with only the ports changed, and follows its
# procedures for a rolling restart and for replacing, adding and removing a node.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs curl
page=$root/docs/operations.md
PATH=$(realpath "$(dirname "$quorate")"):$PATH
export no_proxy=127.0.0.1
cd "$cluster_dir" || exit 1

# Port 26257 becomes node 1's SQL port; the others keep their distance from it.
awk -v shift=$(($(sql_port 1) - 26257)) '/^ *```/ { inside = !inside; next } inside {
  while (match($0, /26[23][0-9][0-9]/)) sub(/26[23][0-9][0-9]/, substr($0, RSTART, RLENGTH) + shift)
  print }' "$page" >commands

documented() { grep -F -e "$1" commands | tee -a used | grep . || echo false; }
run() { eval "$(documented "$1")"; }
start() {
  eval "exec $(documented "--data n$1 ")" >>"n$1.log" 2>&1 &
  node_pid[$1]=$!
}
eventually() {
  local deadline=$((SECONDS + $(within 60)))
  until "$@" >last.log 2>&1; do
    [ $SECONDS -lt $deadline ] || fail "timed out: $*"
    sleep 0.2
  done
}
returns() { [ "$(sql 1 "$2")" = "$1" ]; }

for n in 1 2 3; do start $n; done
eventually run "quorate init"
wait_replicated
sql 1 "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)" || fail "create a table"

run "node drain" || fail "drain"
eventually returns 0 "SELECT count(*) FROM quorate.ranges WHERE leaseholder = 1"
run "node undrain" || fail "undrain"

for n in 1 2 3; do
  kill -TERM "${node_pid[$n]}"
  wait "${node_pid[$n]}" || fail "node $n exits with $? on SIGTERM"
  start $n
  eventually curl -fsS "http://$(documented "--data n$n " | sed -E 's/.*--http ([^ ]+).*/\1/')/health"
  expect "$(insist $n "SELECT count(*) FROM t")" 2 "after the restart of node $n"
  run "node wait" >/dev/null || fail "node wait"
done
expect "$(run "node status" | grep -c 127.0.0.1)" 3 "node status"

# A new node at a dead one's address replaces it at once.
lost=$(sql 1 "SELECT node_id FROM quorate.nodes WHERE address = '127.0.0.1:$(rpc_port 3)'")
node_kill 3
rm -r n3
start 3
eventually returns 0 "SELECT count(*) FROM quorate.ranges WHERE $lost = ANY (replicas)"
wait_replicated

# "Replace a dead node". The ids of the nodes depend on the order in which they joined, so the test puts its own into the commands.
id_of() { insist 1 "SELECT max(node_id) FROM quorate.nodes WHERE address = '127.0.0.1:$(rpc_port "$1")'"; }
run_for() { eval "$(documented "$1" | sed -E "s/$1 [0-9]+/$1 $2/")"; }
is_down() { run "node status" | grep -E "^$1 .* down"; }
dead=$(id_of 3)
node_kill 3
eventually is_down "$dead"
start 4
wait_sql 4
run_for "node remove" "$dead" || fail "node remove"
run "node wait" || fail "node wait after the replacement"
expect "$(insist 4 "SELECT count(*) FROM quorate.ranges WHERE $dead = ANY (replicas) OR cardinality(replicas) < 3")" 0 \
  "ranges that are not repaired"

start 5
wait_sql 5
expect "$(insist 5 "SELECT count(*) FROM t")" 2 "through the new node"
run_for "node decommission" "$(id_of 5)" || fail "node decommission"
wait "${node_pid[5]}" || fail "the decommissioned node exits with $?"

expect "$(grep -vxFf used commands)" "" "commands of the page that were not run"
echo "operations: passed"
