-- Typed tables, statistics objects and CLUSTER.
CREATE TYPE animal AS (id int, name text);
CREATE TABLE otters OF animal (PRIMARY KEY (id), name WITH OPTIONS DEFAULT 'Otto');
CREATE TABLE bad OF animal (age WITH OPTIONS NOT NULL);
CREATE TABLE bad OF otters;
INSERT INTO otters VALUES (1);
ALTER TABLE otters ADD age int;
ALTER TABLE otters RENAME name TO called;
ALTER TYPE animal ADD ATTRIBUTE age int;
ALTER TYPE animal ADD ATTRIBUTE age int CASCADE, ALTER ATTRIBUTE id TYPE numeric CASCADE;
BEGIN;
ALTER TYPE animal RENAME ATTRIBUTE name TO called CASCADE;
ALTER TYPE animal DROP ATTRIBUTE age CASCADE;
TABLE otters;
ROLLBACK;
\d otters
SELECT is_typed, user_defined_type_name FROM information_schema.tables WHERE table_name = 'otters';
CREATE TABLE seals (id numeric, name text);
ALTER TABLE seals OF animal;
ALTER TABLE seals NOT OF;
ALTER TABLE seals ADD age int;
ALTER TABLE seals OF animal;
DROP TYPE animal;
ALTER TABLE seals NOT OF;
CREATE STATISTICS by_age (mcv, ndistinct) ON age, id FROM seals;
CREATE STATISTICS by_name ON lower(name), (id + age) FROM seals;
CREATE STATISTICS by_name ON id, name FROM otters;
CREATE STATISTICS bad ON id FROM seals;
ALTER STATISTICS by_age SET STATISTICS 500;
ALTER STATISTICS by_age RENAME TO ages;
COMMENT ON STATISTICS ages IS 'both';
ALTER TABLE seals RENAME name TO called;
CREATE TABLE walruses (tusks int, LIKE seals INCLUDING ALL);
ALTER TABLE seals DROP called;
SELECT stxkeys, stxkind, obj_description(oid, 'pg_statistic_ext'), pg_get_statisticsobjdef(oid) FROM pg_statistic_ext ORDER BY stxname;
DROP STATISTICS IF EXISTS walruses_id_age_stat, bad;
DROP STATISTICS bad;
CLUSTER seals;
ALTER TABLE seals ADD PRIMARY KEY (id);
CLUSTER seals USING seals_pkey;
CLUSTER seals;
\d seals
\dX
-- A typed table's row serves as a value of its type, but not the other way round.
CREATE TYPE fish AS (gone int, name text);
CREATE TABLE pond OF fish;
ALTER TYPE fish DROP ATTRIBUTE gone CASCADE, ADD ATTRIBUTE fins int CASCADE;
INSERT INTO pond VALUES ('carp', 7);
CREATE FUNCTION fins_of(fish) RETURNS int LANGUAGE sql AS 'SELECT $1.fins';
SELECT fins_of(pond), pond.fins_of, pond::fish, pg_typeof(pond::fish), (pond::fish).name, to_json(pond::fish) FROM pond;
CREATE TABLE catch (f fish PRIMARY KEY);
INSERT INTO catch SELECT pond FROM pond RETURNING *;
SELECT f FROM catch, pond WHERE f = pond;
SELECT f::pond FROM catch;
ALTER TABLE pond NOT OF;
SELECT fins_of(pond) FROM pond;
