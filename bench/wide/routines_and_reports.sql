-- Reports, maintenance of data, built-in functions and idioms of PL/pgSQL. README.md describes the format.

-- name: report_cube
-- n: 5000 sales
-- setup:
CREATE TABLE t (id int PRIMARY KEY, region text, product int, day date, amount numeric(10, 2));
INSERT INTO t SELECT g, 'r' || g % 7, g % 41, date '2025-01-01' + g % 365, g % 997 / 3.0 FROM generate_series(1, {n}) g;
ANALYZE t;
-- once:
SELECT region, product, extract(quarter FROM day), grouping(region, product), sum(amount), count(*) FILTER (WHERE amount > 100) FROM t GROUP BY CUBE (region, product, extract(quarter FROM day));

-- name: report_cohorts
-- n: 5000 visits
-- setup:
CREATE TABLE t (id int PRIMARY KEY, person int, at timestamp);
INSERT INTO t SELECT g, g % ({n} / 10), timestamp '2025-01-01' + g * 7919 % 8761 * interval '1 hour' FROM generate_series(1, {n}) g;
ANALYZE t;
-- once:
WITH cohort AS (SELECT person, date_trunc('month', min(at)) AS month FROM t GROUP BY 1)
  SELECT month, date_trunc('month', at), count(DISTINCT person) FROM t JOIN cohort USING (person) GROUP BY 1, 2;

-- name: report_sessions
-- n: 4000 clicks
-- setup:
CREATE TABLE t (id int PRIMARY KEY, person int, at timestamptz);
INSERT INTO t SELECT g, g % 97, to_timestamp(1.7e9 + g * 10 + g * 7919 % 3001) FROM generate_series(1, {n}) g;
ANALYZE t;
-- once:
WITH marked AS (SELECT *, (at - lag(at) OVER (PARTITION BY person ORDER BY at, id) > interval '30 min')::int AS fresh FROM t),
  numbered AS (SELECT *, coalesce(sum(fresh) OVER (PARTITION BY person ORDER BY at, id), 0) AS visit FROM marked)
  SELECT count(*), avg(length), max(clicks) FROM (SELECT max(at) - min(at) AS length, count(*) AS clicks FROM numbered GROUP BY person, visit) s;

-- name: report_days_without_gaps
-- n: 5000 orders
-- setup:
CREATE TABLE t (id int PRIMARY KEY, at timestamptz, amount numeric(10, 2));
INSERT INTO t SELECT g, timestamptz '2025-01-01' + g * 7919 % 500009 * interval '1 min', g % 500 FROM generate_series(1, {n}) g;
CREATE INDEX ON t (at);
ANALYZE t;
-- once:
SELECT d, count(id), coalesce(sum(amount), 0) FROM generate_series(timestamptz '2025-01-01', '2025-12-31', '1 day') d LEFT JOIN t ON at >= d AND at < d + interval '1 day' GROUP BY d;

-- name: report_top_of_each_group
-- n: 8000 products
-- setup:
CREATE TABLE t (id int PRIMARY KEY, category int, sold int, name text);
INSERT INTO t SELECT g, g % 200, g * 7919 % 100003, md5(g::text) FROM generate_series(1, {n}) g;
ANALYZE t;
-- once:
SELECT * FROM (SELECT category, name, row_number() OVER (PARTITION BY category ORDER BY sold DESC, id) AS place FROM t) s WHERE place <= 3;

-- name: report_bought_together
-- n: 1000 baskets of five products
-- setup:
CREATE TABLE t (basket int, product int, PRIMARY KEY (basket, product));
INSERT INTO t SELECT g, (g * 7 + k * (1 + g % 13)) % 211 FROM generate_series(1, {n}) g, generate_series(1, 5) k;
ANALYZE t;
-- once:
SELECT a.product, b.product, count(*) FROM t a JOIN t b ON a.basket = b.basket AND a.product < b.product GROUP BY 1, 2 HAVING count(*) > 1 ORDER BY 3 DESC, 1, 2 LIMIT 20;

