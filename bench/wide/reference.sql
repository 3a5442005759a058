-- Operations for each page of docs/sql that has a counterpart in PostgreSQL. README.md describes the format.

-- name: advisory_lock_session
-- n: 20 locks that the session already holds
-- session:
SELECT count(pg_advisory_lock(1, g)) FROM generate_series(1, {n}) g;
-- prepared: 400 | 'report ' || j
SELECT pg_try_advisory_lock(hashtext($1));
SELECT pg_advisory_unlock(hashtext($1));

-- name: collation_ignoring_case
-- n: 2000 accounts
-- setup:
CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TABLE t (id int PRIMARY KEY, login text COLLATE caseless UNIQUE, city text COLLATE caseless);
INSERT INTO t SELECT g, 'User' || md5(g::text), (ARRAY['Köln', 'KÖLN', 'Graz', 'graz', 'Bern'])[1 + g % 5] || g % 41 FROM generate_series(1, {n}) g;
ANALYZE t;
-- prepared: 500 | upper('user' || md5(j::text))
SELECT id FROM t WHERE login = $1;
-- once:
SELECT min(id), count(*) FROM t GROUP BY city;

-- name: exclusion_move_booking
-- n: 1000 bookings
-- setup:
CREATE EXTENSION btree_gist;
CREATE TABLE t (id int PRIMARY KEY, room int, stay daterange, cancelled bool DEFAULT false, EXCLUDE USING gist (room WITH =, stay WITH &&) WHERE (NOT cancelled));
INSERT INTO t SELECT g, g % 20, daterange(date '2020-01-01' + g / 20 * 10, date '2020-01-01' + g / 20 * 10 + 3) FROM generate_series(1, {n}) g;
ANALYZE t;
-- unprepared: 150 | j * 5, j % 20, date '2020-01-01' + j * 3
SELECT id FROM t WHERE room = $2 AND stay && daterange($3::date, $3::date + 14) AND NOT cancelled;
UPDATE t SET stay = daterange(lower(stay) + 1, upper(stay) + 1) WHERE id = $1 RETURNING stay;

-- name: hstore_attributes
-- n: 1000 products
-- setup:
CREATE EXTENSION hstore;
CREATE TABLE t (id int PRIMARY KEY, attributes hstore);
INSERT INTO t SELECT g, hstore(ARRAY['color', 'size', 'brand', 'code', 'extra' || g % 30], ARRAY['c' || g % 13, 's' || g % 7, 'b' || g % 101, md5(g::text), 'yes']) FROM generate_series(1, {n}) g;
CREATE INDEX ON t USING gin (attributes);
ANALYZE t;
-- literal: 60 | format('color=>c%s, brand=>b%s', j % 13, j), j
SELECT id, attributes -> 'code' FROM t WHERE attributes @> $1;
UPDATE t SET attributes = attributes || hstore('sale', 'yes') WHERE id = $2;
-- once:
SELECT key, count(DISTINCT value) FROM t, each(attributes) GROUP BY 1;

-- name: ltree_subtrees
-- n: 2000 nodes
-- setup:
CREATE EXTENSION ltree;
CREATE TABLE t (id int PRIMARY KEY, path ltree);
INSERT INTO t SELECT g, text2ltree(format('top.a%s.b%s.n%s', g % 10, g % 97, g)) FROM generate_series(1, {n}) g;
CREATE INDEX ON t USING gist (path);
ANALYZE t;
-- prepared: 60 | format('top.a%s.b%s', j % 10, j), format('top.a%s.b%s.n%2$s.leaf', j % 10, j), format('top.*.b%s.*{1}', j)
SELECT id, nlevel(path), subpath(path, -1) FROM t WHERE path <@ $1::ltree;
SELECT id FROM t WHERE path @> $2::ltree;
SELECT count(*) FROM t WHERE path ~ $3::lquery;

-- name: citext_login_pgcrypto
-- n: 2000 accounts
-- setup:
CREATE EXTENSION citext;
CREATE EXTENSION pgcrypto;
CREATE TABLE t (id int PRIMARY KEY, mail citext UNIQUE, token bytea, secret bytea);
INSERT INTO t SELECT g, 'Person' || g || '@Example.org', digest(g::text, 'sha256'), encrypt(md5(g::text)::bytea, 'key', 'aes') FROM generate_series(1, {n}) g;
ANALYZE t;
-- unprepared: 500 | 'PERSON' || j * 3 || '@example.ORG', j * 3
SELECT id, hmac(mail::text, 'key', 'sha256'), decrypt(secret, 'key', 'aes') FROM t WHERE mail = $1 AND token = digest($2::text, 'sha256');

