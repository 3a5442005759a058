#!/bin/bash
# make.sh BINARY_OF_RELEASE_0.4: keeps a data directory of that release at cluster version 4 in node.tar.xz.
# tests/e2e/upgrade/unfinalized_data.sh opens it.
set -u
old=$(realpath "${1:?usage: make.sh BINARY_OF_RELEASE_0.4}")
NODES=1 source "$(dirname "$0")/../../e2e/fixture/cluster.bash"
quorate=$old
node_flags="--newest 4"
verify_at_end=
cluster_start

# Version 5 would store these in another way.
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
expect "$(sql 1 "CREATE TABLE drawn (id serial PRIMARY KEY); INSERT INTO drawn SELECT FROM generate_series(1, 300)")" "" "a block of a sequence"

# Later releases refuse these.
expect "$(sql 1 "CREATE VIEW paged AS SELECT id FROM keyed WHERE ctid > '';
  CREATE FUNCTION count_paged() RETURNS bigint BEGIN ATOMIC SELECT count(*) FROM keyed WHERE ctid > ''; END;
  CREATE VIEW aged AS SELECT age('2000-01-01') > '20 years' AS is_old, interval '1 quarter' AS quarter;
  CREATE TABLE terms (term interval DEFAULT '2 quarter', is_old bool DEFAULT age('2000-01-01') > '20 years');
  CREATE SCHEMA tools; CREATE EXTENSION pgcrypto SCHEMA tools; CREATE VIEW digests AS SELECT length(public.digest('a', 'md5'));
  CREATE FUNCTION digest_length() RETURNS int RETURN length(public.digest('a', 'md5'));
  CREATE ROLE early LOGIN; ALTER ROLE early SET TimeZone = 'JST'; ALTER ROLE early SET synchronous_commit = 'f';
  ALTER ROLE early SET default_tablespace = 'PG_DEFAULT'; ALTER ROLE early SET app.ids = 1, 2;
  CREATE FUNCTION early_settings() RETURNS text LANGUAGE sql SET default_tablespace = 'Pg_Default' SET enable_sort = ' off'
    RETURN current_setting('default_tablespace') || ' ' || current_setting('enable_sort');
  CREATE FUNCTION uuid_nil() RETURNS text RETURN 'own'; CREATE EXTENSION \"uuid-ossp\"")" "" "what PostgreSQL refuses"
node_kill 1
tar -cSf - --owner=0 --group=0 -C "$cluster_dir" n1 | xz -9e >node.tar.xz || fail "pack the directory"
ls -l node.tar.xz
