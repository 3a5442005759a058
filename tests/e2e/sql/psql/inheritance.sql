-- Table inheritance: reads and writes through a parent, and schema changes that pass to its children.
CREATE TABLE item (id serial PRIMARY KEY, gone int, name text NOT NULL DEFAULT 'x', n int CHECK (n >= 0),
  CONSTRAINT small CHECK (id < 100) NO INHERIT);
ALTER TABLE item DROP gone;
CREATE TABLE tagged (tag text DEFAULT 't', n int);
CREATE TABLE book (isbn text PRIMARY KEY, pages int, name text DEFAULT 'book') INHERITS (item);
CREATE TABLE both_kinds (doubled int GENERATED ALWAYS AS (n * 2) STORED) INHERITS (tagged, item);
CREATE TABLE diamond (name text DEFAULT 'd') INHERITS (book, both_kinds);
CREATE INDEX ON book (pages, n);
\d item
\d+ both_kinds
SELECT attrelid::regclass, attname, attislocal, attinhcount FROM pg_attribute
  WHERE attrelid IN ('book'::regclass, 'diamond'::regclass) AND attnum > 0 ORDER BY attrelid, attnum;
-- The notices that precede an error are not compared.
SET client_min_messages = warning;
CREATE TABLE wrong () INHERITS (book, both_kinds);
CREATE TABLE wrong (n text) INHERITS (item);
CREATE TABLE wrong () INHERITS (item, item);
RESET client_min_messages;

INSERT INTO item (n) VALUES (1);
INSERT INTO book (n, isbn, pages) VALUES (2, 'a', 20), (3, 'b', 30);
INSERT INTO both_kinds (n) VALUES (4);
INSERT INTO diamond (id, n, isbn) VALUES (100, 5, 'c');
INSERT INTO diamond (n, isbn) VALUES (-1, 'd');
SELECT tableoid::regclass, *, item FROM item ORDER BY id;
SELECT * FROM ONLY item;
SELECT * FROM tagged ORDER BY n DESC LIMIT 1;
SELECT id, name, count(*) FROM item GROUP BY id ORDER BY id;
SELECT a.id, b.tag FROM item a LEFT JOIN tagged b USING (n) ORDER BY 1;
COPY item TO STDOUT;
CREATE VIEW items AS SELECT * FROM item WHERE n < 50 WITH CHECK OPTION;
CREATE VIEW own_items AS SELECT * FROM ONLY item;
SELECT pg_get_viewdef('own_items'), (SELECT count(*) FROM own_items);

-- A change keeps the columns that only the child has, and its indexes.
UPDATE item SET n = n + 10 WHERE id > 1 AND id <> 3 AND n < 5 RETURNING n > 10;
UPDATE items SET name = 'five' WHERE n = 5 RETURNING tableoid IS NULL;
UPDATE items SET name = 'five' WHERE n = 5 RETURNING *;
UPDATE ONLY item SET n = 0;
UPDATE item SET n = -1 WHERE id = 2;
INSERT INTO items (id, n) VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = 7;
MERGE INTO item USING (VALUES (3), (50)) s (id) ON item.id = s.id
  WHEN MATCHED THEN UPDATE SET name = 'merged' WHEN NOT MATCHED THEN INSERT (id) VALUES (s.id);
SELECT * FROM ONLY item ORDER BY id;
SELECT * FROM book WHERE pages = 20 AND n = 12;
SELECT * FROM book ORDER BY id;
SELECT * FROM both_kinds ORDER BY id;
BEGIN;
DECLARE c CURSOR FOR SELECT * FROM item WHERE id = 3 FOR UPDATE;
FETCH c;
DELETE FROM item WHERE CURRENT OF c;
CLOSE c;
DELETE FROM item USING tagged WHERE item.n = tagged.n;
SELECT id FROM item ORDER BY id;
LOCK item IN SHARE MODE;
SELECT relation::regclass FROM pg_locks WHERE mode = 'ShareLock' AND relation >= 16384 ORDER BY relation;
TRUNCATE ONLY item;
SELECT count(*) FROM item;
TRUNCATE item;
SELECT count(*) FROM item;
ROLLBACK;

-- The children's row triggers and foreign keys act, and the parent's statement triggers.
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  RAISE NOTICE '% % on %: %', TG_LEVEL, TG_OP, TG_TABLE_NAME, OLD; RETURN NULL; END $$;
CREATE TRIGGER each_row AFTER UPDATE OR DELETE ON book FOR EACH ROW EXECUTE FUNCTION tell();
CREATE TRIGGER each_row AFTER UPDATE OR DELETE ON item FOR EACH ROW EXECUTE FUNCTION tell();
CREATE TRIGGER once AFTER UPDATE OR DELETE ON book EXECUTE FUNCTION tell();
CREATE TRIGGER once AFTER UPDATE OR DELETE ON item EXECUTE FUNCTION tell();
CREATE TABLE loan (isbn text REFERENCES book ON DELETE CASCADE, item int REFERENCES item);
INSERT INTO loan VALUES ('b', 1);
INSERT INTO loan VALUES ('a', 2);
UPDATE item SET n = n WHERE id <= 2;
DELETE FROM item WHERE id = 1;
DELETE FROM item WHERE id = 3;
SELECT * FROM loan;
DROP FUNCTION tell() CASCADE \g /dev/null

-- The parent's privileges and policies count for all rows that are reached through it.
CREATE ROLE heir_reader;
GRANT SELECT, UPDATE ON item TO heir_reader;
ALTER TABLE item ENABLE ROW LEVEL SECURITY;
CREATE POLICY few ON item USING (n BETWEEN 10 AND 13);
SET ROLE heir_reader;
SELECT id, n FROM item;
UPDATE item SET n = 13;
UPDATE item SET n = 20;
SELECT * FROM book;
CREATE TEMP TABLE mine () INHERITS (item);
RESET ROLE;
DROP OWNED BY heir_reader;
DROP ROLE heir_reader;
DROP POLICY few ON item;
DROP VIEW items, own_items;

