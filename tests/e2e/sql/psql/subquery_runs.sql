-- How often a sub-query runs: once for all rows of a query whose columns it does not use.
CREATE TABLE job (k int, n int, done int DEFAULT 0, PRIMARY KEY (k, n));
INSERT INTO job SELECT i % 3, i FROM generate_series(1, 600) i;
CREATE SEQUENCE runs;
SELECT sequencename, last_value FROM pg_sequences;
CREATE FUNCTION runs_of(query text, OUT answer text, OUT runs bigint) LANGUAGE plpgsql AS $$
BEGIN
  PERFORM setval('runs', 1, false);
  EXECUTE query INTO answer;
  runs = nextval('runs') - 1;
END $$;
CREATE TABLE form (number serial, condition text);
INSERT INTO form (condition) VALUES ('(k, n) = (SELECT 1, %s)'), ('(k, n) < (SELECT 1, %s)'), ('(k, n) <> (SELECT 1, %s)'),
  ('(k, n) IN (SELECT 1, %s)'), ('(k, n) NOT IN (SELECT 1, %s)'), ('n = (SELECT %s)'), ('n = ANY (ARRAY(SELECT %s))'),
  ('n < 9 OR EXISTS (SELECT WHERE %s = 1)'), ('ROW(n) = (SELECT %s)');
SELECT condition, r.* FROM form, runs_of(format('SELECT count(*) FROM job WHERE ' || condition, $$nextval('runs')$$)) r ORDER BY number;
SELECT * FROM runs_of($$SELECT count(*) FROM job WHERE (k, n) < ALL (SELECT 1, nextval('runs'))$$);
-- Once for each row of a query further out.
SELECT condition, r.* FROM form, runs_of(format(
  'SELECT array_agg((SELECT count(*) FROM job WHERE ' || condition || ')) FROM generate_series(0, 2) g', $$g + nextval('runs')$$)) r
ORDER BY number;
SELECT condition, r.* FROM form, runs_of(format(
  'SELECT array_agg(c) FROM generate_series(0, 2) g, LATERAL (SELECT count(*) c FROM job WHERE ' || condition || ') l',
  $$g + nextval('runs')$$)) r
ORDER BY number;
SELECT g, (SELECT count(*) FROM job WHERE n = (SELECT n FROM job WHERE k = g ORDER BY random() LIMIT 1)) FROM generate_series(0, 3) g;
SELECT g FROM generate_series(0, 3) g WHERE EXISTS (SELECT FROM job WHERE n = (SELECT n FROM job WHERE k = g ORDER BY random() LIMIT 1));
SELECT g FROM generate_series(0, 3) g WHERE g IN (SELECT k FROM job WHERE n = (SELECT n FROM job WHERE k = g LIMIT 1 FOR SHARE));
SELECT g, v FROM generate_series(1, 3) g, LATERAL (VALUES ((SELECT g + (random() * 0)::int)), (0)) l (v) ORDER BY 1, 2;
SELECT g, v FROM generate_series(1, 3) g, LATERAL (SELECT (SELECT g + (random() * 0)::int) UNION ALL SELECT 0) l (v) ORDER BY 1, 2;
SELECT g, v FROM generate_series(1, 3) g, LATERAL (SELECT (SELECT g + (random() * 0)::int)) l (v) ORDER BY 1, 2;
SELECT g, (SELECT sum(i) FROM generate_series(1, (SELECT g + (random() * 0)::int)) i) FROM generate_series(1, 3) g;
SELECT k, (SELECT (SELECT max(n) + (random() * 0)::int)), (k, 599) = (SELECT 2, max(n)) FROM job GROUP BY k ORDER BY k;
SELECT * FROM runs_of($$SELECT count(*) FROM job WHERE (k, n) = (SELECT k, nextval('runs') * 0 + n)$$);
SELECT * FROM runs_of($$SELECT array_agg((SELECT count(*) FROM job WHERE k = g AND n IN (SELECT nextval('runs') FROM form)))
  FROM generate_series(0, 2) g$$);
-- An operand that is compared several times.
SELECT operand, r.* FROM unnest(ARRAY['%s', 'g * 0 + %s']) operand, unnest(ARRAY[
  'CASE (SELECT %s) WHEN 9 THEN 9 WHEN g THEN 1 ELSE 0 END', '(SELECT CASE (SELECT %s) WHEN 9 THEN 9 WHEN g THEN 1 END)',
  '((SELECT %s), 0) < (g, 1)', '(SELECT %s) IN (9, 1)']) shape,
  runs_of(format(format('SELECT array_agg(' || shape || ') FROM generate_series(1, 3) g', operand), $$nextval('runs')$$)) r
ORDER BY operand, shape;
-- A queue with a key of two columns.
PREPARE claim AS UPDATE job SET done = 1
WHERE (k, n) = (SELECT k, n FROM job WHERE done = 0 ORDER BY random() LIMIT 1 FOR UPDATE SKIP LOCKED);
EXECUTE claim;
EXECUTE claim;
CREATE VIEW some_job AS SELECT * FROM job WHERE (k, n) = (SELECT k, n FROM job ORDER BY random() LIMIT 1);
SELECT sum(done) FROM job;
INSERT INTO job VALUES (1, 1) ON CONFLICT (k, n) DO UPDATE SET done = 7 WHERE (job.k, job.n) = (SELECT 1, 1)
RETURNING done, (k, n) = (SELECT 1, 1);
MERGE INTO job USING (SELECT 1 i) s ON n = i WHEN MATCHED AND (k, done) = (SELECT 1, 7) THEN DELETE;
DELETE FROM some_job;
SELECT count(*) FROM job WHERE (k, n) = (SELECT k, n FROM job);
SELECT count(*) FROM job WHERE ((k, n) = (SELECT k, n FROM job WHERE false)) IS NULL;
SELECT sequencename, last_value FROM pg_sequences ORDER BY 1;
SET ROLE pg_monitor;
SELECT sequencename, last_value FROM pg_sequences ORDER BY 1;
