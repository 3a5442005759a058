-- Exclusion constraints.
CREATE TABLE stay (room int, during int4range, EXCLUDE USING gist (room WITH =, during WITH &&));
CREATE EXTENSION btree_gist;
CREATE TABLE stay (id int PRIMARY KEY, room int, during int4range, note text, EXCLUDE USING gist (room WITH =, during WITH &&));
\d stay
INSERT INTO stay VALUES (1, 1, '[10,20)'), (2, 1, '[20,30)'), (3, 2, '(,)'), (4, 1, 'empty'), (5, 1, 'empty'), (6, NULL, '[1,99)'), (7, NULL, '[1,99)'), (8, 1, NULL);
INSERT INTO stay VALUES (9, 1, '[29,31)');
INSERT INTO stay VALUES (9, 2, '[5,6)');
INSERT INTO stay VALUES (9, 3, '[1,5)'), (10, 3, '[4,6)');
UPDATE stay SET during = '[5,20)' WHERE id = 1;
UPDATE stay SET during = '[5,21)' WHERE id = 1;
UPDATE stay SET id = 22, note = 'moved' WHERE id = 2;
UPDATE stay SET during = int4range(lower(during) + 1, upper(during) + 1) WHERE id IN (1, 22);
MERGE INTO stay USING (VALUES (9)) v (n) ON id = n WHEN NOT MATCHED THEN INSERT VALUES (n, 2, '[1,2)');
WITH gone AS (DELETE FROM stay WHERE id = 3 RETURNING room) INSERT INTO stay SELECT 33, room, '[1,2)' FROM gone;
BEGIN;
SAVEPOINT s;
DELETE FROM stay WHERE id = 33;
INSERT INTO stay VALUES (34, 2, '[1,3)');
ROLLBACK TO s;
INSERT INTO stay VALUES (35, 2, '[2,3)');
INSERT INTO stay VALUES (36, 2, '[0,2)');
ROLLBACK;
-- ON CONFLICT
INSERT INTO stay VALUES (40, 1, '[6,7)'), (41, 4, '[1,5)'), (42, 4, '[2,3)'), (1, 5, '[1,2)') ON CONFLICT DO NOTHING RETURNING id;
INSERT INTO stay VALUES (41, 4, '[1,5)') ON CONFLICT ON CONSTRAINT stay_room_during_excl DO NOTHING;
INSERT INTO stay VALUES (41, 9, '[1,5)') ON CONFLICT ON CONSTRAINT stay_room_during_excl DO NOTHING;
INSERT INTO stay VALUES (43, 4, '[1,5)') ON CONFLICT (id) DO NOTHING;
INSERT INTO stay VALUES (43, 4, '[1,5)') ON CONFLICT (room, during) DO NOTHING;
INSERT INTO stay VALUES (43, 4, '[1,5)') ON CONFLICT ON CONSTRAINT stay_room_during_excl DO UPDATE SET note = '';
INSERT INTO stay VALUES (41, 2, '[1,5)') ON CONFLICT (id) DO UPDATE SET room = excluded.room;
-- A load
INSERT INTO stay SELECT i, 100 + i % 5500, int4range(1, 2) FROM generate_series(100, 5600) i;
\set VERBOSITY terse
COPY stay (id, room, during) FROM STDIN;
50	4	[4,9)
\.
\set VERBOSITY verbose
-- Catalogs and changes of the table
SELECT contype, conkey, conexclop, connoinherit, pg_get_constraintdef(oid), pg_get_indexdef(conindid) FROM pg_constraint WHERE conname LIKE 'stay%excl';
SELECT indisunique, indisexclusion, indimmediate FROM pg_index WHERE indexrelid = 'stay_room_during_excl'::regclass;
SELECT constraint_name FROM information_schema.key_column_usage WHERE table_name = 'stay';
DROP INDEX stay_room_during_excl;
ALTER TABLE stay ALTER room TYPE bigint USING room / 2 * 2 % 2 + (id = 1)::int;
ALTER TABLE stay ALTER room TYPE text;
ALTER TABLE stay RENAME during TO nights;
ALTER TABLE stay RENAME CONSTRAINT stay_room_during_excl TO apart;
INSERT INTO stay VALUES (51, '4', '[4,9)');
CREATE TABLE twin (LIKE stay INCLUDING ALL);
\d twin
CREATE TABLE parted (LIKE stay INCLUDING ALL) PARTITION BY RANGE (id);
ALTER TABLE twin DROP nights;
\d twin
CREATE ROLE clerk;
GRANT INSERT ON stay TO clerk;
SET ROLE clerk;
INSERT INTO stay VALUES (51, '4', '[4,9)');
RESET ROLE;
DROP TABLE stay;
DROP ROLE clerk;
-- Expressions, a predicate, and rows that are there
CREATE FUNCTION span(a timestamp, b timestamp) RETURNS tsrange LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN tsrange(a, b); END';
CREATE TABLE shift (id int PRIMARY KEY, who varchar(20), since timestamp, till timestamp, void bool DEFAULT false);
INSERT INTO shift VALUES (1, 'Ann', '2024-01-01 8:00', '2024-01-01 12:00'), (2, 'ann', '2024-01-01 11:00', NULL);
ALTER TABLE shift ADD EXCLUDE USING gist (tsrange(since, till) WITH &&, lower(who) WITH =);
UPDATE shift SET void = true WHERE id = 2;
ALTER TABLE shift ADD CONSTRAINT once EXCLUDE USING gist (span(since, till) WITH &&, lower(who) WITH =) INCLUDE (id) WITH (fillfactor = 80) WHERE (NOT void) DEFERRABLE;
\d shift
SELECT pg_get_constraintdef(oid), condeferrable FROM pg_constraint WHERE conname = 'once';
UPDATE shift SET void = false;
UPDATE shift SET void = NOT void;
UPDATE shift SET void = NOT void;
INSERT INTO shift VALUES (3) ON CONFLICT DO NOTHING;
BEGIN;
SET CONSTRAINTS once DEFERRED;
UPDATE shift SET void = false WHERE id = 2;
UPDATE shift SET id = 5 WHERE id = 2;
COMMIT;
BEGIN;
SET CONSTRAINTS ALL DEFERRED;
UPDATE shift SET void = false WHERE id = 2;
UPDATE shift SET till = '2024-01-01 11:00' WHERE id = 1;
COMMIT;
-- Other methods, types and operators
CREATE TYPE mood AS ENUM ('low', 'high');
CREATE TABLE kinds (n numeric, t text, cage int, beast text, r numrange, net cidr, b box, c circle, m mood, mr int4multirange, a int[], p point,
  EXCLUDE (n WITH =), EXCLUDE USING hash (t WITH =), EXCLUDE USING gist (cage WITH =, beast WITH <>), EXCLUDE USING spgist (r WITH -|-),
  EXCLUDE USING gist (net inet_ops WITH &&), EXCLUDE USING gist (b WITH &&), EXCLUDE USING gist (c WITH &&), EXCLUDE USING gist (m WITH =),
  EXCLUDE USING gist (mr WITH &&), EXCLUDE (a DESC WITH =), EXCLUDE USING gist (p WITH ~=));
