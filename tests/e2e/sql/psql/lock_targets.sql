-- What LOCK TABLE, FOR UPDATE, COPY and MERGE make of views and materialized views.
CREATE TABLE events (id int, kind int) PARTITION BY LIST (kind);
CREATE TABLE events_1 PARTITION OF events FOR VALUES IN (1);
INSERT INTO events VALUES (1, 1);
CREATE MATERIALIZED VIEW totals AS SELECT kind, count(*) FROM events GROUP BY kind;
CREATE VIEW report AS SELECT * FROM totals JOIN events USING (kind);
COPY totals TO STDOUT;
COPY (TABLE totals) TO STDOUT;
MERGE INTO totals USING events ON false WHEN NOT MATCHED THEN DO NOTHING;
SELECT * FROM totals FOR UPDATE;
SELECT * FROM (TABLE totals) s FOR SHARE;
SELECT * FROM report FOR KEY SHARE;
SELECT * FROM totals, events FOR UPDATE OF events;
BEGIN; LOCK totals; ROLLBACK;
BEGIN; LOCK report, events, ONLY events; ROLLBACK;

-- The tables of a view are locked with its owner's rights. Partitions need no rights.
CREATE ROLE locker;
BEGIN; SET ROLE locker; LOCK report; ROLLBACK;
GRANT UPDATE ON report TO locker;
BEGIN; SET ROLE locker; LOCK report; ROLLBACK;
ALTER VIEW report SET (security_invoker = true);
BEGIN; SET ROLE locker; LOCK report; ROLLBACK;
GRANT UPDATE ON events TO locker;
BEGIN; SET ROLE locker; LOCK report; ROLLBACK;
DROP OWNED BY locker;
DROP ROLE locker;

-- Views that refer to each other.
CREATE VIEW a AS SELECT id FROM events;
CREATE VIEW b AS TABLE a;
CREATE OR REPLACE VIEW a AS TABLE b;
BEGIN; LOCK a; ROLLBACK;
