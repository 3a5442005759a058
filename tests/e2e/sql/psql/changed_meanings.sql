-- Where Quorate cannot keep what a name or a descriptor meant, it refuses.
\set VERBOSITY sqlstate
CREATE TYPE pair AS (a int, b int);
CREATE FUNCTION first_of(p pair) RETURNS int RETURN p.a;
ALTER TYPE pair RENAME ATTRIBUTE b TO c;
ALTER TYPE pair RENAME ATTRIBUTE a TO b;
SELECT first_of((1, 2));
BEGIN;
SELECT lo_from_bytea(500, 'first');
SELECT lo_open(500, x'40000'::int);
SELECT lo_put(500, 0, 'later');
SELECT encode(loread(0, 5), 'escape');
ROLLBACK;
-- A definition that reads a table may also get that table's rows as values. Each selects another field.
\set QUIET on
CREATE TABLE crate (passed int, called int, stored int, cast_to int, whole int, plain int);
CREATE TABLE shelf (c crate);
CREATE FUNCTION crates() RETURNS SETOF crate LANGUAGE sql AS 'TABLE crate';
CREATE FUNCTION weigh(p crate) RETURNS bigint RETURN p.passed + (SELECT count(*) FROM crate);
CREATE VIEW of_column AS SELECT stored(c) FROM shelf, crate;
CREATE VIEW of_cast AS SELECT cast_to('(1,2,3,4,5,6)'::crate) FROM crate;
CREATE VIEW of_whole AS SELECT (r).whole FROM (SELECT crate AS r FROM crate) s;
CREATE VIEW of_table AS SELECT plain FROM crate;
ALTER TABLE crate RENAME plain TO follows;
ALTER TABLE crate RENAME passed TO passed2;
ALTER TABLE crate RENAME stored TO stored2;
ALTER TABLE crate RENAME cast_to TO cast_to2;
ALTER TABLE crate RENAME whole TO whole2;
CREATE VIEW of_call AS SELECT x.called FROM crates() x, crate;
ALTER TABLE crate RENAME called TO called2;
