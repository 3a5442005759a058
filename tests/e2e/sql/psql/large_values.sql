-- Values of 4 kB and more lie under keys of their own. Nothing may show that.
CREATE FUNCTION noise(seed int, bytes int) RETURNS text IMMUTABLE LANGUAGE sql AS
  $$ SELECT left(string_agg(md5(seed || ':' || i), '' ORDER BY i), bytes) FROM generate_series(0, bytes / 32) i $$;
CREATE TABLE docs (id int PRIMARY KEY, n int DEFAULT 0, body text, raw bytea, j jsonb, tags text[]);
CREATE VIEW shown AS
  SELECT id, n, length(body) AS chars, left(md5(body), 8) AS body, left(md5(raw), 8) AS raw,
         left(md5(j::text), 8) AS j, cardinality(tags) AS tags FROM docs ORDER BY id;
-- Around the threshold and the size of a piece.
INSERT INTO docs (id, body) SELECT b, noise(b, b) FROM unnest('{1,4095,4096,32767,32768,32769,65536,200000}'::int[]) b;
INSERT INTO docs VALUES (2, 0, repeat('é', 50000), decode(noise(2, 140000), 'hex'),
  (SELECT jsonb_object_agg('k' || i, noise(i, 40)) FROM generate_series(1, 2000) i),
  (SELECT array_agg(noise(i, 20) ORDER BY i) FROM generate_series(1, 3000) i));
TABLE shown;
SELECT j->>'k77', tags[2999], octet_length(raw), length(raw), octet_length(body) FROM docs WHERE id = 2;
SELECT substring(raw FROM 32760 FOR 20), substring(raw FROM 69990), substring(raw FROM 80000), substr(body, 49998),
       left(body, 3), right(body, 2), substring(body FROM -2 FOR 5), left(body, -49998) FROM docs WHERE id = 2;
SELECT id, substr(body, 32760, 16) FROM docs WHERE id > 30000 ORDER BY id;
SELECT id FROM docs WHERE body LIKE '%' || md5('200000:6000') || '%';
SELECT id FROM docs WHERE body = noise(32769, 32769);
SELECT count(*), count(body), count(raw), count(*) FILTER (WHERE j IS NULL), count(DISTINCT body), left(max(body), 4) FROM docs;
SELECT id FROM docs ORDER BY body COLLATE "C", id;
SELECT a.id, b.id FROM docs a JOIN docs b ON a.body = b.body AND a.id < 5000 ORDER BY 1;
SELECT md5(d::text) FROM docs d WHERE id = 2;

-- Updates that keep, shorten, lengthen, swap and remove them.
UPDATE docs SET n = n + 1;
UPDATE docs SET n = n + 1 WHERE id = 2 RETURNING n, md5(body);
UPDATE docs SET body = left(body, 40000) WHERE id = 200000;
UPDATE docs SET body = body || body WHERE id IN (1, 4095, 32768);
UPDATE docs SET body = 'short' WHERE id = 65536;
UPDATE docs SET body = NULL WHERE id = 32767;
UPDATE docs SET body = body, raw = convert_to(body, 'UTF8') WHERE id = 4096;
UPDATE docs SET body = encode(raw, 'hex'), raw = convert_to(body, 'UTF8'), j = j || '{"k1": 1}' WHERE id = 2;
UPDATE docs SET id = id + 1000000 WHERE id IN (2, 32769);
UPDATE docs d SET body = o.body FROM docs o WHERE (d.id, o.id) IN ((4096, 200000), (200000, 4096));
TABLE shown;

-- A statement sees them as they were when it began.
WITH changed AS (UPDATE docs SET body = noise(9, 9000) WHERE id = 4096 RETURNING id)
SELECT length(body) FROM docs JOIN changed USING (id);
WITH gone AS (DELETE FROM docs WHERE id = 4095 RETURNING *) INSERT INTO docs SELECT id + 5, n, body FROM gone;
BEGIN;
INSERT INTO docs (id, body) VALUES (7, noise(7, 70000));
DECLARE c CURSOR FOR SELECT id, body FROM docs WHERE id IN (7, 4096) ORDER BY id;
DECLARE sums CURSOR FOR SELECT id, md5(body) FROM docs WHERE id IN (7, 4096) ORDER BY id;
SAVEPOINT s;
UPDATE docs SET body = noise(8, 5000) WHERE id IN (7, 4096);
FETCH ALL sums;
SELECT id, md5(body) FROM docs WHERE id IN (7, 4096) ORDER BY id;
DELETE FROM docs WHERE id = 200000;
ROLLBACK TO s;
UPDATE docs SET body = noise(8, 5000) WHERE id = 7;
DELETE FROM docs WHERE id = 32768;
INSERT INTO docs (id, body) VALUES (32768, noise(3, 4500));
COMMIT;
TABLE shown;
INSERT INTO docs (id, body) VALUES (7, noise(1, 6000)), (8, noise(2, 6000))
  ON CONFLICT (id) DO UPDATE SET body = docs.body || excluded.body RETURNING id, md5(body);
