-- xmin as a row version, and ctid as a tid. Their values are not PostgreSQL's, so none is shown.
CREATE TABLE books (id int PRIMARY KEY, isbn text UNIQUE, stock int);
CREATE INDEX ON books (stock);
INSERT INTO books VALUES (1, 'a', 5) RETURNING xmin AS first \gset
INSERT INTO books VALUES (2, 'b', 6), (3, 'c', 7);
SELECT pg_typeof(xmin), pg_typeof(ctid), xmin = :'first', xmin = :first FROM books WHERE id = 1;
SELECT xmin AS again FROM books WHERE isbn = 'a' \gset
SELECT :again = :first, count(xmin), count(DISTINCT xmin::text) FROM books WHERE stock > 0;
SELECT count(*) FROM books GROUP BY xmin ORDER BY 1;
SELECT xmin FROM books GROUP BY stock;
SELECT n, b.xmin = :'first' FROM generate_series(0, 2) n LEFT JOIN books b ON id = n ORDER BY n;
UPDATE books SET stock = stock WHERE id = 1 AND xmin = :'first' RETURNING xmin AS second \gset
UPDATE books SET stock = 0 WHERE id = 1 AND xmin = :'first';
DELETE FROM books WHERE isbn = 'a' AND xmin = :'first';
BEGIN;
SELECT id FROM books WHERE xmin = :'second' FOR UPDATE;
SAVEPOINT s;
UPDATE books SET id = 9 WHERE xmin = :'second' RETURNING id, (SELECT xmin = :'second');
ROLLBACK TO s;
COMMIT;
ALTER TABLE books ADD shelf int DEFAULT 4;
INSERT INTO books VALUES (1) ON CONFLICT (id) DO UPDATE SET stock = 1 WHERE books.xmin = :'first';
INSERT INTO books VALUES (1) ON CONFLICT (id) DO UPDATE SET stock = 1 WHERE books.xmin = :'second' RETURNING xmin AS third \gset
CREATE VIEW versioned AS SELECT id, stock, xmin AS version FROM books;
UPDATE versioned SET stock = 2 WHERE version = :'third' RETURNING version AS fourth \gset
MERGE INTO books b USING (VALUES (1)) v (id) ON b.id = v.id AND b.xmin = :'third' WHEN MATCHED THEN DELETE;
DELETE FROM books WHERE id = 1 RETURNING xmin = :'fourth', shelf;
-- A trigger's write belongs to the same transaction.
CREATE FUNCTION restock() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE books SET stock = 10 WHERE id = NEW.id; RETURN NULL; END';
CREATE TRIGGER restock AFTER INSERT ON books FOR EACH ROW EXECUTE FUNCTION restock();
INSERT INTO books VALUES (4) RETURNING xmin AS first \gset
SELECT id, stock FROM books WHERE xmin = :'first';
-- Partitions, one with other column positions.
CREATE TABLE loans (year int, reader text) PARTITION BY LIST (year);
CREATE TABLE loans_1 PARTITION OF loans FOR VALUES IN (1);
CREATE TABLE loans_2 (gone int, reader text, year int);
ALTER TABLE loans_2 DROP gone;
ALTER TABLE loans ATTACH PARTITION loans_2 FOR VALUES IN (2);
INSERT INTO loans_2 VALUES ('ann', 2) RETURNING xmin AS first \gset
UPDATE loans SET reader = 'bo' WHERE xmin = :'first' RETURNING xmin AS second \gset
UPDATE loans SET year = 1 WHERE xmin = :'first';
SELECT reader FROM loans WHERE xmin = :'second' FOR SHARE;
-- A ctid goes to another session and back, for each kind of key.
CREATE TABLE wide (id bigint PRIMARY KEY);
INSERT INTO wide VALUES (-5), (0), (1), (32768), (32769), (35184372088832), (35184372088833);
SELECT id FROM wide WHERE ctid::text::tid = ctid AND ctid > '(0,0)' ORDER BY ctid;
CREATE TABLE pairs (name varchar(9), size numeric, PRIMARY KEY (name, size));
INSERT INTO pairs VALUES ('x', 1.50), ('x', 2), ('y', 2);
CREATE TABLE notes (body text);
INSERT INTO notes VALUES ('one'), ('two'), ('one');
SELECT (SELECT min(ctid) FROM wide) AS w, (SELECT min(ctid) FROM pairs) AS p, (SELECT array_agg(ctid) FROM notes WHERE body = 'one') AS n \gset
\c
DELETE FROM wide WHERE :'w' = ctid RETURNING id;
PREPARE drop_pair (tid) AS DELETE FROM pairs WHERE ctid = $1 RETURNING *;
EXECUTE drop_pair(:'p');
EXECUTE drop_pair('(77,0)');
EXECUTE drop_pair(NULL);
SELECT body FROM notes WHERE ctid = ANY (:'n');
CREATE TABLE marked AS SELECT max(ctid) AS place FROM notes;
DELETE FROM notes USING marked WHERE notes.ctid = place RETURNING body;
-- A ctid names one version of its row.
DROP TRIGGER restock ON books;
SELECT ctid AS stale FROM books WHERE id = 2 \gset
UPDATE books SET stock = 20 WHERE ctid = :'stale' RETURNING ctid AS fresh \gset
UPDATE books SET stock = 21 WHERE ctid = :'stale';
DELETE FROM books WHERE ctid = ANY (ARRAY[:'stale']::tid[]);
DELETE FROM books WHERE ctid IN (SELECT :'stale'::tid);
SELECT stock, ctid = :'stale' FROM books WHERE ctid = :'fresh';
DELETE FROM books WHERE id = 2;
INSERT INTO books VALUES (2) RETURNING ctid AS again \gset
SELECT count(*) FILTER (WHERE ctid = :'fresh'), count(*) FILTER (WHERE ctid = :'again') FROM books;
SELECT ctid AS stale FROM loans \gset
UPDATE loans SET reader = 'cy';
UPDATE loans SET reader = 'di' WHERE ctid = :'stale';
-- A row id and a serial key keep the order of insertion.
CREATE TABLE visits (id serial PRIMARY KEY, guest text, age text);
INSERT INTO visits (guest, age) VALUES ('b', 'old'), ('a', 'old'), ('a', 'new'), ('b', 'new');
CREATE TABLE stays AS SELECT guest, age FROM visits ORDER BY id;
DELETE FROM visits x USING visits y WHERE x.guest = y.guest AND x.ctid < y.ctid RETURNING x.age;
DELETE FROM stays WHERE ctid NOT IN (SELECT max(ctid) FROM stays GROUP BY guest) RETURNING age;
