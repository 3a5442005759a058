#!/bin/bash
# AS OF SYSTEM TIME, which PostgreSQL has not: rows and columns as they were, through any node, for a while.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
sql 1 "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 10), (2, 20)" || fail "create"
moment=$(sql 1 "SELECT clock_timestamp()")
sleep 0.2
sql 1 "UPDATE t SET v = v + 1; ALTER TABLE t ADD COLUMN w int DEFAULT 7" || fail "update"
before=$'1|10\n2|20'
expect "$(sql 1 "SELECT * FROM t ORDER BY id")" $'1|11|7\n2|21|7' "now"
expect "$(sql 1 "SELECT * FROM t AS OF SYSTEM TIME '$moment' ORDER BY id")" "$before" "then"
expect "$(sql 1 "SELECT v FROM t AS OF SYSTEM TIME '$moment' WHERE id = 2; SELECT 1")" $'20\n1' "the string is one transaction"
expect "$(sql 1 "BEGIN AS OF SYSTEM TIME '$moment'; SELECT * FROM t ORDER BY id; SHOW transaction_read_only; COMMIT; SELECT count(w) FROM t")" \
  "$before"$'\non\n2' "a block"
expect "$(sql 1 "START TRANSACTION ISOLATION LEVEL READ COMMITTED AS OF SYSTEM TIME '$moment'; SELECT v FROM t WHERE id = 1; COMMIT")" 10 "with modes"
expect "$(sql 1 "BEGIN; SET TRANSACTION AS OF SYSTEM TIME '$moment'; SELECT v FROM t WHERE id = 1; COMMIT")" 10 "SET TRANSACTION"
refused() { # SQLSTATE STATEMENTS
  out=$(psql -X -q -A -t -v VERBOSITY=sqlstate -h 127.0.0.1 -p "$(sql_port 1)" -U postgres -d postgres -c "$2" 2>&1)
  expect "${out##*$'\n'}" "ERROR:  $1" "$2"
}
refused 25006 "BEGIN AS OF SYSTEM TIME '$moment'; DELETE FROM t"
refused 25006 "BEGIN AS OF SYSTEM TIME '$moment'; DROP TABLE t"
refused 25001 "BEGIN AS OF SYSTEM TIME '$moment'; SET TRANSACTION READ WRITE"
refused 25001 "BEGIN; SELECT 1; SET TRANSACTION AS OF SYSTEM TIME '$moment'"
refused 42703 "SELECT w FROM t AS OF SYSTEM TIME '$moment'"
refused 22023 "SELECT * FROM t AS OF SYSTEM TIME '1999-01-01'"
refused 22023 "SELECT * FROM t AS OF SYSTEM TIME '2999-01-01'"
# 2^52 microseconds later: the clock's bits are the same.
wrapped=$(sql 1 "SELECT timestamptz '$moment' + interval '4503599627.370496 seconds'")
refused 22023 "SELECT * FROM t AS OF SYSTEM TIME '$wrapped'"
refused 22023 "SELECT * FROM t AS OF SYSTEM TIME 'infinity'"
refused 22023 "SELECT * FROM t AS OF SYSTEM TIME '-100000000 years'"
refused 22007 "SELECT * FROM t AS OF SYSTEM TIME 'yesterday-ish'"
refused 22007 "SELECT * FROM t AS OF SYSTEM TIME '-1 moment'"
refused 42601 "SELECT * FROM (SELECT * FROM t AS OF SYSTEM TIME '$moment') x"
refused 0A000 "INSERT INTO t SELECT id + 5, v FROM t AS OF SYSTEM TIME '$moment'"
refused 0A000 "BEGIN; SELECT * FROM t AS OF SYSTEM TIME '$moment'"
refused 0A000 "PREPARE p AS INSERT INTO t SELECT * FROM t AS OF SYSTEM TIME '$moment'"
sql 1 "DROP TABLE t" || fail "drop"
expect "$(sql 1 "SELECT * FROM t AS OF SYSTEM TIME '$moment' ORDER BY id")" "$before" "a table that is gone"
expect "$(sql 1 "COPY (SELECT * FROM t AS OF SYSTEM TIME '$moment' ORDER BY id) TO STDOUT (DELIMITER '|')")" "$before" "COPY"
refused 42601 "COPY (SELECT * FROM (SELECT * FROM t AS OF SYSTEM TIME '$moment') x) TO STDOUT"
refused 25006 "COPY (DELETE FROM t AS OF SYSTEM TIME '$moment' RETURNING id) TO STDOUT"
refused 25006 "COPY t FROM STDIN AS OF SYSTEM TIME '$moment'"

