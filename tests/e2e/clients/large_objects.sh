#!/bin/bash
# Large objects beyond what one SQL session can show: libpq's fast-path calls, a reader beside a writer on
# another node, read-only transactions, pg_dump, backups and publications.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups" cluster_start
export PGHOST=127.0.0.1 PGUSER=postgres PGPORT
PGPORT=$(sql_port 1)
cd "$cluster_dir" || exit 1
in_database() { psql -XAtq -v ON_ERROR_STOP=1 -d "$1" -c "$2" 2>&1; }
works() { out=$(sql 1 "$1") || fail "$1: $out"; }

seq 1 40000 >original
psql -Xq -v ON_ERROR_STOP=1 -c "\\lo_import original 'the numbers'" >/dev/null || fail "import"
id=$(sql 2 "SELECT oid FROM pg_largeobject_metadata")
psql -Xq -v ON_ERROR_STOP=1 -p "$(sql_port 3)" -c "\\lo_export $id exported" >/dev/null || fail "export"
cmp original exported || fail "the exported file differs"
psql -Xq -c '\lo_export 1 missing' 2>&1 | grep -q "large object 1 does not exist" || fail "a call's error"
for call in "lo_creat(-1)" "lo_unlink($id)" "lo_put($id, 0, 'a')" "lo_open($id, 131072)"; do
  sql 1 "BEGIN READ ONLY; SELECT $call" | grep -q "in a read-only transaction" || fail "$call in a read-only transaction"
done
sql 1 "SELECT lo_import('/etc/hostname')" | grep -q "not supported" || fail "lo_import() on the server"

# At READ COMMITTED, a reader that has opened an object goes on reading it after another transaction has removed it.
works "SELECT lo_from_bytea(7, 'before')"
expect "$(psql -XAtq -v ON_ERROR_STOP=1 2>&1 <<SQL
BEGIN ISOLATION LEVEL READ COMMITTED;
SELECT encode(loread(lo_open(7, 262144), 2), 'escape');
\\! psql -XAtq -p $(sql_port 2) -c "SELECT lo_unlink(7)"
SELECT encode(loread(0, 9), 'escape');
SQL
)" $'be\n1\nfore' "a reader beside lo_unlink()"

# Writers of one page wait for each other, and lose nothing.
works "SELECT lo_create(8)"
writers=()
for n in 1 2 3; do
  for i in 0 1 2 3 4; do echo "SELECT lo_put(8, $((3 * i + n - 1)), '$n');"; done |
    PGOPTIONS='-c default_transaction_isolation=read\ committed' psql -Xq -p "$(sql_port $n)" -o /dev/null &
  writers+=($!)
done
wait "${writers[@]}"
expect "$(sql 1 "SELECT encode(lo_get(8), 'escape')")" 123123123123123 "concurrent writers"

works "CREATE ROLE keeper; CREATE ROLE guest; ALTER LARGE OBJECT $id OWNER TO keeper; GRANT SELECT ON LARGE OBJECT $id TO guest"
works "CREATE PUBLICATION everything FOR ALL TABLES"
expect "$(sql 1 "SELECT count(*) FROM pg_publication_tables")" 0 "published tables"
summary="SELECT oid, lomowner::regrole, lomacl, obj_description(oid, 'pg_largeobject'), md5(lo_get(oid))
  FROM pg_largeobject_metadata ORDER BY 1"
saved=$(sql 1 "$summary")
grep -q "keeper.*guest=r/keeper.*the numbers" <<<"$saved" || fail "the summary: $saved"
works "CREATE DATABASE dumped"
pg_dump -Fc postgres | pg_restore --exit-on-error -d dumped || fail "pg_restore"
expect "$(in_database dumped "$summary")" "$saved" "after pg_restore"

# A restore finds the roles by their names.
works "BACKUP INTO 'file://b'"
works "DROP DATABASE dumped"
works "DROP OWNED BY keeper, guest; DROP ROLE keeper, guest; CREATE ROLE guest; CREATE ROLE keeper"
works "RESTORE DATABASE postgres FROM 'file://b' INTO restored"
expect "$(in_database restored "$summary")" "$saved" "after RESTORE"
expect "$(in_database restored "SELECT lo_create(0) > $id")" t "a new object after RESTORE"
