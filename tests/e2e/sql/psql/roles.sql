-- Roles and their members.
CREATE ROLE staff;
CREATE USER ann IN ROLE staff CREATEDB CONNECTION LIMIT 5 VALID UNTIL '2100-01-01';
CREATE USER bob NOINHERIT IN ROLE staff PASSWORD '';
CREATE ROLE cat LOGIN CREATEROLE;
CREATE ROLE ann;
CREATE ROLE pg_mine;
CREATE ROLE x LOGIN NOLOGIN;
GRANT ann TO staff;
GRANT staff TO ann;
REVOKE staff FROM cat;
COMMENT ON ROLE staff IS 'Everyone';
BEGIN;
CREATE ROLE "odd one";
ALTER GROUP staff ADD USER "odd one";
SELECT acldefault('s', '"odd one"'::regrole);
SET ROLE "odd one";
ROLLBACK;
SELECT current_user, to_regrole('"odd one"'), pg_has_role('bob', 'staff', 'member'), pg_has_role('bob', 'staff', 'usage');
\du+
SET SESSION AUTHORIZATION cat;
SHOW is_superuser;
CREATE ROLE boss SUPERUSER;
ALTER ROLE postgres PASSWORD 'x';
GRANT postgres TO cat;
DROP ROLE cat;
SET ROLE staff;
SET log_statement = 'all';
SELECT set_config('session_replication_role', 'replica', false);
SELECT rolname FROM pg_authid;
SELECT pg_cancel_backend(pg_backend_pid());
CHECKPOINT;
CREATE DATABASE mine;
CREATE SCHEMA mine;
CREATE TABLE mine (a int);
RESET SESSION AUTHORIZATION;

-- Tables, columns and sequences.
CREATE SCHEMA shop AUTHORIZATION ann;
ALTER DATABASE postgres SET search_path = shop, public;
ALTER ROLE ann SET work_mem = '2MB';
ALTER ROLE ann SET temp_file_limit = '9MB';
ALTER ROLE ann SET work_mem = 'much';
\drds
\c - ann
SHOW work_mem;
ALTER ROLE ann RESET ALL;
ALTER ROLE ann CREATEROLE;
ALTER ROLE bob PASSWORD 'x';
SELECT rolconfig FROM pg_roles WHERE rolname = current_user;
CREATE TABLE item (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text NOT NULL, cost int UNIQUE);
CREATE TABLE note (id serial, words text);
INSERT INTO item (name, cost) VALUES ('pen', 3);
CREATE VIEW cheap AS SELECT name, id FROM item WHERE cost < 5;
CREATE VIEW own WITH (security_invoker = true) AS SELECT cost FROM item;
GRANT SELECT (id, name), UPDATE (name), INSERT (name, cost) ON item TO cat;
GRANT INSERT ON note TO cat;
GRANT SELECT, UPDATE (name) ON cheap TO staff;
GRANT SELECT ON own TO PUBLIC;
GRANT EXECUTE ON item TO cat;
GRANT SELECT (nothing) ON item TO cat;
\dp
\c - postgres
SELECT cost FROM item WHERE id = 1;
PREPARE p AS SELECT cost FROM item;
SET ROLE cat;
TABLE item;
TABLE shop.item;
RESET ROLE;
GRANT USAGE ON SCHEMA shop TO PUBLIC;
SET ROLE cat;
SELECT cost FROM item WHERE id = 1;
EXECUTE p;
SELECT count(*), min(name) FROM item;
SELECT id FROM item ORDER BY cost;
SELECT to_json(item) FROM item;
SELECT 1 FROM item a JOIN item b USING (cost);
SELECT j.cost FROM (item CROSS JOIN (SELECT 1) one) j;
COPY item (name) TO STDOUT;
COPY item TO STDOUT;
UPDATE item SET cost = 1;
UPDATE item SET name = 'ink' RETURNING cost;
UPDATE item SET name = NULL;
INSERT INTO item (name, cost) VALUES ('ink', 9);
INSERT INTO item (name, cost) VALUES ('ink', 3);
INSERT INTO item (name, cost) VALUES ('ink', 3) ON CONFLICT (cost) DO NOTHING;
MERGE INTO item USING (SELECT 1) s ON true WHEN MATCHED THEN DELETE;
MERGE INTO item USING (SELECT 1) s ON false WHEN MATCHED THEN UPDATE SET name = 'x';
SELECT ctid FROM item;
WITH gone AS (DELETE FROM item) SELECT 1;
INSERT INTO note (words) VALUES ('a');
SELECT nextval('item_id_seq');
SELECT setval('note_id_seq', 5);
TABLE note_id_seq;
TABLE own;
TRUNCATE item;
DROP TABLE item;
DROP SCHEMA shop CASCADE;
ALTER TABLE item ADD more int;
ALTER INDEX item_pkey RENAME TO mine;
ALTER TABLE item OWNER TO cat;
CREATE INDEX ON item (name);
COMMENT ON TABLE item IS 'mine';
CREATE TEMP TABLE alike (LIKE item);
CREATE TEMP VIEW peek AS TABLE item;
TABLE peek;
DROP VIEW peek;
GRANT INSERT ON note TO bob;
SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = 'shop' ORDER BY 1, 2;
SET SESSION AUTHORIZATION bob;
TABLE cheap;
BEGIN;
SET LOCAL ROLE staff;
UPDATE cheap SET name = 'nib' RETURNING *, current_user, session_user;
DELETE FROM cheap;
COMMIT;
SELECT current_user;
DISCARD ALL;
REVOKE UPDATE ON item FROM ann;
UPDATE cheap SET name = 'nib';

