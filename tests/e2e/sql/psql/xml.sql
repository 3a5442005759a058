-- The type xml took any text, and printed it as it came. Only the details of the errors differ from PostgreSQL's.
CREATE FUNCTION as_xml(given text, option text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('xmloption', option, true);
  RETURN left(format('[%s]', given::xml), 60);
EXCEPTION WHEN OTHERS THEN RETURN SQLSTATE || ' ' || SQLERRM;
END $$;
\pset format unaligned
SELECT left(x, 60), as_xml(x, 'content'), as_xml(x, 'document') FROM unnest(ARRAY[
  '', 'a', ' <a/> ', '<a/><b/>', '<a', '<a></b>', '&x;', '&amp;&#65;', '&#0;', ']]>', '<!--a--b-->', '<?xml?><a/>',
  '<?xml version="1.0"?><a/>', E'<?xml version="1.0"?>\n<a/>', E'\n<a/>', '<?xml version="2.0"?><a/>',
  '<?xml version="x"?><a/>', '<?xml  version = ''1.0''  encoding="latin1" standalone="yes" ?><a>é</a>',
  '<?xml version="1.0" encoding="UTF-16"?><a/>', '<?xml version="1.0" standalone="no"?>',
  '<?xml version="1.0" standalone="x"?><a/>', '<?xml version="1.0"encoding="a"?><a/>', ' <?xml version="1.0"?><a/>',
  '<?xml-stylesheet a?><a/>', '<?XML version="1.0"?><a/>', '<!DOCTYPE a><a/>', ' <!--x--><?p?><!DOCTYPE a><a/>',
  '<!DOCTYPE a><a/><b/>', 'a<!DOCTYPE a><a/>', '<!DOCTYPE a [<!ENTITY e "x">]><a>&e;</a>',
  '<!DOCTYPE a SYSTEM "none.dtd"><a>&e;</a>', '<x:a/>', '<a xmlns:x="a b"/>', '<a b="1" b="2"/>', '<a b=1/>',
  '</r><r>', '<é/>', '<😀/>', '<ሀ/>', E'\x01', U&'\FEFF<a/>', '<![CDATA[<]]>', repeat('<a>',255)||repeat('</a>',255),
  repeat('<a>',300)||repeat('</a>',300),
  '<a b="' || repeat('é', 100000) || '"/>', repeat('<b>x</b>', 30000) || '<b>']) x;
-- A cast to text keeps the declaration.
SELECT x, x::text, ARRAY[x], ROW(x) FROM CAST('<?xml version="1.0"?><a/>' AS xml) x;
\set VERBOSITY sqlstate
CREATE TABLE doc (body xml, parts xml[]);
SELECT '<a'::xml;
SELECT '<a'::text::xml;
INSERT INTO doc (body) VALUES ('<a');
INSERT INTO doc (parts) VALUES ('{<a}');
COPY doc (body) FROM STDIN;
<a
\.
ALTER TABLE doc ADD more xml DEFAULT '<a';
CREATE TABLE texts AS SELECT '<a'::text AS t;
ALTER TABLE texts ALTER t TYPE xml USING t::xml;
-- A plan does not outlive the setting, but a definition does.
ALTER TABLE doc ALTER body SET DEFAULT 'a';
CREATE VIEW fragment AS SELECT 'a'::xml;
SELECT 'a'::xml;
SET xmloption = document;
INSERT INTO doc DEFAULT VALUES RETURNING body;
TABLE fragment;
SELECT 'a'::xml;
SET XML OPTION CONTENT;
SELECT 'a'::xml;
