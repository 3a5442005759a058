-- Arrays that are changed in place: each variable keeps the value that it was given.
CREATE FUNCTION shuffled(n int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  a int[] := array_fill(0, ARRAY[n]); words text[] := '{}'; earlier int[]; first int[] := a; trail text := '';
BEGIN
  FOR i IN 1 .. 3 * n LOOP
    IF i % 97 = 0 THEN earlier := a; END IF;
    a[1 + i * 31 % n] := CASE WHEN i % 11 = 0 THEN NULL ELSE coalesce(a[1 + i % n], -1) + i END;
    IF i % 5 = 0 THEN a := a || i; END IF;
    IF i % 7 = 0 THEN words := array_append(words, repeat(i::text, i % 20)); END IF;
    IF i % 13 = 0 THEN words[cardinality(words)] := words[1] || words[cardinality(words)]; END IF;
    IF i % 101 = 0 THEN trail := md5(trail || earlier::text || a[2:5]::text); END IF;
  END LOOP;
  RETURN concat_ws(' ', md5(a::text), md5(words::text), md5(earlier::text), md5(first::text), trail, array_dims(a));
END $$;
SELECT n, shuffled(n) FROM unnest('{40, 100, 700}'::int[]) n;
DO $$
DECLARE a int[] := ARRAY(SELECT generate_series(1, 200)); b int[]; c int[]; m int[] := array_fill(7, '{20, 30}', '{0, -3}');
BEGIN
  a[5] := 50; b := a; c := a; b := b || 1; c := c || ARRAY[2, 3]; a[200] := 0;
  RAISE NOTICE '% % % % %', a[199:], b[199:], c[199:], a = b[1:200], b[1:200] = c[1:200];
  BEGIN
    a[6] := 60; a[7] := 1 / 0;
  EXCEPTION WHEN division_by_zero THEN RAISE NOTICE '%', a[4:8];
  END;
  a[203] := 9; a[-1] := 8;
  RAISE NOTICE '% % % %', array_dims(a), a[-1:2], a[199:], a[204];
  FOR i IN 0 .. 19 LOOP m[i][i - 3] := i; END LOOP;
  RAISE NOTICE '% % % %', m[19][16], m[19][27], m[3:4][0:1], m[3];
END $$;
SELECT sum(a[i]), count(a[i]), max(array_length(a, 1))
  FROM (SELECT array_agg(nullif(g % 9, 0)) AS a FROM generate_series(1, 500) g) s, generate_series(-2, 503) i;

-- Keys and elements of large documents, stored and computed.
CREATE TABLE docs (id int PRIMARY KEY, n int, doc jsonb);
INSERT INTO docs SELECT size, 0, (
  SELECT jsonb_object_agg(CASE g % 4 WHEN 0 THEN 'k' WHEN 1 THEN 'é"' WHEN 2 THEN E'\n' ELSE '' END || g, jsonb_build_object(
    'n', g * 1.50, 'text', repeat('], "\', g % 30), 'list', (SELECT jsonb_agg(i) FROM generate_series(1, g % 60) i)))
  FROM generate_series(1, size) g) FROM unnest('{1, 10, 300, 1500}'::int[]) size;
CREATE FUNCTION picked(doc jsonb) RETURNS text LANGUAGE sql AS $$
  SELECT md5(string_agg(concat_ws('|', doc -> key -> 'n', doc -> key ->> 'text', doc #> ARRAY[key, 'list', '-1'],
    doc[key]['list'][40], doc ? key, doc ? (key || 'x'), doc -> key -> 'none' -> 0, doc @> jsonb_build_object(key, value),
    jsonb_path_query_first(value, '$.list[last - 1]')), ',' ORDER BY key COLLATE "C")) FROM jsonb_each(doc) $$;
SELECT id, md5(doc::text), picked(doc), picked(doc::text::jsonb), doc = doc::text::jsonb FROM docs ORDER BY id;
UPDATE docs SET n = n + 1;
UPDATE docs SET doc = jsonb_set(doc, '{k4, list, 0}', '"first"') || '{"added": [1]}' WHERE id >= 10;
SELECT id, picked(doc - 'k8'), doc -> 'k4' -> 'list' ->> 0, doc ?| '{added, none}', doc ?& '{added, none}' FROM docs ORDER BY id;
SELECT count(DISTINCT doc) FROM (SELECT doc FROM docs UNION ALL SELECT doc::text::jsonb FROM docs) s;
SELECT h -> 'b' ->> 1, h ->> 'a long key' FROM ts_headline('english',
  jsonb_build_object('a long key', repeat('quick "fox" ', 3), 'b', jsonb_build_array(repeat('x ', 60), 'a fox')), 'fox') h;

-- Numerics on both sides of 64 and 128 bits.
CREATE TABLE numbers AS
  SELECT row_number() OVER (ORDER BY digits, scale, sign, kind) AS id, (sign || CASE kind WHEN 0 THEN repeat('9', digits) WHEN 1 THEN rpad('5', digits, '0')
    ELSE left(translate(md5(digits::text) || md5(scale::text), 'abcdef', '135791'), digits) END || 'e-' || scale)::numeric AS v
  FROM unnest('{1, 4, 18, 19, 20, 37, 38, 39}'::int[]) digits, unnest('{0, 3, 19}'::int[]) scale, unnest('{"", -}'::text[]) sign,
    generate_series(0, 2) kind;
SELECT md5(string_agg((a.v + b.v)::text, ',' ORDER BY a.id, b.id)) AS sums,
       md5(string_agg((a.v - b.v)::text, ',' ORDER BY a.id, b.id)) AS differences,
       md5(string_agg((a.v * b.v)::text, ',' ORDER BY a.id, b.id)) AS products,
       md5(string_agg((a.v / nullif(b.v, 0))::text, ',' ORDER BY a.id, b.id)) AS quotients,
       md5(string_agg((a.v % nullif(b.v, 0))::text, ',' ORDER BY a.id, b.id)) AS remainders,
       count(*) FILTER (WHERE a.v < b.v) AS less
  FROM numbers a, numbers b;
SELECT places, md5(string_agg(round(v, places) || ' ' || trunc(v, places) || ' ' || ceil(v), ',' ORDER BY id))
  FROM numbers, unnest('{-20, -1, 0, 2, 18, 25}'::int[]) places GROUP BY 1 ORDER BY 1;
SELECT sum(v), avg(v), sum(v::numeric(45, 2)) FROM numbers;
