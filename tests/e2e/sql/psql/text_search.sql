-- Full-text search. random_search.sh has many more texts and queries.
SET default_text_search_config = english;
SHOW default_text_search_config;
SET default_text_search_config = klingon;
SELECT get_current_ts_config(), 'pg_catalog.german'::regconfig, '{simple,dutch_stem}'::regdictionary[];
SELECT to_tsvector('klingon', 'x');
-- Values
SELECT $$b:3,1A,3C 'it''s' a\ b:20000$$::tsvector, $$!(a | b:*AB) <2> (c <-> d) & e$$::tsquery;
SELECT 'a:0'::tsvector;
SELECT 'a b'::tsquery;
SELECT repeat('x', 2048)::tsvector;
SELECT tsquery_phrase('a', 'b', 20000);
SELECT length(v), strip(v), setweight(v, 'B', '{a,NULL}'), ts_delete(v, 'a'), ts_filter(v, '{a}'), tsvector_to_array(v)
FROM (VALUES ('a:1,2A b c:3'::tsvector)) t (v);
SELECT * FROM unnest('a:1,2A b'::tsvector);
SELECT array_to_tsvector('{b,""}');
SELECT !!'a'::tsquery && 'b' || 'c' <-> 'd', numnode('a & !b'), 'Old maps' @@ 'map'::text, 'Old maps'::text @@ 'old'::tsquery;
CREATE TABLE keyed (v tsvector, q tsquery, a tsvector[], PRIMARY KEY (v, q));
INSERT INTO keyed VALUES ('b:1A', 'x:*A <3> !y', '{a:1,"b c"}'), ('a b c', 'z', NULL), ('b:2', 'z', '{}'), ('b:2', 'y', '{}');
INSERT INTO keyed VALUES ('b:2', 'y:B');
SELECT * FROM keyed ORDER BY v, q;
SELECT v, count(*) FROM keyed WHERE v > 'b' GROUP BY v ORDER BY v DESC;
-- Documents
SELECT * FROM ts_debug('The <b>well-known</b> me@example.org/x v1.2 -3e4');
SELECT to_tsquery('the');
SELECT websearch_to_tsquery('');
SELECT to_tsvector('short ' || repeat('x', 3000));
SELECT to_tsvector(j), to_tsvector(j::jsonb), json_to_tsvector(j, '["key", "numeric", "boolean"]'), ts_headline(j, 'map'),
       ts_headline(j::jsonb, 'map', 'StartSel=[, StopSel="]"')
FROM (VALUES ('{"title": "Old maps", "n" : [1.50, true, null, "the", "a \"map\""]}'::json)) t (j) \gx
SELECT jsonb_to_tsvector('1', '"date"');
SELECT ts_headline('a', 'a', 'MaxWords=2');
SELECT ts_headline('a', 'a', 'MaxWords');
-- Tables
CREATE TABLE page (id int PRIMARY KEY, lang regconfig DEFAULT 'english', title varchar(40), body text, fixed tsvector, own tsvector,
  made tsvector GENERATED ALWAYS AS (setweight(to_tsvector('english', title), 'A') || to_tsvector('english', coalesce(body, ''))) STORED);
