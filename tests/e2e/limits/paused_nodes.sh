#!/bin/bash
# With two of three nodes paused, each kind of statement ends by its timeout. The leases are at a
# paused node, then at the running one, and then again so with threads for sessions.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
wait_replicated
try() { # schema, leaseholder
  python3 paused_nodes.py "$(sql_port 1)" "$(sql_port "$2")" "${node_pid[2]}" "${node_pid[3]}" "$1" || fail "paused_nodes.py, $1"
}
try first 2
try second 1
node_kill 1
node_flags="--cores 2" node_start 1
wait_sql 1
try third 2
try fourth 1
echo "paused_nodes: passed"
