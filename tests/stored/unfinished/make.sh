#!/bin/bash
# [NODES=1] make.sh NAME BINARY [FLAG...]: kills the nodes of an earlier release in the middle of two schema changes, and
# keeps their data directories in NAME.tar.xz. tests/e2e/schema/unfinished_changes.sh opens them.
#   make.sh 0.2 BINARY_OF_RELEASE_0.2
#   NODES=1 make.sh 0.3 BINARY_OF_RELEASE_0.3 --newest 3
set -u
name=${1:?usage: make.sh NAME BINARY [FLAG...]}
old=$(realpath "$2")
source "$(dirname "$0")/../../e2e/fixture/cluster.bash"
source ../../e2e/schema/damaged/addresses.bash
quorate=$old
node_flags=${*:3}
verify_at_end=
cluster_start
wait_replicated
# tests/e2e/security/older_rights.sh calls this function, whose body these releases store unbound.
sql 1 "CREATE ROLE clerk; CREATE SCHEMA north; CREATE SCHEMA south AUTHORIZATION clerk; CREATE SCHEMA inside;
  GRANT USAGE ON SCHEMA north TO clerk; SET search_path = north;
  CREATE TABLE inside.approver AS SELECT 'Nora'::varchar AS name; CREATE VIEW approver AS SELECT name || '!' AS name FROM inside.approver;
  CREATE TABLE log (name text); CREATE DOMAIN word AS text; CREATE FUNCTION tag(text) RETURNS text RETURN \$1 || '?';
  CREATE FUNCTION approve() RETURNS text SECURITY DEFINER BEGIN ATOMIC
    INSERT INTO log SELECT tag(lower(name::varchar)) FROM approver RETURNING name::word; END" || fail "functions"
sql 1 "CREATE TABLE held (id int PRIMARY KEY, n int); INSERT INTO held SELECT g, g FROM generate_series(1, 100) g;
  CREATE TABLE indexed (id int PRIMARY KEY, body text);
  INSERT INTO indexed SELECT g, 'row ' || g % 10 FROM generate_series(1, 17000) g" || fail "tables"

# The expression makes the build slow enough to be seen. The transaction then keeps it from being published.
sql "$nodes" "CREATE INDEX CONCURRENTLY half_built ON indexed (body, length(repeat(body, 1000)))" >/dev/null &
for _ in $(seq 500); do [[ $(sql 1 "SELECT phase FROM quorate.jobs") == building* ]] && break; done
sql 1 "BEGIN; CREATE TABLE never (id int); ALTER TABLE held ALTER n TYPE bigint USING -n; SELECT pg_sleep(600)" >/dev/null &
expect_soon "$nodes" "SET statement_timeout = 500; SELECT count(*) FROM held" "ERROR:  canceling statement due to statement timeout"
expect_soon 1 "SELECT rows_done > 0 FROM quorate.jobs" t
kill -9 "${node_pid[@]}"
wait
tar -cSf - --owner=0 --group=0 -C "$cluster_dir" $(seq -f n%g "$nodes") | xz -9e >"$name.tar.xz" || fail "pack the directories"
ls -l "$name.tar.xz"
