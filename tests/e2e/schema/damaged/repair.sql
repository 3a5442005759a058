-- The repairs of docs/verify.md for the findings of expected.txt.
SET client_min_messages = warning;

-- Shared storage: copy out what belongs to each table, then drop.
CREATE TABLE shared.old_copy AS TABLE shared.old;
DROP TABLE shared.fresh, shared.old;
CREATE TABLE mixed.runs_copy AS SELECT * FROM mixed.runs WHERE id = 1;
CREATE TABLE mixed.tags_copy AS SELECT * FROM mixed.tags WHERE id = 3;
DROP TABLE mixed.tags, mixed.runs;
CREATE TABLE doomed.version_copy AS TABLE doomed.version;
DROP TABLE doomed.version CASCADE;

-- Lost rows come back from a dump, or their children go.
INSERT INTO cleared.version VALUES (1);
INSERT INTO early.invoice VALUES (2, 200);
INSERT INTO savepoint.entry VALUES (2, 2);
DELETE FROM paused.line WHERE id = 1;

-- Rows that break a constraint, and then the indexes.
DELETE FROM early.account WHERE id = 2;
UPDATE early.account SET mail = 'bob' WHERE id = 3;
DELETE FROM early.log_1 WHERE day = 99;
REINDEX TABLE early.account;
REINDEX TABLE early.visit;
REINDEX INDEX early.post_tags_idx;
REINDEX TABLE cascade.line;
