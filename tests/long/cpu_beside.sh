#!/bin/bash
# Processor time of a point select and of a TPC-C transaction: this build against another binary.
#   tests/long/cpu_beside.sh BINARY [ROUNDS [SECONDS]]      15 rounds of 4 seconds for each workload, without them
# Two single nodes run at once on one core and their clients on another, so that whatever slows one slows both.
# Each round starts both anew, on its own data. For TPC-C two stores can differ by some per cent: give it this build's
# binary to see that, and run it the other way round too, with QUORATE_BUILD_DIR.
[ -x "${1:-}" ] || { sed -n '2,6s/^# //p' "$0"; exit 2; }
other=$(realpath "$1") rounds=${2:-15} seconds=${3:-4}
NODES=1
source "$(dirname "$0")/../e2e/fixture/cluster.bash"
needs pgbench taskset
read -r server_core client_core _ < <(python3 -c 'import os; print(*os.sched_getaffinity(0))')
[ -n "$client_core" ] || skip "one core only"
binary=([1]="$quorate" [2]="$other")

url() { echo "postgresql://postgres@127.0.0.1:$(sql_port "$1")/postgres"; }
start() {
  quorate=${binary[$1]} node_start "$1"
  wait_sql "$1"
  taskset -apc "$server_core" "${node_pid[$1]}" >/dev/null
}
nanoseconds() { cat /proc/"${node_pid[$1]}"/task/*/schedstat | awk '{ sum += $1 } END { printf "%.0f", sum }'; }

# Each workload prints how many transactions it has made.
point_select() {
  taskset -c "$client_core" pgbench -nS -M prepared -T "$2" "$(url "$1")" | sed -n 's/.*actually processed: //p'
}
tpcc() {
  taskset -c "$client_core" "$quorate" bench tpcc run -q --no-wait -t 1 -d "$2" --url "$(url "$1")" --json - |
    python3 -c 'import json, sys; print(json.load(sys.stdin)["transactions"])'
}

# Adds the microseconds of one transaction to the workload's file for this node.
measure() {
  local workload=$1 node=$2 before count
  "$workload" "$node" 1 >/dev/null
  before=$(nanoseconds "$node")
  count=$("$workload" "$node" "$seconds")
  [ "${count:-0}" -gt 0 ] || return 1
  awk "BEGIN { print ($(nanoseconds "$node") - $before) / $count / 1000 }" >>"$cluster_dir/$workload.$node"
}

for node in 1 2; do
  start "$node"
  pgbench -iq "$(url "$node")" 2>/dev/null || fail "pgbench can't load node $node"
  "$quorate" bench tpcc load -q --url "$(url "$node")" >/dev/null || fail "TPC-C can't load node $node"
done
for round in $(seq "$rounds"); do
  order=($((1 + round % 2)) $((2 - round % 2)))
  for node in "${order[@]}"; do
    kill "${node_pid[$node]}"
    wait "${node_pid[$node]}"
    start "$node"
  done
  for workload in point_select tpcc; do
    clients=()
    for node in "${order[@]}"; do
      measure "$workload" "$node" &
      clients+=($!)
    done
    for client in "${clients[@]}"; do wait "$client" || fail "$workload made no transaction in round $round"; done
  done
done

for workload in point_select tpcc; do
  paste "$cluster_dir/$workload".{1,2} | python3 -c '
import statistics, sys
ours, other = zip(*(map(float, line.split()) for line in sys.stdin))
low, middle, high = statistics.quantiles([100 * (a / b - 1) for a, b in zip(ours, other)], method="inclusive")
print(f"{sys.argv[1]}: {statistics.median(ours):.1f} us against {statistics.median(other):.1f};",
      f"by round {middle:+.1f} % (quartiles {low:+.1f} to {high:+.1f})")' "$workload"
done
