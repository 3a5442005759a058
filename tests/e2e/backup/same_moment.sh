#!/bin/bash
# One AS OF SYSTEM TIME gives the same rows in the cluster and in its backup. A read of the past pushes an open
# writer to just after that time, within the same microsecond, and the backup must not count that as before.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups"
cluster_start
works() { out=$(sql 1 "$1") || fail "$1: $out"; }
works "CREATE TABLE t (id int PRIMARY KEY)"
works "BACKUP INTO 'file://b' WITH (continuous, period = '1s')"
client="psql -XqAt -h 127.0.0.1 -p $(sql_port 1) -U postgres -d postgres"

for i in 1 2 3; do
  $client -v ON_ERROR_STOP=1 <<SQL || fail "the writer"
BEGIN;
INSERT INTO t VALUES ($i);
\! $client -c 'SELECT now()' >$cluster_dir/at
\! $client -c "SELECT count(*) FROM t AS OF SYSTEM TIME '\$(cat $cluster_dir/at)'" >$cluster_dir/live
COMMIT;
SQL
  at=$(<"$cluster_dir/at")
  expect "$(<"$cluster_dir/live")" $((i - 1)) "the cluster as of $at"
  works "ATTACH BACKUP 'file://b' AS OF SYSTEM TIME '$at' AS attached$i"
  expect "$(sql 1 "SELECT count(*) FROM attached$i.t")" $((i - 1)) "the attached backup as of $at"
  works "RESTORE TABLE t FROM 'file://b' AS OF SYSTEM TIME '$at' INTO SCHEMA restored$i"
  expect "$(sql 1 "SELECT count(*) FROM restored$i.t")" $((i - 1)) "the restored table as of $at"
done
echo "same_moment: passed"
