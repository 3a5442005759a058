-- Random writes and searches. Each search runs with a GIN index and, behind coalesce(), without.
SET enable_seqscan = off;
SELECT setseed(0.25);
CREATE FUNCTION pick(VARIADIC choices text[]) RETURNS text LANGUAGE sql
  AS 'SELECT choices[1 + floor(random() * cardinality(choices))::int]';
CREATE FUNCTION word() RETURNS text LANGUAGE sql AS $$SELECT pick('a', 'b', '1', '', '":{', E'\\', E'\n')$$;
CREATE FUNCTION words() RETURNS text[] LANGUAGE sql AS 'SELECT (ARRAY[word(), word(), NULL])[1:(random() * 3)::int]';
CREATE FUNCTION numbers() RETURNS numeric[] LANGUAGE sql
  AS $$SELECT ARRAY(SELECT pick('1', '1.0', '2', '10', '0.5', 'NaN', NULL)::numeric FROM generate_series(1, (random() * 4)::int))$$;
CREATE FUNCTION document(depth int) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE result jsonb := pick('{}', '[]');
BEGIN
  IF depth = 0 OR random() < 0.3 THEN
    RETURN pick('1', '1.00', '10', '-0.0', '0', 'null', 'true', to_jsonb(word())::text, to_jsonb(word())::text);
  END IF;
  FOR i IN 1..(random() * 2.4)::int LOOP
    result := result || CASE jsonb_typeof(result) WHEN 'array' THEN jsonb_build_array(document(depth - 1))
      ELSE jsonb_build_object(word(), document(depth - 1)) END;
  END LOOP;
  RETURN result;
END $$;
CREATE FUNCTION search() RETURNS text LANGUAGE sql AS $$
  SELECT pick(format('%s @> %L', pick('j', 'p'), document(2)), format('%s @> %L', pick('j', 'p'), document(1)), format('j ? %L', word()),
    format('j %s %L', pick('?|', '?&'), words()), format('a %s %L', pick('@>', '&&'), numbers())) $$;
CREATE TABLE t (id serial PRIMARY KEY, j jsonb DEFAULT document(3), p jsonb DEFAULT document(2), a numeric[] DEFAULT numbers());
CREATE INDEX ON t USING gin (j, a);
INSERT INTO t SELECT FROM generate_series(1, 1200);
CREATE INDEX ON t USING gin (p jsonb_path_ops);
ANALYZE t;
CREATE FUNCTION compare(rounds int) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE condition text; query text; got int[]; wanted int[]; matched int := 0;
BEGIN
  FOR i IN 1..rounds LOOP
    EXECUTE pick('DELETE FROM t', 'UPDATE t SET ' || pick('id', 'j', 'p', 'a') || ' = DEFAULT', 'UPDATE t SET j = p || j, p = NULL')
      || format(' WHERE id %% 40 = %s AND %s', i % 40, search());
    condition := search() || pick('', '', ' AND ' || search(), ' OR ' || search());
    query := 'SELECT ARRAY(SELECT id FROM t WHERE %s ORDER BY id' || pick('', ' DESC') || pick('', '', ' LIMIT 7') || ')';
    EXECUTE format(query, condition) INTO got;
    EXECUTE format(query, 'coalesce(' || condition || ', false)') INTO wanted;
    IF got <> wanted THEN RAISE '%: % instead of %', format(query, condition), got, wanted; END IF;
    matched := matched + (got <> '{}')::int;
  END LOOP;
  RETURN matched > rounds / 3;
END $$;
SELECT compare(100);
SELECT compare(100);
SELECT compare(100);
