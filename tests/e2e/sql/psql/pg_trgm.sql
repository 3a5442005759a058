-- The functions, operators and settings of pg_trgm.
CREATE DATABASE letters TEMPLATE template0 LC_CTYPE 'C.UTF-8';
\c letters
SELECT similarity('a', 'b');
CREATE EXTENSION pg_trgm;
SELECT t, show_trgm(t) FROM unnest(ARRAY['', '?!', 'Sea-otter 7', 'aaaa aaaa', 'Größe', 'ВЫДРА', '海獺', NULL]) t;
SELECT a, b, similarity(a, b), word_similarity(a, b), strict_word_similarity(a, b), a % b, a <% b, a %> b, a <<% b, a %>> b
  FROM (VALUES ('otter', 'sea otters swim'), ('river bank', 'Bank'), ('', ''), ('x', NULL)) v (a, b);
SELECT a <-> b, a <<-> b, a <->> b, a <<<-> b, a <->>> b FROM (VALUES ('otter'::varchar, 'sea otters swim')) v (a, b);
-- Few letters, so that trigrams repeat.
SELECT md5(string_agg(concat_ws(' ', similarity(a, b), word_similarity(a, b), strict_word_similarity(a, b)), ' ' ORDER BY i))
  FROM generate_series(1, 1500) i, translate(left(md5(i::text), i % 14), '0123456789def', 'aabbcAé   ab-') a,
    translate(md5((-i)::text), '0123456789def', 'aabbcAé   ab-') b;
CREATE TABLE animal (name text);
CREATE INDEX ON animal USING gist (name gist_trgm_ops);
INSERT INTO animal VALUES ('otter'), ('otters'), ('potter wasp'), ('yak'), (''), (NULL);
SET enable_seqscan = off;
PREPARE alike AS SELECT show_limit(), array_agg(name ORDER BY name) FROM animal WHERE name % 'otter';
EXECUTE alike;
SELECT set_limit(0);
EXECUTE alike;
BEGIN;
SET LOCAL pg_trgm.similarity_threshold = 1;
EXECUTE alike;
ROLLBACK;
SHOW pg_trgm.similarity_threshold;
SELECT set_limit(1.5);
SET pg_trgm.word_similarity_threshold = 0.8;
SET pg_trgm.strict_word_similarity_threshold = 0.4;
SELECT name, 'otter' <% name FROM animal WHERE 'otter' <<% name ORDER BY name <-> 'otter';
SELECT name FROM animal WHERE name ~ 'abc(';
CREATE INDEX ON animal (name) WHERE name % 'otter';
