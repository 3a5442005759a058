#!/bin/bash
# A long history fills the disk. It is kept and writes are refused, until ALTER SYSTEM shortens it.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
mkdir -p "$cluster_dir/n1"
mount -t tmpfs -o size=600m quorate "$cluster_dir/n1" 2>/dev/null || skip "no tmpfs can be mounted here"
remove() { kill -9 "${node_pid[1]}" 2>/dev/null; umount -l "$cluster_dir/n1"; cluster_remove; }
trap remove EXIT
node_flags=$short_history
cluster_start
sql 1 "ALTER SYSTEM SET quorate.history = '1d'" || fail "ALTER SYSTEM"
sql 1 "CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t SELECT generate_series(1, 5000), 'first'" || fail "create"
moment=$(sql 1 "SELECT clock_timestamp()")
update="UPDATE t SET v = repeat(md5(random()::text), 30)"
fill() {
  for _ in $(seq 200); do out=$(sql 1 "$update") || break; done
  [[ $out == *"no space left on its device"*quorate.history* ]] || fail "200 updates of 5 MB on a disk of 600 MB: $out"
}
# Without the longer history, the old versions would be gone after this. Meanwhile the log gives some room back.
for _ in $(seq $((garbage_seconds / 5))); do
  fill
  sleep 5
done
fill
expect "$(sql 1 "SELECT count(*) FROM t AS OF SYSTEM TIME '$moment' WHERE v = 'first'")" 5000 "the past on a full disk"
expect "$(sql 1 "ALTER SYSTEM RESET quorate.history")" "" "ALTER SYSTEM on a full disk"
for _ in $(seq "$(within 90)"); do
  out=$(sql 1 "$update") && break
  sleep 1
done
expect "$out" "" "an update 90 s later"
cluster_verify_last
echo "full history: passed"
