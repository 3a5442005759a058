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
-- The same in other places, and through sub-queries and views.
CREATE VIEW versions AS SELECT id, xmin::text::bigint AS x FROM person;
SELECT id FROM versions WHERE x <> 3 AND x > 0;
SELECT id FROM versions WHERE x > 3;
WITH v AS MATERIALIZED (TABLE versions) SELECT id FROM v ORDER BY x + 1;
SELECT id FROM (SELECT 0 AS id, 0 AS x UNION ALL TABLE versions) u WHERE x > 3;
SELECT id FROM versions v WHERE EXISTS (SELECT WHERE v.x > 3);
SELECT id FROM person WHERE 3 < ANY (SELECT x FROM versions);
SELECT id FROM versions GROUP BY id, x HAVING x > 3;
SELECT rank() OVER (ORDER BY x) FROM versions;
SELECT array_agg(id ORDER BY x) FROM versions;
SELECT id FROM versions, (SELECT txid_current() AS own) t WHERE x = own;
SELECT pg_xact_status(x::text::xid8) FROM versions;
UPDATE person SET id = CASE WHEN xmin::text::bigint > 3 THEN 1 END;
-- A ctid sorts as its key does, which need not be the order of insertion.
CREATE TABLE guest (code text PRIMARY KEY, name text);
INSERT INTO guest VALUES ('z', 'ann'), ('a', 'ann');
SELECT count(*) FROM (SELECT DISTINCT ON (ctid) code FROM guest) s;
SELECT x.code FROM guest x, guest y WHERE x.ctid < y.ctid;
SELECT code FROM guest WHERE ctid NOT IN (SELECT min(ctid) FROM guest GROUP BY name);
SELECT code FROM guest WHERE ctid = (SELECT max(ctid) FROM guest);
SELECT code FROM guest ORDER BY ctid DESC LIMIT 1;
SELECT DISTINCT ON (name) code FROM (SELECT ctid::text AS place, * FROM guest) s ORDER BY name, place;
SELECT code, row_number() OVER (PARTITION BY name ORDER BY ctid) FROM guest;
SELECT code FROM guest WHERE ctid = '(0,1)';
SELECT code FROM guest WHERE ctid <= '(0,2)';
