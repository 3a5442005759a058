-- Partitioned tables: bounds, routing, row movement, pruning, DDL, foreign keys, triggers, catalogs.
SET timezone = 'UTC';
CREATE TABLE sales (id serial, day date NOT NULL, shop text DEFAULT 'web', junk int, cents int CHECK (cents >= 0),
  twice int GENERATED ALWAYS AS (cents * 2) STORED, PRIMARY KEY (day, shop, id)) PARTITION BY RANGE (day);
INSERT INTO sales (day) VALUES ('2024-01-05');
CREATE TABLE jan PARTITION OF sales FOR VALUES FROM ('2024-01-01') TO (date '2024-01-01' + 31);
ALTER TABLE sales DROP junk;
CREATE TABLE feb PARTITION OF sales FOR VALUES FROM ('2024-02-01') TO ('2024-03-01') PARTITION BY LIST (shop);
CREATE TABLE feb_web PARTITION OF feb (cents DEFAULT 1) FOR VALUES IN ('web', 'app', 'web');
CREATE TABLE other PARTITION OF sales DEFAULT;
CREATE TABLE bad PARTITION OF sales DEFAULT;
CREATE TABLE bad PARTITION OF sales FOR VALUES FROM (MINVALUE) TO ('2024-01-02');
CREATE TABLE bad PARTITION OF sales FOR VALUES FROM ('2025-01-02') TO ('2025-01-02');
CREATE TABLE bad PARTITION OF sales FOR VALUES FROM (1) TO (2);
CREATE TABLE bad PARTITION OF sales FOR VALUES IN (1);
CREATE TABLE bad PARTITION OF feb FOR VALUES IN ('x', 'app');
CREATE TABLE bad PARTITION OF jan DEFAULT;
CREATE TABLE bad (a int UNIQUE, b int) PARTITION BY HASH (b);
CREATE INDEX ON sales (cents);
INSERT INTO sales (day, cents) VALUES ('2024-01-05', 10), ('2024-02-05', 20), ('2024-04-05', 30) RETURNING tableoid::regclass, *;
INSERT INTO sales (day, shop) VALUES ('2024-02-05', 'mall');
INSERT INTO feb_web (day) VALUES ('2024-01-05');
INSERT INTO feb (day) VALUES ('2024-01-05');
INSERT INTO other (day) VALUES ('2024-01-05');
CREATE TABLE bad PARTITION OF sales FOR VALUES FROM ('2024-04-01') TO (MAXVALUE);

-- Another column order.
CREATE TABLE mar (twice int GENERATED ALWAYS AS (cents * 2) STORED, cents int, shop text NOT NULL, day date NOT NULL, id int NOT NULL);
INSERT INTO mar VALUES (DEFAULT, 5, 'web', '2024-03-03', 100), (DEFAULT, 6, 'web', '2024-05-03', 101);
ALTER TABLE sales ATTACH PARTITION mar FOR VALUES FROM ('2024-03-01') TO ('2024-04-01');
ALTER TABLE mar ADD CONSTRAINT sales_cents_check CHECK (cents >= 0);
ALTER TABLE sales ATTACH PARTITION mar FOR VALUES FROM ('2024-03-01') TO ('2024-04-01');
BEGIN;
DELETE FROM mar WHERE id = 101;
ALTER TABLE sales ATTACH PARTITION mar FOR VALUES FROM ('2024-03-01') TO ('2024-04-01');
UPDATE sales SET day = day + 30, cents = cents + 1 RETURNING tableoid::regclass, *;
COMMIT;
UPDATE mar SET day = '2024-01-01';
UPDATE sales SET cents = -1 WHERE cents = 21;
COPY sales (id, day, cents) FROM STDIN;
200	2024-01-20	1
201	2024-03-20	2
\.
COPY sales TO STDOUT;
INSERT INTO sales VALUES (201, '2024-03-20');
INSERT INTO sales VALUES (201, '2024-03-20', 'web', 7), (202, '2024-01-21', 'web', 8)
  ON CONFLICT (id, day, shop) DO UPDATE SET cents = sales.cents + excluded.cents RETURNING *;
