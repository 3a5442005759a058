-- Row-level security.
\pset format unaligned
CREATE ROLE shop_owner; CREATE ROLE shop_staff; CREATE ROLE shop_ann IN ROLE shop_staff; CREATE ROLE shop_audit BYPASSRLS;
GRANT CREATE ON SCHEMA public TO PUBLIC;
SET ROLE shop_owner;
ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC;
CREATE TABLE item (id int PRIMARY KEY, shop int NOT NULL, name text UNIQUE, price int CHECK (price > 0), part_of int REFERENCES item ON DELETE SET NULL);
CREATE TABLE clerk (who name, shop int);
INSERT INTO item VALUES (1, 1, 'nail', 5, NULL), (2, 1, 'saw', 500, NULL), (3, 2, 'secret', 7, 1), (4, 2, 'plan', 9, 2);
INSERT INTO clerk VALUES ('shop_ann', 1);
CREATE FUNCTION tell(text) RETURNS bool LANGUAGE plpgsql STABLE COST 0.0001 AS $$ BEGIN RAISE NOTICE 'saw %', $1; RETURN true; END $$;
CREATE FUNCTION all_items() RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER AS 'BEGIN RETURN (SELECT count(*) FROM item); END';
CREATE FUNCTION my_items() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM item); END';
CREATE VIEW lent AS TABLE item;
CREATE VIEW invoked WITH (security_invoker) AS TABLE item;
ALTER TABLE item ENABLE ROW LEVEL SECURITY;
ANALYZE item;
PREPARE counted AS SELECT count(*), my_items(), all_items(), row_security_active('item') FROM item;
EXECUTE counted;
SET ROLE shop_ann;
EXECUTE counted;
INSERT INTO item VALUES (5, 1);
CREATE POLICY mine ON item USING (true);

-- Definitions.
SET ROLE shop_owner;
CREATE POLICY own ON item TO shop_staff USING (shop = current_setting('app.shop')::int);
CREATE POLICY cheap ON item AS RESTRICTIVE FOR UPDATE TO shop_ann, PUBLIC USING (price < 100) WITH CHECK (price < 200);
CREATE POLICY own ON item;
CREATE POLICY bad ON item USING (price);
CREATE POLICY bad ON item USING (nothing);
CREATE POLICY bad ON item USING (max(price) > 0);
CREATE POLICY bad ON item USING (generate_series(1, 2) > 0);
CREATE POLICY bad ON item FOR INSERT USING (true);
CREATE POLICY bad ON item FOR DELETE WITH CHECK (true);
CREATE POLICY bad ON item TO nobody;
CREATE POLICY bad ON lent;
ALTER TABLE lent ENABLE ROW LEVEL SECURITY;
ALTER POLICY bad ON item USING (true);
ALTER POLICY own ON item RENAME TO cheap;
DROP POLICY bad ON item;
DROP POLICY IF EXISTS bad ON item;
DROP POLICY IF EXISTS bad ON nowhere;
COMMENT ON POLICY own ON item IS 'one shop';
SELECT polname, polcmd, obj_description(oid, 'pg_policy') FROM pg_policy ORDER BY 1;
\d item

-- Reads.
SET ROLE shop_ann; SET app.shop = 1;
SELECT id FROM item WHERE tell(name) ORDER BY id;
SELECT name FROM item WHERE id = 3;
SELECT id FROM item WHERE 1 / (price - 7) < 1 ORDER BY id;
SELECT n, name FROM generate_series(2, 3) n LEFT JOIN item ON id = n AND 1 / (price - 7) < 1 ORDER BY n;
SELECT n, name FROM generate_series(2, 3) n FULL JOIN item ON id = n ORDER BY n;
SELECT max(id), (SELECT count(*) FROM lent), (SELECT count(*) FROM invoked) FROM item;
WITH twice AS MATERIALIZED (TABLE item) SELECT count(*) FROM twice a, twice b;
SELECT count(*) FROM item TABLESAMPLE bernoulli (100);
SELECT id FROM item FOR UPDATE;
SELECT id FROM (TABLE invoked) i FOR SHARE;
COPY item (name) TO STDOUT;
\copy item FROM /dev/null
SELECT count(*) FROM pg_stats WHERE tablename = 'item';
CREATE MATERIALIZED VIEW kept AS SELECT id FROM item;
CREATE TEMP TABLE copied AS TABLE item;
DROP POLICY own ON item;

-- Writes, and errors without values.
INSERT INTO item VALUES (3, 2, 'x', -1);
INSERT INTO item VALUES (5, 1, 'secret');
INSERT INTO item VALUES (5, 1, 'x', -1);
INSERT INTO item VALUES (5, 1, 'x', 1, 9);
INSERT INTO item VALUES (5, 1, 'hook', 1, 3) RETURNING id;
UPDATE item SET price = 300;
UPDATE invoked SET shop = 2;
UPDATE item SET price = 6 WHERE tell(name);
UPDATE lent SET price = 8 WHERE id = 3;
INSERT INTO item VALUES (3, 1) ON CONFLICT DO NOTHING;
INSERT INTO item VALUES (3, 1) ON CONFLICT (id) DO UPDATE SET shop = 1;
INSERT INTO item VALUES (2, 1) ON CONFLICT (id) DO UPDATE SET price = 1;
INSERT INTO item VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET shop = 2;
MERGE INTO item USING (VALUES (2)) s (n) ON id = n WHEN MATCHED THEN UPDATE SET price = 1;
MERGE INTO item USING (VALUES (3)) s (n) ON id = n WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (6, 2);
BEGIN; DECLARE c CURSOR FOR SELECT id FROM item WHERE id = 2; FETCH c;
UPDATE item SET price = 1 WHERE CURRENT OF c;
DELETE FROM item WHERE CURRENT OF c;
SELECT id, part_of FROM lent ORDER BY id;
ROLLBACK;

