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
DROP TABLE down, up;