INSERT INTO sales VALUES (201, '2024-03-20') ON CONFLICT (id, day, shop) DO UPDATE SET day = '2024-01-01';
MERGE INTO sales USING (VALUES (200), (202), (203)) v(n) ON id = n
  WHEN MATCHED AND n = 200 THEN UPDATE SET day = '2024-03-09' WHEN MATCHED THEN DELETE
  WHEN NOT MATCHED THEN INSERT (id, day) VALUES (n, '2024-02-09');
SELECT tableoid::regclass, * FROM sales ORDER BY id FOR UPDATE;
SELECT id FROM sales ORDER BY cents DESC LIMIT 4;
SELECT max(day) FROM sales;
SELECT n, id FROM (VALUES (9), (1), (0)) v(n) LEFT JOIN sales ON cents = n ORDER BY 1;
DELETE FROM ONLY sales;
SELECT count(*) FROM ONLY sales;
\d+ sales
\d+ feb_web
\d+ other
\dP
SELECT * FROM pg_partition_tree('sales');
SELECT * FROM pg_partition_tree('feb_pkey');
SELECT relid, pg_partition_root(relid) FROM pg_partition_ancestors('feb_web');

-- DDL reaches the partitions.
ALTER TABLE sales ADD note varchar(5) DEFAULT 'none' CHECK (note <> ''), ALTER id TYPE bigint;
ALTER TABLE sales RENAME day TO sold;
ALTER TABLE sales ALTER note TYPE text, ALTER cents SET NOT NULL;
ALTER TABLE sales ALTER note TYPE text, DROP CONSTRAINT sales_cents_check;
ALTER TABLE sales DROP shop;
ALTER TABLE jan DROP note;
ALTER TABLE jan ADD x int;
ALTER TABLE jan ADD x missing;
ALTER TABLE jan ADD x int DEFAULT missing();
ALTER TABLE jan DROP CONSTRAINT jan_pkey;
ALTER TABLE ONLY sales ADD CHECK (id > 0);
DROP INDEX jan_cents_idx;
DROP INDEX sales_cents_idx;
CREATE UNIQUE INDEX by_shop ON ONLY feb (shop, id);
CREATE UNIQUE INDEX web_by_shop ON feb_web (shop, id);
SELECT indisvalid FROM pg_index WHERE indexrelid = 'by_shop'::regclass;
ALTER INDEX by_shop ATTACH PARTITION web_by_shop;
SELECT indisvalid FROM pg_index WHERE indexrelid = 'by_shop'::regclass;
BEGIN;
DROP TABLE feb;
ALTER TABLE sales DROP CONSTRAINT sales_pkey;
DELETE FROM sales WHERE ctid IN (SELECT ctid FROM sales WHERE id = 100) AND id = 100;
UPDATE sales SET sold = sold - 60;
SELECT tableoid::regclass, * FROM sales ORDER BY id;
ROLLBACK;
ALTER TABLE sales DETACH PARTITION mar;
\d mar
TRUNCATE ONLY sales;
TRUNCATE sales;
SELECT (SELECT count(*) FROM feb_web), (SELECT count(*) FROM mar);
DROP TABLE sales, mar;

-- Pruning loses no row, and a parameter leaves one partition.
CREATE TABLE grid (x int, y int) PARTITION BY RANGE (x, abs(y));
CREATE TABLE grid1 PARTITION OF grid FOR VALUES FROM (MINVALUE, MINVALUE) TO (1, 2);
CREATE TABLE grid2 PARTITION OF grid (PRIMARY KEY (y, x)) FOR VALUES FROM (1, 2) TO (2, MAXVALUE);
CREATE TABLE grid3 PARTITION OF grid DEFAULT PARTITION BY LIST (y);
CREATE TABLE grid4 PARTITION OF grid3 FOR VALUES IN (NULL, 1);
CREATE TABLE grid5 PARTITION OF grid3 DEFAULT;
INSERT INTO grid SELECT nullif(x, 5), nullif(y, 4) FROM generate_series(0, 5) x, generate_series(-2, 4) y;
SELECT tableoid::regclass, count(*) FROM grid GROUP BY tableoid ORDER BY 1;
SELECT n, (SELECT count(*) FROM grid WHERE x < n), (SELECT count(*) FROM grid WHERE x >= n::bigint AND y <= n),
  (SELECT count(*) FROM grid WHERE x = 1 AND abs(y) > n), (SELECT count(*) FROM grid WHERE x IN (n, 2) AND abs(y) = ANY (ARRAY[n, 1])),
  (SELECT count(*) FROM grid WHERE x = n AND y IS NULL OR x IS NULL AND y > n) FROM unnest('{0,1,2,3,NULL}'::int[]) n;
