-- PARTITION BY HASH with a function of the user's.
CREATE FUNCTION initial(word text, seed bigint) RETURNS bigint LANGUAGE sql IMMUTABLE AS 'SELECT ascii(word) # seed';
CREATE OPERATOR CLASS by_initial FOR TYPE text USING hash AS OPERATOR 1 =, FUNCTION 2 initial(text, bigint);
CREATE TABLE bad (n int) PARTITION BY HASH (n by_initial);
CREATE TABLE words (word varchar, n int) PARTITION BY HASH (word by_initial, n);
CREATE TABLE words_0 PARTITION OF words FOR VALUES WITH (MODULUS 2, REMAINDER 0);
INSERT INTO words VALUES ('ant', 1), ('bee', 1);
CREATE TABLE words_1 (n int, word varchar);
INSERT INTO words_1 VALUES (1, 'ant'), (1, 'bee');
ALTER TABLE words ATTACH PARTITION words_1 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
TRUNCATE words_1;
ALTER TABLE words ATTACH PARTITION words_1 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
COPY words FROM stdin;
ant	1
ape	1
\N	1
\.
UPDATE words SET word = 'bat' WHERE word = 'ape' AND n = 1;
SELECT tableoid::regclass, * FROM words ORDER BY word;
ALTER OPERATOR CLASS by_initial USING hash RENAME TO initials;
SELECT pg_get_partkeydef('words'::regclass);
DROP OPERATOR CLASS initials USING hash;
DROP OPERATOR CLASS IF EXISTS by_initial USING hash;
