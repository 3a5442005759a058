-- ltree: paths, patterns and word queries.
CREATE DATABASE letters TEMPLATE template0 ENCODING 'UTF8' LC_CTYPE 'C.UTF-8';
\c letters
CREATE EXTENSION ltree;
CREATE FUNCTION try(expression text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE result text; detail text;
BEGIN
  EXECUTE 'SELECT (' || expression || ')::text' INTO result;
  RETURN result;
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
  RETURN concat_ws(' ', SQLSTATE, SQLERRM, detail);
END $$;
\pset format unaligned
SELECT t, try(format('%L::ltree', t)) FROM unnest(ARRAY['', 'a.B_1.ö', 'a.', '.a', 'a..b', 'ö.a-b', 'a b']) t;
SELECT try($$repeat('ö', 256)::ltree$$), nlevel((repeat('a.', 65534) || 'a')::ltree);
SELECT try($$(repeat('a.', 65535) || 'a')::ltree$$), try($$(repeat('a.', 65534) || 'a')::ltree || 'b'::text$$);
SELECT t, try(format('%L::lquery', t)) FROM unnest(ARRAY['*', '*{0,}', '*{,}.a{,}', '*{02,3}.*{,4}.*{5,}.*{1,1}', '!a*@%|b{0}', '', '!', 'a.!.b',
  '!*', 'a|', 'a@b', '*{', '*{}', '*{3,2}', '*{65536}', '*{1,65536}', 'a{1}b', '*a']) t;
SELECT t, try(format('%L::ltxtquery', t)) FROM unnest(ARRAY['a', ' a*@% &!b', 'a|b|c&d', '!(a|b)&(c&d)', '!!a', '((a))', '', 'a b', '(a', 'a)', 'a&', 'a@b']) t;
SELECT ltree_send('a.b'), lquery_send('a.*{1}'), ltxtq_send('a&b');
SELECT e, try(e) FROM unnest(ARRAY[$$subltree('a.b.c', 1, 9)$$, $$subltree('a.b.c', 3, 4)$$, $$subltree('a.b.c', 1, 1)$$, $$subpath('a.b.c', -2)$$,
  $$subpath('a.b.c', -5, 1)$$, $$subpath('a.b.c', 0, -1)$$, $$subpath('a.b.c', 2, -2)$$, $$index('a.b.a.bc.a.b', 'a.b', 1)$$, $$index('a.b', 'a', -1)$$,
  $$lca('a.b.c', 'a.b')$$, $$lca('a', 'b')$$, $$lca('a.b', '')$$, $$lca('{}')$$, $$lca('a.b', 'a.b', 'a.b', 'a.b', 'a.b', 'a.b', 'a.b', 'a.c.d')$$,
  $$''::ltree || 'a'::text$$, $$'a b'::text || 'c'::ltree$$, $$sign(ltree_cmp('a.b', 'a.bcd'))$$, $$'{a,NULL}'::ltree[] @> 'a'::ltree$$,
  $$'{{a}}'::ltree[] ~ 'a'::lquery$$, $$'{b,a.b,a}'::ltree[] ?~ 'a.*'$$, $$'{b,a.b,a}'::ltree[] ?@> 'a.c'$$]) e;

CREATE TABLE node (path ltree PRIMARY KEY, depth int GENERATED ALWAYS AS (nlevel(path)) STORED, parent ltree REFERENCES node CHECK (parent @> path));
INSERT INTO node (path) VALUES (''), ('shop'), ('shop.Old_books'), ('shop.books'), ('shop.books.maps'), ('shop_2'), ('shopping.books'), ('ÖL');
INSERT INTO node (path, parent) VALUES ('blog', 'shop');
SELECT path, depth FROM node ORDER BY path DESC;
SELECT q, ARRAY(SELECT path FROM node WHERE path ~ q ORDER BY 1) FROM unnest('{*,*.books.*,shop*,*.books%,*.old%@,öl@,*.!books,"!shop{,2}","shop|books{2,}.*{1}","a{0}"}'::lquery[]) q;
SELECT q, ARRAY(SELECT path FROM node WHERE path @ q ORDER BY 1) FROM unnest('{books,shop* & !books%,maps | ÖL}'::ltxtquery[]) q;
SELECT path FROM node WHERE path ? '{shop_2,*.maps}' OR path <@ 'shopping' OR 'shop.x' <@ path ORDER BY 1;
SELECT 'a'::lquery UNION SELECT 'b';
CREATE INDEX ON node USING gist (path gist_ltree_ops (siglen = 100));
\d node
\set VERBOSITY terse
DROP EXTENSION ltree;
\c postgres
DROP DATABASE letters;
