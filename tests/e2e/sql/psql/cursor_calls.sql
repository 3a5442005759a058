-- A cursor calls a volatile function only for the rows that are fetched. Each call is counted.
\set QUIET on
\pset tuples_only on
\pset format unaligned
CREATE TABLE job (id int PRIMARY KEY, name text);
INSERT INTO job SELECT g, 'job ' || (1000 - g) FROM generate_series(1, 500) g;
CREATE TABLE calls (id int);
CREATE FUNCTION noted(id int) RETURNS int LANGUAGE sql AS 'INSERT INTO calls VALUES (id) RETURNING id';
CREATE VIEW card AS SELECT id, name, noted(id) FROM job ORDER BY id;
CREATE VIEW counted AS SELECT count(*) || ' calls' FROM calls;
BEGIN;
DECLARE c CURSOR FOR SELECT noted(id) FROM job ORDER BY id;
TABLE counted;
FETCH 2 FROM c;
TABLE counted;
MOVE 300 IN c;
FETCH c;
COMMIT;
TABLE counted;
TRUNCATE calls;
-- Sorts, views, conditions, limits and locks
BEGIN;
DECLARE sorted CURSOR FOR SELECT noted(id) FROM job ORDER BY name;
DECLARE viewed CURSOR FOR SELECT noted + 1 FROM card WHERE id > 10;
DECLARE filtered CURSOR FOR SELECT g FROM generate_series(1, 500) g WHERE noted(g) % 3 = 0;
DECLARE limited CURSOR FOR SELECT noted(id) FROM job ORDER BY id LIMIT 3 OFFSET 2;
DECLARE nothing CURSOR FOR SELECT noted(id) FROM job LIMIT 0;
DECLARE locking CURSOR FOR SELECT noted(id) FROM job WHERE id > 20 ORDER BY id FOR UPDATE;
FETCH 2 FROM sorted;
FETCH 2 FROM viewed;
FETCH 2 FROM filtered;
FETCH limited;
FETCH nothing;
FETCH locking;
DELETE FROM job WHERE CURRENT OF locking RETURNING id;
SELECT array_agg(id ORDER BY id) FROM calls;
FETCH ALL FROM limited;
TABLE counted;
ROLLBACK;
-- The query keeps its snapshot, and so does a stable function. A volatile one sees the present.
CREATE FUNCTION jobs_now() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN count(*) FROM job; END';
CREATE FUNCTION jobs_then() RETURNS bigint LANGUAGE plpgsql STABLE AS 'BEGIN RETURN count(*) FROM job; END';
CREATE FUNCTION doubled(id int) RETURNS int LANGUAGE sql AS 'INSERT INTO job VALUES (id + 1000) RETURNING id';
BEGIN ISOLATION LEVEL READ COMMITTED;
DECLARE c CURSOR FOR SELECT id, jobs_now(), doubled(id) FROM job ORDER BY id;
DECLARE kept CURSOR FOR SELECT noted(id), jobs_then() FROM job ORDER BY id;
FETCH c;
DELETE FROM job WHERE id BETWEEN 2 AND 100;
FETCH c;
FETCH kept;
MOVE 497 IN c;
FETCH ALL FROM c;
ROLLBACK;
BEGIN;
DECLARE plain CURSOR FOR SELECT id FROM job ORDER BY id;
DECLARE c CURSOR FOR SELECT doubled(id) FROM job ORDER BY id;
DECLARE later CURSOR FOR SELECT id FROM job ORDER BY id;
FETCH c;
FETCH LAST FROM plain;
FETCH LAST FROM later;
ROLLBACK;
-- An error belongs to its row's fetch, and a rollback undoes the calls of its fetches.
CREATE FUNCTION picky(id int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
  IF id = 4 THEN RAISE 'not %', id; END IF;
  RETURN noted(id);
END $$;
BEGIN;
DECLARE c CURSOR FOR SELECT picky(id) FROM job ORDER BY id;
FETCH c;
SAVEPOINT s;
FETCH c;
ROLLBACK TO s;
FETCH c;
FETCH c;
ROLLBACK TO s;
CLOSE c;
COMMIT;
DELETE FROM calls RETURNING id;
-- A routine fetches, and a routine meets the cursor that has called it.
CREATE FUNCTION next_of(c refcursor) RETURNS int LANGUAGE plpgsql AS 'DECLARE n int; BEGIN FETCH c INTO n; RETURN n; END';
CREATE FUNCTION closing(c refcursor) RETURNS int LANGUAGE plpgsql AS 'BEGIN CLOSE c; RETURN 1; END';
CREATE FUNCTION closing_all() RETURNS int LANGUAGE plpgsql AS $$BEGIN EXECUTE 'CLOSE ALL'; RETURN 1; END$$;
\set VERBOSITY sqlstate
BEGIN;
DECLARE c CURSOR FOR SELECT noted(id) FROM job ORDER BY id;
DECLARE outer_one CURSOR FOR SELECT next_of('c') FROM job;
DECLARE itself CURSOR FOR SELECT next_of('itself') FROM job;
DECLARE closed CURSOR FOR SELECT closing('closed') FROM job;
DECLARE last_one CURSOR FOR SELECT closing_all() FROM job;
SELECT next_of('c');
FETCH 2 FROM outer_one;
TABLE counted;
SAVEPOINT s;
FETCH itself;
ROLLBACK TO s;
FETCH closed;
ROLLBACK TO s;
SELECT closing('closed');
FETCH 2 FROM last_one;
SELECT name FROM pg_cursors;
ROLLBACK;
-- A cursor that outlives its transaction has made all its calls by then.
BEGIN;
DECLARE c CURSOR WITH HOLD FOR SELECT noted(id) FROM job ORDER BY id;
COMMIT;
FETCH c;
TABLE counted;
CLOSE c;
TRUNCATE calls;
BEGIN;
DECLARE c CURSOR WITH HOLD FOR SELECT noted(id) FROM job ORDER BY id;
DECLARE held NO SCROLL CURSOR WITH HOLD FOR SELECT noted(-id) FROM job WHERE id < 5 ORDER BY id;
FETCH 2 FROM c;
FETCH held;
TABLE counted;
CLOSE c;
COMMIT;
FETCH 2 FROM held;
CLOSE held;
DELETE FROM calls RETURNING id;
BEGIN;
DECLARE c CURSOR WITH HOLD FOR SELECT picky(id) FROM job ORDER BY id;
FETCH c;
COMMIT;
DECLARE c CURSOR WITH HOLD FOR SELECT closing('c') FROM job;
SELECT count(*) FROM pg_cursors;
TABLE counted;
-- Beside stable functions and subqueries, which keep the cursor's snapshot
BEGIN;
DECLARE beside CURSOR FOR SELECT noted(id), jobs_then(), (SELECT name FROM job n WHERE n.id = job.id + 1) FROM job ORDER BY id;
DECLARE above CURSOR FOR SELECT noted(id) FROM job WHERE id > jobs_then() - 400 ORDER BY id LIMIT 50;
DECLARE setting CURSOR FOR
  SELECT noted(id), set_config('my.id', id::text, true), (SELECT current_setting('my.id') || '/' || id) FROM job WHERE id < 2;
FETCH beside;
FETCH setting;
DELETE FROM job;
FETCH 2 FROM beside;
FETCH 2 FROM above;
TABLE counted;
ROLLBACK;
-- A function opens the cursor.
CREATE FUNCTION opened(least_id int) RETURNS refcursor LANGUAGE plpgsql AS $$
DECLARE c refcursor := 'given';
BEGIN
  OPEN c FOR SELECT noted(id) FROM job WHERE id >= least_id ORDER BY id;
  least_id := 0;
  RETURN c;
END $$;
CREATE FUNCTION first_two() RETURNS int LANGUAGE plpgsql AS $$
DECLARE
  c CURSOR FOR SELECT noted(id) AS id FROM job ORDER BY job.id;
  total int := 0;
BEGIN
  FOR r IN c LOOP
    DELETE FROM job WHERE id = 2;
    total := total + r.id + 100 * (SELECT count(*) FROM calls);
    EXIT WHEN r.id >= 2;
  END LOOP;
  RETURN total;
END $$;
BEGIN;
SELECT first_two();
SELECT opened(7);
FETCH 2 FROM given;
TABLE counted;
ROLLBACK;
DO $$
DECLARE c NO SCROLL CURSOR FOR SELECT noted(id) AS id FROM job WHERE id < 5 ORDER BY job.id;
BEGIN
  FOR r IN c LOOP
    INSERT INTO calls VALUES (-r.id);
    IF r.id = 2 THEN ROLLBACK; ELSE COMMIT; END IF;
  END LOOP;
END $$;
SELECT array_agg(id ORDER BY id) FROM calls;
-- nextval(), also while the transaction writes
CREATE SEQUENCE numbers;
BEGIN;
DECLARE c CURSOR FOR SELECT id, nextval('numbers') FROM job ORDER BY id;
DECLARE filtered CURSOR FOR SELECT g FROM generate_series(1, 500) g WHERE nextval('numbers') % 2 = 0;
DECLARE limited CURSOR FOR SELECT nextval('numbers') FROM job ORDER BY name LIMIT 4;
DECLARE beside CURSOR FOR SELECT nextval('numbers'), (SELECT name FROM job n WHERE n.id = job.id + 1) FROM job ORDER BY id;
FETCH 2 FROM c;
FETCH filtered;
FETCH limited;
FETCH beside;
SELECT nextval('numbers');
DELETE FROM job;
SELECT nextval('numbers');
FETCH 2 FROM c;
FETCH filtered;
FETCH ALL FROM limited;
FETCH 2 FROM beside;
MOVE ALL IN beside;
MOVE ALL IN c;
SELECT nextval('numbers');
ROLLBACK;
BEGIN;
DECLARE locking CURSOR FOR SELECT nextval('numbers') FROM job ORDER BY id FOR UPDATE;
FETCH locking;
INSERT INTO calls VALUES (nextval('numbers'));
FETCH locking;
ROLLBACK;
SELECT g FROM generate_series(1, 500) g WHERE nextval('numbers') > 0 LIMIT 2;
SELECT nextval('numbers');
