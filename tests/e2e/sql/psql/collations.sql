-- CREATE, ALTER and DROP COLLATION. tests/e2e/random/random_collations.py compares queries.
CREATE SCHEMA other;
CREATE COLLATION no_case (PROVIDER = icu, LOCALE = 'und-u-ks-level2', DETERMINISTIC = false);
CREATE COLLATION by_number (PROVIDER = icu, LOCALE = 'en-u-kn-true');
CREATE COLLATION other.swedish FROM "sv-x-icu";
CREATE COLLATION plain (LC_COLLATE = "C", LC_CTYPE = 'C');
CREATE COLLATION by_number FROM "sv-x-icu";
CREATE COLLATION IF NOT EXISTS plain (LOCALE = 'C');
CREATE COLLATION bad FROM "default";
CREATE COLLATION bad FROM missing;
CREATE COLLATION bad (LOCALE = 'C', DETERMINISTIC = false);
CREATE COLLATION bad (PROVIDER = icu);
CREATE COLLATION bad (PROVIDER = other, LOCALE = 'C');
CREATE COLLATION bad (LC_COLLATE = 'C');
CREATE COLLATION bad (LOCALE = 'C', LC_CTYPE = 'C');
CREATE COLLATION bad (LOCALE = 'C', LOCALE = 'C');
CREATE COLLATION bad (FROM = "C", VERSION = '1');
CREATE COLLATION bad (colour = 'C');
COMMENT ON COLLATION no_case IS 'for names';
SELECT collname, collprovider, collisdeterministic, collencoding, collcollate, colliculocale, obj_description(oid, 'pg_collation'),
  collversion = pg_collation_actual_version(oid), pg_collation_is_visible(oid) FROM pg_collation WHERE oid >= 16384 ORDER BY 1;
SELECT 'Ada' = 'ADA' COLLATE no_case, 'rc9' < 'rc10' COLLATE by_number, 'z' < 'ä' COLLATE other.swedish, upper('é' COLLATE plain);
SELECT 'a' COLLATE swedish;
SELECT 'a' COLLATE no_case = 'b' COLLATE by_number;
SELECT COLLATION FOR ('a'::text), COLLATION FOR ('a' COLLATE other.swedish), COLLATION FOR ('a'::name), COLLATION FOR ('a');
SELECT COLLATION FOR (1);
SET client_min_messages = error;
CREATE COLLATION old (PROVIDER = icu, LOCALE = 'de', VERSION = '1');
SELECT collversion, collversion = pg_collation_actual_version(oid) FROM pg_collation WHERE collname = 'old';
ALTER COLLATION old REFRESH VERSION;
RESET client_min_messages;
ALTER COLLATION old REFRESH VERSION;
ALTER COLLATION old RENAME TO by_number;
CREATE ROLE collator;
SET ROLE collator;
DROP COLLATION old;
CREATE COLLATION mine FROM "C";
RESET ROLE;
ALTER COLLATION old OWNER TO collator;
DROP ROLE collator;
DROP OWNED BY collator;
DROP ROLE collator;
DROP COLLATION old;
DROP COLLATION IF EXISTS old, nowhere.old;

-- A nondeterministic collation decides what is a duplicate, and what a foreign key refers to.
CREATE TABLE account (name text COLLATE no_case PRIMARY KEY, mail text, UNIQUE (mail));
CREATE UNIQUE INDEX one_mail ON account (mail COLLATE no_case);
CREATE TABLE post (author text REFERENCES account ON UPDATE CASCADE ON DELETE CASCADE);
CREATE INDEX ON post (author);
CREATE TABLE vote (voter varchar COLLATE no_case REFERENCES account DEFERRABLE, mail text COLLATE no_case);
CREATE INDEX ON vote (voter);
INSERT INTO account VALUES ('Ada', 'a@x'), ('Bob', 'b@x');
INSERT INTO account VALUES ('ADA', 'c@x');
INSERT INTO account VALUES ('Cy', 'A@X');
INSERT INTO account VALUES ('Cy', 'A@X') ON CONFLICT (mail COLLATE no_case) DO NOTHING;
INSERT INTO account VALUES ('Cy', 'A@X') ON CONFLICT (mail COLLATE by_number) DO NOTHING;
INSERT INTO post VALUES ('ada'), ('BOB');
INSERT INTO post VALUES ('Äda');
INSERT INTO vote VALUES ('bOB');
UPDATE account SET name = 'BoB' WHERE name = 'bob' RETURNING *;
DELETE FROM account WHERE name = 'bob';
BEGIN;
SET CONSTRAINTS ALL DEFERRED;
DELETE FROM account WHERE name = 'bob';
COMMIT;
DELETE FROM account WHERE name = 'ADA';
SELECT lower(author) FROM post;
SELECT name FROM account WHERE name = 'BOB' FOR UPDATE;
SELECT name LIKE 'b%' FROM account;
SELECT name ILIKE 'b%' FROM account;
SELECT name ~ 'b' FROM account;
SELECT strpos(name, 'b') FROM account;
CREATE INDEX ON account (name text_pattern_ops);
CREATE TABLE twice (name text UNIQUE);
INSERT INTO twice VALUES ('a'), ('A');
\set VERBOSITY terse
ALTER TABLE twice ALTER name TYPE text COLLATE no_case;
\set VERBOSITY verbose
CREATE TABLE spread (name text) PARTITION BY HASH (name);
CREATE UNIQUE INDEX ON spread (name COLLATE no_case);
DROP TABLE twice, spread;

