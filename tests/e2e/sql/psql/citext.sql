-- citext: text that is compared without its case.
CREATE DATABASE cases TEMPLATE template0 LC_CTYPE 'C.UTF-8';
\c cases
SELECT 'a'::citext;
CREATE EXTENSION citext;
SELECT 'Émile'::citext = 'éMILE', 'a'::citext < 'B', 'a'::citext = 'A'::text, 'a'::citext = 'A'::varchar, 'ab'::citext > 'A';
SELECT citext('Ab'), citext('Ab '::text) || '|', citext('Ab '::char(4)) || '|', true::citext, 12::citext::int, 'Abc'::citext::char(2);

-- Keys.
CREATE TABLE account (name citext PRIMARY KEY, mail citext UNIQUE, tags citext[], visits int DEFAULT 0);
INSERT INTO account VALUES ('Ann', 'Ann@Example.org', '{Red,Blue}'), ('bob', 'BOB@example.org', '{red,BLUE}'), ('Çem', NULL, NULL), ('Dora', 'd@x', '{}');
INSERT INTO account VALUES ('ANN');
INSERT INTO account VALUES ('Eve', 'bob@EXAMPLE.org');
INSERT INTO account VALUES ('Eve'), ('EVE');
COPY account (name) FROM stdin;
çEM
\.
INSERT INTO account VALUES ('BOB') ON CONFLICT (name) DO UPDATE SET visits = 1 RETURNING *;
MERGE INTO account USING (VALUES ('dORA'::citext)) v(n) ON name = n WHEN MATCHED THEN UPDATE SET visits = 2;
SELECT * FROM account ORDER BY name;
SELECT name FROM account WHERE name = 'aNN';
SELECT name, mail FROM account WHERE mail = 'ann@example.ORG';
SELECT mail FROM account WHERE mail > 'B' ORDER BY mail DESC;
SELECT name FROM account WHERE name IN ('ANN', 'ann', 'BOB', 'x', 'y', 'z') ORDER BY 1;
SELECT name FROM account WHERE name = ANY ('{ANN,ann,DORA}') ORDER BY 1;
SELECT name FROM account WHERE name = 'ann'::text OR name LIKE 'B%';
SELECT name FROM account WHERE name::text LIKE 'A%';
SELECT name FROM account ORDER BY name::text;
SELECT name FROM account ORDER BY name COLLATE "en-x-icu";
SELECT min(name), max(mail), pg_typeof(max(name)) FROM account;
UPDATE account SET mail = upper(mail) WHERE name = 'ann';
SELECT mail FROM account WHERE mail = 'ann@example.org';
PREPARE find AS SELECT name FROM account WHERE name = $1;
EXECUTE find('DORA');
SELECT parameter_types FROM pg_prepared_statements;

-- Foreign keys, joins and groups.
CREATE TABLE post (id int PRIMARY KEY, author citext REFERENCES account ON UPDATE CASCADE ON DELETE CASCADE);
INSERT INTO post VALUES (1, 'ANN'), (2, 'ann'), (3, 'Bob'), (4, 'DORA');
INSERT INTO post VALUES (5, 'Nobody');
CREATE TABLE mixed (author text REFERENCES account);
SELECT id, name, author FROM post JOIN account ON name = author ORDER BY id;
SELECT name, author FROM post JOIN account ON name = author WHERE name = 'BOB';
SELECT a.id, b.id FROM post a JOIN post b USING (author) WHERE a.id < b.id;
SELECT count(*) FROM post JOIN account ON name::text = author::text;
SELECT name FROM account WHERE name NOT IN (SELECT author FROM post);
SELECT id, (SELECT p.author || '!' FROM account WHERE name = p.author) FROM post p ORDER BY id;
SELECT id, (SELECT count(*) FROM post q WHERE q.author::text = p.author::text) FROM post p ORDER BY id;
SELECT lower(author), count(*) FROM post GROUP BY author ORDER BY author;
SELECT count(DISTINCT author), (SELECT count(DISTINCT tags) FROM account) FROM post;
SELECT name FROM account EXCEPT SELECT author FROM post;
SELECT id, rank() OVER (ORDER BY author), lower(max(author) OVER (ORDER BY id)) FROM post ORDER BY id;
UPDATE account SET name = 'aNn' WHERE name = 'Ann';
DELETE FROM account WHERE name = 'BOB';
SELECT * FROM post ORDER BY id;
SELECT name, tags @> '{BLUE}', 'RED' = ANY (tags), array_position(tags, 'blue'), array_remove(tags, 'red') FROM account WHERE name = 'ann';
SELECT CASE c WHEN 'AB' THEN 1 END, nullif(c, 'AB'), c IS DISTINCT FROM 'AB', greatest(c, 'AC'), (c, 1) = ('AB', 1), to_json(c) FROM citext('aB') c;

