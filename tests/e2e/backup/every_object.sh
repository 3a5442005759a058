#!/bin/bash
# A cluster with every kind of object is restored into three nodes by --restore-from, and from there into one by
# RESTORE CLUSTER. pg_dumpall must give the same each time, and the objects must work.
# Last, its database is restored under new OIDs: beside the original, and into a cluster that has used the old ones.
set -u -o pipefail
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs pg_dumpall
export PGHOST=127.0.0.1 PGUSER=postgres PGTZ=UTC PGPORT=$(sql_port 1)
mkdir "$cluster_dir/backups"
shared="--backup-dir $cluster_dir/backups"

run() { psql -XqAt -v ON_ERROR_STOP=1 -d "$@"; }
everything() {
  pg_dumpall | grep -vE '^\\(un)?restrict' &&
    run original -c 'TABLE a_sold' -c 'SELECT oid, relname FROM pg_class ORDER BY 1'
}
# back_up URL [OPTIONS]. A restart first drops the nodes' blocks of sequences, as a restore does.
back_up() {
  local n
  for n in $(seq "$nodes"); do node_kill "$n"; done
  for n in $(seq "$nodes"); do node_start "$n"; done
  for n in $(seq "$nodes"); do wait_sql "$n"; done
  everything >"$cluster_dir/expected" || fail "pg_dumpall"
  run postgres -c "BACKUP INTO '$1' ${2:-}" >/dev/null || fail "BACKUP"
}
lose_all() {
  local n
  for n in $(seq "$nodes"); do node_kill "$n"; rm -rf "$cluster_dir/n$n"; done
}
same() {
  everything | diff -u "$cluster_dir/expected" - || fail "the dump after $1"
  cluster_verify
}
# use NUMBER
use() {
  run original -v n="$1" >/dev/null <<'SQL' || fail "writes and schema changes"
INSERT INTO cellar.bottle (grower_id, year) VALUES (1, 2000 + :n);
INSERT INTO sale (bottle_id) VALUES (lastval());
INSERT INTO harvest VALUES (100 + :n, now(), 1);
INSERT INTO stock VALUES ('shop 1', -:n, 'new');
UPDATE a_tasting SET tastes = tastes || 'medium'::cellar.taste;
CALL pack(5);
REFRESH MATERIALIZED VIEW sold;
CREATE INDEX ON stock (note, item);
ALTER TABLE parcel ADD drawn:n float8 DEFAULT random();
TRUNCATE label;
CREATE TABLE later:n AS TABLE a_tasting;
SQL
  [[ $(run original -c "INSERT INTO stock VALUES ('none', 1)" 2>&1) == *"foreign key"* ]] || fail "a foreign key"
  [[ $(run original -U guest -c "TABLE public.stock" 2>&1) == *"permission denied"* ]] || fail "privileges"
}
# refused PATTERN FLAG...
refused() {
  node_flags="$shared ${*:2}" node_start 1
  wait "${node_pid[1]}"
  expect $? 1 "the exit status with ${*:2}"
  tail -2 "$cluster_dir/n1.log" | grep -q -- "$1" || fail "no \"$1\" with ${*:2}"
}

node_flags=$shared
cluster_start
run postgres -c 'CREATE DATABASE original' && run original <../clients/dump.sql >/dev/null || fail "dump.sql"
run postgres -c "BACKUP INTO 'file://first' WITH (passphrase = 'two words')" >/dev/null || fail "BACKUP"
run original <<'SQL' || fail "what dump.sql lacks"
SET client_min_messages = error;
CREATE TABLESPACE eu LOCATION '' WITH (nodes = 'region=eu');
CREATE TABLE shop (name text PRIMARY KEY) WITH (interleave = shop);
CREATE TABLE stock (shop text REFERENCES shop, item int, note text, PRIMARY KEY (shop, item)) WITH (interleave = shop);
CREATE INDEX ON stock (shop, note);
CREATE INDEX ON stock (item) TABLESPACE eu;
TRUNCATE shop, stock;
INSERT INTO shop SELECT 'shop ' || n FROM generate_series(1, 9) n;
INSERT INTO stock SELECT name, n, md5(name || n) FROM shop, generate_series(1, 50) n;
CREATE TABLE large (k text PRIMARY KEY, v text) TABLESPACE eu;
INSERT INTO large VALUES (repeat('k', 7000), repeat('v', 20000000));
ALTER TABLE crate ADD since date DEFAULT '2020-02-02', ADD CHECK (size < 1000) NOT VALID;
CREATE INDEX incomplete ON ONLY harvest (size);
REVOKE USAGE ON LANGUAGE plpgsql FROM PUBLIC;
ALTER ROLE postgres PASSWORD 'secret';
ALTER ROLE guest IN DATABASE original SET work_mem = '5MB';
\c postgres
SELECT format('CREATE TABLE many%s AS SELECT %s AS n', n, n) FROM generate_series(1, 300) n \gexec
SQL
run original <renumbered.sql || fail "renumbered.sql"
back_up file://first "WITH (passphrase = 'two words')"
lose_all

echo 'two words' >"$cluster_dir/passphrase"
from="--restore-from file://first --passphrase-file $cluster_dir/passphrase"
refused 'is no time' $from --restore-to yesterday
refused 'no backup at or before 2020-01-01 00:00:00+00' $from --restore-to 2020-01-01
lose_all

