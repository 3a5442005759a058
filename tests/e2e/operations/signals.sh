#!/bin/bash
# What an operator is told and can do when things go wrong: /health and /live, ending a drain, `init` and
# --restore-from on a wiped node, the bug report without a quorum, and the audit log of these commands.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs curl
rpc() { echo "127.0.0.1:$(rpc_port "$1")"; }
start() { node_flags="--audit --http 127.0.0.1:$((base_port + 50 + $1)) ${*:2}" node_start "$1"; }
get() { curl -s --noproxy '*' -w '%{http_code}' "http://127.0.0.1:$((base_port + 50 + $1))$2"; }
has() { [[ $1 =~ $2 ]] || fail "no \"$2\" in \"$1\""; }
soon() { # PATTERN COMMAND...
  local end=$((SECONDS + $(within 30)))
  until [[ $("${@:2}" 2>&1) =~ $1 ]]; do
    [ $SECONDS -lt $end ] || has "$("${@:2}" 2>&1)" "$1"
    sleep 0.2
  done
}
refused() { # PATTERN COMMAND...
  local out
  out=$("${@:2}" 2>&1) && fail "${*:2}: not refused"
  has "$out" "$1"
}

for n in 1 2 3; do start $n; done
soon 'ok.200' get 1 /live
has "$(get 1 /health)" 503
has "$(get 1 /metrics)" 'quorate_healthy 0'
cluster_init
wait_replicated
PGOPTIONS="-c log_statement=all" sql 1 "CREATE TABLE t AS SELECT 'confidential'" || fail "a table"
metrics=$(get 1 /metrics)
for name in disk_free_bytes disk_size_bytes memory_bytes memory_limit_bytes healthy 'build_info\{release="[^"]+"\}'; do
  has "$metrics" "quorate_$name [1-9]"
done

# Both commands end a drain, and a draining node stays healthy.
id=$(sql 1 "SELECT pg_backend_pid() / 1000000")
draining="SELECT count(*) FROM quorate.nodes WHERE is_draining"
for undo in "undrain --rpc $(rpc 1)" "recommission $id --rpc $(rpc 2)"; do
  "$quorate" node drain --rpc "$(rpc 1)" >/dev/null || fail drain
  expect_soon 2 "$draining" 1
  has "$(get 1 /health)" 200
  "$quorate" node $undo >/dev/null || fail "$undo"
  expect_soon 2 "$draining" 0
done
"$quorate" node status --rpc "$(rpc 1)" >/dev/null
has "$(grep -o 'audit: operator .*outcome=done' "$cluster_dir/n1.log" | cut -d'"' -f2 | paste -sd,)" '^init,node drain,node undrain,node drain$'
has "$(cat "$cluster_dir/n2.log")" "audit: operator from=127.0.0.1:[0-9]+ command=\"node recommission $id\" outcome=done"

# A node that is to restore a backup does not become a member of a cluster that has data.
node_flags="--backup-dir $cluster_dir --restore-from file://b" node_start 4
wait "${node_pid[4]}" && fail "--restore-from has succeeded"
has "$(cat "$cluster_dir/n4.log")" "user objects.*has not joined"
expect "$(sql 1 "SELECT count(*) FROM quorate.nodes")" 3

report() { # NAME FLAG...
  "$quorate" debug zip "$cluster_dir/$1.zip" "${@:2}" >/dev/null && python3 -m zipfile -e "$cluster_dir/$1"{.zip,} || fail "the report $1"
}
report whole --sql "127.0.0.1:$(sql_port 2)"
expect "$(ls "$cluster_dir"/whole/nodes/*/log.txt | wc -l)" 3 "logs in the report"
grep -q confidential "$cluster_dir/n1.log" || fail "the statement is not logged"
! grep -r confidential "$cluster_dir/whole" || fail "a statement is in the report"

# Without a quorum a load balancer must stop using the node, and a supervisor must leave it alone.
node_kill 2
node_kill 3
soon 'no quorum.*503' get 1 /health
has "$(get 1 /live)" 200
refusal=$(sql 1 "SELECT 1")
[[ $refusal == *"not available"* && $refusal != *COMMIT* ]] || fail "a new client is told: $refusal"
report alone --rpc "$(rpc 1)"
own=$cluster_dir/alone/nodes/127.0.0.1_$(rpc_port 1)
has "$(cat "$own/log.txt")" "ranges have no quorum"
has "$(cat "$own/metrics.txt")" "quorate_nodes_live 1"
has "$(cat "$own/flags.txt")" "--rpc=$(rpc 1)"
has "$(cat "$cluster_dir/alone/errors.txt")" "$(rpc 2) are missing"

# A wiped node makes no second cluster, whether its peers are starting or down.
rm -r "$cluster_dir/n3"
start 3
refused "already belongs to a cluster" "$quorate" init --rpc "$(rpc 3)"
node_kill 1
refused "may hold this cluster's data.*--force" "$quorate" init --rpc "$(rpc 3)"
start 1
start 2
soon 'ok.200' get 1 /health
expect_soon 3 "TABLE t" confidential
echo "signals: passed"
