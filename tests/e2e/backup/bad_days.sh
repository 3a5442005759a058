#!/bin/bash
# Each mistake and each damaged object gets its own error, a restore that fails shows nothing, and no secret is told.
# Nodes 1 to 3 are a cluster each.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/refusals.bash"
needs curl python3
backups=$cluster_dir/backups http=127.0.0.1:$((base_port + 50))
mkdir "$backups"
node_flags="--backup-dir $backups --audit --log-level debug"
node_flags="$node_flags --http $http --trace-file $cluster_dir/spans" node_start 1
node_start 2
wait_sql 1
wait_sql 2
export PGOPTIONS="-c client_min_messages=warning"
url="'file://prod'" plain="'file://plain'" secret="WITH (passphrase = 'open sesame')"
works() { out=$(sql "$1" "$2") || fail "$2: $out"; }
works 1 "CREATE ROLE clerk LOGIN; ALTER ROLE postgres SET log_min_duration_statement = 0;
  CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t SELECT i, md5(i::text) FROM generate_series(1, 5000) i"
works 1 "BACKUP INTO $url $secret /*traceparent='00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'*/"
before_delete=$(cut -d'|' -f3 <<<"$out")
works 1 "BACKUP INTO $plain"
works 1 "DELETE FROM t WHERE id > 4000"
works 1 "BACKUP INTO $plain"
works 1 "BACKUP INTO $url $secret"

# Mistakes.
for statement in "BACKUP INTO" "SHOW BACKUPS IN" "CHECK BACKUP" "RESTORE CLUSTER FROM"; do
  PGUSER=clerk refused 1 "$statement $url $secret" 42501 "must be superuser"
  refused 1 "$statement $url WITH (passphrase = 'shut sesame')" 28P01 "wrong passphrase"
  refused 1 "$statement $url" 28P01 "needs its passphrase"
  refused 1 "$statement 'file://../n1'" 22023 "invalid backup URL"
  refused 1 "$statement 's3://key:sesame@bucket/prod'" 22023 "invalid backup URL"
  refused 1 "$statement 's3://bucket/prod'" 55000 "needs --s3-endpoint"
done
refused 1 "RESTORE CLUSTER FROM $plain" 55000 "has user objects"
refused 2 "RESTORE CLUSTER FROM 'file://absent'" 58P01 "there is no backup"
refused 2 "RESTORE CLUSTER FROM $plain AS OF SYSTEM TIME '2001-01-01'" 22023 "backup"
for statement in "BACKUP INTO $url WITH (continuous)" "RESTORE TABLE t FROM $url" "RESTORE DATABASE d FROM $url" "ATTACH BACKUP $url AS old"; do
  refused 1 "$statement" 28P01 passphrase
done

# A slow backup, and all that tells of it.
sql 1 "BACKUP INTO $url WITH (rate = 1, passphrase = 'open sesame')" >"$cluster_dir/slow" &
slow=$!
expect_soon 1 "SELECT count(*) FROM quorate.jobs WHERE state = 'running'" 1
job=$(sql 1 "SELECT job_id FROM quorate.jobs WHERE state = 'running'")
refused 1 "BACKUP INTO $url $secret" 55006 "in progress"
PGUSER=clerk refused 1 "CANCEL JOB $job" 42501 ""
for view in pg_stat_activity pg_stat_statements quorate.jobs; do sql 1 "TABLE $view" >"$cluster_dir/$view"; done
curl -fsS --noproxy '*' "http://$http/metrics" >"$cluster_dir/metrics" || fail "/metrics"
grep -q '^quorate_backup_recovery_point_age_seconds [1-9]' "$cluster_dir/metrics" || fail "no recovery point in /metrics"
"$quorate" debug zip "$cluster_dir/report.zip" --sql "127.0.0.1:$(sql_port 1)" >/dev/null &&
  python3 -m zipfile -e "$cluster_dir/report.zip" "$cluster_dir/report" || fail "the bug report"
grep -q "^$job,BACKUP," "$cluster_dir/report/jobs.csv" || fail "no job in the bug report"
works 1 "CANCEL JOB $job"
! wait $slow || fail "a canceled backup has succeeded"
expect "$(sql 2 "SHOW BACKUPS IN $url $secret" | cut -d'|' -f3,9 | xargs)" "full|t incremental|t" "the list"

# Damage. The largest object has the rows of the full backup.
mapfile -t objects < <(ls -S "$backups"/plain/*/data/*/*)
manifests=("$backups"/plain/*/manifest/*)
overwrite() { printf 'damaged!' | dd of="$1" bs=1 seek=$(($(stat -c %s "$1") / 2)) conv=notrunc status=none; }
# damaged OBJECT COMMAND...
damaged() {
  cp "$1" "$cluster_dir/sound"
  "${@:2}" "$1"
  refused 2 "CHECK BACKUP $plain" XX001 "${1#"$backups/plain/"}"
  refused 2 "RESTORE CLUSTER FROM $plain" XX001 "${1#"$backups/plain/"}"
  expect "$(sql 2 "SELECT to_regclass('t'), to_regrole('clerk')")" "|" "after a failed restore"
  mv "$cluster_dir/sound" "$1"
}
damaged "${objects[0]}" overwrite
damaged "${objects[0]}" rm
damaged "${objects[0]}" truncate -s -1
damaged "${objects[0]}" cp "${objects[1]}"
damaged "${manifests[0]}" cp "${manifests[1]}"
damaged "$backups"/plain/*/key overwrite
works 2 "RESTORE CLUSTER FROM $plain"
expect "$(sql 2 "SELECT count(*) FROM t")" 4000 "the newest backup"

# A node that can't restore exits, and its next start tries again.
node_flags+=" --restore-from file://prod --passphrase-file $cluster_dir/passphrase --restore-to ${before_delete/ /T}"
echo "shut sesame" >"$cluster_dir/passphrase"
node_start 3
wait "${node_pid[3]}"
expect $? 1 "the exit code"
grep -q -e "--restore-from: wrong passphrase" "$cluster_dir/n3.log" || fail "no reason for the exit"
echo "open sesame" >"$cluster_dir/passphrase"
node_start 3
expect_soon 3 "SELECT count(*) FROM t" 5000

# Two clusters share the URL now.
works 2 "BACKUP INTO $plain"
refused 1 "CHECK BACKUP $plain" 22023 "several clusters"
works 1 "CHECK BACKUP 'file://plain/$(sql 2 "SHOW BACKUPS" | cut -d'|' -f2)'"

cluster_verify 2
cluster_verify 3
for told in n1.log spans pg_stat_activity pg_stat_statements quorate.jobs; do
  grep -q BACKUP "$cluster_dir/$told" || fail "$told does not tell of a backup: $(head -3 "$cluster_dir/$told")"
done
! grep -r --exclude=passphrase sesame "$cluster_dir" || fail "a secret is shown or stored"
echo "bad days: passed"
