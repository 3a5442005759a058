-- A row's xmin is random, so a query that takes it for a transaction's id is refused.
\set VERBOSITY sqlstate
CREATE TABLE person (id int);
INSERT INTO person VALUES (1);
SELECT id FROM person WHERE xmin::text::bigint > 0;
SELECT id FROM person WHERE xmin::text::bigint <> 3;
SELECT id FROM person WHERE xmin::text::bigint > 3;
SELECT id FROM person WHERE xmin::text::bigint BETWEEN 3 AND 4000000000;
SELECT id FROM person ORDER BY xmin::text::bigint;
SELECT max(xmin::text::bigint) > 3 FROM person;
UPDATE person SET id = 2 WHERE xmin = pg_current_xact_id()::xid;
SELECT xmin::text = (txid_current() % 4294967296)::text FROM person;
