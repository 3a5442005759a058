#!/bin/bash
# Runs the commands of docs/migrate.md under "With a short stop", as they stand there, around an application.
set -u -o pipefail
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/publisher.bash"
cluster_start
export PATH=$build_dir:$PATH OLD=${PG_URL%/*} NEW=postgresql://postgres@127.0.0.1:$(sql_port 1)
commands() { sed -n "/^#* $1/,/^#/p" "$root/docs/migrate.md" | sed -n '/^```sh/,/^```$/{/^```/!p}'; }
follow() {
  [ -n "$(commands "$1")" ] || fail "no commands under \"$1\""
  out=$(timeout "$(within 120)" bash -e -o pipefail -c "$(commands "$1")" 2>&1) || fail "$1: $out"
}
shop() { out=$(psql -XqAt "$1/shop" -c "$2" 2>&1) || fail "$2: $out"; }
sell() { shop "$1" "INSERT INTO sale (item) VALUES (1); UPDATE item SET sold = sold + 1;
  INSERT INTO \"Recent receipts\" VALUES (lo_from_bytea(0, 'paid'))"; }
compare() {
  follow "5. Compare"
  [[ $(head -2 <<<"$out" | uniq | wc -l) = 1 && $out = *"(0 rows)"* ]] || fail "$1: $out"
}

there "CREATE ROLE clerk"
there "CREATE DATABASE shop OWNER clerk"
shop "$OLD" "CREATE TABLE item (id int PRIMARY KEY, sold int); INSERT INTO item VALUES (1, 0);
  CREATE TABLE sale (id serial PRIMARY KEY, item int REFERENCES item, at timestamptz DEFAULT now());
  CREATE UNLOGGED TABLE \"Recent receipts\" (body oid)"
there "ALTER SYSTEM SET timezone = 'Europe/Berlin'"
there "SELECT pg_reload_conf()"
while [ ! -e "$cluster_dir/stop" ]; do sell "$OLD"; sleep 0.05; done &
node_pid[application]=$!
follow "Subscribe"
follow "4. Choose"
touch "$cluster_dir/stop"
wait "${node_pid[application]}" || fail "the application"
follow "Cut over"
compare "after the cut-over"
expect "$(env -u PGTZ psql -XAt "$NEW/shop" -c 'SHOW timezone')" Europe/Berlin "the server's time zone"
for _ in 1 2 3; do sell "$NEW"; done
follow "Go back"
compare "after going back"
sell "$OLD"
expect "$(pg "TABLE pg_replication_slots")$(sql 1 "TABLE pg_replication_slots")" "" "slots that are left"
