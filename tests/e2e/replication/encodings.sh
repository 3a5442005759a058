#!/bin/bash
# Text keeps its meaning between encodings: a LATIN1 database of PostgreSQL subscribes to a UTF8 one of
# Quorate, and the bytes of an SQL_ASCII database pass through a subscription and a dump.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
pg_settings="-c wal_level=logical -c wal_retrieve_retry_interval=500ms" source "$fixture/postgres.bash"
trap 'pg_remove; cluster_remove' EXIT
needs pg_dump
cluster_start
ours=$(sql_port 1)
export PGHOST=127.0.0.1 PGUSER=postgres
run() { psql -XqAt -v ON_ERROR_STOP=1 -v VERBOSITY=verbose -p "$@" 2>&1; }
must() { out=$(run "$@") || fail "$*: $out"; }
soon() { # port, database, query, answer
  local end=$((SECONDS + $(within 30)))
  until [ "$(run "$1" "$2" -c "$3")" = "$4" ]; do
    [ $SECONDS -lt $end ] || fail "$3: expected \"$4\", got \"$(run "$1" "$2" -c "$3")\": $(tail -5 "$pg_dir/log")"
    sleep 0.2
  done
}

export PGCLIENTENCODING=UTF8
must "$pg_port" -c "CREATE DATABASE latin TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C'"
must "$pg_port" latin -c "CREATE TABLE städte (größe text PRIMARY KEY)"
must "$ours" -c "CREATE TABLE städte (größe text PRIMARY KEY)" -c "INSERT INTO städte VALUES ('ä')" -c "CREATE PUBLICATION p FOR ALL TABLES"
must "$pg_port" latin -c "CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=$ours user=postgres dbname=postgres' PUBLICATION p"
soon "$pg_port" latin "SELECT srsubstate FROM pg_subscription_rel" r
must "$ours" -c "INSERT INTO städte VALUES ('öü')"
soon "$pg_port" latin "SELECT string_agg(größe || octet_length(größe), ',' ORDER BY größe) FROM städte" "ä1,öü2"
must "$pg_port" latin -c "DROP SUBSCRIPTION s"
must "$ours" -c "SELECT pg_create_logical_replication_slot('wide', 'pgoutput')" -c "INSERT INTO städte VALUES ('€')"
out=$(PGCLIENTENCODING=LATIN1 run "$ours" -c "SELECT pg_logical_slot_peek_binary_changes('wide', NULL, NULL, 'proto_version', '1', 'publication_names', 'p')")
[[ $out == "ERROR:  22P05"* ]] || fail "a character that the client lacks: $out"
out=$(PGCLIENTENCODING=LATIN1 run "$ours" -c 'LISTEN U&"k\00e4"' -c "SELECT pg_notify(U&'k\00e4', chr(246))" | iconv -f LATIN1 -t UTF-8)
[[ $out == *'"kä" with payload "ö"'* ]] || fail "a notification: $out"
out=$(PGCLIENTENCODING=LATIN1 run "$ours" -c "LISTEN k" -c "SELECT pg_notify('k', chr(8364))" -c "SELECT 1")
[[ $out == *"FATAL:  22P05"* && $out != *payload* ]] || fail "a notification that the client cannot read: $out"

export PGCLIENTENCODING=SQL_ASCII
for port in "$ours" "$pg_port"; do
  must "$port" -c "CREATE DATABASE bytes TEMPLATE template0 ENCODING 'SQL_ASCII' LOCALE 'C'"
  must "$port" bytes -c "CREATE TABLE file (name text PRIMARY KEY)"
done
must "$pg_port" bytes -c "INSERT INTO file VALUES (E'\xe9')" -c "CREATE PUBLICATION p FOR ALL TABLES"
must "$ours" bytes -c "CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=$pg_port user=postgres dbname=bytes' PUBLICATION p"
names="SELECT string_agg(encode(convert_to(name, 'SQL_ASCII'), 'hex'), ',' ORDER BY name) FROM file"
soon "$ours" bytes "$names" e9
must "$pg_port" bytes -c "INSERT INTO file VALUES (E'\xc3\xa9\xff')"
soon "$ours" bytes "$names" c3a9ff,e9
must "$ours" bytes -c "DROP SUBSCRIPTION s" -c "INSERT INTO file VALUES (E'\x41\101\\\\303')" -c "DELETE FROM file WHERE name LIKE 'A%'"
for literal in "E'\xc3\xa9'" "e'a''\303\251'"; do
  out=$(run "$ours" bytes -c "INSERT INTO file VALUES ($literal)")
  [[ $out == "ERROR:  0A000"* ]] || fail "escapes that would give other bytes: $out"
done

unset PGCLIENTENCODING
must "$pg_port" -c "DROP DATABASE bytes WITH (FORCE)"
pg_dump -p "$ours" --create bytes | run "$pg_port" >/dev/null || fail "the dump"
expect "$(run "$pg_port" bytes -c "$names")" c3a9ff,e9 "restored in PostgreSQL"
echo "encodings: passed"
