-- Settings, casts among the catalogs' types, and what the catalogs tell of the use of objects.
\pset format unaligned
SELECT name, setting, unit, vartype, context, min_val, max_val, enumvals FROM pg_settings
  WHERE name IN ('deadlock_timeout', 'autovacuum_naptime', 'max_wal_size', 'log_rotation_age', 'wal_segment_size', 'temp_buffers',
    'bytea_output', 'vacuum_cost_delay', 'log_connections', 'role', 'geqo_seed') ORDER BY 1;
SELECT name FROM pg_settings WHERE vartype IN ('integer', 'real') AND setting !~ '^-?[0-9.]+$';
SELECT current_setting('autovacuum_naptime'), current_setting('MAX_WAL_SIZE'), current_setting('jit_above_cost');
SET autovacuum = off;
SET log_connections = on;
SET geqo_effort = 11;
SET vacuum_failsafe_age = -1;
BEGIN;
SET min_parallel_table_scan_size = '24kB';
SET vacuum_cost_delay = 0.5;
SET vacuum_freeze_min_age = 1000000;
PREPARE changed AS SELECT name, current_setting(name), setting, reset_val, source FROM pg_show_all_settings()
  WHERE name IN ('min_parallel_table_scan_size', 'vacuum_cost_delay', 'vacuum_freeze_min_age') ORDER BY 1;
EXECUTE changed;
ROLLBACK;
EXECUTE changed;
ALTER SYSTEM SET block_size = 1;
ALTER SYSTEM SET role = postgres;
ALTER SYSTEM SET transaction_isolation = serializable;
ALTER SYSTEM SET no.such = 1;
ALTER SYSTEM RESET nothing_such;
ALTER SYSTEM SET work_mem = 'much';
SELECT has_parameter_privilege('work_mem', 'ALTER SYSTEM'), has_parameter_privilege('pg_monitor', 'work_mem', 'SET');

CREATE DOMAIN code AS varchar(7);
CREATE SEQUENCE ticket;
CREATE FUNCTION fair(int) RETURNS bool IMMUTABLE RETURN $1 > 0;
CREATE TABLE seat (id int PRIMARY KEY CHECK (fair(id)), c code DEFAULT 'x', tags text[], held interval day to second(2),
  twice int GENERATED ALWAYS AS (id * 2) STORED);
CREATE VIEW good AS SELECT c FROM seat WHERE fair(id);
CREATE FUNCTION draw(code[]) RETURNS bigint RETURN (SELECT nextval('ticket') FROM seat WHERE fair(id));
CREATE TRIGGER quiet BEFORE UPDATE OF c ON seat FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
CREATE OPERATOR ?! (RIGHTARG = int, FUNCTION = fair);

SELECT ARRAY['text'::regtype]::oidvector, ARRAY[3, 1]::int2vector, '23 25'::oidvector::regtype[];
SELECT ARRAY[NULL]::oidvector;
SELECT indkey::int[], indkey::text[], indkey::int8[] FROM pg_index WHERE indrelid = 'seat'::regclass;
SELECT count(*) FROM pg_proc WHERE proname = 'lower' AND proargtypes = ARRAY['text'::regtype]::oidvector;
SELECT '+(int, int8)'::regoperator, '||/'::regoper, 96::regoper, '?!(none,int)'::regoperator, to_regoper('+'), to_regoperator('+(text,int)');
SELECT '+'::regoper;
SELECT '+(int)'::regoperator;
SELECT lanname, lanplcallfoid::regproc, laninline::regproc, lanvalidator::regproc FROM pg_language ORDER BY 1;
SELECT nextval('ticket');
SELECT last_value FROM pg_sequences;
SELECT * FROM pg_sequence_parameters('ticket'::regclass);
SELECT name FROM pg_timezone_names() WHERE name IN ('UTC', 'Etc/UTC') ORDER BY 1;
SELECT count(*), 'NO_RESET_ALL' = ANY (pg_settings_get_flags('role')) FROM pg_ls_archive_statusdir();
SET my."two words" = 1;
ANALYZE pg_catalog.pg_class;
VACUUM pg_type, seat;
SELECT vacuum_count, analyze_count, last_vacuum IS NULL FROM pg_stat_user_tables;
SELECT current_query(), pg_current_wal_lsn() > '0/0', pg_last_wal_replay_lsn(), inet_server_port() = current_setting('port')::int;
SELECT (SELECT count(*) FROM pg_stat_bgwriter), (SELECT count(*) FROM pg_stat_archiver), (SELECT wal_bytes > 0 FROM pg_stat_wal);
SELECT DISTINCT pg_describe_object(classid, objid, objsubid) FROM pg_depend WHERE refobjid = 'seat'::regclass AND refobjsubid = 2
  AND classid <> 'pg_trigger'::regclass ORDER BY 1;
