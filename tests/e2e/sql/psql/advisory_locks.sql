-- Advisory locks as one session sees them; advisory.py has several.
PREPARE held AS SELECT classid, objid, objsubid, mode, granted FROM pg_locks
  WHERE locktype = 'advisory' AND pid = pg_backend_pid() ORDER BY 1, 2, 3, 4;
SELECT pg_advisory_lock(1), pg_advisory_lock(0, 1), pg_advisory_lock_shared(1), pg_try_advisory_lock(-1), pg_try_advisory_lock_shared(2, -2),
  pg_try_advisory_lock(NULL);
EXECUTE held;
SELECT pg_advisory_unlock(1), pg_advisory_unlock(1), pg_advisory_unlock_shared(0, 1), pg_advisory_unlock_shared(2, -2);
EXECUTE held;
SELECT pg_advisory_unlock_all();
-- each call counts once
SELECT pg_try_advisory_lock(5) AND pg_try_advisory_lock(5) AND pg_try_advisory_lock(n) FROM generate_series(5, 6) n;
SELECT pg_advisory_unlock(5) FROM generate_series(1, 6);
SELECT n FROM generate_series(10, 500) n WHERE pg_try_advisory_lock(n) LIMIT 2;
EXECUTE held;
SELECT pg_advisory_unlock(objid::bigint) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid();
SELECT n FROM generate_series(10, 500) n WHERE (SELECT pg_try_advisory_lock(n)) LIMIT 1;
SELECT n FROM generate_series(20, 500) n WHERE EXISTS (SELECT WHERE pg_try_advisory_lock(n)) LIMIT 1;
SELECT n FROM generate_series(30, 500) n, LATERAL (SELECT pg_try_advisory_lock(n) AS got) l WHERE got LIMIT 1;
SELECT n FROM (SELECT n, pg_try_advisory_lock(n) AS got FROM generate_series(40, 500) n) l WHERE got LIMIT 1;
CREATE FUNCTION take(n int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RAISE NOTICE ''%'', n; RETURN n > 1; END';
SELECT n FROM generate_series(1, 9) n WHERE EXISTS (SELECT WHERE take(n)) LIMIT 1;
SELECT n FROM generate_series(1, 9) n WHERE NOT EXISTS (SELECT WHERE take(n)) LIMIT 1;
EXECUTE held;
SELECT pg_advisory_unlock_all();
-- a rollback releases the transaction's locks only
BEGIN READ ONLY;
SELECT pg_advisory_xact_lock(1), pg_advisory_xact_lock_shared(2), pg_advisory_unlock(1);
SAVEPOINT s;
SELECT pg_try_advisory_xact_lock(1), pg_try_advisory_xact_lock_shared(3, 3), pg_advisory_lock(4), pg_advisory_lock(1);
EXECUTE held;
ROLLBACK TO s;
EXECUTE held;
ROLLBACK;
EXECUTE held;
BEGIN;
SELECT pg_advisory_xact_lock(4), pg_advisory_unlock_all();
EXECUTE held;
COMMIT;
SELECT pg_advisory_xact_lock(7);
SELECT pg_try_advisory_lock(8)::int / n FROM generate_series(0, 0) n;
EXECUTE held;
DISCARD ALL;
SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid();
-- keys made of text
SELECT n, hashtext(t), hashtextextended(t, 0), hashtextextended(t, -n * 5000000000)
  FROM generate_series(0, 26, 2) n, left('schéma_migrations of an application', n) t;
