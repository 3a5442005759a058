#!/bin/bash
# Definitions keep their meaning when what they name is renamed, also in a dump. renames.sql is loaded into Quorate and
# PostgreSQL, and Quorate's dump is restored into both. All four databases must give the same rows.
set -u -o pipefail
source "$(dirname "$0")/../fixture/postgres.bash"
NODES=1
source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
cluster_start
export PGHOST=127.0.0.1 PGUSER=postgres PGTZ=UTC PATH=$pg_bin:$PATH
ours=$(sql_port 1)
failed=0

load() { # port, database
  createdb -p "$1" "$2" || fail "createdb"
  psql -Xq -p "$1" -d "$2" 2>&1 >/dev/null | grep . && failed=1
}
answers() { # port, database
  psql -XqAe -v VERBOSITY=sqlstate -p "$1" -d "$2" 2>&1 <<'SQL'
SELECT format('INSERT INTO %I DEFAULT VALUES', relname) FROM pg_class WHERE relname ~ '^a_' AND relkind = 'r' ORDER BY 1 \gexec
SELECT format('TABLE %I', relname) FROM pg_class WHERE relname ~ '^[av]_' AND relkind IN ('r', 'v', 'm') ORDER BY 1 \gexec
SELECT format('SELECT %I(1)', proname) FROM pg_proc WHERE proname ~ '^body_' ORDER BY 1 \gexec
SELECT substring(indexdef FROM '''.*''') FROM pg_indexes WHERE tablename ~ '^a_' ORDER BY 1;
SELECT pg_get_constraintdef(oid) LIKE '%''s2''::regclass%' FROM pg_constraint WHERE conrelid = 'a_sequence'::regclass;
SELECT format('DROP %s needed_by_%s', kind, holder)
  FROM unnest('{FUNCTION,TYPE,SCHEMA}'::text[]) kind, unnest('{view,default,body}'::text[]) holder ORDER BY 1 \gexec
SQL
}

for port in "$pg_port" "$ours"; do load "$port" original <renames.sql; done
pg_dump -p "$ours" -f "$cluster_dir/dump" original || fail "pg_dump"
for port in "$pg_port" "$ours"; do load "$port" restored <"$cluster_dir/dump"; done
answers "$pg_port" original >"$cluster_dir/expected"
expect "$(grep ERROR "$cluster_dir/expected" | uniq -c | xargs)" "9 ERROR: 2BP01" "PostgreSQL's errors"
for place in "$ours original" "$ours restored" "$pg_port restored"; do
  answers $place | diff -U2 --label expected --label "$place" "$cluster_dir/expected" - || failed=1
done
exit $failed
