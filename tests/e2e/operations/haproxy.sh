#!/bin/bash
# A rolling restart behind the shipped HAProxy configuration, under TPC-C. Clients see no error but that of a
# connection which was closed between two transactions, and no commit has an unknown outcome.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs haproxy curl
start() { node_flags="--http 127.0.0.1:$((base_port + 50 + $1)) --drain-wait 3" node_start "$1"; }
for n in 1 2 3; do start $n; done
cluster_init
edits=(-e "s/127.0.0.1:5432/127.0.0.1:$(sql_port 9)/")
for n in 1 2 3; do edits+=(-e "s/db$n:26257 port 26287/127.0.0.1:$(sql_port $n) port $((base_port + 50 + n))/"); done
sed "${edits[@]}" "$root/packaging/haproxy.cfg" >"$cluster_dir/haproxy.cfg"
haproxy -db -f "$cluster_dir/haproxy.cfg" >"$cluster_dir/haproxy.log" 2>&1 &
node_pid[haproxy]=$!
wait_sql 9

tpcc() { "$quorate" bench tpcc "$1" -q --url "postgresql://postgres@127.0.0.1:$(sql_port 9)/postgres" --warehouses 1 "${@:2}"; }
tpcc load >"$cluster_dir/tpcc.log" 2>&1 || fail "the load"
wait_replicated
"$quorate" bench tpcc run -q --url "postgresql://postgres@127.0.0.1:$(sql_port 9)/postgres" --warehouses 1 --terminals 6 \
  --duration "$(within 45)" --json "$cluster_dir/run.json" --acked-log "$cluster_dir/acked" --no-wait >>"$cluster_dir/tpcc.log" 2>&1 &
node_pid[clients]=$!
expect_soon 1 "SELECT count(*) >= 6 FROM pg_stat_activity WHERE pid <> pg_backend_pid()" t
for n in 1 2 3; do
  kill "${node_pid[$n]}"
  wait "${node_pid[$n]}" || fail "node $n exits with $?"
  start $n
  "$quorate" node wait --rpc "127.0.0.1:$(rpc_port $n)" >/dev/null 2>&1 || fail "node $n does not catch up"
  wait_sql $n
done
kill -0 "${node_pid[clients]}" || fail "the clients have ended before the restarts"
wait "${node_pid[clients]}" || fail "the run"
python3 - "$cluster_dir/run.json" <<'PY' || fail "clients have seen errors"
import json, sys
run = json.load(open(sys.argv[1]))
print(run["transactions"], "transactions; errors:", run["errors"])
# 57P01 is the node's last message on a connection that it closes. Each client meets up to three stopping nodes.
assert set(run["errors"]) == {"57P01"} and run["errors"]["57P01"] <= 18
assert not any(kind["unknown"] for kind in run["kinds"].values())
PY
tpcc check --acked-log "$cluster_dir/acked" >>"$cluster_dir/tpcc.log" 2>&1 || fail "the consistency check"
echo "haproxy: passed"
