-- What drivers and ORMs read from the catalogs.
CREATE TABLE t (
  id int PRIMARY KEY, a timestamp DEFAULT CURRENT_TIMESTAMP, b timestamptz DEFAULT CURRENT_TIMESTAMP(3),
  c date DEFAULT CURRENT_DATE + 1, d time DEFAULT LOCALTIME(0), e date DEFAULT now()::date,
  f numeric(6, 2) DEFAULT '0', g numeric DEFAULT '1.5', h numeric DEFAULT 0, CHECK (e <= CURRENT_DATE));
CREATE INDEX t_a ON t (a DESC, b NULLS FIRST) INCLUDE (c);
ALTER TABLE t RENAME e TO day;
\d t
INSERT INTO t VALUES (1) RETURNING a = LOCALTIMESTAMP, c - day, f, g;
SELECT p, array_agg(pg_index_column_has_property('t_a', n, p) ORDER BY n)
FROM unnest('{ASC,desc,nulls_first,nulls_last,orderable,distance_orderable,returnable,search_array,x}'::text[]) p,
  generate_series(0, 4) n GROUP BY p ORDER BY p;
SELECT k.* FROM pg_index, information_schema._pg_expandarray(indkey) k WHERE indexrelid = 't_a'::regclass ORDER BY n;
SELECT count(*), md5(string_agg(k::text, ' ' ORDER BY word)) FROM pg_get_keywords() k;
SELECT * FROM pg_partition_tree('t');
SELECT pg_describe_object('pg_class'::regclass, 't_a'::regclass, 0),
  pg_describe_object('pg_proc'::regclass, 'abs(int)'::regprocedure, 0),
  pg_describe_object('pg_namespace'::regclass, 'public'::regnamespace, 0), pg_describe_object('pg_proc'::regclass, 1, 0);
SELECT pg_tablespace_size('none');
