-- A transaction can become read-only after its first query, until its savepoint ends.
CREATE TABLE t (id int PRIMARY KEY, v int);
BEGIN;
INSERT INTO t VALUES (1, 1);
UPDATE t SET v = 2 WHERE id = 1;
SAVEPOINT s;
SET TRANSACTION READ ONLY;
UPDATE t SET v = 3 WHERE id = 1;
ROLLBACK TO s;
SHOW transaction_read_only;
INSERT INTO t VALUES (2, 2);
SET transaction_read_only = on;
INSERT INTO t VALUES (3, 3);
ROLLBACK;
-- Every way to start a plan is refused.
INSERT INTO t VALUES (1, 1);
CREATE SEQUENCE q;
CREATE MATERIALIZED VIEW m AS SELECT 1 AS one;
CREATE FUNCTION writes() RETURNS int LANGUAGE sql AS 'UPDATE t SET v = 9 RETURNING v';
CREATE FUNCTION explains() RETURNS void LANGUAGE plpgsql AS $$ BEGIN EXECUTE 'EXPLAIN ANALYZE DELETE FROM t'; END $$;
CREATE PROCEDURE opens() LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN FOR r IN UPDATE t SET v = 9 RETURNING v LOOP END LOOP; END $$;
PREPARE p AS UPDATE t SET v = 9;
\set SHOW_CONTEXT never
BEGIN;
SELECT 1 FROM t;
SET TRANSACTION READ ONLY;
\set ON_ERROR_ROLLBACK on
EXPLAIN ANALYZE UPDATE t SET v = 9;
EXPLAIN ANALYZE EXECUTE p;
EXPLAIN ANALYZE MERGE INTO t USING (SELECT 1) s ON true WHEN MATCHED THEN DELETE;
EXPLAIN ANALYZE WITH d AS (DELETE FROM t) SELECT 1;
EXECUTE p;
COPY (UPDATE t SET v = 9 RETURNING v) TO STDOUT;
COPY (SELECT * FROM t FOR SHARE) TO STDOUT;
DECLARE c CURSOR FOR SELECT * FROM t FOR UPDATE;
SELECT * FROM t FOR KEY SHARE;
CREATE TABLE u AS SELECT 1;
REFRESH MATERIALIZED VIEW m;
TRUNCATE t;
SELECT nextval('q');
SELECT setval('q', 5);
SELECT writes();
SELECT explains();
CALL opens();
\set ON_ERROR_ROLLBACK off
COMMIT;
BEGIN READ ONLY;
SELECT set_config('transaction_read_only', 'off', true);
COMMIT;
BEGIN;
SELECT set_config('transaction_read_only', 'on', true);
UPDATE t SET v = 9;
COMMIT;
-- A new default is for later transactions.
SET default_transaction_read_only = on;
BEGIN;
SET default_transaction_read_only = off;
UPDATE t SET v = 9;
COMMIT;
RESET default_transaction_read_only;
-- What was written before is committed.
CREATE TEMP TABLE scratch (i int) ON COMMIT DELETE ROWS;
BEGIN;
INSERT INTO scratch VALUES (1);
INSERT INTO t VALUES (2, 2);
SET TRANSACTION READ ONLY;
COMMIT;
SELECT * FROM t ORDER BY id;
SELECT nextval('q');
