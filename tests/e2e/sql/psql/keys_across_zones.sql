-- A foreign key compares a local time with an instant as `=` does, also where the clocks skip or repeat an hour.
\set VERBOSITY sqlstate
SET timezone = 'America/New_York';
CREATE TABLE instants (at timestamptz PRIMARY KEY) PARTITION BY LIST (at);
CREATE TABLE all_instants PARTITION OF instants DEFAULT;
INSERT INTO instants VALUES ('2020-03-08 03:30-04'), ('2020-11-01 01:30-04');
CREATE TABLE locals (at timestamp REFERENCES instants);
CREATE INDEX ON locals (at);
INSERT INTO locals VALUES ('2020-03-08 02:30');
INSERT INTO locals VALUES ('2020-11-01 01:30');
DELETE FROM instants WHERE at < '2020-04-01';
ALTER TABLE instants DETACH PARTITION all_instants;
ALTER TABLE locals DROP CONSTRAINT locals_at_fkey, ADD FOREIGN KEY (at) REFERENCES instants ON DELETE CASCADE;
INSERT INTO locals VALUES ('2020-03-08 03:30');
DELETE FROM instants;
SELECT count(*) FROM locals;
DROP TABLE locals, instants;

-- Samoa skipped a whole day.
SET timezone = 'Pacific/Apia';
CREATE TABLE instants (at timestamptz PRIMARY KEY);
INSERT INTO instants VALUES ('2011-12-31');
CREATE TABLE days (at date REFERENCES instants);
INSERT INTO days VALUES ('2011-12-30');
DELETE FROM instants;
DROP TABLE days, instants;

SET timezone = 'EST';
CREATE TABLE locals (at timestamp PRIMARY KEY);
CREATE TABLE instants (at timestamptz REFERENCES locals);
INSERT INTO locals VALUES ('2020-03-08 02:30'), ('2020-01-01');
INSERT INTO instants SELECT * FROM locals;
SET timezone = 'America/New_York';
DELETE FROM locals WHERE at > '2020-02-01';
DELETE FROM locals WHERE at < '2020-02-01';
DROP TABLE instants, locals;

-- A cascade that leaves the child's value as it is. PostgreSQL accepts the first, and breaks the key in the last two.
CREATE TABLE locals (at timestamp PRIMARY KEY);
CREATE TABLE instants (at timestamptz REFERENCES locals ON UPDATE CASCADE);
INSERT INTO locals VALUES ('2020-03-08 03:30');
INSERT INTO instants SELECT * FROM locals;
UPDATE locals SET at = '2020-03-08 02:30';
DROP TABLE instants, locals;
CREATE TABLE exact (k numeric PRIMARY KEY);
CREATE TABLE whole (k int REFERENCES exact ON UPDATE CASCADE);
CREATE TABLE tenths (k numeric(3, 1) REFERENCES exact ON UPDATE CASCADE);
INSERT INTO exact VALUES (1), (2);
INSERT INTO whole VALUES (1);
INSERT INTO tenths VALUES (2);
UPDATE exact SET k = k * 1.00;
UPDATE exact SET k = 1.4 WHERE k = 1;
UPDATE exact SET k = 2.01 WHERE k = 2;
SELECT count(*) AS broken FROM (TABLE whole UNION ALL TABLE tenths) c WHERE k NOT IN (TABLE exact);
DROP TABLE whole, tenths, exact;
