#!/bin/bash
# Nodes behind a load balancer and a service manager: /health beside slow clients, cancel requests that come to another
# node, advertised addresses, and SIGHUP.
set -u
NODES=2 source "$(dirname "$0")/../fixture/cluster.bash"
http=$((base_port + 50))
node_join=127.0.0.1:$(rpc_port 1)
echo 'advertise = "localhost"' >"$cluster_dir/n2.toml"
node_flags="--http 127.0.0.1:$http" node_start 1
node_flags="--config $cluster_dir/n2.toml --cores 2 --spread always" node_start 2
cluster_init
expect "$(sql 1 "SELECT address FROM quorate.nodes WHERE node_id > 1")" "localhost:$(rpc_port 2)" "the advertised address"

kill -HUP "${node_pid[1]}"
python3 load_balancer.py "$http" "$(sql_port 1)" "$(sql_port 2)" || fail "load_balancer.py"
grep -q "nothing to reload" "$cluster_dir/n1.log" || fail "SIGHUP"

# None of these gets as far as listening: there are no such certificates.
says() {
  local out
  out=$("$quorate" start --single --insecure --certs "$cluster_dir" "${@:2}" 2>&1) && fail "started with ${*:2}"
  [[ $out == *"$1"* ]] || fail "${*:2}: $out"
}
for wildcard in 0.0.0.0 '[::]' 0; do
  says "hint: add --advertise" --data "$cluster_dir/new" --rpc "$wildcard:$(rpc_port 3)"
  says "cannot connect to" --data "$cluster_dir/new" --advertise "$wildcard"
done
says "cannot connect to" --data "$cluster_dir/new" --advertise localhost:0
says "ca.crt" --data "$cluster_dir/new" --rpc "0.0.0.0:$(rpc_port 3)" --advertise localhost
says "hint: add --advertise" --data "$cluster_dir/n1" --rpc "0.0.0.0:$(rpc_port 3)"

"$quorate" demo --nodes 1 --no-psql --port "$(sql_port 5)" --data "$cluster_dir/demo" >"$cluster_dir/demo.log" 2>&1 &
node_pid[5]=$!
wait_sql 5
kill -HUP "${node_pid[5]}"
expect "$(sql 5 "SELECT 1 FROM pg_sleep(0.2)")" 1 "the demo after SIGHUP"
kill -TERM "${node_pid[5]}"
wait "${node_pid[5]}" || fail "the demo exits with $?"
echo "load balancer: passed"
