CREATE TABLE notes (id serial PRIMARY KEY, body text, scan oid);
ALTER TABLE notes OWNER TO "shop.owner";
INSERT INTO notes (body) VALUES ('it''s; CREATE RULE in a row'), (E'\\.');
CREATE INDEX by_body ON notes (lower(body));
CREATE TABLE old_notes (until date) INHERITS (notes);
CREATE FOREIGN DATA WRAPPER files;
CREATE SERVER archive FOREIGN DATA WRAPPER files;
CREATE FOREIGN TABLE far_notes (id int) SERVER archive;
COMMENT ON FOREIGN TABLE far_notes IS 'refused once';
CREATE VIEW expired AS SELECT id FROM far_notes;
CREATE RULE keep AS ON DELETE TO notes DO INSTEAD NOTHING;
CREATE UNLOGGED TABLE cache (k text COLLATE "de-x-icu" PRIMARY KEY, v int UNIQUE);
ALTER TABLE cache CLUSTER ON cache_v_key;
CREATE INDEX by_block ON cache USING brin (v);
CREATE SEQUENCE invoice;
CREATE EXTENSION bloom;
CREATE FUNCTION sign_of(n int) RETURNS int BEGIN ATOMIC SELECT CASE WHEN n < 0 THEN -1 END; END;
CREATE FUNCTION forget() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  PERFORM lo_unlink(scan), lo_export(scan, 'scan'), sign_of(id), xmin FROM notes;
EXCEPTION WHEN deadlock_detected THEN
END $$;
CREATE STATISTICS both_columns ON k, v FROM cache;
DO $$ BEGIN PERFORM lo_from_bytea(0, 'a'), lo_from_bytea(0, 'b'); END $$;
CREATE EXTENSION citext;
CREATE TABLE people (mail citext);
CREATE VIEW pairs AS SELECT mail FROM people a JOIN people b USING (mail);
