-- Runs on PostgreSQL alone; the rows are then copied. A power of random() makes low numbers common:
-- tenant 1 has a sixth of the users, and at scale 1 user 1 has about 900 orders. Times grow with the ids, through 2025.
SELECT setseed(0.25);
CREATE FUNCTION pg_temp.scaled(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT (n * {scale})::int';
CREATE TEMP TABLE vocabulary AS SELECT array_agg(a || b || c ORDER BY md5(a || b || c)) AS words
  FROM unnest('{ba,de,fi,go,ku,la,me,ni,po,ru,sa,te,vi,wo,zu}'::text[]) a, unnest('{bra,dre,fli,gro,klu,mar,nor,pil,sto,tur,van,zel}'::text[]) b,
       unnest('{b,d,f,k,m,n,p,t,x,z}'::text[]) c;
CREATE FUNCTION pg_temp.phrase(n int) RETURNS text VOLATILE LANGUAGE plpgsql AS $$
DECLARE w text[] := (SELECT words || '{}'::text[] FROM vocabulary);
BEGIN RETURN (SELECT string_agg(w[1 + floor(1800 * random() ^ 2)::int], ' ') FROM generate_series(1, n)); END $$;
CREATE FUNCTION pg_temp.skewed(n int, power float8) RETURNS int VOLATILE LANGUAGE sql AS 'SELECT 1 + floor(n * random() ^ power)::int';
CREATE FUNCTION pg_temp.moment(i bigint, n int) RETURNS timestamptz STABLE LANGUAGE sql
  AS $$SELECT timestamptz '2025-01-01 00:00+00' + (i * 31530000 / n) * interval '1 second'$$;

INSERT INTO tenants SELECT i, 'Tenant ' || i, CASE WHEN i <= 10 THEN 'enterprise' WHEN i % 3 = 0 THEN 'team' ELSE 'free' END FROM generate_series(1, 200) i;
INSERT INTO users
SELECT i, pg_temp.skewed(200, 3), 'User' || i || '@mail' || i % 50 || '.example', initcap(w[pg_temp.skewed(1800, 1)] || ' ' || w[pg_temp.skewed(1800, 1)]),
       ('{US,DE,GB,FR,IN,BR,JP,CA,ES,IT,NL,SE,PL,MX,AU,CH,AT,NO,FI,IS}'::text[])[pg_temp.skewed(20, 3)], pg_temp.moment(i, pg_temp.scaled(50000)),
       CASE WHEN random() < 0.8 THEN pg_temp.moment(pg_temp.skewed(1000000, 0.3), 1000000) END,
       CASE WHEN random() < 0.02 THEN pg_temp.moment(i, pg_temp.scaled(50000)) END,
       jsonb_build_object('theme', CASE WHEN random() < 0.3 THEN 'dark' ELSE 'light' END, 'beta', random() < 0.01, 'digest', pg_temp.skewed(7, 1))
  FROM generate_series(1, pg_temp.scaled(50000)) i, (SELECT words || '{}'::text[] AS w FROM vocabulary OFFSET 0) v;
INSERT INTO memberships SELECT id, tenant_id, CASE WHEN id % 40 = 0 THEN 'admin' ELSE 'member' END FROM users
  UNION ALL SELECT id, (tenant_id + 70) % 200 + 1, 'guest' FROM users WHERE id % 10 = 0;
INSERT INTO categories SELECT i, CASE WHEN i > 8 THEN (i - 1) / 4 - 1 END, 'Category ' || i FROM generate_series(1, 2000) i;
INSERT INTO products
SELECT i, pg_temp.skewed(200, 3), pg_temp.skewed(2000, 1.5), 'SKU-' || upper(left(md5(i::text), 10)), initcap(pg_temp.phrase(3)),
       1 + 499 * random() ^ 3, random() < 0.9,
       jsonb_build_object('brand', 'brand' || pg_temp.skewed(300, 2), 'size', pg_temp.skewed(12, 1),
                          'color', ('{black,white,grey,blue,red,green,yellow,pink}'::text[])[pg_temp.skewed(8, 2)]),
       ARRAY['tag' || pg_temp.skewed(500, 2), 'tag' || pg_temp.skewed(500, 2), 'tag' || pg_temp.skewed(500, 2)], pg_temp.phrase(25)
  FROM generate_series(1, pg_temp.scaled(20000)) i;
INSERT INTO orders
SELECT i, u.tenant_id, u.id,
       CASE WHEN i > pg_temp.scaled(199000) AND r < 0.4 THEN 'pending' WHEN i > pg_temp.scaled(196000) AND r < 0.8 THEN 'shipped' WHEN r < 0.03 THEN 'cancelled'
            WHEN r < 0.031 THEN 'disputed' ELSE 'delivered' END,
       total, pg_temp.moment(i, pg_temp.scaled(200000)), coupon, i < pg_temp.scaled(199900), i % 900 || ' ' || u.name || ' Street, ' || u.country
  FROM (SELECT i, pg_temp.skewed(pg_temp.scaled(50000), 2) AS who, random() AS r, 5 + 1500 * random() ^ 4 AS total,
               CASE WHEN random() < 0.01 THEN 'SAVE' || pg_temp.skewed(100, 1) END AS coupon
          FROM generate_series(1, pg_temp.scaled(200000)) i) o JOIN users u ON u.id = who ORDER BY i;
INSERT INTO order_items
SELECT i, (2 * i + 4) / 5, pg_temp.skewed(pg_temp.scaled(19000), 2.5), pg_temp.skewed(5, 3), 1 + 499 * random() ^ 3 FROM generate_series(1, pg_temp.scaled(500000)) i;
INSERT INTO posts
SELECT i, who, title, body, to_tsvector('english', title || ' ' || body), score, pg_temp.moment(i, pg_temp.scaled(20000))
  FROM (SELECT i, pg_temp.skewed(pg_temp.scaled(50000), 3) AS who, pg_temp.phrase(5) AS title, pg_temp.phrase(30) AS body, pg_temp.skewed(1000, 6) AS score
          FROM generate_series(1, pg_temp.scaled(20000)) i) p;
INSERT INTO comments
SELECT i, post, who, CASE WHEN r < 0.6 THEN lag(i, back) OVER (PARTITION BY post ORDER BY i) END, repeat(md5(i::text), 2), pg_temp.moment(i, pg_temp.scaled(200000))
  FROM (SELECT i, pg_temp.skewed(pg_temp.scaled(20000), 2) AS post, pg_temp.skewed(pg_temp.scaled(50000), 3) AS who, random() AS r, pg_temp.skewed(4, 1) AS back
          FROM generate_series(1, pg_temp.scaled(200000)) i) c ORDER BY i;
INSERT INTO documents
SELECT i, u.tenant_id, u.id, 'Report ' || left(md5(i::text), 12), pg_temp.moment(i, pg_temp.scaled(60000))
  FROM (SELECT i, pg_temp.skewed(pg_temp.scaled(50000), 1) AS who FROM generate_series(1, pg_temp.scaled(60000)) i) d JOIN users u ON u.id = who ORDER BY i;
INSERT INTO jobs
SELECT i, ('{default,mail,export}'::text[])[pg_temp.skewed(3, 2)], CASE WHEN i > pg_temp.scaled(45000) THEN 'ready' ELSE 'done' END, pg_temp.skewed(3, 1),
       pg_temp.moment(i, pg_temp.scaled(50000)), jsonb_build_object('order', i) FROM generate_series(1, pg_temp.scaled(50000)) i;
INSERT INTO events
SELECT i, pg_temp.moment(i, pg_temp.scaled(200000)), pg_temp.skewed(pg_temp.scaled(50000), 2), ('{view,click,search,cart,buy,error}'::text[])[pg_temp.skewed(6, 3)], pg_temp.skewed(2000, 4)
  FROM generate_series(1, pg_temp.scaled(200000)) i;
INSERT INTO follows
SELECT row_number() OVER (ORDER BY first), follower, followee, pg_temp.moment(first, pg_temp.scaled(80000)) AT TIME ZONE 'UTC'
  FROM (SELECT follower, followee, min(i) AS first
          FROM (SELECT i, pg_temp.skewed(pg_temp.scaled(50000), 1.5) AS follower, pg_temp.skewed(pg_temp.scaled(50000), 3) AS followee
                  FROM generate_series(1, pg_temp.scaled(80000)) i) f GROUP BY 1, 2) f;
INSERT INTO tags SELECT i, 'tag' || i FROM generate_series(1, 1500) i;
INSERT INTO taggings
SELECT i, pg_temp.skewed(1500, 3), CASE WHEN i % 3 = 0 THEN 'Product' ELSE 'Post' END, pg_temp.skewed(pg_temp.scaled(20000), 1) FROM generate_series(1, pg_temp.scaled(60000)) i;
INSERT INTO sessions
SELECT md5(i::text)::uuid, md5('token' || i), CASE WHEN i % 4 > 0 THEN pg_temp.skewed(pg_temp.scaled(50000), 2) END, 'C' || city % 10, 'City ' || city,
       pg_temp.moment(i, pg_temp.scaled(40000)), i % 200 = 0, jsonb_build_object('device', 'device' || i / 3, 'visits', i % 17)
  FROM (SELECT i, pg_temp.skewed(100, 2) AS city FROM generate_series(1, pg_temp.scaled(40000)) i) s;
