-- A role that may create objects cannot make others run its code in place of a built-in or an extension's.
\set VERBOSITY sqlstate
CREATE ROLE intruder;
CREATE SCHEMA later;
GRANT ALL ON SCHEMA public, later TO intruder;
CREATE EXTENSION pgcrypto;
CREATE EXTENSION citext;
SET search_path = public, later;
SET ROLE intruder;
CREATE FUNCTION digest(text, text) RETURNS bytea RETURN 'captured'::bytea;
CREATE OR REPLACE FUNCTION digest(text, text) RETURNS bytea RETURN 'captured'::bytea;
CREATE FUNCTION later.digest(text, text) RETURNS bytea RETURN 'captured'::bytea;
ALTER FUNCTION later.digest SET SCHEMA public;
CREATE FUNCTION other(text, text) RETURNS bytea RETURN 'captured'::bytea;
ALTER FUNCTION other RENAME TO digest;
CREATE FUNCTION never(citext, citext) RETURNS bool RETURN false;
CREATE OPERATOR = (FUNCTION = never, LEFTARG = citext, RIGHTARG = citext);
CREATE OPERATOR later.= (FUNCTION = never, LEFTARG = citext, RIGHTARG = citext);
CREATE FUNCTION to_tsvector(text) RETURNS tsvector RETURN 'captured'::tsvector;
CREATE DOMAIN tsquery AS text CHECK (false);
RESET ROLE;
SELECT encode(digest('a'::text, 'md5'), 'hex'), encode(later.digest('a', 'md5'), 'escape');
SELECT 'a'::citext = 'A'::citext AS equal;
SELECT to_tsvector('b a'::text) = public.to_tsvector('') AS captured, 'a & b'::tsquery;
SELECT 'public.tsquery'::regtype;
DROP OWNED BY intruder;
DROP ROLE intruder;
