#!/bin/bash
# Sessions on three threads beside the store's: `quorate check`, and meanwhile all that concerns more than one reactor.
# Then the same with sessions that move after each transaction. Run it under ThreadSanitizer too.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
http=127.0.0.1:$((base_port + 50))
check() {
  local workload
  for workload in "$@"; do
    "$quorate" check --url "127.0.0.1:$(sql_port 1)" --workload "sql-$workload" --duration "$slower" --seed $$ || return 1
  done
}
round() { # how sessions spread, workloads
  node_flags="--cores 3 --spread $1 --http $http" cluster_start
  check "${@:2}" >"$cluster_dir/check.log" 2>&1 &
  local checking=$!
  python3 cores.py sessions "$(sql_port 1)" "$http" || { kill "$checking"; fail "cores.py with --spread $1"; }
  wait "$checking" || fail "check with --spread $1"
  cluster_verify_last
  python3 cores.py shutdown "$(sql_port 1)" "${node_pid[1]}" || fail "shutdown with --spread $1"
  wait "${node_pid[1]}"
  expect $? 0 "the node's exit code"
  unset 'node_pid[1]'
}
round always append bank queue skew
round shuffle append keys advisory
echo "cores: passed"
