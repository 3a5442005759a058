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
