-- hstore: keys with values.
CREATE EXTENSION hstore;
SELECT 'size=>10, "a b" => NULL, q=>"NULL", size=>11, \"=>"\\",'::hstore, ''::hstore, hstore_send('k=>v, n=>NULL');
\set VERBOSITY default
SELECT 'size=10'::hstore;
SELECT 'size=>"10'::hstore;
\set VERBOSITY verbose
CREATE TABLE item (id int PRIMARY KEY, h hstore DEFAULT '' CHECK (h['size'] <> '0'), color text GENERATED ALWAYS AS (h -> 'color') STORED);
INSERT INTO item VALUES (1, 'color=>red, size=>10'), (2, 'color=>NULL, new=>t'), (3, DEFAULT), (4, NULL);
INSERT INTO item VALUES (5, 'size=>0');
SELECT color, h -> ARRAY['size', NULL], h ? 'color', defined(h, 'color'), h ?| '{new,old}', h ?& '{size,NULL}', h @> 'color=>NULL', h <@ 'a=>1' FROM item ORDER BY id;
SELECT h - 'color'::text, h - ARRAY['new', 'size'], h - 'color=>red, new=>f', h || 'size=>1', slice(h, '{new,new}') FROM item ORDER BY id;
SELECT akeys(h), avals(h), %% h, %# h FROM item ORDER BY h;
SELECT id, e.* FROM item, each(h) e ORDER BY 1, 2;
SELECT skeys(h), svals(h), (each(h)).key FROM item WHERE id = 1;
SELECT h::jsonb, hstore_to_json_loose(h), row_to_json(item), to_jsonb(ARRAY[h]) FROM item WHERE id < 3 ORDER BY id;
SELECT hstore('k', NULL), hstore(NULL, 'v'), hstore(ARRAY['k', 'v']), ARRAY[['k', 'v']]::hstore, hstore(ARRAY['k'], NULL), hstore(ROW(1, true));
SELECT hstore(ARRAY['k']);
SELECT hstore(ARRAY[NULL, 'v']);
SELECT hstore(ARRAY['k'], ARRAY['v', 'w']);

-- Subscripts.
UPDATE item SET h['color'] = 'blue', h['weight'] = 3 WHERE id IN (1, 4);
INSERT INTO item (id, h['size']) VALUES (5, NULL);
UPDATE item SET h[NULL] = 'x';
SELECT *, h['weight'] FROM item ORDER BY id;

-- Indexes.
CREATE UNIQUE INDEX ON item (h);
CREATE INDEX ON item ((h -> 'size')) WHERE exist(h, 'size');
INSERT INTO item VALUES (6, 'new=>t, color=>NULL');
SELECT id FROM item WHERE h = 'weight=>3, color=>blue';
SELECT id FROM item WHERE h #># 'o=>1' ORDER BY h;
\d item

-- Rows, as a trigger that audits changes uses them.
CREATE DOMAIN amount AS numeric(5, 2) NOT NULL;
CREATE TABLE stock (name varchar(4), gone int, price amount);
ALTER TABLE stock DROP gone;
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE changed hstore := hstore(NEW.*) - hstore(OLD);
BEGIN
  changed['name'] := 'seen';
  RAISE NOTICE '%', changed;
  NEW := NEW #= changed;
  RETURN NEW;
END $$;
CREATE TRIGGER audit BEFORE UPDATE ON stock FOR EACH ROW EXECUTE FUNCTION audit();
INSERT INTO stock SELECT * FROM populate_record(NULL::stock, 'name=>nail, price=>1.234, other=>1');
UPDATE stock SET price = 2 RETURNING hstore(stock), hstore(NULL::stock);
SELECT populate_record(NULL::stock, 'name=>nail');
SELECT stock #= 'name=>hammer' FROM stock;
SELECT populate_record(1, '');
CREATE AGGREGATE merged (hstore) (SFUNC = hs_concat, STYPE = hstore);
CREATE OPERATOR + (LEFTARG = hstore, RIGHTARG = hstore, FUNCTION = hs_concat);
SELECT merged(h ORDER BY id) + 'z=>1' FROM item;
