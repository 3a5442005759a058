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
