-- Correlated reads of the catalogs, and objects found by OID.
CREATE TABLE parent (id serial PRIMARY KEY, n int CHECK (n > 0), doc json);
CREATE TABLE child (id int REFERENCES parent, note text UNIQUE);
CREATE TYPE pair AS (a int);
CREATE SEQUENCE counter OWNED BY parent.n;
COMMENT ON TYPE pair IS 'a type';
COMMENT ON SEQUENCE counter IS 'a sequence';
COMMENT ON INDEX parent_pkey IS 'an index';
COMMENT ON CONSTRAINT child_id_fkey ON child IS 'a key';
SELECT obj_description('pair'::regtype, 'pg_type'), obj_description('counter'::regclass, 'pg_class'),
  obj_description('parent_pkey'::regclass, 'pg_class');
SELECT conname, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') FROM pg_constraint
  WHERE connamespace = 'public'::regnamespace ORDER BY 1;
SELECT pg_get_serial_sequence('parent', 'n'), pg_get_serial_sequence('pg_class', 'oid');
ALTER SEQUENCE counter OWNED BY child.id;
SELECT pg_get_serial_sequence('parent', 'n'), pg_get_serial_sequence('child', 'id');
CREATE TABLE wanted (i int, name varchar, at bigint);
INSERT INTO wanted VALUES (1, 'parent', 1), (2, NULL, 1), (3, 'child', 2), (4, 'none', 1), (5, 'parent', 65537), (6, 'parent', 3);
SELECT i, ARRAY(SELECT relkind FROM pg_class WHERE relname = name) FROM wanted ORDER BY 1;
SELECT i, attname FROM wanted LEFT JOIN pg_attribute
  ON at = attnum AND attrelid = (SELECT oid FROM pg_class WHERE relname = name) ORDER BY 1;
SELECT i, (SELECT count(*) > i FROM pg_class) FROM wanted ORDER BY 1;
SELECT table_name, column_name FROM information_schema.columns
  WHERE (table_name = 'parent' AND ordinal_position = 2) OR (table_name = 'child' AND ordinal_position = 1)
    OR (table_name = NULL AND ordinal_position = 3) ORDER BY 1;
SELECT count(*) FROM information_schema.columns WHERE domain_name = NULL OR domain_name = 'none';
