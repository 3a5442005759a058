#!/bin/bash
# No node serves the empty cluster while --restore-from is at work or has failed, even if it lacks that flag. And a restore
# does not bring back the password of --password-file after it was removed.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
d=$cluster_dir
export QUORATE_CERTS=$d/certs PGPASSWORD=first
{ "$quorate" cert ca --certs "$d/certs" && "$quorate" cert node --certs "$d/certs" 127.0.0.1; } >/dev/null || fail certificates
printf 'hostssl template1 all all scram-sha-256\nhostssl all all all trust\n' >"$d/hba"
echo $PGPASSWORD >"$d/password"
mkdir "$d/backups"
plain="--hba $d/hba --password-file $d/password --backup-dir $d/backups" restoring="$plain --restore-from file://b"
logged() {
  for _ in $(seq "$(within 3000)"); do grep -q -- "$2" "$d/n$1.log" && return; sleep 0.01; done
  fail "no \"$2\" in the log of node $1"
}
lose_all() {
  for n in "${!node_pid[@]}"; do node_kill "$n"; done
  rm -rf "$d"/n[123] "$d"/n[123].log
}
# The first answer of the node must have the restored rows.
serves_only_restored() {
  local out end=$((SECONDS + $(within 60)))
  until out=$(sql "$1" "SELECT count(*) FROM t"); do
    [[ $out != *"does not exist"* && $SECONDS -lt $end ]] || fail "$2: $out"
    sleep 0.02
  done
  expect "$out" 5000 "$2"
}
by_password() { psql -XAtw -h 127.0.0.1 -p "$(sql_port 1)" -U postgres template1 -c "SELECT 1" 2>&1; }

nodes=1 node_flags=$plain cluster_start
expect "$(by_password)" 1 "the first password"
out=$(sql 1 "CREATE TABLE t AS SELECT g, md5(g::text) FROM generate_series(1, 5000) g; ALTER ROLE postgres PASSWORD NULL" &&
  sql 1 "BACKUP INTO 'file://b'") || fail "$out"
lose_all

rows=$(find "$d/backups" -type f -printf '%s %p\n' | sort -n | tail -1 | cut -d' ' -f2)
mv "$rows" "$d/sound"

# The job fails without the largest object, before or after the restart.
nodes=1 node_flags=$restoring node_start 1
logged 1 "clients are refused until"
node_kill 1
: >"$d/n1.log"
nodes=1 node_flags=$plain node_start 1
logged 1 "clients are refused until.*which has failed\|serves clients"
[[ $(sql 1 "SELECT 1") == *"being restored"* ]] || fail "a restart without the flag serves the empty cluster"
node_kill 1
: >"$d/n1.log"
cp "$d/sound" "$rows"
nodes=1 node_flags=$restoring node_start 1
logged 1 "clients are refused until"
node_kill 1
nodes=1 node_flags=$plain node_start 1
serves_only_restored 1 "a restart without the flag"
[[ $(by_password) == *"password authentication failed"* ]] || fail "the removed password works again"
lose_all

node_flags=$plain node_start 1
for n in 2 3; do node_flags=$restoring node_start $n; done
for n in 2 3; do logged $n "$(rpc_port 1) says: the cluster is not initialized"; done
"$quorate" init --rpc "127.0.0.1:$(rpc_port 1)" >/dev/null || fail init
serves_only_restored 1 "the first node lacks the flag"
lose_all

# The cluster serves already when a node with the flag joins. Its restore fails, because the largest object is damaged.
truncate -s -1 "$rows"
node_flags=$plain node_start 1
logged 1 "not in a cluster yet"
"$quorate" init --force --rpc "127.0.0.1:$(rpc_port 1)" >/dev/null || fail init
wait_sql 1
sql 1 "SELECT pg_sleep($(within 60))" >"$d/early" &
early=$!
expect_soon 1 "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'SELECT pg_sleep%'" 1
node_flags=$restoring node_start 2
logged 1 "clients are refused until.*which has failed"
wait $early && fail "a session of the empty cluster goes on"
[[ $(sql 1 "SELECT 1") == *"being restored"* ]] || fail "the node serves after a failed restore"
wait "${node_pid[2]}"
cp "$d/sound" "$rows"
node_flags=$restoring node_start 2
serves_only_restored 1 "the second attempt"
expect "$(sql 1 "ALTER ROLE postgres PASSWORD '$PGPASSWORD'")" "" "a password for the last check"
echo "restore at start: passed"
