-- Without a publisher. tests/e2e/replication has the rest.
\set VERBOSITY terse
CREATE DATABASE depot;
\c depot
\set new 'CREATE SUBSCRIPTION stock CONNECTION ''host=127.0.0.1 password=hush'' PUBLICATION'
:new a, b, a WITH (connect = off);
:new a WITH (connect = off, copy_data);
:new a WITH (connect = off, colour = red);
:new a WITH (connect = off, binary = 7);
:new a WITH (connect = off, slot_name = 'Big');
:new a WITH (connect = off, synchronous_commit = never);
:new a WITH (slot_name = none, enabled = off);
BEGIN;
:new a, b WITH (connect = off, binary);
SAVEPOINT s;
ALTER SUBSCRIPTION stock ENABLE;
SELECT subenabled FROM pg_subscription;
ALTER SUBSCRIPTION stock SET (slot_name = none);
ROLLBACK TO s;
DROP SUBSCRIPTION stock;
ROLLBACK TO s;
COMMIT;
:new a WITH (connect = off);
ALTER SUBSCRIPTION stock REFRESH PUBLICATION;
ALTER SUBSCRIPTION stock ADD PUBLICATION b WITH (refresh = off);
ALTER SUBSCRIPTION stock DROP PUBLICATION a, b WITH (refresh = off);
ALTER SUBSCRIPTION stock DROP PUBLICATION a WITH (refresh = off);
ALTER SUBSCRIPTION stock SKIP (lsn = 'A/B');
ALTER SUBSCRIPTION stock RENAME TO goods;
COMMENT ON SUBSCRIPTION goods IS 'nightly';
\dRs+
SELECT subslotname, obj_description(oid, 'pg_subscription'), pg_describe_object('pg_subscription'::regclass, oid, 0) FROM pg_subscription;
SELECT subname, pid, received_lsn, apply_error_count FROM pg_stat_subscription NATURAL JOIN pg_stat_subscription_stats;
CREATE ROLE porter;
SET ROLE porter;
:new a WITH (connect = off);
ALTER SUBSCRIPTION goods DISABLE;
SELECT subname FROM pg_subscription;
SELECT subname FROM pg_subscription WHERE subconninfo LIKE '%hush';
RESET ROLE;
ALTER SUBSCRIPTION goods OWNER TO porter;
ALTER ROLE porter SUPERUSER;
ALTER SUBSCRIPTION goods OWNER TO porter;
DROP ROLE porter;
REASSIGN OWNED BY porter TO postgres;
DROP ROLE porter;
\c postgres
DROP SUBSCRIPTION IF EXISTS goods;
DROP DATABASE depot;
CREATE DATABASE twin TEMPLATE depot;
SELECT count(*) FROM pg_subscription;
DROP DATABASE twin;
\c depot
ALTER SUBSCRIPTION goods SET (slot_name = none);
ALTER SUBSCRIPTION goods ENABLE;
DROP SUBSCRIPTION goods;
\c postgres
DROP DATABASE depot;
