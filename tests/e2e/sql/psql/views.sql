CREATE TABLE t (id int PRIMARY KEY, a text DEFAULT 'd', b numeric(5,1), spare int);
CREATE TABLE u (id int, c text);
INSERT INTO t VALUES (1, 'x', 1), (2, 'y', 2), (3, 'z', NULL);
INSERT INTO u VALUES (1, 'one'), (3, 'three');
CREATE VIEW v AS SELECT id, a, b, b * 2 AS twice FROM t WHERE id < 10;
CREATE VIEW star AS SELECT*FROM u;
CREATE VIEW named (k, w) AS SELECT id AS i, a FROM v /* why */ WHERE b > 0;
CREATE VIEW nat AS SELECT id, a, c FROM t NATURAL JOIN u;
CREATE VIEW whole AS TABLE u;
CREATE VIEW grouped (k, n) AS SELECT public.u.id, count(*) AS m FROM ONLY public.u GROUP BY 1 ORDER BY m;
CREATE VIEW cte AS WITH t2 AS (SELECT p FROM t AS x(p)) SELECT * FROM t2 UNION SELECT 7;
CREATE VIEW joined AS SELECT * FROM star LEFT JOIN v USING (id);
CREATE VIEW consts AS SELECT '01/02/2020'::date AS d, 'u'::regclass AS r, relname FROM pg_class WHERE oid = 'u'::regclass;
CREATE RECURSIVE VIEW rec (n) AS SELECT min(id) FROM u UNION SELECT n + 1 FROM rec WHERE n < 3;
CREATE VIEW win AS SELECT c, rank() OVER (ORDER BY c) FROM u GROUP BY ROLLUP (c);
\d v
\dv
SELECT * FROM v WHERE id = 2;
SELECT id, (SELECT w FROM named WHERE k = u.id) FROM u ORDER BY 1;
DELETE FROM grouped;
-- What a view means is fixed when it is created.
ALTER TABLE u ADD COLUMN a text;
ALTER TABLE u RENAME c TO c2;
ALTER TABLE u RENAME TO u2;
ALTER TABLE t RENAME TO t2;
ALTER TABLE t2 DROP COLUMN spare;
CREATE TABLE u (other int);
ALTER VIEW star RENAME COLUMN c TO word;
SET DateStyle = 'ISO, DMY';
\set show 'SELECT * FROM star ORDER BY 1; SELECT * FROM named ORDER BY 1; SELECT * FROM nat ORDER BY 1; SELECT * FROM whole ORDER BY 1; SELECT * FROM grouped ORDER BY 1; SELECT * FROM cte ORDER BY 1; SELECT * FROM joined ORDER BY 1; SELECT * FROM consts; SELECT * FROM rec a JOIN rec b USING (n) ORDER BY 1; SELECT * FROM win WHERE rank > 1 ORDER BY 2;'
:show
-- Its definition makes the same view again.
\set ECHO none
SET search_path = '';
SELECT 'CREATE OR REPLACE VIEW public.' || viewname || ' AS' || definition FROM pg_views WHERE schemaname = 'public' \gexec
RESET search_path;
\set ECHO all
:show
SELECT table_name, check_option, is_updatable FROM information_schema.views WHERE table_schema = 'public' AND table_name <> 'consts' ORDER BY 1;
SELECT column_name, is_updatable FROM information_schema.columns WHERE table_name = 'v' ORDER BY 1;
SELECT refobjid::regclass, refobjsubid FROM pg_depend d JOIN pg_rewrite r ON r.oid = objid WHERE ev_class = 'named'::regclass AND refobjid <> ev_class ORDER BY 2;
-- Writing
INSERT INTO v VALUES (4, DEFAULT, 4) RETURNING *;
INSERT INTO v VALUES (5, 'a', 4, 8);
INSERT INTO named (k) VALUES (20) RETURNING *;
INSERT INTO named VALUES (1, 'new') ON CONFLICT (k) DO UPDATE SET w = named.w || excluded.w RETURNING *;
UPDATE named n SET w = word FROM star WHERE star.id = n.k RETURNING n.*;
WITH w AS (UPDATE v SET b = b + 1 WHERE id = 2 RETURNING twice) SELECT * FROM w;
UPDATE v SET twice = 1;
UPDATE named SET b = 1;
DELETE FROM v WHERE twice = 8 OR id = 20 RETURNING id;
UPDATE nat SET a = '';
INSERT INTO cte VALUES (1);
CREATE VIEW loc AS SELECT * FROM v WHERE b > 0 WITH LOCAL CHECK OPTION;
CREATE VIEW casc WITH (check_option = cascaded) AS SELECT * FROM v WHERE b > 0;
INSERT INTO loc VALUES (30, 'a', 1);
INSERT INTO loc VALUES (31, 'a', NULL);
INSERT INTO casc VALUES (32, 'a', 1);
UPDATE casc SET b = -1 WHERE id = 1;
UPDATE casc SET a = 'ok' WHERE id = 1;
SELECT * FROM t2 ORDER BY 1;
-- Errors
CREATE VIEW v AS SELECT 1;
CREATE VIEW e AS SELECT nothing FROM t2;
CREATE VIEW e AS SELECT 1 a, 2 a;
CREATE VIEW e (a, b) AS SELECT 1;
CREATE VIEW e AS SELECT DISTINCT a FROM t2 WITH CHECK OPTION;
CREATE OR REPLACE VIEW v AS SELECT 1 AS id;
CREATE OR REPLACE VIEW cte AS SELECT 1 AS q;
CREATE OR REPLACE VIEW cte AS SELECT 'a' AS p;
CREATE OR REPLACE VIEW u AS SELECT 1;
ALTER VIEW u RENAME TO x;
TRUNCATE v;
COPY v TO STDOUT;
DROP TABLE v;
DROP VIEW u;
-- Replacing
PREPARE p AS SELECT max(p) FROM cte;
BEGIN;
CREATE OR REPLACE VIEW cte AS SELECT 99 AS p, 1 AS more;
ALTER VIEW cte OWNER TO postgres;
EXECUTE p;
ROLLBACK;
EXECUTE p;
CREATE OR REPLACE VIEW cte AS SELECT * FROM cte;
EXECUTE p;
DROP VIEW cte, nat, joined, consts;
-- Dependencies
ALTER TABLE t2 ALTER b TYPE int;
DROP TABLE t2;
DROP VIEW v, loc;
ALTER TABLE t2 DROP COLUMN b;
BEGIN;
SAVEPOINT s;
DROP VIEW v;
ROLLBACK TO s;
SELECT count(*) FROM named;
COMMIT;
ALTER TABLE t2 DROP COLUMN b CASCADE;
CREATE SCHEMA s;
CREATE SEQUENCE s.q;
CREATE VIEW s.n AS SELECT nextval('s.q');
CREATE VIEW outside AS SELECT * FROM s.n;
ALTER SCHEMA s RENAME TO s2;
SELECT * FROM outside;
DROP SEQUENCE s2.q;
DROP SCHEMA s2 CASCADE;
DROP TABLE u2 CASCADE;
\dv
