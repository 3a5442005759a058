-- Forms of SQL that applications and their migrations use, although few manuals show them.

-- A single row of VALUES in an INSERT may call functions that return sets.
CREATE TABLE member (list int, person int, n serial, tags text[], PRIMARY KEY (list, person));
INSERT INTO member VALUES (unnest(ARRAY[1, 2]), 7) ON CONFLICT DO NOTHING;
INSERT INTO member VALUES (generate_series(3, 4), generate_series(1, 2) + 1.2, DEFAULT)
  RETURNING list, person;
INSERT INTO member (list, person, tags[1]) VALUES (5, generate_series(1, 2), 'x')
  RETURNING list, person, tags;
WITH l AS (SELECT 6 AS id),
  m AS (INSERT INTO member VALUES (unnest(ARRAY(SELECT id FROM l)), 7) RETURNING list)
SELECT * FROM m;
INSERT INTO member VALUES (generate_series(1, 0), 1);
INSERT INTO member VALUES (unnest(ARRAY[8]), 1), (9, 1);
INSERT INTO member VALUES (count(*), 1);
INSERT INTO member VALUES (rank() OVER (), 1);
INSERT INTO member VALUES (unnest(ARRAY['a']), 1);
VALUES (unnest(ARRAY[1]));
CREATE PROCEDURE enrol(ids int[]) BEGIN ATOMIC INSERT INTO member VALUES (unnest(ids), 8); END;
CALL enrol('{1,2,3}');
SELECT count(*) FROM member WHERE person = 8;

-- An SQL function counts as immutable if its body is one immutable expression.
CREATE TABLE file (id int PRIMARY KEY, name text);
INSERT INTO file VALUES (1, 'A-b');
CREATE FUNCTION plain(text) RETURNS text LANGUAGE sql AS $$ SELECT replace(lower($1), '-', '_') $$;
CREATE FUNCTION short(t text) RETURNS bool LANGUAGE sql RETURN length(plain(t)) < 4;
CREATE UNIQUE INDEX by_plain ON file (plain(name));
CREATE INDEX ON file (id) WHERE short(name);
ALTER TABLE file ADD key text GENERATED ALWAYS AS (plain(name)) STORED;
INSERT INTO file VALUES (2, 'a_B');
INSERT INTO file VALUES (2, 'a_B') ON CONFLICT (plain(name)) DO UPDATE SET name = 'C-d';
SELECT * FROM file WHERE plain(name) = 'c_d';
CREATE FUNCTION plan_of(query text) RETURNS text LANGUAGE plpgsql SET enable_seqscan = off AS $$
  DECLARE plan text; BEGIN EXECUTE 'EXPLAIN (FORMAT JSON) ' || query INTO plan; RETURN plan; END $$;
SELECT plan_of($$ SELECT * FROM file WHERE plain(name) = 'c_d' $$) ~ 'by_plain' AS uses_index;
CREATE TABLE parted (name text) PARTITION BY LIST (plain(name));
CREATE FUNCTION dated(text) RETURNS text LANGUAGE sql AS $$ SELECT $1 || now()::text $$;
CREATE FUNCTION stored(text) RETURNS text LANGUAGE sql AS $$ SELECT name FROM file $$;
CREATE FUNCTION guarded(text) RETURNS text LANGUAGE sql SECURITY DEFINER AS $$ SELECT $1 $$;
CREATE FUNCTION endless(text) RETURNS text LANGUAGE sql AS $$ SELECT endless($1) $$;
CREATE INDEX ON file (dated(name));
CREATE INDEX ON file (stored(name));
CREATE INDEX ON file (guarded(name));
CREATE INDEX ON file (endless(name));
CREATE INDEX ON file (plain(name || random()));

-- Keys of one definition that would have equal indexes become one.
CREATE TABLE pair (a int, b int UNIQUE, CONSTRAINT once UNIQUE (a), PRIMARY KEY (a),
  CONSTRAINT twice UNIQUE (b), CONSTRAINT thrice UNIQUE (b), UNIQUE (b) DEFERRABLE, UNIQUE (b, a),
  UNIQUE (a, b), UNIQUE (b) INCLUDE (a));
ALTER TABLE pair ADD c int UNIQUE CONSTRAINT with_name UNIQUE;
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'pair'::regclass ORDER BY 1;
ALTER TABLE pair DROP CONSTRAINT once, ADD PRIMARY KEY (a, b);

