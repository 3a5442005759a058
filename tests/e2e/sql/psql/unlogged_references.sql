-- SET LOGGED and SET UNLOGGED are judged by the foreign keys from before the statement.
\set VERBOSITY sqlstate
SET client_min_messages = warning;
CREATE TABLE up (id int UNIQUE);
CREATE TABLE down (id int REFERENCES up (id));
ALTER TABLE up SET UNLOGGED, DROP CONSTRAINT up_id_key CASCADE;
ALTER TABLE down SET UNLOGGED;
ALTER TABLE up SET UNLOGGED;
ALTER TABLE down DROP CONSTRAINT down_id_fkey, SET LOGGED;
ALTER TABLE down DROP CONSTRAINT down_id_fkey;
ALTER TABLE down SET LOGGED;
-- A statement changes the setting once. What changes nothing leaves the table's sequences alone.
ALTER TABLE down SET UNLOGGED, SET LOGGED;
ALTER TABLE down SET UNLOGGED, SET UNLOGGED;
ALTER TABLE down SET LOGGED, SET UNLOGGED;
ALTER TABLE down ADD n serial;
ALTER SEQUENCE down_n_seq SET LOGGED, SET UNLOGGED;
ALTER SEQUENCE down_n_seq SET UNLOGGED, SET LOGGED;
ALTER TABLE down SET UNLOGGED;
SELECT relname, relpersistence FROM pg_class WHERE relname IN ('down', 'down_n_seq') ORDER BY 1;
DROP TABLE down, up;
-- A key also refers to the partitions of its parent.
CREATE TABLE up (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE up1 PARTITION OF up DEFAULT;
CREATE TABLE down (id int REFERENCES up);
ALTER TABLE up1 SET UNLOGGED;
ALTER TABLE down SET UNLOGGED;
ALTER TABLE up1 SET UNLOGGED;
ALTER TABLE down SET LOGGED;
DROP TABLE down, up;
