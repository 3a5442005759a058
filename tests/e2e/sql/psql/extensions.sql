-- Where the members of an extension are found, and what depends on them.
CREATE SCHEMA tools;
BEGIN;
CREATE EXTENSION hstore;
SELECT 'a=>1'::hstore;
ROLLBACK;
SELECT 'a=>1'::hstore;
SELECT count(*) FROM pg_type WHERE typname IN ('hstore', 'citext');
CREATE DOMAIN citext AS text;
CREATE EXTENSION citext;
CREATE EXTENSION citext SCHEMA tools;
SELECT 'a'::citext = 'A';
DROP DOMAIN citext;
CREATE TABLE tools.citext ();
CREATE EXTENSION hstore SCHEMA tools;
CREATE EXTENSION unaccent SCHEMA tools;
CREATE EXTENSION pgcrypto SCHEMA tools;

-- Off the search path.
CREATE TABLE page (id int PRIMARY KEY, title tools.citext, meta tools.hstore, aliases tools.citext[]);
INSERT INTO page VALUES (1, 'Café', 'lang=>fr');
SELECT title = 'CAFé', title OPERATOR(tools.=) 'CAFé', title OPERATOR(tools.=) ANY ('{CAFé}'), tools.akeys(meta), meta['lang'] FROM page;
SELECT pg_typeof(max(title)), pg_typeof(tools.max(title)) FROM page;
SELECT meta -> 'lang' FROM page;
SELECT akeys(meta) FROM page;
SELECT tools.akeys(1);
SELECT tools.unaccent('Æsop’s Straße ½ ёж'), tools.unaccent('tools.unaccent', U&'e\0301');
CREATE VIEW with_case AS SELECT id FROM page WHERE title = 'CAFé';

-- Stored definitions keep their meaning.
SET search_path = public, tools;
CREATE VIEW without_case AS SELECT id, unaccent(title), meta -> 'lang' AS lang, digest('a', 'md5') FROM page WHERE title = 'CAFé';
ALTER TABLE page ADD CHECK (title NOT IN ('Home', 'Index')), ALTER meta SET DEFAULT hstore('lang', 'en');
CREATE INDEX ON page ((meta -> 'lang'));
CREATE FUNCTION is_french(h hstore) RETURNS boolean RETURN h -> 'lang' = 'fr' AND exist(h, 'lang');
SELECT * FROM with_case;
\d page
RESET search_path;
ALTER SCHEMA tools RENAME TO "Kit";
SELECT *, is_french('lang=>fr') FROM without_case;
INSERT INTO page VALUES (2, 'HOME');
\d page
SELECT pg_get_viewdef('without_case');
\sf is_french
ALTER EXTENSION hstore SET SCHEMA public;
ALTER EXTENSION hstore UPDATE;
ALTER EXTENSION hstore UPDATE TO '9';
ALTER EXTENSION pg_trgm UPDATE;
SELECT meta -> 'lang' FROM page;

-- The catalogs.
SELECT oid::regtype, typnamespace::regnamespace, typtype, typcategory, typarray::regtype, typinput, typreceive, pg_type_is_visible(oid) FROM pg_type WHERE typname ~ '^_?(citext|hstore)$' ORDER BY typname;
SELECT data_type, udt_schema, udt_name FROM information_schema.columns WHERE table_name = 'page' ORDER BY ordinal_position;
SELECT to_regtype('citext'), 'hstore[]'::regtype, 'akeys'::regproc, '"Kit".max("Kit".citext)'::regprocedure, has_type_privilege('hstore', 'USAGE');
SELECT pg_describe_object(classid, objid, 0) FROM pg_depend JOIN pg_extension e ON e.oid = refobjid
WHERE extname = 'citext' AND deptype = 'e' AND classid NOT IN ('pg_proc'::regclass, 'pg_operator'::regclass) ORDER BY 1;
SELECT oprname, oprcode FROM pg_operator WHERE oprleft = 'hstore'::regtype AND oprright = 'text'::regtype ORDER BY 1;
SELECT * FROM pg_available_extensions() WHERE name = 'citext';
SELECT * FROM pg_available_extension_versions() WHERE name = 'hstore' AND version = '1.8';
\df akeys

-- PostgreSQL grants this, and Quorate refuses it.
DO $$ BEGIN GRANT EXECUTE ON FUNCTION akeys(hstore) TO PUBLIC; EXCEPTION WHEN feature_not_supported THEN END $$;

-- Dropping.
DROP TYPE hstore;
DROP FUNCTION akeys;
DROP EXTENSION unaccent;
DROP EXTENSION unaccent CASCADE;
DROP EXTENSION hstore;
DROP EXTENSION hstore CASCADE;
\set VERBOSITY terse
DROP SCHEMA "Kit" CASCADE;
\d page

-- The owner of a database may install them.
CREATE ROLE tenant;
SET ROLE tenant;
CREATE EXTENSION citext;
RESET ROLE;
ALTER DATABASE postgres OWNER TO tenant;
SET ROLE tenant;
CREATE EXTENSION citext;
CREATE TABLE own (c citext);
DROP EXTENSION citext CASCADE;
RESET ROLE;
REASSIGN OWNED BY tenant TO postgres;
DROP ROLE tenant;
