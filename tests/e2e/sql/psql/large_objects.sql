-- Large objects: their functions, catalogs, transactions and privileges.
SELECT * FROM pg_largeobject_metadata;
SELECT lo_get(1);
CREATE VIEW pages AS SELECT loid, pageno, length(data), md5(data) FROM pg_largeobject ORDER BY 1, 2;
-- The first one of a database, in a transaction that has changed the catalog and is rolled back.
BEGIN;
CREATE TABLE gone (a int);
SELECT lo_create(100);
ROLLBACK;
SELECT lo_create(100), lo_from_bytea(101, 'hello'), lo_create(4000000000);
SELECT lo_create(100);
SELECT count(*) FROM pg_class WHERE relname LIKE 'pg_largeobject%' AND relkind IN ('r', 'S');
SELECT nspname FROM pg_namespace WHERE nspname LIKE '%large%';
SELECT * FROM pg_large_objects.pg_largeobject;

-- Writes across pages, holes, and truncation.
SELECT lo_put(100, 2040, convert_to(repeat('ab', 2100), 'UTF8'));
SELECT lo_put(100, 20000, 'end'), lo_put(100, 2047, 'XY'), lo_put(100, 99999, '');
SELECT * FROM pages;
SELECT length(lo_get(100)), md5(lo_get(100)), lo_get(100, 2038, 12), lo_get(100, 19998, 99),
  lo_get(100, 30000, 1);
SELECT lo_get(100, -1, 1);
SELECT lo_get(100, 0, -1);
BEGIN;
SELECT lo_open(100, x'20000'::int), lo_open(101, x'40000'::int);
SELECT lo_lseek(0, -3, 2), loread(0, 10), lo_tell(0), loread(0, 1), loread(1, -1), loread(1, 2);
SELECT lo_truncate(0, 4096), lo_lseek(0, 0, 2), lo_truncate(0, 9000), lo_lseek(0, -2, 1), loread(0, 4);
SELECT lo_lseek64(0, 5000000000, 0), lowrite(0, 'far'), lo_lseek64(0, -4, 2), loread(0, 9);
SELECT * FROM pages;
\set ON_ERROR_ROLLBACK on
SELECT lo_tell(0);
SELECT lo_lseek(0, 0, 2);
SELECT lo_lseek(0, 0, 3);
SELECT lo_lseek(0, -1, 0);
SELECT lo_get(100);
SELECT lo_truncate64(0, -1);
SELECT lo_lseek64(0, 4398046509055, 0), lowrite(0, 'ab');
SELECT lowrite(1, 'x');
SELECT lo_truncate(1, 0);
SELECT lo_open(100, 1);
SELECT loread(7, 1);
\set ON_ERROR_ROLLBACK off
SELECT lo_truncate(0, 3), lo_close(0), lo_open(101, x'60000'::int);
COMMIT;
SELECT loread(1, 1);
SELECT * FROM pages;

-- Savepoints undo writes and close later descriptors, but restore no position.
BEGIN;
SELECT lo_open(101, x'20000'::int) AS writer, lo_open(101, x'40000'::int) AS reader;
SAVEPOINT s;
SELECT lowrite(0, 'HE'), lo_open(100, x'40000'::int), lo_create(102);
ROLLBACK TO s;
SELECT lo_tell(0), lowrite(0, 'LL');
SELECT encode(lo_get(101), 'escape');
-- A descriptor that only reads shows the object as it was when it was opened.
SELECT encode(loread(1, 10), 'escape');
SELECT lo_open(101, x'40000'::int), encode(loread(2, 10), 'escape');
SELECT lo_unlink(101);
SELECT lo_tell(1);
ROLLBACK;
SELECT oid, lo_get(oid) FROM pg_largeobject_metadata ORDER BY 1;
BEGIN READ ONLY;
\set ON_ERROR_ROLLBACK on
SELECT loread(lo_open(101, x'40000'::int), 2);
COMMENT ON LARGE OBJECT 101 IS 'no';
\set ON_ERROR_ROLLBACK off
COMMIT;