-- name: intarray_audiences
-- n: 2000 people
-- setup:
CREATE EXTENSION intarray;
CREATE TABLE t (id int PRIMARY KEY, groups int[]);
INSERT INTO t SELECT g, uniq(sort(ARRAY[g % 7, 10 + g % 53, 100 + g % 211, 400 + g % 499])) FROM generate_series(1, {n}) g;
CREATE INDEX ON t USING gin (groups gin__int_ops);
ANALYZE t;
-- prepared: 100 | format('%s & (1 | 2) & !%s', 10 + j % 53, 100 + j)
SELECT count(*), sum(icount(groups & '{1,11,12,101}')) FROM t WHERE groups @@ $1::query_int;

-- name: earthdistance_nearby
-- n: 1000 shops
-- setup:
CREATE EXTENSION earthdistance CASCADE;
CREATE TABLE t (id int PRIMARY KEY, lat float8, lng float8);
INSERT INTO t SELECT g, 52 + g * 7919 % 10007 / 10007.0, 13 + g * 6007 % 9973 / 9973.0 FROM generate_series(1, {n}) g;
CREATE INDEX ON t USING gist (ll_to_earth(lat, lng));
ANALYZE t;
-- unprepared: 30 | 52.2 + j / 100.0, 13.7 - j / 100.0
SELECT id FROM t WHERE earth_box(ll_to_earth($1, $2), 3000) @> ll_to_earth(lat, lng) ORDER BY earth_distance(ll_to_earth($1, $2), ll_to_earth(lat, lng)), id LIMIT 10;

-- name: gin_common_and_rare_key
-- n: 2000 documents
-- setup:
CREATE TABLE t (id int PRIMARY KEY, doc jsonb);
INSERT INTO t SELECT g, jsonb_build_object('active', g % 20 > 0, 'kind', 'order', 'customer', jsonb_build_object('id', g / 5), 'note', md5(g::text)) FROM generate_series(1, {n}) g;
CREATE INDEX ON t USING gin (doc jsonb_path_ops);
ANALYZE t;
-- prepared: 300 | jsonb_build_object('active', true, 'kind', 'order', 'customer', jsonb_build_object('id', j))
SELECT id FROM t WHERE doc @> $1;

-- name: gin_substring_search
-- n: 2000 people
-- setup:
CREATE EXTENSION pg_trgm;
CREATE TABLE t (id int PRIMARY KEY, name text, mail text);
INSERT INTO t SELECT g, initcap(translate(substr(md5(g::text), 1, 14), '0123456789', 'ioupstnrlm')), substr(md5(g::text), 15, 10) || '@example.org' FROM generate_series(1, {n}) g;
CREATE INDEX ON t USING gin (name gin_trgm_ops);
CREATE INDEX ON t USING gin (mail gin_trgm_ops);
ANALYZE t;
-- literal: 100 | '%' || CASE j % 2 WHEN 0 THEN translate(substr(md5(j::text), 3, 5), '0123456789', 'ioupstnrlm') ELSE substr(md5(j::text), 20, 5) || '@example' END || '%'
SELECT id, name FROM t WHERE name ILIKE $1 OR mail ILIKE $1 ORDER BY name, id LIMIT 20;

-- name: inheritance_by_trigger
-- n: 5 children
-- setup:
CREATE TABLE log (id int, month int, note text);
SELECT format('CREATE TABLE log_%s (PRIMARY KEY (id), CHECK (month = %1$s)) INHERITS (log); '
  'INSERT INTO log_%1$s SELECT %1$s * 1000 + g, %1$s, ''old'' FROM generate_series(1, 200) g; ANALYZE log_%1$s', k) FROM generate_series(1, {n}) k \gexec;
CREATE FUNCTION route() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE format('INSERT INTO %I SELECT ($1).*', 'log_' || NEW.month) USING NEW; RETURN NULL; END $$;
CREATE TRIGGER route BEFORE INSERT ON log FOR EACH ROW EXECUTE FUNCTION route();
-- literal: 60 | i, 1 + j % {n}
INSERT INTO log VALUES ($1, $2, 'new');
SELECT count(*) FROM log WHERE month = $2;
SELECT tableoid::regclass, note FROM log WHERE id = $1;