-- Searches.
SELECT c LIKE 'one%', c NOT LIKE '%TWO%', c ~ 'two', c SIMILAR TO 'o%', strpos(c, 'TWO'), replace(c, 'E.', '-'), split_part(c, 'two', 2), translate(c, 'o', '0') FROM citext('One.Two ONE') c;
SELECT regexp_matches(c, 'o(n)e', 'g'), regexp_replace(c, 'ONE', '1', 'c'), regexp_split_to_table(c, 't') FROM citext('One.Two ONE') c;

-- Domains, partitions and changes of type.
CREATE DOMAIN address AS citext CHECK (VALUE ~ '^[a-z]+@');
CREATE DOMAIN labels AS citext[];
CREATE TABLE contact (a address PRIMARY KEY, l labels DEFAULT '{X}') PARTITION BY HASH (a);
CREATE TABLE contact0 PARTITION OF contact FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE contact1 PARTITION OF contact FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO contact VALUES ('A@x'), ('B@x'), ('C@x'), ('D@x');
INSERT INTO contact VALUES ('a@X');
INSERT INTO contact VALUES ('1@x');
SELECT tableoid::regclass, * FROM contact WHERE a IN ('b@X', 'c@X', 'd@X') AND l = '{x}' ORDER BY a;
CREATE TABLE city (country citext) PARTITION BY LIST (country);
CREATE TABLE french PARTITION OF city FOR VALUES IN ('Fr');
INSERT INTO city VALUES ('FR');
SELECT *, (SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE relname = 'french') FROM city WHERE country = 'fr';
CREATE TABLE word (w text PRIMARY KEY, v varchar UNIQUE DEFAULT 'Z' CHECK (v <> ''));
INSERT INTO word VALUES ('Up', 'Left'), ('UP', 'Right');
\set VERBOSITY sqlstate
ALTER TABLE word ALTER w TYPE citext;
\set VERBOSITY verbose
ALTER TABLE word ALTER v TYPE citext, ADD extra citext DEFAULT 'It''s';
SELECT * FROM word WHERE v = 'LEFT' AND extra = 'IT''S';
ALTER TABLE word ALTER v TYPE text;
SELECT * FROM word WHERE v IN ('left', 'Right');
CREATE INDEX ON word (extra citext_pattern_ops);
CREATE INDEX ON word USING hash (extra);
SELECT count(*) FROM word WHERE extra = 'it''S';
CREATE UNIQUE INDEX ON word ((v::citext));
INSERT INTO word VALUES ('Down', 'RIGHT');
SELECT indexdef FROM pg_indexes WHERE tablename = 'word' ORDER BY 1;

-- A row is found by its address also where the search path lacks the operators of its key.
CREATE DOMAIN handle AS citext;
CREATE TABLE seat (who handle, place citext, n int, PRIMARY KEY (who, place));
INSERT INTO seat VALUES ('Ann', 'Aisle', 0);
SET search_path = pg_catalog;
SELECT ctid AS address FROM public.seat \gset
UPDATE public.seat SET n = n + 1 WHERE ctid = :'address' RETURNING *;
UPDATE public.seat SET n = n + 1 WHERE ctid IN (SELECT ctid FROM public.seat) RETURNING *;
BEGIN;
DECLARE seats CURSOR FOR SELECT n FROM public.seat FOR UPDATE;
FETCH seats;
DELETE FROM public.seat WHERE CURRENT OF seats RETURNING *;
COMMIT;
ALTER TABLE public.seat ADD EXCLUDE (who WITH OPERATOR(public.=), place WITH OPERATOR(public.=));