nodes=3 node_flags="$shared $from"
cluster_start
same --restore-from
use 1
wait_replicated
back_up file://second
lose_all

nodes=1 node_flags=$shared
cluster_start
run postgres -c "RESTORE CLUSTER FROM 'file://second'" >/dev/null || fail "RESTORE CLUSTER"
same "RESTORE CLUSTER"

contents() {
  pg_dump --create --exclude-table-data=large "$1" | grep -vE '^\\(un)?restrict' | sed "s/\b$1\b/original/g" &&
    run "$1" -c 'TABLE a_sold' -c 'TABLE n.look' -c 'SELECT n.put(1), md5(k || v) FROM public.large'
}
# same_database NAME
same_database() {
  run postgres -c "RESTORE DATABASE original FROM 'file://second' INTO $1" >/dev/null || fail "RESTORE DATABASE"
  contents "$1" | diff -u "$cluster_dir/expected" - | cut -c1-300 || fail "the dump of $1"
  cluster_verify
}
contents original >"$cluster_dir/expected" && pg_dumpall --globals-only >"$cluster_dir/globals" || fail "pg_dump"
use 2
same_database duplicate
run original -c 'CREATE OR REPLACE FUNCTION n.step(int) RETURNS int IMMUTABLE RETURN 1 + $1' || fail "a new body"
[[ $(run original -c "RESTORE TABLE n.woven FROM 'file://second' INTO SCHEMA back" 2>&1) == 'ERROR:  function "step" is called by name'* ]] ||
  fail "an index that another function would have computed"
run original -c 'CREATE OR REPLACE FUNCTION n.step(int) RETURNS int IMMUTABLE RETURN $1 + 1' || fail "the old body"
expect "$(run original -c "RESTORE TABLE n.woven, stock, n.parted_high FROM 'file://second' INTO SCHEMA back" 2>&1 >/dev/null)" \
  'NOTICE:  trigger "tied" of table "woven" is left out, because table "keyed" is not restored
NOTICE:  partition "parted_high" is restored as a table of its own
NOTICE:  trigger "pass" of table "parted_high" is disabled, because it may write to live tables
NOTICE:  foreign key "stock_shop_fkey" of table "stock" is left out. To add it, run: ALTER TABLE back.stock ADD CONSTRAINT stock_shop_fkey FOREIGN KEY (shop) REFERENCES public.shop(name)
NOTICE:  foreign key "woven_p_fkey" of table "woven" is left out. To add it, run: ALTER TABLE back.woven ADD CONSTRAINT woven_p_fkey FOREIGN KEY (p) REFERENCES n.keyed(p)' \
  "the notices of RESTORE TABLE"
keys_of_stock="SELECT count(*) FROM pg_constraint WHERE conrelid = 'stock'::regclass AND contype = 'f' AND convalidated"
run original -c 'DROP TABLE stock CASCADE' -c "RESTORE TABLE stock FROM 'file://second'" >/dev/null 2>&1
expect "$(run original -c "$keys_of_stock")" 1 "a foreign key to a live table"
run original -c "COMMENT ON CONSTRAINT stock_shop_fkey ON stock IS 'it''s; ours'" -c "BACKUP INTO 'file://commented'" \
  -c 'DROP TABLE stock' -c "RESTORE TABLE stock FROM 'file://commented'" >/dev/null 2>&1
expect "$(run original -c "SELECT obj_description(oid, 'pg_constraint') FROM pg_constraint
  WHERE conrelid = 'stock'::regclass AND contype = 'f'")" "it's; ours" "the comment of a foreign key to a live table"
[[ $(run original -c 'DROP TABLE stock' -c 'TRUNCATE shop CASCADE' -c "RESTORE TABLE stock FROM 'file://second'" 2>&1) == \
  *'foreign key "stock_shop_fkey" of table "stock" is NOT VALID: Key (shop)='* ]] || fail "a key that does not hold"
expect "$(run original -c "$keys_of_stock")" 0 "a foreign key that does not hold"
expect "$(run original -c 'SELECT count(*) FROM back.woven NATURAL JOIN n.woven')" 30 "rows of live types"
[[ $(run duplicate -c 'ALTER TABLE n.plain DROP CONSTRAINT plain_key CASCADE' \
  -c "RESTORE TABLE original.n.grouped FROM 'file://second'" 2>&1) == *'needs table "plain"'* ]] || fail "a view without its key"
[[ $(run duplicate -c 'ALTER FUNCTION n.pass OWNER TO guest' -c 'DROP TABLE n.parted' \
  -c "RESTORE TABLE original.n.parted FROM 'file://second'" 2>&1) == *'"pass" already exists'* ]] || fail "a stranger's function"
cluster_verify
lose_all

cluster_start
run postgres -c "CREATE TYPE e AS ENUM ('a', 'b', 'c'); CREATE TABLE t (id serial PRIMARY KEY, e e)" &&
  grep -v '^CREATE ROLE postgres' "$cluster_dir/globals" | run postgres >/dev/null 2>&1 || fail "roles and tablespaces"
same_database original
use 3
echo "every_object: passed"
