#!/bin/bash
# What text search does unlike PostgreSQL, or where that has no equal: names that users have taken, other nodes, refusals, restores.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/refusals.bash"
needs pg_dump
works() { out=$(sql 1 "$1") || fail "$1: $out"; }
mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups"
cluster_start
works "CREATE TABLE page (id int PRIMARY KEY, body text); INSERT INTO page VALUES (1, 'cafés')"
own="SET search_path = own;"
works "CREATE SCHEMA own; $own CREATE DOMAIN tsvector AS text; CREATE FUNCTION to_tsvector(text) RETURNS own.tsvector RETURN upper(\$1)"
expect "$(sql 1 "$own SELECT own.to_tsvector('b a')::tsvector" | tail -1)" "'A' 'B'" "a built-in type comes first"
expect "$(sql 1 "$own SELECT to_tsvector('cats')" | tail -1)" "'cat':1" "a built-in function comes first"

works "CREATE EXTENSION unaccent; CREATE TEXT SEARCH DICTIONARY stems (TEMPLATE = snowball, Language = english);
  CREATE TEXT SEARCH CONFIGURATION mine (COPY = simple)"
expect "$(sql 2 "SELECT to_tsvector('mine', body) FROM page")" "'cafés':1" "a new configuration on another node"
works "ALTER TEXT SEARCH CONFIGURATION mine ALTER MAPPING FOR word WITH unaccent, stems"
expect "$(sql 2 "SELECT to_tsvector('mine', body) FROM page")" "'cafe':1" "a changed one"
works "CREATE INDEX CONCURRENTLY ON page USING gin (to_tsvector('mine', body))"
refused 2 "ALTER TEXT SEARCH CONFIGURATION mine DROP MAPPING FOR word" 0A000 "an index"
refused 2 "ALTER TEXT SEARCH DICTIONARY stems (Language = french)" 0A000 "an index"
refused 2 "ALTER TEXT SEARCH CONFIGURATION english DROP MAPPING FOR word" 0A000 built-in
refused 2 "CREATE TEXT SEARCH DICTIONARY d (TEMPLATE = ispell)" 0A000 ispell
refused 2 "CREATE TEXT SEARCH DICTIONARY d (TEMPLATE = simple, StopWords = own)" 0A000 "stop-word file"
refused 2 "CREATE TEXT SEARCH TEMPLATE t (LEXIZE = dsimple_lexize)" 0A000 template
refused 2 "SELECT ts_rewrite((repeat('!', 5000) || 'a')::tsquery, 'a', 'b')" 54001 stack

works "BACKUP INTO 'file://b'"
works "RESTORE DATABASE postgres FROM 'file://b' INTO restored"
works "CREATE DATABASE dumped"
export PGHOST=127.0.0.1 PGUSER=postgres PGPORT=$(sql_port 3)
pg_dump postgres | psql -Xq -v ON_ERROR_STOP=1 dumped >/dev/null || fail "the dump"
works "DROP TEXT SEARCH DICTIONARY stems CASCADE; DROP TABLE page"
works "RESTORE TABLE page FROM 'file://b'"
for database in restored dumped postgres; do
  expect "$(psql -XAt $database -c "SELECT id FROM page WHERE to_tsvector('mine', body) @@ 'cafe'" \
    -c "SELECT WHERE 'page_to_tsvector_idx'::regclass IS NULL" \
    -c "SELECT * FROM quorate.verify()" 2>&1 | grep -v ^INFO)" 1 "$database"
done
echo "text search: passed"
