-- Statements that are read by their tokens too: comments between the words, and U&'...' at the end.
CREATE TYPE mood AS ENUM ('', 'b');
ALTER TYPE mood RENAME /* c */ VALUE '' TO 'a';
ALTER TYPE mood ADD VALUE U&'!0063' UESCAPE '!';
SELECT enum_range(NULL::mood);
CREATE FUNCTION last_string() RETURNS text RETURN U&'a\0062c';
CREATE FUNCTION before_comment() RETURNS text RETURN U&'a\0062c' /* it's */ ;
CREATE FUNCTION with_escape() RETURNS text RETURN U&'a!0062c' UESCAPE '!';
CREATE FUNCTION last_name(ab int) RETURNS int RETURN U&"a\0062";
SELECT last_string(), before_comment(), with_escape(), last_name(7);
CREATE TABLE t (ab int);
INSERT INTO t VALUES (3);
CREATE FUNCTION in_body() RETURNS text LANGUAGE plpgsql AS $$
DECLARE n int;
BEGIN
  SELECT U&"a\0062" /* "c" */ INTO n FROM t ORDER BY U&"a\0062";
  RETURN n || U&'a\0062' -- it's
  ;
END $$;
SELECT in_body();
DO $$ DECLARE U&"x" int; BEGIN END $$;

-- What is printed can be run, also after a rename.
CREATE TABLE pairs (id int PRIMARY KEY, b int);
INSERT INTO pairs VALUES (1, 2);
CREATE VIEW v AS SELECT U&"pairs" UESCAPE '!'.*, U&'pairs'::regclass AS r FROM U&"p!0061irs" UESCAPE '!';
CREATE FUNCTION total() RETURNS bigint RETURN (SELECT sum(U&"x" UESCAPE '#'.b) FROM U&"pairs" UESCAPE '!' U&"x" UESCAPE '#');
CREATE PROCEDURE put() BEGIN ATOMIC INSERT INTO pairs VALUES (1, 1) ON CONFLICT (U&"\0069d") DO NOTHING; END;
ALTER TABLE pairs RENAME id TO k;
ALTER TABLE pairs RENAME TO couples;
SELECT pg_get_viewdef('v') AS query, pg_get_functiondef('total'::regproc) AS total, pg_get_functiondef('put'::regproc) AS put \gset
:query;
:total;
:put;
CALL put();
SELECT total();
DROP VIEW v;
DROP ROUTINE total, put;
DROP TABLE couples;
DROP FUNCTION last_string, before_comment, with_escape, last_name, in_body;
DROP TABLE t;
DROP TYPE mood;
