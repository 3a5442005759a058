-- Storage hints, SET SCHEMA, REINDEX, CREATE SCHEMA with objects, options of views.
CREATE UNLOGGED TABLE cache (id serial PRIMARY KEY WITH (fillfactor = 80), v text) WITH (oids = false, fillfactor = 70);
CREATE INDEX by_v ON cache (v) WITH (deduplicate_items = off);
ALTER TABLE cache SET (autovacuum_vacuum_scale_factor = 0.05, toast.autovacuum_enabled), SET WITHOUT OIDS, CLUSTER ON by_v,
  REPLICA IDENTITY USING INDEX cache_pkey, ALTER v SET STATISTICS 500, ALTER v SET STORAGE EXTERNAL, ALTER v SET (n_distinct = -0.5);
ALTER INDEX by_v SET (fillfactor = 50);
ALTER TABLE cache RESET (fillfactor);
\d cache
SELECT relname, relpersistence, reloptions FROM pg_class WHERE relname ~ '^(cache|by_v)' ORDER BY 1;
SELECT attstattarget, attstorage, 'n_distinct=-0.5' = ANY (attoptions) AS kept FROM pg_attribute WHERE attrelid = 'cache'::regclass AND attname = 'v';
ALTER TABLE cache SET (fillfactor = 5);
ALTER TABLE cache SET (autovacuum_enabled = 7);
ALTER TABLE cache SET (autovacuum_nothing = 7);
ALTER TABLE cache REPLICA IDENTITY USING INDEX by_v;
ALTER INDEX cache SET (fillfactor = 50);
ALTER INDEX IF EXISTS nothing SET (fillfactor = 50);
CREATE TABLE old () WITH (oids);
CREATE TABLE uses (id int REFERENCES cache);
ALTER TABLE cache SET LOGGED;
CREATE TABLE uses (id int REFERENCES cache);
ALTER TABLE cache SET UNLOGGED;
ALTER SEQUENCE cache_id_seq SET UNLOGGED;
INSERT INTO cache (v) VALUES ('a'), ('b');
REINDEX INDEX by_v;
REINDEX TABLE uses;
REINDEX TABLE by_v;
SELECT id FROM cache WHERE v = 'b';

CREATE SCHEMA shop
  CREATE VIEW cheap AS SELECT id, price FROM items WHERE price < 10
  GRANT SELECT ON items TO PUBLIC
  CREATE INDEX ON items (price)
  CREATE TABLE items (id int PRIMARY KEY DEFAULT nextval('numbers'), price int)
  CREATE SEQUENCE numbers;
SHOW search_path;
CREATE SCHEMA broken CREATE TABLE a (x int) CREATE TABLE b (x nothing);
CREATE SCHEMA broken CREATE TABLE public.a (x int);
CREATE SCHEMA broken CREATE INDEX ON cache (v);
CREATE VIEW grouped AS SELECT id, price FROM shop.items GROUP BY id;
ALTER TABLE cache SET SCHEMA shop;
ALTER SEQUENCE shop.cache_id_seq SET SCHEMA public;
ALTER VIEW shop.cheap SET SCHEMA public;
ALTER TABLE shop.items SET SCHEMA public;
ALTER TABLE items SET SCHEMA nowhere;
SELECT relname FROM pg_class WHERE relnamespace = 'shop'::regnamespace ORDER BY 1;
SELECT * FROM grouped;
ALTER TABLE items DROP CONSTRAINT items_pkey;
ALTER TABLE items DROP CONSTRAINT items_pkey CASCADE;

ALTER VIEW cheap ALTER price SET DEFAULT 5;
ALTER VIEW cheap SET (check_option = local, security_barrier);
INSERT INTO cheap DEFAULT VALUES;
INSERT INTO cheap VALUES (7, DEFAULT);
INSERT INTO cheap VALUES (8, 50);
ALTER VIEW cheap RESET (check_option);
INSERT INTO cheap VALUES (8, 50);
SELECT * FROM cheap WHERE 100 / (price - 50) < 0 ORDER BY id;
UPDATE cheap SET price = 6 WHERE 100 / (price - 50) < 0;
SELECT reloptions FROM pg_class WHERE relname = 'cheap';
ALTER VIEW cheap ALTER price SET NOT NULL;
ALTER INDEX shop.by_v OWNER TO postgres;
CREATE TABLE numbered (id int GENERATED ALWAYS AS IDENTITY);
CREATE VIEW renumbered AS TABLE numbered;
ALTER VIEW renumbered ALTER id SET DEFAULT 7;
INSERT INTO renumbered DEFAULT VALUES;
INSERT INTO renumbered VALUES (DEFAULT);
-- The actions of one statement run in passes: drops, types, columns, keys, other constraints.
CREATE TABLE passes (id int PRIMARY KEY, a int, b int, c int);
INSERT INTO passes VALUES (1, 2, 3, 4);
ALTER TABLE passes ADD PRIMARY KEY (a), DROP CONSTRAINT passes_pkey;
ALTER TABLE passes ADD FOREIGN KEY (e) REFERENCES passes (d), ADD UNIQUE (d), ADD d int, ADD e int;
ALTER TABLE passes ADD b text, DROP b;
ALTER TABLE passes ALTER c SET DEFAULT 'x', ALTER c DROP DEFAULT, ALTER c TYPE text;
ALTER TABLE passes ALTER id SET NOT NULL, ALTER id DROP NOT NULL;
INSERT INTO passes (id, a) VALUES (5, 6);
TABLE passes;
SELECT attname, attnotnull FROM pg_attribute WHERE attrelid = 'passes'::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum;
-- A new column's foreign key comes after the keys of its statement.
CREATE TABLE late_key (id int);
INSERT INTO late_key VALUES (1);
ALTER TABLE late_key ADD UNIQUE (id), ADD a int REFERENCES late_key (id);
ALTER TABLE late_key ADD b int DEFAULT 2 REFERENCES late_key (c), ADD c int DEFAULT 1 UNIQUE;
ALTER TABLE late_key ADD b int DEFAULT 1 REFERENCES late_key (c), ADD c int DEFAULT 1, ALTER c SET NOT NULL, ADD PRIMARY KEY (c);
ALTER TABLE late_key ADD IF NOT EXISTS a int REFERENCES late_key (b), ADD CHECK (a > 0);
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'late_key'::regclass ORDER BY 1;
INSERT INTO late_key VALUES (2, 3, 1, 2);
DROP TABLE late_key;
