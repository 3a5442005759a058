#!/bin/bash
# What each script of sql/psql/ has made is restored as another database, before each run of DROPs and at its end.
# pg_dump must give the same, and so must quorate.verify(). Its tables are also restored by name.
#   restore_scripts.sh [NAME...]
set -u -o pipefail
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/compare.bash"
needs pg_dump
export PGHOST=127.0.0.1 PGUSER=postgres PGTZ=UTC PGPORT=$(sql_port 1) work=$(mktemp -d)
trap 'rm -rf "$work"; cluster_remove' EXIT
node_flags="--backup-dir $work"

run() { psql -XqAt -v ON_ERROR_STOP=1 -d "$1" -c 'SET client_min_messages = error' "${@:2}"; }
# A restored sequence goes on behind the blocks that nodes had taken.
dump() { pg_dump --lock-wait-timeout=1s "$1" | grep -vE '^\\(un)?restrict|^SELECT pg_catalog.setval'; }
# In the middle of a script there may be some, such as a foreign key that holds only in its time zone.
findings() { run "$1" -c 'SELECT * FROM quorate.verify()' 2>&1 | grep -v '^INFO' | sort; }
# These two print what is wrong. Their argument is a file with the original's dump.
check_database() {
  run template1 -c "BACKUP INTO 'file://b'" -c "RESTORE DATABASE postgres FROM 'file://b' INTO copy" >/dev/null || return
  diff -U1 <($order "$1") <(dump copy | $order)
  findings copy | diff "$work/findings" -
  run template1 -c 'DROP DATABASE copy'
}
check_tables() {
  local names
  names=$(run postgres -c "SELECT string_agg(format('postgres.%s.%I', relnamespace::regnamespace, relname), ', ')
                           FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p', 'v', 'm') AND relpersistence <> 't'")
  [ -n "$names" ] || return 0
  run template1 -c 'CREATE DATABASE picked TEMPLATE template0' # the script may be connected to template1
  # An index of owners_code.sql reaches this function only through a quoted body, so the restore is refused.
  run picked -c "RESTORE TABLE $names FROM 'file://b'" 2>&1 >/dev/null | sed '/function "attempt" is called by name/,+2d'
  dump picked | diff "$1" - | grep '^>' | cut -c3- | grep -vxFf "$1"
  # A function that only a quoted body names does not come along.
  findings picked | grep -v 'Error 42883: function public\.' | diff "$work/findings" -
  run template1 -c 'DROP DATABASE picked'
}
# In the middle of a script its locks may keep pg_dump out.
check() {
  # Temporary views change the order in which pg_dump writes their tables. Discarded ones go at any moment.
  local order=cat
  [ -z "$(run postgres -c "SELECT 1 FROM pg_class WHERE relpersistence = 't' AND relkind = 'v'")" ] || order=sort
  dump postgres >"$work/original" 2>"$work/refused" || return
  findings postgres >"$work/findings"
  echo "$1" >>"$work/checked"
  { check_database "$work/original"; check_tables "$work/original"; } 2>&1 | sed "s/^/$1: /" >>"$work/wrong"
  return 0
}
# For psql to run.
declare -f run dump findings check_database check_tables check >"$work/check"
echo 'set -o pipefail; check "$1"' >>"$work/check"

[ $# -gt 0 ] || set -- $(basename -s .sql ../sql/psql/*.sql)
: >"$work/wrong"
for name; do
  fresh_node
  rm -rf "$work/b"
  awk -v check="bash $work/check $name" '
    { drops = tolower($1) == "drop" && !/^ / }
    drops && !before { print "\\! " check ":" NR }
    { before = drops; print }' "../sql/psql/$name.sql" | psql -Xq postgres >/dev/null 2>&1
  check "$name" || sed "s/^/$name: /" "$work/refused" >>"$work/wrong"
done
[ ! -s "$work/wrong" ] || fail "$(cut -c1-200 "$work/wrong" | head -300)"
echo "restore_scripts: passed at $(wc -l <"$work/checked") places in $# scripts"
