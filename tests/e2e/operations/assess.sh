#!/bin/bash
# `quorate assess` gives one report for a server and for each form of its dump, and fails on a dump that is not whole.
set -u
source "$(dirname "$0")/../fixture/postgres.bash"
fail() { echo "FAILED: $*"; exit 1; }
expected=$PWD/assess.out url=${PG_URL%/*}/my%20shop
psql -Xq -v ON_ERROR_STOP=1 "$PG_URL" -c 'CREATE ROLE "shop.owner"' -c 'CREATE DATABASE "my shop"' -c '\c "my shop"' -f assess.sql \
  -c 'ALTER ROLE postgres SET default_transaction_read_only = on' || exit 1
cd "$pg_dir" && mkdir scratch || exit 1
assess() { # status, source
  TMPDIR=$PWD/scratch "$build_dir/quorate" assess "$2" >report 2>&1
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
  sed 's/ (line [0-9]*)$//' report | diff "$expected" - || fail "$source"
done

says 0 - "1 definitions: 0 refused" <<<"BEGIN; CREATE TABLE t (a int)"
says 0 - "0 refused" <<<"SELECT 1 AS a INTO t; CREATE INDEX ON t (a);"
says 0 - "0 refused" <<<"CREATE EXTENSION ltree; CREATE TABLE t (p ltree); CREATE INDEX ON t USING gist (p);"
says 0 - "ICU stands in for this locale" <<<"CREATE DATABASE d LOCALE = 'de_DE.UTF-8';"
says 3 - "(line 2)" <<<$'CREATE TABLE t (a int);\nCREATE TABLE u (a int,);'
head -n 30 plain >short
head -c 600 zipped >short.gz
iconv -t UTF-16 plain >wide
says 1 short "cut short"
says 1 short.gz "unexpected end of file"
says 1 wide "not SQL in UTF-8"
says 1 /dev/null "found no CREATE"
says 1 missing "could not open"
says 1 "${PG_URL}x" "pg_dump failed"