UPDATE grid SET x = x + 1 WHERE x = 2;
SELECT pg_get_partition_constraintdef('grid4'::regclass);
DO $$ DECLARE line text; scans int = 0; BEGIN
  FOR line IN EXPLAIN ANALYZE SELECT * FROM grid WHERE x = (SELECT 1) AND abs(y) = (SELECT 3) LOOP
    scans = scans + (line ~ ' on grid\d .*actual')::int;
  END LOOP;
  RAISE NOTICE 'scans: %', scans;
END $$;
DROP TABLE grid;

-- Rows hash to the same partitions as in PostgreSQL.
CREATE TABLE hashed (n int, a int2, b int8, c text, d char(9), e uuid, f date, g timestamptz, h numeric, i float4, j bool, k bytea, l time)
  PARTITION BY HASH (a, b, c, d, e, f, g, h, i, j, k, l);
CREATE TABLE hashed0 PARTITION OF hashed FOR VALUES WITH (MODULUS 3, REMAINDER 0);
CREATE TABLE hashed1 PARTITION OF hashed FOR VALUES WITH (MODULUS 3, REMAINDER 1);
CREATE TABLE hashed2 PARTITION OF hashed FOR VALUES WITH (MODULUS 6, REMAINDER 2);
CREATE TABLE bad PARTITION OF hashed FOR VALUES WITH (MODULUS 4, REMAINDER 2);
CREATE TABLE bad PARTITION OF hashed FOR VALUES WITH (MODULUS 6, REMAINDER 4);
CREATE TABLE hashed5 PARTITION OF hashed FOR VALUES WITH (MODULUS 6, REMAINDER 5);
INSERT INTO hashed SELECT n, n, n * 3000000001, repeat('é', n), nullif(n % 3, 0), md5(n::text)::uuid, date '2000-01-01' + n,
  to_timestamp(n * 1e8), (n || 'e' || n % 11)::numeric, n / 7.0, n > 3, n::text::bytea, time '1:00' + n * interval '7 min' FROM generate_series(-30, 30) n;
INSERT INTO hashed (n, a, f, g, h, i) SELECT n, n, v::date, v::timestamptz, v::numeric, 'NaN'
  FROM generate_series(31, 40) n, LATERAL (SELECT (ARRAY['infinity', '-infinity'])[n % 2 + 1]) s(v);
SELECT string_agg(right(tableoid::regclass::text, 1), '' ORDER BY n) FROM hashed;
DROP TABLE hashed;