-- In statements that write, in triggers, and in a change of a column's type.
CREATE TABLE files (id int PRIMARY KEY, body oid DEFAULT lo_creat(-1));
INSERT INTO files SELECT g, lo_from_bytea(0, int4send(g)) FROM generate_series(1, 300) g;
INSERT INTO files VALUES (301);
CREATE FUNCTION unlink_body() RETURNS trigger LANGUAGE plpgsql AS
  $$ BEGIN PERFORM lo_unlink(OLD.body); RETURN OLD; END $$;
CREATE TRIGGER unlink_body BEFORE DELETE ON files FOR EACH ROW EXECUTE FUNCTION unlink_body();
DELETE FROM files WHERE id > 2;
SELECT count(*) FROM pg_largeobject_metadata;
SELECT lo_unlink(oid) FROM pg_largeobject_metadata WHERE oid = 4000000000;
SELECT array_agg(body) AS bodies FROM files \gset
ALTER TABLE files ALTER body DROP DEFAULT, ALTER body TYPE bytea USING lo_get(body);
SELECT * FROM files ORDER BY id;
SELECT sum(lo_unlink(body)) FROM unnest(:'bodies'::oid[]) body;
-- New OIDs pass over those that are taken.
SELECT lo_create(0) AS last \gset
SELECT count(lo_create((:last + g)::oid)) FROM generate_series(1, 200) g;
SELECT lo_create(0)::bigint > :last + 200 AS is_free;
SELECT count(lo_unlink(oid)) FROM pg_largeobject_metadata WHERE oid >= :last;

-- Owners, privileges and comments.
CREATE ROLE lo_owner;
CREATE ROLE "lo Reader";
CREATE ROLE lo_heir;
ALTER LARGE OBJECT 101 OWNER TO lo_owner;
ALTER LARGE OBJECT 999 OWNER TO lo_owner;
GRANT INSERT ON LARGE OBJECT 101 TO PUBLIC;
SET ROLE lo_owner;
SELECT lo_create(103);
COMMENT ON LARGE OBJECT 101 IS 'a greeting';
COMMENT ON LARGE OBJECT 100 IS 'not mine';
GRANT SELECT ON LARGE OBJECT 101, 103 TO "lo Reader";
ALTER LARGE OBJECT 101 OWNER TO lo_heir;
SELECT * FROM pg_largeobject;
SET ROLE "lo Reader";
SELECT lo_get(101);
SELECT lo_get(100);
SELECT lo_put(101, 0, 'a');
SELECT lo_open(101, x'20000'::int);
SELECT lo_unlink(101);
GRANT SELECT ON LARGE OBJECT 101 TO lo_heir;
\lo_list+
RESET ROLE;
SET lo_compat_privileges = on;
SET ROLE "lo Reader";
SELECT lo_get(100);
RESET ROLE;
RESET lo_compat_privileges;
SELECT * FROM pg_description WHERE classoid = 'pg_largeobject'::regclass;
SELECT acldefault('L', 10);
DROP ROLE lo_owner;
DROP ROLE "lo Reader";
BEGIN;
REASSIGN OWNED BY lo_owner TO lo_heir;
DROP ROLE lo_owner;
COMMIT;
\lo_list+
DROP OWNED BY "lo Reader";
DROP ROLE "lo Reader";
\lo_list+

-- A copy of the database has them too.
\c template1
CREATE DATABASE lo_copy TEMPLATE postgres;
DROP ROLE lo_heir;
\c lo_copy
\lo_list+
SELECT lo_get(101), lo_create(0) > 16000 AS is_new;
\c postgres
DROP DATABASE lo_copy;
DROP OWNED BY lo_heir;
DROP ROLE lo_heir;
SELECT lo_create(101), obj_description(101, 'pg_largeobject');
SELECT * FROM pages;
