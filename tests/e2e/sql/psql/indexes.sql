-- Partial and expression indexes, INCLUDE, NULLS NOT DISTINCT, operator classes.
CREATE TABLE account (id int PRIMARY KEY, mail varchar(30), state text, score numeric, data jsonb, gone date);
INSERT INTO account VALUES (1, 'Ann', 'new', 1.50, '{"k": "a"}', NULL), (2, 'ANN', 'old', 2, '{"k": "b"}', '2020-01-01');
CREATE UNIQUE INDEX ON account (lower(mail));
CREATE UNIQUE INDEX live ON account (lower(mail)) WHERE gone IS NULL;
CREATE INDEX ON account ((data->>'k'), (score * 2.0) DESC);
BEGIN; CREATE INDEX ON account (score) INCLUDE (state, data) WHERE state IN ('new', 'open'); COMMIT;
CREATE INDEX ON account (mail varchar_pattern_ops) INCLUDE (score);
\d account
\d live
SELECT indexdef FROM pg_indexes WHERE tablename = 'account' ORDER BY 1;
SELECT indnatts, indnkeyatts, indkey, pg_get_expr(indexprs, indrelid), pg_get_expr(indpred, indrelid)
FROM pg_index WHERE indrelid = 'account'::regclass ORDER BY indexrelid;
INSERT INTO account VALUES (3, 'ann');
UPDATE account SET gone = NULL WHERE id = 2;
UPDATE account SET gone = '2021-01-01', score = 7.00 WHERE id = 1;
UPDATE account SET gone = NULL, state = 'open' WHERE id = 2;
SELECT id FROM account WHERE lower(mail) = 'ann' AND gone IS NULL;
SELECT id FROM account WHERE lower(mail) = 'ann' ORDER BY id;
SELECT mail, score FROM account WHERE mail = 'Ann';
INSERT INTO account VALUES (3, 'aNN') ON CONFLICT (lower(mail)) DO NOTHING;
INSERT INTO account VALUES (3, 'aNN') ON CONFLICT (lower(mail)) WHERE gone IS NULL DO UPDATE SET id = 20, mail = excluded.mail RETURNING id;
INSERT INTO account VALUES (3, 'aNN') ON CONFLICT DO NOTHING;
COPY account (id, mail, state, score, data) FROM STDIN;
4	Bob	old	3	{"j": "a"}
\.
-- Texts that differ only in a literal must not share a plan that depends on it.
SELECT score, data FROM account WHERE state = 'new' AND score > 0;
SELECT score, data FROM account WHERE state = 'old' AND score > 0;
SELECT id FROM account WHERE state IN ('open', 'new') ORDER BY score;
SELECT id FROM account WHERE state IN ('open', 'old') ORDER BY score;
SELECT id FROM account WHERE state = 'new' OR score = 3 ORDER BY score;
SELECT id FROM account WHERE data->>'k' = 'a';
SELECT id FROM account WHERE data->>'j' = 'a';
SELECT id FROM account WHERE data->>'k' = 'a' AND score * 2.0 > 13;
PREPARE by_state AS SELECT id FROM account WHERE state = $1 AND score > 0;
EXECUTE by_state('new'); EXECUTE by_state('old');
SELECT a.id, b.id FROM account a LEFT JOIN account b ON b.id = a.id WHERE b.gone IS NULL ORDER BY 1;
DELETE FROM account WHERE lower(mail) = 'ann' AND gone IS NULL;
INSERT INTO account VALUES (3, 'ann');
INSERT INTO account SELECT i, CASE i WHEN 5000 THEN 'BOB' ELSE i::text END FROM generate_series(100, 5000) i;
ALTER TABLE account RENAME mail TO "Mail";
ALTER TABLE account RENAME gone TO closed;
ALTER TABLE account DROP data;
\d account
ALTER TABLE account DROP closed;
INSERT INTO account VALUES (5, 'ann');
CREATE TABLE slot (a int, b int, at timestamptz, raw bytea, UNIQUE NULLS NOT DISTINCT (a, b) INCLUDE (at));
CREATE UNIQUE INDEX ON slot (a) WHERE b > 5;
CREATE UNIQUE INDEX ON slot ((raw::text));
\d slot
INSERT INTO slot VALUES (1, NULL, NULL, 'x'), (NULL, NULL, NULL, NULL);
INSERT INTO slot VALUES (1, NULL);
INSERT INTO slot VALUES (NULL, NULL) ON CONFLICT (b, a) DO UPDATE SET a = 0, b = 6 RETURNING a;
INSERT INTO slot VALUES (0, 7) ON CONFLICT (a) WHERE b > 5 DO NOTHING;
INSERT INTO slot VALUES (0, 7) ON CONFLICT (a) WHERE b > 4 DO NOTHING;
SET bytea_output = escape; DELETE FROM slot WHERE a = 1; RESET bytea_output;
INSERT INTO slot VALUES (1, NULL, NULL, 'x');
CREATE TABLE bad (a int REFERENCES slot (a));
CREATE INDEX ON slot ((1 / a));
CREATE INDEX ON slot ((at::date));
CREATE INDEX ON slot (a) WHERE at < now();
CREATE INDEX ON slot (a) WHERE b;
CREATE INDEX ON slot (sum(a));
CREATE INDEX ON slot (a) WHERE b IN (SELECT 1);
CREATE INDEX ON slot (a text_pattern_ops);
CREATE INDEX ON slot (a) INCLUDE (b DESC);
CREATE TABLE task (id int, done bool);
CREATE UNIQUE INDEX ON task (id) WHERE done = false;
INSERT INTO task VALUES (1, false), (1, false), (1, true) ON CONFLICT (id) WHERE NOT done DO NOTHING;
SELECT * FROM task WHERE id = 1 AND done;