MERGE INTO docs d USING (VALUES (7), (8), (9)) v (id) ON d.id = v.id
  WHEN MATCHED AND length(d.body) > 10000 THEN UPDATE SET n = 5
  WHEN MATCHED THEN DELETE
  WHEN NOT MATCHED THEN INSERT (id, body) VALUES (v.id, noise(5, 5000));
DO $$
DECLARE r docs; kept text;
BEGIN
  SELECT * INTO r FROM docs WHERE id = 9;
  FOR kept IN SELECT body FROM docs WHERE id = 7 LOOP UPDATE docs SET body = 'x' WHERE id IN (7, 9); END LOOP;
  COMMIT;
  RAISE NOTICE '% %', md5(r.body), md5(kept);
END $$;

-- Indexes, constraints, generated columns and triggers.
CREATE INDEX ON docs (md5(body));
CREATE INDEX ON docs (n) WHERE length(body) > 5000;
CREATE INDEX ON docs USING gin (j);
CREATE UNIQUE INDEX ON docs (left(body, 20)) WHERE length(body) > 100;
ALTER TABLE docs ADD CHECK (length(body) <> 4444 + n);
ALTER TABLE docs ADD size int GENERATED ALWAYS AS (length(body) + n) STORED;
CREATE TABLE trail (id int, same bool, old_size int, new_size int);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO trail VALUES (OLD.id, OLD.body = NEW.body, length(OLD.body), length(NEW.body));
  RETURN coalesce(NEW, OLD);
END $$;
CREATE TRIGGER before BEFORE UPDATE OR DELETE ON docs FOR EACH ROW EXECUTE FUNCTION note();
CREATE TRIGGER after AFTER UPDATE ON docs FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW.*) EXECUTE FUNCTION note();
UPDATE docs SET n = 56 WHERE id = 32768;
UPDATE docs SET n = 7 WHERE id = 4096 RETURNING size;
UPDATE docs SET body = noise(11, 12000) WHERE id = 4096 RETURNING size;
DELETE FROM docs WHERE id = 4100;
TABLE trail;
SET enable_seqscan = off;
SELECT id FROM docs WHERE md5(body) = md5(noise(11, 12000));
SELECT id FROM docs WHERE n = 7 AND length(body) > 5000;
SELECT id FROM docs WHERE j @> '{"k1": 1}';
RESET enable_seqscan;
REINDEX TABLE docs;
DROP VIEW shown;
ALTER TABLE docs DROP raw, DROP size;
ALTER TABLE docs ALTER tags TYPE text USING tags::text;
UPDATE docs SET n = n + 1 WHERE id > 1000000;
SELECT id, md5(body), md5(tags) FROM docs ORDER BY id;

-- Other ways in and out.
CREATE TABLE copies AS SELECT id, body FROM docs;
CREATE MATERIALIZED VIEW kept AS SELECT * FROM copies;
CREATE UNIQUE INDEX ON kept (id);
UPDATE copies SET body = body || '!' WHERE id = 4096;
REFRESH MATERIALIZED VIEW CONCURRENTLY kept;
SELECT id, md5(body) FROM kept EXCEPT SELECT id, md5(body) FROM docs;
CREATE TABLE parts (k int PRIMARY KEY, body text) PARTITION BY RANGE (k);
CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10000);
CREATE TABLE high PARTITION OF parts FOR VALUES FROM (10000) TO (MAXVALUE);
CREATE TABLE notes (k int REFERENCES parts ON UPDATE CASCADE ON DELETE CASCADE, m int, body text, PRIMARY KEY (k, m));
INSERT INTO parts SELECT i, noise(i, 5000 + i) FROM generate_series(1, 1500) i;
INSERT INTO notes SELECT k, 1, body FROM parts WHERE k % 100 = 0;
UPDATE parts SET k = k + 10000 WHERE k % 3 = 0;
DELETE FROM parts WHERE k % 200 = 0;
SELECT tableoid::regclass, count(*), md5(string_agg(body, '' ORDER BY k)) FROM parts GROUP BY 1 ORDER BY 2;
SELECT count(*), md5(string_agg(body, '' ORDER BY k)) FROM notes;
SELECT k, md5(body) FROM (SELECT * FROM parts ORDER BY k % 7, k LIMIT 2 FOR UPDATE) locked;
TRUNCATE notes;
SELECT count(*) FROM notes;