-- Grant options and default privileges.
GRANT SELECT ON note TO cat WITH GRANT OPTION;
SET ROLE cat;
SELECT 1 FROM note FOR UPDATE;
SELECT 1 FROM (TABLE note) n FOR UPDATE;
GRANT SELECT, INSERT ON note TO bob WITH GRANT OPTION;
SET ROLE bob;
GRANT SELECT ON note TO cat WITH GRANT OPTION;
RESET ROLE;
SELECT grantor::regrole, privilege_type, is_grantable FROM pg_class, aclexplode(relacl) WHERE relname = 'note' AND grantee = 'bob'::regrole;
REVOKE SELECT ON note FROM cat;
REVOKE GRANT OPTION FOR SELECT ON note FROM cat CASCADE;
SELECT has_table_privilege('bob', 'note', 'select'), has_column_privilege('cat', 'item', 'name', 'update'),
  has_schema_privilege('public', 'public', 'create'), relacl @> 'cat=r/ann'::aclitem FROM pg_class WHERE relname = 'note';
ALTER DEFAULT PRIVILEGES FOR ROLE ann IN SCHEMA shop GRANT SELECT ON TABLES TO bob;
ALTER DEFAULT PRIVILEGES FOR ROLE ann GRANT USAGE ON SEQUENCES TO bob;
\ddp
SET ROLE ann;
CREATE TABLE later (id serial);
RESET ROLE;
BEGIN;
GRANT TRIGGER ON ALL TABLES IN SCHEMA shop TO staff;
ALTER TABLE later ADD b int, OWNER TO cat;
COMMIT;
ALTER SEQUENCE later_id_seq OWNER TO bob;
\dp later*
GRANT pg_read_all_data TO cat;
SELECT has_table_privilege('cat', 'item', 'select');

-- Types.
SET ROLE ann;
CREATE TYPE size AS ENUM ('small');
CREATE TYPE pair AS (a int, b int);
REVOKE USAGE ON TYPE size, pair FROM PUBLIC;
SET ROLE cat;
ALTER TABLE later ADD c size[];
ALTER TABLE later ADD c pair;
ALTER TYPE size ADD VALUE 'large';
DROP TYPE pair;
CREATE DOMAIN mine AS int;
RESET ROLE;
ALTER TYPE pair OWNER TO cat;
SELECT typname, typowner::regrole, typacl, has_type_privilege('cat', oid, 'usage') FROM pg_type WHERE typname IN ('size', 'pair') ORDER BY 1;

-- Removing roles.
SELECT classid::regclass, refobjid::regrole, deptype, count(*) FROM pg_shdepend WHERE classid <> 2964 GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;
REVOKE ALL ON later_id_seq FROM bob;
DROP ROLE bob;
REASSIGN OWNED BY ann TO cat;
\dn+ shop
\d
DROP OWNED BY ann;
DROP OWNED BY bob;
DROP OWNED BY cat, staff;
ALTER ROLE ann RENAME TO anna;
DROP ROLE IF EXISTS ann, anna, bob, cat, staff;
\dn shop
