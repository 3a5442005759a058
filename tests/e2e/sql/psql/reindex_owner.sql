-- REINDEX runs the functions of an index as the table's owner, and only for who may alter the table.
CREATE ROLE index_owner;
CREATE ROLE index_stranger;
CREATE FUNCTION as_owner(n int) RETURNS int IMMUTABLE LANGUAGE sql AS $$ SELECT n / (current_user = 'index_owner')::int $$;
CREATE TABLE owned AS SELECT 1 AS n;
ALTER TABLE owned OWNER TO index_owner;
CREATE INDEX owned_n ON owned (as_owner(n));
REINDEX TABLE owned;
REINDEX INDEX owned_n;
SET ROLE index_stranger;
REINDEX TABLE owned;
RESET ROLE;
DROP TABLE owned;
DROP ROLE index_owner, index_stranger;