CREATE TRIGGER fixed BEFORE INSERT OR UPDATE ON page FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(fixed, 'pg_catalog.simple', title, body);
CREATE TRIGGER own BEFORE INSERT OR UPDATE ON page FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger_column(own, lang, title);
CREATE INDEX ON page USING gin (to_tsvector(body));
CREATE INDEX ON page USING gin (to_tsvector('english', body));
\d page
INSERT INTO page VALUES (1, DEFAULT, 'Rivers', 'Maps of rivers'), (2, 'german', 'Die Häuser', NULL);
COPY page (id, title, body) FROM STDIN;
3	Maps	A river runs by the café
\.
INSERT INTO page VALUES (4, NULL, 'x');
UPDATE page SET fixed = 'kept' WHERE id = 1;
INSERT INTO page (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET body = 'roofs';
SELECT id, fixed, own, made FROM page ORDER BY id;
SELECT id, ts_rank(made, q), ts_headline(body, q) FROM page, websearch_to_tsquery('maps or ships') q WHERE made @@ q ORDER BY id;
SELECT id FROM page WHERE to_tsvector('english', body) @@ phraseto_tsquery('map of river');
SELECT * FROM ts_stat('SELECT made FROM page', 'a');
SELECT * FROM ts_stat('SELECT id FROM page WHERE false');
SELECT ts_rewrite('z & k', $$SELECT q, q || 'other' FROM keyed WHERE a IS NULL$$);
PREPARE by_setting AS SELECT to_tsvector('the rivers');
EXECUTE by_setting;
SET default_text_search_config = simple;
EXECUTE by_setting;
-- Configurations and dictionaries
\dF
\dF+ russian
\dFd+ english*
\dFp
SELECT pg_describe_object('pg_ts_config'::regclass, 'english'::regconfig, 0);
CREATE EXTENSION unaccent;
CREATE TEXT SEARCH DICTIONARY stems (TEMPLATE = snowball);
CREATE TEXT SEARCH DICTIONARY stems (TEMPLATE = snowball, Language = english, color = red);
CREATE TEXT SEARCH DICTIONARY stems (TEMPLATE = snowball, Language = english);
CREATE TEXT SEARCH DICTIONARY stops (TEMPLATE = pg_catalog.simple, STOPWORDS = german, ACCEPT = false);
CREATE TEXT SEARCH CONFIGURATION mine (COPY = english);
CREATE TEXT SEARCH CONFIGURATION mine (PARSER = default);
SELECT to_tsvector('mine', 'The cafés und 12 rivers');
ALTER TEXT SEARCH CONFIGURATION mine ALTER MAPPING FOR word, asciiword WITH unaccent, stops, english_stem;
SELECT to_tsvector('mine', 'The cafés und 12 rivers');
BEGIN;
ALTER TEXT SEARCH CONFIGURATION mine DROP MAPPING IF EXISTS FOR uint, tag;
SELECT to_tsvector('mine', 'The cafés und 12 rivers');
ROLLBACK;
ALTER TEXT SEARCH CONFIGURATION mine ALTER MAPPING REPLACE english_stem WITH stems;
ALTER TEXT SEARCH CONFIGURATION mine ADD MAPPING FOR noun WITH simple;
ALTER TEXT SEARCH DICTIONARY stops (StopWords);
SELECT to_tsvector('mine', 'The cafés und 12 rivers');
COMMENT ON TEXT SEARCH CONFIGURATION mine IS 'without accents';
\dF mine
\dF+ mine
\dFd+ public.*
SET default_text_search_config = mine;
SELECT current_setting('default_text_search_config'), plainto_tsquery('Cafés');
CREATE INDEX plain ON page USING gin (to_tsvector('mine', body));
CREATE VIEW cafes AS SELECT id FROM page WHERE to_tsvector('mine', body) @@ 'cafe';
CREATE SCHEMA s;
ALTER TEXT SEARCH CONFIGURATION mine RENAME TO ours;
ALTER TEXT SEARCH CONFIGURATION ours SET SCHEMA s;
ALTER TEXT SEARCH DICTIONARY stops RENAME TO stems;
SELECT pg_get_indexdef('plain'::regclass), * FROM cafes;
CREATE ROLE searcher;
ALTER TEXT SEARCH DICTIONARY stops OWNER TO searcher;
DROP ROLE searcher;
SET ROLE searcher;
DROP TEXT SEARCH DICTIONARY stems;
CREATE TEXT SEARCH CONFIGURATION theirs (COPY = simple);
SELECT * FROM ts_stat('SELECT made FROM page');
RESET ROLE;
DROP EXTENSION unaccent;
DROP TEXT SEARCH DICTIONARY stems;
DROP TEXT SEARCH DICTIONARY IF EXISTS stems, other CASCADE;
DROP OWNED BY searcher;
DROP ROLE searcher;
BEGIN;
CREATE TEXT SEARCH CONFIGURATION fresh (COPY = dutch);
SET LOCAL default_text_search_config = fresh;
CREATE INDEX ON page (to_tsvector('fresh', title));
ALTER TABLE page ADD added tsvector GENERATED ALWAYS AS (to_tsvector('fresh', title)) STORED;
COMMIT;
SELECT added FROM page WHERE to_tsvector('fresh', title) = to_tsvector('fresh', 'Maps');
