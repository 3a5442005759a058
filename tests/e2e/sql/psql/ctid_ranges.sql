-- Tools copy and update a table by ranges of ctid, up to a number of pages that they have read once.
-- Each walk must give every row once, whatever the key is.
\set VERBOSITY sqlstate
CREATE TABLE small (id int PRIMARY KEY, n int);
CREATE TABLE sparse (id bigint PRIMARY KEY, n int);
CREATE TABLE words (id text PRIMARY KEY, n int);
CREATE TABLE uuids (id uuid PRIMARY KEY, n int);
CREATE TABLE pairs (a int, b text, n int, PRIMARY KEY (a, b));
CREATE TABLE keyless (n int);
CREATE TABLE parts (id bigint PRIMARY KEY, n int) PARTITION BY HASH (id);
CREATE TABLE part0 PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE part1 PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE keyless_parts (n int) PARTITION BY HASH (n);
CREATE TABLE keyless_part PARTITION OF keyless_parts FOR VALUES WITH (MODULUS 1, REMAINDER 0);
INSERT INTO small VALUES (1, 1), (2, 2), (2000000000, 3);
INSERT INTO sparse SELECT (i - 20)::bigint * i * i * i * i * i, i FROM generate_series(1, 600) i;
INSERT INTO words SELECT md5(i::text), i FROM generate_series(1, 600) i;
INSERT INTO uuids SELECT id::uuid, n FROM words;
INSERT INTO pairs SELECT n % 7, id, n FROM words;
INSERT INTO keyless SELECT n FROM words;
INSERT INTO parts TABLE sparse;
INSERT INTO keyless_parts TABLE keyless;
CREATE MATERIALIZED VIEW stored AS TABLE words;
ANALYZE;
-- In `form`, $1 is a page and $2 the next one. Gives the number of rows, and of distinct ones.
CREATE FUNCTION walk(t regclass, pages bigint, form text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE seen int[] = '{}'; part int[];
BEGIN
  FOR page IN 0 .. pages - 1 LOOP
    EXECUTE format('SELECT array_agg(n) FROM %s WHERE %s', t, form) INTO part USING page, page + 1;
    seen = seen || part;
  END LOOP;
  RETURN (SELECT count(*) || '/' || count(DISTINCT n) FROM unnest(seen) n);
END $$;
CREATE FUNCTION at(page int, item int) RETURNS tid LANGUAGE sql STABLE RETURN format('(%s,%s)', page, item)::tid;
SELECT relname,
       walk(oid, relpages, 'ctid >= at($1, 0) AND ctid < at($2, 0)') AS by_relpages,
       walk(oid, pg_relation_size(oid) / 8192, 'ctid BETWEEN at($1, 0) AND at($1, 65535)') AS by_size,
       walk(oid, relpages + 3, 'at($1, 0) < ctid AND NOT ctid > at($2, 0)') AS mirrored
  FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'm') AND relname !~ '^part' ORDER BY 1;
SELECT walk('parts', max(relpages), 'ctid >= at($1, 0) AND ctid < at($2, 0)'),
       walk('keyless_parts', 9, 'ctid >= at($1, 0) AND ctid < at($2, 0)') FROM pg_class WHERE relname IN ('part0', 'part1');
SELECT walk('words', 9, 'ctid BETWEEN at($1, 1) AND at($1, 291)'), walk('keyless', 9, 'ctid >= at($1, 1) AND ctid < at($2, 1)');
-- Open ends, and other places than WHERE.
SELECT count(*) FILTER (WHERE ctid < '(1,0)') + count(*) FILTER (WHERE ctid >= '(1,0)' AND ctid < '(4294967295,0)'),
       count(*) FILTER (WHERE ctid < '(100,0)'), count(*) FILTER (WHERE ctid > NULL) FROM sparse;
