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

-- An instant finds the skipped local time that names it: at once, deferred, when the key is added, and for DETACH.
CREATE TABLE locals (at timestamp PRIMARY KEY) PARTITION BY RANGE (at);
CREATE TABLE before_three PARTITION OF locals FOR VALUES FROM (MINVALUE) TO ('2020-03-08 03:00');
CREATE TABLE from_three PARTITION OF locals FOR VALUES FROM ('2020-03-08 03:00') TO (MAXVALUE);
INSERT INTO locals VALUES ('2020-03-08 02:30');
CREATE TABLE instants (at timestamptz);
INSERT INTO instants VALUES ('2020-03-08 03:30-04');
SET timezone = 'EST';
ALTER TABLE instants ADD FOREIGN KEY (at) REFERENCES locals;
SET timezone = 'America/New_York';
ALTER TABLE locals DETACH PARTITION before_three;
ALTER TABLE locals DETACH PARTITION from_three;
DROP TABLE instants, locals, from_three;
CREATE TABLE locals (at timestamp PRIMARY KEY);
INSERT INTO locals VALUES ('2020-03-08 02:30'), ('infinity');
CREATE TABLE instants (at timestamptz REFERENCES locals DEFERRABLE, plain timestamp REFERENCES locals);
INSERT INTO instants VALUES ('2020-03-08 03:30-04'), ('infinity');
INSERT INTO instants VALUES ('2020-03-08 03:31-04');
INSERT INTO instants VALUES ('2020-03-08 03:30-04', '2020-03-08 03:30');
BEGIN;
SET CONSTRAINTS ALL DEFERRED;
INSERT INTO instants VALUES ('2020-03-08 03:30-04');
COMMIT;
SELECT count(*) FROM instants;
ALTER TABLE instants ADD FOREIGN KEY (at) REFERENCES locals;
DROP TABLE instants, locals;
CREATE TABLE spans (since timestamp, until timestamp, PRIMARY KEY (since, until));
CREATE TABLE uses (until timestamptz, since timestamptz, FOREIGN KEY (until, since) REFERENCES spans (until, since));
INSERT INTO spans VALUES ('2020-03-08 02:10', '2020-03-08 02:20');
INSERT INTO uses VALUES ('2020-03-08 03:20-04', '2020-03-08 03:10-04');
INSERT INTO uses VALUES ('2020-03-08 03:10-04', '2020-03-08 03:20-04');
DROP TABLE uses, spans;
SET timezone = 'Pacific/Apia';
CREATE TABLE days (at date PRIMARY KEY);
INSERT INTO days VALUES ('2011-12-30');
CREATE TABLE instants (at timestamptz REFERENCES days);
INSERT INTO instants VALUES ('2011-12-31');
INSERT INTO instants VALUES ('2011-12-31 00:00:01');
DROP TABLE instants, days;
SET timezone = 'America/New_York';

-- An action may leave the child's value as it is, if another row takes the old key.
CREATE TABLE exact (k numeric PRIMARY KEY);
CREATE TABLE whole (k int REFERENCES exact ON UPDATE CASCADE);
CREATE TABLE usual (k int DEFAULT 1 REFERENCES exact ON UPDATE SET DEFAULT);
INSERT INTO exact VALUES (1), (2);
INSERT INTO whole VALUES (1);
INSERT INTO usual VALUES (1);
UPDATE exact SET k = CASE k WHEN 1 THEN 1.4 ELSE 1 END;
TABLE whole UNION ALL TABLE usual;
DROP TABLE whole;
\set VERBOSITY default
UPDATE exact SET k = 3 WHERE k = 1;
\set VERBOSITY sqlstate
DROP TABLE usual;
CREATE TABLE whole (k int REFERENCES exact ON UPDATE CASCADE INITIALLY DEFERRED);
INSERT INTO whole VALUES (1);
BEGIN;
UPDATE exact SET k = 1.3 WHERE k = 1;
INSERT INTO exact VALUES (1);
COMMIT;
DROP TABLE whole, exact;

-- A cascade that leaves the child's value as it is. PostgreSQL breaks the key in the last two.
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
