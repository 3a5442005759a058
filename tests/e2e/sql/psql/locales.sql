-- LC_CTYPE 'C' and COLLATE in an index key were accepted and forgotten.
CREATE DATABASE ascii TEMPLATE template0 ENCODING 'UTF8' LC_COLLATE 'C' LC_CTYPE 'C';
CREATE DATABASE letters TEMPLATE template0 LOCALE 'C' LC_CTYPE 'C.UTF-8';
\c letters
SELECT upper('é'), 'é' ILIKE 'É', 'é' ~ '\w', current_setting('lc_ctype');
\c ascii
SHOW lc_ctype;
SELECT upper('éa'), lower('ÉA'), initcap('éa éb'), 'é' ILIKE 'É', 'é' NOT ILIKE ALL ('{É}'), 'é' ~* 'É', 'é' ~ '\w';
SELECT upper('é' COLLATE "C.utf8"), upper('é'::varchar), upper('é'::char(1)), substring('éa' FROM '\w'), 'é' SIMILAR TO '[[:alpha:]]';
SELECT regexp_replace('éa', '\w', '_', 'g'), regexp_split_to_table('aéb', '\W'), regexp_count('éÉ', 'é', 1, 'i');
-- Every place that computes an expression agrees.
CREATE DOMAIN small AS text CHECK (VALUE = lower(VALUE));
CREATE TABLE person (name text CHECK (name !~ '[[:upper:]]'), nick small, up text GENERATED ALWAYS AS (upper(name)) STORED,
  mark text DEFAULT upper('é'));
CREATE UNIQUE INDEX ON person (lower(name));
CREATE FUNCTION shout(text) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN upper($1); END';
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TRIGGER refuse BEFORE INSERT ON person FOR EACH ROW WHEN (upper(NEW.name) = 'ÉA') EXECUTE FUNCTION refuse();
INSERT INTO person (name, nick) VALUES ('Éa', 'Éa'), ('éa', 'éa');
INSERT INTO person (name) VALUES ('Éa') ON CONFLICT (lower(name)) DO NOTHING;
CREATE VIEW loud AS SELECT upper(name), shout(name) FROM person;
SELECT * FROM person ORDER BY name;
SELECT * FROM loud ORDER BY 1;
SET enable_seqscan = off;
SELECT name FROM person WHERE lower(name) = 'Éa';
RESET enable_seqscan;
PREPARE echo (text) AS SELECT $1;
EXECUTE echo(upper('é'));
SELECT pg_get_viewdef('loud'), pg_get_indexdef('person_lower_idx'::regclass), pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'person_name_check';
CREATE TABLE parted (name text) PARTITION BY LIST (lower(name));
CREATE TABLE accented PARTITION OF parted FOR VALUES IN ('É');
INSERT INTO parted VALUES ('É');
SELECT * FROM parted WHERE lower(name) = lower('É');
-- So do citext, text search, trigrams and like_regex.
CREATE EXTENSION citext;
CREATE EXTENSION pg_trgm;
SELECT 'É'::citext = 'é', 'E'::citext = 'e', 'É'::citext < 'é', 'É'::citext LIKE 'é', 'É'::citext ~ 'é', strpos('aÉ'::citext, 'é');
CREATE TABLE nick (name citext PRIMARY KEY, words tsvector, body text);
CREATE INDEX ON nick USING gin (body gin_trgm_ops);
CREATE TRIGGER words BEFORE INSERT ON nick FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', body);
INSERT INTO nick (name, body) VALUES ('Éa', 'École—Été'), ('éa', 'caféteria');
INSERT INTO nick (name) VALUES ('ÉA');
SELECT name, words FROM nick ORDER BY name;
SELECT count(DISTINCT name), count(*) FILTER (WHERE name IN ('éA', 'b', 'c', 'd', 'e')) FROM nick;
SET enable_seqscan = off;
SELECT name FROM nick WHERE name = 'éA';
SELECT name FROM nick WHERE body LIKE '%aféter%' OR body % 'cole' ORDER BY 1;
RESET enable_seqscan;
SELECT to_tsvector('english', 'Écoles €5 Cats' COLLATE "C.utf8"), to_tsquery('simple', 'ÉA'), ts_lexize('simple', 'ÉA');
SELECT alias, token, lexemes FROM ts_debug('simple', 'É→a');
SELECT show_trgm('Été'), similarity('été', 'ôtô'), word_similarity('t', 'été');
SELECT '"É"'::jsonb @? '$ ? (@ like_regex "é" flag "i")', jsonb_path_query_array('["é", "a"]', '$[*] ? (@ like_regex "\\w")');
-- A copy keeps the letters of its template.
\c letters
CREATE DATABASE copied TEMPLATE ascii;
CREATE DATABASE changed TEMPLATE ascii LC_CTYPE 'C.UTF-8';
SELECT datname, datcollate, datctype FROM pg_database WHERE datname IN ('ascii', 'letters', 'copied') ORDER BY 1;
\c copied
INSERT INTO person (name) VALUES ('Éb') RETURNING up;

