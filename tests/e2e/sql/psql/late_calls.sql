-- A volatile call in a select list runs only for the rows that LIMIT and OFFSET take.
CREATE TABLE t (id int PRIMARY KEY, g int);
INSERT INTO t SELECT i, i % 50 FROM generate_series(1, 500) i;
CREATE SEQUENCE s;
SELECT g, nextval('s') FROM t GROUP BY g ORDER BY count(*), g DESC LIMIT 2;
SELECT id, nextval('s'), rank() OVER (ORDER BY g) FROM t ORDER BY id DESC LIMIT 2;
SELECT id, nextval('s') FROM t ORDER BY g, id LIMIT 2 OFFSET 3;
SELECT * FROM (SELECT id, nextval('s') FROM t) x LIMIT 2;
WITH x AS (SELECT id, nextval('s') FROM t) SELECT * FROM x LIMIT 2;
SELECT nextval('s');
-- With ORDER BY, it runs only for the rows that DISTINCT ON keeps.
ALTER SEQUENCE s RESTART;
SELECT DISTINCT ON (g) g, id, nextval('s') FROM t WHERE g < 3 ORDER BY g, id DESC;
SELECT DISTINCT ON (g % 5, g) id, nextval('s') FROM t ORDER BY g % 5, g, id LIMIT 2 OFFSET 1;
SELECT DISTINCT ON (g) count(*), nextval('s') FROM t GROUP BY g, id % 3 ORDER BY g, 1 LIMIT 1;
CREATE VIEW newest AS SELECT DISTINCT ON (g) g, id, nextval('s') AS n, 1 / (id - 7 + 0 * random()) > 0 AS ok FROM t ORDER BY g, id DESC;
SELECT * FROM newest WHERE g = 7;
SELECT nextval('s');
SELECT g, id, ok FROM newest WHERE id IN (7, 458);
ALTER SEQUENCE s RESTART;
SELECT count(*) FROM (SELECT DISTINCT ON (nextval('s') % 3) id FROM t ORDER BY nextval('s') % 3) x;
SELECT nextval('s');