-- name: report_price_at_the_time
-- n: 3000 sales, joined with periods of prices
-- setup:
CREATE TABLE price (product int, since date, until date, price numeric(8, 2), PRIMARY KEY (product, since));
CREATE TABLE sale (id int PRIMARY KEY, product int, day date, count int);
INSERT INTO price SELECT p, date '2024-01-01' + k * 10, date '2024-01-10' + k * 10, p + k FROM generate_series(0, 99) p, generate_series(0, 29) k;
INSERT INTO sale SELECT g, g % 100, date '2024-01-01' + g * 7 % 299, 1 + g % 3 FROM generate_series(1, {n}) g;
ANALYZE price, sale;
-- once:
SELECT s.product, sum(count * price) FROM sale s JOIN price p ON p.product = s.product AND day BETWEEN since AND until GROUP BY 1;

-- name: report_statistics
-- n: 8000 measurements
-- setup:
CREATE TABLE t (id int PRIMARY KEY, sensor int, x float8, y float8);
INSERT INTO t SELECT g, g % 21, g * 7919 % 1000, g % 313 + g * 7919 % 1000 / 2 FROM generate_series(1, {n}) g;
ANALYZE t;
-- once:
SELECT sensor, round(corr(x, y)::numeric, 5), round(regr_slope(y, x)::numeric, 5), round(var_pop(x)::numeric, 2), mode() WITHIN GROUP (ORDER BY y), bool_or(x > 998) FROM t GROUP BY 1;
SELECT width_bucket(x, 0, 1000, 20), count(*) FROM t GROUP BY 1;

-- name: reconcile_two_tables
-- n: 3000 rows in each
-- setup:
CREATE TABLE a (code text PRIMARY KEY, amount numeric, note text);
CREATE TABLE b (LIKE a);
INSERT INTO a SELECT md5(g::text), g, 'note' FROM generate_series(1, {n}) g;
INSERT INTO b SELECT md5(g::text), g + (g % 100 = 0)::int, 'note' FROM generate_series(20, {n} + 20) g;
ANALYZE a, b;
-- once:
SELECT code, a.amount, b.amount FROM a FULL JOIN b USING (code) WHERE (a.amount, a.note) IS DISTINCT FROM (b.amount, b.note);
SELECT count(*) FROM (TABLE a EXCEPT TABLE b) s;

-- name: remove_duplicates
-- n: 4000 rows, of which a fifth are copies
-- setup:
CREATE TABLE t (id int PRIMARY KEY, mail text);
-- before:
TRUNCATE t;
INSERT INTO t SELECT g, md5((g % ({n} * 4 / 5))::text) FROM generate_series(1, {n}) g;
ANALYZE t;
-- once:
DELETE FROM t a USING t b WHERE lower(a.mail) = lower(b.mail) AND a.id > b.id;
-- check:
SELECT count(*), sum(id) FROM t;

-- name: archive_old_rows
-- n: 2000 rows, of which half move
-- setup:
CREATE TABLE t (id int PRIMARY KEY, day int, body text);
CREATE INDEX ON t (day);
CREATE TABLE archive (LIKE t INCLUDING ALL);
-- before:
TRUNCATE t, archive;
INSERT INTO t SELECT g, g % 100, repeat(md5(g::text), 4) FROM generate_series(1, {n}) g;
ANALYZE t;
-- once:
WITH moved AS (DELETE FROM t WHERE day < 50 RETURNING *) INSERT INTO archive SELECT * FROM moved;
-- check:
SELECT count(*), sum(id) FROM archive;

-- name: recount_children
-- n: 500 parents
-- setup:
CREATE TABLE parent (id int PRIMARY KEY, children int, total bigint);
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent, amount int);
INSERT INTO parent SELECT generate_series(1, {n});
INSERT INTO child SELECT g, 1 + g * 7 % {n}, g FROM generate_series(1, 6 * {n}) g;
CREATE INDEX ON child (parent);
ANALYZE parent, child;
-- once:
UPDATE parent p SET (children, total) = (SELECT count(*), sum(amount) FROM child WHERE parent = p.id);
-- check:
SELECT sum(children), sum(total) FROM parent;

-- name: backfill_with_commits
-- n: 10 batches of 100 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, name text, slug text);
CREATE INDEX ON t (id) WHERE slug IS NULL;
CREATE PROCEDURE backfill() LANGUAGE plpgsql AS $$ DECLARE done int; BEGIN
  LOOP
    UPDATE t SET slug = lower(name) WHERE id IN (SELECT id FROM t WHERE slug IS NULL ORDER BY id LIMIT 100);
    GET DIAGNOSTICS done = ROW_COUNT;
    EXIT WHEN done = 0;
    COMMIT;
  END LOOP;