\c letters
CREATE TABLE file (id int, name text, icu text COLLATE "en-x-icu", bytes text COLLATE "C");
CREATE INDEX by_column ON file (name COLLATE "C");
CREATE INDEX by_parentheses ON file ((name COLLATE "C"));
CREATE INDEX by_class ON file (icu COLLATE pg_catalog."POSIX" text_pattern_ops DESC, id);
CREATE INDEX by_expression ON file (lower(name) COLLATE "C");
CREATE INDEX by_enclosed ON file (((name || 'x') COLLATE ucs_basic));
CREATE INDEX by_own ON file (bytes COLLATE "C", name COLLATE "default");
CREATE INDEX by_hash ON file USING hash (name COLLATE "C");
ALTER TABLE file ADD CONSTRAINT apart EXCLUDE (name COLLATE "C" WITH =);
CREATE INDEX ON file (id COLLATE "C");
CREATE INDEX ON file (name COLLATE nonsense);
CREATE TABLE alike (LIKE file INCLUDING ALL);
CREATE INDEX by_default ON file (bytes COLLATE "default");
SELECT pg_get_indexdef(indexrelid), indkey, indcollation FROM pg_index WHERE indrelid IN ('file'::regclass, 'alike'::regclass)
  AND indexrelid::regclass::text !~ 'by_enclosed|expr_idx' ORDER BY 1;
SELECT pg_get_indexdef('by_enclosed'::regclass), pg_get_indexdef('by_column'::regclass, 1, false);
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'apart';
SELECT attname, attcollation FROM pg_attribute WHERE attrelid IN ('by_column'::regclass, 'by_own'::regclass) ORDER BY 1, 2;
CREATE UNIQUE INDEX by_unique ON file (name COLLATE "C");
ALTER TABLE file ADD UNIQUE USING INDEX by_unique;
ALTER TABLE file ALTER name TYPE text COLLATE "C";
SELECT pg_get_indexdef('by_column'::regclass);
CREATE TABLE whole (id int, name text) PARTITION BY LIST (id);
CREATE TABLE piece PARTITION OF whole DEFAULT;
CREATE INDEX ON piece (name);
CREATE INDEX ON whole (name COLLATE "C");
SELECT indexdef FROM pg_indexes WHERE tablename = 'piece' ORDER BY 1;
\c postgres
DROP DATABASE ascii;
DROP DATABASE copied;
DROP DATABASE letters;
-- An unknown locale is refused.
\set VERBOSITY sqlstate
CREATE DATABASE bad TEMPLATE template0 LOCALE 'English_United States.1252';
CREATE DATABASE bad TEMPLATE template0 LC_COLLATE 'C' LC_CTYPE 'nowhere';
CREATE DATABASE bad TEMPLATE template0 LOCALE 'C.nothing';
CREATE DATABASE bad TEMPLATE template0 LOCALE 'nowhere' LOCALE_PROVIDER icu ICU_LOCALE 'sv';
CREATE COLLATION bad (LOCALE = 'de_DE@phonebook');
SET lc_messages = 'nowhere';
SET lc_time = 'en_nowhere';
