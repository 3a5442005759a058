-- Publications: members, catalogs, replica identities, dependencies and privileges.
CREATE SCHEMA shop;
CREATE TYPE mood AS ENUM ('calm');
CREATE TABLE orders (region text, id int, total numeric, m mood, twice int GENERATED ALWAYS AS (id * 2) STORED, PRIMARY KEY (region, id));
CREATE TABLE shop.visits (at int NOT NULL, page text);
CREATE TABLE events (day int NOT NULL, what text) PARTITION BY RANGE (day);
CREATE TABLE early (what text, day int PRIMARY KEY);
ALTER TABLE events ATTACH PARTITION early FOR VALUES FROM (0) TO (10);
CREATE TABLE late PARTITION OF events DEFAULT;
CREATE UNLOGGED TABLE scratch (a int);
CREATE VIEW totals AS SELECT 1 AS one;
INSERT INTO events VALUES (1, 'a'), (11, 'b');
PREPARE forget AS DELETE FROM shop.visits;
EXECUTE forget;
CREATE PUBLICATION europe FOR TABLE orders (total, id, region) WHERE (region IN ('eu', 'uk') AND id > 0);
CREATE PUBLICATION whole FOR ALL TABLES WITH (publish = 'Insert, truncate');
CREATE PUBLICATION mixed FOR TABLES IN SCHEMA shop, TABLE events;
COMMENT ON PUBLICATION europe IS 'for Dublin';
\dRp
\dRp+ europe
\dRp+ mixed
\d orders
\dn shop
SELECT * FROM pg_publication_tables ORDER BY 1, 2, 3;
SELECT relid::regclass, attrs, pg_get_expr(qual, relid), obj_description(p.oid, 'pg_publication')
  FROM pg_publication p, LATERAL pg_get_publication_tables(p.pubname) WHERE pubname = 'europe';
SELECT pg_describe_object('pg_publication_rel'::regclass, oid, 0) FROM pg_publication_rel ORDER BY 1;
SELECT r, pg_relation_is_publishable(r), pg_get_replica_identity_index(r) FROM unnest('{orders,events,scratch,totals}'::regclass[]) r;

-- Refused definitions.
CREATE PUBLICATION europe;
CREATE PUBLICATION bad WITH (publish = 'merge');
CREATE PUBLICATION bad FOR TABLE totals;
CREATE PUBLICATION bad FOR TABLE scratch;
CREATE PUBLICATION bad FOR TABLE orders (id, id);
CREATE PUBLICATION bad FOR TABLE orders (twice);
CREATE PUBLICATION bad FOR TABLE orders WHERE (m IS NULL);
CREATE PUBLICATION bad FOR TABLE orders WHERE (now() IS NULL);
CREATE PUBLICATION bad FOR TABLE orders WHERE (tableoid > 0);
CREATE PUBLICATION bad FOR TABLE orders WHERE (id);
CREATE PUBLICATION bad FOR TABLE events WHERE (day > 0);
ALTER PUBLICATION whole ADD TABLE orders;
ALTER PUBLICATION europe ADD TABLES IN SCHEMA shop;
ALTER PUBLICATION europe ADD TABLE orders;
ALTER PUBLICATION europe DROP TABLE late;
DROP PUBLICATION IF EXISTS bad;

-- Replica identities.
EXECUTE forget;
CREATE UNIQUE INDEX by_time ON shop.visits (at);
INSERT INTO shop.visits VALUES (1) ON CONFLICT (at) DO UPDATE SET page = 'x';
ALTER TABLE shop.visits REPLICA IDENTITY USING INDEX by_time;
ALTER TABLE shop.visits ALTER at DROP NOT NULL;
ALTER TABLE shop.visits ADD PRIMARY KEY USING INDEX by_time;
EXECUTE forget;
UPDATE events SET what = 'c' WHERE day = 1;
UPDATE events SET what = 'c' WHERE day = 11;
DELETE FROM events;
CREATE TABLE shop.notes (day int REFERENCES early ON DELETE CASCADE);
INSERT INTO shop.notes VALUES (1);
\set SHOW_CONTEXT never
DELETE FROM early WHERE day = 1;
BEGIN;
ALTER PUBLICATION europe SET TABLE orders WHERE (total > 0);
UPDATE orders SET total = 1 WHERE region = 'eu' AND id = 1;
ROLLBACK;
BEGIN;
ALTER TABLE orders REPLICA IDENTITY FULL;
DELETE FROM orders;
ROLLBACK;
DELETE FROM orders;

-- Schema changes.
ALTER TABLE orders RENAME region TO area;
CREATE TABLE twin (LIKE orders INCLUDING ALL);
ALTER PUBLICATION mixed SET (publish_via_partition_root);
DROP PUBLICATION whole;
\c template1
CREATE DATABASE published_copy TEMPLATE postgres;
\c published_copy
SELECT * FROM pg_publication_tables ORDER BY 1, 2, 3;
\c postgres
DROP DATABASE published_copy;
ALTER TABLE orders SET UNLOGGED;
ALTER TABLE orders ALTER total TYPE float8;
ALTER TABLE orders DROP total;
ALTER TABLE orders DROP total CASCADE;
DROP SCHEMA shop CASCADE;
DROP TABLE events;
SELECT (SELECT count(*) FROM pg_publication_rel), (SELECT count(*) FROM pg_publication_namespace);

-- Privileges.
CREATE ROLE editor;
ALTER PUBLICATION europe ADD TABLE twin;
ALTER PUBLICATION europe OWNER TO editor;
SET ROLE editor;
CREATE PUBLICATION own;
DROP PUBLICATION mixed;
ALTER PUBLICATION europe ADD TABLE orders;
ALTER PUBLICATION europe ADD TABLES IN SCHEMA public;
ALTER PUBLICATION europe SET (publish = '');
RESET ROLE;
ALTER PUBLICATION europe RENAME TO "Old World";
DROP ROLE editor;
DROP OWNED BY editor;
DROP ROLE editor;
SELECT pubname, (SELECT count(*) FROM pg_publication_rel) FROM pg_publication;
