#!/bin/bash
# A database with every kind of object is attached to itself and to an empty one. Each table must have the original's
# rows, and pg_dump must work.
set -u -o pipefail
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs pg_dump
export PGHOST=127.0.0.1 PGUSER=postgres PGTZ=UTC PGPORT=$(sql_port 1)
mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups"

run() { psql -XqAt -v ON_ERROR_STOP=1 -d "$@"; }
dump() { pg_dump "$@" | grep -vE '^\\(un)?restrict'; }
# rows DATABASE PATTERN: of the tables in the schemas that match.
rows() {
  run "$1" <<SQL
SELECT format('SELECT %L, count(*), md5(string_agg((t.*)::text, '''' ORDER BY (t.*)::text)) FROM %s t', relname, oid::regclass)
FROM pg_class WHERE relkind IN ('r', 'p', 'm') AND relispopulated AND oid >= 16384 AND relnamespace::regnamespace::text ~ '$2'
ORDER BY relname \gexec
SQL
}

cluster_start
for name in original empty loaded; do run postgres -c "CREATE DATABASE $name" || fail "CREATE DATABASE"; done
run original <../clients/dump.sql >/dev/null || fail "dump.sql"
run original <<'SQL' || fail "what dump.sql lacks"
CREATE VIEW shape AS SELECT 'dry'::cellar.taste;
CREATE TABLE shaped AS SELECT shape, ARRAY[shape] AS shapes FROM shape;
CREATE TABLE large (k text PRIMARY KEY, n int, v text);
CREATE INDEX ON large (n);
INSERT INTO large SELECT repeat('k', 7000) || g, 1, repeat('v', 3000000) FROM generate_series(1, 4) g;
SQL
rows original . >"$cluster_dir/rows" && grep -q '^large|4|' "$cluster_dir/rows" || fail "the original's rows"
dump original >"$cluster_dir/dump" || fail "pg_dump"
run postgres -c "BACKUP INTO 'file://b' WITH (passphrase = 'two words')" >/dev/null || fail "BACKUP"

for name in original empty; do
  run $name -c "ATTACH BACKUP 'file://b' AS old WITH (database = 'original', passphrase = 'two words')" >/dev/null || fail "ATTACH"
  rows $name old | diff -u "$cluster_dir/rows" - || fail "the rows attached to $name"
done
expect "$(run empty -c 'SET enable_seqscan = off' -c 'SELECT sum(length(v)) FROM old.large WHERE n = 1')" 12000000 "large rows by an index"
dump empty | run loaded >/dev/null || fail "loading a dump of attached tables"
rows loaded old | diff -u "$cluster_dir/rows" - || fail "the rows of the dump"
cluster_verify
run original -c 'DETACH BACKUP old' || fail "DETACH"
dump original | cmp "$cluster_dir/dump" - || fail "the dump after DETACH"
echo "attach: passed"
