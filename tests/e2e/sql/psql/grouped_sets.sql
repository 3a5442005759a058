-- Set-returning functions in GROUP BY, and inside one another.
CREATE TABLE post (id int PRIMARY KEY, tags text[], doc jsonb);
INSERT INTO post VALUES (1, '{a,b}', '[[1, 2], [3]]'), (2, '{b,c,b}', '[[3, 4]]'), (3, '{}', '7'), (4, NULL, NULL);
CREATE INDEX ON post USING gin (tags);

SELECT unnest(tags) AS tag, count(*), sum(id) FROM post GROUP BY tag ORDER BY 1;
SELECT count(*) FROM post GROUP BY unnest(tags) ORDER BY 1;
SELECT id, unnest(tags), count(*) FROM post GROUP BY 1, 2 HAVING count(*) > 1;
SELECT upper(unnest(tags)), count(*) FROM post GROUP BY unnest(tags) ORDER BY 2 DESC, 1 LIMIT 2;
SELECT id, unnest(tags) FROM post GROUP BY 1, 2 ORDER BY 1, 2 LIMIT 3;
SELECT unnest(tags), count(*) FROM post GROUP BY ROLLUP (1) ORDER BY 1;
SELECT unnest(ARRAY[1, 1, 2]) AS n, count(*) GROUP BY n ORDER BY n;
SELECT unnest(tags), rank() OVER (ORDER BY count(*) DESC) FROM post GROUP BY 1 ORDER BY 1;
-- Two keys give their rows side by side. A call that is no key is expanded after the grouping.
SELECT unnest(tags), generate_series(1, 2), count(*) FROM post GROUP BY 1, 2 ORDER BY 1, 2;
SELECT unnest(tags), generate_series(1, count(*)) FROM post GROUP BY 1 ORDER BY 1, 2;
-- WHERE comes before the expansion, and a condition from outside after it.
SELECT jsonb_array_elements(doc), count(*) FROM post WHERE jsonb_typeof(doc) = 'array' GROUP BY 1 ORDER BY 1;
CREATE VIEW cloud AS SELECT unnest(tags) AS tag, count(*) AS n FROM post GROUP BY 1;
SELECT * FROM cloud WHERE tag = 'b';
SELECT sum(n), count(*) FROM cloud;
SELECT p.id, c.n FROM post p LEFT JOIN cloud c ON c.tag = p.tags[1] ORDER BY 1;
SELECT pg_get_viewdef('cloud');
SELECT id, (SELECT max(n) FROM (SELECT count(*) AS n GROUP BY unnest(tags)) s) FROM post ORDER BY 1;
SELECT id, EXISTS (SELECT 1 GROUP BY unnest(tags)) FROM post ORDER BY 1;
SELECT unnest(tags), id FROM post GROUP BY 1;

SELECT jsonb_array_elements(jsonb_array_elements(doc)) FROM post WHERE id < 3 ORDER BY 1;
SELECT generate_series(1, generate_series(1, 3)), generate_series(2, 4);
SELECT generate_series(generate_series(1, generate_series(1, 2)), 2) + 10;
SELECT jsonb_array_elements(jsonb_array_elements(doc)), count(*) FROM post WHERE id < 3 GROUP BY 1 ORDER BY 1;
SELECT (jsonb_each(jsonb_array_elements('[{"a": 1}, {"b": 2, "c": 3}]'))).*;
DROP TABLE post CASCADE;
