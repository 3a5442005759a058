-- Random searches in the indexes of ltree, cube and intarray. Each must use its index, and give the rows that it gives without.
CREATE DATABASE letters TEMPLATE template0 ENCODING 'UTF8' LC_CTYPE 'C.UTF-8';
\c letters
CREATE EXTENSION ltree;
CREATE EXTENSION earthdistance CASCADE;
CREATE EXTENSION intarray;
-- PostgreSQL's own indexes lose rows here: cubes of unequal dimensions, and labels beyond ASCII in any case.
SELECT count(set_config(name, 'off', false)) > 0 FROM unnest(CASE WHEN to_regnamespace('quorate') IS NULL
  THEN '{enable_indexscan,enable_bitmapscan}' ELSE '{enable_seqscan}'::text[] END) name;
SELECT setseed(0.5);
CREATE FUNCTION pick(VARIADIC choices text[]) RETURNS text LANGUAGE sql
  AS 'SELECT choices[1 + floor(random() * cardinality(choices))::int]';
CREATE FUNCTION some_of(most int, separator text, VARIADIC choices text[]) RETURNS text LANGUAGE sql
  AS 'SELECT string_agg(pick(VARIADIC choices), separator) FROM generate_series(1, (0.5 + random() * most)::int)';
CREATE FUNCTION some_path() RETURNS text LANGUAGE sql AS $$SELECT pick('', repeat('a.', 31) || 'b.' || some_of(2, '.', 'a', 'b'),
  some_of(2, '.', 'a', 'b', 'ab'), some_of(4, '.', 'a', 'A', 'b', 'ab', 'a_b', 'É'), some_of(4, '.', 'a', 'b'))$$;
CREATE FUNCTION pattern() RETURNS text LANGUAGE sql AS $$SELECT some_of(3, '.', 'a', 'b', '*', '*', 'a@', 'é@', 'a*', 'b%', '!a', 'a|ab', 'b{0,1}', 'a{2,}')$$;
CREATE FUNCTION condition(VARIADIC words text[]) RETURNS text LANGUAGE sql AS $$
  SELECT pick('', '!') || '(' || some_of(2, pick('&', '|'), VARIADIC words) || ')' || pick('&', '|') || some_of(2, pick('&', '|', '&!'), VARIADIC words)$$;
CREATE FUNCTION some_box(dimensions int DEFAULT random() * 4) RETURNS cube LANGUAGE sql AS $$
  SELECT cube(coalesce(array_agg(x), '{}'), coalesce(array_agg(x + pick('0', '0', '1e-9', '1', '-3', '5e6')::float8), '{}'))
  FROM (SELECT pick('0', '1', '1', '2', '-1', '1.0001', '1e-30', '4e6', '-1e300')::float8 AS x FROM generate_series(1, dimensions)) s$$;
CREATE FUNCTION numbers() RETURNS int[] LANGUAGE sql AS $$SELECT ('{' || pick('', some_of(4, ',', '1', '2', '3', '-4', '5'), some_of(2, ',', '1', '2')) || '}')::int[]$$;
CREATE TABLE t (id serial PRIMARY KEY, p ltree DEFAULT some_path()::ltree, ps ltree[] DEFAULT ARRAY[some_path(), some_path()]::ltree[],
  c cube DEFAULT some_box(), lat float8 DEFAULT random() * 4 - 2, lng float8 DEFAULT random() * 4 + 88,
  a int[] DEFAULT numbers(), b int[] DEFAULT numbers());
CREATE INDEX ON t USING gist (p, c);
CREATE INDEX ON t USING gin (a gin__int_ops);
INSERT INTO t SELECT FROM generate_series(1, 300);
CREATE INDEX ON t USING gist (ps);
CREATE INDEX ON t USING gist (ll_to_earth(lat, lng));
CREATE INDEX ON t USING gist (b gist__intbig_ops);
CREATE FUNCTION search() RETURNS text LANGUAGE sql AS $$
  SELECT CASE floor(random() * 11)
    WHEN 0 THEN format('%s %s %L::ltree', pick('p', 'ps'), pick('<@', '@>'), some_path())
    WHEN 1 THEN format('%L::ltree %s p', some_path(), pick('<@', '@>', '=', '<', '>='))
    WHEN 2 THEN format('%s ~ %L::lquery', pick('p', 'ps'), pattern())
    WHEN 3 THEN format('%s ? %L::lquery[]', pick('p', 'ps'), ARRAY[pattern(), pattern()])
    WHEN 4 THEN format('%s @ %L::ltxtquery', pick('p', 'ps'), condition('a', 'b', 'ab', 'é@', 'a*', 'b%'))
    WHEN 5 THEN format('earth_box(ll_to_earth(%s, %s), %s) @> ll_to_earth(lat, lng)', random() * 4 - 2, random() * 4 + 88, random() * 90000)
    WHEN 6 THEN format('%s %s %L', pick('a', 'b'), pick('&&', '@>', '='), numbers())
    WHEN 7 THEN format('%s @@ %L', pick('a', 'b'), condition('1', '2', '-4', '7'))
    ELSE format('c %s %L::cube', pick('&&', '@>', '<@', '<@', '='), some_box()) END $$;
CREATE FUNCTION compare(rounds int) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE test text; plan json; got int[]; wanted int[]; matched int := 0;
BEGIN
  FOR i IN 1..rounds LOOP
    test := search();
    EXECUTE 'EXPLAIN (FORMAT json) SELECT id FROM t WHERE ' || test INTO plan;
    IF plan::text !~ '_idx' AND to_regnamespace('quorate') IS NOT NULL THEN RAISE '% uses no index', test; END IF;
    EXECUTE format('SELECT ARRAY(SELECT id FROM t WHERE %s ORDER BY id + 0), ARRAY(SELECT id FROM t WHERE coalesce(%1$s, false) ORDER BY id)', test) INTO got, wanted;
    IF got <> wanted THEN RAISE '%: % instead of %', test, got, wanted; END IF;
    matched := matched + (got <> '{}')::int;
  END LOOP;
  RETURN matched > rounds / 2;
END $$;
SELECT compare(300);
\c postgres
DROP DATABASE letters;
