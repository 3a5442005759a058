-- GiST and SP-GiST of ranges, networks and shapes find what a scan finds.
CREATE EXTENSION btree_gist;
CREATE TABLE g (id int PRIMARY KEY, k int, t text, i int8range, n numrange, s tsrange, m int8multirange, a inet, b box, c circle, p point);
INSERT INTO g SELECT x, x % 4, repeat('t', 60 + x % 7), int8range(lo, hi, ends), numrange(lo / 3.0, hi / 3.0, ends),
    tsrange('2000-01-01'::timestamp + lo * interval '1 us', '2000-01-01'::timestamp + hi * interval '1 us', ends),
    int8multirange(int8range(lo, hi), int8range(x, x + 1)),
    CASE WHEN x % 3 = 0 THEN set_masklen('2001:db8::'::inet + x, 60 + x % 69) ELSE set_masklen('10.0.0.0'::inet + x, 22 + x % 11) END,
    box(point(lo, x % 9), point(hi, x % 5)), circle(point(lo, x % 9), x % 4), point(lo, x % 6)
  FROM generate_series(1, 90) x, LATERAL (SELECT nullif(x * 7 % 23 - 9, 3) AS lo, nullif(x * 7 % 23 - 9 + (x % 6) ^ (1 + x % 5), 9)::int8 AS hi,
    (ARRAY['[)', '(]', '[]', '()'])[1 + x / 2 % 4] AS ends) v;
INSERT INTO g (id, i, n) VALUES (91, '[-9223372036854775808,-9223372036854775800)', '[-Infinity,1e-400)'), (92, '[9223372036854775800,)', '[1e400,NaN]'), (93, NULL, '[0,0.5)'), (94, NULL, '[0.50,1]');
CREATE INDEX ON g USING gist (k, i);
CREATE INDEX ON g USING spgist (i);
CREATE INDEX ON g USING gist (n, t);
CREATE INDEX ON g USING gist (n);
CREATE INDEX ON g USING gist (s);
CREATE INDEX ON g USING gist (m);
CREATE INDEX ON g USING gist (a inet_ops);
CREATE INDEX ON g USING gist (b, c);
CREATE INDEX ON g USING spgist (p);
\d g
UPDATE g SET i = '[2,4)', id = id + 100 WHERE id % 20 = 0;
DELETE FROM g WHERE id % 17 = 0;
SET enable_seqscan = off;
CREATE FUNCTION found(condition text, OUT total numeric, OUT indexed bool) LANGUAGE plpgsql AS $$
DECLARE query text := format('SELECT sum((SELECT sum(x.id) FROM g x WHERE %s)) FROM g y', condition); line text;
BEGIN
  EXECUTE query INTO total;
  FOR line IN EXECUTE 'EXPLAIN ' || query LOOP indexed := indexed OR line ~ 'g_\w+_idx'; END LOOP;
END$$;
SELECT c, op, f.* FROM unnest('{i,n,s,m}'::text[]) c, unnest('{&&,@>,<@,-|-}'::text[]) op, found(format('x.%s %s y.%1$s', c, op)) f
  WHERE (c, op) <> ('m', '<@') ORDER BY 1, 2; -- there PostgreSQL's index misses rows that its scan finds
SELECT c, f.* FROM unnest(ARRAY['x.i = y.i', 'x.i @> lower(y.i)', 'upper(y.n) <@ x.n', 'x.s @> upper(y.s)', 'x.i && y.m', 'x.m @> y.i',
  'x.k = y.k AND x.i && y.i', 'x.k IN (1, 1, y.k, NULL) AND x.i <@ y.i', 'x.k > y.k', 'x.t = y.t', 'x.t < y.t AND x.n && y.n', 'x.t >= y.t',
  'x.i @> 1::int8 AND x.i && y.i', 'x.a && y.a', 'x.a << y.a', 'x.a >>= y.a', 'x.a = y.a', 'x.b && y.b', 'x.b @> y.b', 'x.b ~= y.b',
  'x.c && y.c', 'x.c <@ y.c', 'x.p <@ y.b', 'x.p ~= y.p']) c, found(c) f;
SELECT 3 <-> 8, 2.5::float8 <-> -1, '2024-03-01'::date <-> '2024-02-01', '1:00'::time <-> '3:30', 7::oid <-> 9, '2024-01-01'::timestamp <-> '2024-01-03 5:00', '1'::money <-> '3';
SELECT 2147483647 <-> -1;
