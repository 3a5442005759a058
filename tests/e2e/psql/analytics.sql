\pset format unaligned
CREATE TABLE sale (id int PRIMARY KEY, shop text, day date, amount int);
INSERT INTO sale VALUES (1, 'a', '2026-01-01', 5), (2, 'a', '2026-01-02', 5), (3, 'a', '2026-01-05', 0), (4, 'b', '2026-01-02', 9), (5, 'b', NULL, NULL);
-- Windows. random_windows.sh has many more frames.
SELECT id, rank() OVER w, dense_rank() OVER w, cume_dist() OVER w, sum(amount) OVER p FROM sale WINDOW p AS (PARTITION BY shop), w AS (p ORDER BY amount) ORDER BY id;
SELECT sum(amount) OVER (ORDER BY id ROWS 1 PRECEDING), count(*) OVER (ORDER BY day RANGE '1 day' PRECEDING) FROM sale ORDER BY id;
SELECT sum(amount) OVER (ORDER BY id ROWS 2 PRECEDING), count(*) OVER (ORDER BY day RANGE '3 day' PRECEDING) FROM sale ORDER BY id;
SELECT shop, sum(sum(amount)) OVER (ORDER BY max(id)) FROM sale GROUP BY shop;
SELECT id, count(*) OVER (), sum(10 / amount) FILTER (WHERE amount <> 0) OVER () FROM sale ORDER BY id DESC LIMIT 1;
SELECT * FROM (SELECT id, row_number() OVER (ORDER BY id DESC) FROM sale) s WHERE id = 2;
SELECT id FROM sale o WHERE id IN (SELECT count(*) OVER () FROM sale WHERE shop = o.shop);
SELECT lag((SELECT id), 1, 0.5) OVER (ORDER BY (SELECT -id)), count(*) OVER (ORDER BY id ROWS (SELECT 1) PRECEDING) FROM sale ORDER BY id;
SELECT bool_and(a = b) FROM (SELECT rank() OVER w a, row_number() OVER w b FROM sale WINDOW w AS (ORDER BY random())) s;
PREPARE p AS SELECT max(id) OVER (ORDER BY id ROWS BETWEEN CURRENT ROW AND $1 FOLLOWING) FROM sale LIMIT 1;
EXECUTE p(9000000000);
EXECUTE p(-1);
EXECUTE p(NULL);
SET work_mem = 64;
SELECT sum(s), max(t), sum(r) FROM (SELECT sum(g) OVER (ORDER BY g ROWS 3000 PRECEDING) s, lead(md5(g::text)) OVER (ORDER BY g) t, rank() OVER (PARTITION BY g % 2 ORDER BY g / 7) r FROM generate_series(1, 10000) g) q;
RESET work_mem;
SELECT row_number() FROM sale;
SELECT abs(id) OVER () FROM sale;
SELECT 1 FROM sale WHERE rank() OVER () = 1;
SELECT rank() OVER () FROM sale GROUP BY 1;
SELECT sum(rank() OVER ()) FROM sale;
SELECT rank() OVER (ORDER BY id) FROM sale GROUP BY shop;
SELECT rank() OVER w FROM sale WINDOW w AS (ORDER BY rank() OVER w);
SELECT rank() OVER w FROM sale;
SELECT count(DISTINCT id) OVER () FROM sale;
SELECT count(*) OVER (ORDER BY shop RANGE 1 PRECEDING) FROM sale;
SELECT count(*) OVER (ROWS id PRECEDING) FROM sale;
SELECT ntile(0) OVER () FROM sale;
SELECT rank() OVER () FROM sale FOR UPDATE;
-- Grouping sets and ordered sets.
SELECT shop, amount, grouping(shop, amount), count(*), sum(amount) FROM sale GROUP BY CUBE (shop, amount) ORDER BY 3, 1, 2;
SELECT shop, count(*) FROM sale WHERE id < 0 GROUP BY GROUPING SETS (ROLLUP (shop), ());
SELECT amount + 1, amount FROM sale WHERE id = 1 GROUP BY GROUPING SETS (amount + 1, amount) ORDER BY 1;
SELECT 'all' AS label, rank() OVER (ORDER BY count(*)) FROM sale GROUP BY DISTINCT ROLLUP (1), ROLLUP (1) ORDER BY 1;
SELECT shop FROM sale GROUP BY ROLLUP (id);
SELECT grouping(day) FROM sale GROUP BY shop;
SELECT shop, percentile_cont(0.3) WITHIN GROUP (ORDER BY amount), percentile_disc(ARRAY[0, NULL, 0.5]) WITHIN GROUP (ORDER BY day DESC), mode() WITHIN GROUP (ORDER BY amount) FROM sale GROUP BY 1 ORDER BY 1;
SELECT percentile_cont(ARRAY[0.1, 1]) WITHIN GROUP (ORDER BY id * interval '1 hour') FILTER (WHERE id > 1) FROM sale;
SELECT percentile_cont(2) WITHIN GROUP (ORDER BY id) FROM sale;
SELECT mode(id) FROM sale;
-- Ties, several functions in FROM, slices.
SELECT shop FROM sale ORDER BY amount OFFSET 1 FETCH FIRST 1 ROW WITH TIES;
SELECT * FROM unnest(ARRAY[1, 2], ARRAY(SELECT shop FROM sale WHERE id < 4), NULL::int[]) WITH ORDINALITY;
SELECT count(a), count(k), count(u), max(b) FROM sale, ROWS FROM (generate_series(1, id * 100), json_each('{"k": 1}'), upper(shop), generate_series(1, 300)) f(a, k, v, u, b);
SELECT a[2:], a[:1], a[2][3], a[2][2:9], a[3:2], a[1:NULL], a[1], (a[2:2])[1][1] FROM (SELECT ARRAY[[1, 2, 3], [4, 5, 6]] a) s;
