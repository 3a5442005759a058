-- The places that hold OIDs, as far as clients/dump.sql lacks them. n.look reads through them.
SET client_min_messages = error;
CREATE SCHEMA n;
SET search_path = n;
CREATE TYPE mood AS ENUM ('sad', 'glad');
ALTER TYPE mood ADD VALUE 'calm' BEFORE 'glad';
CREATE FUNCTION small(int) RETURNS bool IMMUTABLE RETURN $1 < 100;
CREATE DOMAIN count AS int CHECK (small(VALUE));
CREATE DOMAIN moods AS mood[] DEFAULT '{calm}';
CREATE DOMAIN relation AS regclass;
CREATE TYPE pair AS (m mood, c count, x numeric);
CREATE TYPE nest AS (p pair, ps pair[], r regclass, during int4range);
CREATE DOMAIN good_pair AS pair CHECK (VALUE <> '(sad,0,0)'::pair);
CREATE CAST (mood AS bytea) WITH INOUT;

CREATE TABLE keyed (p pair PRIMARY KEY, ms mood[], ps pair[], d moods, g good_pair, cs count[], j jsonb, gone pair,
                    first mood[] GENERATED ALWAYS AS (ms[1:1] || '{sad}'::mood[]) STORED);
CREATE UNIQUE INDEX ON keyed (ps DESC) INCLUDE (ms);
CREATE INDEX ON keyed (g, cs) WHERE g <> '(calm,1,1)'::pair;
CREATE INDEX ON keyed USING gin (ps, ms);
CREATE INDEX ON keyed USING gin (j);
CREATE INDEX ON keyed USING hash (g);
INSERT INTO keyed (p, ms, ps, g, cs, j, gone)
SELECT p, ARRAY[m, NULL], CASE WHEN i > 1 THEN ARRAY[p, '(,1,)', NULL] END, p, ARRAY[[i], [1]], jsonb_build_object('i', i), p
FROM unnest(enum_range(NULL::mood)) m, generate_series(1, 5) i, LATERAL (SELECT ROW(m, i, 1.50)::pair AS p) made;
ALTER TABLE keyed DROP gone, ADD late pair DEFAULT '(glad,7,7)', ADD owner regclass DEFAULT 'keyed', ADD kind regtype DEFAULT 'mood';

CREATE FUNCTION paired(i int, m mood DEFAULT 'calm') RETURNS pair IMMUTABLE RETURN ROW(m, i, NULL)::pair;
CREATE TABLE plain (i int CONSTRAINT plain_key PRIMARY KEY, note text);
CREATE INDEX ON plain (paired(i));
INSERT INTO plain VALUES (1, 'a'), (2, 'b');
CREATE FUNCTION put(int) RETURNS text BEGIN ATOMIC
  INSERT INTO plain (i) VALUES ($1) ON CONFLICT ON CONSTRAINT plain_key DO UPDATE SET note = plain.note RETURNING note;
END;

