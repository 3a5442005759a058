-- A role that may only use a view gets nothing of the rows that the view hides.
CREATE ROLE clerk;
CREATE TABLE note (id int PRIMARY KEY, who text, body text, n int CHECK (n < 100));
INSERT INTO note VALUES (1, 'boss', 'hidden', 1), (2, 'clerk', 'mine', 1), (3, NULL, 'orphan', 1);
CREATE TABLE member (who text);
INSERT INTO member VALUES ('clerk');
CREATE VIEW mine WITH (security_barrier) AS SELECT * FROM note WHERE who = current_user;
CREATE VIEW plain AS SELECT * FROM note WHERE who = current_user;
CREATE VIEW checked WITH (security_barrier) AS SELECT * FROM note WHERE who = current_user WITH CHECK OPTION;
CREATE VIEW listed WITH (security_barrier) AS SELECT * FROM note WHERE EXISTS (SELECT FROM member m WHERE m.who = note.who);
CREATE VIEW large AS SELECT * FROM mine WHERE n > 1;
CREATE VIEW titles WITH (security_barrier) AS SELECT id, n FROM note;
GRANT ALL ON mine, plain, checked, listed, large, titles TO clerk;
CREATE FUNCTION leak(text) RETURNS bool LANGUAGE plpgsql COST 0.001 AS $$
BEGIN IF $1 !~ '^mine' THEN RAISE INFO 'saw %', $1; END IF; RETURN true; END$$;
SET ROLE clerk;
INSERT INTO mine VALUES (1) ON CONFLICT (id) DO UPDATE SET who = 'clerk' RETURNING *;
INSERT INTO mine VALUES (3) ON CONFLICT (id) DO UPDATE SET who = 'clerk' RETURNING *;
INSERT INTO plain VALUES (1) ON CONFLICT (id) DO UPDATE SET who = 'clerk' RETURNING *;
INSERT INTO checked VALUES (1, 'clerk') ON CONFLICT (id) DO UPDATE SET who = 'clerk' RETURNING *;
INSERT INTO listed VALUES (1) ON CONFLICT (id) DO UPDATE SET who = 'clerk' RETURNING *;
INSERT INTO large VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 2;
INSERT INTO large VALUES (2) ON CONFLICT (id) DO UPDATE SET n = 2;
INSERT INTO mine VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 2 WHERE NOT leak(mine.body);
INSERT INTO listed VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 2 WHERE (SELECT NOT leak(listed.body));
INSERT INTO mine VALUES (1) ON CONFLICT (id) DO UPDATE SET n = (SELECT leak(mine.body)::int);
WITH w AS (INSERT INTO mine VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 2 RETURNING body) TABLE w;
INSERT INTO mine VALUES (1) ON CONFLICT (id) DO NOTHING RETURNING *;
-- Visible rows are updated.
INSERT INTO mine VALUES (2) ON CONFLICT (id) DO UPDATE SET n = 2 RETURNING *;
INSERT INTO listed VALUES (2, '', 'x') ON CONFLICT (id) DO UPDATE SET n = 3 WHERE (SELECT leak(listed.body || excluded.body)) RETURNING *;
INSERT INTO large VALUES (2) ON CONFLICT (id) DO UPDATE SET n = 4 WHERE large.n > 50 RETURNING *;
INSERT INTO titles VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 5 RETURNING *;
-- No function sees a row before the barrier has.
SELECT id FROM listed WHERE leak(body);
SELECT id FROM listed l WHERE (SELECT leak(l.body));
SELECT id FROM mine WHERE 1 / (length(body) - 6) = 0;
UPDATE listed SET n = n WHERE leak(body);
UPDATE listed l SET n = n WHERE (SELECT leak(l.body));
UPDATE mine SET n = n WHERE leak(body) IN (SELECT true);
UPDATE mine m SET n = (SELECT leak(m.body)::int);
UPDATE mine SET n = n FROM (VALUES (true)) v(b) WHERE leak(body) = b;
DELETE FROM listed l WHERE EXISTS (SELECT WHERE NOT leak(l.body)) RETURNING *;
MERGE INTO mine USING (VALUES (1)) v(id) ON mine.id = v.id WHEN MATCHED THEN DELETE;
-- Nor does an error show it.
INSERT INTO mine VALUES (1);
RESET ROLE;
SELECT * FROM note ORDER BY id;
-- Nor does a new constraint, to an owner who is under the policies.
GRANT CREATE ON SCHEMA public TO clerk;
SET ROLE clerk;
CREATE TABLE known (word text PRIMARY KEY);
CREATE TABLE sealed AS SELECT 'secret' AS word FROM generate_series(1, 2);
ALTER TABLE sealed ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY open ON sealed USING (true);
CREATE UNIQUE INDEX ON sealed (word);
ALTER TABLE sealed ADD PRIMARY KEY (word);
ALTER TABLE sealed ADD EXCLUDE (word WITH =);
ALTER TABLE sealed ADD FOREIGN KEY (word) REFERENCES known;
RESET ROLE;
DROP OWNED BY clerk;
DROP ROLE clerk;
