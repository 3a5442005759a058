-- Statements that are read by their tokens too: comments between the words, and U&'...' at the end.
CREATE TYPE mood AS ENUM ('', 'b');
ALTER TYPE mood RENAME /* c */ VALUE '' TO 'a';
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
DROP FUNCTION last_string, before_comment, with_escape, last_name, in_body;
DROP TABLE t;
DROP TYPE mood;
