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