# The past gives no role more than it has now.
sql 1 "CREATE ROLE clerk; CREATE ROLE other; CREATE SCHEMA locked; GRANT CREATE ON SCHEMA public TO clerk;
  CREATE TABLE pay AS SELECT n AS id, n * 100 AS amount FROM generate_series(1, 2) n;
  CREATE FUNCTION shown(int) RETURNS bool RETURN true;
  CREATE VIEW kept AS SELECT id FROM pay WHERE id = 1;
  CREATE VIEW narrowed AS TABLE pay; CREATE VIEW above AS TABLE narrowed; CREATE VIEW dropped AS TABLE pay;
  CREATE VIEW given AS TABLE pay; CREATE VIEW invoked AS TABLE pay; CREATE VIEW barred AS TABLE pay;
  CREATE VIEW filtered AS SELECT * FROM pay WHERE shown(id);
  CREATE TABLE wide AS TABLE pay; CREATE TABLE moved AS TABLE pay; CREATE TABLE gone AS TABLE pay;
  CREATE TABLE revoked AS TABLE pay; CREATE TABLE swapped AS TABLE pay;
  $(for f in kept:pay dropped:pay changed:pay invoked:pay given:pay revoked:pay over_view:narrowed over_table:swapped; do
    echo "CREATE FUNCTION ${f%:*}() RETURNS bigint LANGUAGE sql SECURITY DEFINER AS 'SELECT sum(amount) FROM ${f#*:}';"
  done)
  CREATE DOMAIN probe AS int CHECK (VALUE = dropped());
  GRANT SELECT ON kept, narrowed, above, dropped, given, invoked, barred, filtered, wide, moved, gone, revoked TO clerk;
  SET ROLE clerk; CREATE TABLE own AS SELECT 1 AS a, 2 AS b; CREATE TABLE own_wide AS TABLE own;
  CREATE VIEW own_view AS TABLE own; CREATE FUNCTION own() RETURNS int RETURN 3" || fail "objects"
sql 1 "ANALYZE revoked, wide" && sql 1 "CREATE DATABASE reused" || fail "a database"
moment=$(sql 1 "SELECT clock_timestamp()")
sleep 0.2
sql 1 "CREATE OR REPLACE VIEW narrowed AS SELECT * FROM pay WHERE false; DROP VIEW dropped; ALTER VIEW given OWNER TO other;
  ALTER VIEW invoked SET (security_invoker); ALTER VIEW barred SET (security_barrier);
  CREATE OR REPLACE FUNCTION shown(int) RETURNS bool RETURN false;
  ALTER TABLE wide DROP amount; ALTER TABLE moved SET SCHEMA locked; DROP TABLE gone; REVOKE ALL ON revoked FROM clerk;
  ALTER TABLE swapped RENAME TO swapped_out; DROP DOMAIN probe; DROP FUNCTION dropped;
  CREATE OR REPLACE FUNCTION changed() RETURNS bigint LANGUAGE sql SECURITY DEFINER AS 'SELECT 0::bigint';
  ALTER FUNCTION invoked SECURITY INVOKER; ALTER FUNCTION given OWNER TO other; REVOKE ALL ON FUNCTION revoked FROM PUBLIC;
  COMMENT ON FUNCTION kept IS 'the same'; DROP VIEW own_view; DROP TABLE own; DROP FUNCTION own; ALTER TABLE own_wide DROP b" ||
  fail "changes"
sql 1 "ALTER DATABASE reused RENAME TO former" && sql 1 "CREATE DATABASE reused" || fail "another database"
as_clerk="BEGIN AS OF SYSTEM TIME '$moment'; SET LOCAL ROLE clerk"
for view in narrowed above dropped given invoked barred filtered wide moved gone revoked; do
  refused 42501 "$as_clerk; TABLE $view"
done
for call in {dropped,changed,invoked,given,revoked,over_view,over_table}"()" 300::probe; do
  refused 42501 "$as_clerk; SELECT $call"
done
expect "$(sql 1 "$as_clerk; TABLE kept; SELECT kept(); SELECT sum(id) FROM wide" | xargs)" "1 300 3" "what has not changed"
expect "$(sql 1 "$as_clerk; SELECT tablename, attname FROM pg_stats WHERE tablename IN ('revoked', 'wide')")" "wide|id" "statistics"
expect "$(sql 1 "$as_clerk; TABLE own; TABLE own_wide; TABLE own_view; SELECT own()" | xargs)" "1|2 1|2 1|2 3" "an owner"
expect "$(sql 1 "BEGIN AS OF SYSTEM TIME '$moment'; SELECT count(*), dropped(), over_view() FROM narrowed")" "2|300|300" "a superuser"
expect "$(psql -XqAt -v VERBOSITY=sqlstate -h 127.0.0.1 -p "$(sql_port 1)" -U postgres -d reused -c "SET ROLE clerk" \
  -c "SELECT count(*) FROM pg_class AS OF SYSTEM TIME '$moment'" 2>&1)" "ERROR:  42501" "the past of another database"
snapshot=$(sql 1 "BEGIN READ ONLY; SELECT pg_export_snapshot(); COMMIT")
sql 1 "CREATE OR REPLACE VIEW kept AS SELECT id FROM pay WHERE false" || fail "narrow"
refused 42501 "BEGIN; SET TRANSACTION SNAPSHOT '$snapshot'; SET LOCAL ROLE clerk; TABLE kept"

