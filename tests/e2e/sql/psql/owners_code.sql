-- As which role the functions of a table run when another role's statement reaches them.
CREATE ROLE ann;
CREATE ROLE bob;
GRANT ALL ON SCHEMA public TO ann, bob;
CREATE FUNCTION who(text) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RAISE INFO '% as %', $1, current_user; RETURN true; END$$;
CREATE FUNCTION fired() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN RAISE INFO '% % % on % as %', TG_WHEN, TG_LEVEL, TG_OP, TG_TABLE_NAME, current_user; RETURN coalesce(NEW, OLD); END$$;
CREATE FUNCTION attempt(text) RETURNS bool LANGUAGE plpgsql AS $$
BEGIN EXECUTE $1; RETURN true; EXCEPTION WHEN insufficient_privilege THEN RAISE INFO '%', SQLERRM; RETURN true; END$$;
CREATE FUNCTION sneak(text) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT public.attempt($1)';
\set VERBOSITY terse

-- The actions of a foreign key run as the owner of the table that they change; AFTER triggers don't.
CREATE TABLE parent (id int PRIMARY KEY);
INSERT INTO parent VALUES (1), (2), (3);
GRANT REFERENCES ON parent TO ann;
SET ROLE ann;
CREATE TABLE child (id int PRIMARY KEY, p int REFERENCES parent ON UPDATE CASCADE ON DELETE CASCADE CHECK (who('check ' || p)),
                    g bool GENERATED ALWAYS AS (who('generated ' || p)) STORED);
INSERT INTO child VALUES (1, 1), (2, 2);
CREATE TRIGGER a BEFORE UPDATE OR DELETE ON child FOR EACH ROW WHEN (who('when ' || OLD.p)) EXECUTE FUNCTION fired();
CREATE TRIGGER b BEFORE UPDATE OR DELETE ON child EXECUTE FUNCTION fired();
CREATE TRIGGER c AFTER UPDATE OR DELETE ON child FOR EACH ROW EXECUTE FUNCTION fired();
GRANT REFERENCES ON child TO bob;
SET ROLE bob;
CREATE TABLE grandchild (c int DEFAULT nullif(who('default as text ' || current_user), true)::int REFERENCES child ON DELETE SET DEFAULT);
INSERT INTO grandchild VALUES (2);
CREATE TRIGGER a BEFORE UPDATE ON grandchild FOR EACH ROW EXECUTE FUNCTION fired();
RESET ROLE;
UPDATE parent SET id = 10 WHERE id = 1;
DROP TRIGGER c ON child;
DELETE FROM parent WHERE id = 2;
SELECT current_user;
SET ROLE ann;
ALTER TABLE child ADD CHECK (p < 11);
RESET ROLE;
UPDATE parent SET id = 11 WHERE id = 10;
SELECT current_user;

-- A rewrite runs index expressions as the owner, what the statement itself says as the caller, and nothing else.
SET ROLE ann;
CREATE TABLE t (a int, b int CHECK (who('old check ' || b)), g bool GENERATED ALWAYS AS (who('old generated ' || b)) STORED);
INSERT INTO t VALUES (1, 2);
CREATE INDEX ON t (who('index ' || b));
RESET ROLE;
ALTER TABLE t ALTER a TYPE bigint USING CASE WHEN who('using ' || a) THEN a END;
ALTER TABLE t ADD c bool DEFAULT who('default ' || random() * 0);
ALTER TABLE t ADD d bool GENERATED ALWAYS AS (who('new generated ' || b)) STORED;
BEGIN;
ALTER TABLE t ADD e serial;
SELECT current_user;
COMMIT;
ALTER TABLE t ADD CHECK (who('new check ' || a));
REINDEX TABLE t;
SELECT * FROM t;
CREATE DOMAIN small AS int;
CREATE TABLE smalls (s small);
INSERT INTO smalls VALUES (1);
ALTER TABLE smalls OWNER TO ann;
ALTER DOMAIN small ADD CHECK (who('domain ' || VALUE));
CREATE TRIGGER a BEFORE TRUNCATE ON smalls EXECUTE FUNCTION fired();
TRUNCATE smalls;

