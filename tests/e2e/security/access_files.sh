#!/bin/bash
# Which rules and password files a node may join or restart with, and that rules can change node by node.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
d=$cluster_dir
export QUORATE_CERTS=$d/certs PGPASSWORD=first
{ "$quorate" cert ca --certs "$d/certs" && "$quorate" cert node --certs "$d/certs" 127.0.0.1; } >/dev/null || fail certificates
for n in 1 2 3 4; do echo 'hostssl all all all scram-sha-256' >"$d/hba$n"; done
for password in first other; do echo $password >"$d/$password"; done
start() { node_flags="--hba $d/hba$1 ${2:+--password-file $d/$2}" node_start "$1"; } # NODE [PASSWORD]
restart() { node_kill "$1"; start "$1" first; wait_sql "$1"; }
exits() { # NODE TEXT
  for _ in $(seq "$(within 200)"); do kill -0 "${node_pid[$1]}" 2>/dev/null || break; sleep 0.1; done
  kill -0 "${node_pid[$1]}" 2>/dev/null && fail "node $1 runs, instead of: $2"
  tail -5 "$d/n$1.log" | grep -q -- "$2" || fail "node $1 does not say: $2"
}
logged() {
  for _ in $(seq "$(within 300)"); do grep -q -- "$2" "$d/n$1.log" && return; sleep 0.1; done
  fail "no \"$2\" in the log of node $1"
}
reject() { sed -i "1i hostssl all $2 all reject" "$d/hba$1"; }
for n in 1 2 3; do start $n first; done
cluster_init
wait_replicated

passwords_at_a_restart() {
  node_kill 3
  start 3 other
  exits 3 "a password that the cluster does not accept"
  start 3 first
  wait_sql 3
}

# One node after the other gets new rules. Nodes on both sides may restart meanwhile, but the last may not stay behind.
rules_at_a_restart() {
  reject 1 leaver
  restart 1
  logged 1 "the rules of --hba differ from those of another node"
  restart 1
  restart 2
  reject 2 leaver
  expect "$(sql 1 "SELECT pg_reload_conf()")" t "a reload"
  logged 1 "the rules of --hba differ from those of node"
  node_kill 3
  start 3 first
  exits 3 "the rules of --hba are out of date"
  for n in 3 4; do reject $n leaver; done
  restart 3
}

passwords_at_a_join() {
  start 4
  exits 4 "the cluster runs with --password-file"
  # The member that is asked has restarted without the file.
  node_kill 2
  : >"$d/n2.log"
  start 2
  logged 2 "serv.* clients"
  node_join=127.0.0.1:$(rpc_port 2) start 4 other
  exits 4 "a password that the cluster does not accept"
  node_join=127.0.0.1:$(rpc_port 2) start 4 first
  wait_sql 4
}

for part in ${*:-passwords_at_a_restart rules_at_a_restart passwords_at_a_join}; do $part; done
echo "access files: passed"
