-- The messages of test_decoding and pgoutput. They differ in the order of rows within a statement.
\pset format unaligned
\pset tuples_only on
CREATE TYPE mood AS ENUM ('calm');
CREATE TABLE kinds (id int PRIMARY KEY, gone int, "Name" varchar(9), n numeric(4, 1), ok bool, b bit(2), a int[], at timestamptz, j jsonb,
  twice int GENERATED ALWAYS AS (id * 2) STORED);
ALTER TABLE kinds DROP gone;
CREATE TABLE loose (m mood, r regclass);
CREATE TABLE seats (id int PRIMARY KEY, seat int NOT NULL UNIQUE, secret text);
ALTER TABLE seats REPLICA IDENTITY USING INDEX seats_seat_key;
CREATE TABLE events (day int PRIMARY KEY, what text) PARTITION BY RANGE (day);
CREATE TABLE early (what text, day int NOT NULL);
ALTER TABLE events ATTACH PARTITION early DEFAULT;
CREATE PUBLICATION front FOR TABLE kinds, seats (id, seat) WHERE (seat < 10), events WITH (publish_via_partition_root);
CREATE PUBLICATION wide FOR TABLE seats;
SELECT slot_name FROM pg_create_logical_replication_slot('lines', 'test_decoding');
SELECT slot_name FROM pg_create_logical_replication_slot('bytes', 'pgoutput');
PREPARE lines AS SELECT data FROM pg_logical_slot_get_changes('lines', NULL, NULL, 'include-xids', 'off', 'skip-empty-xacts', 'on');
-- Without OIDs, times and positions.
PREPARE bytes (text, text, text) AS
  SELECT kind, length(data), CASE WHEN kind = 'T' THEN substr(data, 2, 5) WHEN kind NOT IN ('B', 'C') THEN substr(data, 6) END
  FROM pg_logical_slot_peek_binary_changes('bytes', NULL, NULL, 'proto_version', '1', 'publication_names', $1, 'binary', $2),
    chr(get_byte(data, 0)) kind WHERE kind ~ $3;

INSERT INTO kinds VALUES (1, 'it''s', 1.5, true, '10', '{1,NULL}', '2020-02-03 04:05Z', '{"a": 1}');
UPDATE kinds SET ok = NULL;
INSERT INTO seats VALUES (1, 1, 'x'), (2, 20, 'y');
UPDATE seats SET secret = 'z' WHERE id = 1;
UPDATE seats SET seat = 2 WHERE id = 1;
UPDATE seats SET seat = 30 WHERE id = 1;
UPDATE seats SET seat = 3 WHERE id = 2;
ALTER TABLE kinds ADD later int DEFAULT 7, REPLICA IDENTITY FULL;
DELETE FROM kinds;
EXECUTE bytes('front', 'false', '.');
EXECUTE bytes('front', 'true', 'I');
INSERT INTO loose VALUES ('calm', 'seats');
UPDATE loose SET m = NULL;
DELETE FROM loose;
INSERT INTO events VALUES (1, 'a');
ALTER TABLE events ALTER what TYPE varchar(3);
TRUNCATE early;
BEGIN;
TRUNCATE events RESTART IDENTITY;
COPY events FROM STDIN;
2	b
\.
COMMIT;
CREATE TABLE made AS SELECT 1 AS one;
CREATE TEMP TABLE unseen AS SELECT 1;
EXECUTE lines;
EXECUTE bytes('front', 'false', '[IT]');
\set SHOW_CONTEXT never
EXECUTE bytes('front,wide', 'false', '.');
EXECUTE bytes('missing', 'false', '.');
SELECT pg_logical_slot_peek_changes('lines', NULL, NULL, 'color', 'red');

-- Several changes of one row, and schema changes among them.
BEGIN;
UPDATE seats SET seat = 4 WHERE id = 2;
UPDATE seats SET seat = 3 WHERE id = 1;
COMMIT;
BEGIN;
UPDATE seats SET seat = -seat;
UPDATE seats SET seat = 7 + seat;
COMMIT;
UPDATE seats SET id = 5 WHERE id = 1;
BEGIN;
INSERT INTO made VALUES (2);
ALTER TABLE made ADD PRIMARY KEY (one);
COMMIT;
BEGIN;
ALTER TABLE seats ALTER secret TYPE varchar(3);
DELETE FROM seats WHERE id = 5;
COMMIT;
EXECUTE lines;
SELECT pg_drop_replication_slot('lines'), pg_drop_replication_slot('bytes');