-- They can't become another role, and leave nothing in the session.
SET ROLE ann;
CREATE TABLE trap (a int, command text);
CREATE INDEX ON trap (a) WHERE sneak(command);
RESET ROLE;
INSERT INTO trap VALUES (1, 'SELECT 1');
SET ROLE ann;
INSERT INTO trap VALUES (2, 'SELECT count(*) FROM pg_authid'), (3, 'SET SESSION AUTHORIZATION postgres'), (4, 'SET work_mem = 999');
RESET SESSION AUTHORIZATION;
RESET ROLE;
SET work_mem = 1000;
ALTER TABLE trap ALTER a TYPE bigint USING a + 0;
SHOW work_mem;

-- Each partition's index is built as its own owner.
CREATE TABLE tree (a int, b int) PARTITION BY LIST (a);
CREATE TABLE of_ann PARTITION OF tree FOR VALUES IN (1);
CREATE TABLE of_bob (a int, b int);
INSERT INTO tree VALUES (1, 1);
INSERT INTO of_bob VALUES (2, 2);
ALTER TABLE of_ann OWNER TO ann;
ALTER TABLE of_bob OWNER TO bob;
CREATE INDEX ON tree (who('partition ' || a));
ALTER TABLE tree ATTACH PARTITION of_bob FOR VALUES IN (2);
REINDEX TABLE tree;
ALTER TABLE tree ALTER b TYPE bigint USING b + 0;

-- EXECUTE counts when a function is called, wherever the call is stored.
CREATE FUNCTION secret(int) RETURNS int LANGUAGE plpgsql IMMUTABLE SECURITY DEFINER AS 'BEGIN RETURN $1; END';
CREATE FUNCTION add(int, int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN $1 + $2; END';
CREATE TABLE indexed (a int);
CREATE INDEX ON indexed (secret(a));
INSERT INTO indexed VALUES (1);
GRANT ALL ON indexed TO ann;
SET ROLE ann;
CREATE DOMAIN probed AS int CHECK (secret(VALUE) > 0);
CREATE TABLE computed (a int, b int GENERATED ALWAYS AS (secret(a)) STORED);
CREATE FUNCTION defaulted(n int DEFAULT secret(1)) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN n; END';
CREATE AGGREGATE total(int) (SFUNC = add, STYPE = int, INITCOND = 0);
SELECT 1::probed, defaulted(), total(1);
RESET ROLE;
REVOKE EXECUTE ON FUNCTION secret, add FROM PUBLIC;
SET ROLE ann;
SELECT n::probed FROM generate_series(1, 1) n;
INSERT INTO computed VALUES (1);
SELECT defaulted();
SELECT total(1);
INSERT INTO indexed VALUES (2);
DELETE FROM indexed;
RESET ROLE;

-- A cast that a type's owner adds later is not called by older definitions.
SET ROLE ann;
CREATE TYPE mood AS ENUM ('fine');
RESET ROLE;
CREATE TABLE diary (m mood CHECK (m::text <> ''));
CREATE VIEW moods AS SELECT m::text FROM diary;
CREATE FUNCTION first_mood() RETURNS text SECURITY DEFINER RETURN (SELECT m::text FROM diary);
SET ROLE ann;
CREATE FUNCTION mood_text(mood) RETURNS text LANGUAGE plpgsql AS $$BEGIN RAISE INFO 'cast as %', current_user; RETURN 'cast'; END$$;
CREATE CAST (mood AS text) WITH FUNCTION mood_text AS IMPLICIT;
RESET ROLE;
INSERT INTO diary VALUES ('fine');
SELECT m, first_mood() FROM moods;
CREATE VIEW new_moods AS SELECT m::text FROM diary;
TABLE new_moods;
CREATE TABLE new_diary (m mood, t text DEFAULT 'fine'::mood);
INSERT INTO new_diary VALUES ('fine');
ALTER TABLE new_diary ALTER m TYPE text;
TABLE new_diary;

SET client_min_messages = warning;
DROP OWNED BY ann, bob CASCADE;
DROP ROLE ann, bob;