-- name: large_object_streamed
-- n: 30 pieces of 8 kB, written and read through a descriptor
-- setup:
CREATE FUNCTION stream(pieces int) RETURNS bigint LANGUAGE plpgsql AS $$ DECLARE o oid := lo_create(0); fd int := lo_open(o, 393216); piece bytea; total bigint := 0; BEGIN
  SELECT string_agg(sha256(g::text::bytea), '') INTO piece FROM generate_series(1, 256) g;
  FOR k IN 1 .. pieces LOOP PERFORM lowrite(fd, piece); END LOOP;
  PERFORM lo_lseek(fd, 0, 0);
  LOOP piece := loread(fd, 8192); EXIT WHEN length(piece) = 0; total := total + length(piece); END LOOP;
  PERFORM lo_close(fd);
  RETURN total;
END $$;
-- prepared: 2 | {n}
SELECT stream($1);

-- name: notify_from_trigger
-- n: 200 rows in a statement, each with a notification
-- setup:
CREATE TABLE t (id int PRIMARY KEY, state int, name text);
INSERT INTO t SELECT g, 0, md5(g::text) FROM generate_series(1, {n}) g;
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_notify('changes', json_build_object('op', TG_OP, 'row', NEW)::text); RETURN NULL; END $$;
CREATE TRIGGER tell AFTER UPDATE ON t FOR EACH ROW EXECUTE FUNCTION tell();
-- session:
LISTEN changes;
-- literal: 2
UPDATE t SET state = state + 1;
-- check:
SELECT sum(state) FROM t;

-- name: published_table_writes
-- n: 300 rows in a statement
-- setup:
CREATE TABLE t (id int PRIMARY KEY, region text, total numeric, note text);
ALTER TABLE t REPLICA IDENTITY FULL;
CREATE PUBLICATION europe FOR TABLE t WHERE (region = 'eu');
-- prepared: 3 | {base} + j * 10000
INSERT INTO t SELECT $1::int + g, (ARRAY['eu', 'us'])[1 + g % 2], g, repeat('note ', 20) FROM generate_series(1, {n}) g;
UPDATE t SET total = total + 1 WHERE id > $1;
DELETE FROM t WHERE id > $1 AND id % 3 = 0;
-- check:
SELECT count(*), sum(total) FROM t;

-- name: routine_security_definer
-- n: 2000 accounts
-- setup:
CREATE TABLE account (id int PRIMARY KEY, balance numeric CHECK (balance >= 0));
CREATE TABLE entry (id bigserial PRIMARY KEY, account int REFERENCES account, amount numeric);
INSERT INTO account SELECT g, 1000 FROM generate_series(1, {n}) g;
ANALYZE account;
CREATE PROCEDURE transfer(source int, target int, amount numeric DEFAULT 1, INOUT rest numeric DEFAULT NULL) LANGUAGE plpgsql SECURITY DEFINER SET search_path = public, pg_temp AS $$ BEGIN
  PERFORM FROM account WHERE id IN (source, target) ORDER BY id FOR UPDATE;
  UPDATE account SET balance = balance - amount WHERE id = source RETURNING balance INTO STRICT rest;
  UPDATE account SET balance = balance + amount WHERE id = target;
  INSERT INTO entry (account, amount) VALUES (source, -amount), (target, amount);
END $$;
-- session:
SET ROLE app;
-- prepared: 200 | j, j * 7 + 1
CALL transfer(source => $1, target => $2);

-- name: row_security_joined_tables
-- n: 3000 tasks of 50 tenants
-- setup:
CREATE TABLE project (id int PRIMARY KEY, tenant int, name text);
CREATE TABLE task (id int PRIMARY KEY, project int, title text, done bool);
INSERT INTO project SELECT g, g % 50, 'p' || g FROM generate_series(0, {n} / 20) g;
INSERT INTO task SELECT g, g / 20, md5(g::text), g % 3 = 0 FROM generate_series(1, {n}) g;
CREATE INDEX ON project (tenant);
CREATE INDEX ON task (project);
ALTER TABLE project ENABLE ROW LEVEL SECURITY;
ALTER TABLE task ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON project USING (tenant = current_setting('app.tenant')::int);
CREATE POLICY own ON task USING (EXISTS (SELECT FROM project WHERE project.id = task.project));
GRANT SELECT ON project, task TO app;
ANALYZE project, task;
-- session:
SET ROLE app;
-- literal: 50 | j % 50
SET app.tenant = $1;
SELECT p.name, count(*) FROM project p JOIN task t ON t.project = p.id WHERE NOT done AND title ILIKE '%a%' GROUP BY 1;