-- A kept plan follows settings, roles, owners and policies.
EXECUTE counted;
SET app.shop = 2; EXECUTE counted;
SET row_security = off; EXECUTE counted;
SET ROLE shop_audit; EXECUTE counted;
RESET row_security; RESET ROLE;
REFRESH MATERIALIZED VIEW kept; TABLE kept ORDER BY id; DROP MATERIALIZED VIEW kept;
BEGIN; SAVEPOINT s;
REVOKE shop_staff FROM shop_ann; SET ROLE shop_ann; EXECUTE counted; ROLLBACK TO s;
ALTER TABLE item OWNER TO shop_staff; SET ROLE shop_ann; EXECUTE counted; ROLLBACK TO s;
ALTER ROLE shop_ann BYPASSRLS; SET ROLE shop_ann; EXECUTE counted; ROLLBACK TO s;
ALTER TABLE item FORCE ROW LEVEL SECURITY; SET ROLE shop_owner; EXECUTE counted; SET row_security = off; TABLE item;
ROLLBACK;

-- Sub-queries, triggers and recursion.
SET ROLE shop_owner;
ALTER POLICY own ON item USING (EXISTS (SELECT FROM clerk WHERE who = current_user AND clerk.shop = item.shop));
CREATE FUNCTION first_shop() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.shop = 1; RETURN NEW; END';
SET ROLE shop_ann;
INSERT INTO item VALUES (6, 1), (7, 2);
CREATE TRIGGER first_shop BEFORE INSERT ON item FOR EACH ROW EXECUTE FUNCTION first_shop();
INSERT INTO item VALUES (7, 2) RETURNING shop;
SELECT id FROM item WHERE id = 3 AND tell(name);
SET ROLE shop_owner;
BEGIN; REVOKE ALL ON clerk FROM PUBLIC; SET ROLE shop_ann; TABLE item; ROLLBACK;
BEGIN; ALTER TABLE clerk ENABLE ROW LEVEL SECURITY; CREATE POLICY circle ON clerk USING (shop IN (SELECT shop FROM invoked));
SET ROLE shop_ann; TABLE item; ROLLBACK;

-- Only the policies of the table that is named count.
CREATE TABLE sale (shop int, day int) PARTITION BY RANGE (day);
CREATE TABLE early (day int, shop int);
ALTER TABLE sale ATTACH PARTITION early FOR VALUES FROM (0) TO (10);
CREATE TABLE late PARTITION OF sale DEFAULT;
INSERT INTO sale VALUES (1, 1), (2, 2), (1, 11);
ALTER TABLE sale ENABLE ROW LEVEL SECURITY;
CREATE POLICY reads ON sale FOR SELECT USING (shop = 1);
CREATE POLICY moves ON sale FOR UPDATE USING (true) WITH CHECK (day < 20);
CREATE POLICY adds ON sale FOR INSERT WITH CHECK (day < 5);
SET ROLE shop_ann;
SELECT count(*), (SELECT sum(shop) FROM early) FROM sale;
UPDATE sale SET day = 30 WHERE day = 1;
UPDATE sale SET day = 12 WHERE day = 1;
INSERT INTO sale VALUES (2, 3);
INSERT INTO sale VALUES (2, 3) RETURNING day;
INSERT INTO sale VALUES (1, 7);

-- Dependencies and renames.
RESET ROLE;
DROP VIEW lent, invoked;
CREATE TYPE mood AS ENUM ('open');
CREATE POLICY odd ON item FOR DELETE TO shop_audit USING (tell(name) AND 'open'::mood IS NOT NULL);
ALTER TABLE item RENAME shop TO store; ALTER TABLE clerk RENAME who TO login; ALTER TABLE clerk RENAME TO seller;
ALTER TABLE item RENAME TO article; ALTER FUNCTION tell RENAME TO say; ALTER POLICY own ON article RENAME TO listed;
ALTER TABLE article ADD who text;
SELECT * FROM pg_policies ORDER BY tablename, policyname;
SET ROLE shop_ann; SELECT count(*) FROM article; RESET ROLE;
DROP TABLE seller;
DROP FUNCTION say;
DROP TYPE mood;
DROP ROLE shop_audit;
ALTER TABLE seller ALTER shop TYPE bigint;
ALTER TABLE article DROP price;
ALTER TABLE article DROP price CASCADE;
ALTER TABLE seller DROP login CASCADE;
DROP OWNED BY shop_audit;
CREATE TABLE alike (LIKE sale INCLUDING ALL);
SELECT relname, (SELECT count(*) FROM pg_policy WHERE polrelid = c.oid) FROM pg_class c WHERE relrowsecurity ORDER BY 1;
DROP OWNED BY shop_owner, shop_ann;
DROP ROLE shop_owner, shop_ann, shop_staff, shop_audit;
