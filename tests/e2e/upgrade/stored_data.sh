#!/bin/bash
# What released versions stored opens whole: rows of each type, indexes, constraints, sequences and
# databases answer as they did, after a crash and after an orderly stop, and again after a restart.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
# A digest of each table's rows.
contents() {
  psql -XqAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port "$1")" -U postgres -d postgres <<'SQL'
SELECT format('SELECT count(*), md5(string_agg(r, '','' ORDER BY r)) FROM (SELECT (t.*)::text AS r FROM %I.%I t) s',
              schemaname, tablename)
FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema') ORDER BY 1 \gexec
SQL
}
n=0
for release in "$root"/tests/stored/*/; do
  tar -xJf "$release/store.tar.xz" -C "$cluster_dir" || fail "unpack $release"
  for how in crashed stopped; do
    n=$((n + 1))
    mv "$cluster_dir/$how" "$cluster_dir/n$n"
    node_start $n
    wait_sql $n
    (cd "$release" && psql -Xq -h 127.0.0.1 -p "$(sql_port $n)" -U postgres -d postgres -f look.sql 2>&1) |
      diff "$release/expected.txt" - || fail "$release$how answers otherwise"
    before=$(contents $n) && [ -n "$before" ] || fail "the tables of $release$how"
    node_kill $n
    node_start $n
    wait_sql $n
    expect "$(contents $n)" "$before" "$release$how after a restart"
    cluster_verify_last $n
    node_kill $n
  done
done
[ $n -gt 0 ] || fail "no stored data"

# Without the file `version`, a catalog with formats of version 3 goes there at once, and no further: the way back to
# release 0.2 stays open.
tar -xJf "$root"/tests/stored/13bb8ef/store.tar.xz -C "$cluster_dir" stopped && mv "$cluster_dir/stopped" "$cluster_dir/n0" &&
  rm "$cluster_dir/n0/version" || fail "unpack release 0.2"
node_start 0
wait_sql 0
version() { sql 0 "SELECT promised_version, active_version FROM quorate.versions"; }
for _ in $(seq "$(within 100)"); do [[ $(version) == *"|2" ]] && sleep 0.1 || break; done
sleep 1.5 # a further step of the node
expect "$(version)" "3|3" "the version that it finalizes by itself"
echo "stored data: $n directories passed"
