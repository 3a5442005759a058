-- For renames.sh, which adds a row to each table a_*, reads these and the views v_*, and calls body_*(1).
CREATE SCHEMA place;
CREATE SCHEMA tools;
CREATE EXTENSION pgcrypto SCHEMA tools;
CREATE TABLE t (a int, b int);
INSERT INTO t VALUES (1, 2);
CREATE TABLE written (a int, b int);
CREATE TABLE parted (a int) PARTITION BY LIST (a);
CREATE TABLE part PARTITION OF parted DEFAULT;
INSERT INTO parted VALUES (1);
CREATE SEQUENCE s;
CREATE SEQUENCE unused;
CREATE TYPE m AS ENUM ('a', 'b');
CREATE TYPE link AS (r regclass, y regtype);
CREATE DOMAIN d AS int;
CREATE DOMAIN relation AS regclass DEFAULT 't' CHECK (VALUE = 't'::regclass);
CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN -$1;
CREATE FUNCTION of_row(t) RETURNS int RETURN 7;
CREATE FUNCTION pair(OUT x int, OUT y int) LANGUAGE sql AS 'SELECT 1, 2';
CREATE FUNCTION rec() RETURNS record LANGUAGE sql AS 'SELECT 1, 2';
CREATE AGGREGATE total(int) (sfunc = int4pl, stype = int);

-- Constants that name objects.
CREATE TABLE a_class (r regclass DEFAULT 't' CHECK (r = 't'::regclass), g bool GENERATED ALWAYS AS (r = 't'::regclass) STORED);
CREATE INDEX ON a_class (r) WHERE r = 't'::regclass;
CREATE INDEX ON a_class ((r = 's'::regclass));
CREATE TABLE a_list (r regclass DEFAULT 't' CHECK (r IN ('t'::regclass, 's'::regclass)) CHECK (r = ANY ('{t,s}'::regclass[])));
CREATE TABLE a_sequence (n int CHECK (n IS NULL OR n < nextval('s')));
CREATE TABLE a_kinds (p regproc DEFAULT 'f', q regprocedure DEFAULT 'of_row(t)', n regnamespace DEFAULT 'place',
  y regtype DEFAULT 'm' CHECK (y = 'm'::regtype), z regtype DEFAULT 't[]', i regtype DEFAULT 'int');
