# For upgrade.sh: sysbench and TPC-C as further load, in short runs until the file `stop` exists.
command -v sysbench >/dev/null || fail "no sysbench on this machine"

tpcc() {
  local n urls=()
  for n in 1 2 3; do urls+=(--url "postgresql://postgres@127.0.0.1:$(sql_port $n)/postgres"); done
  "$new" bench tpcc "$@" "${urls[@]}" --quiet
}
oltp() { # NODE ARGUMENT...
  sysbench oltp_read_write --db-driver=pgsql --pgsql-host=127.0.0.1 --pgsql-port="$(sql_port "$1")" \
    --pgsql-user=postgres --pgsql-db=postgres --table-size=10000 --rand-type=uniform "${@:2}" 2>&1
}
started_at() { sql "$1" "SELECT started_at FROM quorate.nodes WHERE address = '127.0.0.1:$(rpc_port "$1")'"; }

# Three terminals that work half of the time. With think times few transactions would meet a restart.
tpcc_until_stopped() {
  until [ -e "$cluster_dir/stop" ]; do
    tpcc run --no-wait --terminals 3 --duration 1 --acked-log "$cluster_dir/acked" \
      --json "$cluster_dir/tpcc.json" >/dev/null || return 1
    /usr/bin/python3 -c '
import json, sys
errors = json.load(sys.stdin)["errors"]
print("errors:", errors)
sys.exit(not set(errors) <= {"57P01", "08001", "08006", "40001", "40P01"})' <"$cluster_dir/tpcc.json" || return 1
    sleep 1
  done
}

# sysbench repeats a transaction after a conflict, and ends at the first other error.
oltp_until_stopped() { # NODE
  local out lost='administrator command|closed the connection|Connection refused|Connection reset|no connection to'
  local code started
  until [ -e "$cluster_dir/stop" ]; do
    started=$(started_at "$1") || { sleep 0.2; continue; }
    out=$(oltp "$1" --rate=10 --time=3 run)
    code=$?
    if [ $code = 0 ]; then
      grep transactions: <<<"$out"
    elif [[ $code = 139 && $out != *FATAL* && $(started_at "$1") != "$started" ]]; then
      echo "FATAL: the node stopped" # sysbench 1.0.20 may crash when it loses its connection
    else
      grep -m1 FATAL <<<"$out" | grep -E "$lost" || { echo "$out"; echo "exit code $code"; return 1; }
    fi
  done
}

benchmarks_start() {
  local n
  { tpcc load && oltp 1 prepare; } >"$cluster_dir/prepare.log" 2>&1 || fail "loading the benchmarks"
  tpcc_until_stopped >"$cluster_dir/tpcc.log" 2>&1 &
  node_pid[tpcc]=$!
  for n in 1 2 3; do
    oltp_until_stopped $n >"$cluster_dir/sysbench$n.log" &
    node_pid[sysbench$n]=$!
  done
}

benchmarks_check() {
  local job
  for job in tpcc sysbench{1,2,3}; do wait "${node_pid[$job]}" || fail "$job"; done
  awk '/transactions:/ { n += $2 } /FATAL/ { lost++ }
       END { print "sysbench: " n " transactions in whole runs, " lost " lost or refused connections"; exit !n }' \
    "$cluster_dir"/sysbench?.log || fail "sysbench did nothing"
  expect "$(sql 1 "SELECT count(*) FROM sbtest1")" 10000 "rows of sysbench"
  expect "$(sql 1 "SELECT max(d_next_o_id) > 3001 FROM district")" t "new orders"
  tpcc check --acked-log "$cluster_dir/acked" || fail "bench tpcc check"
}
