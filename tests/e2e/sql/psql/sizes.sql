-- What monitoring tools ask. Sizes are estimates, so only their relations are compared.
CREATE TABLE t (id int PRIMARY KEY, s text);
CREATE INDEX t_s ON t (s);
CREATE VIEW v AS TABLE t;
SELECT pg_relation_size('t'), pg_total_relation_size('v');
INSERT INTO t SELECT i, md5(i::text) FROM generate_series(1, 1000) i;
SELECT oid::regclass, pg_relation_size(oid) BETWEEN 32000 AND 200000 FROM pg_class WHERE oid::regclass IN ('t', 't_s') ORDER BY oid;
SELECT pg_total_relation_size('t') = pg_table_size('t') + pg_indexes_size('t'), pg_database_size(current_database()) >= pg_table_size('t');
SELECT pg_postmaster_start_time() BETWEEN now() - interval '1 day' AND now(), 'int4'::regtype NOT IN ('int8', 'integer');
