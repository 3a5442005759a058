#!/bin/bash
# CREATE DATABASE ... TEMPLATE copies every kind of object, refuses a template that is in use, and leaves nothing
# if its node dies.
set -u -o pipefail
source "$(dirname "$0")/../fixture/cluster.bash"
needs pg_dump
cluster_start
wait_replicated
export PGHOST=127.0.0.1 PGUSER=postgres PGTZ=UTC PGPORT=$(sql_port 1)
run() { psql -XqAt -v ON_ERROR_STOP=1 -d "$@"; }
dump() { pg_dump "$@" | grep -vE '^\\(un)?restrict|^SELECT pg_catalog.setval'; }

run postgres -c "CREATE DATABASE original"
run original -f ../clients/dump.sql -f renumbered.sql >/dev/null || fail "the template"
run postgres -c "CREATE DATABASE copy TEMPLATE original" || fail "the copy"
diff -u <(dump original) <(dump -p "$(sql_port 2)" copy) || fail "the dumps differ"

run original -c "CREATE TABLE labelled (r regclass); CREATE UNIQUE INDEX ON labelled ((r::oid::bigint + 1))"
out=$(run postgres -v VERBOSITY=sqlstate -c "CREATE DATABASE weaker TEMPLATE original" 2>&1)
expect "$out" "ERROR:  0A000" "a copy that would lack a unique index"

run postgres -c "CREATE DATABASE busy"
run busy -c "CREATE TABLE early (n int); INSERT INTO early VALUES (0)" \
  -c "CREATE TABLE wide AS SELECT i, repeat('x', 4000) FROM generate_series(1, 5000) i" \
  -c "CREATE TABLE late (n serial PRIMARY KEY)"
yes "UPDATE early SET n = n + 1 \\; INSERT INTO late DEFAULT VALUES;" |
  psql -Xq -p "$(sql_port 2)" busy &>/dev/null &
writer=$!
whole="INSERT INTO late DEFAULT VALUES; SELECT (SELECT count(*) FROM late) - n, (SELECT count(*) FROM wide) FROM early"
expect_soon 1 "SELECT count(*) FROM pg_stat_activity WHERE datname = 'busy'" 1
[[ $(run postgres -c "SET lock_timeout = '1s'" -c "CREATE DATABASE beside TEMPLATE busy" 2>&1) = *"is being accessed"* ]] ||
  fail "a copy beside a writer"
kill $writer
run postgres -c "CREATE DATABASE beside TEMPLATE busy"
expect "$(run beside -p "$(sql_port 3)" -c "$whole")" "1|5000" "a copy after a writer"

sql 3 "CREATE DATABASE cut TEMPLATE busy" >/dev/null &
sleep 0.15
node_kill 3
node_start 3
wait_sql 3
wait_sql 1
[ -n "$(insist 1 "SELECT 1 FROM pg_database WHERE datname = 'cut'")" ] || insist 1 "CREATE DATABASE cut TEMPLATE busy"
expect "$(run cut -c "$whole")" "1|5000" "a copy after a crash"
echo "templates: passed"
