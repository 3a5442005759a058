-- The names in a RETURN or BEGIN ATOMIC body mean what they meant when the routine was created.
CREATE ROLE clerk;
CREATE SCHEMA north;
CREATE SCHEMA south;
GRANT USAGE ON SCHEMA north TO clerk;
GRANT ALL ON SCHEMA south TO clerk;
CREATE TABLE north.item (id int PRIMARY KEY, name varchar(20), unused int);
CREATE TABLE south.item (LIKE north.item INCLUDING ALL);
INSERT INTO north.item VALUES (1, 'North');
INSERT INTO south.item VALUES (1, 'South');
CREATE SEQUENCE north.counter;
CREATE TYPE north.size AS ENUM ('small', 'large');
CREATE FUNCTION north.tag(text) RETURNS text RETURN 'north ' || $1;
CREATE FUNCTION north.label(north.item) RETURNS text RETURN ' row';
CREATE FUNCTION south.tag(text) RETURNS text RETURN 'south ' || $1;
SET search_path = north;
CREATE FUNCTION first_name() RETURNS text SECURITY DEFINER RETURN (SELECT tag(lower(name)) FROM item WHERE name = 'North');
CREATE FUNCTION others() RETURNS text SECURITY DEFINER
  RETURN concat('large'::size, nextval('counter'), (SELECT last_value > 0 FROM counter), (SELECT min(item.label) FROM item));
CREATE FUNCTION put(k int, v text) RETURNS text SECURITY DEFINER BEGIN ATOMIC
  DELETE FROM item WHERE id = -k;
  INSERT INTO item VALUES (k, v) ON CONFLICT (id) DO UPDATE SET name = excluded.name || item.name;
  INSERT INTO item (id) VALUES (k) ON CONFLICT ON CONSTRAINT item_pkey DO NOTHING;
  MERGE INTO item USING (VALUES (0)) s(n) ON id = n WHEN MATCHED THEN UPDATE SET name = v;
  UPDATE item SET name = name || '!' WHERE id = put.k RETURNING name;
END;
CREATE FUNCTION with_default(t text DEFAULT tag('default')) RETURNS text SECURITY DEFINER RETURN t;
CREATE FUNCTION with_setting() RETURNS text SET search_path = south RETURN (SELECT name FROM item WHERE id = 1);

-- Neither the caller's search path nor its temporary objects count.
SET ROLE clerk;
SET search_path = south, pg_catalog;
CREATE TEMP TABLE item (id int PRIMARY KEY, name text);
CREATE TEMP SEQUENCE counter START 100;
CREATE DOMAIN pg_temp.size AS text CHECK (false);
CREATE FUNCTION south.lower(varchar) RETURNS text RETURN 'the clerk';
CREATE FUNCTION south.never(varchar, varchar) RETURNS bool RETURN false;
CREATE OPERATOR south.= (LEFTARG = varchar, RIGHTARG = varchar, FUNCTION = south.never);
SELECT north.first_name(), north.others(), north.with_default();
SELECT north.put(2, 'a');
SELECT count(*) FROM item;
-- Privileges are checked at the call.
CREATE FUNCTION south.peek() RETURNS bigint RETURN (SELECT count(*) FROM north.item);
\set VERBOSITY terse
SELECT south.peek();
\set VERBOSITY verbose
DROP FUNCTION south.peek;
RESET ROLE;
DISCARD TEMP;
RESET search_path;
SELECT north.with_setting();

-- They follow renames, and new objects take no name from them.
ALTER TABLE north.item RENAME TO thing;
ALTER TABLE north.thing RENAME name TO title;
ALTER TABLE north.thing RENAME id TO name;
ALTER TABLE north.thing ADD v text;
ALTER TABLE north.thing RENAME CONSTRAINT item_pkey TO thing_pkey;
CREATE TABLE north.item (id int PRIMARY KEY, name text);
ALTER FUNCTION north.tag RENAME TO mark;
ALTER FUNCTION north.put RENAME TO store;
ALTER SEQUENCE north.counter RENAME TO numbers;
ALTER TYPE north.size RENAME VALUE 'large' TO 'big';
ALTER SCHEMA north RENAME TO west;
SELECT west.first_name(), west.others();
SELECT west.store(2, 'b');

-- The text that is shown makes the same routine, whatever the search path.
CREATE TABLE log (a int, b int);
CREATE VIEW entries AS SELECT a AS x, b AS y FROM log;
CREATE FUNCTION add_entry(n int, OUT x int, OUT y int) BEGIN ATOMIC
  WITH added AS (INSERT INTO entries (x, y) VALUES (n, 2) RETURNING *) SELECT added.x, added.y FROM added;
END;
ALTER VIEW entries RENAME x TO z;
CREATE OR REPLACE VIEW entries AS SELECT a AS z, b AS y, 0 AS n FROM log;
SELECT * FROM add_entry(1);
SET search_path = '';
DO $$ DECLARE f oid; BEGIN
  FOR f IN SELECT oid FROM pg_proc WHERE proname IN ('first_name', 'others', 'store', 'add_entry') LOOP
    EXECUTE pg_get_functiondef(f);
  END LOOP;
END $$;
RESET search_path;
SELECT west.first_name(), west.others();
SELECT west.store(2, 'c');
SELECT * FROM add_entry(3);
SELECT name, title FROM west.thing ORDER BY 1;

-- What they use can't be dropped or retyped; the rest can.
ALTER TABLE log ADD c int, ADD d int;
CREATE FUNCTION set_c() RETURNS void BEGIN ATOMIC UPDATE log SET c = 1; END;
ALTER TABLE log ALTER c TYPE bigint;
ALTER TABLE log DROP c;
ALTER TABLE log ALTER d TYPE bigint;
ALTER TABLE log DROP d;
SELECT set_c();
ALTER TABLE log DROP c CASCADE;
DROP SEQUENCE west.numbers;
DROP TYPE west.size;
CREATE TABLE tree (a int) PARTITION BY LIST (a);
CREATE TABLE leaf PARTITION OF tree DEFAULT;
CREATE FUNCTION leaves() RETURNS bigint RETURN (SELECT count(*) FROM tree);
DROP TABLE leaf;
SELECT leaves();

-- Recursion, and check_function_bodies.
CREATE FUNCTION fact(n int) RETURNS int RETURN 1;
CREATE OR REPLACE FUNCTION fact(n int) RETURNS int RETURN CASE WHEN n = 0 THEN 1 ELSE n * fact(n - 1) END;
ALTER FUNCTION fact RENAME TO product;
SELECT product(5);
DROP FUNCTION product;
SET check_function_bodies = off;
CREATE FUNCTION early() RETURNS int RETURN (SELECT a FROM missing);
RESET check_function_bodies;

SET client_min_messages = warning;
DROP OWNED BY clerk CASCADE;
DROP ROLE clerk;
