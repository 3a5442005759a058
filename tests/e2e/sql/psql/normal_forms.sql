-- Definitions are shown in their normal form. random_definitions.py has many more expressions.
\set QUIET on
\pset format unaligned
\pset tuples_only on
CREATE SCHEMA aside;
CREATE TYPE mood AS ENUM ('low', 'high');
CREATE TYPE spot AS (x int, y numeric);
CREATE DOMAIN code AS varchar(8) DEFAULT 'none' CHECK (VALUE IN ('none', 'a') OR length(VALUE) BETWEEN 2 AND 8);
CREATE TABLE shop (id int PRIMARY KEY, name varchar(20), opened date, m mood, at spot, c code, tags text[], doc jsonb);
CREATE TABLE sale (id bigint, shop int, price numeric(8,2), name text, sold timestamptz);
CREATE TABLE aside.shop (id int, "Size" real);
CREATE FUNCTION aside.tax(amount numeric, rate numeric DEFAULT 2, note varchar DEFAULT NULL) RETURNS numeric IMMUTABLE RETURN amount * rate + 1;
CREATE FUNCTION total(VARIADIC n bigint[]) RETURNS bigint IMMUTABLE RETURN n[1] + $1[2];
CREATE FUNCTION near(int, int) RETURNS bool RETURN CASE WHEN $1 > $2 THEN true ELSE EXISTS (SELECT FROM shop WHERE id = $1) END;
CREATE OPERATOR aside.<~> (FUNCTION = near, LEFTARG = int, RIGHTARG = int);
CREATE AGGREGATE added(bigint) (SFUNC = int8pl, STYPE = bigint);

-- Queries.
CREATE VIEW v01 (a, b) AS TABLE aside.shop;
CREATE VIEW v02 AS SELECT 1, 'a' t, NULL n, -2 m, 1e3 e, 3000000000 big, B'10' bits, 'it''s \' q, interval '1' day i, current_time(2), user, 'shop'::regclass;
CREATE VIEW v03 AS SELECT public.shop.id, "Size" FROM shop, aside.shop WHERE m = 'low' AND c = 'a' AND name IN ('a', 'b', c);
CREATE VIEW v04 AS SELECT * FROM shop JOIN sale USING (id, name);
CREATE VIEW v05 AS SELECT id, s.name FROM (sale NATURAL FULL JOIN aside.shop) LEFT JOIN (SELECT name FROM shop) s ON true ORDER BY 1;
CREATE VIEW v06 AS SELECT j.k, u.id FROM (sale CROSS JOIN aside.shop) j(k), shop a JOIN (shop b JOIN shop c USING (id) AS u) ON a.id = b.id;
CREATE VIEW v07 AS SELECT shop, sum(price) s, count(DISTINCT name) FILTER (WHERE id > 0), string_agg(name, ',' ORDER BY sold DESC NULLS LAST), added(shop),
  percentile_cont(0.5) WITHIN GROUP (ORDER BY price), rank(3) WITHIN GROUP (ORDER BY id) FROM sale GROUP BY 1, date(sold), id + 1 HAVING min(price) > 1 ORDER BY s DESC LIMIT 2 + 1 OFFSET 1;
CREATE VIEW v08 AS SELECT grouping(id, shop) FROM sale GROUP BY DISTINCT name, ROLLUP (id, (shop, price)), GROUPING SETS ((), id, CUBE (sold));
CREATE VIEW v09 AS SELECT DISTINCT ON (shop, id) lag(price, 1, 0) OVER w, sum(id) OVER (w RANGE '1 day' PRECEDING) FROM sale WINDOW w AS (PARTITION BY shop ORDER BY sold) ORDER BY id, shop;
CREATE VIEW v10 AS SELECT id, NULL t FROM shop UNION SELECT id, sold FROM sale UNION ALL (SELECT 1, NULL INTERSECT SELECT 2, now()) EXCEPT (SELECT 3, now() LIMIT 1) ORDER BY t;
CREATE VIEW v11 AS WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < 3) CYCLE i SET seen USING way, shop AS MATERIALIZED (SELECT id FROM public.shop) SELECT i, id FROM n, shop;
CREATE VIEW v12 (a, b) AS VALUES (1, 'x'), (2.5, NULL);
CREATE VIEW v13 AS SELECT t, n, g, r.a, e.key FROM shop, unnest(tags) WITH ORDINALITY u(t, n), generate_series(1, 2) g, jsonb_to_record(doc) AS r(a int), jsonb_each(doc) e,
  unnest(tags, ARRAY[1]), ROWS FROM (lower('A'), abs(1)) f, CAST(1 + 2 AS bigint) b, LATERAL (SELECT id) l;
