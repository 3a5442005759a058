-- DETACH fails only for a row that refers to a row of the partition. Other broken references stay as they are.
\set VERBOSITY sqlstate
CREATE TABLE shop (id int, part int, PRIMARY KEY (id, part)) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF shop FOR VALUES FROM (0) TO (10);
CREATE TABLE high PARTITION OF shop FOR VALUES FROM (10) TO (20) PARTITION BY LIST (part);
CREATE TABLE high1 PARTITION OF high FOR VALUES IN (1);
CREATE TABLE high2 PARTITION OF high FOR VALUES IN (2);
CREATE TABLE rest (part int NOT NULL, id int NOT NULL);
ALTER TABLE shop ATTACH PARTITION rest DEFAULT;
INSERT INTO shop VALUES (1, 1), (11, 1), (11, 2), (21, 1);
CREATE TABLE sale (shop bigint, part int);
INSERT INTO sale VALUES (2, 1), (12, 1), (12, 3), (22, 1), (5000000000, 1), (1, NULL);
ALTER TABLE sale ADD FOREIGN KEY (shop, part) REFERENCES shop MATCH FULL NOT VALID;
BEGIN;
ALTER TABLE shop DETACH PARTITION low;
ALTER TABLE high DETACH PARTITION high1;
ALTER TABLE shop DETACH PARTITION high;
ALTER TABLE shop DETACH PARTITION rest;
ROLLBACK;
INSERT INTO sale VALUES (1, 1), (11, 1), (21, 1);
ALTER TABLE shop DETACH PARTITION low;
ALTER TABLE shop DETACH PARTITION high;
ALTER TABLE high DETACH PARTITION high1;
ALTER TABLE shop DETACH PARTITION rest;
ALTER TABLE high DETACH PARTITION high2;
DELETE FROM sale WHERE shop = 21;
ALTER TABLE shop DETACH PARTITION rest;
-- The block's own rows count.
BEGIN;
INSERT INTO shop VALUES (2, 1);
DELETE FROM sale WHERE shop = 1;
ALTER TABLE shop DETACH PARTITION low;
ROLLBACK;
DROP TABLE sale;

-- A valid key, broken while its triggers were off.
CREATE TABLE sale (shop int, part int, FOREIGN KEY (shop, part) REFERENCES shop DEFERRABLE INITIALLY DEFERRED);
ALTER TABLE sale DISABLE TRIGGER ALL;
INSERT INTO sale VALUES (3, 1);
ALTER TABLE sale ENABLE TRIGGER ALL;
BEGIN;
ALTER TABLE shop DETACH PARTITION low;
ROLLBACK;
DELETE FROM sale;

-- A deferred check outlasts DETACH.
BEGIN;
INSERT INTO sale VALUES (4, 1);
ALTER TABLE shop DETACH PARTITION low;
INSERT INTO low VALUES (4, 1);
COMMIT;
INSERT INTO sale VALUES (1, 1);
-- PostgreSQL forgets this check with the partition's trigger, and commits a broken reference.
BEGIN;
DELETE FROM shop WHERE id = 1;
ALTER TABLE shop DETACH PARTITION low;
INSERT INTO low VALUES (1, 1);
COMMIT;
SELECT count(*) AS broken FROM sale WHERE (shop, part) NOT IN (SELECT * FROM shop);
DROP TABLE sale, low, shop, high2, rest;

-- PostgreSQL drops the key from sale_rest, and then takes any reference.
CREATE TABLE shop (id int PRIMARY KEY) PARTITION BY LIST (id);
CREATE TABLE low PARTITION OF shop DEFAULT;
CREATE TABLE sale (shop int REFERENCES low) PARTITION BY LIST (shop);
CREATE TABLE sale_rest PARTITION OF sale DEFAULT;
ALTER TABLE shop DETACH PARTITION low;
INSERT INTO sale VALUES (87);
DROP TABLE sale, low, shop;