-- name: migration_of_empty_tables
-- n: 3 tables, each created, altered and dropped in one transaction
-- setup:
CREATE TABLE owner (id bigint PRIMARY KEY);
-- once:
BEGIN;
-- generated: {n}
format('CREATE TABLE t%s (id bigserial PRIMARY KEY, owner bigint REFERENCES owner, name varchar(80) NOT NULL UNIQUE, created timestamptz DEFAULT now())', j)
-- generated: {n}
format('ALTER TABLE t%s ADD state text NOT NULL DEFAULT ''new'', ALTER name TYPE varchar(200), ADD CHECK (name <> '''')', j)
-- generated: {n}
format('CREATE INDEX ON t%s (owner, state)', j)
-- generated: {n}
format('DROP TABLE t%s', j)
-- once:
COMMIT;

-- name: migration_of_a_full_table
-- n: 3000 rows
-- setup:
CREATE TABLE owner (id int PRIMARY KEY);
INSERT INTO owner SELECT generate_series(0, 499);
-- before:
DROP TABLE IF EXISTS t;
CREATE TABLE t (id int PRIMARY KEY, owner int, code text, amount int);
INSERT INTO t SELECT g, g % 500, md5(g::text), g FROM generate_series(1, {n}) g;
ANALYZE t, owner;
-- once:
ALTER TABLE t ALTER amount TYPE bigint;
CREATE UNIQUE INDEX CONCURRENTLY ON t (code);
ALTER TABLE t ADD CONSTRAINT owned FOREIGN KEY (owner) REFERENCES owner NOT VALID;
ALTER TABLE t VALIDATE CONSTRAINT owned;
ALTER TABLE t ALTER code SET NOT NULL;
-- check:
SELECT count(*), sum(amount) FROM t;

-- name: settings_for_each_request
-- n: 5 settings of the application in the session
-- session:
SELECT count(set_config('app.s' || g, 'v' || g, false)) FROM generate_series(1, {n}) g;
-- literal: 300 | 'request ' || j
BEGIN;
SET LOCAL lock_timeout = '2s';
SET LOCAL TIME ZONE 'Asia/Tokyo';
SET LOCAL search_path = public, pg_catalog;
SET LOCAL application_name = $1;
SELECT current_setting('app.s3'), timestamptz '2026-01-01 00:00+00';
COMMIT;

-- name: xmin_optimistic_locking
-- n: 2000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, v int, name text);
INSERT INTO t SELECT g, 0, md5(g::text) FROM generate_series(1, {n}) g;
ANALYZE t;
CREATE FUNCTION save(k int) RETURNS bool LANGUAGE plpgsql AS $$ DECLARE seen xid; BEGIN
  SELECT xmin INTO seen FROM t WHERE id = k;
  UPDATE t SET v = v + 1 WHERE id = k AND xmin = seen;
  RETURN FOUND;
END $$;
-- prepared: 300 | j * 5
SELECT save($1);
INSERT INTO t VALUES ($1 + 1, 0, 'new') ON CONFLICT (id) DO UPDATE SET v = t.v + 1 RETURNING xmax = 0;

-- name: ctid_delete_in_batches
-- n: 3000 rows without a key, of which 2000 expire
-- setup:
CREATE TABLE t (expires int, token text);
CREATE INDEX ON t (expires);
-- before:
TRUNCATE t;
INSERT INTO t SELECT g, md5(g::text) FROM generate_series(1, {n}) g;
ANALYZE t;
-- unprepared: 100 | 2000
DELETE FROM t WHERE ctid = ANY (ARRAY(SELECT ctid FROM t WHERE expires <= $1 LIMIT 20));
-- check:
SELECT count(*), min(expires) FROM t;

-- name: table_lock_for_numbering
-- n: 2000 invoices
-- setup:
CREATE TABLE t (year int, number int, PRIMARY KEY (year, number));
INSERT INTO t SELECT 2024 + g % 3, g FROM generate_series(1, {n}) g;
ANALYZE t;
-- literal: 150
BEGIN;
LOCK TABLE t IN SHARE ROW EXCLUSIVE MODE;
INSERT INTO t SELECT 2026, coalesce(max(number), 0) + 1 FROM t WHERE year = 2026 RETURNING number;
COMMIT;

-- name: partitions_newest_rows
-- n: 6 partitions of 500 rows
-- setup:
CREATE TABLE t (at date, id int, device int, v int, PRIMARY KEY (at, id)) PARTITION BY RANGE (at);
SELECT format('CREATE TABLE t%s PARTITION OF t FOR VALUES FROM (%L) TO (%L)', g, date '2024-01-01' + g * 10, date '2024-01-11' + g * 10) FROM generate_series(0, {n} - 1) g \gexec;
INSERT INTO t SELECT date '2024-01-01' + g / 50, g, g % 50, g % 7 FROM generate_series(0, {n} * 500 - 1) g;
CREATE INDEX ON t (device, at);
ANALYZE t;
-- prepared: 60 | j % 50, date '2024-01-01' + j % 40
SELECT id FROM t WHERE device = $1 ORDER BY at DESC LIMIT 20;
SELECT sum(v) FROM t WHERE at >= $2::date AND at < $2::date + 7;

-- name: domains_enums_generated
-- n: 100 inserts before one Sync
-- setup:
CREATE DOMAIN mail AS text CHECK (VALUE ~ '^[^@ ]+@[^@ ]+\.[a-z]+$');
CREATE TYPE state AS ENUM ('draft', 'sent', 'paid');
CREATE TYPE address AS (street text, zip int);
CREATE TABLE t (id int PRIMARY KEY, mail mail NOT NULL, state state, address address, net numeric(12, 2) CHECK (net >= 0), gross numeric GENERATED ALWAYS AS (round(net * 1.19, 2)) STORED,
  UNIQUE (mail) DEFERRABLE INITIALLY DEFERRED);
-- pipelined: {n} | i, 'p' || i || '@example.org', (ARRAY['draft', 'sent', 'paid'])[1 + j % 3], format('(Main,%s)', j), j / 3.0
INSERT INTO t VALUES ($1, $2, $3, $4, $5);
-- check:
SELECT state, sum(gross), max((address).zip) FROM t GROUP BY 1;

-- name: text_search_prefix_phrase
-- n: 1000 articles, with an index on an expression
-- setup:
CREATE TABLE t (id int PRIMARY KEY, body text);
INSERT INTO t SELECT k, (SELECT string_agg(translate((1000 + (k * 31 + g * g * 17) % 8999)::text, '0123456789', 'bdfgkmnprt'), ' ' ORDER BY g) FROM generate_series(1, 15) g) FROM generate_series(1, {n}) k;
CREATE INDEX ON t USING gin (to_tsvector('simple', body));
ANALYZE t;
-- unprepared: 60 | translate((100 + j * 7)::text, '0123456789', 'bdfgkmnprt') || ':*', translate(format('%s %s', 1017 + j * 31, 1068 + j * 31), '0123456789', 'bdfgkmnprt')
SELECT count(*) FROM t WHERE to_tsvector('simple', body) @@ to_tsquery('simple', $1);
SELECT id FROM t WHERE to_tsvector('simple', body) @@ phraseto_tsquery('simple', $2);

-- name: serializable_with_rollback
-- n: 50 reads in a transaction, each followed by a write that stays and one that is undone
-- setup:
CREATE TABLE t (id int PRIMARY KEY, team int, hours int);
INSERT INTO t SELECT g, g / 10, 0 FROM generate_series(1, 10000) g;
CREATE INDEX ON t (team);
ANALYZE t;
-- once:
BEGIN ISOLATION LEVEL SERIALIZABLE;
-- prepared: {n} | j
SELECT sum(hours) FROM t WHERE team = $1;
UPDATE t SET hours = hours + 1 WHERE id = $1 * 10;
SAVEPOINT attempt;
DELETE FROM t WHERE team = $1;
ROLLBACK TO attempt;
RELEASE attempt;
-- once:
COMMIT;

-- name: catalog_columns_of_a_table
-- n: 20 tables; the queries of Rails and of psql
-- setup:
SELECT string_agg(format('CREATE TABLE t%s (id bigserial PRIMARY KEY, name text UNIQUE, state text DEFAULT ''new'', price numeric(10, 2), at timestamptz)', g), ';') FROM generate_series(1, {n}) g GROUP BY g / 50 \gexec;
ANALYZE;
-- literal: 40 | 't' || 1 + j % 20, '^(t' || 1 + j % 20 || ')$'
SELECT a.attname, format_type(a.atttypid, a.atttypmod), pg_get_expr(d.adbin, d.adrelid), a.attnotnull, a.atttypid, c.collname, col_description(a.attrelid, a.attnum)
  FROM pg_attribute a LEFT JOIN pg_attrdef d ON a.attrelid = d.adrelid AND a.attnum = d.adnum LEFT JOIN pg_type t ON a.atttypid = t.oid
  LEFT JOIN pg_collation c ON a.attcollation = c.oid AND a.attcollation <> t.typcollation WHERE a.attrelid = $1::regclass AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum;
SELECT DISTINCT i.relname, d.indisunique, d.indkey::text, pg_get_indexdef(d.indexrelid), d.indisvalid FROM pg_class t JOIN pg_index d ON t.oid = d.indrelid JOIN pg_class i ON d.indexrelid = i.oid
  LEFT JOIN pg_namespace n ON n.oid = t.relnamespace WHERE i.relkind IN ('i', 'I') AND NOT d.indisprimary AND t.relname = $1 AND n.nspname = ANY (current_schemas(false)) ORDER BY i.relname;
SELECT n.nspname, c.relname FROM pg_class c LEFT JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.relname OPERATOR(pg_catalog.~) $2 COLLATE pg_catalog.default AND pg_table_is_visible(c.oid) ORDER BY 1, 2;

-- name: catalog_information_schema
-- n: 10 tables
-- setup:
SELECT format('CREATE TABLE t%s (id serial PRIMARY KEY, up int REFERENCES t%s, name varchar(40) UNIQUE, price numeric(10, 2))', k, greatest(k - 1, 1)) FROM generate_series(1, {n}) k \gexec;
ANALYZE;
-- unprepared: 10 | 't' || j
SELECT column_name, data_type, is_nullable, column_default, character_maximum_length FROM information_schema.columns WHERE table_schema = 'public' AND table_name = $1;
SELECT k.column_name, u.table_name, u.column_name FROM information_schema.table_constraints c JOIN information_schema.key_column_usage k USING (constraint_schema, constraint_name)
  JOIN information_schema.constraint_column_usage u USING (constraint_schema, constraint_name) WHERE c.constraint_type = 'FOREIGN KEY' AND c.table_name = $1;

-- name: table_with_many_columns
-- n: 100 columns
-- setup:
SELECT 'CREATE TABLE t (id int PRIMARY KEY, ' || string_agg(format('c%s int DEFAULT %1$s', g), ', ') || ')' FROM generate_series(1, {n}) g \gexec;
INSERT INTO t (id) SELECT generate_series(1, 500);
ANALYZE t;
-- unprepared: 30 | j, i
INSERT INTO t (id, c7) VALUES ($2, 0);
UPDATE t SET c50 = c50 + 1 WHERE id = $1;
SELECT * FROM t WHERE id = $1;
SELECT sum(c99) FROM t;

-- name: planner_star_join
-- n: 3000 facts with eight dimensions
-- setup:
SELECT format('CREATE TABLE d%s (id int PRIMARY KEY, name text); INSERT INTO d%1$s SELECT g, ''n'' || g %% 40 FROM generate_series(0, 499) g; ANALYZE d%1$s', k) FROM generate_series(1, 8) k \gexec;
CREATE TABLE f (id int PRIMARY KEY, a int, b int, c int, d int, e int, f int, g int, h int, amount int);
INSERT INTO f SELECT k, k % 499, k % 491, k % 487, k % 479, k % 467, k % 463, k % 461, k % 457, k % 100 FROM generate_series(1, {n}) k;
CREATE INDEX ON f (h);
ANALYZE f;
-- literal: 10 | 'n' || j
SELECT d1.name, sum(amount), max(d2.name || d3.name || d5.name || d6.name || d7.name) FROM f JOIN d1 ON d1.id = a JOIN d2 ON d2.id = b JOIN d3 ON d3.id = c JOIN d4 ON d4.id = d
  JOIN d5 ON d5.id = e JOIN d6 ON d6.id = f.f JOIN d7 ON d7.id = g JOIN d8 ON d8.id = h WHERE d8.name = $1 AND d4.name < 'n3' GROUP BY 1;
