#!/bin/bash
# docs/monitoring.md on three nodes: views, signals between nodes, metrics, logs and spans.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg
http=127.0.0.1:$((base_port + 50))
echo 'log-format = "json"' >"$cluster_dir/json.toml"
node_flags="--config $cluster_dir/json.toml --http $http --trace-file $cluster_dir/spans --cores 1" node_start 1
node_flags="--cores 2 --spread shuffle" node_start 2
node_start 3
cluster_init
wait_replicated
/usr/bin/python3 monitoring.py "$cluster_dir" "$http" "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[1]},${node_pid[3]}" ||
  fail "monitoring.py"
kill -CONT "${node_pid[3]}"  # a quorum for quorate.verify()
echo "monitoring: passed"
