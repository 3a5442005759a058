-- Rows with a field that can't be compared, and LATERAL references to the table that is changed.
CREATE TABLE note (id int, doc json);
SELECT DISTINCT note FROM note;
SELECT count(DISTINCT note) FROM note;
SELECT note FROM note UNION SELECT note FROM note;
SELECT count(*) FROM note GROUP BY ARRAY[note];
UPDATE note SET id = x FROM LATERAL (SELECT note.id AS x) s;
DELETE FROM note USING generate_series(1, id);
UPDATE note SET id = x FROM note o, LATERAL (SELECT o.id AS x) s WHERE note.id = o.id;