# Nor more than it had then. Each of these secrets was erased or withdrawn before the role could read it.
sql 1 "CREATE ROLE team; CREATE ROLE hr; CREATE TABLE secret AS SELECT 1 AS id, 'x' AS word;
  $(for t in granted by_column of_team handed purged guarded papers; do echo "CREATE TABLE $t AS TABLE secret;"; done)
  CREATE TABLE allowed AS SELECT 'clerk'::name AS who; CREATE SCHEMA opened CREATE TABLE inside (id int);
  CREATE FUNCTION is_allowed() RETURNS bool SECURITY DEFINER RETURN EXISTS (TABLE allowed);
  CREATE VIEW by_subquery AS SELECT * FROM papers WHERE current_user IN (TABLE allowed);
  CREATE VIEW by_join AS SELECT word FROM papers JOIN allowed ON who = current_user; CREATE VIEW over_join AS TABLE by_join;
  CREATE VIEW by_call AS SELECT * FROM papers WHERE is_allowed();
  CREATE VIEW by_role AS SELECT * FROM papers WHERE pg_has_role('hr', 'MEMBER');
  CREATE VIEW by_own_rows AS SELECT * FROM papers WHERE EXISTS (SELECT FROM papers WHERE id = 1);
  CREATE VIEW own_join AS SELECT count(*) FROM guarded, allowed;
  CREATE FUNCTION by_query() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT word FROM papers, allowed';
  CREATE FUNCTION by_helper() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT word FROM papers WHERE is_allowed()';
  CREATE FUNCTION by_steps() RETURNS text LANGUAGE plpgsql SECURITY DEFINER AS
    'BEGIN PERFORM FROM allowed; RETURN (SELECT word FROM papers WHERE found); END';
  CREATE FUNCTION opened() RETURNS text LANGUAGE sql SECURITY DEFINER AS 'SELECT word FROM secret';
  REVOKE ALL ON FUNCTION opened FROM PUBLIC; ALTER TABLE purged ENABLE ROW LEVEL SECURITY;
  GRANT SELECT ON by_subquery, by_join, over_join, by_call, by_role, by_own_rows, own_join, purged, guarded, allowed, opened.inside TO clerk;
  GRANT SELECT (id) ON by_column TO clerk; GRANT SELECT ON of_team TO team; GRANT SELECT ON guarded TO PUBLIC;
  SELECT lo_from_bytea(n, 'x') FROM generate_series(1, 5) n; GRANT SELECT ON LARGE OBJECT 1, 2, 3 TO clerk;
  ALTER LARGE OBJECT 5 OWNER TO clerk" >/dev/null || fail "secrets"
moment=$(sql 1 "SELECT clock_timestamp()")
sleep 0.2
sql 1 "GRANT SELECT ON granted, by_column TO clerk; GRANT team, hr TO clerk; ALTER TABLE handed OWNER TO clerk;
  DELETE FROM purged; ALTER TABLE purged DISABLE ROW LEVEL SECURITY; DELETE FROM allowed;
  GRANT USAGE ON SCHEMA opened TO clerk; GRANT ALL ON FUNCTION opened TO clerk; REVOKE ALL ON LARGE OBJECT 2 FROM clerk;
  SELECT lo_unlink(3); GRANT SELECT ON LARGE OBJECT 4 TO clerk; ALTER LARGE OBJECT 5 OWNER TO other" >/dev/null || fail "grants"
as_clerk="BEGIN AS OF SYSTEM TIME '$moment'; SET LOCAL SESSION AUTHORIZATION clerk"
for relation in granted by_column of_team handed opened.inside by_subquery by_join over_join by_call by_role by_own_rows; do
  refused 42501 "$as_clerk; TABLE $relation"
done
for call in {by_query,by_helper,by_steps,opened}"()" "lo_get("{2,3,4,5}")" "lo_open(2, 262144)"; do
  refused 42501 "$as_clerk; SELECT $call"
done
refused 42501 "BEGIN AS OF SYSTEM TIME '$moment'; SET LOCAL ROLE team; TABLE of_team; ${as_clerk#*;}; SET LOCAL ROLE team; TABLE of_team"
sql 1 "CREATE ROLE newcomer" || fail "a new role"
refused 42501 "BEGIN AS OF SYSTEM TIME '$moment'; SET LOCAL ROLE newcomer; TABLE guarded"
expect "$(sql 1 "$as_clerk; SELECT count(*) FROM purged; SELECT id FROM by_column; TABLE own_join; SELECT length(lo_get(1))" | xargs)" \
  "0 1 1 1" "what it could read then"
expect "$(sql 1 "BEGIN AS OF SYSTEM TIME '$moment'; SELECT word, length(lo_get(3)) FROM purged")" "x|1" "a superuser, whatever was granted"
echo "past: passed"
