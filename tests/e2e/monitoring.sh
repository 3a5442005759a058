#!/bin/bash
# docs/monitoring.md on three nodes: views, signals between nodes, metrics, logs and spans.
set -u
cd "$(dirname "$0")" && source ./cluster.bash
/usr/bin/python3 -c 'import psycopg' 2>/dev/null || { echo "skipped: no psycopg on this machine"; exit 77; }
http=127.0.0.1:$((base_port + 50))
echo 'log-format = "json"' >"$cluster_dir/json.toml"
node_flags="--config $cluster_dir/json.toml --http $http --trace-file $cluster_dir/spans --cores 1" node_start 1
node_flags="--cores 2 --spread shuffle" node_start 2
node_start 3
for _ in $(seq "$(within 100)"); do "$quorate" init --rpc "127.0.0.1:$(rpc_port 1)" >/dev/null 2>&1 && break; sleep 0.1; done
for i in 1 2 3; do wait_sql "$i"; done
wait_replicated
/usr/bin/python3 monitoring.py "$cluster_dir" "$http" "$(sql_port 1),$(sql_port 2),$(sql_port 3)" "${node_pid[1]},${node_pid[3]}" ||
  fail "monitoring.py"
kill -CONT "${node_pid[3]}"  # a quorum for quorate.verify()
echo "monitoring: passed"
