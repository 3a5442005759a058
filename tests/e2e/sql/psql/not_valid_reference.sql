-- A row from before a NOT VALID foreign key is checked when its reference changes.
\set VERBOSITY sqlstate
CREATE TABLE part (id int PRIMARY KEY, whole int, n int);
INSERT INTO part VALUES (1, 7, 0);
ALTER TABLE part ADD CONSTRAINT k FOREIGN KEY (whole) REFERENCES part NOT VALID;
UPDATE part SET n = 1;
UPDATE part SET whole = 8;
-- PostgreSQL also checks it at a transaction's second write.
BEGIN;
UPDATE part SET n = 2;
UPDATE part SET n = 3;
ROLLBACK;
ALTER TABLE part VALIDATE CONSTRAINT k;
DROP TABLE part;
