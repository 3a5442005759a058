-- A definition keeps the operators that the search path gave it when it was made.
\pset format unaligned
CREATE SCHEMA x;
CREATE EXTENSION citext SCHEMA x;
CREATE TABLE off_path (a x.citext, b x.citext,
  n text GENERATED ALWAYS AS (nullif(a, b)) STORED,
  d bool GENERATED ALWAYS AS (a IS DISTINCT FROM b) STORED,
  c int GENERATED ALWAYS AS (CASE a WHEN b THEN 1 ELSE 0 END) STORED,
  i bool GENERATED ALWAYS AS (a IN (b, 'y', 'z')) STORED,
  q bool GENERATED ALWAYS AS (a = ANY (ARRAY[b])) STORED,
  r bool GENERATED ALWAYS AS ((a, 1) > (b, 1)) STORED,
  CHECK (CASE a WHEN b THEN false ELSE true END));
CREATE UNIQUE INDEX ON off_path (nullif(a, b)) WHERE a IS DISTINCT FROM b AND a NOT IN (b, b);
SET search_path = public, x;
CREATE TABLE on_path (a citext, b citext,
  n text GENERATED ALWAYS AS (nullif(a, b)) STORED,
  d bool GENERATED ALWAYS AS (a IS DISTINCT FROM b) STORED,
  c int GENERATED ALWAYS AS (CASE a WHEN b THEN 1 ELSE 0 END) STORED,
  i bool GENERATED ALWAYS AS (a IN (b, 'y', 'z')) STORED,
  q bool GENERATED ALWAYS AS (a = ANY (ARRAY[b])) STORED,
  r bool GENERATED ALWAYS AS ((a, 1) > (b, 1)) STORED);
INSERT INTO off_path VALUES ('a', 'A') RETURNING *;
\set VERBOSITY terse
INSERT INTO off_path VALUES ('a', 'A');
ALTER TABLE off_path RENAME b TO b2;
INSERT INTO off_path VALUES ('b', 'B') RETURNING *;
CREATE VIEW compared AS SELECT a IN ('A', 'z') i, a LIKE 'A' l, a BETWEEN 'A' AND 'A' w, (a, 1) = ('A', 1) r,
  a = ANY (SELECT b) s, nullif(a, 'x') n FROM on_path;
RESET search_path;
INSERT INTO on_path VALUES ('a', 'A') RETURNING *;

-- So does its text, for a reader without the extension on the path.
SELECT pg_get_viewdef('compared') AS query \gset
\echo :query
:query

-- What a dump has after GRANT ... ON ALL FUNCTIONS.
CREATE ROLE extension_user;
GRANT ALL ON FUNCTION x.citextin(cstring), x.max(x.citext), x.strpos(x.citext, x.citext) TO extension_user;
GRANT USAGE ON TYPE x.citext TO extension_user;
GRANT ALL ON FUNCTION x.max(int) TO extension_user;
GRANT SELECT ON FUNCTION x.citextin(cstring) TO extension_user;
GRANT ALL ON FUNCTION x.citextin(cstring) TO nobody;
SELECT has_function_privilege('extension_user', 'x.citextin(cstring)', 'EXECUTE');
DROP OWNED BY extension_user;
DROP ROLE extension_user;

-- What schema tools do.
SET client_min_messages = warning;
DO $$ DECLARE e name; BEGIN
  FOR e IN SELECT extname FROM pg_extension LOOP EXECUTE format('CREATE EXTENSION IF NOT EXISTS %I', e); END LOOP;
END $$;
SELECT bool_and(pg_get_functiondef(oid) LIKE 'CREATE OR REPLACE FUNCTION x.' || proname || '(%')
  FROM pg_proc WHERE prokind = 'f' AND pronamespace = 'x'::regnamespace;
SELECT pg_get_functiondef('int4pl'::regproc);
SELECT pg_get_functiondef('x.max(x.citext)'::regprocedure);
SELECT typsubscript FROM pg_type WHERE typname IN ('_citext', 'jsonb', 'name') ORDER BY typname;

CREATE TABLE authors (name x.citext, words tsvector);
CREATE TRIGGER words BEFORE INSERT ON authors FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', name);
INSERT INTO authors VALUES ('Dogs'), (NULL) RETURNING *;
-- Parsed queries are kept, but not mixed up.
SELECT plainto_tsquery(c, t), phraseto_tsquery(c, t)
  FROM unnest('{english,simple,english}'::regconfig[], '{big dogs,big dogs,big dogs}'::text[]) u(c, t);

-- Checks and indexes follow a column to a built-in type.
SET search_path = public, x;
CREATE EXTENSION hstore;
CREATE TABLE moved (c citext CHECK (c IN ('a', 'b')) CHECK (strpos(c, '@') = 0), h hstore CHECK (h ? 'k'));
CREATE UNIQUE INDEX ON moved ((h -> 'k')) WHERE c <> '';
INSERT INTO moved VALUES ('a', 'k=>1');
ALTER TABLE moved ALTER c TYPE varchar, ALTER h TYPE jsonb USING h::jsonb;
DROP EXTENSION hstore;
INSERT INTO moved VALUES ('A', '{"k": "2"}');
INSERT INTO moved VALUES ('b', '{"k": "1"}');
INSERT INTO moved VALUES ('b', '{}');
INSERT INTO moved VALUES ('b', '{"k": "2"}');
