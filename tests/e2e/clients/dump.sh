#!/bin/bash
# pg_dump and pg_restore both ways: dump.sql is loaded into Quorate and into PostgreSQL, and each one's dump is restored
# into the other. Every dump must equal PostgreSQL's own.
set -u -o pipefail
source "$(dirname "$0")/../fixture/postgres.bash"
NODES=1
source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
cluster_start
export PGHOST=127.0.0.1 PGUSER=postgres PGTZ=UTC PATH=$pg_bin:$PATH
ours=$(sql_port 1)

load() { psql -X -q -v ON_ERROR_STOP=1 -p "$1" -d "$2" >/dev/null; }
plain() { pg_dump -p "$1" -d "$2" "${@:3}" | grep -vE '^(-- Dumped|\\(un)?restrict)'; }
contents() {
  plain "$@" &&
    psql -X -p "$1" -d "$2" -c 'TABLE a_stock' -c 'TABLE a_rare' -c 'TABLE a_sold' -c 'SELECT largest_crate()'
}
# same PORT DATABASE [OPTION...]
same() {
  contents "$pg_port" original "${@:3}" >"$cluster_dir/expected" || fail "pg_dump of PostgreSQL"
  contents "$@" | diff -u "$cluster_dir/expected" - || fail "the dump of $*"
}

for port in "$pg_port" "$ours"; do
  for database in original script archive; do createdb -p "$port" -T template0 --lc-ctype C.UTF-8 "$database" || fail "createdb"; done
  load "$port" original <dump.sql || fail "dump.sql at port $port"
done
same "$ours" original
same "$ours" original --create --clean --if-exists --column-inserts
same "$ours" original --schema-only --table 'cellar.b*'
# order PORT: which entry of an archive waits for which, in a parallel restore.
order() {
  pg_dump -p "$1" -Fc -f "$cluster_dir/order$1" original && pg_restore --list --verbose "$cluster_dir/order$1" | awk '
    /^[0-9]+;/ { id = $1 + 0; $1 = $2 = $3 = ""; name[id] = $0 }
    /^;\tdepends on:/ { for (i = 4; i <= NF; ++i) waits[id, $i] }
    END { for (pair in waits) { split(pair, ids, SUBSEP); if (ids[2] in name) print name[ids[1]] ":" name[ids[2]] } }' | sort
}
order "$pg_port" | grep 'PUBLICATION TABLE' >/dev/null || fail "no order in PostgreSQL's archive"
diff -u <(order "$pg_port") <(order "$ours") || fail "the order of a parallel restore"
pg_dump -p "$ours" -Fd --jobs 2 -f "$cluster_dir/parallel" original || fail "pg_dump --jobs"
globals() { pg_dumpall -p "$1" --globals-only | grep -vE '^\\(un)?restrict'; }
diff -u <(globals "$pg_port") <(globals "$ours") || fail "pg_dumpall --globals-only"

# PostgreSQL itself fails at --clean where a partition has an inherited key.
drop_partitioned() { load "$1" archive <<<"SET client_min_messages = warning; DROP TABLE IF EXISTS vat, harvest"; }

# move FROM TO
move() {
  plain "$1" original | load "$2" script || fail "psql from port $1"
  same "$2" script
  pg_dump -p "$1" -Fc -f "$cluster_dir/archive" original || fail "pg_dump -Fc at port $1"
  for options in --single-transaction "--clean --if-exists --jobs 2"; do
    drop_partitioned "$2"
    pg_restore -p "$2" -d archive --exit-on-error $options "$cluster_dir/archive" || fail "pg_restore $options from port $1"
    same "$2" archive
  done
}
move "$ours" "$pg_port"
move "$pg_port" "$ours"
next="SELECT nextval(pg_get_serial_sequence('cellar.bottle', 'id'))"
expect "$(psql -XAt -p "$ours" -d archive -c "$next")" 3 "a restored serial column"

# Exported snapshots.
drop_partitioned "$pg_port"
pg_restore -p "$pg_port" -d archive --exit-on-error --clean --if-exists "$cluster_dir/parallel" || fail "pg_restore of pg_dump --jobs"
same "$pg_port" archive
seen=$(PGPORT=$ours psql -XqAt -d script 2>&1 <<'SQL'
CREATE TABLE counted AS SELECT 1 AS n;
CREATE TABLE written (n int);
BEGIN READ ONLY;
SELECT pg_export_snapshot() AS id \gset
\setenv ID :id
\! psql -XqAt -d script -c 'UPDATE counted SET n = 2' -c "BEGIN; SET TRANSACTION SNAPSHOT '$ID'; TABLE counted"
TABLE counted;
COMMIT;
TABLE counted;
SQL
)
expect "$(xargs <<<"$seen")" "1 1 2" "an imported snapshot"
for level in "READ COMMITTED:2 3" "REPEATABLE READ:3 3"; do
  seen=$(PGPORT=$ours psql -XqAt -d script -v level="${level%:*}" 2>&1 <<'SQL'
BEGIN ISOLATION LEVEL :level;
INSERT INTO written VALUES (1);
SELECT pg_export_snapshot() AS id \gset
\setenv ID :id
\! psql -XqAt -d script -c 'UPDATE counted SET n = n + 1' -c "BEGIN; SET TRANSACTION SNAPSHOT '$ID'; TABLE counted"
TABLE counted;
COMMIT;
SQL
)
  expect "$(xargs <<<"$seen")" "${level#*:}" "the snapshot of a writing transaction at ${level%:*}"
done

# move_all FROM TO: pg_dumpall makes a role and a database again. Other roles exist on both sides.
move_all() {
  load "$1" postgres <<<"CREATE ROLE owner$1 LOGIN PASSWORD 'secret'; ALTER ROLE owner$1 SET work_mem = '5MB';
    CREATE DATABASE all$1 OWNER owner$1" && plain "$pg_port" original | load "$1" "all$1" || fail "a database at port $1"
  pg_dumpall -p "$1" --exclude-database={original,script,archive,"all$2"} | sed "/^CREATE ROLE/{/owner$1/!d}" |
    load "$2" postgres || fail "pg_dumpall from port $1"
  same "$2" "all$1"
  diff -u <(globals "$1") <(globals "$2") || fail "roles from port $1"
}
move_all "$ours" "$pg_port"
move_all "$pg_port" "$ours"
echo "dump: passed"