-- Foreign keys, with both ends partitioned, and triggers.
CREATE TABLE owner (id int PRIMARY KEY, name text) PARTITION BY RANGE (id);
CREATE TABLE owner1 PARTITION OF owner FOR VALUES FROM (0) TO (10);
CREATE TABLE owner2 (name text, id int NOT NULL);
ALTER TABLE owner ATTACH PARTITION owner2 FOR VALUES FROM (10) TO (9000);
CREATE TABLE pet (owner int REFERENCES owner ON UPDATE CASCADE DEFERRABLE, name text) PARTITION BY LIST ((owner % 2));
CREATE TABLE pet0 PARTITION OF pet FOR VALUES IN (0);
ALTER TABLE pet ADD FOREIGN KEY (owner) REFERENCES owner NOT VALID;
ALTER TABLE pet ADD FOREIGN KEY (name) REFERENCES owner (name) NOT VALID;
ALTER TABLE pet ADD CONSTRAINT pet_owner_fkey FOREIGN KEY (nothing) REFERENCES owner NOT VALID;
ALTER TABLE pet ADD FOREIGN KEY (owner, name) REFERENCES owner (name);
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  RAISE NOTICE '% % % % %', TG_WHEN, TG_OP, TG_TABLE_NAME, OLD, NEW; RETURN coalesce(NEW, OLD); END $$;
CREATE FUNCTION tell_all() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  RAISE NOTICE '%', (SELECT array_agg(c) FROM changed c); RETURN NULL; END $$;
CREATE TRIGGER early BEFORE INSERT OR UPDATE OF owner OR DELETE ON pet FOR EACH ROW EXECUTE FUNCTION tell();
CREATE TRIGGER late AFTER INSERT OR UPDATE OR DELETE ON pet FOR EACH ROW EXECUTE FUNCTION tell();
CREATE TRIGGER whole AFTER UPDATE ON pet REFERENCING NEW TABLE changed EXECUTE FUNCTION tell_all();
CREATE TABLE pet1 (name text, owner int);
INSERT INTO pet1 VALUES ('rex', 1);
ALTER TABLE pet ATTACH PARTITION pet1 FOR VALUES IN (1);
INSERT INTO owner VALUES (1, 'ann'), (12, 'bo');
ALTER TABLE pet ATTACH PARTITION pet1 FOR VALUES IN (1);
\d pet1
INSERT INTO pet VALUES (1, 'a'), (12, 'b'), (1, 'c');
INSERT INTO pet VALUES (-2, 'stray');
UPDATE owner SET id = 14 WHERE id = 1;
DROP TRIGGER late ON pet0;
DROP TRIGGER late ON pet;
ALTER TABLE pet DISABLE TRIGGER early;
BEGIN;
SET CONSTRAINTS pet_owner_fkey DEFERRED;
INSERT INTO pet VALUES (3, 'soon');
INSERT INTO owner VALUES (3, 'cy');
COMMIT;
INSERT INTO owner SELECT generate_series(100, 5000);
INSERT INTO pet SELECT generate_series(100, 5001);
TRUNCATE owner1;
DROP TABLE owner1;
-- PostgreSQL names a hidden constraint of the partition here.
\set VERBOSITY sqlstate
DELETE FROM owner2 WHERE id = 12;
ALTER TABLE owner DETACH PARTITION owner1;
\set VERBOSITY default
DROP TABLE owner1 CASCADE;
TRUNCATE owner;
SELECT tableoid::regclass, * FROM pet ORDER BY name;
DROP FUNCTION tell, tell_all CASCADE;
DROP TABLE owner, pet;

-- Actions follow a row that the statement has moved.
CREATE TABLE node (id int PRIMARY KEY, up int REFERENCES node ON UPDATE CASCADE ON DELETE CASCADE, n int,
  UNIQUE (id, n) DEFERRABLE) PARTITION BY RANGE (id);
CREATE TABLE node1 PARTITION OF node FOR VALUES FROM (0) TO (10);
CREATE TABLE node2 (n int, up int, id int NOT NULL);
ALTER TABLE node ATTACH PARTITION node2 DEFAULT;
CREATE TABLE edge (a int REFERENCES node ON UPDATE CASCADE ON DELETE SET NULL, b int REFERENCES node ON UPDATE CASCADE ON DELETE CASCADE)
  PARTITION BY LIST (((a + b) % 2));
CREATE TABLE edge0 PARTITION OF edge (UNIQUE (a, b) DEFERRABLE) FOR VALUES IN (0);
CREATE TABLE edge1 PARTITION OF edge DEFAULT;
INSERT INTO node VALUES (1, NULL), (2, 1), (3, 2), (11, NULL);
INSERT INTO edge VALUES (1, 2), (1, 3), (3, 11);
INSERT INTO edge VALUES (1, 3);
UPDATE node SET id = id + 21 WHERE id < 10;
SELECT tableoid::regclass, * FROM node ORDER BY id;
SELECT tableoid::regclass, * FROM edge ORDER BY a, b;
REINDEX TABLE node;
DELETE FROM node WHERE id = 24;
SELECT tableoid::regclass, * FROM edge ORDER BY b;
DROP TABLE node, edge;
-- A partition's key gets the name that the same statement has freed.
CREATE TABLE rekeyed (id int PRIMARY KEY, n int, UNIQUE (id, n)) PARTITION BY RANGE (id);
CREATE TABLE rekeyed1 PARTITION OF rekeyed DEFAULT;
ALTER TABLE rekeyed DROP CONSTRAINT rekeyed_pkey, ADD PRIMARY KEY (id), DROP CONSTRAINT rekeyed_id_n_key, ADD UNIQUE (id, n);
SELECT indexname FROM pg_indexes WHERE tablename = 'rekeyed1' ORDER BY 1;