CREATE VIEW v14 AS SELECT (SELECT max(id) FROM shop), ARRAY(SELECT 1), (at).*, shop, to_json(shop), tags[1], doc['a'], ROW(1, 2)::spot FROM shop
  WHERE name NOT IN (SELECT name FROM sale) AND (id, name) = (SELECT 1, 'a') AND id > ALL (SELECT shop FROM sale) AND 'a' = ANY ((SELECT tags)::text[]);
CREATE VIEW v15 AS SELECT aside.tax(id, rate => 3), total(1, id), id OPERATOR(aside.<~>) 2 n, make_interval(days => id), jsonb_build_object('k', NULL), jsonb_extract_path(doc, 'a', 'b'),
  CASE m WHEN 'low' THEN CASE WHEN id > 0 THEN name END END, 'a'::code, text(id), (opened, opened) OVERLAPS (opened, interval '1 day') o, overlay(name PLACING 'x' FROM 2) FROM ONLY shop FOR SHARE NOWAIT;
CREATE VIEW v16 AS SELECT new.id, relname FROM sale new TABLESAMPLE bernoulli (50) REPEATABLE (1), pg_class WHERE sold > '2020-01-01 12:00+02' ORDER BY 1 FETCH FIRST 2 ROWS WITH TIES;
CREATE MATERIALIZED VIEW kept AS SELECT string_agg(DISTINCT name, ',' ORDER BY name) FROM shop;
SELECT pg_get_viewdef(oid) || E'\n' || pg_get_viewdef(oid, true) FROM pg_class WHERE relname ~ '^v\d\d$' ORDER BY relname;
SELECT pg_get_viewdef('v13'::regclass, 70), pg_get_viewdef('v04'::regclass, -1);
SELECT definition FROM pg_matviews;
SELECT pg_get_ruledef(oid) FROM pg_rewrite WHERE ev_class = 'v01'::regclass;
SELECT view_definition FROM information_schema.views WHERE table_name = 'v01';

-- Expressions of a table.
CREATE TABLE rules (
  a int DEFAULT -1 CHECK (a BETWEEN 1 AND 5 AND a <> 3), b bigint DEFAULT '7' CHECK (b IN (1, 2)), f float8 DEFAULT 0 CHECK (f > 0),
  s varchar(9) DEFAULT NULL CHECK (s IN ('x', 'y')), t text DEFAULT NULL CHECK (trim(t) <> ''), year date DEFAULT current_date + 1,
  z timestamp DEFAULT (now() AT TIME ZONE 'utc') CHECK (extract(year FROM z) > 2000), m mood DEFAULT 'low', c code DEFAULT 'a', l int[] DEFAULT ARRAY[]::int[],
  p spot DEFAULT ROW(1, 2), g bigint GENERATED ALWAYS AS (a * 2) STORED, h text GENERATED ALWAYS AS (CASE a WHEN 1 THEN 'one' END) STORED,
  CONSTRAINT taxed CHECK (aside.tax(a, 1, 'n') IS NOT DISTINCT FROM total(a, b)));
CREATE INDEX by_keys ON rules (lower(s), (a + 1), (a::text), coalesce(b, 0), extract(month FROM z)) WHERE s IN ('x', 'y') AND f > 1;
CREATE TRIGGER changed BEFORE UPDATE ON sale FOR EACH ROW WHEN (old IS DISTINCT FROM new AND new.price NOT IN (0, 1)) EXECUTE FUNCTION suppress_redundant_updates_trigger();
ALTER TABLE rules ALTER f SET DEFAULT NULL;
ALTER TABLE rules RENAME s TO "S";
SELECT adnum, pg_get_expr(adbin, adrelid), pg_get_expr(adbin, adrelid, true) FROM pg_attrdef ORDER BY 1;
SELECT conname, conkey, pg_get_constraintdef(oid), pg_get_constraintdef(oid, true) FROM pg_constraint WHERE contype = 'c' AND connamespace = 'public'::regnamespace ORDER BY 1;
SELECT pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 0, true), pg_get_expr(indexprs, indrelid) FROM pg_index WHERE indrelid = 'rules'::regclass;
SELECT pg_get_triggerdef(oid), pg_get_triggerdef(oid, true) FROM pg_trigger WHERE tgname = 'changed';
SELECT check_clause FROM information_schema.check_constraints WHERE constraint_name = 'rules_f_check';

