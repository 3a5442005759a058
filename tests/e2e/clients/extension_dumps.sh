#!/bin/bash
# A database with extensions keeps its meaning when pg_dump moves it from or to PostgreSQL.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/refusals.bash"
needs pg_dump
cluster_start
ours=$(sql_port 1)
export PGHOST=127.0.0.1 PGUSER=postgres PGCLIENTENCODING=UTF8
run() { psql -XqAt -v ON_ERROR_STOP=1 -p "$@"; }

# Each is true only without regard to case.
conditions="c IN ('É', 'z'), NOT c NOT IN('É'), c LIKE 'É' || '%', NOT c NOT LIKE'É', c LIKE '!É' ESCAPE '!',
  c SIMILAR TO 'É|z', NOT c NOT SIMILAR TO 'É' ESCAPE '!', c BETWEEN 'É' AND 'É', NOT(c)NOT BETWEEN SYMMETRIC 'É' AND 'A',
  c=ANY('{É}'), c LIKE ALL ('{É}'), NOT c NOT LIKE ANY ('{É}'), c IN (SELECT d), NOT c NOT IN (SELECT d), c <= ALL (SELECT d),
  (c, d) IN (SELECT d, c), (c, d) = (d, c), strpos(c, d)=1"
of_rows="(c, 1) = (d, 1), (1, c, 2) < (1, d, 3), (c, id) IN (SELECT d, 1), (id, c) = (SELECT 1, d),
  NOT (c, id) <> ALL (SELECT d, 1), (c, id) IN (SELECT d, NULL::int) IS NULL, (c, id) IN ((d, 1), (d, 2))"
run "$ours" <<SQL || fail "the schema"
CREATE DATABASE leaving;
\c leaving
CREATE EXTENSION citext;
CREATE EXTENSION pg_stat_statements;
CREATE TABLE k (id int PRIMARY KEY, c citext UNIQUE, d citext REFERENCES k (c));
INSERT INTO k VALUES (1, 'é', 'É');
CREATE VIEW statements AS SELECT query FROM pg_stat_statements;
CREATE VIEW normal AS SELECT ARRAY[$conditions, $of_rows] AS truths, nullif(c, 'x') FROM k;
CREATE FUNCTION as_written() RETURNS bool[] BEGIN ATOMIC
  MERGE INTO k USING (SELECT) s ON false WHEN MATCHED THEN DELETE;
  SELECT ARRAY[$conditions] FROM k;
END;
SQL
untrue="SELECT array_positions(truths || as_written(), false) FROM normal"
expect "$(run "$ours" leaving -c "$untrue")" "{}" "before the dump"
run "$ours" -c "CREATE DATABASE again"
pg_dump -p "$ours" leaving | run "$ours" again >/dev/null || fail "from Quorate to Quorate"
expect "$(run "$ours" again -c "$untrue")" "{}" "restored in Quorate"

(
  source "$fixture/postgres.bash"
  pg_dump -p "$ours" --create leaving | run "$pg_port" >/dev/null || fail "to PostgreSQL"
  expect "$(run "$pg_port" leaving -c "$untrue")" "{}" "restored in PostgreSQL"

  # PostgreSQL reads what Quorate has encrypted, also a message of several parts.
  for port in "$ours" "$pg_port"; do run "$port" leaving -c "CREATE EXTENSION pgcrypto" -c "CREATE TABLE sealed (size int, m bytea)"; done
  run "$ours" leaving -c "COPY (SELECT size, pgp_sym_encrypt(repeat('é', size), 'key', options) FROM unnest('{0,99,5000,600000}'::int[]) size,
      unnest(ARRAY['', 'cipher-algo=3des, disable-mdc=1, compress-algo=1', 'sess-key=1, cipher-algo=aes256, compress-algo=2, s2k-mode=0']) options) TO STDOUT" |
    run "$pg_port" leaving -c "COPY sealed FROM STDIN"
  expect "$(run "$pg_port" leaving -c "SELECT count(*) FROM sealed WHERE pgp_sym_decrypt(m, 'key') = repeat('é', size)")" 12 "decrypted by PostgreSQL"

  for port in "$ours" "$pg_port"; do run "$port" -c "CREATE ROLE app" -c "CREATE DATABASE arriving"; done
  run "$ours" -c "SELECT format('CREATE EXTENSION IF NOT EXISTS %I CASCADE;', name) FROM pg_available_extensions WHERE installed_version IS NULL" |
    run "$pg_port" arriving -f - -c "GRANT ALL ON ALL FUNCTIONS IN SCHEMA public TO app" \
      -c "GRANT ALL ON ALL TABLES IN SCHEMA public TO app" || fail "the grants"
  out=$(pg_dump -p "$pg_port" arriving | grep -v '^SET client_min_messages' | run "$ours" arriving 2>&1) || fail "from PostgreSQL: $(tail -3 <<<"$out")"
  [[ $out == *'NOTICE:  no privileges were granted for "pg_stat_statements_reset"'* ]] || fail "no notice"
) || exit

sql 1 "CREATE EXTENSION citext" >/dev/null
refused 1 "REVOKE ALL ON FUNCTION citextin FROM PUBLIC" 0A000 "built-in function"
refused 1 "CREATE EXTENSION pg_trgm SCHEMA pg_catalog" 0A000 pg_catalog
refused 1 "CREATE FUNCTION f(text) RETURNS text LANGUAGE c AS 'elsewhere', 'unaccent_dict'" 0A000 "LANGUAGE c"
refused 1 "CREATE FUNCTION f(int) RETURNS text LANGUAGE c AS 'unaccent', 'unaccent_dict'" 0A000 "with these types"
echo "extension dumps: passed"
