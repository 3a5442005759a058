-- Filters and aggregates that leaseholders run: all but the first 256 rows of each scan.
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE DOMAIN amount AS numeric;
CREATE TABLE t (gone int, id int PRIMARY KEY, a int, big bigint, n amount, s varchar, c char(4), b bool, d date, at timestamp, m mood);
INSERT INTO t SELECT 0, i, nullif(i % 7 - 3, 0), 9223372036854775807 - i, (i - 1500) * 0.01, nullif(chr(65 + i % 40), 'C'), i % 3,
  nullif(i % 3, 2) = 1, date '1999-01-01' + i, timestamp '1999-12-01' + i * interval '1 h', (enum_range(NULL::mood))[i % 3]
FROM generate_series(1, 3000) i;
ALTER TABLE t DROP gone;
SELECT count(*), count(a), sum(a), avg(a), min(a), max(a), sum(big), avg(big), sum(n), avg(n), min(n), max(d), min(at) FROM t;
SELECT count(*), sum(a), min(n) FROM t WHERE a > 3;
SELECT m, b, c, count(*), sum(n), count(s) FROM t WHERE a <> 1 GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;
SELECT a FROM t GROUP BY a ORDER BY a;
SELECT a, count(*), grouping(a) FROM t WHERE a > 1 GROUP BY ROLLUP (a) ORDER BY a;
SELECT count(DISTINCT a), count(*) FILTER (WHERE b), max(s COLLATE "C"), max(m), sum(id) FROM t WHERE a < 0;
SELECT id FROM t WHERE n < -5 AND b ORDER BY id DESC LIMIT 2;
SELECT a, (SELECT count(*) FROM t WHERE t.a < v.a AND b) FROM (VALUES (0), (2)) v (a);
SELECT sum(x) FROM (SELECT n, a FROM t WHERE b OFFSET 0) s (y, x) WHERE y > 0;
SELECT sum(x) FROM (SELECT n, a FROM t OFFSET 0) s (y, x);

-- Rows that come back: other scales, NaN, long values, many groups, a column that is newer than the row.
UPDATE t SET n = (ARRAY[1, 1.000, 1e30, 1e-30, -92233720368547758.08])[id - 1999], s = repeat('x', id - 1748) WHERE id BETWEEN 2000 AND 2004;
SELECT sum(n), min(n), max(n) FROM t;
UPDATE t SET n = 'NaN', d = 'infinity', at = '-infinity', s = '' WHERE id = 2500;
SELECT sum(n), max(n), max(d), min(at) FROM t;
SELECT length(s), count(*) FROM t GROUP BY s HAVING length(s) <> 1 ORDER BY 1;
SET work_mem = '64kB';
SELECT count(*), sum(k), max(k) FROM (SELECT count(*) FROM t GROUP BY n) g (k);
RESET work_mem;
ALTER TABLE t ADD late int DEFAULT 5;
UPDATE t SET late = 6 WHERE id % 100 = 0;
SELECT late, count(*), sum(late) FROM t WHERE late >= 5 GROUP BY late ORDER BY late;

CREATE FUNCTION rows_where(condition text, OUT n bigint) LANGUAGE plpgsql AS $$
BEGIN EXECUTE 'SELECT count(*) FROM t WHERE ' || condition INTO n; END $$;
SELECT c, rows_where(c) FROM unnest(ARRAY[
  'a = -1', '-1 < a', '2 >= a', 'a < 5000000000', 'a < 1.5', 'a = NULL', 'a IS NULL', 's IS NOT NULL', 'a IN (1, NULL, -2)',
  'a NOT IN (1, 2)', 'a NOT IN (1, NULL)', $$a = ANY ('{1,NULL}')$$, $$a <> ANY ('{}')$$, $$a > ALL ('{1,2}')$$, 'a::oid > 5', '1 IN (a, 2)',
  'b', 'NOT b', 'b < true', 'n = 1', 'n BETWEEN -0.015 AND 0.1', $$n < 'NaN'$$, 'n > 1e25', $$s = 'D'$$, $$s < 'a' COLLATE "C"$$,
  $$s < 'b' COLLATE "en-x-icu"$$, $$s::bpchar = 'D '$$, $$c = '1'$$, $$m > 'sad'$$, $$d > '2000-01-01'$$,
  $$d < timestamp '2001-01-01 12:00'$$, $$at < '2000-01-01'$$, 'late = 5', 'a > 0 AND id % 2 = 0', 'id <> 900 AND b']) c;

-- A transaction sees its own writes once.
BEGIN;
UPDATE t SET a = 100 WHERE id = 2900;
DELETE FROM t WHERE id = 2901;
SELECT count(*), sum(a) FROM t WHERE a > -5;
ROLLBACK;

-- A partition with its columns in another order.
CREATE TABLE p (k int, x int, y int) PARTITION BY LIST (k);
CREATE TABLE p1 (y int, k int, x int);
ALTER TABLE p ATTACH PARTITION p1 DEFAULT;
INSERT INTO p SELECT 1, i, -i FROM generate_series(1, 1000) i;
SELECT count(*), sum(y) FROM p WHERE x > 600;
