-- Conditions enter views and sub-queries that call a volatile function. Each call is counted.
\set QUIET on
\pset tuples_only on
\pset format unaligned
CREATE TABLE patient (id int PRIMARY KEY, ward int, name text);
INSERT INTO patient SELECT g, g % 4, 'name ' || g FROM generate_series(1, 40) g;
CREATE TABLE ward (ward int PRIMARY KEY, floor int);
INSERT INTO ward SELECT g, g FROM generate_series(0, 3) g;
CREATE TABLE access_log (patient int);
CREATE FUNCTION noted(id int) RETURNS int LANGUAGE sql AS 'INSERT INTO access_log VALUES (id) RETURNING patient';
CREATE FUNCTION seven() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN 7; END';
CREATE FUNCTION calls(statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE given bigint;
BEGIN
  DELETE FROM access_log;
  EXECUTE statement;
  GET DIAGNOSTICS given = ROW_COUNT;
  RETURN given || ' rows, ' || (SELECT count(*) FROM access_log) || ' calls';
END $$;
CREATE VIEW card AS SELECT id, ward, name, noted(id) FROM patient;
CREATE VIEW outer_card AS SELECT id, name, noted FROM card;
CREATE VIEW barred_card WITH (security_barrier) AS SELECT id, name, noted(id) FROM patient WHERE id > 0;
CREATE VIEW checked AS SELECT * FROM patient WHERE noted(id) > 0;
CREATE VIEW barred_checked WITH (security_barrier) AS SELECT * FROM patient WHERE noted(id) > 0;
CREATE VIEW placed AS SELECT id, name, floor, noted(id) FROM patient JOIN ward USING (ward);
CREATE VIEW wards AS SELECT ward, count(*) AS n, min(id) AS first, noted(ward) FROM patient GROUP BY ward;
SELECT calls('SELECT * FROM card WHERE id = 7');
SELECT calls('SELECT id FROM card WHERE id IN (7, 8)');
SELECT calls('SELECT * FROM card WHERE noted = 7');
SELECT calls('SELECT * FROM card WHERE noted > 0 AND id = 7');
SELECT calls('SELECT * FROM card WHERE id = seven()');
SELECT calls('SELECT * FROM card WHERE id = (SELECT 7)');
SELECT calls('SELECT * FROM card WHERE id = 7 FOR UPDATE');
SELECT calls('SELECT * FROM outer_card WHERE id = 7');
SELECT calls('SELECT * FROM outer_card WHERE id = 7 FOR UPDATE');
SELECT calls('SELECT * FROM checked WHERE id = 7');
SELECT calls('SELECT * FROM checked WHERE name = ''name 7''');
SELECT calls('SELECT * FROM placed WHERE id + 1 = 8');
SELECT calls('SELECT * FROM (SELECT (SELECT floor FROM ward w WHERE w.ward = p.ward), noted(id) FROM patient p) s WHERE floor = 1');
SELECT calls('SELECT * FROM checked WHERE noted(id) > 0');
SELECT calls('SELECT name FROM card WHERE id BETWEEN 7 AND 9 ORDER BY name');
SELECT calls('SELECT count(*) FROM card WHERE id = 7 OR id = 9');
SELECT calls('SELECT * FROM card WHERE false');
SELECT calls('SELECT * FROM (SELECT id, noted(id) FROM patient ORDER BY name) s WHERE id = 7');
SELECT calls('SELECT * FROM (SELECT id, (SELECT noted(id)) FROM patient) s WHERE id = 7');
SELECT calls('SELECT * FROM (SELECT id, n FROM patient, noted(id) n) s WHERE id = 7');
-- Barriers
SELECT calls('SELECT * FROM barred_card WHERE id = 7');
SELECT calls('SELECT * FROM barred_card WHERE id + 1 = 8');
SELECT calls('SELECT * FROM barred_card WHERE id = seven()');
SELECT calls('SELECT * FROM barred_card WHERE id = (SELECT 7)');
SET app.patient = 7;
SELECT calls('SELECT * FROM barred_card WHERE id = current_setting(''app.patient'')::int');
-- The condition's own call must not run for a hidden row.
CREATE VIEW own_card WITH (security_barrier) AS SELECT id, name, seven() FROM patient WHERE ward = 1;
SELECT calls('SELECT * FROM own_card WHERE name = ''name 4'' AND id = noted(4)');
SELECT calls('SELECT * FROM own_card WHERE name = ''name 5'' AND id = noted(5)');
SELECT calls('SELECT * FROM barred_checked WHERE id = 7');
CREATE TABLE guarded AS TABLE patient;
ALTER TABLE guarded ADD PRIMARY KEY (id), ENABLE ROW LEVEL SECURITY;
CREATE POLICY noting ON guarded USING (noted(id) > 0);
CREATE ROLE nurse;
GRANT ALL ON guarded, access_log TO nurse;
SET ROLE nurse;
SET enable_seqscan = off;
SELECT calls('SELECT * FROM guarded WHERE id = 7');
SELECT calls('UPDATE guarded SET name = name WHERE id = 7');
RESET enable_seqscan;
RESET ROLE;
DROP OWNED BY nurse;
DROP ROLE nurse;
-- Groups, windows and limits
SELECT calls('SELECT * FROM wards WHERE ward = 1');
SELECT calls('SELECT * FROM wards WHERE first = 2');
SELECT calls('SELECT ward FROM patient WHERE noted(id) > 0 GROUP BY ward HAVING ward = 1');
SELECT calls('SELECT * FROM (SELECT DISTINCT ward, noted(id) FROM patient) s WHERE ward = 1');
SELECT calls('SELECT * FROM (SELECT DISTINCT id, noted(id) FROM patient) s WHERE id = seven()');
SELECT calls('SELECT * FROM (SELECT ward, rank() OVER (PARTITION BY ward), noted(id) FROM patient) s WHERE ward = 1');
SELECT calls('SELECT * FROM (SELECT id, rank() OVER (PARTITION BY ward), noted(id) FROM patient) s WHERE id = 1');
SELECT calls('SELECT * FROM (SELECT id, noted(id) FROM patient OFFSET 0) s WHERE id = 7');
-- Set operations and WITH
SELECT calls('SELECT * FROM (TABLE card UNION ALL TABLE card) s WHERE id = 7');
SELECT calls('SELECT * FROM (TABLE card UNION ALL TABLE card) s WHERE id = seven()');
SELECT calls('SELECT * FROM (TABLE card UNION TABLE card) s WHERE id = 7');
SELECT calls('SELECT * FROM (TABLE card INTERSECT TABLE card) s WHERE id = 7');
SELECT calls('SELECT * FROM (TABLE card EXCEPT TABLE card) s WHERE id = 7');
SELECT calls('WITH c AS (SELECT id, noted(id) FROM patient) SELECT * FROM c WHERE id = 7');
SELECT calls('WITH c AS (TABLE card) SELECT * FROM c WHERE id = 7');
-- Joins and outer rows
SELECT calls('SELECT * FROM card JOIN ward USING (ward) WHERE id = 7');
SELECT calls('SELECT * FROM patient p JOIN card c USING (id) WHERE p.id = 7');
SELECT calls('SELECT * FROM patient p LEFT JOIN card c USING (id) WHERE p.id = 7');
SELECT calls('SELECT * FROM ward w LEFT JOIN card c ON c.ward = w.ward AND c.id = 7');
SELECT calls('SELECT (SELECT noted FROM card WHERE id = floor + 1) FROM ward');
SELECT calls('SELECT * FROM ward, LATERAL (SELECT noted FROM card WHERE id = floor + 1 LIMIT 1) c');
SELECT calls('SELECT * FROM ward WHERE ward IN (SELECT ward FROM card WHERE id = 7)');
-- Writes
SELECT calls('UPDATE card SET name = name WHERE id = 7');
SELECT calls('UPDATE card SET name = name WHERE id = 7 RETURNING noted');
SELECT calls('UPDATE checked SET name = name WHERE id = 7');
SELECT calls('UPDATE barred_checked SET name = name WHERE id = 7');
SELECT calls('UPDATE barred_checked SET name = name WHERE id = 7 AND ward = (SELECT max(ward) FROM ward)');
SELECT calls('DELETE FROM barred_checked WHERE id = 40');
SELECT calls('UPDATE ward w SET floor = floor FROM card c WHERE c.ward = w.ward AND c.id = 7');
SELECT calls('INSERT INTO ward SELECT id, noted FROM card WHERE id = 7');
SELECT calls('MERGE INTO ward w USING card c ON c.id = 7 AND w.ward = c.ward WHEN MATCHED THEN UPDATE SET floor = floor');
SELECT calls('MERGE INTO ward w USING card c ON c.id = 7 AND w.ward = c.ward WHEN NOT MATCHED THEN INSERT VALUES (c.id + 100)');
SELECT calls('MERGE INTO ward w USING card c ON c.id = 7 WHEN MATCHED THEN UPDATE SET floor = floor');
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN OLD; END';
CREATE TRIGGER pass INSTEAD OF UPDATE OR DELETE ON placed FOR EACH ROW EXECUTE FUNCTION pass();
SELECT calls('UPDATE placed SET name = name WHERE id = 7');
SELECT calls('DELETE FROM placed WHERE id = 7');
