-- System columns, samples, outer aggregates, SEARCH and CYCLE, locks on views, WHERE CURRENT OF.
CREATE TABLE jobs (kind text, id int, n int, PRIMARY KEY (kind, id));
CREATE TABLE edges (a int, b int);
INSERT INTO jobs SELECT 'k' || i % 2, i, i * 10 FROM generate_series(1, 8) i;
INSERT INTO edges VALUES (1, 2), (1, 2), (1, 3), (2, 3), (2, 3), (3, 1), (9, 9), (9, 9);
DELETE FROM jobs WHERE ctid IN (SELECT ctid FROM jobs ORDER BY n DESC LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id, tableoid::regclass;
DELETE FROM jobs WHERE ctid = ANY (ARRAY(SELECT ctid FROM jobs WHERE id = 7)) RETURNING id;
DELETE FROM edges WHERE ctid IN (SELECT ctid FROM edges WHERE a = 9 LIMIT 1) RETURNING a, ctid IS NULL;
DELETE FROM edges x USING edges y WHERE x.ctid < y.ctid AND x.a = 2 AND y.a = 2 RETURNING x.a;
DELETE FROM edges WHERE ctid NOT IN (SELECT min(ctid) FROM edges GROUP BY a, b) RETURNING a;
SELECT e.tableoid::regclass, count(e.ctid), count(*) FROM jobs LEFT JOIN edges e ON a = id GROUP BY 1 ORDER BY 1;
SELECT ctid FROM jobs, edges;
SELECT count(*) FROM jobs TABLESAMPLE SYSTEM (100) LEFT JOIN edges TABLESAMPLE BERNOULLI (0) ON true;
SELECT * FROM jobs TABLESAMPLE BERNOULLI (50) REPEATABLE (1) EXCEPT SELECT * FROM jobs TABLESAMPLE BERNOULLI (50) REPEATABLE (1);
SELECT * FROM jobs TABLESAMPLE BERNOULLI (101);
PREPARE numbers (int) AS SELECT generate_series(1, $1);
CREATE TABLE many (i) AS EXECUTE numbers(1000);
SELECT count(*) BETWEEN 200 AND 400 FROM many TABLESAMPLE BERNOULLI (30);

SELECT kind, (SELECT count(*) + sum(n) FROM edges WHERE a = min(id)) FROM jobs GROUP BY kind ORDER BY 1;
SELECT (SELECT (SELECT max(n)) + min(n)) FROM jobs;
SELECT (SELECT max((SELECT a FROM edges WHERE a = id LIMIT 1))) FROM jobs;
SELECT kind FROM jobs GROUP BY kind HAVING EXISTS (SELECT FROM edges WHERE a = sum(id));
SELECT (SELECT count(*) FILTER (WHERE id > 2)) FROM jobs;
SELECT id FROM jobs WHERE (SELECT max(n)) > 0;
SELECT 1 FROM jobs, LATERAL (SELECT max(n)) s;
SELECT (SELECT count(*) FROM edges WHERE a = id) AS degree, count(*) FROM jobs GROUP BY degree ORDER BY 1;
SELECT id, g.* FROM jobs, generate_series(2, (SELECT max(b) FROM edges WHERE a = id)) WITH ORDINALITY g ORDER BY 1, 2;
SELECT id FROM jobs WHERE (SELECT max(b) FROM edges WHERE a = id) NOT IN (SELECT a FROM edges WHERE a > 1);
SELECT ARRAY(SELECT ARRAY[a, b] FROM edges ORDER BY 1), ARRAY(SELECT ARRAY[1] WHERE false);
SELECT ARRAY(VALUES (ARRAY[1]), (ARRAY[1, 2]));
SELECT u.*, x.b FROM edges x JOIN edges y USING (a) AS u WHERE u.a = 3;
SELECT a FROM edges ORDER BY a USING <=;
SELECT id, (id, 3) = (SELECT * FROM edges WHERE a = 2), (id, 2) > ALL (SELECT * FROM edges WHERE a < 9) FROM jobs ORDER BY 1;
SELECT (min(id), count(*)) = (SELECT 1, 6), (1, 1) < (SELECT 1, 2 WHERE false), (1, NULL) < ANY (SELECT 1, 2) FROM jobs;
INSERT INTO jobs VALUES ('k1', 1) ON CONFLICT (id int4_ops, kind) DO NOTHING;
INSERT INTO jobs VALUES ('k1', 1) ON CONFLICT (id, kind text_pattern_ops) DO NOTHING;
BEGIN;
UPDATE edges SET (a, b) = (SELECT i, i FROM many ORDER BY random() LIMIT 1) RETURNING a = b;
UPDATE edges SET (a, b) = (SELECT i, i FROM many WHERE i <> a ORDER BY random() LIMIT 1) RETURNING a = b;
ROLLBACK;
UPDATE jobs SET (id, n) = (SELECT 60, n + 1 UNION SELECT 60, n + 1) WHERE id = 6 RETURNING *;

WITH RECURSIVE r (v) AS (SELECT 1 UNION ALL SELECT b FROM r JOIN edges ON a = v)
  SEARCH DEPTH FIRST BY v SET o CYCLE v SET again USING path SELECT * FROM r ORDER BY o;
WITH RECURSIVE r (v) AS (SELECT 1 UNION SELECT b FROM edges JOIN r ON a = v)
  SEARCH BREADTH FIRST BY v SET o CYCLE v SET again TO 'y' DEFAULT 'n' USING path SELECT * FROM r ORDER BY o;
WITH RECURSIVE r (v) AS (SELECT 1 UNION SELECT v FROM r) CYCLE w SET again USING path SELECT * FROM r;

CREATE VIEW odd AS SELECT id, n + 1 AS m FROM jobs WHERE kind = 'k1';
SELECT * FROM (SELECT * FROM odd) o ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED;
SELECT * FROM (SELECT * FROM odd ORDER BY id LIMIT 1) o FOR SHARE OF o;
SELECT * FROM (SELECT count(*) FROM odd) o FOR UPDATE;

BEGIN;
DECLARE j CURSOR FOR SELECT n FROM jobs ORDER BY id FOR UPDATE;
DECLARE e CURSOR FOR SELECT b FROM edges WHERE a = 9;
FETCH 2 FROM j;
FETCH e;
UPDATE jobs SET n = 0 WHERE CURRENT OF j RETURNING *;
DELETE FROM edges WHERE CURRENT OF e RETURNING *;
COMMIT;
DROP VIEW odd;
DROP TABLE jobs, edges, many;
