-- intarray, fuzzystrmatch, tablefunc, moddatetime, tsm_system_rows, and functions that name an extension's C function.
\pset format unaligned
\set VERBOSITY terse
CREATE EXTENSION intarray;
SELECT a, #a, a # 2, sort(a, 'DESC'), uniq(a), subarray(a, -2), subarray(a, 2, -1), a + 1, a - 2, a | 0, a & '{2,9}', a - '{3}'::int[], a @> '{2,2}', a && '{}'
  FROM (VALUES ('{}'::int[]), ('{3,2,2,1}'), ('[0:1]={2,2}'), ('{{4,2},{3,3}}')) v (a);
SELECT '{1,NULL}'::int[] @> '{1}';
SELECT q, '{1,3}' @@ q FROM unnest('{1,"1&!(2|-3)",2|4|3&010,!!1}'::query_int[]) q;
SELECT '1&'::query_int;
SELECT '2147483648'::query_int;
CREATE TABLE tagged (tags int[]);
CREATE INDEX ON tagged USING gist (tags gist__int_ops (numranges = 253));
CREATE INDEX ON tagged USING gist (tags gist__int_ops (numranges = 50));
INSERT INTO tagged SELECT array_agg(g % 99) FROM generate_series(1, 200) g;
INSERT INTO tagged SELECT array_agg(g % 100) FROM generate_series(1, 200) g;
\d tagged

CREATE EXTENSION fuzzystrmatch;
SELECT levenshtein('größe', 'grosse'), levenshtein('', 'abc', 2, 3, 4), levenshtein('abc', 'xab', 1, 5, 9), levenshtein_less_equal('abcdef', 'uvwxyz', 2);
SELECT levenshtein(repeat('a', 256), 'b');
SELECT metaphone('x', 0);
SELECT w, soundex(w), difference(w, 'Smith'), metaphone(w, 6), dmetaphone(w), dmetaphone_alt(w)
  FROM unnest('{"",12,Schmidt,Xavier,Knight,laughter,Jose,Witz,cabrillo,Caesar,McHugh,edge,Thomas,Rogier,breaux,"van Chorus"}'::text[]) w;
-- 6,000 words that are the same on each server.
CREATE TABLE word AS SELECT (SELECT string_agg((string_to_array('a,e,i,o,u,y,b,c,d,f,g,h,j,k,l,m,n,p,q,r,s,t,v,w,x,z, ,ch,cc,sch,gh,gn,ll,th,ia,er,wicz,umb,s,c,g', ','))
    [1 + get_byte(decode(md5(g::text), 'hex'), i) % 41], '') FROM generate_series(0, g % 6) i) AS w FROM generate_series(1, 6000) g;
SELECT md5(string_agg(soundex(w), ',' ORDER BY w)), md5(string_agg(metaphone(w, 9), ',' ORDER BY w)), md5(string_agg(dmetaphone(w) || dmetaphone_alt(w), ',' ORDER BY w)) FROM word;

CREATE EXTENSION tablefunc;
CREATE TABLE sale (shop text, city text, month int, amount int);
INSERT INTO sale VALUES ('a', 'x', 1, 10), ('a', 'y', 3, 30), ('b', 'z', 2, 20), (NULL, 'z', 9, 1), ('a', 'x', 2, NULL);
SELECT * FROM crosstab('SELECT shop, month, amount FROM sale ORDER BY 1, 2') AS (shop text, first int, second int);
SELECT * FROM crosstab2('SELECT shop, month, amount::text FROM sale ORDER BY 1, 2');
SELECT * FROM crosstab('SELECT * FROM sale ORDER BY 1, 3', 'SELECT generate_series(1, 3)') AS (shop text, city text, jan numeric(5, 1), feb text, mar int);
SELECT * FROM crosstab('SELECT shop, month, amount FROM sale') AS (shop text, first text);
SELECT * FROM crosstab('SELECT * FROM sale', 'VALUES (1), (1)') AS (shop text, city text, a int, b int);
SELECT * FROM crosstab('SELECT * FROM sale', 'VALUES (1)') AS (shop text, a int);
CREATE TABLE part (id int, whole int);
INSERT INTO part VALUES (1, NULL), (2, 1), (3, 1), (4, 2), (5, 6), (6, 5);
SELECT * FROM connectby('part', 'id', 'whole', 'id DESC', '1', 0, '/') AS (id int, whole int, level int, branch text, position int);
SELECT count(*) FROM connectby('part', 'id', 'whole', '1', 1) AS (id int, whole int, level int);
SELECT * FROM connectby('part', 'id', 'whole', '5', 0) AS (id int, whole int, level int);
SELECT count(*), round(avg(x) / 10), round(stddev(x)) FROM normal_rand(2000, 100, 3) x;

