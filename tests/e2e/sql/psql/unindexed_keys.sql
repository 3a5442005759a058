-- Foreign keys without an index, where one scan serves many parents.
SET client_min_messages = warning;
CREATE TABLE p (id int PRIMARY KEY, a numeric, b text, UNIQUE (a, b));
CREATE TABLE goes (id int PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE,
                   q int REFERENCES p ON DELETE SET NULL ON UPDATE CASCADE);
CREATE TABLE pair (b text, a numeric, FOREIGN KEY (a, b) REFERENCES p (a, b) ON DELETE CASCADE);
CREATE TABLE stays (p bigint CONSTRAINT stays REFERENCES p DEFERRABLE);
CREATE TABLE wide (p numeric PRIMARY KEY);
CREATE TABLE narrow (p int REFERENCES wide ON DELETE CASCADE);
INSERT INTO p SELECT g, g % 40, 'b' || g / 40 FROM generate_series(1, 1000) g;
INSERT INTO goes SELECT g, nullif(g * 7 % 900, 0), nullif(g * 11 % 1000, 0) FROM generate_series(1, 3000) g;
INSERT INTO pair SELECT b, a + 0.00 FROM p WHERE id % 3 > 0 UNION ALL SELECT b, NULL FROM p WHERE id < 9;
INSERT INTO wide SELECT g / 2.0 FROM generate_series(1, 40) g;
INSERT INTO narrow SELECT generate_series(1, 20);
CREATE VIEW state AS SELECT count(*), sum(id * p::bigint) AS p, sum(id * q::bigint) AS q, (SELECT count(*) FROM pair) AS pairs FROM goes;
BEGIN ISOLATION LEVEL READ COMMITTED;
SAVEPOINT s;
DELETE FROM p WHERE id % 5 > 1;
TABLE state;
ROLLBACK TO s;
UPDATE p SET id = -id WHERE id > 300;
TABLE state;
ROLLBACK TO s;
WITH children AS (DELETE FROM goes WHERE id % 2 = 0), moved AS (UPDATE goes SET p = 998 WHERE id % 10 = 1)
DELETE FROM p WHERE id % 3 = 0;
TABLE state;
ROLLBACK;
BEGIN ISOLATION LEVEL SERIALIZABLE;
DELETE FROM p WHERE id % 5 > 1;
TABLE state;
ROLLBACK;
DELETE FROM wide WHERE p < 10;
SELECT count(*), min(p) FROM narrow;

-- The error names the first parent that has a child.
INSERT INTO stays VALUES (900), (700), (701);
DELETE FROM p;
BEGIN;
SET CONSTRAINTS stays DEFERRED;
DELETE FROM p;
COMMIT;
BEGIN;
SET CONSTRAINTS stays DEFERRED;
DELETE FROM p WHERE id < 700;
INSERT INTO stays VALUES (5000), (5001);
DELETE FROM stays WHERE p = 5000;
COMMIT;
BEGIN;
SET CONSTRAINTS stays DEFERRED;
DELETE FROM p;
INSERT INTO p VALUES (700), (701);
DELETE FROM stays WHERE p = 900;
COMMIT;
TABLE state;

-- A tree, with parents that the cascade adds.
CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree ON DELETE CASCADE);
INSERT INTO tree SELECT g, nullif(g / 2, 0) FROM generate_series(1, 2000) g;
BEGIN ISOLATION LEVEL READ COMMITTED;
DELETE FROM tree WHERE id IN (2, 5, 12, 1999);
SELECT count(*), sum(id) FROM tree;
COMMIT;

-- More children than one scan keeps.
CREATE TABLE long_keys (id text PRIMARY KEY, p int REFERENCES p ON DELETE CASCADE);
INSERT INTO p SELECT generate_series(1, 10);
INSERT INTO long_keys SELECT g || repeat('x', 2000), g % 10 + 1 FROM generate_series(1, 3000) g;
DELETE FROM p WHERE id < 10;
SELECT p, count(*) FROM long_keys GROUP BY p;
DROP VIEW state;
DROP TABLE p, goes, pair, stays, wide, narrow, tree, long_keys;
