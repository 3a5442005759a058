-- For each table of the database: its name, the number of its rows, and their digest.
SET timezone = 'UTC';
SELECT format($$SELECT concat_ws(':', %2$L, count(*), left(md5(string_agg(r, ',' ORDER BY r)), 8))
                FROM (SELECT (t.*)::text AS r FROM %1$I.%2$I t) s$$, schemaname, tablename)
FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema') ORDER BY schemaname, tablename \gexec
