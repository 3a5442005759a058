-- Pages of applications with skewed rows, and everyday work of their routines. README.md describes the format.

-- name: skip_scan
-- n: 5000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, lang text, doc int, words text);
INSERT INTO t SELECT g, (ARRAY['de', 'en', 'fr'])[1 + g % 3], g / 3, md5(g::text) FROM generate_series(1, {n}) g;
CREATE UNIQUE INDEX ON t (lang, doc);
ANALYZE t;
-- prepared: 50 | j * 7
SELECT words FROM t WHERE doc = $1;

-- name: page_with_nested_rows
-- n: 3000 parents
-- setup:
CREATE TABLE doc (id int PRIMARY KEY, shelf int, made int);
CREATE TABLE title (id int PRIMARY KEY, doc int, words text);
INSERT INTO doc SELECT g, g % 10, g * 7919 % 100003 FROM generate_series(1, {n}) g;
INSERT INTO title SELECT g, 1 + g / 2, md5(g::text) FROM generate_series(1, 2 * {n}) g;
CREATE INDEX ON doc (shelf);
CREATE INDEX ON doc (made);
CREATE INDEX ON title (doc);
ANALYZE doc, title;
-- prepared: 20 | j % 10
SELECT d.id, t.words::text FROM doc d LEFT JOIN LATERAL (SELECT json_agg(words ORDER BY id) AS words FROM title WHERE doc = d.id) t ON true
  WHERE shelf = $1 ORDER BY made DESC LIMIT 10 OFFSET 20;

-- name: newest_children
-- n: 5000 children
-- setup:
CREATE TABLE doc (id int PRIMARY KEY, shelf int, made int);
INSERT INTO doc SELECT g, CASE WHEN g % 2 = 0 THEN 1 + g % 6 / 2 ELSE 4 + g % 193 / 2 END, g FROM generate_series(1, {n}) g;
CREATE INDEX ON doc (shelf);
CREATE INDEX ON doc (made);
ANALYZE doc;
-- prepared: 20 | 5
SELECT s, ARRAY(SELECT id FROM doc WHERE shelf = s ORDER BY made DESC LIMIT 11) FROM generate_series(1, $1::int) s;

-- name: soft_deleted_count
-- n: 3000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, draft bool, deleted_at timestamptz);
INSERT INTO t SELECT g, g % 50 = 0 FROM generate_series(1, {n}) g;
CREATE INDEX ON t (draft) WHERE deleted_at IS NULL;
VACUUM ANALYZE t;
-- prepared: 20 | false
SELECT count(*) FROM t WHERE deleted_at IS NULL AND draft = $1;

-- name: queue_by_states
-- n: 5000 jobs
-- setup:
CREATE TABLE t (id int PRIMARY KEY, state text, due int);
INSERT INTO t SELECT g, CASE WHEN g > {n} - 50 THEN 'new' WHEN g > {n} - 100 THEN 'retry' ELSE 'done' END, g FROM generate_series(1, {n}) g;
CREATE INDEX ON t (due) WHERE state IN ('new', 'retry');
ANALYZE t;
-- prepared: 100 | '{new}'
SELECT id FROM t WHERE state = ANY ($1) ORDER BY due LIMIT 5;

-- name: tags_overlap
-- n: 2000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, tags text[]);
INSERT INTO t SELECT g, ARRAY(SELECT 'tag' || g * k % 211 FROM generate_series(1, 8) k) FROM generate_series(1, {n}) g;
ANALYZE t;
-- prepared: 5 | 'tag' || j
SELECT count(*) FROM t WHERE tags && ARRAY[$1, 'tag99'] OR $1 = ANY (tags);

-- name: text_built_in_a_loop
-- n: 1000 pieces
-- setup:
CREATE FUNCTION f(n int) RETURNS int LANGUAGE plpgsql AS $$ DECLARE s text := ''; BEGIN
  FOR i IN 1 .. n LOOP s := s || format('%s=%L,', i, 'v' || i); END LOOP;
  RETURN length(s);
END $$;
-- once:
SELECT f({n});

-- name: dynamic_sql_in_a_loop
-- n: 100 statements
-- setup:
CREATE TABLE t AS SELECT g AS id, g % 7 AS k FROM generate_series(1, 2000) g;
ALTER TABLE t ADD PRIMARY KEY (id);
CREATE FUNCTION f(n int) RETURNS bigint LANGUAGE plpgsql AS $$ DECLARE k int; s bigint := 0; BEGIN
  FOR i IN 1 .. n LOOP EXECUTE format('SELECT k FROM %I WHERE id = $1', 't') INTO k USING i; s := s + k; END LOOP;
  RETURN s;
