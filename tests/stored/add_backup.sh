#!/bin/bash
# add_backup.sh NAME: this build writes backup-NAME.tar.xz and backup-NAME.txt into this folder (README.md).
set -u -o pipefail
name=backup-${1:?usage: add_backup.sh NAME}
NODES=1 source "$(dirname "$0")/../e2e/fixture/cluster.bash"
[ ! -e "$name.tar.xz" ] || { echo "$name.tar.xz exists already"; exit 1; }
run() { psql -XqAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port 1)" -U postgres -d original "$@" || fail "$*" >&2; }
back_up() { run -c "BACKUP INTO 'file://stored' WITH (passphrase = 'stored'${1:+, $1})"; }
# The tables have not changed since this time.
note() { echo "$1|$(run -f digest.sql | xargs)" >>"$cluster_dir/moments" || fail "the digest"; }
change() {
  run -1 -c "INSERT INTO notes (body) VALUES ('new')" -c "UPDATE notes SET body = body || '+' WHERE id % 500 = 0" \
    -c "DELETE FROM notes WHERE id = (SELECT min(id) FROM notes)"
}
# log_changes COUNT
log_changes() {
  local job i last
  job=$(back_up "continuous, period = '100ms'" | cut -d'|' -f1) || exit 1
  for i in $(seq "$1"); do
    change
    [ "$i" != 20 ] || run -c "ALTER TABLE notes ADD length int GENERATED ALWAYS AS (length(body)) STORED"
    [ $((i % 60)) != 3 ] || note "$(run -c 'SELECT now()')"
    sleep 0.3
  done
  last=$(run -c 'SELECT now()')
  run -c "UPDATE notes SET body = body WHERE id = 1000" # for one more log
  expect_soon 1 "SELECT recovery_point >= '$last' FROM quorate.jobs WHERE job_id = $job" t
  run -c "CANCEL JOB $job"
  expect_soon 1 "SELECT count(*) FROM quorate.jobs WHERE ended_at IS NULL" 0
}

mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups"
cluster_start
expect "$(sql 1 "CREATE DATABASE original")" ""
run -f ../e2e/clients/dump.sql -c "CREATE TABLE notes (id serial PRIMARY KEY, body text) WITH (interleave = notes)" \
  -c "INSERT INTO notes (body) SELECT repeat('note ', i % 50) FROM generate_series(1, 1500) i" >/dev/null
note "$(back_up | cut -d'|' -f3)"
change
note "$(back_up | cut -d'|' -f3)"
log_changes 65 # enough for a merge
change
log_changes 3
run -c "SHOW BACKUPS"
manifests=("$cluster_dir"/backups/stored/*/manifest/*)
rm -f "${manifests[@]:2}" # the newest come first
tar -cJf "$name.tar.xz" --owner=0 --group=0 -C "$cluster_dir/backups" stored || fail "pack the backup"
cp "$cluster_dir/moments" "$name.txt"
echo "wrote $name.tar.xz and $name.txt"
