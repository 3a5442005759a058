-- Rows whose keys are locked together behave as if they were written one by one.
CREATE TABLE post (id serial PRIMARY KEY, title text, slug text UNIQUE, seen bigint);
CREATE FUNCTION slug_of(title text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RETURN replace(lower(title), ' ', '-'); END $$;
CREATE FUNCTION name_post() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  NEW.slug := slug_of(NEW.title);
  IF NEW.title LIKE 'Skip%' THEN RETURN NULL; END IF;
  IF NEW.title LIKE 'Count%' THEN NEW.seen := (SELECT count(*) FROM post); END IF;
  IF NEW.title LIKE 'Tell%' THEN RAISE NOTICE 'telling of %', NEW.title; END IF;
  IF NEW.title LIKE 'Draw%' THEN NEW.seen := nextval('post_id_seq'); END IF;
  IF NEW.title LIKE 'Write%' THEN INSERT INTO post (title) VALUES ('By ' || NEW.title); END IF;
  IF NEW.title LIKE 'Fail%' THEN RAISE 'failing at %', NEW.title; END IF;
  BEGIN
    IF NEW.title LIKE 'Catch%' THEN NEW.seen := 1 / (length(NEW.title) - length(NEW.title)); END IF;
  EXCEPTION WHEN division_by_zero THEN NEW.seen := -1;
  END;
  RETURN NEW;
END $$;
CREATE TRIGGER name_post BEFORE INSERT ON post FOR EACH ROW EXECUTE FUNCTION name_post();
INSERT INTO post (title)
  SELECT (ARRAY['Plain', 'Plain', 'Skip', 'Plain', 'Count', 'Plain', 'Tell', 'Catch', 'Plain', 'Draw', 'Write', 'Plain', 'Skip'])[1 + g % 13] || ' ' || g
  FROM generate_series(0, 38) g RETURNING *;
SELECT count(*) FROM post;
INSERT INTO post (title) VALUES ('New 1'), ('New 2'), ('new 1'), ('Tell 100');
INSERT INTO post (title) VALUES ('New 1'), ('Plain 1'), ('Fail 1');
INSERT INTO post (title) VALUES ('New 1'), ('New 2'), ('Fail 1'), ('Plain 1');
INSERT INTO post (title) VALUES ('New 1'), ('By Write 100'), ('Write 100');
INSERT INTO post (title) SELECT CASE WHEN g % 100 = 0 THEN 'Count ' ELSE 'Many ' END || 1000 + g FROM generate_series(1, 700) g;
SELECT title, seen FROM post WHERE title LIKE 'Count 1___' ORDER BY id;

-- An upsert by a secondary key.
CREATE TABLE stock (id int PRIMARY KEY, code text UNIQUE, n int, note text);
INSERT INTO stock SELECT 100 - g, 'c' || g, 0, CASE WHEN g = 4 THEN repeat('x', 20000) END FROM generate_series(1, 8) g;
INSERT INTO stock SELECT g, 'c' || g, g FROM generate_series(3, 11) g
  ON CONFLICT (code) DO UPDATE SET n = stock.n + excluded.n WHERE excluded.n <> 5 RETURNING id, code, n, length(note), xmax = 0;
INSERT INTO stock VALUES (20, 'c1', 1), (21, 'c2', 1), (22, 'c1', 1) ON CONFLICT (code) DO UPDATE SET n = 1;
INSERT INTO stock VALUES (20, 'c1', 1), (21, 'c2', 1), (22, 'c1', 1) ON CONFLICT (code) DO UPDATE SET code = stock.code || '!' RETURNING id, code;
INSERT INTO stock VALUES (23, 'c3', 1), (24, 'c4', 1), (25, 'c3?', 1) ON CONFLICT (code) DO UPDATE SET code = stock.code || '?';
INSERT INTO stock VALUES (97, 'd1', 1), (96, 'd2', 2), (30, 'd3', 3) ON CONFLICT (id) DO UPDATE SET code = excluded.code RETURNING id, code, n;
INSERT INTO stock VALUES (97, 'e1', 1), (96, 'e2', 2), (31, 'c5', 3) ON CONFLICT (id) DO UPDATE SET n = 0;

-- MERGE inserts new rows together, unless a step between them may take or free a key.
MERGE INTO stock s USING generate_series(7, 14) g ON s.id = g
  WHEN MATCHED THEN UPDATE SET n = -g WHEN NOT MATCHED THEN INSERT VALUES (g, 'm' || g, g);
MERGE INTO stock s USING (VALUES (40, 'm7'), (7, '')) v (id, code) ON s.id = v.id
  WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (v.id, v.code);
SELECT id, code, n FROM stock ORDER BY id;

-- The extension lo.
CREATE EXTENSION lo;
CREATE TABLE image (id int PRIMARY KEY, raster lo, thumb oid);
CREATE INDEX ON image (raster);
CREATE TRIGGER raster BEFORE UPDATE OR DELETE ON image FOR EACH ROW EXECUTE FUNCTION lo_manage(raster);
CREATE TRIGGER thumb AFTER INSERT OR UPDATE OR DELETE ON image FOR EACH ROW EXECUTE FUNCTION lo_manage(thumb);
INSERT INTO image SELECT g, lo_from_bytea((43000 + g)::oid, 'raster'), lo_create((44000 + g)::oid) FROM generate_series(1, 4) g;
INSERT INTO image VALUES (5, NULL, NULL), (6, 7, NULL), (7, '4000000000', NULL);
UPDATE image SET raster = lo_from_bytea(45000, 'new') WHERE id = 1;
UPDATE image SET thumb = NULL WHERE id = 2;
UPDATE image SET id = id + 10 WHERE id = 3;
DELETE FROM image WHERE id IN (4, 5);
DELETE FROM image WHERE id = 6;
BEGIN;
DELETE FROM image WHERE id = 1;
ROLLBACK;
SELECT oid FROM pg_largeobject_metadata ORDER BY 1;
SELECT id, raster::text, lo_oid(raster), raster::bigint, pg_typeof(raster), ARRAY[raster] FROM image ORDER BY image.raster;
SELECT lo_get(raster) FROM image WHERE raster = 45000;
SELECT count(DISTINCT raster) FROM image JOIN pg_largeobject_metadata m ON m.oid = raster;
CREATE TRIGGER wrong BEFORE DELETE ON image FOR EACH ROW EXECUTE FUNCTION lo_manage(nothing);
DELETE FROM image WHERE id = 2;
