-- What partitions and LIKE have copied from another table.
CREATE TABLE whole (id int, a serial, b serial, c int GENERATED ALWAYS AS IDENTITY) PARTITION BY RANGE (id);
CREATE TABLE half PARTITION OF whole FOR VALUES FROM (0) TO (10) PARTITION BY RANGE (id);
CREATE TABLE quarter PARTITION OF half DEFAULT;
CREATE VIEW of_b AS SELECT b FROM quarter;
INSERT INTO whole VALUES (1);
ALTER TABLE whole DROP a, DROP c;
ALTER TABLE whole DROP b;
ALTER TABLE whole DROP b CASCADE;
INSERT INTO quarter VALUES (2);
SELECT * FROM whole ORDER BY id;
SELECT count(*) FROM pg_class WHERE relname LIKE 'whole%seq';
CREATE INDEX ON whole (id DESC, id) INCLUDE (id);
CREATE TABLE alike (LIKE quarter INCLUDING ALL);
SELECT indexname FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1;
DROP TABLE whole, alike;
