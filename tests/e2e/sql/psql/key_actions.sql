-- The actions of foreign keys run level by level, older keys first, and see each other's writes.
SET client_min_messages = warning;
CREATE TABLE org (id int PRIMARY KEY);
CREATE TABLE member (id int PRIMARY KEY, org int REFERENCES org ON DELETE CASCADE);
CREATE TABLE doc (org int REFERENCES org ON DELETE CASCADE, author int REFERENCES member);
CREATE TABLE note (id int REFERENCES member ON DELETE CASCADE, FOREIGN KEY (id) REFERENCES org ON DELETE SET NULL);
INSERT INTO org VALUES (1), (2);
INSERT INTO member VALUES (1, 1), (2, 2);
INSERT INTO doc VALUES (1, 1), (2, 2);
INSERT INTO note VALUES (1), (2);
DELETE FROM org WHERE id = 1;
CREATE INDEX ON doc (author);
DELETE FROM org;
SELECT count(*), count(id) FROM note;
DROP TABLE org, member, doc, note;

-- The parts of a WITH take turns.
CREATE TABLE org (id int PRIMARY KEY);
CREATE TABLE project (id int PRIMARY KEY, org int);
CREATE TABLE member (id int PRIMARY KEY, org int REFERENCES org ON DELETE CASCADE);
CREATE TABLE doc (project int REFERENCES project ON DELETE CASCADE, author int REFERENCES member);
CREATE TABLE note (id int REFERENCES member ON DELETE CASCADE REFERENCES project ON DELETE SET NULL);
INSERT INTO org VALUES (1);
INSERT INTO project VALUES (1, 1);
INSERT INTO member VALUES (1, 1);
INSERT INTO doc VALUES (1, 1);
INSERT INTO note VALUES (1);
WITH gone AS (DELETE FROM org RETURNING id) DELETE FROM project WHERE org IN (TABLE gone);
SELECT count(*), count(id) FROM note;
DROP TABLE org, project, member, doc, note;

-- The order of the keys counts, not that of their tables.
CREATE TABLE p (id int PRIMARY KEY);
CREATE TABLE c (a int, b int);
CREATE TABLE d (a int REFERENCES p);
ALTER TABLE c ADD FOREIGN KEY (a) REFERENCES p ON DELETE CASCADE, ADD FOREIGN KEY (b) REFERENCES p;
INSERT INTO p VALUES (1), (2);
INSERT INTO c VALUES (1, 1), (NULL, 2);
INSERT INTO d VALUES (2);
DELETE FROM p WHERE id = 1;
DELETE FROM p WHERE id = 2;
DROP TABLE p, c, d;

-- A new key reaches a row on two ways.
CREATE TABLE shop (id int PRIMARY KEY);
CREATE TABLE sale (shop int REFERENCES shop ON UPDATE CASCADE, item int, n int, PRIMARY KEY (shop, n));
CREATE TABLE item (shop int REFERENCES shop ON UPDATE CASCADE, id int, PRIMARY KEY (shop, id));
ALTER TABLE sale ADD FOREIGN KEY (shop, item) REFERENCES item ON UPDATE CASCADE;
INSERT INTO shop SELECT generate_series(1, 300);
INSERT INTO item SELECT id, 7 FROM shop;
INSERT INTO sale SELECT id, 7, n FROM shop, generate_series(1, 2) n;
BEGIN ISOLATION LEVEL READ COMMITTED;
UPDATE shop SET id = id + 1000;
SELECT count(*), min(shop), max(shop) FROM sale;
COMMIT;
DROP TABLE shop, sale, item;

-- A row that an action gives to a parent that goes later.
CREATE TABLE c (id int PRIMARY KEY, p int DEFAULT 0);
CREATE TABLE p (id int PRIMARY KEY, up int);
ALTER TABLE c ADD FOREIGN KEY (p) REFERENCES p ON DELETE SET DEFAULT;
ALTER TABLE p ADD FOREIGN KEY (up) REFERENCES p ON DELETE CASCADE;
INSERT INTO p VALUES (1, NULL), (0, 1);
INSERT INTO c VALUES (1, 1);
\set VERBOSITY sqlstate
DELETE FROM p WHERE id = 1;
\set VERBOSITY verbose
TABLE c;
DROP TABLE p, c;

-- One action moves a row that the scan for another has found.
CREATE TABLE p (id int PRIMARY KEY);
CREATE TABLE link (a int REFERENCES p ON UPDATE CASCADE, b int REFERENCES p ON UPDATE CASCADE, n int,
                   PRIMARY KEY (n, a, b)) PARTITION BY HASH (a);
CREATE TABLE link0 PARTITION OF link FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE link1 PARTITION OF link FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO p SELECT generate_series(1, 20);
INSERT INTO link SELECT x.id, y.id, 0 FROM p x, p y;
BEGIN ISOLATION LEVEL READ COMMITTED;
UPDATE p SET id = id + 100;
SELECT count(*), min(a), min(b) FROM link;
COMMIT;
UPDATE p SET id = id + 100;
SELECT count(*), min(a), min(b) FROM link;
DROP TABLE p, link;

-- The statement's own row refers to the key that it gives up.
CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree ON UPDATE CASCADE);
INSERT INTO tree VALUES (1, NULL), (2, 1);
UPDATE tree SET id = 5, up = 1 WHERE id = 1;
UPDATE tree SET id = 6, up = 9 WHERE id = 5;
SELECT * FROM tree ORDER BY id;
DROP TABLE tree;
CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree ON DELETE CASCADE ON UPDATE CASCADE);
INSERT INTO tree VALUES (1, NULL), (2, 1), (3, 2);
MERGE INTO tree USING (VALUES (1), (2)) s (x) ON id = x WHEN MATCHED AND id = 1 THEN DELETE WHEN MATCHED THEN UPDATE SET id = 20;
INSERT INTO tree VALUES (1, NULL);
INSERT INTO tree VALUES (1, NULL), (2, 1) ON CONFLICT (id) DO UPDATE SET id = 10;
SELECT * FROM tree ORDER BY id;
DROP TABLE tree;

-- A cascade obeys the length and scale of a domain.
CREATE DOMAIN code AS varchar(3);
CREATE DOMAIN price AS numeric(4, 2);
CREATE TABLE p (code text UNIQUE, price numeric UNIQUE);
CREATE TABLE c (code code REFERENCES p (code) ON UPDATE CASCADE, price price REFERENCES p (price) ON UPDATE CASCADE);
INSERT INTO p VALUES ('a', 1);
INSERT INTO c VALUES ('a', 1);
UPDATE p SET price = 5;
\set VERBOSITY sqlstate
UPDATE p SET price = 500;
UPDATE p SET code = 'too long';
TABLE c;
DROP TABLE p, c;
DROP DOMAIN code, price;