-- A partition's check may be spelled as its parent's is shown.
CREATE TABLE whole (a int, s text CONSTRAINT known CHECK (s IN ('x', 'y'))) PARTITION BY LIST ((a + 1.5));
CREATE TABLE part (a int, s text CONSTRAINT known CHECK (s = ANY (ARRAY['x'::text, 'y'::text])));
ALTER TABLE whole ATTACH PARTITION part FOR VALUES IN (2.5, 3);
SELECT pg_get_partkeydef('whole'::regclass), pg_get_partition_constraintdef('part'::regclass);

-- What may not use a generated column, a whole row or a sequence.
\set VERBOSITY sqlstate
\copy rules FROM '/dev/null' WHERE g > 0
CREATE TABLE own_row (a int, b int GENERATED ALWAYS AS (num_nulls(own_row)) STORED);
CREATE SEQUENCE counter;
CREATE TABLE like_counter (LIKE counter);
\set VERBOSITY verbose

-- Policies and bodies.
CREATE POLICY own ON sale USING (name = current_user AND EXISTS (SELECT FROM shop, sale s WHERE shop.id = sale.shop)) WITH CHECK (price > 0);
SELECT qual, with_check FROM pg_policies;
SELECT pg_get_expr(polqual, polrelid, true), pg_get_expr(polwithcheck, polrelid) FROM pg_policy;
CREATE PROCEDURE work(n int, more text) BEGIN ATOMIC
  INSERT INTO shop AS s VALUES (n, 'a', DEFAULT) ON CONFLICT (id) DO UPDATE SET name = excluded.name || $2 WHERE s.id > 0 RETURNING id, 1;
  INSERT INTO sale (id, price) VALUES (1, 2), (n, '3');
  INSERT INTO sale (id, sold) SELECT n, NULL;
  WITH gone AS (DELETE FROM sale USING shop WHERE shop = shop.id RETURNING price) UPDATE sale SET (id, name) = (1, 'x'), (shop, price) = (SELECT 1, 2) FROM gone;
  SELECT n, 2;
END;
SELECT pg_get_functiondef(oid) FROM pg_proc WHERE proname IN ('tax', 'total', 'near', 'work') ORDER BY proname;

-- Extensions.
CREATE EXTENSION citext;
CREATE EXTENSION hstore;
CREATE TABLE person (mail citext DEFAULT 'a' CHECK (mail IN ('a', 'b') AND mail LIKE '%'), more hstore CHECK (more['k'] <> '' AND defined(more, 'k')));
CREATE VIEW v17 AS SELECT max(mail) FROM person WHERE mail = 'A' AND more ? 'k' AND mail IN (SELECT mail FROM person);
SELECT pg_get_viewdef('v17');

-- Names are today's, for the reader's path and settings, and need no privilege.
ALTER TABLE sale RENAME id TO number;
ALTER TABLE aside.shop ADD price int;
ALTER TABLE aside.shop RENAME TO store;
CREATE ROLE onlooker;
SET ROLE onlooker;
SET search_path = '';
SET TimeZone = 'Asia/Tokyo';
SELECT definition FROM pg_views WHERE viewname IN ('v03', 'v04', 'v05', 'v06', 'v15', 'v16', 'v17') ORDER BY viewname;
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname ~ '^(person|taxed)' ORDER BY conname;
RESET ROLE;
DROP ROLE onlooker;

-- An item of IN that reads a column has an operator of its own, as the normal form says.
SELECT 'a  ' NOT IN (c, c, 'a'), 'a ' IN (c, 'a', 'b'), c IN (t, 'z '), 16777217 IN (r, 16777216, 1)
FROM (VALUES ('z'::char(3), 'y'::text, 0::real)) v (c, t, r);
CREATE TEMP TABLE signs (a int DEFAULT - '2'::int, b text DEFAULT ('a' COLLATE "C" COLLATE "C"));
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'signs'::regclass ORDER BY adnum;
