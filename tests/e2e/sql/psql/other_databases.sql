-- An OID of another database means nothing.
CREATE ROLE guest;
CREATE DATABASE closed;
REVOKE CONNECT ON DATABASE closed FROM PUBLIC;
CREATE SCHEMA locked;
CREATE SEQUENCE locked.counter;
CREATE FUNCTION locked.f() RETURNS int RETURN 1;
GRANT ALL ON locked.counter TO guest;
\c closed
CREATE SCHEMA s;
CREATE TYPE s.e AS ENUM ('secret');
CREATE TABLE s.t (a serial PRIMARY KEY, b int CHECK (b > 7)) PARTITION BY LIST (a);
CREATE TABLE s.p PARTITION OF s.t FOR VALUES IN (1);
CREATE VIEW s.v AS SELECT 'secret' AS x;
CREATE FUNCTION s.f(secret int DEFAULT 7) RETURNS text RETURN 'secret';
CREATE TRIGGER g BEFORE UPDATE ON s.t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
COMMENT ON TABLE s.t IS 'secret';
COMMENT ON COLUMN s.t.b IS 'secret';
COMMENT ON SEQUENCE s.t_a_seq IS 'secret';
COMMENT ON FUNCTION s.f IS 'secret';
GRANT ALL ON s.t, s.t_a_seq TO PUBLIC;
SELECT 's.t'::regclass::oid AS t, 's.p'::regclass::oid AS p, 's.v'::regclass::oid AS v, 's.t_a_seq'::regclass::oid AS q,
       's.t_pkey'::regclass::oid AS i, 's.f'::regproc::oid AS f, 's.e'::regtype::oid AS e, 's.t'::regtype::oid AS r,
       's'::regnamespace::oid AS s, (SELECT min(oid) FROM pg_trigger) AS g,
       (SELECT min(oid) FROM pg_constraint WHERE conname = 't_b_check') AS c \gset
\c postgres
SET ROLE guest;
\x on
SELECT pg_get_functiondef(:f), pg_get_function_sqlbody(:f), pg_get_function_arguments(:f), pg_get_function_result(:f),
       pg_get_function_identity_arguments(:f), pg_get_function_arg_default(:f, 1), pg_function_is_visible(:f),
       pg_get_viewdef(:v), pg_get_indexdef(:i), pg_get_constraintdef(:c), pg_get_triggerdef(:g), pg_get_partkeydef(:t),
       pg_get_partition_constraintdef(:p), pg_partition_root(:p), (SELECT count(*) FROM pg_partition_tree(:t)) AS tree,
       (SELECT count(*) FROM pg_partition_ancestors(:p)) AS ancestors, pg_table_is_visible(:t), pg_type_is_visible(:e),
       obj_description(:t, 'pg_class'), obj_description(:q), obj_description(:f, 'pg_proc'), col_description(:t, 2),
       pg_describe_object(1259, :t, 0), pg_describe_object(1255, :f, 0), pg_relation_size(:p), pg_total_relation_size(:p),
       pg_relation_filenode(:p), format_type(:e, NULL), format_type(:r, NULL);
SELECT has_table_privilege(:t, 'SELECT'), has_column_privilege(:t, 'b', 'SELECT'), has_any_column_privilege(:t, 'SELECT'),
       has_function_privilege(:f, 'EXECUTE'), has_schema_privilege(:s, 'USAGE'), has_type_privilege(:e, 'USAGE');
SELECT :t::regclass::text = :'t' AS class, :f::regproc::text = :'f' AS proc, :f::regprocedure::text = :'f' AS procedure,
       :e::regtype::text = :'e' AS type, :s::regnamespace::text = :'s' AS namespace;
\x off
\set VERBOSITY terse
CREATE FUNCTION pg_temp.fails(command text) RETURNS bool LANGUAGE plpgsql AS $$
BEGIN EXECUTE command; RETURN false; EXCEPTION WHEN OTHERS THEN RETURN SQLERRM LIKE 'could not open relation with OID %'; END$$;
SELECT pg_temp.fails(format(c, :q)) FROM unnest(ARRAY['SELECT nextval(%s)', 'SELECT setval(%s, 5)', 'SELECT currval(%s)']) c;
SELECT pg_database_size('closed');
-- A name needs USAGE on its schema also inside a string.
SELECT nextval('locked.counter');
SELECT to_regclass('locked.counter');
SELECT 'locked.f()'::regprocedure;
RESET ROLE;
DROP DATABASE closed;
DROP OWNED BY guest;
DROP ROLE guest;
