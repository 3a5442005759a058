-- What is kept from one row, call or statement for the next gives what computing it again would.
CREATE SCHEMA repeated_work;
SET search_path = repeated_work;

-- Arrays grow at both ends, and their earlier values stay as they were.
CREATE FUNCTION grow() RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE a text[]; b text[]; c text[];
BEGIN
  FOR i IN REVERSE 60 .. 1 BY 2 LOOP
    a[i] := repeat('x', i % 7) || i;
    IF i = 20 THEN b := a; END IF;
    IF i = 10 THEN c := a; a[63] := 'end'; a[11] := 'set'; END IF;
  END LOOP;
  RETURN NEXT a::text; RETURN NEXT b::text; RETURN NEXT c::text;
  RETURN NEXT ('one'::text || c)::text; RETURN NEXT (NULL::text || ('two'::text || c))::text; RETURN NEXT (c || 'last'::text)::text;
  RETURN NEXT c::text;
END $$;
SELECT * FROM grow();
SELECT 1 || NULL::int[], 1 || '{}'::int[], 1 || '[5:6]={2,3}'::int[];
SELECT array_prepend(1, '{{2}}');
DO $$ DECLARE a int[] := '{1}'; BEGIN a[-2147483648] := 1; END $$;

-- A row variable is passed on whole, and follows its table.
CREATE TABLE item (id int PRIMARY KEY, name varchar(5), price numeric(6, 2));
INSERT INTO item SELECT g, 'n' || g, g * 1.5 FROM generate_series(1, 20) g;
CREATE FUNCTION copies() RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE a item; b item; r record;
BEGIN
  FOR i IN 1 .. 3 LOOP
    SELECT * INTO a FROM item WHERE id = i;
    b := a; r := b; b.price := 1.239;
    RETURN NEXT format('%s %s %s', a, b, r);
    a := NULL; b := a;
    RETURN NEXT format('%s %s', b, b IS NULL);
  END LOOP;
END $$;
SELECT * FROM copies();
BEGIN;
ALTER TABLE item ADD note text DEFAULT 'new';
SELECT * FROM copies() LIMIT 2;
ROLLBACK;
SELECT * FROM copies() LIMIT 2;

-- WHERE CURRENT OF follows its cursor, and the cursor variable.
CREATE FUNCTION mark(c refcursor, value text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN UPDATE item SET name = value WHERE CURRENT OF c; END $$;
BEGIN;
DECLARE locked CURSOR FOR SELECT * FROM item WHERE id < 4 FOR UPDATE;
DECLARE plain CURSOR FOR SELECT * FROM item WHERE id > 17;
DECLARE other CURSOR FOR SELECT 1;
MOVE locked; SELECT mark('locked', 'a');
MOVE locked; SELECT mark('locked', 'b');
MOVE plain; SELECT mark('plain', 'c');
MOVE plain; SELECT mark('plain', 'd');
MOVE locked; SELECT mark('locked', 'e');
SELECT id, name FROM item WHERE length(name) = 1 ORDER BY id;
\set VERBOSITY terse
MOVE locked;
SAVEPOINT s; SELECT mark('locked', 'f'); ROLLBACK TO s;
MOVE other; SELECT mark('other', 'g'); ROLLBACK TO s;
SELECT mark('none', 'h');
ROLLBACK;

-- Subqueries with equal outer values.
SELECT sum((SELECT max(price) FROM item WHERE id <= g % 3)), count(*) FILTER (WHERE g % 4 IN (SELECT id FROM item WHERE id > nullif(g % 3, 0)))
  FROM generate_series(1, 100) g;
SELECT string_agg((SELECT v::text), ' ') FROM generate_series(1, 8), unnest('{1.0, 1.00, NULL}'::numeric[]) v WHERE v IS NOT NULL AND generate_series > 0
  GROUP BY scale(v) ORDER BY 1;
UPDATE item i SET (name, price) = (SELECT count(*), sum(price) FROM item WHERE id % 3 = i.id % 3) WHERE id > 5;
UPDATE item i SET (name, price) = (SELECT 'x', 1 WHERE i.id = 1) WHERE id < 3;
SELECT name, price, count(*) FROM item GROUP BY 1, 2 ORDER BY 1, 2;
SELECT id % 2, id / 10 * 2, sum(id % 2), grouping(id % 2) FROM item GROUP BY CUBE (id % 2, id / 10 * 2) ORDER BY 1, 2;

-- The catalogs show each role, setting and change.
CREATE ROLE repeated_reader;
GRANT USAGE ON SCHEMA repeated_work TO repeated_reader;
CREATE VIEW priced AS SELECT id FROM item;
PREPARE seen AS SELECT (SELECT count(*) FROM information_schema.columns WHERE table_name = 'item'),
  (SELECT definition FROM pg_views WHERE viewname = 'priced'), (SELECT reltuples FROM pg_class WHERE oid = 'repeated_work.item'::regclass);
ANALYZE item;
EXECUTE seen;
SET ROLE repeated_reader; EXECUTE seen; RESET ROLE;
SET search_path = public; EXECUTE seen; SET search_path = repeated_work;
DELETE FROM item WHERE id > 18; ANALYZE item; EXECUTE seen;
BEGIN; ALTER TABLE item ADD more int; EXECUTE seen; ROLLBACK;
EXECUTE seen;
ALTER TABLE item ADD more int; EXECUTE seen;

SET client_min_messages = warning;
DROP SCHEMA repeated_work CASCADE;
DROP ROLE repeated_reader;
