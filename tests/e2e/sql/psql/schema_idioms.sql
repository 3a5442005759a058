-- Idioms that the schemas, functions and tests of public projects rely on.

-- Test frameworks open a cursor for a prepared statement.
CREATE TABLE item (id int PRIMARY KEY, name text, n int);
INSERT INTO item VALUES (1, 'one', 10), (2, 'two', NULL);
CREATE FUNCTION rows_of(statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE c refcursor; r record; out text := '';
BEGIN
  OPEN c FOR EXECUTE statement;
  LOOP FETCH c INTO r; EXIT WHEN NOT FOUND; out := out || to_jsonb(r)::text; END LOOP;
  CLOSE c;
  RETURN out;
END $$;
PREPARE above (int) AS SELECT * FROM item WHERE id > $1 ORDER BY id;
PREPARE bump AS UPDATE item SET n = n + 1 WHERE id = 1 RETURNING n;
PREPARE silent AS UPDATE item SET n = 0;
SELECT rows_of('EXECUTE above(0)'), rows_of('EXECUTE above(5)'), rows_of('EXECUTE bump');
SELECT rows_of('SHOW array_nulls'), rows_of('EXPLAIN SELECT 1') LIKE '{"QUERY PLAN": "Result%';
DO $$ DECLARE c refcursor; BEGIN OPEN c FOR EXECUTE 'EXECUTE silent';
  EXCEPTION WHEN invalid_cursor_definition THEN RAISE INFO 'no rows'; END $$;
DO $$ DECLARE c refcursor; BEGIN OPEN c FOR EXECUTE 'DROP TABLE item';
  EXCEPTION WHEN invalid_cursor_definition THEN RAISE INFO 'no rows'; END $$;
CREATE FUNCTION opened() RETURNS refcursor LANGUAGE plpgsql AS $$
DECLARE c refcursor := 'kept'; BEGIN OPEN c SCROLL FOR EXECUTE 'EXECUTE above(0)'; RETURN c; END $$;
BEGIN;
SELECT opened();
FETCH LAST FROM kept;
DELETE FROM item;
FETCH PRIOR FROM kept;
ROLLBACK;

-- A query without a row empties a row variable, even if a field's domain forbids null.
CREATE DOMAIN handle AS text NOT NULL;
CREATE TABLE person (id int, nick handle);
DO $$ DECLARE p person; c CURSOR FOR SELECT 1, 'x';
BEGIN
  SELECT 1, 'x' INTO p WHERE false;
  RAISE INFO '% %', p, FOUND;
  FOR p IN SELECT 1, 'x' WHERE false LOOP END LOOP;
  OPEN c; FETCH c INTO p; FETCH c INTO p;
  RAISE INFO '%', p;
  SELECT 1, NULL INTO p;
EXCEPTION WHEN not_null_violation THEN RAISE INFO 'a row is checked';
END $$;

-- Monitoring roles read a system view through a function.
CREATE FUNCTION roles_like(text) RETURNS SETOF pg_roles SECURITY DEFINER LANGUAGE sql
  AS 'SELECT * FROM pg_catalog.pg_roles WHERE rolname LIKE $1';
SELECT rolname, rolsuper FROM roles_like('postgres');
SELECT (roles_like('postgres')).rolcanlogin, pg_typeof(roles_like('postgres'));
CREATE VIEW admins AS SELECT rolname FROM roles_like('postgres');
TABLE admins;
CREATE FUNCTION shouted() RETURNS SETOF pg_catalog.pg_namespace LANGUAGE plpgsql AS $$
DECLARE n pg_namespace;
BEGIN
  FOR n IN SELECT * FROM pg_namespace WHERE nspname = 'public' LOOP
    n.nspname := upper(n.nspname);
    RETURN NEXT n;
  END LOOP;
END $$;
SELECT nspname, to_jsonb(s) -> 'nspname' FROM shouted() s;
CREATE FUNCTION label(c information_schema.columns) RETURNS text LANGUAGE sql
  AS $$ SELECT c.table_name || '.' || c.column_name $$;
SELECT label(c) FROM information_schema.columns c WHERE table_name = 'item' ORDER BY ordinal_position;
SELECT oid::regprocedure, pg_get_function_result(oid) FROM pg_proc
  WHERE proname IN ('roles_like', 'shouted', 'label') ORDER BY proname;
SELECT data_type, type_udt_schema, type_udt_name FROM information_schema.routines WHERE routine_name = 'shouted';
SELECT udt_schema, udt_name FROM information_schema.parameters WHERE specific_name LIKE 'label%';
SELECT has_type_privilege('pg_class', 'USAGE');
CREATE TABLE like_class OF pg_class;
DROP TYPE pg_class;
SELECT 'pg_class'::regtype::oid = reltype FROM pg_class WHERE relname = 'pg_class';
DROP FUNCTION roles_like, shouted, label(information_schema.columns) CASCADE;
SELECT 2::information_schema.cardinal_number + 1, 'YES'::information_schema.yes_or_no,
  'a'::information_schema.sql_identifier, 'b'::information_schema.character_data;

-- Scripts for a reading role grant what every role has anyway.
GRANT USAGE ON SCHEMA pg_catalog, information_schema TO pg_monitor;
GRANT SELECT ON pg_stat_database, pg_catalog.pg_class, item TO pg_monitor;
GRANT SELECT ON ALL TABLES IN SCHEMA information_schema TO pg_monitor;
SELECT has_table_privilege('pg_monitor', 'item', 'SELECT');
GRANT SELECT ON pg_class TO nobody_at_all;

-- Test frameworks normalize the name of a type through its modifier.
SELECT format_type('varchar'::regtype, varchartypmodin('{10}')), numerictypmodin('{8,2}'), numerictypmodin('{8}'),
  bpchartypmodin('{1}'), bittypmodin('{3}'), varbittypmodin('{3}'), timetypmodin('{0}'), timetztypmodin('{1}'),
  timestamptypmodin('{2}'), timestamptztypmodin('{3}'), varchartypmodin(NULL);
SELECT varchartypmodin('{0}');
SELECT varchartypmodin('{NULL}');

-- The row of a partition or a child table serves as a row of its parent.
CREATE TABLE reading (at int, value int) PARTITION BY RANGE (at);
CREATE TABLE reading_1 (value int, at int);
ALTER TABLE reading ATTACH PARTITION reading_1 DEFAULT;
CREATE FUNCTION is_high(r reading) RETURNS bool LANGUAGE sql AS 'SELECT r.value > 5';
CREATE FUNCTION keep_high() RETURNS trigger LANGUAGE plpgsql
  AS 'BEGIN RETURN CASE WHEN is_high(NEW) THEN NEW END; END';
CREATE TRIGGER keep_high BEFORE INSERT ON reading FOR EACH ROW EXECUTE FUNCTION keep_high();
INSERT INTO reading VALUES (9, 1), (1, 9);
SELECT r, r::reading FROM reading_1 r;
CREATE TABLE tool (weight int) INHERITS (item);
CREATE TABLE drill () INHERITS (tool);
INSERT INTO drill VALUES (3, 'three', 30, 2);
SELECT d::item, d::tool, NULL::drill::item IS NULL FROM drill d;
SELECT i::tool FROM item i;
DROP TABLE tool CASCADE;

-- An upsert takes all columns of the proposed row.
INSERT INTO item VALUES (2, 'second', 20) ON CONFLICT (id) DO UPDATE SET (id, name, n) = ROW(excluded.*);
UPDATE item SET (n, name) = ROW(v.*), (id) = ROW(item.id) FROM (VALUES (1.6, 'first')) v WHERE id = 1;
UPDATE item SET (name, id, n) = (DEFAULT, v.*) FROM (VALUES (7, 8)) v WHERE id = 2;
UPDATE item SET (n, name) = ROW(item.*);
SELECT * FROM item ORDER BY id;

-- A type's name serves as a function. A cast for a domain is only recorded.
CREATE TYPE mood AS ENUM ('calm', 'glad');
CREATE DOMAIN colour AS int CHECK (VALUE >= 0);
SELECT mood('glad'), public.mood('calm'::text), colour(255), colour('7'::text);
SELECT colour(-1);
SELECT mood(1);
CREATE VIEW moods AS SELECT mood(name) FROM item;
SELECT pg_get_viewdef('moods');
CREATE FUNCTION json(colour) RETURNS json LANGUAGE sql AS 'SELECT to_json(to_hex($1))';
CREATE CAST (colour AS json) WITH FUNCTION json(colour) AS IMPLICIT;
SELECT castfunc::regproc, castcontext FROM pg_cast WHERE castsource = 'colour'::regtype;
SELECT 255::colour::json;
DROP CAST (colour AS json);
CREATE DOMAIN moment AS timestamptz DEFAULT NULL;
SELECT typdefault FROM pg_type WHERE typname = 'moment';

-- The common definition of max() for uuid names a sort operator.
CREATE FUNCTION larger(uuid, uuid) RETURNS uuid LANGUAGE sql STRICT AS 'SELECT greatest($1, $2)';
CREATE AGGREGATE max(uuid) (SFUNC = larger, STYPE = uuid, SORTOP = OPERATOR(>));
SELECT max(md5(id::text)::uuid) FROM item;

-- Rows are dealt out to workers, of which there may be none.
CREATE TABLE worker (id int PRIMARY KEY, alive bool);
INSERT INTO worker VALUES (1, false);
PREPARE deal (int) AS
  WITH living AS (SELECT id, row_number() OVER () AS place FROM worker WHERE alive),
    work AS (SELECT id, row_number() OVER () AS place FROM item)
  UPDATE item SET n = living.id FROM work, living
  WHERE item.id = work.id AND living.place = work.place % (SELECT count(*) - $1 FROM living) + 1;
EXECUTE deal(0);
UPDATE worker SET alive = true;
EXECUTE deal(1);

-- Shards and advisory locks are chosen by hash functions.
SELECT hashint2('-3'), hashint4(-3), hashint8(-5000000000), hashoid(4000000000), hashfloat4(1.5), hashfloat8(0),
  hash_numeric(-12.30), hash_numeric(0), hashname('a'), hashbpchar('a '), uuid_hash(md5('a')::uuid);
SELECT hashint2extended('1', 7), hashint4extended(1, 0), hashint8extended(1, -1), hashoidextended(1, 7),
  hashfloat4extended(0, 7), hashfloat8extended('NaN', 7), hash_numeric_extended(12345.678, 7),
  hashnameextended('a', 7), hashbpcharextended('a', 7), uuid_hash_extended(md5('a')::uuid, 7);

-- The result of a void function is not null.
CREATE FUNCTION wake() RETURNS void LANGUAGE sql AS $$ SELECT pg_notify('jobs', '') $$;
SELECT wake() IS NULL, setseed(0) IS NULL;

SET client_min_messages = warning;
DROP TABLE item, person, reading, worker CASCADE;
DROP TYPE handle, mood, colour, moment CASCADE;
DROP FUNCTION rows_of, opened, keep_high, larger, wake CASCADE;