CREATE EXTENSION unaccent;
CREATE FUNCTION bare(regdictionary, text) RETURNS text LANGUAGE c IMMUTABLE STRICT AS '$libdir/unaccent', 'unaccent_dict';
CREATE FUNCTION plain(text) RETURNS text LANGUAGE sql IMMUTABLE RETURN bare('unaccent', $1);
CREATE UNIQUE INDEX ON sale (plain(city || month));
INSERT INTO sale VALUES ('c', 'ý', 3, 0);
\sf bare
-- A constant that names the dictionary keeps its extension.
BEGIN;
CREATE VIEW lexemes AS SELECT ts_lexize('unaccent', 'ý');
CREATE TABLE stem (lexemes text[] DEFAULT ts_lexize('unaccent', 'ý'));
\set VERBOSITY default
DROP EXTENSION unaccent;
\set VERBOSITY terse
ROLLBACK;
CREATE FUNCTION by_month(text, OUT shop text, OUT first int) RETURNS SETOF record LANGUAGE c AS '$libdir/tablefunc', 'crosstab';
SELECT * FROM by_month('SELECT shop, month, amount FROM sale ORDER BY 1, 2');
CREATE ROLE plain_user;
SET ROLE plain_user;
CREATE FUNCTION pg_temp.bare(text) RETURNS text LANGUAGE c AS '$libdir/unaccent', 'unaccent_dict';
RESET ROLE;
DROP ROLE plain_user;

CREATE SCHEMA elsewhere;
CREATE EXTENSION moddatetime SCHEMA elsewhere;
CREATE TABLE post (id int PRIMARY KEY, gone int, changed timestamptz, local_time timestamp);
ALTER TABLE post DROP gone;
CREATE TRIGGER stamp BEFORE UPDATE ON post FOR EACH ROW EXECUTE FUNCTION moddatetime(changed);
CREATE TRIGGER stamp BEFORE UPDATE ON post FOR EACH ROW EXECUTE FUNCTION elsewhere.moddatetime(changed);
CREATE TRIGGER stamp_local BEFORE UPDATE ON post FOR EACH ROW EXECUTE FUNCTION elsewhere.moddatetime(local_time);
INSERT INTO post VALUES (1) RETURNING changed;
SET TimeZone = 'Asia/Tokyo';
UPDATE post SET id = 2 RETURNING id, changed = now(), local_time = localtimestamp;
SELECT pg_get_triggerdef(oid), tgfoid::regproc FROM pg_trigger ORDER BY 1;
CREATE TRIGGER wrong BEFORE UPDATE OR DELETE ON post FOR EACH ROW EXECUTE FUNCTION elsewhere.moddatetime(id);
UPDATE post SET id = 3;
DELETE FROM post;
DROP EXTENSION moddatetime;
DROP EXTENSION moddatetime CASCADE;
DELETE FROM post;

CREATE EXTENSION tsm_system_rows SCHEMA elsewhere;
SELECT FROM part TABLESAMPLE system_rows (1);
INSERT INTO post (id) SELECT generate_series(1, 200);
SELECT n, (SELECT count(DISTINCT id) FROM post TABLESAMPLE elsewhere.system_rows (n)), (SELECT count(*) FROM part TABLESAMPLE elsewhere.system_rows (n))
  FROM unnest('{0,3,500}'::int[]) n;
CREATE TABLE wide AS SELECT g AS id, repeat('x', 900) AS filler FROM generate_series(1, 100) g;
SELECT count(DISTINCT query) > 1 FROM generate_series(1, 20) g,
  LATERAL crosstab(format('SELECT id, %s, 1 FROM wide TABLESAMPLE elsewhere.system_rows (1)', g)) AS (query int, one int);
SELECT count(*) FROM part JOIN post TABLESAMPLE elsewhere.system_rows (7) ON part.id = 1;
SELECT FROM part TABLESAMPLE elsewhere.system_rows (-1);
SELECT FROM part TABLESAMPLE elsewhere.system_rows (NULL);
SELECT FROM part TABLESAMPLE elsewhere.system_rows (1) REPEATABLE (1);
CREATE VIEW few AS SELECT id FROM post TABLESAMPLE elsewhere.system_rows (2);
SELECT pg_get_viewdef('few'), count(*) FROM few;
DROP EXTENSION tsm_system_rows;
