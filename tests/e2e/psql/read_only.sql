-- A transaction can become read-only after its first query, until its savepoint ends.
CREATE TABLE t (id int PRIMARY KEY, v int);
BEGIN;
INSERT INTO t VALUES (1, 1);
UPDATE t SET v = 2 WHERE id = 1;
SAVEPOINT s;
SET TRANSACTION READ ONLY;
UPDATE t SET v = 3 WHERE id = 1;
ROLLBACK TO s;
SHOW transaction_read_only;
INSERT INTO t VALUES (2, 2);
SET transaction_read_only = on;
INSERT INTO t VALUES (3, 3);
ROLLBACK;