END $$;
-- once:
SELECT f({n});

-- name: rows_returned_one_by_one
-- n: 2000 rows
-- setup:
CREATE FUNCTION f(n int) RETURNS TABLE (id int, name text) LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN
  FOR r IN SELECT g, 'n' || g AS s FROM generate_series(1, n) g LOOP id := r.g; name := r.s; RETURN NEXT; END LOOP;
END $$;
-- once:
SELECT count(*), max(name) FROM f({n});

-- name: own_aggregate
-- n: 2000 rows
-- setup:
CREATE FUNCTION keep_first(anyelement, anyelement) RETURNS anyelement LANGUAGE sql IMMUTABLE STRICT AS 'SELECT $1';
CREATE AGGREGATE first(anyelement) (sfunc = keep_first, stype = anyelement);
-- once:
SELECT g % 10, first(g ORDER BY g) FROM generate_series(1, {n}) g GROUP BY 1;

-- name: jsonb_path_filter
-- n: 500 documents
-- setup:
CREATE TABLE t (id int PRIMARY KEY, doc jsonb);
INSERT INTO t SELECT g, jsonb_build_object('note', md5(g::text), 'lines',
  (SELECT jsonb_agg(jsonb_build_object('sku', 's' || g * k % 97, 'price', g * k % 50)) FROM generate_series(1, 8) k)) FROM generate_series(1, {n}) g;
-- prepared: 5 | '{"lines": [{"sku": "s' || j || '"}]}'
SELECT count(*) FILTER (WHERE doc @> $1), count(*) FILTER (WHERE doc @? '$.lines[*] ? (@.price > 48)') FROM t;

-- name: latest_of_each_group
-- n: 3000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, device int, at timestamptz, reading float8);
INSERT INTO t SELECT g, g % 50, timestamptz '2024-01-01' + g * interval '1 min', g % 13 FROM generate_series(1, {n}) g;
CREATE INDEX ON t (device, at DESC);
ANALYZE t;
-- once:
SELECT DISTINCT ON (device) device, reading FROM t ORDER BY device, at DESC;

-- name: percentiles_by_hour
-- n: 3000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, at timestamptz, ms int);
INSERT INTO t SELECT g, timestamptz '2024-01-01' + g * interval '10 s', g * 7919 % 1000 FROM generate_series(1, {n}) g;
-- once:
SELECT to_char(date_trunc('hour', at), 'MM-DD HH24'), percentile_cont(0.5) WITHIN GROUP (ORDER BY ms), count(DISTINCT ms) FROM t GROUP BY 1;

-- name: counter_cache_trigger
-- n: 200 rows in a statement
-- setup:
CREATE TABLE topic (id int PRIMARY KEY, posts int);
CREATE TABLE post (id bigserial PRIMARY KEY, topic int REFERENCES topic);
INSERT INTO topic SELECT g, 0 FROM generate_series(0, 99) g;
CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE topic SET posts = posts + 1 WHERE id = NEW.topic; RETURN NULL; END $$;
CREATE TRIGGER bump AFTER INSERT ON post FOR EACH ROW EXECUTE FUNCTION bump();
-- once:
INSERT INTO post (topic) SELECT g % 100 FROM generate_series(1, {n}) g;
-- check:
SELECT sum(posts) FROM topic;

-- name: merge_many_rows
-- n: 300 rows, of which half exist
-- setup:
CREATE TABLE t (id bigint PRIMARY KEY, stock bigint);
INSERT INTO t SELECT g, 0 FROM generate_series(1, {n}) g;
ANALYZE t;
-- once:
MERGE INTO t USING (SELECT g + g % 2 * {base} AS id FROM generate_series(1, {n}) g) s ON t.id = s.id
  WHEN MATCHED THEN UPDATE SET stock = stock + 1 WHEN NOT MATCHED THEN INSERT VALUES (s.id, 0);
-- check:
SELECT count(*), sum(stock) FROM t;

-- name: tree_with_paths
-- n: 1000 nodes
-- setup:
CREATE TABLE t (id int PRIMARY KEY, parent int, name text);
INSERT INTO t SELECT g, g / 4, 'n' || g FROM generate_series(1, {n}) g;
CREATE INDEX ON t (parent);
ANALYZE t;
-- once:
WITH RECURSIVE r AS (SELECT id, ARRAY[id] AS path, name FROM t WHERE parent = 0
  UNION ALL SELECT t.id, path || t.id, r.name || '/' || t.name FROM r JOIN t ON t.parent = r.id WHERE t.id <> ALL (path))
  SELECT count(*), max(name), max(path) FROM r;