-- Schema changes.
SET client_min_messages = warning;
ALTER TABLE item ADD pages int DEFAULT 1 CHECK (pages < 500);
ALTER TABLE item ADD note varchar(5) NOT NULL DEFAULT 'new', ALTER name TYPE varchar(9);
ALTER TABLE item ADD isbn int;
ALTER TABLE ONLY item ADD more int;
ALTER TABLE item ALTER n TYPE bigint;
ALTER TABLE book ALTER name TYPE text;
ALTER TABLE book DROP note;
ALTER TABLE book DROP CONSTRAINT item_n_check;
ALTER TABLE item ADD CHECK (n <> 5);
ALTER TABLE item ADD CONSTRAINT later CHECK (n <> 5) NOT VALID;
ALTER TABLE item VALIDATE CONSTRAINT later;
ALTER TABLE item RENAME note TO remark;
ALTER TABLE item RENAME n TO m;
ALTER TABLE item RENAME CONSTRAINT later TO sooner;
ALTER TABLE item ALTER remark DROP NOT NULL, ALTER remark SET DEFAULT 'r';
ALTER TABLE ONLY item DROP CONSTRAINT item_n_check;
SELECT conrelid::regclass, conname, conislocal, coninhcount, connoinherit, convalidated FROM pg_constraint
  WHERE contype = 'c' AND conrelid >= 16384 ORDER BY conrelid, conname;
SELECT * FROM diamond;
ALTER TABLE item DROP pages, DROP CONSTRAINT sooner;
\d diamond
\d both_kinds
ALTER TABLE both_kinds NO INHERIT item;
ALTER TABLE both_kinds NO INHERIT item;
ALTER TABLE tagged INHERIT item;
ALTER TABLE item INHERIT diamond;
SELECT id FROM item ORDER BY id;
ALTER TABLE both_kinds INHERIT item;
SELECT inhrelid::regclass, inhparent::regclass, inhseqno FROM pg_inherits ORDER BY inhrelid, inhseqno;
CREATE PUBLICATION with_children FOR TABLE book, ONLY tagged;
SELECT tablename FROM pg_publication_tables ORDER BY 1;
DROP PUBLICATION with_children;
DROP TABLE tagged;
DROP TABLE tagged CASCADE;
SELECT tableoid::regclass, id FROM item ORDER BY id;

-- A trigger makes a child for each tenant. Checks keep queries from reading the others.
CREATE TABLE event (tenant int, day date);
CREATE FUNCTION route() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  EXECUTE format('CREATE TABLE IF NOT EXISTS event_%s (CHECK (tenant = %1$s AND day >= %L)) INHERITS (event)',
    NEW.tenant, NEW.day);
  EXECUTE format('INSERT INTO event_%s SELECT $1.*', NEW.tenant) USING NEW;
  RETURN NULL; END $$;
CREATE TRIGGER route BEFORE INSERT ON event FOR EACH ROW EXECUTE FUNCTION route();
INSERT INTO event VALUES (1, '2020-01-01'), (2, '2021-01-01'), (1, '2022-01-01');
INSERT INTO event_2 VALUES (NULL, NULL);
SELECT tableoid::regclass, * FROM event WHERE tenant IN (1, 3) ORDER BY day;
SELECT count(*) FROM event WHERE day <= '2021-01-01';
SELECT count(*) FROM event WHERE tenant IS NULL;
CREATE FUNCTION tables_read(condition text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE line text; BEGIN
  FOR line IN EXECUTE 'EXPLAIN (ANALYZE) SELECT * FROM event WHERE ' || condition LOOP
    IF line ~ 'Scan on event_' AND line !~ 'never executed' THEN
      RETURN NEXT substring(line FROM 'on (event_\d)'); END IF;
  END LOOP; END $$;
SELECT tables_read('tenant = 2');
SELECT tables_read($$ day < '2021-01-01' $$);

-- A change that passes on to a child or partition needs that table's owner.
CREATE ROLE owner_of_parents;
GRANT CREATE ON SCHEMA public TO owner_of_parents;
CREATE TABLE elder (i int CONSTRAINT positive CHECK (i > 0));
CREATE TABLE younger (s text) INHERITS (elder);
CREATE TABLE entire (i int, v text) PARTITION BY LIST (i);
CREATE TABLE slice PARTITION OF entire FOR VALUES IN (1);
ALTER TABLE elder OWNER TO owner_of_parents;
ALTER TABLE entire OWNER TO owner_of_parents;
SET ROLE owner_of_parents;
ALTER TABLE elder ADD s text;
ALTER TABLE elder RENAME i TO j;
ALTER TABLE elder RENAME CONSTRAINT positive TO above;
ALTER TABLE elder DROP CONSTRAINT positive;
ALTER TABLE elder ALTER i SET DEFAULT 1;
ALTER TABLE entire ALTER v TYPE int USING 0;
ALTER TABLE entire ADD CHECK (v > '');
ALTER TABLE entire DROP v;
ALTER TABLE entire RENAME v TO w;
CREATE TRIGGER quiet BEFORE UPDATE ON entire FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
ALTER TABLE elder ADD CHECK (i < 9) NO INHERIT;
ALTER TABLE ONLY elder ALTER i SET DEFAULT 1;
ALTER TABLE entire ENABLE ROW LEVEL SECURITY;
CREATE INDEX ON entire (v);
RESET ROLE;
DROP TABLE younger, elder, entire;
DROP OWNED BY owner_of_parents;
DROP ROLE owner_of_parents;
