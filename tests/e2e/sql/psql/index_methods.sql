-- Index methods and operator classes: what may be declared, how it is shown, and when it is chosen.
CREATE TABLE item (id int PRIMARY KEY, title varchar(200), body text, words tsvector, made timestamptz, shop int);
CREATE INDEX ON item USING heapish (id);
CREATE UNIQUE INDEX ON item USING hash (id);
CREATE INDEX ON item USING hash (id, shop);
CREATE INDEX ON item USING brin (id) INCLUDE (shop);
CREATE INDEX ON item USING brin (id DESC);
CREATE INDEX ON item USING hash (words);
CREATE INDEX ON item USING gin (shop);
CREATE INDEX ON item USING gin (title gin_trgm_ops);
CREATE INDEX ON item USING hash (shop text_ops);
CREATE INDEX ON item USING brin (made) WITH (fillfactor = 50);
CREATE INDEX ON item USING gist (words tsvector_ops (siglen = 0));
CREATE INDEX ON item USING gin (words tsvector_ops (siglen = 8));
CREATE SCHEMA aside;
CREATE EXTENSION pg_trgm SCHEMA aside;
CREATE EXTENSION btree_gin;
CREATE INDEX ON item USING gin (title gin_trgm_ops);
CREATE INDEX ON item USING gist (title aside.gin_trgm_ops);
INSERT INTO item SELECT i, 'Nr ' || substr(md5(i::text), 1, 6), 'b' || i, to_tsvector('simple', 'w' || i),
  timestamptz '2020-01-01' + i * interval '1 hour', i / 10 FROM generate_series(1, 3000) i;
CREATE INDEX by_title ON item USING gin (shop, title aside.gin_trgm_ops);
CREATE INDEX by_body ON item USING hash (body) WITH (fillfactor = 60);
CREATE INDEX by_words ON item USING gist (words tsvector_ops (siglen = 100)) INCLUDE (shop);
CREATE INDEX by_made ON item USING brin (made) WITH (pages_per_range = 1);
CREATE INDEX by_part ON item USING gin (to_tsvector('simple', title)) WHERE shop < 100;
ALTER INDEX by_made SET (autosummarize = on);
ALTER TABLE item CLUSTER ON by_body;
\d item
SELECT relname, amname, opcname, pg_opclass_is_visible(o.oid), attoptions, pg_index_has_property(c.oid, 'clusterable'),
    pg_indexam_has_property(m.oid, 'can_multi_col')
  FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am m ON m.oid = relam JOIN pg_opclass o ON o.oid = indclass[indnkeyatts - 1]
  JOIN pg_attribute ON attrelid = c.oid AND attnum = 1 WHERE indrelid = 'item'::regclass ORDER BY 1;
SET search_path = public, aside;
CREATE INDEX ON item USING gin (shop gin_trgm_ops);
SELECT pg_get_indexdef('by_title'::regclass);
-- The planner takes them unasked.
ANALYZE item;
SET random_page_cost = 1;
CREATE FUNCTION found_by(condition text, OUT index text, OUT count bigint) LANGUAGE plpgsql AS $$
DECLARE line text;
BEGIN
  FOR line IN EXECUTE 'EXPLAIN SELECT * FROM item WHERE ' || condition LOOP
    index := coalesce(index, substring(line FROM 'by_\w+'));
  END LOOP;
  EXECUTE 'SELECT count(*) FROM item WHERE ' || condition INTO count;
END $$;
SELECT c, f.* FROM unnest(ARRAY[$$title ILIKE '%C4CA%'$$, $$title ~ 'c4ca|eccb'$$, $$'c4ca4' <% title$$, $$title % 'c4ca42'$$,
  $$title LIKE ANY ('{%c4ca%,%eccb%}')$$, 'shop = 7', 'shop BETWEEN 7 AND 9', 'shop > 1', $$'b7' = body$$, $$body IN ('b7', 'b8', NULL)$$,
  $$body > 'b7'$$, $$to_tsquery('w77') @@ words$$, $$words @@ 'w77:*'$$, $$made < '2020-01-02'$$,
  $$to_tsvector('simple', title) @@ 'c4ca42' AND shop < 100$$]) c, found_by(c) f;
PREPARE search(text) AS SELECT id FROM item WHERE words @@ to_tsquery($1) ORDER BY id DESC LIMIT 3;
EXECUTE search('w12:* & !w1299');
EXECUTE search(NULL);
SELECT x, id FROM (VALUES ('b5'), ('b6'), (NULL)) v (x) LEFT JOIN item ON body = x ORDER BY 1;
DELETE FROM item WHERE id > 20;
-- Values of any length.
CREATE INDEX by_span ON item USING brin (left(body, 3), id int4_bloom_ops (false_positive_rate = 0.1));
UPDATE item SET body = repeat('long', 100000) || id WHERE id < 3;
SET enable_seqscan = off;
SELECT id FROM item WHERE body = repeat('long', 100000) || 2;
-- Default classes follow a new type, and named ones must take it.
CREATE EXTENSION citext;
ALTER TABLE item ALTER shop TYPE numeric, ALTER made TYPE text;
ALTER TABLE item ALTER body TYPE citext;
ALTER TABLE item ALTER id TYPE bigint;
SELECT id FROM item WHERE shop = 2.0 UNION ALL SELECT id FROM item WHERE body = 'B7' UNION ALL SELECT id FROM item WHERE made < '2020-01-01 02';
CREATE TABLE parts (LIKE item INCLUDING INDEXES) PARTITION BY RANGE (id);
CREATE TABLE part PARTITION OF parts DEFAULT;
INSERT INTO parts SELECT * FROM item;
SELECT indexdef FROM pg_indexes WHERE tablename = 'part' ORDER BY 1;
SELECT id FROM parts WHERE title LIKE '%c4ca%';
DROP TABLE parts;
DROP EXTENSION btree_gin;
DROP EXTENSION pg_trgm CASCADE;
SELECT count(*) FROM pg_opclass WHERE opcname LIKE '%trgm%';
