-- Types, routines, triggers, MERGE and roles in one schema.
CREATE TYPE order_state AS ENUM ('new', 'paid', 'sent');
CREATE FUNCTION is_even(int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS $$BEGIN RETURN $1 % 2 = 0; END$$;
CREATE DOMAIN pairs AS int CHECK (is_even(VALUE));
CREATE TYPE origin AS (host inet, during int4range);
CREATE TABLE orders (id int PRIMARY KEY, state order_state NOT NULL DEFAULT 'new', shoes pairs, source origin, doc jsonb);
CREATE TABLE order_log (n int GENERATED ALWAYS AS IDENTITY, op text, who name, was orders, now jsonb);
CREATE FUNCTION log_order() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO order_log (op, who, was, now) VALUES (TG_OP, current_user, OLD, to_jsonb(NEW));
  RETURN NULL;
END$$;
CREATE TRIGGER logged AFTER INSERT OR UPDATE OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION log_order();
CREATE ROLE order_clerk;
GRANT SELECT, INSERT, UPDATE (state, doc) ON orders TO order_clerk;
SET ROLE order_clerk;
INSERT INTO orders VALUES (1, 'new', 2, ('10.0.0.1', '[1,5)'), '{"a": [1, 2]}');
INSERT INTO orders (id, shoes) VALUES (2, 3);
MERGE INTO orders o USING (VALUES (1), (2)) v (id) ON o.id = v.id
  WHEN MATCHED THEN UPDATE SET state = 'paid', doc['b'] = 'true' WHEN NOT MATCHED THEN INSERT (id) VALUES (v.id);
MERGE INTO orders o USING (VALUES (1)) v (id) ON o.id = v.id WHEN MATCHED THEN DELETE;
UPDATE orders SET shoes = 4;
SELECT l FROM order_log l;
DO $$BEGIN EXECUTE 'DELETE FROM order_log'; EXCEPTION WHEN insufficient_privilege THEN RAISE NOTICE '%', SQLERRM; END$$;
WITH gone AS (DELETE FROM order_log RETURNING 1) SELECT count(*) FROM gone;
ALTER TABLE orders DISABLE TRIGGER logged;
DROP TRIGGER logged ON orders;
ALTER TYPE order_state ADD VALUE 'lost';
ALTER FUNCTION log_order() SECURITY INVOKER;
ALTER DOMAIN pairs DROP CONSTRAINT pairs_check;
SELECT rolpassword FROM pg_authid;
RESET ROLE;
SELECT op, who, (was).state, ((was).source).during, now FROM order_log ORDER BY op, now -> 'id';
SELECT o FROM orders o WHERE doc @? '$.a[*] ? (@ > 1)' AND state > 'new' AND (source).host << '10/8';
-- A block that is rolled back takes its notification and its trigger's rows with it.
LISTEN orders;
DO $$BEGIN
  PERFORM pg_notify('orders', 'never');
  DELETE FROM orders;
  PERFORM 1::pairs;
EXCEPTION WHEN check_violation THEN RAISE NOTICE 'undone';
END$$;
SELECT pg_sleep(0.2), count(*) FROM order_log;
UNLISTEN *;
CREATE VIEW order_count AS SELECT count(*) FROM orders;
CREATE TRIGGER instead INSTEAD OF UPDATE ON order_count FOR EACH ROW EXECUTE FUNCTION log_order();
SELECT is_trigger_updatable, is_trigger_deletable, is_trigger_insertable_into FROM information_schema.views
  WHERE table_name = 'order_count';
DROP OWNED BY order_clerk;
DROP ROLE order_clerk;
-- An extension outside of public.
CREATE SCHEMA "Tools";
CREATE EXTENSION pgcrypto WITH SCHEMA "Tools";
SELECT digest('a', 'md5');
CREATE TABLE hashed (a text, b bytea DEFAULT "Tools".digest('a', 'md5'));
SET search_path = public, "Tools";
CREATE VIEW hashes AS SELECT b = digest(a, 'md5') AS same FROM hashed;
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'hashed'::regclass;
RESET search_path;
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'hashed'::regclass;
INSERT INTO hashed VALUES ('a');
SELECT same, pg_get_viewdef('hashes') LIKE '%"Tools".digest(%' FROM hashes;
SET client_min_messages = warning;
DROP SCHEMA "Tools" CASCADE;
SELECT to_regclass('hashes'), count(*) FROM pg_attrdef WHERE adrelid = 'hashed'::regclass;
