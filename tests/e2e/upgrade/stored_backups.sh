#!/bin/bash
# Each backup of tests/stored checks clean and gives a new cluster. Each of its noted moments is restored and attached.
set -u -o pipefail
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
# run DATABASE ARG...
run() { psql -XqAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port 1)" -U postgres -d "$@" || fail "$*" >&2; }
digest() { run "$1" -f "$root/tests/stored/digest.sql" | xargs; }
notes="SELECT count(*), sum(hashtext(n::text)) FROM notes n"
echo stored >"$cluster_dir/passphrase"
node_flags="--backup-dir $cluster_dir/backups --restore-from file://stored --passphrase-file $cluster_dir/passphrase"
n=0
for moments in "$root"/tests/stored/backup-*.txt; do
  mkdir "$cluster_dir/backups"
  tar -xJf "${moments%.txt}.tar.xz" -C "$cluster_dir/backups" || fail "unpack the backup of $moments"
  cluster_start
  expect "$(digest original)" "$(tail -1 "$moments" | cut -d'|' -f2)" "the newest of $moments"
  run postgres -c "CHECK BACKUP 'file://stored' WITH (passphrase = 'stored')" >/dev/null
  while IFS='|' read -r moment wanted; do
    n=$((n + 1)) from="'file://stored' AS OF SYSTEM TIME '$moment'"
    run original -c "RESTORE DATABASE original FROM $from INTO copy$n WITH (passphrase = 'stored')" \
      -c "ATTACH BACKUP $from AS old WITH (passphrase = 'stored')" >/dev/null
    expect "$(digest copy$n)" "$wanted" "restored as of $moment"
    expect "$(run original -c "SET search_path = old" -c "$notes")" "$(run copy$n -c "$notes")" "attached as of $moment"
    expect "$(run copy$n -c "SELECT nextval('notes_id_seq') > max(id) FROM notes")" t "the sequence as of $moment"
    run original -c "DETACH BACKUP old"
  done <"$moments"
  cluster_verify_last
  node_kill 1
  rm -r "$cluster_dir/n1" "$cluster_dir/backups"
done

# stored_release COMMIT TABLE [SQL]: from 0.3 on, a release also left a backup of the data that stored_data.sh looks at.
# SQL creates again what no backup holds.
stored_release() {
  local release=$root/tests/stored/$1 rows="SELECT count(*), sum(hashtext(t::text)) FROM $2 t"
  rm -rf "$cluster_dir/n1" "$cluster_dir/backups"
  mkdir "$cluster_dir/backups"
  tar -xJf "$release/store.tar.xz" -C "$cluster_dir/backups" backup || fail "unpack the backup of $release"
  node_flags="--backup-dir $cluster_dir/backups --restore-from file://backup"
  cluster_start
  run postgres -c "CHECK BACKUP 'file://backup'" -c "ATTACH BACKUP 'file://backup' AS old" >/dev/null
  expect "$(run postgres -c "SET search_path = old" -c "$rows")" "$(run postgres -c "$rows")" "the attached backup of $release"
  run postgres -c "DETACH BACKUP old" -c "ALTER SYSTEM SET statement_timeout = '5min'" # a backup does not hold these values
  [ -z "${3:-}" ] || run postgres -c "$3" >/dev/null
  (cd "$release" && psql -Xq -h 127.0.0.1 -p "$(sql_port 1)" -U postgres -d postgres -f look.sql 2>&1) |
    diff "$release/expected.txt" - || fail "the restored backup of $release answers otherwise"
}
stored_release 231e283 counts
cluster_verify_last
node_kill 1
stored_release 52d2e9e small_rows "SELECT pg_create_logical_replication_slot('kept', 'pgoutput')"
echo "stored backups: $n moments passed"