SELECT conname, conexclop, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'kinds'::regclass ORDER BY 1;
INSERT INTO kinds VALUES (1.0, repeat('x', 70), 1, 'owl', '[1,2.5)', '10.1/16', '(0,0),(1,1)', '<(0,0),1>', 'low', '{[1,3),[7,9)}', '{1}', '(1,1)');
INSERT INTO kinds VALUES (2, repeat('x', 71), 1, 'owl', '(2.5,3)', '10.2/16', '(0,2),(1,3)', '<(1.5,1.5),1>', 'high', '{[3,7)}', '{1,1}', '(1,2)');
INSERT INTO kinds (n) VALUES (1.00);
INSERT INTO kinds (t) VALUES (repeat('x', 70));
INSERT INTO kinds (cage, beast) VALUES (1, 'fox');
INSERT INTO kinds (r) VALUES ('[3,4)');
INSERT INTO kinds (net) VALUES ('10.2.3/24');
INSERT INTO kinds (b) VALUES ('(1.0000005,0),(2,1)');
INSERT INTO kinds (c) VALUES ('<(-2,0),1>');
INSERT INTO kinds (m) VALUES ('high');
INSERT INTO kinds (mr) VALUES ('{[8,20)}');
INSERT INTO kinds (a) VALUES ('{1}');
INSERT INTO kinds (p) VALUES ('(1,2)');
-- What is refused
ALTER TABLE kinds ADD EXCLUDE (n WITH <);
ALTER TABLE kinds ADD EXCLUDE (n WITH <>);
ALTER TABLE kinds ADD EXCLUDE (n WITH &&);
ALTER TABLE kinds ADD EXCLUDE (r WITH &&);
ALTER TABLE kinds ADD EXCLUDE USING gist (b WITH =);
ALTER TABLE kinds ADD EXCLUDE USING gin (a WITH &&);
ALTER TABLE kinds ADD EXCLUDE USING hash (n WITH =, t WITH =);
ALTER TABLE kinds ADD EXCLUDE (missing WITH =);
CREATE TABLE parted (a int, EXCLUDE (a WITH =)) PARTITION BY RANGE (a);
-- In a partition, by the action of a foreign key, and from a trigger
CREATE TABLE hall (id int PRIMARY KEY);
INSERT INTO hall VALUES (1), (2);
CREATE TABLE parted (day int, hall int DEFAULT 1 REFERENCES hall ON DELETE SET DEFAULT, r int4range) PARTITION BY LIST (day);
CREATE TABLE day1 PARTITION OF parted (EXCLUDE USING gist (hall WITH =, r WITH &&)) FOR VALUES IN (1);
CREATE TABLE days PARTITION OF parted DEFAULT;
INSERT INTO parted VALUES (1, 1, '[1,5)'), (1, 2, '[2,6)'), (2, 1, '[3,4)'), (1, 1, '[4,9)') ON CONFLICT DO NOTHING;
INSERT INTO parted VALUES (1, 1, '[4,9)');
UPDATE parted SET day = 1 WHERE day = 2;
\set VERBOSITY terse
DELETE FROM hall WHERE id = 2;
CREATE FUNCTION make_room() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN DELETE FROM day1 WHERE hall = NEW.hall AND r && NEW.r; RETURN NEW; END';
CREATE TRIGGER make_room BEFORE INSERT ON day1 FOR EACH ROW EXECUTE FUNCTION make_room();
INSERT INTO parted VALUES (1, 1, '[4,9)'), (1, 1, '[8,10)');
DO $$BEGIN UPDATE day1 SET hall = 1, r = '[1,9)'; EXCEPTION WHEN exclusion_violation THEN RAISE NOTICE 'taken'; END$$;
SELECT * FROM parted ORDER BY 1, 2;
