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
