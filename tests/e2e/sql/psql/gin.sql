-- GIN indexes: definitions, catalogs, which conditions use them, and every way to write a row.
SET enable_seqscan = off;
CREATE FUNCTION index_of(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE line text; names text;
BEGIN
  FOR line IN EXECUTE 'EXPLAIN ' || query LOOP names := concat(names, substring(line FROM ' \w+_idx')); END LOOP;
  RETURN names;
END $$;
CREATE TABLE d (id int PRIMARY KEY, j jsonb, a int[], v varchar(9)[]);
INSERT INTO d VALUES (1, '{"a": 1.0, "t": ["x", "y"]}', '{1,2,2}', '{p}'), (2, '{"a": {}, "b": null}', '{}', '{p,q}'),
  (3, '["a", -0.0, {"b": 10}]', '{{2,NULL},{3,4}}', NULL), (4, '"a"', '{NULL}', '{}'), (5, NULL, NULL, NULL);
CREATE INDEX ON d USING gin (j jsonb_ops) WITH (fastupdate = off);
CREATE INDEX CONCURRENTLY ON d USING gin (a, v);
CREATE INDEX ON d USING gin ((j -> 't') jsonb_path_ops) WHERE v IS NOT NULL;
ALTER INDEX d_j_idx SET (gin_pending_list_limit = 128);
\d d
\d d_a_v_idx
\d d_expr_idx
SELECT relname, amname, opcname, pg_index_column_has_property(c.oid, 1, 'asc') FROM pg_index JOIN pg_class c ON c.oid = indexrelid
  JOIN pg_am m ON m.oid = relam JOIN pg_opclass o ON o.oid = indclass[0] WHERE indrelid = 'd'::regclass ORDER BY 1;

CREATE UNIQUE INDEX ON d USING gin (j);
CREATE INDEX ON d USING gin (j) INCLUDE (a);
CREATE INDEX ON d USING gin (j ASC);
CREATE INDEX ON d USING gin (j NULLS LAST);
CREATE INDEX ON d USING gin (id);
CREATE INDEX ON d USING gin (a jsonb_ops);
CREATE INDEX ON d USING gin (j array_ops);
CREATE INDEX ON d USING gin (j int4_ops);
CREATE INDEX ON d (j jsonb_path_ops);
CREATE INDEX ON d USING gin (j) WITH (fillfactor = 50);
ALTER TABLE d CLUSTER ON d_j_idx;
ALTER TABLE d ALTER a TYPE text;
INSERT INTO d VALUES (9) ON CONFLICT (j) DO NOTHING;

CREATE FUNCTION ids(condition text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE result text;
BEGIN
  EXECUTE 'SELECT array_agg(id ORDER BY id) FROM d WHERE ' || condition INTO result;
  RETURN concat(result, index_of('SELECT * FROM d WHERE ' || condition));
END $$;
SELECT c, ids(c) FROM unnest(ARRAY[$$j @> '{"a": 1.00}'$$, $$j @> '{}'$$, $$j @> '{"a": {}}'$$, $$j @> '0'$$, $$j @> '[{"b": 1e1}]'$$,
  $$'"a"' <@ j$$, $$j ? 'a'$$, $$j ? 'b'$$, $$j ?| '{t,b,NULL}'$$, $$j ?& '{a,b,NULL}'$$, $$j ?& '{}'$$, $$j ?| '{}'$$,
  $$a @> '{2}'$$, $$a @> '{}'$$, $$a @> '{NULL}'$$, $$a && '{1,2,3}'$$, $$'{NULL,4}' && a$$, $$a @> '{2}' AND v && '{p}'$$,
  $$j -> 't' @> '"x"' AND v IS NOT NULL$$, $$j -> 't' @> '"x"'$$]) c;
PREPARE q(jsonb) AS SELECT id FROM d WHERE j @> $1 ORDER BY id DESC;
EXECUTE q('"a"');
EXECUTE q('{}');
EXECUTE q(NULL);
SELECT x.id, y.id FROM d x JOIN d y ON y.a @> x.a ORDER BY 1, 2;

BEGIN;
SELECT id FROM d WHERE a @> '{2}' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED;
UPDATE d SET id = id + 10, a = '{2,7}' WHERE a @> '{2}';
SAVEPOINT s;
DELETE FROM d WHERE a && '{2,7}';
SELECT ids($$a @> '{7}'$$);
ROLLBACK TO s;
INSERT INTO d (id, a) VALUES (2, '{7}') ON CONFLICT (id) DO UPDATE SET a = excluded.a;
MERGE INTO d USING (VALUES (4), (6)) s(n) ON id = n WHEN MATCHED THEN UPDATE SET a = '{7}' WHEN NOT MATCHED THEN INSERT (id, a) VALUES (n, '{7}');
COPY d (id, a) FROM STDIN;
7	{7}
\.
COMMIT;
SELECT ids($$a @> '{7}'$$);
ALTER TABLE d ALTER a TYPE numeric[];
REINDEX TABLE d;
SELECT ids($$a @> '{7.0}'$$);
ALTER TABLE d DROP CONSTRAINT d_pkey;
ALTER TABLE d ALTER a TYPE jsonb USING to_jsonb(a);
SELECT ids($$a @> '7'$$);
TRUNCATE d;
INSERT INTO d VALUES (1, jsonb_build_object(repeat('k', 5000), repeat('v', 5000)));
SELECT ids($$a @> '7'$$), ids($$j ? repeat('k', 5000)$$);

-- Partitions, one with its columns in another order.
CREATE TABLE p (LIKE d INCLUDING INDEXES) PARTITION BY RANGE (id);
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10);
CREATE TABLE p2 (v varchar(9)[], a jsonb, id int NOT NULL, j jsonb);
INSERT INTO p2 (id, j) VALUES (15, '{"a": 1}');
ALTER TABLE p ATTACH PARTITION p2 DEFAULT;
INSERT INTO p VALUES (1, '{"a": 1}'), (2, '{"a": 2}');
UPDATE p SET id = 12 WHERE j @> '{"a": 2}';
SELECT tableoid::regclass, id, index_of($$SELECT * FROM p WHERE j ? 'a'$$) FROM p WHERE j ? 'a' ORDER BY id;

-- User types, and a foreign key whose column has only a GIN index.
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE DOMAIN document AS jsonb;
CREATE TABLE parent (k int[] PRIMARY KEY);
CREATE TABLE child (k int[] REFERENCES parent ON UPDATE CASCADE, m mood[], j document);
CREATE INDEX ON child USING gin (k, m, j);
INSERT INTO parent VALUES ('{1}');
INSERT INTO child VALUES ('{1}', '{glad}', '{"a": 1}');
ALTER TYPE mood ADD VALUE 'calm' BEFORE 'glad';
ALTER TYPE mood RENAME VALUE 'glad' TO 'happy';
UPDATE parent SET k = '{2}';
DELETE FROM parent;
SELECT *, index_of($$SELECT * FROM child WHERE j ? 'a'$$) FROM child WHERE k @> '{2}' AND m @> '{happy}' AND j ? 'a';

-- Bulk loads, and rows with many entries.
CREATE TABLE big (id int PRIMARY KEY, a int[]);
CREATE INDEX ON big USING gin (a);
INSERT INTO big SELECT i, ARRAY[i % 2, 10 + i % 3, -i] FROM generate_series(1, 7000) i;
INSERT INTO big SELECT -i, ARRAY(SELECT generate_series(0, 8000)) FROM generate_series(1, 4) i;
SELECT count(*), sum(id) FROM big WHERE a @> '{1,11}';
REINDEX INDEX big_a_idx;
SELECT count(*), sum(id) FROM big WHERE a && '{1,11}';
SELECT id FROM big WHERE a @> '{1}' AND a && '{-3,-4,-3001,-6999,8000}' ORDER BY id DESC LIMIT 5;