END $$;
-- before:
TRUNCATE t;
INSERT INTO t SELECT g, 'Name ' || g FROM generate_series(1, 100 * {n}) g;
ANALYZE t;
-- once:
CALL backfill();
-- check:
SELECT count(slug) FROM t;

-- name: matview_concurrently
-- n: 1000 rows of the view, of which few change
-- setup:
CREATE TABLE t (id int PRIMARY KEY, k int, v int);
INSERT INTO t SELECT g, g / 3, g FROM generate_series(1, 3 * {n}) g;
CREATE MATERIALIZED VIEW m AS SELECT k, sum(v) AS v, count(*) FROM t GROUP BY k;
CREATE UNIQUE INDEX ON m (k);
ANALYZE t, m;
-- before:
UPDATE t SET v = v + 1 WHERE id % 200 = 0;
-- once:
REFRESH MATERIALIZED VIEW CONCURRENTLY m;
-- check:
SELECT sum(v) FROM m;

-- name: analyze_table
-- n: 2000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, code text, state text, amount numeric, at timestamptz);
INSERT INTO t SELECT g, md5(g::text), 's' || g % 5, g % 997 / 4.0, to_timestamp(1.7e9 + g) FROM generate_series(1, {n}) g;
-- once:
ANALYZE t;

-- name: strings_cleaned
-- n: 1500 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, line text);
INSERT INTO t SELECT g, format('  müller-%s,  anna ;+49 (30) %s-%s;Straße %s  ', md5(g::text), g, g % 97, g % 200) FROM generate_series(1, {n}) g;
-- once:
SELECT max(initcap(btrim(split_part(line, ';', 1)))), max(lpad(regexp_replace(split_part(line, ';', 2), '\D', '', 'g'), 16, '0')), max(regexp_replace(line, '\s+', ' ', 'g')),
  sum(strpos(line, 'anna')), max(concat_ws('|', reverse(left(line, 12)), translate(right(line, 14), 'ßü', 'su'), substring(line FROM 'Straße (\d+)'))) FROM t;

-- name: strings_split_into_words
-- n: 1000 words in each of ten texts
-- setup:
CREATE TABLE t (id int PRIMARY KEY, body text);
INSERT INTO t SELECT k, (SELECT string_agg(CASE WHEN g % 11 = 0 THEN '#' ELSE '' END || 'wört' || g * k % 499, ' ' ORDER BY g) FROM generate_series(1, {n}) g) FROM generate_series(1, 10) k;
-- once:
SELECT word, count(*) FROM t, regexp_split_to_table(body, '\s+') word GROUP BY 1;
SELECT count(DISTINCT m[1]) FROM t, regexp_matches(body, '#(\w+)', 'g') m;
SELECT sum(cardinality(string_to_array(body, ' '))) FROM t;

-- name: dates_parsed_and_binned
-- n: 3000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, local text, iso text, amount text);
INSERT INTO t SELECT g, to_char(at, 'DD.MM.YYYY HH24:MI'), to_char(at, 'YYYY-MM-DD"T"HH24:MI:SS"+02:00"'), to_char(g * 1.25, 'FM999,990.00')
  FROM generate_series(1, {n}) g, LATERAL (SELECT timestamp '2025-01-01' + g * interval '17 min' AS at) s;
-- once:
SELECT to_char(to_date(left(local, 10), 'DD.MM.YYYY'), 'IYYY-IW'), max(date_bin('15 min', iso::timestamptz, '2000-01-01')),
  justify_hours(sum(to_timestamp(local, 'DD.MM.YYYY HH24:MI') - iso::timestamptz)), sum(to_number(amount, '999,990.00')) FROM t GROUP BY 1;

-- name: ranges_free_time
-- n: 4000 meetings in 20 rooms
-- setup:
CREATE TABLE t (id int PRIMARY KEY, room int, during tsrange);
INSERT INTO t SELECT g, g % 20, tsrange(at, at + (20 + g % 7 * 10) * interval '1 min') FROM generate_series(1, {n}) g, LATERAL (SELECT timestamp '2025-01-01' + g * interval '3 min' AS at) s;
ANALYZE t;
-- once:
SELECT room, count(*), sum(upper(gap) - lower(gap)) FROM (SELECT room, unnest(tsmultirange(tsrange('2025-01-01', '2026-01-01')) - range_agg(during)) AS gap FROM t GROUP BY 1) s GROUP BY 1;
SELECT sum(upper(during * r) - lower(during * r)) FROM t, tsrange('2025-01-03', '2025-03-01') r WHERE during && r;

