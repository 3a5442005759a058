CREATE TABLE n (id int PRIMARY KEY, ten int, hundred int);
INSERT INTO n SELECT g, g % 10, g % 100 FROM generate_series(1, 4000) g;
CREATE TABLE s (v int);
INSERT INTO s VALUES (1), (2), (NULL);
-- The innermost sub-query refers to the outermost row alone. Run for each row, this takes hours.
SET statement_timeout = '60s';
SELECT count(*) FROM n a, n b WHERE a.hundred = b.hundred
  AND EXISTS (SELECT FROM n c WHERE b.ten = c.ten AND NOT EXISTS (SELECT FROM n d WHERE d.ten = a.hundred));
SELECT v FROM s a WHERE NOT EXISTS (SELECT FROM s b WHERE b.v = a.v AND EXISTS (SELECT FROM s c WHERE c.v > a.v)) ORDER BY 1;
SELECT * FROM s a LEFT JOIN s b ON EXISTS (SELECT FROM s c WHERE c.v = b.v AND EXISTS (SELECT FROM s d WHERE d.v > b.v)) ORDER BY 1, 2;
-- An outer join that refers to a relation beside it.
SELECT * FROM s a, s b LEFT JOIN LATERAL (SELECT a.v FROM s) c ON b.v = c.v WHERE b.v < 2 ORDER BY 1, 2, 3;
SELECT * FROM s a, LATERAL (SELECT a.v LIMIT 1) b LEFT JOIN s c ON b.v < c.v ORDER BY 1, 2, 3;
SELECT * FROM s a, s b FULL JOIN generate_series(2, a.v + 1) c ON b.v = c ORDER BY 1, 2, 3;
SELECT * FROM s a LEFT JOIN (s b LEFT JOIN LATERAL (SELECT a.v + b.v AS v) c ON c.v > 2) ON a.v = b.v ORDER BY 1, 2, 3;
-- Arrays of rows.
SELECT array_agg(ROW(v, 'a b') ORDER BY v), ARRAY[ROW(1)] FROM s;
CREATE TABLE r AS SELECT ROW(1);
