-- Functions that wait for the cluster take effect once, wherever they stand.
SET statement_timeout = '60s';
CREATE SEQUENCE a;
CREATE SEQUENCE b;
SELECT nextval('a') || '-' || nextval('b');
SELECT setval('a', 10) + setval('b', 20);
SELECT setval('b', nextval('a') + 100);
SELECT setval('b', (random() * 1e9)::int + 1) > 0;
SELECT nextval('a') / (g - 1) FROM generate_series(1, 1) g;
SELECT currval('a'), setval('b', 1);
SELECT sum(nextval('a')), max(nextval('b')) FILTER (WHERE g % 2 = 0) FROM generate_series(1, 3000) g;
SELECT setval('a', g) % 2 AS odd, count(*) FROM generate_series(1, 5) g GROUP BY 1 ORDER BY 1;
SELECT generate_series(1, 3), nextval('a');
SELECT count(pg_sleep(0.001)::text || pg_sleep(0.001)::text) FROM generate_series(1, 3);
CREATE TABLE t (id int PRIMARY KEY, v text);
INSERT INTO t VALUES (1, repeat('x', 40)), (2, 'y') RETURNING v, txid_current() > 0, setval('a', id);
UPDATE t SET v = v || '!' RETURNING v, nextval('a');
BEGIN;
CREATE SEQUENCE c;
SELECT nextval('c') * 10 + nextval('c');
COMMIT;
DROP SEQUENCE c;
SELECT lastval();
-- The operand of CASE is evaluated once.
CREATE SEQUENCE d RESTART 3;
SELECT CASE nextval('d') WHEN 1 THEN 'one' WHEN 2 THEN 'two' WHEN 3 THEN 'three' END, currval('d');
SELECT count(CASE floor(random() * 3) WHEN 0 THEN 1 WHEN 1 THEN 1 WHEN 2 THEN 1 END) FROM generate_series(1, 200);
CREATE TABLE drawn (id int, v int DEFAULT CASE floor(random() * 2) WHEN 0 THEN 5 WHEN 1 THEN 6 END);
INSERT INTO drawn SELECT generate_series(1, 100);
SELECT count(v) FROM drawn;
-- Calls in a select list come after ORDER BY and LIMIT.
CREATE TABLE n AS SELECT g AS id, g * 7 % 11 AS k FROM generate_series(1, 10) g;
SELECT id, nextval('d') + 0 * k FROM n ORDER BY k DESC LIMIT 3;
SELECT nextval('d'), k FROM n ORDER BY 2 LIMIT 2;
SELECT nextval('d') FROM n WHERE k > 1 LIMIT 1 FOR UPDATE;
INSERT INTO t SELECT nextval('d'), k FROM n WHERE k < 4 ORDER BY k RETURNING *;
SELECT id, (SELECT nextval('d') * 100 + o.id + k FROM n WHERE id > o.id ORDER BY k LIMIT 1) FROM n o WHERE id = 2;
SELECT id, nextval('d') FROM n ORDER BY k OFFSET 8;
-- A held cursor does not hold up schema changes.
DECLARE held CURSOR WITH HOLD FOR SELECT k FROM n ORDER BY k;
ALTER TABLE n ADD x int;
CREATE INDEX ON n (x);
DROP TABLE n;
FETCH 2 FROM held;
SET default_transaction_read_only = on;
SELECT nextval('a');
SELECT setval('a', 1);
SELECT current_setting('no.such', true) IS NULL, current_setting('nosuch', true) IS NULL;
