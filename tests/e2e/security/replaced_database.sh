#!/bin/bash
# A session whose database was dropped goes on in a new one of that name only if it may connect to it.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
sql 1 "CREATE USER ann" >/dev/null
sql 1 "CREATE DATABASE shop" >/dev/null
admin="\\! psql -Xq -h 127.0.0.1 -p $(sql_port 1) -U postgres -d postgres"
replace="$admin -c 'DROP DATABASE shop' -c 'CREATE DATABASE shop'"
seen=$(psql -XqAt -v VERBOSITY=sqlstate -h 127.0.0.1 -p "$(sql_port 1)" -U ann -d shop 2>&1 <<SQL
SELECT 1;
$replace
SELECT 1;
$replace -c 'REVOKE CONNECT ON DATABASE shop FROM PUBLIC'
SELECT 1;
SELECT 1;
SELECT count(*) FROM pg_class;
SQL
)
[ "$(xargs <<<"$seen")" = "1 1 ERROR: 42501 ERROR: 42501 ERROR: 42501" ] || fail "the session saw: $seen"
echo "replaced_database: passed"
