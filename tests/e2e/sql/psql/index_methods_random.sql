-- Random writes and searches of each operator class. Each search runs with an index and, behind coalesce(), without.
CREATE EXTENSION pg_trgm;
CREATE EXTENSION btree_gin;
CREATE EXTENSION hstore;
CREATE EXTENSION citext;
SET enable_seqscan = off;
SELECT setseed(0.5);
CREATE FUNCTION pick(VARIADIC choices text[]) RETURNS text LANGUAGE sql
  AS 'SELECT choices[1 + floor(random() * cardinality(choices))::int]';
CREATE FUNCTION some_of(most int, VARIADIC choices text[]) RETURNS text LANGUAGE sql
  AS 'SELECT string_agg(pick(VARIADIC choices), '''') FROM generate_series(1, (0.4 + random() * most)::int)';
CREATE FUNCTION phrase() RETURNS text LANGUAGE sql AS $$SELECT some_of(5, 'ab', 'ab', 'Ab', 'c', 'éc', 'ÉC', ' ', '_')$$;
CREATE FUNCTION word() RETURNS text LANGUAGE sql AS $$SELECT pick('a', 'ab', 'abc', 'b', 'я', 'яб', '1', 'abcdefg', 'abcdefgh', 'abcdefgi')$$;
CREATE FUNCTION number() RETURNS text LANGUAGE sql
  AS $$SELECT pick('', '-') || pick('0', '1', '2', '300', '72057594037927935', '72057594037927936', '72057594037927937', '9223372036854775807', NULL)$$;
CREATE FUNCTION question(depth int) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  IF depth = 0 OR random() < 0.2 THEN RETURN pick('', '', '', '!') || word() || pick('', '', ':*', ':*A'); END IF;
  RETURN pick('', '', '', '!') || '(' || question(depth - 1) || pick(' & ', ' | ', ' | ', ' <-> ') || question(depth - 1) || ')';
END $$;
CREATE FUNCTION search() RETURNS text LANGUAGE sql AS $$
  SELECT CASE floor(random() * 12)
    WHEN 0 THEN format('%s %s %L', pick('s', 'c', 'c::text'), pick('LIKE', 'ILIKE'), some_of(4, 'ab', 'éc', 'c', ' ', '%', '%', '_', '\_') || pick('', '%'))
    WHEN 1 THEN format('%s %s %L', pick('s', 'c'), pick('~', '~*'), some_of(4, 'ab', 'ab', 'éc', 'c?', '(ab)+', '(ab|c|)', '(^| )', '$', '[aA]b', '.', '(?!c)', '\y'))
    WHEN 2 THEN format('%s %s %L', pick('s', 'c', 'c::text', 's::citext'), pick('=', '%', '%>', '%>>', '<%'), phrase())
    WHEN 3 THEN format('%L %s s', phrase(), pick('%', '<%', '<<%', 'LIKE', '<', '>='))
    WHEN 4 THEN format('v @@ %L', question(3))
    WHEN 5 THEN format('%L::tsquery @@ v', question(1))
    WHEN 6 THEN format('q %s %L', pick('@>', '<@'), question(1))
    WHEN 7 THEN pick(format('h ? %L', word()), format('h %s %L', pick('?|', '?&'), ARRAY[word(), pick(word(), NULL)]),
      format('h %s %L', pick('@>', '=', '<@'), hstore(word(), pick('', 'x', NULL))))
    WHEN 8 THEN format('%s BETWEEN %L AND %L', pick('i', 'n', 'f'), number(), number())
    WHEN 9 THEN format('%s IN (%L, %L)', pick('i', 'n', 'f'), number(), number())
    ELSE format('%s %s %s', pick('i', 'n', 'f'), pick('<', '<=', '=', '>=', '>'), coalesce(number(), '1.0')) END $$;
CREATE TABLE t (id serial PRIMARY KEY, s varchar DEFAULT phrase(), c citext DEFAULT phrase(),
  v tsvector DEFAULT pick(format('%s:1A %s:2 %s:3', word(), word(), word()), word() || ':1', '')::tsvector, q tsquery DEFAULT question(1)::tsquery,
  h hstore DEFAULT hstore(ARRAY[word(), word()], ARRAY['x', pick('', 'x', NULL)]),
  i bigint DEFAULT number()::bigint, n numeric DEFAULT (number() || pick('', '.00'))::numeric, f float8 DEFAULT coalesce(number(), 'NaN')::float8);
CREATE INDEX ON t USING gin (s gin_trgm_ops, v, i, h);
CREATE INDEX ON t USING hash (c);
CREATE INDEX ON t USING hash (n);
INSERT INTO t SELECT FROM generate_series(1, 1100);
CREATE INDEX ON t USING gist (c gist_trgm_ops, q);
CREATE INDEX ON t USING brin (n, f, s);
CREATE INDEX ON t USING hash (h);
ANALYZE t;
CREATE FUNCTION compare(rounds int) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE condition text; query text; got int[]; wanted int[]; matched int := 0;
BEGIN
  FOR i IN 1..rounds LOOP
    PERFORM set_config(format('pg_trgm.%ssimilarity_threshold', pick('', 'word_', 'strict_word_')), pick('0', '0.2', '0.3', '0.5', '0.6', '1'), false);
    EXECUTE format('UPDATE t SET %s = DEFAULT WHERE id %% 90 = %s AND %s', pick('id', 's', 'c', 'v', 'h', 'i', 'n'), i % 90, search());
    condition := search() || pick('', '', ' AND ' || search(), ' OR ' || search());
    query := 'SELECT ARRAY(SELECT id FROM t WHERE %s ORDER BY id' || pick('', ' DESC') || pick('', '', ' LIMIT 7') || ')';
    EXECUTE format(query, condition) INTO got;
    EXECUTE format(query, 'coalesce(' || condition || ', false)') INTO wanted;
    IF got <> wanted THEN RAISE '%: % instead of %', format(query, condition), got, wanted; END IF;
    matched := matched + (got <> '{}')::int;
  END LOOP;
  RETURN matched > rounds / 3;
END $$;
SELECT compare(150);
SELECT compare(150);