-- An index in a collation's order serves ranges and ORDER BY.
CREATE DOMAIN release AS text COLLATE by_number CHECK (VALUE < 'rc100' COLLATE by_number);
CREATE TABLE build (r release PRIMARY KEY, name text, CHECK (name < 'ö' COLLATE other.swedish));
CREATE INDEX by_name ON build (name COLLATE other.swedish DESC);
INSERT INTO build VALUES ('rc9', 'ä'), ('rc10', 'z'), ('rc2', 'a');
INSERT INTO build VALUES ('rc200', 'a');
CREATE FUNCTION sorts(query text) RETURNS bool LANGUAGE plpgsql AS $$DECLARE line text; BEGIN
  FOR line IN EXECUTE 'EXPLAIN ' || query LOOP IF line ~ 'Sort|Filter' THEN RETURN true; END IF; END LOOP; RETURN false; END$$;
SET enable_seqscan = off;
SET enable_bitmapscan = off;
SELECT sorts($$SELECT * FROM build WHERE r > 'rc2' ORDER BY r$$), sorts('SELECT * FROM build ORDER BY r COLLATE "C"'),
  sorts('SELECT * FROM build ORDER BY name COLLATE other.swedish LIMIT 1'), sorts($$SELECT * FROM account WHERE name = 'a'$$);
SELECT * FROM build WHERE r > 'rc2' ORDER BY r;
ALTER TABLE build ALTER r TYPE text;
SELECT r, sorts('SELECT * FROM build ORDER BY r') FROM build ORDER BY r;
RESET enable_seqscan;

-- Definitions follow a rename, and depend on the collation.
CREATE VIEW sorted AS SELECT name COLLATE other.swedish AS name FROM build ORDER BY r COLLATE by_number;
CREATE TABLE shelf (name text) PARTITION BY RANGE (name COLLATE other.swedish);
CREATE TABLE label (id int, name text COLLATE other.swedish, r release);
ALTER COLLATION other.swedish RENAME TO "Svenska";
ALTER COLLATION by_number SET SCHEMA other;
SELECT pg_get_viewdef('sorted'), pg_get_indexdef('by_name'::regclass), pg_get_partkeydef('shelf'::regclass);
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'build_name_check';
SELECT * FROM sorted;
\d label
\dD release
SELECT column_name, collation_schema, collation_name FROM information_schema.columns WHERE table_name = 'label' ORDER BY 1;
SELECT collation_schema, collation_name FROM information_schema.domains WHERE domain_name = 'release';
CREATE PUBLICATION some_labels FOR TABLE label WHERE (name > 'a');
DROP COLLATION other."Svenska";
SET client_min_messages = warning;
DROP COLLATION other."Svenska" CASCADE;
DROP SCHEMA other CASCADE;
RESET client_min_messages;
\d label
\d build

-- A database's own locale.
CREATE DATABASE swedish TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C' LOCALE_PROVIDER icu ICU_LOCALE 'sv';
CREATE DATABASE bad TEMPLATE template0 ICU_LOCALE 'sv';
CREATE DATABASE bad TEMPLATE template0 LOCALE_PROVIDER icu;
CREATE DATABASE bad TEMPLATE template0 LOCALE_PROVIDER other;
\c swedish
CREATE TABLE word (w text PRIMARY KEY CHECK (w < 'Ö'));
INSERT INTO word VALUES ('ä'), ('Z'), ('a');
CREATE TABLE half (w text) PARTITION BY RANGE (w);
CREATE TABLE second_half PARTITION OF half FOR VALUES FROM ('n') TO (MAXVALUE);
INSERT INTO half VALUES ('Z');
CREATE DOMAIN late AS text CHECK (VALUE > 'n') DEFAULT greatest('a', 'Z');
CREATE FUNCTION later(x text DEFAULT greatest('a', 'Z')) RETURNS text RETURN greatest(x, 'b');
CREATE TABLE filled (l late, w text DEFAULT greatest('a', 'Z'));
INSERT INTO filled DEFAULT VALUES;
ALTER TABLE filled ADD added text DEFAULT greatest('a', 'Z');
ALTER DOMAIN late ADD CHECK (VALUE > 'x');
SELECT *, later(), 'Y'::late FROM filled;
\c postgres
CREATE DATABASE copied TEMPLATE swedish;
SELECT datname, datlocprovider, datcollate, datctype, daticulocale, datcollversion = pg_database_collation_actual_version(oid)
  FROM pg_database WHERE datname IN ('swedish', 'copied') ORDER BY 1;
ALTER DATABASE copied REFRESH COLLATION VERSION;
\c copied
SELECT w, upper(w), COLLATION FOR (w) FROM word ORDER BY w;
\c postgres
DROP DATABASE swedish;
DROP DATABASE copied;
-- A new column gets no collation that its query leaves open.
\set VERBOSITY sqlstate
CREATE TABLE two_orders (a text COLLATE "C", b text COLLATE "POSIX");
CREATE TABLE no_order AS SELECT a || b AS both FROM two_orders;
CREATE MATERIALIZED VIEW no_order AS SELECT a || b AS both FROM two_orders;
CREATE VIEW no_order AS SELECT a || b AS both FROM two_orders;
CREATE TABLE one_order AS SELECT (a || b) COLLATE "C" AS both, length(a || b) FROM two_orders;
DROP TABLE two_orders, one_order;
