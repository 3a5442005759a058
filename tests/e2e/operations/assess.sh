#!/bin/bash
# `quorate assess` gives one report for a server and for each form of its dump, and fails on a dump that is not whole.
set -u
pg_settings="-c shared_preload_libraries=pg_stat_statements" source "$(dirname "$0")/../fixture/postgres.bash"
fail() { echo "FAILED: $*"; exit 1; }
expected=$PWD/assess.out url=${PG_URL%/*}/my%20shop
psql -Xq -v ON_ERROR_STOP=1 "$PG_URL" -c 'CREATE ROLE "shop.owner"' -c 'CREATE DATABASE "my shop"' -c '\c "my shop"' -f assess.sql \
  -c 'ALTER ROLE postgres SET default_transaction_read_only = on' || exit 1
cd "$pg_dir" && mkdir scratch || exit 1
assess() { # status, source. $queries: the source of queries
  TMPDIR=$PWD/scratch "$build_dir/quorate" assess "$2" ${queries:+--queries "$queries"} >report 2>&1
  [ $? = "$1" ] || fail "$2: the status is not $1: $(cat report)"
  sed -i "/WARNING: ASan doesn't fully support makecontext/d" report
  [ -z "$(ls scratch)" ] || fail "$2: files are left"
}
says() { assess "$1" "$2"; grep -qF "$3" report || fail "$2: no \"$3\" in: $(cat report)"; }

for format in plain custom directory tar; do pg_dump -C -F $format -f $format "$url"; done
pg_dump -C --clean --inserts -Z 1 -f zipped "$url"
{ printf '\xEF\xBB\xBF'; sed 's/$/\r/' plain; } >windows
pg_dumpall -d "$url" -f all
for source in "$url" plain custom directory tar zipped windows all -; do
  assess 3 "$source" <plain
  [ "$source" = "$url" ] || grep -q "^unknown  the server's time zone" report || fail "$source: no word on settings"
  sed -E 's/ \(line [0-9]*\)$//; /^(unknown|untried|No dump)/,/^$/d' report | diff "$expected" - || fail "$source"
done

says 0 - "1 definitions: 0 refused" <<<"BEGIN; CREATE TABLE t (a int)"
says 0 - "0 refused" <<<"SELECT 1 AS a INTO t; CREATE INDEX ON t (a);"
says 0 - "0 refused" <<<"CREATE EXTENSION ltree; CREATE TABLE t (p ltree); CREATE INDEX ON t USING gist (p);"
says 0 - "ICU stands in for this locale" <<<"CREATE DATABASE d LOCALE = 'de_DE.UTF-8';"
says 3 - "(line 2)" <<<$'CREATE TABLE t (a int);\nCREATE TABLE u (a int,);'
says 0 - "0 refused" <<<"DO 'BEGIN ASSERT ARRAY(SELECT auth_method FROM pg_hba_file_rules) = ''{cert}''; END'"
# What cannot be read is never passed over.
table='CREATE TABLE t (a int);' rule='CREATE RULE r AS ON DELETE TO t DO INSTEAD NOTHING;'
for before in $'\xef\xbb\xbf' $'\xc2\xa0' $'-- a comment\r' $'COMMIT\n' $'INSERT INTO t VALUES (1)\n' $'GO\n'; do
  says 3 - "refused  " <<<"$table"$'\n'"$before$rule"
done
says 3 - "1 refused" <<<"$table 'text';"
for line in "\\set a 1 \\\\ $rule" "\\set a 1\\\\ $rule" "\\x\\\\$rule" "\\c postgres \\\\ $rule" '\echo a \i file' '\d\i file' '\gexec'; do
  says 1 - "line 2" <<<"$table"$'\n'"$line"
done
# What defines nothing is tried too, and the report tells what it has left out.
cat >script <<'SQL'
CREATE TABLE t (a int);
BEGIN; PREPARE TRANSACTION 'x';
INSERT INTO t VALUES (length(query_to_xml('a', true, true, '')::text));
COPY t FROM PROGRAM 'true';
ALTER SYSTEM SET array_nulls = off;
INSERT INTO missing VALUES (1);
TRUNCATE missing;
\copy missing from rows.csv
COPY (SELECT 'from stdin') TO STDOUT;
CREATE RULE r AS ON DELETE TO t DO INSTEAD NOTHING;
\set a 'b\\c'
INSERT INTO t VALUES (1); INSERT INTO t VALUES (2); VACUUM t; CREATE ROLE ann; ALTER ROLE ann LOGIN;
\copy t from stdin
1
\.
COPY t FROM
  stdin;
2
\.
FETCH nothing;
SQL
says 3 script "2 definitions: 8 refused"
[ "$(grep -o '(line [0-9]*)' report | tr -dc '0-9\n' | xargs)" = "2 3 4 5 6 7 8 10" ] || fail "the refused lines: $(cat report)"
[ "$(grep '^untried' report | sort | xargs)" = "untried 1 FETCH untried 2 COPY untried 2 INSERT" ] || fail "what is untried: $(cat report)"
says 3 - 'differs  table public."a\001B[2J\000Ab"' <<<$'CREATE UNLOGGED TABLE "a\e[2J\nb" (); CREATE RULE "\e" AS x;'
says 3 - 'public."é\202E\009B"' <<<$'CREATE UNLOGGED TABLE "é\xe2\x80\xae\xc2\x9b" (); CREATE RULE "\e" AS x;'
if grep -q $'\e' report; then fail "a control character is printed"; fi
cat >refused <<'SQL'
CREATE EXTENSION postgis; CREATE EXTENSION vector; CREATE TYPE shell;
CREATE FUNCTION f(int) RETURNS int LANGUAGE c AS 'library', 'f';
SET standard_conforming_strings = off;
SQL
says 3 refused "4 definitions: 5 refused"
if grep "Write it without this part" report; then fail "a refused feature has no remedy of its own"; fi

cat >application <<'SQL'
SELECT body FROM notes WHERE id = $1 AND body <> 'a;b';
SELECT cmin FROM notes;
SELECT * FROM far_notes;
SELECT nothing FROM notes;
PREPARE TRANSACTION 'x';
COPY notes TO STDOUT;
COPY notes TO 'a file';
DO $body$BEGIN PERFORM xpath('/a', '<a/>'); END$body$;
DO $$BEGIN PERFORM lower('A'); END$$;
SQL
queries=application says 3 plain "9 queries: 4 refused, 1 blocked, 1 unclear"
export PGOPTIONS='-c default_transaction_read_only=off'
psql -Xq -v ON_ERROR_STOP=1 "$PG_URL" -o /dev/null -c 'CREATE EXTENSION pg_stat_statements' -c 'CREATE TABLE t (at date)' \
  -c 'SELECT pg_stat_statements_reset()' -c "SELECT cmax, extract(year FROM at) FROM t WHERE at > now() - interval '1 day'" ||
  fail "pg_stat_statements"
queries=$PG_URL says 3 "$PG_URL" "the system column cmax"
queries=$url says 1 plain "pg_stat_statements is not installed"

# The server's settings, also where the client or the role hides them, unless the database has its own.
psql -Xq -v ON_ERROR_STOP=1 "$PG_URL" -o /dev/null -c "ALTER SYSTEM SET timezone = 'Europe/Berlin'" -c "ALTER SYSTEM SET datestyle = dmy" \
  -c "ALTER SYSTEM SET search_path = 'My app', public" -c "ALTER SYSTEM SET bytea_output = escape" -c "ALTER ROLE postgres SET datestyle = ymd" \
  -c "ALTER DATABASE postgres SET bytea_output = hex" -c "SELECT pg_reload_conf(), pg_sleep(0.2)" || fail "settings"
PGTZ=Asia/Tokyo assess 0 "$PG_URL"
diff - <(grep '^ALTER DATABASE' report) <<'SQL' || fail "the server's settings"
ALTER DATABASE "postgres" SET DateStyle = 'dmy';
ALTER DATABASE "postgres" SET search_path = 'My app', 'public';
ALTER DATABASE "postgres" SET TimeZone = 'Europe/Berlin';
SQL

head -n 30 plain >short
head -c 600 zipped >short.gz
iconv -t UTF-16 plain >wide
says 1 short "cut short"
says 1 short.gz "unexpected end of file"
says 1 wide "not SQL in UTF-8"
says 1 /dev/null "found no CREATE"
says 1 missing "could not open"
says 1 "${PG_URL}x" "does not exist"
PGOPTIONS="-c role=pg_monitor" says 1 "$PG_URL" "pg_dump failed"