-- name: json_lines_to_rows
-- n: 1000 documents with five lines
-- setup:
CREATE TABLE t (id int PRIMARY KEY, doc jsonb, raw json);
INSERT INTO t SELECT g, doc, doc::json FROM generate_series(1, {n}) g, LATERAL (SELECT jsonb_build_object('note', NULL, 'buyer', jsonb_build_object('city', 'c' || g % 30),
  'lines', jsonb_agg(jsonb_build_object('sku', 's' || g * k % 97, 'count', k, 'price', g % 50 + 0.5))) AS doc FROM generate_series(1, 5) k) s;
ANALYZE t;
-- once:
SELECT line ->> 'sku', sum((line ->> 'count')::int * (line -> 'price')::numeric) FROM t, jsonb_array_elements(doc -> 'lines') line GROUP BY 1;
SELECT raw #>> '{buyer,city}', sum(length(jsonb_strip_nulls(doc #- '{lines,0}')::text)) FROM t GROUP BY 1;

-- name: graph_within_three_steps
-- n: 1000 nodes with five edges each
-- setup:
CREATE TABLE edge (source int, target int, PRIMARY KEY (source, target));
INSERT INTO edge SELECT g, (g * 31 + k * 97) % {n} FROM generate_series(0, {n} - 1) g, generate_series(1, 5) k;
ANALYZE edge;
-- prepared: 200 | j
WITH RECURSIVE r (node, depth) AS (SELECT $1::int, 0 UNION SELECT target, depth + 1 FROM r JOIN edge ON source = node WHERE depth < 3) SELECT count(DISTINCT node) FROM r;

-- name: plpgsql_cursor_current_of
-- n: 500 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, amount numeric, balance numeric);
INSERT INTO t SELECT g, g % 50 - 20 FROM generate_series(1, {n}) g;
ANALYZE t;
CREATE FUNCTION f() RETURNS numeric LANGUAGE plpgsql AS $$ DECLARE c CURSOR FOR SELECT * FROM t ORDER BY id FOR UPDATE; r t%ROWTYPE; s numeric := 0; BEGIN
  OPEN c;
  LOOP FETCH c INTO r; EXIT WHEN NOT FOUND; s := s + r.amount; UPDATE t SET balance = s WHERE CURRENT OF c; END LOOP;
  CLOSE c;
  RETURN s;
END $$;
-- once:
SELECT f();

-- name: plpgsql_insert_or_update
-- n: 200 elements, of which half raise unique_violation
-- setup:
CREATE TABLE t (id int PRIMARY KEY, hits int);
INSERT INTO t SELECT g, 0 FROM generate_series(1, {n}) g;
ANALYZE t;
CREATE FUNCTION f(keys int[]) RETURNS int LANGUAGE plpgsql AS $$ DECLARE k int; old int := 0; BEGIN
  FOREACH k IN ARRAY keys LOOP
    BEGIN INSERT INTO t VALUES (k, 1); EXCEPTION WHEN unique_violation THEN UPDATE t SET hits = hits + 1 WHERE id = k; old := old + 1; END;
  END LOOP;
  RETURN old;
END $$;
-- prepared: 1 | ARRAY(SELECT g + g % 2 * {base} FROM generate_series(1, {n}) g)
SELECT f($1);

-- name: plpgsql_return_query
-- n: 300 calls in a lateral join
-- setup:
CREATE TABLE t (id int PRIMARY KEY, owner int, amount int, note text);
INSERT INTO t SELECT g, g % 3001, g * 7 % 1000, md5(g::text) FROM generate_series(1, 30000) g;
CREATE INDEX ON t (owner);
ANALYZE t;
CREATE FUNCTION largest(who int, how_many int DEFAULT 3) RETURNS SETOF t LANGUAGE plpgsql STABLE AS $$ BEGIN
  RETURN QUERY SELECT * FROM t WHERE owner = who ORDER BY amount DESC, id LIMIT how_many;
END $$;
-- once:
SELECT sum(amount), max(note) FROM generate_series(1, {n}) g, largest(g);

