#!/bin/bash
# Statements that the previous release accepted work before the upgrade is finalized, although this release would store
# them in a new way. What they made gives right answers afterwards. Definitions that it could not read wait until then.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
mkdir "$cluster_dir/backups"
node_flags="--newest 4 --backup-dir $cluster_dir/backups"
cluster_start
expect "$(sql 1 "ALTER SYSTEM SET quorate.history = '1h'")" "" "the rows of dropped tables stay"

expect "$(sql 1 "CREATE EXTENSION citext;
  CREATE TABLE t (id int PRIMARY KEY, x text, c citext, d text COLLATE \"de-x-icu\", e text COLLATE \"C\" UNIQUE,
                  CHECK (id > 0) NO INHERIT, EXCLUDE ((x COLLATE \"de-x-icu\") WITH =));
  INSERT INTO t (id, x) SELECT g, 'Z' || g FROM generate_series(10, 2000) g;
  INSERT INTO t (id, x) VALUES (1, 'a'), (2, 'B'), (3, 'ä');
  CREATE UNIQUE INDEX german ON t ((x COLLATE \"de-x-icu\"));
  CREATE INDEX lowered ON t ((lower(x) COLLATE \"de-x-icu\") DESC, (x COLLATE \"C\"));
  CREATE INDEX ON t ((x COLLATE \"de-x-icu\") COLLATE \"C\");
  CREATE INDEX ON t (d, x COLLATE \"POSIX\", c COLLATE \"C\");
  CREATE TABLE copy (LIKE t INCLUDING ALL);
  CREATE DOMAIN plain AS text COLLATE \"default\"; CREATE TYPE pair AS (a text COLLATE \"default\");
  CREATE TABLE by_list (d text COLLATE \"de-x-icu\") PARTITION BY LIST (d);
  CREATE TABLE by_hash (d text) PARTITION BY HASH (d COLLATE \"de-x-icu\");
  CREATE TABLE by_range (d text COLLATE \"de-x-icu\") PARTITION BY RANGE (d COLLATE \"C\");
  CREATE TABLE by_citext (c citext COLLATE \"C\") PARTITION BY LIST (c);
  CREATE TABLE by_citext_range (c citext) PARTITION BY RANGE (c COLLATE \"C\");
  CREATE TABLE part PARTITION OF by_list FOR VALUES IN ('a');
  CREATE TABLE keyed (id int PRIMARY KEY, big bigint); INSERT INTO keyed VALUES (1, 2);
  CREATE UNIQUE INDEX next ON keyed (big); CREATE TABLE child (big bigint REFERENCES keyed (big));
  ALTER TABLE keyed DROP CONSTRAINT keyed_pkey, ADD PRIMARY KEY USING INDEX next; ANALYZE")" "" "statements of release 0.3"
expect "$(sql 1 "ALTER TABLE by_list DETACH PARTITION part CONCURRENTLY")" "" "DETACH CONCURRENTLY"
expect "$(sql 1 "SELECT count(*) FROM quorate.range_of('keyed', '2')")" 1 "the rows are under their new key"
expect "$(sql 1 "SELECT pg_get_indexdef('german'::regclass, 1, true)")" '(x COLLATE "de-x-icu")' "the stored key"

answers() { # WHEN
  local german='x COLLATE "de-x-icu"' only_indexes="SET enable_seqscan = off"
  expect "$(sql 1 "$only_indexes; SELECT x FROM t ORDER BY $german LIMIT 3" | xargs)" "a ä B" "the order $1"
  expect "$(sql 1 "$only_indexes; SELECT id FROM t WHERE $german < 'c' ORDER BY 1" | xargs)" "1 2 3" "a range $1"
  expect "$(sql 1 "$only_indexes; SELECT min($german), max(lower(x) COLLATE \"de-x-icu\") FROM t")" "a|z999" "extremes $1"
  expect "$(sql 1 "$only_indexes; SELECT id FROM t WHERE $german = 'ä'")" 3 "equality $1"
  expect "$(sql 1 "INSERT INTO t VALUES (4, 'B') ON CONFLICT (($german)) DO UPDATE SET d = 'x' RETURNING id")" 2 "an upsert $1"
  expect "$(sql 1 "INSERT INTO child VALUES (2); SELECT * FROM quorate.verify()")" "" "verify() $1"
}
answers "at version 4"

expect "$(sql 1 "CREATE EXTENSION pgcrypto; CREATE TABLE r (a int, b bytea, c text, x xid8); CREATE TYPE mood AS ENUM ('ok');
  CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
  CREATE VIEW known AS SELECT hashtext(c), digest(b, 'md5'), int4send(a), max(a) OVER () FROM r;
  CREATE TABLE computed AS SELECT hashint4(1); SELECT count(*) FROM computed WHERE hashint4 = hashint8(1)")" 1 "known functions"
recent=("ALTER TABLE r ADD CHECK (hashint4(a) <> 0)" "ALTER TABLE r ALTER b SET DEFAULT pgp_sym_encrypt('a', 'b')"
  "ALTER TABLE r ADD g text GENERATED ALWAYS AS (armor(b)) STORED" "CREATE INDEX ON r (hashint4(a))"
  "CREATE INDEX ON r (a) WHERE c COLLATE \"en_US\" > 'a'" "CREATE TABLE shards (a int8) PARTITION BY LIST (hashint8(a))"
  "CREATE DOMAIN digits AS int CHECK (textin(int4out(VALUE)) <> '')" "CREATE POLICY p ON r USING (hashint4(a) > 0)"
  "CREATE TRIGGER t BEFORE INSERT ON r FOR EACH ROW WHEN (hashint4(NEW.a) > 0) EXECUTE FUNCTION keep()"
  "CREATE PUBLICATION half FOR TABLE r WHERE (hashint4(a) > 0)" "CREATE VIEW v1 AS SELECT max(x) FROM r"
  "CREATE VIEW v2 AS SELECT max(x) OVER () FROM r" "CREATE VIEW v3 AS SELECT a(r) FROM r" "CREATE VIEW v4 AS SELECT mood('ok'::text)"
  "CREATE VIEW v5 AS SELECT c::information_schema.sql_identifier FROM r" "CREATE VIEW v6 AS SELECT * FROM pgp_armor_headers('')"
  "CREATE MATERIALIZED VIEW m AS SELECT hashint4(a) FROM r" "CREATE FUNCTION f1(a int) RETURNS int RETURN hashint4(a)"
  "CREATE FUNCTION f2(a int DEFAULT hashint4(1)) RETURNS int LANGUAGE sql AS 'SELECT a'"
  "CREATE AGGREGATE hashed(int8) (sfunc = hashint8extended, stype = int8)" "CREATE SCHEMA s CREATE VIEW v AS SELECT hashint4(1)"
  "CREATE CAST (plain AS int) WITH INOUT" "ALTER TABLE r ADD CHECK (XMLPARSE(CONTENT c) IS NOT NULL)")
for statement in "${recent[@]}"; do
  out=$(sql 1 "$statement")
  [[ $out == *"this definition needs cluster version 5"* ]] || fail "$statement: $out"
done
target="ALTER INDEX doubled ALTER 1 SET STATISTICS 5"
out=$(sql 1 "CREATE INDEX doubled ON r ((a * 2)); $target")
[[ $out == *"a statistics target of an index needs cluster version 5"* ]] || fail "$target: $out"

# The previous release takes every stored row for one that the backup before has, even if its table was dropped.
expect "$(sql 1 "DROP TABLE computed")" "" "a dropped table"
saved_rows() { sql 1 "BACKUP INTO 'file://b'" | cut -d'|' -f2,4; }
full=$(saved_rows)
expect "$(saved_rows)" "incremental|${full#full|}" "the rows of an incremental backup"

node_kill 1
node_flags= node_start 1
wait_sql 1
"$quorate" cluster version --finalize --rpc "127.0.0.1:$(rpc_port 1)" --timeout "$(within 60)" >/dev/null || fail "--finalize"
expect_soon 1 "CREATE INDEX ON copy (x COLLATE \"de-x-icu\")" ""
answers "at version 5"
for statement in "${recent[@]}"; do out=$(sql 1 "$statement") || fail "$statement: $out"; done
expect "$(sql 1 "REINDEX TABLE t")" "" "REINDEX"
answers "after REINDEX"
echo "released_statements: passed"
