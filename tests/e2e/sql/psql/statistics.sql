-- ANALYZE, pg_stats and the form of EXPLAIN.
CREATE TYPE mood AS ENUM ('sad', 'fine');
CREATE DOMAIN small AS int;
CREATE TABLE facts (id int PRIMARY KEY, k small, s text, m mood, d date, j json, nothing int, gone int);
INSERT INTO facts SELECT i, nullif(least(i / 3, 2), 0), 'a "' || least(i, 4), (enum_range(NULL::mood))[1 + (i > 3)::int],
  date '2026-01-01' + i, '{}' FROM generate_series(1, 10) i;
ALTER TABLE facts DROP gone, ADD later mood DEFAULT 'fine';
CREATE VIEW known AS SELECT attname, null_frac, n_distinct, most_common_vals::text, most_common_freqs, histogram_bounds::text
  FROM pg_stats WHERE tablename = 'facts' ORDER BY 1;
SELECT count(*) FROM known;
ANALYZE facts;
SELECT * FROM known;
SELECT relname, reltuples FROM pg_class WHERE relname LIKE 'facts%' ORDER BY 1;
ANALYZE known;

-- Only owners analyze, and only readers of a column see its values.
CREATE ROLE statistics_reader;
GRANT SELECT (k) ON facts TO statistics_reader;
SET ROLE statistics_reader;
ANALYZE facts;
SELECT attname FROM pg_stats WHERE tablename = 'facts';
RESET ROLE;
DROP OWNED BY statistics_reader;
DROP ROLE statistics_reader;

-- With a transaction's own rows.
BEGIN;
UPDATE facts SET s = 'undone';
ANALYZE facts;
SELECT * FROM known WHERE attname = 's';
ROLLBACK;
SELECT * FROM known WHERE attname = 's';
BEGIN;
UPDATE facts SET s = 'kept';
ANALYZE facts;
SAVEPOINT p;
UPDATE facts SET s = 'undone';
ANALYZE facts;
ROLLBACK TO p;
COMMIT;
SELECT * FROM known WHERE attname = 's';
DO $$ BEGIN CREATE TEMP TABLE scratch AS SELECT f, ARRAY[m] FROM facts f; ANALYZE scratch; END $$;
SELECT reltuples FROM pg_class WHERE relname = 'scratch';
DROP TABLE scratch;
ALTER TABLE facts ALTER d TYPE text;
SELECT * FROM known WHERE attname = 'd';
BEGIN READ ONLY;
ANALYZE facts;
COMMIT;

EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF, SUMMARY OFF) SELECT id + 1 FROM facts WHERE s <> '' AND id % 2 = 0;
EXPLAIN (COSTS OFF) SELECT s, count(*) FROM facts GROUP BY s HAVING count(*) > 1;
CREATE FUNCTION plan_of(query text) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE plan json;
BEGIN EXECUTE 'EXPLAIN (COSTS OFF, FORMAT JSON) ' || query INTO plan; RETURN plan; END $$;
\t
\a
SELECT plan_of('SELECT * FROM facts f WHERE s = ''"'' LIMIT 1');
SELECT plan_of('SELECT * FROM facts ORDER BY d DESC, s');
SELECT plan_of('DELETE FROM facts') #- '{0,Plan,Plans}';
