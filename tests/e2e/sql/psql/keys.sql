-- Deferrable keys, MATCH FULL, ON DELETE SET (columns), foreign keys across types.
CREATE TABLE seats (id int PRIMARY KEY DEFERRABLE, place int UNIQUE INITIALLY DEFERRED, note text);
\d seats
INSERT INTO seats SELECT g, g FROM generate_series(1, 4) g;
UPDATE seats SET id = id + 1;
UPDATE seats SET id = 2 WHERE id = 3;
INSERT INTO seats VALUES (9, 1);
INSERT INTO seats VALUES (9, NULL), (10, NULL);
INSERT INTO seats VALUES (NULL, 7);
INSERT INTO seats VALUES (20, 20) ON CONFLICT DO NOTHING;
INSERT INTO seats VALUES (20, 20) ON CONFLICT (place) DO NOTHING;
WITH gone AS (DELETE FROM seats WHERE id = 9) INSERT INTO seats VALUES (9, NULL, 'again');
BEGIN;
UPDATE seats SET place = 2 WHERE id = 2;
SELECT id FROM seats WHERE place = 2 ORDER BY id;
SAVEPOINT s;
SET CONSTRAINTS seats_place_key IMMEDIATE;
ROLLBACK TO s;
UPDATE seats SET place = 1 WHERE id = 3;
COMMIT;
BEGIN ISOLATION LEVEL READ COMMITTED;
SET CONSTRAINTS ALL DEFERRED;
INSERT INTO seats VALUES (2, 30);
SAVEPOINT s;
DELETE FROM seats WHERE place = 30;
SET CONSTRAINTS ALL IMMEDIATE;
ROLLBACK TO s;
COMMIT;
BEGIN;
INSERT INTO seats VALUES (11, 11);
ALTER TABLE seats ALTER place TYPE numeric;
COMMIT;
INSERT INTO seats VALUES (12, 11);
INSERT INTO seats SELECT 100 + g % 2999, 100 + g FROM generate_series(1, 3000) g;
SELECT * FROM seats ORDER BY id;
SELECT id, note FROM seats GROUP BY id;
ALTER TABLE seats ALTER id DROP NOT NULL;
ALTER TABLE seats ADD PRIMARY KEY (place);
ALTER TABLE seats ADD UNIQUE NULLS NOT DISTINCT (note) DEFERRABLE;
CREATE UNIQUE INDEX by_note ON seats (note);
ALTER TABLE seats ADD UNIQUE USING INDEX by_note DEFERRABLE;
CREATE TABLE tickets (seat int REFERENCES seats);
CREATE TABLE tickets (seat int REFERENCES seats (place));
CREATE TABLE spare (LIKE seats INCLUDING ALL);
SELECT conname, condeferrable, condeferred, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'spare'::regclass ORDER BY 1;
ALTER TABLE seats DROP CONSTRAINT seats_pkey;
INSERT INTO seats VALUES (2, 40);
ALTER TABLE seats ADD PRIMARY KEY (id) DEFERRABLE;

CREATE TABLE users (tenant int, id int, PRIMARY KEY (tenant, id));
INSERT INTO users VALUES (1, 0), (1, 1), (1, 2);
CREATE TABLE posts (tenant int, author int, editor int DEFAULT 0,
  FOREIGN KEY (tenant, author) REFERENCES users ON DELETE SET NULL (author),
  FOREIGN KEY (tenant, editor) REFERENCES users MATCH FULL ON DELETE SET DEFAULT (editor) DEFERRABLE);
\d posts
INSERT INTO posts VALUES (1, 1, 1), (NULL, 5, NULL);
INSERT INTO posts VALUES (1, 1, NULL);
DELETE FROM users WHERE id = 1;
BEGIN;
SET CONSTRAINTS ALL DEFERRED;
INSERT INTO posts VALUES (1, 2, NULL);
UPDATE posts SET editor = 2 WHERE author = 2;
COMMIT;
BEGIN;
SET CONSTRAINTS ALL DEFERRED;
UPDATE posts SET editor = NULL WHERE author = 2;
COMMIT;
SELECT * FROM posts ORDER BY 1, 2;
ALTER TABLE posts ADD FOREIGN KEY (tenant, author) REFERENCES users MATCH FULL;
ALTER TABLE posts ADD FOREIGN KEY (tenant, author) REFERENCES users ON DELETE SET NULL (editor);

CREATE TABLE wide (n numeric UNIQUE, d date UNIQUE, c char(4) UNIQUE, b bigint UNIQUE);
CREATE TABLE narrow (n int REFERENCES wide (n) ON UPDATE CASCADE, d timestamp REFERENCES wide (d) INITIALLY DEFERRED,
  c varchar REFERENCES wide (c), b smallint REFERENCES wide (b) ON UPDATE CASCADE);
CREATE INDEX ON narrow (n);
CREATE INDEX ON narrow (d);
CREATE INDEX ON narrow (c);
INSERT INTO wide VALUES (1.0, '2020-01-01', 'ab', 1), (1.2, NULL, NULL, NULL);
INSERT INTO narrow VALUES (1, '2020-01-01', 'ab ', 1);
INSERT INTO narrow (n) VALUES (2);
INSERT INTO narrow (d) VALUES ('2020-01-01 12:00');
DELETE FROM wide WHERE n = 1.2;
UPDATE wide SET n = 7;
UPDATE wide SET d = d + 1;
UPDATE wide SET c = 'x';
\set VERBOSITY terse
UPDATE wide SET b = 100000;
\set VERBOSITY verbose
SELECT * FROM narrow;
ALTER TABLE narrow ADD FOREIGN KEY (b) REFERENCES wide (n);
CREATE TABLE unfit (b numeric REFERENCES wide (b));
