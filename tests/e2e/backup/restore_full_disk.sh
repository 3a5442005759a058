#!/bin/bash
# A restore that fills the disk fails with 53100 and shows nothing. Its space returns, and a smaller one succeeds.
# Nodes 1 and 2 are a cluster each.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/refusals.bash"
mkdir "$cluster_dir/n1" "$cluster_dir/backups"
mount -t tmpfs -o size=400m quorate "$cluster_dir/n1" 2>/dev/null || skip "no tmpfs can be mounted here"
remove() { kill -9 "${node_pid[1]}" 2>/dev/null; umount -l "$cluster_dir/n1"; cluster_remove; }
trap remove EXIT
node_flags="--backup-dir $cluster_dir/backups"
works() { out=$(sql "$1" "$2") || fail "$2: $out"; }
node_flags="$node_flags $short_history" node_start 1
node_start 2
for n in 1 2; do wait_sql $n; done
works 2 "CREATE TABLE big (id bigserial PRIMARY KEY, v text)"
for _ in $(seq 8); do works 2 "INSERT INTO big (v) SELECT repeat(md5(g::text), 30) FROM generate_series(1, 50000) g"; done
works 2 "CREATE TABLE small AS SELECT * FROM big LIMIT 20000"
works 2 "BACKUP INTO 'file://b'"
node_kill 2

refused 1 "RESTORE CLUSTER FROM 'file://b'" 53100 "no space left on its device"
expect "$(sql 1 "SELECT state, to_regclass('big'), to_regclass('small') FROM quorate.jobs")" "failed||" "after the failure"
# Pieces that have committed keep their space until the history has passed.
for _ in $(seq "$(within 40)"); do
  out=$(sql 1 "RESTORE TABLE small FROM 'file://b'") && break
  [[ $out == *"no space left on its device"* ]] || fail "RESTORE TABLE: $out"
  sleep 3
done
expect "$(sql 1 "SELECT count(*) FROM small")" 20000 "a smaller restore"
cluster_verify_last 1
echo "restore onto a full disk: passed"