-- The input and output functions of types.
CREATE TABLE person (id uuid DEFAULT uuid_in(md5(random()::text)::cstring));
INSERT INTO person DEFAULT VALUES;
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'person'::regclass;
SELECT uuid_in('0cc175b9c0f1b6a831c399e269772661'), textin(int4out(5)), int8in(textout('7')) + 1,
  pg_typeof(boolout(true)), date_out('2020-02-03'), float8in('1e3'), regclassout('person');
SELECT numeric_in('1.256', 0, -1), numeric_in('1.256', 0, 327686), bpcharin('a', 0, 7) || '|',
  timestamp_in('2020-01-01 10:00:00.129', 0, 2), interval_in('90 min', 0, -1);
SELECT array_out(ARRAY[1, 2]), record_out(ROW(1, 'a b')), range_out(int4range(1, 3))::text;
SELECT int4in('x');
SELECT varcharin('abc', 0, 6);

-- The expressions of a new table may name the table and its sequences.
CREATE TABLE s (id serial, n int DEFAULT nextval('s_id_seq'), me regclass DEFAULT 'public.s',
  CHECK (me = 's'::regclass));
INSERT INTO s DEFAULT VALUES RETURNING *;
ALTER SEQUENCE s_id_seq RENAME TO counter;
\d s
CREATE TABLE "Mixed" (id int GENERATED ALWAYS AS IDENTITY, n int DEFAULT nextval('"Mixed_id_seq"'));
INSERT INTO "Mixed" DEFAULT VALUES RETURNING *;
\set VERBOSITY sqlstate
CREATE TABLE u (id serial, n int DEFAULT nextval('u_other_seq'));
\set VERBOSITY verbose

-- The names of array types depend on the order in which their elements were created.
CREATE TYPE _e AS ENUM ('b');
CREATE TYPE e AS ENUM ('a');
CREATE TYPE f AS ENUM ('a');
CREATE TYPE _f AS ENUM ('b');
CREATE TABLE __f ();
SELECT t.typname, a.typname FROM pg_type t JOIN pg_type a ON a.oid = t.typarray
  WHERE t.typname ~ '^_*[ef]$' ORDER BY 1;
SELECT '{a}'::___e, '{b}'::__e;

SELECT NULL::bit(83886080), pg_typeof(NULL::anyarray);
DO $$ BEGIN PERFORM NULL::anyarray = NULL::anyarray; EXCEPTION WHEN datatype_mismatch THEN RAISE INFO '%', SQLERRM; END $$;
SELECT NULL::bit(83886081);
PREPARE with_void AS SELECT now($1::void) IS NOT NULL;
SELECT parameter_types FROM pg_prepared_statements;
SELECT list, member.count FROM member GROUP BY list ORDER BY member.count, list;
SELECT member.sum FROM member;
SELECT DISTINCT ON (x) x FROM (VALUES (2), (NULL), (1), (2)) v (x);
SELECT DISTINCT ON (y, x) x, y FROM (VALUES (2, 2), (2, 1), (1, 2), (1, 1)) v (x, y) ORDER BY x DESC;
EXPLAIN (FORMAT YAML, COSTS off) SELECT 1;
EXPLAIN (FORMAT XML, COSTS off) SELECT 1;

-- The catalogs.
SELECT relname, relacl FROM pg_class WHERE relname IN ('pg_class', 'pg_tables') ORDER BY 1;
SELECT indexprs FROM pg_index WHERE indexrelid = 'file_pkey'::regclass GROUP BY indexprs;
SELECT count(DISTINCT indpred) FROM pg_index WHERE indrelid = 'file'::regclass;
-- Where the columns of a view come from.
CREATE VIEW named AS SELECT f.name AS "a (b) {c}", m.person, 1 AS one, f.id + 0 AS id
  FROM file f JOIN (SELECT * FROM member) m ON m.list = f.id;
CREATE MATERIALIZED VIEW kept AS SELECT * FROM (SELECT one, person FROM named) w;
CREATE VIEW united AS SELECT id FROM file UNION SELECT list FROM member;
SELECT ev_class::regclass, m[1] AS resno, m[2] AS resname, m[3]::oid::regclass, m[4] AS resorigcol
  FROM pg_rewrite, regexp_matches(ev_action,
    ':resno (\d+) :resname ((?:\\.|\S)+) :ressortgroupref \d+ :resorigtbl (\d+) :resorigcol (\d+)',
    'g') WITH ORDINALITY o (m, place)
  WHERE ev_class IN ('named'::regclass, 'kept'::regclass, 'united'::regclass)
    AND place > regexp_count(ev_action, ':resno') -
      (SELECT relnatts FROM pg_class WHERE oid = ev_class)
  ORDER BY ev_class::regclass::text, place;
