-- A string that is compared with a name is not cut to a name's length.
CREATE TABLE note (owner varchar, padded char(70));
INSERT INTO note VALUES (repeat('a', 64), repeat('a', 64)), (repeat('a', 63), repeat('a', 63));
SELECT length(owner), owner = n AS equal, n < owner AS less, padded = n AS padded, owner IN (n, 'b') AS listed,
       owner = ANY (ARRAY[n]) AS among, n IN (SELECT owner) AS found
  FROM note, CAST(repeat('a', 63) AS name) n ORDER BY 1;
CREATE VIEW mine AS SELECT owner FROM note WHERE owner = current_user;
SELECT pg_get_viewdef('mine');
SELECT relname FROM pg_class WHERE relname = 'note'::varchar OR relname = 'mine'::varchar ORDER BY 1;
