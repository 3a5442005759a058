-- CREATE DATABASE ... TEMPLATE, and the forms of REINDEX.
CREATE ROLE tester CREATEDB;
CREATE DATABASE mold;
ALTER DATABASE mold SET work_mem = '7MB';
COMMENT ON DATABASE mold IS 'not copied';
\c mold
CREATE SCHEMA shop;
CREATE TYPE size AS ENUM ('s', 'l');
CREATE TABLE shop.item (id serial PRIMARY KEY, name text UNIQUE, sizes size[], sold int4range, home regclass, EXCLUDE USING gist (sold WITH &&));
CREATE INDEX ON shop.item USING gin (sizes);
CREATE VIEW names AS SELECT name FROM shop.item;
INSERT INTO shop.item (name, sizes, sold, home) SELECT 'n' || i, '{s,l}', int4range(i, i + 1), 'names' FROM generate_series(1, 20) i;
GRANT SELECT ON names TO tester;
ALTER DEFAULT PRIVILEGES GRANT INSERT ON TABLES TO tester;
\c postgres
CREATE DATABASE cast1 TEMPLATE missing;
CREATE DATABASE mold TEMPLATE mold;
CREATE DATABASE cast1 TEMPLATE mold STRATEGY other;
BEGIN;
CREATE DATABASE cast1 TEMPLATE mold;
ROLLBACK;
SET ROLE tester;
CREATE DATABASE cast1 TEMPLATE mold;
RESET ROLE;
ALTER DATABASE mold IS_TEMPLATE true ALLOW_CONNECTIONS false;
DROP DATABASE mold;
SET ROLE tester;
CREATE DATABASE cast1 TEMPLATE mold STRATEGY file_copy;
RESET ROLE;
SELECT datname, datdba::regrole, datistemplate, datallowconn, shobj_description(oid, 'pg_database') FROM pg_database WHERE datname IN ('mold', 'cast1') ORDER BY 1;
ALTER DATABASE mold IS_TEMPLATE false;
DROP DATABASE mold;
\c cast1
SELECT current_setting('work_mem') = '7MB';
INSERT INTO shop.item (name) VALUES ('new') RETURNING id;
INSERT INTO shop.item (sold) VALUES ('[3,4)');
SELECT * FROM shop.item WHERE name = 'n7' AND sizes @> '{l}';
CREATE TABLE bare (a int);
\dp
-- REINDEX
CREATE FUNCTION twice(a int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN a; END';
CREATE TABLE parted (a int) PARTITION BY RANGE (a);
CREATE TABLE part PARTITION OF parted DEFAULT;
INSERT INTO parted SELECT generate_series(1, 300);
CREATE INDEX by_twice ON parted (twice(a));
CREATE OR REPLACE FUNCTION twice(a int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN 2 * a; END';
SET enable_seqscan = off;
SELECT a FROM parted WHERE twice(a) = 10;
REINDEX INDEX CONCURRENTLY by_twice;
SELECT a FROM parted WHERE twice(a) = 10;
REINDEX (CONCURRENTLY) TABLE bare;
REINDEX (CONCURRENTLY false, TABLESPACE pg_default) TABLE part;
REINDEX (TABLESPACE missing) TABLE part;
REINDEX SCHEMA CONCURRENTLY public;
REINDEX SCHEMA shop;
REINDEX SCHEMA missing;
REINDEX DATABASE postgres;
REINDEX SYSTEM CONCURRENTLY cast1;
REINDEX SYSTEM cast1;
BEGIN;
REINDEX TABLE CONCURRENTLY part;
ROLLBACK;
BEGIN;
REINDEX SCHEMA shop;
ROLLBACK;
SET ROLE tester;
REINDEX SCHEMA shop;
REINDEX TABLE CONCURRENTLY part;
REINDEX DATABASE cast1;
RESET ROLE;
SELECT count(*) FROM names;
-- template1 is the default.
\c template1
CREATE TABLE everywhere AS SELECT 1 AS one;
CREATE DATABASE cast2;
CREATE DATABASE cast3 TEMPLATE template0;
DROP TABLE everywhere;
\c cast2
TABLE everywhere;
\c cast3
TABLE everywhere;
\c postgres
DROP DATABASE cast1;
DROP DATABASE cast2;
DROP DATABASE cast3;
DROP ROLE tester;
CREATE DATABASE template0;
ALTER DATABASE template1 RENAME TO template0;