CREATE TABLE woven (a int, p pair REFERENCES keyed, whole plain, PRIMARY KEY (a, p)) WITH (interleave = n);
CREATE INDEX ON woven (a, p DESC);
CREATE FUNCTION step(int) RETURNS int IMMUTABLE RETURN $1 + 1;
CREATE FUNCTION quoted(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT n.Step ($1) WHERE n.small($1)';
CREATE INDEX ON woven (quoted(a));
INSERT INTO woven SELECT i, p, plain FROM keyed, plain;
CREATE TABLE bulky AS SELECT array_agg(paired(1)) AS ps, repeat('x', 1100000) AS filling FROM generate_series(1, 100);

CREATE TABLE named (r regclass PRIMARY KEY, rs regclass[], t regtype UNIQUE, f regprocedure, s regnamespace, u regrole,
                    d relation, n nest, ts regtype[] DEFAULT '{mood[],int,pair}');
CREATE INDEX ON named USING gin (rs);
CREATE INDEX ON named (n);
INSERT INTO named VALUES
  ('keyed', '{plain_key,woven}', 'count[]', 'paired(int,mood)', 'n', 'guest', 'plain', ROW(paired(1), ARRAY[paired(2)], 'named', '[1,3)')),
  ('pg_class', '{}', 'plain', 'abs(int)', 'public', 'postgres', NULL, NULL);

CREATE TABLE parted (p pair, ms mood[], r regclass) PARTITION BY RANGE (p, ms);
CREATE TABLE parted_low PARTITION OF parted FOR VALUES FROM (MINVALUE, MINVALUE) TO ('(calm,3,1)', '{sad}');
CREATE TABLE parted_high PARTITION OF parted FOR VALUES FROM ('(calm,3,1)', '{sad}') TO (MAXVALUE, MAXVALUE) PARTITION BY LIST (r);
CREATE TABLE parted_listed PARTITION OF parted_high FOR VALUES IN ('plain', NULL, 'keyed');
INSERT INTO parted SELECT p, ms, owner FROM keyed;
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER pass BEFORE INSERT ON parted FOR EACH ROW WHEN (NEW.ms <> '{glad}') EXECUTE FUNCTION pass();
CREATE CONSTRAINT TRIGGER tied AFTER INSERT ON woven FROM keyed FOR EACH ROW EXECUTE FUNCTION pass();

CREATE VIEW grouped AS SELECT i, note FROM plain GROUP BY i;
CREATE VIEW look AS SELECT
  (SELECT late FROM keyed WHERE p = '(calm,2,1.5)'::pair) AS by_key,
  (SELECT count(*) FROM keyed WHERE ps @> '{"(calm,2,1.5)"}') AS by_term,
  (SELECT count(*) FROM parted WHERE p > '(calm,4,0)'::pair AND r = 'keyed'::regclass) AS pruned,
  (SELECT n FROM named WHERE r = 'keyed'::regclass) AS by_name,
  (SELECT array_cat(d, d) FROM keyed LIMIT 1) AS joined,
  (SELECT max(note) FROM grouped) AS grouped,
  '{plain,plain_key}'::regclass[] AS relations, 'moods'::regtype AS type, 'n'::regnamespace AS schema, 'small'::regproc AS routine,
  'sad'::mood::bytea AS cast_to, paired(3);
ALTER DEFAULT PRIVILEGES IN SCHEMA n GRANT SELECT ON TABLES TO guest;
ANALYZE keyed, named;
CREATE TABLE guarded (k int PRIMARY KEY, m mood, r regclass);
CREATE POLICY mild ON guarded TO guest USING (small(k) AND m > 'sad' AND r <> 'keyed'::regclass AND EXISTS (SELECT FROM named));
CREATE PUBLICATION some_guarded FOR TABLE guarded (k, m) WHERE (k > 0);

CREATE COLLATION n.folded (PROVIDER = icu, LOCALE = 'und-u-ks-level2', DETERMINISTIC = false);
CREATE COLLATION numbered (PROVIDER = icu, LOCALE = 'en-u-kn-true');
CREATE DOMAIN release AS text COLLATE numbered;
CREATE TABLE spelled (name text COLLATE n.folded PRIMARY KEY, r release, t text CHECK (t < 'rc99' COLLATE numbered), ms mood[]);
CREATE INDEX ON spelled (t COLLATE numbered, name);
CREATE INDEX ON spelled (ms);
INSERT INTO spelled VALUES ('Ada', 'rc10', 'rc10', '{glad}'), ('bob', 'rc9', 'rc9', '{sad}');
CREATE TABLE shelved (t text) PARTITION BY RANGE (t COLLATE numbered);
CREATE TABLE shelved_early PARTITION OF shelved FOR VALUES FROM ('rc2') TO ('rc11');
INSERT INTO shelved SELECT t FROM spelled;
CREATE VIEW spellings AS SELECT min(r) AS r, min(t COLLATE numbered) AS t FROM spelled WHERE name IN ('ADA', 'BOB');