SELECT pg_describe_object(tableoid, oid, 0) FROM pg_constraint WHERE conrelid = 'seat'::regclass
  UNION SELECT pg_describe_object(tableoid, oid, 0) FROM pg_trigger UNION SELECT pg_describe_object(1247, 'code'::regtype, 0) ORDER BY 1;
SET restrict_nonsystem_relation_kind = 'view, foreign-table';
TABLE good;
RESET restrict_nonsystem_relation_kind;

SELECT attname, information_schema._pg_char_max_length(information_schema._pg_truetypid(a.*, t.*), information_schema._pg_truetypmod(a, t)),
    information_schema._pg_interval_type(atttypid, atttypmod)
  FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid WHERE attrelid = 'seat'::regclass AND attnum > 0 ORDER BY attnum;
SET search_path = information_schema;
SELECT * FROM view_table_usage WHERE view_schema = 'public';
SELECT * FROM view_column_usage WHERE view_schema = 'public' ORDER BY column_name;
SELECT table_name, left(specific_name, 5) FROM view_routine_usage WHERE table_schema = 'public';
SELECT routine_name, table_name, column_name FROM routine_column_usage WHERE routine_schema = 'public';
SELECT routine_name, sequence_name FROM routine_sequence_usage;
SELECT left(specific_name, 5), left(routine_name, 5) FROM routine_routine_usage WHERE routine_schema = 'public';
SELECT constraint_name, left(specific_name, 5) FROM check_constraint_routine_usage;
TABLE column_column_usage;
TABLE triggered_update_columns;
SELECT * FROM column_domain_usage WHERE table_name = 'seat';
SELECT * FROM column_udt_usage WHERE table_name = 'seat' ORDER BY column_name;
SELECT * FROM domain_udt_usage WHERE domain_schema = 'public';
SELECT object_type, collection_type_identifier, data_type, udt_name, dtd_identifier FROM element_types WHERE object_schema = 'public' ORDER BY 1;
SELECT * FROM role_udt_grants WHERE udt_name = 'seat' ORDER BY 2;
SELECT count(*) FROM role_column_grants WHERE table_name = 'seat';
SELECT * FROM collations WHERE collation_name = 'C';
RESET search_path;

CREATE TABLE hall (id int PRIMARY KEY, size int);
CREATE TABLE door (hall int REFERENCES hall ON DELETE CASCADE) PARTITION BY LIST (hall);
CREATE TABLE door1 PARTITION OF door FOR VALUES IN (1);
CREATE TABLE door2 PARTITION OF door DEFAULT;
INSERT INTO hall SELECT g, g FROM generate_series(1, 20) g;
COPY door FROM STDIN;
1
2
3
\.
INSERT INTO hall VALUES (1, 0), (21, 0) ON CONFLICT (id) DO UPDATE SET size = 0;
UPDATE door SET hall = 1 WHERE hall = 2;
MERGE INTO hall USING (VALUES (3)) v (id) ON hall.id = v.id WHEN MATCHED THEN DELETE;
SELECT pg_stat_force_next_flush();
BEGIN;
DELETE FROM hall WHERE id > 18;
SELECT n_tup_del FROM pg_stat_xact_user_tables WHERE relname = 'hall';
ROLLBACK;
SELECT pg_stat_force_next_flush();
PREPARE counts AS SELECT relname, n_tup_ins, n_tup_upd, n_tup_del, n_live_tup, n_mod_since_analyze, analyze_count,
  pg_stat_get_tuples_inserted(relid) FROM pg_stat_user_tables ORDER BY 1;
EXECUTE counts;
ANALYZE hall;
TRUNCATE door1;
SELECT pg_stat_force_next_flush();
SELECT relname, n_tup_ins, n_live_tup, analyze_count, last_analyze IS NULL FROM pg_stat_user_tables ORDER BY 1;
SET ROLE pg_monitor;
SELECT pg_stat_reset();
