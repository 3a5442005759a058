#!/bin/bash
# A rolling restart behind the shipped HAProxy configuration, under TPC-C. Clients see no error but that of a
# connection which was closed between two transactions, and no commit has an unknown outcome.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs haproxy curl
# With this limit, a node never gives up on a transaction, which its client would also see as 57P01.
start() { node_flags="--http 127.0.0.1:$((base_port + 50 + $1)) --drain-wait 3 --drain-limit 3600" node_start "$1"; }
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
for n in 1 2 3; do
  tpcc run --terminals 6 --no-wait --duration "$(within 20)" --json "$cluster_dir/run$n.json" \
    --acked-log "$cluster_dir/acked" >>"$cluster_dir/tpcc.log" 2>&1 &
  node_pid[clients]=$!
  expect_soon 1 "SELECT count(*) >= 6 FROM pg_stat_activity WHERE pid <> pg_backend_pid()" t
  kill "${node_pid[$n]}"
  wait "${node_pid[$n]}" || fail "node $n exits with $?"
  start $n
  "$quorate" node wait --rpc "127.0.0.1:$(rpc_port $n)" >/dev/null 2>&1 || fail "node $n does not catch up"
  wait_sql $n
  wait "${node_pid[clients]}" || fail "the run"
done
python3 - "$cluster_dir"/run*.json <<'PY' || fail "clients have seen errors"
import collections, json, sys
runs = [json.load(open(path)) for path in sys.argv[1:]]
errors = sum((collections.Counter(run["errors"]) for run in runs), collections.Counter())
print(sum(run["transactions"] for run in runs), "transactions; errors:", dict(errors))
# 57P01 is the node's last message on a connection that it closes. Each client meets at most one stopping node in a run.
assert set(errors) == {"57P01"} and errors["57P01"] <= 18
assert not any(kind["unknown"] for run in runs for kind in run["kinds"].values())
PY
tpcc check --acked-log "$cluster_dir/acked" >>"$cluster_dir/tpcc.log" 2>&1 || fail "the consistency check"
echo "haproxy: passed"
