-- The functions on replication slots.
CREATE TABLE fed (id int PRIMARY KEY, v text);
INSERT INTO fed VALUES (0, 'before the slot');
SELECT slot_name, lsn <= pg_current_wal_lsn() FROM pg_create_logical_replication_slot('first', 'test_decoding');
SELECT pg_create_logical_replication_slot('first', 'test_decoding');
SELECT pg_create_logical_replication_slot('First', 'test_decoding');
SELECT pg_create_logical_replication_slot('', 'test_decoding');
SELECT slot_name, plugin, slot_type, database = current_database(), temporary, active, active_pid, wal_status, two_phase
FROM pg_replication_slots WHERE slot_name = 'first';
\set plain '''include-xids'', ''off'', ''skip-empty-xacts'', ''on'''

INSERT INTO fed VALUES (1, 'one'), (2, 'two');
UPDATE fed SET v = v WHERE id = 0;
SELECT max(lsn) AS middle FROM pg_logical_slot_peek_changes('first', NULL, NULL) \gset
BEGIN; DELETE FROM fed; ROLLBACK;
DELETE FROM fed WHERE id = 1;
SELECT data FROM pg_logical_slot_peek_changes('first', NULL, NULL, :plain);
SELECT count(DISTINCT xid::text) FROM pg_logical_slot_peek_binary_changes('first', NULL, NULL) WHERE data LIKE 'table%';
-- Limits divide no transaction.
SELECT data FROM pg_logical_slot_get_changes('first', NULL, 1, :plain);
SELECT data FROM pg_logical_slot_peek_changes('first', :'middle', NULL, :plain);
SELECT slot_name, end_lsn = :'middle' FROM pg_replication_slot_advance('first', :'middle');
-- No rollback brings changes back.
BEGIN;
DECLARE changes CURSOR FOR SELECT (pg_logical_slot_get_changes('first', NULL, NULL, :plain)).data;
FETCH 2 FROM changes;
ROLLBACK;
SELECT data FROM pg_logical_slot_get_changes('first', NULL, NULL, :plain);

-- More than fits into memory.
SET logical_decoding_work_mem = '64kB';
SET work_mem = '64kB';
INSERT INTO fed SELECT i, repeat('x', 400) FROM generate_series(10, 3000) i;
UPDATE fed SET v = 'short' WHERE id >= 10;
SELECT count(*), sum(length(data)) FROM pg_logical_slot_get_changes('first', NULL, NULL, :plain);

SELECT * FROM pg_logical_slot_get_changes(NULL, NULL, NULL);
SELECT * FROM pg_logical_slot_get_changes('none', NULL, NULL);
SELECT * FROM pg_logical_slot_get_changes('first', NULL, NULL, 'include-xids');
SELECT * FROM pg_logical_slot_get_changes('first', NULL, NULL, 'include-xids', NULL);
BEGIN; DELETE FROM fed; SELECT pg_create_logical_replication_slot('late', 'pgoutput'); ROLLBACK;
CREATE ROLE slot_user;
SET ROLE slot_user;
SELECT * FROM pg_logical_slot_peek_changes('first', NULL, NULL);
SELECT pg_drop_replication_slot('first');
RESET ROLE;
ALTER ROLE slot_user REPLICATION;
SET ROLE slot_user;
SELECT pg_drop_replication_slot('first');
RESET ROLE;
DROP ROLE slot_user;

SELECT slot_name FROM pg_create_logical_replication_slot('brief', 'pgoutput', true);
SELECT temporary, active_pid = pg_backend_pid() FROM pg_replication_slots WHERE slot_name = 'brief';
SELECT pg_drop_replication_slot('brief');
SELECT pg_drop_replication_slot('brief');