SELECT count(*) FROM generate_series(0, 9) p JOIN uuids ON ctid >= at(p, 0) AND ctid < at(p + 1, 0);
WITH placed AS (SELECT ctid AS place FROM words) SELECT count(*) FROM (TABLE placed) s WHERE place < '(100,0)';
CREATE VIEW first_pages AS SELECT ctid AS place, n FROM uuids WHERE ctid < '(100,0)';
SELECT count(*), pg_get_viewdef('first_pages') FROM first_pages WHERE place <= '(99,65535)';
-- The table grows after its size was read, and the rows of the transaction itself count.
SELECT pg_relation_size('sparse') / 8192 AS pages \gset
INSERT INTO sparse SELECT 1000000 + i, NULL FROM generate_series(1, 3000) i ON CONFLICT DO NOTHING;
SELECT split_part(walk('sparse', :pages, 'ctid >= at($1, 0) AND ctid < at($2, 0) AND n > 0'), '/', 1);
BEGIN;
CREATE TABLE fresh (id text PRIMARY KEY, n int);
SELECT pg_relation_size('fresh');
INSERT INTO fresh VALUES ('a', 1);
SELECT pg_relation_size('fresh'), walk('fresh', 1, 'ctid >= at($1, 0) AND ctid < at($2, 0)');
ROLLBACK;
-- An empty range reads no row, or a walk would read the table once for each range.
BEGIN;
SELECT seq_tup_read + coalesce(idx_tup_fetch, 0) AS before FROM pg_stat_xact_user_tables WHERE relname = 'keyless' \gset
SELECT count(*) FROM keyless WHERE ctid >= '(100,0)' AND ctid < '(200,0)';
UPDATE keyless SET n = 0 WHERE n > 0 AND ctid BETWEEN at(100, 0) AND at(199, 65535);
SELECT seq_tup_read + coalesce(idx_tup_fetch, 0) - :before AS rows_read FROM pg_stat_xact_user_tables WHERE relname = 'keyless';
COMMIT;
-- Comparisons with the ctids of rows keep their order: paging, buckets, and deleting duplicates.
SELECT ctid AS middle FROM sparse WHERE ctid > '(0,0)' ORDER BY ctid OFFSET 40 LIMIT 1 \gset
SELECT count(*) FROM sparse WHERE ctid > '(0,0)' AND ctid <= :'middle';
SELECT count(*) FROM sparse WHERE ctid > :'middle' AND ctid <= '(1000,0)';
SELECT sum((SELECT count(*) FROM words WHERE ctid BETWEEN low AND high))
  FROM (SELECT min(ctid) AS low, max(ctid) AS high FROM (SELECT ctid, ntile(4) OVER (ORDER BY ctid) FROM words) s GROUP BY ntile) b;
INSERT INTO keyless VALUES (1), (1), (2);
DELETE FROM keyless k WHERE n < 5 AND ctid > (SELECT min(ctid) FROM keyless WHERE n = k.n);
UPDATE uuids SET n = 0 WHERE ctid >= '(0,0)' AND ctid < '(100,0)';
-- Walks that ask a ctid for its page.
CREATE TABLE late (id int PRIMARY KEY, n int);
INSERT INTO late SELECT 1000000 + 100 * i, i FROM generate_series(1, 600) i;
SELECT walk('late', 40, '(ctid::text::point)[0] = $1'), walk('late', 40, 'ctid >= at($1, 0) AND ctid < at($2, 0)');
SELECT count(*) FROM (SELECT (min(ctid)::text::point)[0]::int AS low, (max(ctid)::text::point)[0]::int AS high FROM late) b,
       generate_series(low, high) p JOIN late ON ctid >= at(p, 0) AND ctid < at(p + 1, 0);
SELECT '(30,7)'::tid::text::point, count(DISTINCT (place::text::point)::text) FROM (SELECT ctid AS place FROM late) s;
SELECT count(*) FROM late WHERE ctid = ANY ((SELECT array_agg(ctid) FROM late)::tid[]);
BEGIN;
SELECT seq_tup_read + coalesce(idx_tup_fetch, 0) AS before FROM pg_stat_xact_user_tables WHERE relname = 'late' \gset
SELECT count(*) FROM late WHERE ctid >= '(100,0)' AND ctid < '(200,0)';
SELECT seq_tup_read + coalesce(idx_tup_fetch, 0) - :before < 20 AS reads_little FROM pg_stat_xact_user_tables WHERE relname = 'late';
COMMIT;
SELECT count(*) FROM small WHERE ctid >= '(0,0)';
SELECT count(*) FROM sparse WHERE ctid BETWEEN '(0,1)' AND '(99,291)';
SELECT count(*) FROM sparse WHERE ctid >= '(0,1)' AND ctid < '(99,1)';
SELECT count(*) FROM sparse WHERE ctid >= '(99,0)' AND ctid <= '(199,1000)';
-- Quorate refuses these.
SELECT count(*) FROM words WHERE ctid >= '(1500000000,0)';
SELECT count(*) FROM words WHERE ctid IN ('(0,1)', '(0,2)');
SELECT count(*) FROM words WHERE ctid = ANY (ARRAY(SELECT format('(0,%s)', i)::tid FROM generate_series(1, 5) i));
SELECT split_part(substr(min(ctid)::text, 2), ',', 1) AS first_page FROM late \gset
SELECT count(*) FROM late WHERE ctid >= at(:first_page, 0) AND ctid < at(:first_page + 20, 0);
SELECT count(*) FROM late WHERE ctid = ANY (ARRAY(SELECT format('(%s,%s)', p, i)::tid FROM generate_series(0, 9) p, generate_series(1, 291) i));
SELECT count(*) FROM late WHERE ctid IN (SELECT ('(' || p || ',' || i || ')')::tid FROM generate_series(0, 9) p, generate_series(1, 291) i);
SELECT array_agg(at(p, i)) AS positions FROM generate_series(0, 9) p, generate_series(1, 256) i \gset
SELECT count(*) FROM late WHERE ctid = ANY (:'positions');
