#!/bin/bash
# pg_dump and pg_restore both ways: dump.sql is loaded into Quorate and into PostgreSQL, and each one's dump is restored
# into the other. Every dump must equal PostgreSQL's own.
set -u -o pipefail
cd "$(dirname "$0")" && source ./postgres.bash
NODES=1
source ./cluster.bash
trap 'pg_remove; cluster_remove' EXIT
cluster_start
export PGHOST=127.0.0.1 PGUSER=postgres PGTZ=UTC PATH=$pg_bin:$PATH
ours=$(sql_port 1)

load() { psql -X -q -v ON_ERROR_STOP=1 -p "$1" -d "$2" >/dev/null; }
plain() { pg_dump -p "$1" -d "$2" "${@:3}" | grep -vE '^(-- Dumped|\\(un)?restrict)'; }
# Quorate prints a view's query as it was written, so views are compared by their rows.
contents() { plain "$@" | sed -E '/^CREATE (MATERIALIZED )?VIEW/,/;$/{/^CREATE/!d}' && psql -X -p "$1" -d "$2" -c 'TABLE a_stock' -c 'TABLE a_rare' -c 'TABLE a_sold'; }
# same PORT DATABASE [OPTION...]
same() {
  contents "$pg_port" original "${@:3}" >"$cluster_dir/expected" || fail "pg_dump of PostgreSQL"
  contents "$@" | diff -u "$cluster_dir/expected" - || fail "the dump of $*"
}

for port in "$pg_port" "$ours"; do
  for database in original script archive; do createdb -p "$port" "$database" || fail "createdb"; done
  load "$port" original <dump.sql || fail "dump.sql at port $port"
done
same "$ours" original
same "$ours" original --create --clean --if-exists --column-inserts
same "$ours" original --schema-only --table 'cellar.b*'
globals() { pg_dumpall -p "$1" --globals-only | grep -vE '^\\(un)?restrict'; }
diff -u <(globals "$pg_port") <(globals "$ours") || fail "pg_dumpall --globals-only"
pg_dumpall -p "$ours" >/dev/null || fail "pg_dumpall"

# move FROM TO
move() {
  plain "$1" original | load "$2" script || fail "psql from port $1"
  same "$2" script
  pg_dump -p "$1" -Fc -f "$cluster_dir/archive" original || fail "pg_dump -Fc at port $1"
  for options in --single-transaction "--clean --jobs 2"; do
    pg_restore -p "$2" -d archive --exit-on-error $options "$cluster_dir/archive" || fail "pg_restore $options from port $1"
    same "$2" archive
  done
}
move "$ours" "$pg_port"
move "$pg_port" "$ours"
next="SELECT nextval(pg_get_serial_sequence('cellar.bottle', 'id'))"
expect "$(psql -XAt -p "$ours" -d archive -c "$next")" 3 "a restored serial column"
echo "dump: passed"
