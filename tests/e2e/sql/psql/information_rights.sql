-- information_schema shows a role only the definitions that its privileges entitle it to.
CREATE ROLE stranger;
CREATE ROLE keeper;
CREATE SCHEMA shop;
GRANT ALL ON SCHEMA shop TO stranger, keeper;
SET ROLE keeper;
CREATE DOMAIN shop.code AS text CONSTRAINT known CHECK (VALUE <> 'secret');
CREATE TABLE shop.hidden (id int PRIMARY KEY, n int CONSTRAINT small CHECK (n < 42));
CREATE TABLE shop.readable (id int PRIMARY KEY REFERENCES shop.hidden, pin text DEFAULT '1234');
CREATE TABLE shop.writable (id int PRIMARY KEY REFERENCES shop.hidden, n int CONSTRAINT large CHECK (n > 7));
CREATE TABLE shop.deletable (id int PRIMARY KEY, pin text DEFAULT '1234');
CREATE TABLE shop.partly (id int PRIMARY KEY, n int UNIQUE);
CREATE VIEW shop.filtered AS SELECT id FROM shop.hidden WHERE n = 13;
GRANT SELECT ON shop.readable, shop.filtered TO stranger;
GRANT INSERT ON shop.writable TO stranger;
GRANT DELETE ON shop.deletable TO stranger;
GRANT UPDATE (n) ON shop.partly TO stranger;
RESET ROLE;
SET search_path = information_schema;
CREATE VIEW shop.seen (view, what) AS
  SELECT 'columns', table_name || '.' || column_name FROM columns WHERE table_schema = 'shop' AND table_name <> 'seen'
  UNION SELECT 'views', table_name || ' ' || (view_definition IS NOT NULL) FROM views WHERE table_name = 'filtered'
  UNION SELECT 'table_constraints', constraint_name FROM table_constraints WHERE constraint_schema = 'shop'
  UNION SELECT 'check_constraints', constraint_name FROM check_constraints WHERE constraint_schema = 'shop'
  UNION SELECT 'key_column_usage', constraint_name FROM key_column_usage WHERE constraint_schema = 'shop'
  UNION SELECT 'referential_constraints', constraint_name FROM referential_constraints WHERE constraint_schema = 'shop'
  UNION SELECT 'constraint_column_usage', constraint_name FROM constraint_column_usage WHERE constraint_schema = 'shop'
  UNION SELECT 'constraint_table_usage', constraint_name FROM constraint_table_usage WHERE constraint_schema = 'shop';
GRANT SELECT ON shop.seen TO PUBLIC;
SET ROLE stranger;
SELECT * FROM shop.seen WHERE what !~ 'not_null$' ORDER BY 1, 2;
SET ROLE keeper;
SELECT view, count(*) FROM shop.seen WHERE what !~ 'not_null$' GROUP BY 1 ORDER BY 1;
RESET ROLE;
SET client_min_messages = warning;
DROP SCHEMA shop CASCADE;
DROP ROLE stranger, keeper;