CREATE TABLE a_arrays (r regclass[] DEFAULT '{t,NULL,pg_class}', y regtype[] DEFAULT '{m,int,m[]}', p regproc[] DEFAULT '{f}');
CREATE TABLE a_nested (r relation, rs relation[] DEFAULT '{t}', l link DEFAULT '(t,m)');
CREATE TABLE a_text (x text DEFAULT '''1259''::regclass' CHECK (tools.digest(x, 'md5') <> ''));
CREATE INDEX ON a_text (tools.digest(x, 'md5'));
CREATE TABLE a_itself (r regclass);
ALTER TABLE a_itself ADD CHECK (r = 'a_itself'::regclass), ALTER r SET DEFAULT 'a_itself';
INSERT INTO a_class DEFAULT VALUES;
INSERT INTO a_sequence DEFAULT VALUES;
INSERT INTO a_kinds DEFAULT VALUES;
INSERT INTO a_itself DEFAULT VALUES;
CREATE VIEW v_constants AS SELECT 't'::regclass, 'f'::regproc, 'of_row(t)'::regprocedure, 'm'::regtype, 'place'::regnamespace,
  't'::regtype r, '{t}'::regclass[]::text, '{m,int}'::regtype[] y, '(t,m)'::link, 'public'::regnamespace n;
CREATE FUNCTION body_constants(int, y regtype DEFAULT 'm') RETURNS text
  RETURN concat('{t}'::regclass[], 'f'::regproc, 'm'::regtype, 'place'::regnamespace, 'public'::regnamespace, y);
SELECT format('CREATE SCHEMA %I; CREATE TYPE %1$I AS ENUM (); CREATE FUNCTION %1$I() RETURNS int RETURN 1', 'needed_by_' || holder)
  FROM unnest('{view,default,body}'::text[]) holder \gexec
CREATE VIEW v_needs AS SELECT 'needed_by_view'::regproc, 'needed_by_view'::regtype, 'needed_by_view'::regnamespace;
CREATE TABLE a_needs (p regproc DEFAULT 'needed_by_default', y regtype DEFAULT 'needed_by_default', n regnamespace DEFAULT 'needed_by_default');
CREATE FUNCTION body_needs(int) RETURNS text
  RETURN concat('needed_by_body'::regproc, 'needed_by_body'::regtype, 'needed_by_body'::regnamespace);

-- Constants that are read by settings.
SET timezone = 'Asia/Tokyo';
SET datestyle = dmy;
SET intervalstyle = sql_standard;
CREATE VIEW v_settings AS SELECT '[2020-01-01,)'::tstzrange, '{[01/02/2020,)}'::datemultirange, '-1 2:03:04'::interval,
  interval '2' hour h, interval '1:30' minute TO second s, '{"[01/02/2020,)"}'::daterange[];
CREATE VIEW v_fields AS SELECT ARRAY['5']::interval minute[] a, ARRAY[['1:30']]::interval minute TO second[] b;
SET extra_float_digits = -5;
SET bytea_output = escape;
CREATE TABLE a_settings (f text DEFAULT '1.23456789012345'::float8::text, p text DEFAULT '(1.23456789012345,0)'::point::text,
  b text[] DEFAULT '{a}'::bytea[]::text[], i interval[] DEFAULT ARRAY['5']::interval minute[]);
RESET ALL;

-- Outputs that have their names from a function or a type.
CREATE VIEW v_call AS SELECT f(1), 'a'::m, d '1', NULL::t, total(a) FILTER (WHERE true) OVER ()FROM t;
CREATE VIEW v_above AS SELECT f, m, d, t, total FROM v_call;
CREATE VIEW v_listed (x) AS SELECT f(1), 'a'::public.m FROM t;
CREATE VIEW v_wrapped (x) AS SELECT f(1), CAST('a' AS m) ORDER BY f, m;
CREATE VIEW v_inner AS WITH w AS (SELECT (f(1))::text COLLATE "C" UNION SELECT 'x')
  SELECT w.f, m FROM w, (SELECT '{a}'::m[] LIMIT 1) x ORDER BY 1;
CREATE VIEW v_case AS SELECT CASE WHEN a IS DISTINCT FROM 1 THEN 0 ELSE f(a) END, (SELECT 'a'::m) FROM t GROUP BY f;
CREATE FUNCTION body_field(int) RETURNS int RETURN (SELECT x.of_row FROM (SELECT t.of_row FROM t) x);
CREATE MATERIALIZED VIEW v_stored AS SELECT f(1);
CREATE FUNCTION body_return(int) RETURNS int RETURN f((SELECT f FROM (SELECT f(1)) x));
CREATE FUNCTION parameter(n int) RETURNS int RETURN (SELECT x.n FROM (SELECT parameter.n) x);
CREATE FUNCTION body_write(int) RETURNS text BEGIN ATOMIC
  INSERT INTO written SELECT f(1) ON CONFLICT DO NOTHING;
  WITH w AS (INSERT INTO written SELECT 1, f(2) RETURNING a::text, f(b)) SELECT a || f FROM w;
END;

-- Operators and indexes.
CREATE FUNCTION place.glue(text, text) RETURNS text RETURN '(' || $1 || $2 || ')';
CREATE OPERATOR place.## (function = place.glue, leftarg = text, rightarg = text);
CREATE VIEW v_operator AS SELECT 'a'::text OPERATOR(place.##) 'b' x;
CREATE OPERATOR + (function = place.glue, leftarg = text, rightarg = text);
CREATE OPERATOR * (function = place.glue, leftarg = text, rightarg = text);
CREATE VIEW v_precedence AS SELECT 'a'::text + 'b'::text * 'c' x, 'a' || ('b'::text + 'c') * 'd' y;
CREATE FUNCTION place.at(text, time) RETURNS text RETURN $1 || $2;
CREATE OPERATOR / (function = place.at, leftarg = text, rightarg = time);
CREATE FUNCTION place.negate(text) RETURNS text RETURN '-(' || $1 || ')';
CREATE OPERATOR - (function = place.negate, rightarg = text);
CREATE VIEW v_operands AS SELECT x+x*x a, -x*x b, ((x))::text+(SELECT x)*CASE WHEN true THEN x END c,
  x+text 'y'/'1:00'::time without time zone d, x+x*x::character varying e, x+max(x) OVER (ROWS CURRENT ROW)*(ARRAY[x])[1] f,
  x+x IS NULL g FROM (SELECT 'x'::text x) s WHERE x+x<>'' ORDER BY x+x DESC;
CREATE TABLE keyed (id int PRIMARY KEY);
CREATE VIEW v_index AS SELECT 'keyed_pkey'::regclass;
CREATE FUNCTION body_index(int) RETURNS text RETURN 'a_class_r_idx'::regclass;

-- Later overloads that fit better.
CREATE FUNCTION wide(n bigint, c bpchar DEFAULT '') RETURNS text RETURN n || c;
CREATE FUNCTION many(VARIADIC bigint[]) RETURNS int RETURN 1;
CREATE FUNCTION any_of(anyelement, bigint) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION plus(bigint, bigint) RETURNS bigint STRICT RETURN $1 + $2;
CREATE AGGREGATE fold(bigint) (sfunc = plus, stype = bigint);
CREATE OPERATOR ### (function = plus, leftarg = bigint, rightarg = bigint);
CREATE VIEW v_overloads AS SELECT wide(a), public.wide(c => 'abc', n := a ### 1) w, many(1, (a)), many(VARIADIC'{1}') m,
  any_of(t.*, 1), 1 OPERATOR(public.###) 2 ### 3 o, x FROM t, wide((SELECT 1)) x;
CREATE VIEW v_overloaded_aggregate AS SELECT fold(DISTINCT(a)), fold(a ORDER BY a DESC) o FROM t;
CREATE FUNCTION body_overloads(int) RETURNS text RETURN wide($1);
CREATE FUNCTION wide(n int, c text DEFAULT '') RETURNS text RETURN 'other';
CREATE FUNCTION many(int, int) RETURNS int RETURN 99;
CREATE FUNCTION any_of(anyelement, int) RETURNS int LANGUAGE sql AS 'SELECT 99';
CREATE AGGREGATE fold(int) (sfunc = many, stype = int);
CREATE OPERATOR ### (function = many, leftarg = int, rightarg = int);
CREATE FUNCTION mixed(anycompatible, anycompatible) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION listed(VARIADIC anycompatiblearray) RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE OPERATOR #@ (function = mixed, leftarg = anycompatible, rightarg = anycompatible);
CREATE VIEW v_polymorphic AS SELECT mixed(a, 1.5), listed(a, 1.5), a #@ 1.5 o FROM t;
CREATE FUNCTION body_polymorphic(int) RETURNS int RETURN mixed($1, 1.5);
CREATE FUNCTION mixed(int, numeric) RETURNS int RETURN 99;
CREATE FUNCTION listed(int, numeric) RETURNS int RETURN 99;
CREATE OPERATOR #@ (function = mixed, leftarg = int, rightarg = numeric);

-- Items of FROM.
CREATE VIEW v_from AS SELECT *, f.f z FROM f(1), public.pair() WITH ORDINALITY, rec() AS (p int, q int), CAST('a' AS m)WHERE rec.p = pair.x;
CREATE VIEW v_rows AS SELECT * FROM ROWS FROM (pair(), f(1), rec() AS (p int, q int)) WITH ORDINALITY;
CREATE VIEW v_rows_alias AS SELECT r.*, q.f g FROM ROWS FROM (unnest('{1}'::int[]), f(1)) AS r (u), ROWS FROM (abs(1), f(2)) q;
CREATE FUNCTION body_sequence(int) RETURNS bigint RETURN (SELECT unused.last_value FROM unused);
CREATE VIEW v_only AS SELECT count(*) FROM ONLY parted;
CREATE VIEW v_whole_row AS SELECT to_json(t) FROM t;

ALTER FUNCTION f RENAME TO g;
ALTER FUNCTION of_row RENAME TO of_row2;
ALTER FUNCTION pair RENAME TO pair2;
ALTER FUNCTION rec RENAME TO rec2;
ALTER FUNCTION parameter RENAME TO body_parameter;
ALTER AGGREGATE total(int) RENAME TO total2;
ALTER TYPE m RENAME TO "m's";
ALTER DOMAIN d RENAME TO d2;
ALTER TABLE t RENAME b TO c;
ALTER TABLE t RENAME TO "t's";
ALTER TABLE written RENAME a TO z;
ALTER SEQUENCE s RENAME TO s2;
ALTER SEQUENCE unused RENAME TO unused2;
ALTER SCHEMA place RENAME TO place2;
-- The old names now mean something else.
CREATE TABLE t ();
CREATE TYPE m AS ENUM ();
