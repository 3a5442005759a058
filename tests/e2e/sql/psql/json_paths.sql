-- jsonpath, jsonb as an index key, assignment to subscripts.
\pset format unaligned
\pset tuples_only on
SELECT p::jsonpath FROM unnest(ARRAY['$.a[1, 2 to last]', 'strict $.**{2 to last}.*', '1+2*-$x', '(1).type()', '-(-.5e1)', '$."\u00e9\n"',
  '$ ? (@.a<>1 && !(@ starts with "x") || exists(@[*]))', '($ like_regex "a" flag "qi") is unknown', '($.a+1).abs()']) p;
SELECT '@'::jsonpath;
SELECT '$.'::jsonpath;
SELECT '$ ? (1)'::jsonpath;
SELECT ''::jsonpath;
CREATE TABLE doc (j jsonb);
INSERT INTO doc VALUES ('{"shop": [{"n": "pear", "p": 1.5, "t": ["a", "b"]}, {"n": "Fig", "p": 4, "d": "2024-02-29 10:00:00+02"}], "z": null}');
SELECT p, jsonb_path_query_array(j, p::jsonpath, '{}', true), j @? p::jsonpath, j @@ p::jsonpath FROM doc, unnest(ARRAY[
  '$.shop.n', 'strict $.shop.n', '$.shop[last].p * 2', '$.shop ? (@.p > 2).n', '$.**{last}', '-$.shop.p.ceiling()', '$.*.type()',
  '$.shop.t.size()', '$.shop.n like_regex "^f" flag "i"', '$.z == null', '$.shop.p > "x"', '$.keyvalue().key', '1 / 0',
  '$.shop.d.datetime()', '"3.5.21".datetime("dd.mm.yy") < "2022-01-01".datetime()', '"1e2".double()']) p;
SELECT jsonb_path_query(j, 'strict $.shop[2]') FROM doc;
SELECT jsonb_path_query_first(j, '$x') FROM doc;
SELECT jsonb_path_query(j, '$.shop ? (@.p > $least).n', '{"least": 2}') FROM doc;
SELECT jsonb_path_match(j, '$.shop') FROM doc;
SELECT jsonb_path_match(j, '$.shop.d.datetime() > "2024-01-01".datetime()') FROM doc;
SELECT jsonb_path_match_tz(j, '$.shop.d.datetime() > "2024-01-01".datetime()') FROM doc;
SELECT jsonb_set_lax('{"a": 1}', '{a}', NULL, true, t) FROM unnest('{delete_key,return_target,use_json_null}'::text[]) t;

CREATE TABLE keyed (j jsonb PRIMARY KEY, k jsonb);
CREATE INDEX ON keyed (k DESC);
CREATE INDEX ON keyed (jsonb_extract_path(j, 'a'));
INSERT INTO keyed SELECT v, v FROM jsonb_array_elements('[[], null, "b", "aa", 1.50, -2, true, false, [[]], [null], [1, 2], {}, {"b": 1}, {"aa": 1}]') t(v);
INSERT INTO keyed VALUES ('1.5');
SELECT j FROM keyed ORDER BY j;
SELECT k FROM keyed WHERE k > '0' ORDER BY k DESC;
SELECT j FROM keyed WHERE j = '1.5';

CREATE TABLE parts (id int PRIMARY KEY, j jsonb, a int[], m varchar(2)[]);
INSERT INTO parts VALUES (1, NULL, NULL, '{{a,b},{c,d}}');
UPDATE parts SET j['a'][2]['b'] = '1', j['c'] = NULL, a[3] = 1, a[0] = 2, m[2][1] = 'x' WHERE id = 1 RETURNING *;
UPDATE parts SET j['a'][-3] = '"x"', a[2:5] = '{6,7,8,9}', m[:][2:] = '{y,z}' RETURNING *;
INSERT INTO parts VALUES (1) ON CONFLICT (id) DO UPDATE SET a[1] = excluded.id RETURNING a;
UPDATE parts SET j['c']['d'] = '1';
UPDATE parts SET j['a'][-9] = '1';
UPDATE parts SET j['a'] = 1;
UPDATE parts SET a[NULL] = 1;
UPDATE parts SET a[1:3] = '{1}';
UPDATE parts SET a[2000000000] = 1;
UPDATE parts SET m[3][1] = 'x';
UPDATE parts SET m[1][1] = 'long';
UPDATE parts SET a = '{}', a[1] = 1;
UPDATE parts SET id[1] = 1;
