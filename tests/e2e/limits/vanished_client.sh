#!/bin/bash
# Clients that are cut off without a word, in a network of the script's own: keepalive gives back what an idle one has
# locked, the user timeout what one holds whose answer never arrives.
set -u
source "$(dirname "$0")/../fixture/script.bash"
if [ "${1:-}" != inside ]; then
  command -v ip nsenter >/dev/null && unshare -n true 2>/dev/null || skip "no network namespaces here"
  exec unshare -n "./$(basename "$0")" inside
fi
NODES=1 source "$fixture/cluster.bash"
ip link set lo up
unshare -n sleep 600 &
far=$!
node_pid[far]=$far
until [ "$(readlink "/proc/$far/ns/net")" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.05; done
ip link add here type veth peer name there netns "$far" || skip "no virtual links here"
ip address add 10.77.0.1/24 dev here && ip link set here up
nsenter -t "$far" -n ip address add 10.77.0.2/24 dev there
nsenter -t "$far" -n ip link set there up
sql_host=10.77.0.1 node_flags=--insecure node_start 1
verify_host=10.77.0.1
near() { psql -X -q -A -t -v ON_ERROR_STOP=1 -h 10.77.0.1 -p "$(sql_port 1)" -U postgres -d postgres -c "$1" 2>&1; }
for _ in $(seq "$(within 300)"); do [ "$(near 'SELECT 1')" = 1 ] && break; sleep 0.1; done
expect "$(near 'CREATE TABLE t (a int); INSERT INTO t VALUES (1)')" "" "making a table"

# vanish SETTINGS STATEMENT: a client in the other network locks the row, sends STATEMENT, and is cut off.
vanish() {
  nsenter -t "$far" -n ip route del blackhole 10.77.0.1 2>/dev/null
  local input=$cluster_dir/input hold
  rm -f "$input" "$cluster_dir/far" && mkfifo "$input"
  PGOPTIONS=$1 nsenter -t "$far" -n psql -X -q -h 10.77.0.1 -p "$(sql_port 1)" -U postgres -d postgres <"$input" >"$cluster_dir/far" 2>&1 &
  node_pid[$!]=$!
  exec {hold}>"$input"
  printf 'BEGIN; UPDATE t SET a = a + 1;\n\\echo locked\n%s\n' "$2" >&"$hold"
  for _ in $(seq "$(within 100)"); do grep -qs locked "$cluster_dir/far" && break; sleep 0.1; done
  # The client acknowledges the answer with a delay. Until then the connection is not idle.
  while ss -Hti dst 10.77.0.2 | grep -q unacked; do sleep 0.02; done
  nsenter -t "$far" -n ip route add blackhole 10.77.0.1
}
vanish "-c tcp_keepalives_idle=1 -c tcp_keepalives_interval=1 -c tcp_keepalives_count=2" ""
expect "$(near "SET lock_timeout = '30s'; UPDATE t SET a = 10 RETURNING a")" 10 "after an idle client"
vanish "-c tcp_user_timeout=2000" "SELECT pg_sleep(3);"
expect "$(near "SET lock_timeout = '30s'; UPDATE t SET a = 20 RETURNING a")" 20 "after a client that waited for an answer"
expect "$(near "SELECT count(*) FROM pg_stat_activity")" 1 "connections"
echo "vanished_client: passed"
