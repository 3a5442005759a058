-- Exclusion constraints on the types of intarray, cube and ltree.
CREATE EXTENSION btree_gist;
CREATE EXTENSION intarray;
CREATE EXTENSION cube;
CREATE EXTENSION ltree;
CREATE TABLE booking (id int PRIMARY KEY, show int, seats int[], EXCLUDE USING gist (seats WITH &&, show WITH =));
INSERT INTO booking VALUES (1, 1, '{1,2}'), (2, 1, '{3}'), (3, 2, '{1,2}'), (4, 1, '{}'), (5, 1, '{}'), (6, 1, NULL);
INSERT INTO booking VALUES (7, 1, '{9,2}');
INSERT INTO booking VALUES (7, 1, '{3,4}'), (8, 1, '{4}') ON CONFLICT DO NOTHING;
UPDATE booking SET seats = '{2,5}' WHERE id = 1;
UPDATE booking SET seats = '{5}' WHERE id = 2;
SET enable_seqscan = off;
SELECT id FROM booking WHERE seats && '{2,3}' ORDER BY id;
SELECT id FROM booking WHERE seats = '{2,5}' AND show = 1;
SELECT id FROM booking WHERE seats @> '{2}' AND show = 2;
RESET enable_seqscan;
\set VERBOSITY terse
ALTER TABLE booking ADD EXCLUDE USING gist (seats gist__intbig_ops WITH &&);
\set VERBOSITY verbose
DELETE FROM booking WHERE id = 3;
ALTER TABLE booking ADD EXCLUDE USING gist (seats gist__intbig_ops WITH &&);
ALTER TABLE booking ADD EXCLUDE USING gist (seats WITH @>);
CREATE TABLE lists (items int[], EXCLUDE USING gist (items WITH =));
INSERT INTO lists VALUES ('{1,2}'), ('{1}'), ('{1,2}');
CREATE TABLE parcel (place cube, EXCLUDE USING gist (place WITH &&));
INSERT INTO parcel VALUES ('(0,0),(1,1)'), ('(2,2),(3,3)');
INSERT INTO parcel VALUES ('(1,1),(1.5,1.5)');
CREATE TABLE corner (place cube, EXCLUDE USING gist (place WITH =));
INSERT INTO corner VALUES ('(0,0),(1,1)'), ('(0,0),(1,2)');
INSERT INTO corner VALUES ('(1,1),(0,0)');
CREATE TABLE owner (path ltree, during int4range, EXCLUDE USING gist (path WITH =, during WITH &&));
INSERT INTO owner VALUES ('a.b', '[1,5)'), ('a', '[1,5)'), ('a.b', '[5,9)');
INSERT INTO owner VALUES ('a.b', '[4,6)');
SELECT count(*) FROM owner WHERE path = 'a.b' AND path <@ 'a';
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'x' ORDER BY conname;