-- name: plpgsql_recursion
-- n: 500 parts
-- setup:
CREATE TABLE part (id int PRIMARY KEY, parent int, cost numeric);
INSERT INTO part SELECT g, (g + 1) / 3, g % 17 FROM generate_series(2, {n}) g;
CREATE INDEX ON part (parent);
ANALYZE part;
CREATE FUNCTION cost_of(k int) RETURNS numeric LANGUAGE plpgsql STABLE AS $$ DECLARE r record; s numeric := 0; BEGIN
  FOR r IN SELECT id, cost FROM part WHERE parent = k LOOP s := s + r.cost + cost_of(r.id); END LOOP;
  RETURN s;
END $$;
-- once:
SELECT cost_of(1);

-- name: plpgsql_loan_schedule
-- n: 20 loans of 120 months
-- setup:
CREATE TYPE instalment AS (month int, due date, interest numeric, rest numeric);
CREATE FUNCTION schedule(amount numeric, rate numeric, months int) RETURNS instalment[] LANGUAGE plpgsql AS $$ DECLARE
  payment CONSTANT numeric := round(amount * rate / (1 - power(1 + rate, -months)), 2); r instalment; result instalment[] := '{}'; BEGIN
  r.rest := amount;
  FOR m IN 1 .. months LOOP
    r.month := m; r.due := date '2026-01-31' + make_interval(months => m); r.interest := round(r.rest * rate, 2); r.rest := r.rest + r.interest - payment;
    result := result || r;
  END LOOP;
  RETURN result;
END $$;
-- once:
SELECT sum(interest), max(due) FROM generate_series(1, {n}) g, unnest(schedule(10000 + g, 0.004, 120));

-- name: plpgsql_array_elements
-- n: 10000 elements of a sieve
-- setup:
CREATE FUNCTION primes(n int) RETURNS int LANGUAGE plpgsql AS $$ DECLARE sieve bool[] := array_fill(true, ARRAY[n]); k int; total int := 0; BEGIN
  FOR p IN 2 .. n LOOP
    CONTINUE WHEN NOT sieve[p];
    total := total + 1; k := 2 * p;
    WHILE k <= n LOOP sieve[k] := false; k := k + p; END LOOP;
  END LOOP;
  RETURN total;
END $$;
-- once:
SELECT primes({n});

-- name: plpgsql_check_digits
-- n: 500 account numbers, read character by character
-- setup:
CREATE FUNCTION remainder(iban text) RETURNS int LANGUAGE plpgsql IMMUTABLE STRICT AS $$ DECLARE s text := upper(substr(iban, 5) || left(iban, 4)); c text; r int := 0; BEGIN
  FOR k IN 1 .. length(s) LOOP
    c := substr(s, k, 1);
    CASE WHEN c BETWEEN '0' AND '9' THEN r := (r * 10 + c::int) % 97; WHEN c ~ '[A-Z]' THEN r := (r * 100 + ascii(c) - 55) % 97; ELSE RAISE 'bad character %', c; END CASE;
  END LOOP;
  RETURN r;
END $$;
-- once:
SELECT sum(remainder('DE89' || left(md5(g::text), 18))) FROM generate_series(1, {n}) g;

-- name: plpgsql_jsonb_accumulator
-- n: 100 keys of a document that a loop builds
-- setup:
CREATE FUNCTION f(n int) RETURNS jsonb LANGUAGE plpgsql AS $$ DECLARE counts jsonb := '{}'; log jsonb := '[]'; k text; BEGIN
  FOR g IN 1 .. n LOOP
    k := 'key' || g * 7 % (n / 2);
    counts := jsonb_set(counts, ARRAY[k], to_jsonb(coalesce((counts ->> k)::int, 0) + 1));
    log := log || jsonb_build_object('step', g);
  END LOOP;
  RETURN counts || jsonb_build_object('log', log);
END $$;
-- once:
SELECT md5(f({n})::text);

-- name: plpgsql_temporary_table
-- n: 5 calls, each with a table of its own
-- setup:
CREATE TABLE t (id int PRIMARY KEY, owner int, amount int);
INSERT INTO t SELECT g, g % 100, g FROM generate_series(1, 10000) g;
CREATE INDEX ON t (owner);
ANALYZE t;
CREATE FUNCTION f(who int) RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN
  CREATE TEMP TABLE chosen ON COMMIT DROP AS SELECT id, amount FROM t WHERE owner = who;
  ANALYZE chosen;
  DELETE FROM chosen WHERE amount % 3 = 0;
  RETURN (SELECT sum(t.amount) FROM chosen JOIN t USING (id));
END $$;
-- prepared: {n} | j
SELECT f($1);
