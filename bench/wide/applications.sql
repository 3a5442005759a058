-- Statements that applications, their frameworks and their job queues send. README.md describes the format.

-- name: keyset_row_comparison
-- n: 5000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, tenant int, created timestamptz, title text);
INSERT INTO t SELECT g, g % 5, to_timestamp(1.7e9 + g / 20), md5(g::text) FROM generate_series(1, {n}) g;
CREATE INDEX ON t (tenant, created, id);
ANALYZE t;
-- prepared: 500 | j % 5, to_timestamp(1.7e9 + j * ({n} / 500) / 20), j * ({n} / 500)
SELECT * FROM t WHERE tenant = $1 AND (created, id) < ($2, $3) ORDER BY created DESC, id DESC LIMIT 25;

-- name: keyset_spelled_with_or
-- n: 3000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, score int, title text);
INSERT INTO t SELECT g, g * 7919 % 1000, md5(g::text) FROM generate_series(1, {n}) g;
CREATE INDEX ON t (score DESC, id);
ANALYZE t;
-- unprepared: 100 | 1000 - j * 4, j * 10
SELECT * FROM t WHERE score < $1 OR (score = $1 AND id > $2) ORDER BY score DESC, id LIMIT 25;

-- name: offset_page_with_total
-- n: 3000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, state text, title text, body text);
INSERT INTO t SELECT g, CASE WHEN g % 10 = 0 THEN 'draft' ELSE 'live' END, md5(g::text), repeat('text ', 40) FROM generate_series(1, {n}) g;
CREATE INDEX ON t (title);
VACUUM ANALYZE t;
-- unprepared: 10 | 'live', j * {n} / 20
SELECT count(*) FROM (SELECT id FROM t WHERE state = $1) subquery;
SELECT * FROM t WHERE state = $1 ORDER BY title LIMIT 20 OFFSET $2;

-- name: preload_by_long_list
-- n: 200 keys in the list
-- setup:
CREATE TABLE comment (id int PRIMARY KEY, post bigint, body text, deleted_at timestamptz);
INSERT INTO comment SELECT g, g / 2, md5(g::text) FROM generate_series(1, 50000) g;
CREATE INDEX ON comment (post);
ANALYZE comment;
-- generated: 10
(SELECT 'SELECT "comment".* FROM "comment" WHERE "comment"."deleted_at" IS NULL AND "comment"."post" IN (' || string_agg('$' || g, ', ') || ') ORDER BY "comment"."id"' FROM generate_series(1, {n}) g),
(SELECT string_agg(((j + g * 7919) % 25000)::text, E'\t') FROM generate_series(1, {n}) g)

-- name: composite_keys_in_list
-- n: 30 pairs, as a list of rows and as alternatives
-- setup:
CREATE TABLE t (tenant int, id int, name text, PRIMARY KEY (tenant, id));
INSERT INTO t SELECT g % 50, g, md5(g::text) FROM generate_series(1, 40000) g;
ANALYZE t;
-- generated: 8
(SELECT 'SELECT * FROM t WHERE (tenant, id) IN (' || string_agg(format('(%s, %s)', (j + g * 101) % 50, j + g * 101), ', ') || ')' FROM generate_series(1, {n}) g)
-- generated: 8
(SELECT 'SELECT * FROM t WHERE ' || string_agg(format('(tenant = %s AND id = %s)', (j + g * 101) % 50, j + g * 101), ' OR ') FROM generate_series(1, {n}) g)

-- name: login_by_name_or_mail
-- n: 3000 accounts
-- setup:
CREATE TABLE t (id int PRIMARY KEY, name varchar(80), mail varchar(200), phone varchar(20), deleted_at timestamptz);
INSERT INTO t SELECT g, 'User' || g, 'User' || g || '@example.org', CASE WHEN g % 3 = 0 THEN '+49' || g END FROM generate_series(1, {n}) g;
CREATE UNIQUE INDEX ON t (lower(name)) WHERE deleted_at IS NULL;
CREATE UNIQUE INDEX ON t (lower(mail)) WHERE deleted_at IS NULL;
CREATE INDEX ON t (phone);
ANALYZE t;
-- prepared: 500 | 'USER' || j * 5 || '@example.org'
SELECT * FROM t WHERE deleted_at IS NULL AND (lower(name) = lower($1) OR lower(mail) = lower($1) OR phone = $1) ORDER BY id LIMIT 1;

-- name: optional_filters
-- n: 3000 rows
-- setup:
CREATE TABLE t (id int PRIMARY KEY, customer int, state text, code text);
INSERT INTO t SELECT g, g / 10, 's' || g % 4, md5(g::text) FROM generate_series(1, {n}) g;
CREATE INDEX ON t (customer);
CREATE INDEX ON t (code);
ANALYZE t;
-- prepared: 300 | CASE WHEN j % 2 = 0 THEN j END, NULL, CASE WHEN j % 2 = 1 THEN md5(j::text) END
SELECT * FROM t WHERE ($1::int IS NULL OR customer = $1) AND ($2::text IS NULL OR state = $2) AND ($3::text IS NULL OR code = $3) ORDER BY id LIMIT 50;

-- name: own_or_shared_documents
-- n: 3000 documents
-- setup:
CREATE TABLE doc (id int PRIMARY KEY, owner int, title text);
CREATE TABLE share (doc int, person int, PRIMARY KEY (doc, person));
INSERT INTO doc SELECT g, g % 300, md5(g::text) FROM generate_series(1, {n}) g;
INSERT INTO share SELECT g, g * 7 % 293 FROM generate_series(1, {n}, 2) g;
CREATE INDEX ON doc (owner);
CREATE INDEX ON share (person);
ANALYZE doc, share;
-- unprepared: 20 | j
SELECT id, title FROM doc WHERE owner = $1 OR EXISTS (SELECT 1 FROM share WHERE share.doc = doc.id AND person = $1) ORDER BY title LIMIT 20;

-- name: unread_by_not_in
-- n: 3000 messages
-- setup:
CREATE TABLE message (id int PRIMARY KEY, channel int);
CREATE TABLE seen (person int, message int, PRIMARY KEY (person, message));
INSERT INTO message SELECT g, g % 20 FROM generate_series(1, {n}) g;
INSERT INTO seen SELECT g % 20, g FROM generate_series(1, {n} * 9 / 10) g;
CREATE INDEX ON message (channel);
ANALYZE message, seen;
-- prepared: 30 | j % 20
SELECT count(*) FROM message WHERE channel = $1 AND id NOT IN (SELECT message FROM seen WHERE person = $1);
SELECT m.id FROM message m LEFT JOIN seen s ON s.message = m.id AND s.person = $1 WHERE channel = $1 AND s.message IS NULL ORDER BY m.id DESC LIMIT 10;

-- name: django_annotated_counts
-- n: 500 authors
-- setup:
CREATE TABLE author (id int PRIMARY KEY, name text, bio text);
CREATE TABLE book (id int PRIMARY KEY, author int, rating int);
CREATE TABLE prize (id int PRIMARY KEY, author int);
INSERT INTO author SELECT g, md5(g::text), repeat('bio ', 30) FROM generate_series(1, {n}) g;
INSERT INTO book SELECT g, 1 + g * 7 % {n}, g % 6 FROM generate_series(1, 5 * {n}) g;
INSERT INTO prize SELECT g, 1 + g / 3 FROM generate_series(1, {n}) g;
CREATE INDEX ON book (author);
CREATE INDEX ON prize (author);
ANALYZE author, book, prize;
-- literal: 3
SELECT a.*, count(DISTINCT b.id) AS books, count(DISTINCT p.id) AS prizes, avg(b.rating) FROM author a LEFT JOIN book b ON b.author = a.id LEFT JOIN prize p ON p.author = a.id
  GROUP BY a.id ORDER BY prizes DESC, a.id LIMIT 25;

-- name: django_bulk_update
-- n: 100 rows in a statement
-- setup:
CREATE TABLE t (id bigint PRIMARY KEY, price int, name varchar(80));
INSERT INTO t SELECT g, 0, 'name' FROM generate_series(1, 10000) g;
ANALYZE t;
-- generated: 3
(SELECT format('UPDATE t SET price = (CASE %s ELSE NULL END)::integer, name = (CASE %s ELSE NULL END)::varchar(80) WHERE id IN (%s)',
  string_agg(format('WHEN (id = %s) THEN %s', g * 7, i + g), ' '), string_agg(format('WHEN (id = %s) THEN %L', g * 7, md5((i + g)::text)), ' '), string_agg((g * 7)::text, ', ')) FROM generate_series(1, {n}) g)
-- check:
SELECT sum(price), max(name) FROM t;

-- name: django_subquery_annotation
-- n: 500 customers, sorted by their last order
-- setup:
CREATE TABLE customer (id int PRIMARY KEY, name text);
CREATE TABLE purchase (id int PRIMARY KEY, customer int, placed int, total int);
INSERT INTO customer SELECT g, md5(g::text) FROM generate_series(1, {n}) g;
INSERT INTO purchase SELECT g, 1 + g * 7 % {n}, g * 7919 % 100003, g % 500 FROM generate_series(1, 8 * {n}) g;
CREATE INDEX ON purchase (customer, placed);
ANALYZE customer, purchase;
-- literal: 3
SELECT c.*, (SELECT u.placed FROM purchase u WHERE u.customer = c.id ORDER BY u.placed DESC LIMIT 1) AS last,
  EXISTS (SELECT 1 FROM purchase u WHERE u.customer = c.id AND u.total > 490 LIMIT 1) AS big FROM customer c ORDER BY last DESC NULLS LAST, c.id LIMIT 25;

-- name: django_prefix_search
-- n: 5000 names
-- setup:
CREATE TABLE t (id int PRIMARY KEY, name varchar(80));
INSERT INTO t SELECT g, md5(g::text) FROM generate_series(1, {n}) g;
CREATE INDEX ON t (upper(name::text) text_pattern_ops);
ANALYZE t;
-- prepared: 300 | substr(md5(j::text), 1, 3) || '%'
SELECT id, name FROM t WHERE upper(name::text) LIKE upper($1) ORDER BY name LIMIT 10;

-- name: prisma_relation_count
-- n: 3000 posts
-- setup:
CREATE TABLE person (id text PRIMARY KEY, name text);
CREATE TABLE post (id text PRIMARY KEY, author text, published bool);
INSERT INTO person SELECT md5(g::text), 'n' || g FROM generate_series(0, {n} / 10) g;
INSERT INTO post SELECT md5('p' || g), md5((g / 10)::text), g % 7 = 0 FROM generate_series(1, {n}) g;
CREATE INDEX ON post (author);
ANALYZE person, post;
-- prepared: 200 | md5(j::text), true, 1, 0
SELECT person.id, person.name, coalesce(a.posts, 0) FROM person LEFT JOIN (SELECT post.author, count(*) AS posts FROM post WHERE 1 = 1 GROUP BY post.author) a ON person.id = a.author
  WHERE person.id = $1 AND (person.id) IN (SELECT t1.author FROM post t1 WHERE t1.published = $2 AND t1.author IS NOT NULL) LIMIT $3 OFFSET $4;

-- name: hibernate_joined_subclasses
-- n: 3000 payments
-- setup:
CREATE TABLE payment (id bigint PRIMARY KEY, customer bigint, amount numeric(12, 2));
CREATE TABLE card (id bigint PRIMARY KEY, number text);
CREATE TABLE bank (id bigint PRIMARY KEY, iban text);
CREATE TABLE cash (id bigint PRIMARY KEY, till int);
INSERT INTO payment SELECT g, g / 15, g FROM generate_series(1, {n}) g;
INSERT INTO card SELECT g, md5(g::text) FROM generate_series(1, {n}, 3) g;
INSERT INTO bank SELECT g, md5(g::text) FROM generate_series(2, {n}, 3) g;
INSERT INTO cash SELECT g, g % 9 FROM generate_series(3, {n}, 3) g;
CREATE INDEX ON payment (customer);
ANALYZE payment, card, bank, cash;
-- prepared: 400 | j % 200, 10
SELECT p.id, CASE WHEN a.id IS NOT NULL THEN 1 WHEN b.id IS NOT NULL THEN 2 WHEN c.id IS NOT NULL THEN 3 ELSE 0 END, p.amount, a.number, b.iban, c.till
  FROM payment p LEFT JOIN card a ON p.id = a.id LEFT JOIN bank b ON p.id = b.id LEFT JOIN cash c ON p.id = c.id WHERE p.customer = $1 ORDER BY p.id DESC FETCH FIRST $2 ROWS ONLY;

-- name: hibernate_flush
-- n: 50 orders with two lines each, before one Sync
-- setup:
CREATE TABLE product (id int PRIMARY KEY, stock int, version int);
CREATE TABLE purchase (id bigint PRIMARY KEY, code uuid UNIQUE);
CREATE TABLE line (purchase bigint REFERENCES purchase, product int REFERENCES product, count int, PRIMARY KEY (purchase, product));
CREATE INDEX ON line (product);
INSERT INTO product SELECT g, 1000, 0 FROM generate_series(0, 1999) g;
ANALYZE product;
-- pipelined: {n} | i, md5(i::text), j, j + 1000
INSERT INTO purchase VALUES ($1, $2);
INSERT INTO line VALUES ($1, $3, 1);
INSERT INTO line VALUES ($1, $4, 2);
UPDATE product SET stock = stock - 1, version = version + 1 WHERE id = $3;
-- check:
SELECT count(*), sum(stock) FROM line JOIN product ON id = product;

-- name: postgrest_embedding
-- n: 1000 films
-- setup:
CREATE TABLE film (id int PRIMARY KEY, year int, title text);
CREATE TABLE actor (id int PRIMARY KEY, name text);
CREATE TABLE part (film int, actor int, PRIMARY KEY (film, actor));
INSERT INTO film SELECT g, 1950 + g % 70, md5(g::text) FROM generate_series(1, {n}) g;
INSERT INTO actor SELECT g, 'actor ' || g FROM generate_series(0, {n}) g;
INSERT INTO part SELECT g, (g * 7 + k * 31) % {n} FROM generate_series(1, {n}) g, generate_series(1, 4) k;
CREATE INDEX ON film (year);
ANALYZE film, actor, part;
-- prepared: 100 | 1950 + j % 70, 12, 0
WITH pgrst_source AS (SELECT film.id, film.title, coalesce(e.body, '[]') AS actors FROM film
  LEFT JOIN LATERAL (SELECT json_agg(e)::jsonb AS body FROM (SELECT actor.id, actor.name FROM actor, part WHERE part.actor = actor.id AND part.film = film.id ORDER BY actor.id) e) e ON true
  WHERE film.year = $1 ORDER BY film.title LIMIT $2 OFFSET $3), pgrst_source_count AS (SELECT 1 FROM film WHERE film.year = $1)
  SELECT (SELECT count(*) FROM pgrst_source_count), count(t), coalesce(json_agg(t), '[]'), nullif(current_setting('response.status', true), '') FROM (SELECT * FROM pgrst_source) t;

-- name: rails_save_with_touch
-- n: 2000 rows
-- setup:
CREATE TABLE board (id bigint PRIMARY KEY, cards int, updated_at timestamp);
CREATE TABLE card (id bigserial PRIMARY KEY, board bigint REFERENCES board, slug varchar, position int, updated_at timestamp);
INSERT INTO board SELECT g, 20 FROM generate_series(0, {n} / 20) g;
INSERT INTO card (board, slug, position) SELECT g / 20, md5(g::text), g % 20 FROM generate_series(1, {n}) g;
CREATE UNIQUE INDEX ON card (board, slug);
ANALYZE board, card;
-- prepared: 100 | j, md5(i::text), 1, timestamp '2026-01-01' + i * interval '1 s'
BEGIN;
SELECT 1 AS one FROM card WHERE slug = $2 AND board = $1 LIMIT $3;
UPDATE card SET position = position + 1 WHERE board = $1 AND position >= 15;
INSERT INTO card (board, slug, position, updated_at) VALUES ($1, $2, 15, $4) RETURNING id;
UPDATE board SET cards = coalesce(cards, 0) + 1, updated_at = $4 WHERE id = $1;
COMMIT;

-- name: rails_distinct_over_join
-- n: 2000 articles with four tags each
-- setup:
CREATE TABLE article (id int PRIMARY KEY, published int, title text);
CREATE TABLE tag (id int PRIMARY KEY, name text UNIQUE);
CREATE TABLE tagging (id serial PRIMARY KEY, tag int, taggable_type varchar, taggable_id int);
INSERT INTO article SELECT g, g * 7919 % 100003, md5(g::text) FROM generate_series(1, {n}) g;
INSERT INTO tag SELECT g, 'tag' || g FROM generate_series(0, 299) g;
INSERT INTO tagging (tag, taggable_type, taggable_id) SELECT g * k % 293, 'Article', g FROM generate_series(1, {n}) g, generate_series(1, 4) k;
CREATE INDEX ON tagging (tag);
CREATE INDEX ON tagging (taggable_type, taggable_id);
CREATE INDEX ON article (published);
ANALYZE article, tag, tagging;
-- unprepared: 40 | 'tag' || j, 'tag' || j + 100, 'Article'
SELECT DISTINCT article.published AS alias_0, article.id FROM article LEFT JOIN tagging ON taggable_type = $3 AND taggable_id = article.id LEFT JOIN tag ON tag.id = tagging.tag
  WHERE tag.name IN ($1, $2) ORDER BY article.published DESC LIMIT 20;

-- name: find_each_in_batches
-- n: 10 batches of 500 rows
-- setup:
CREATE TABLE t (id bigint PRIMARY KEY, active bool, mail text, settings jsonb, created timestamp);
INSERT INTO t SELECT g, g % 2 = 0, md5(g::text), '{"theme": "dark"}', timestamp '2026-01-01' + g * interval '1 min' FROM generate_series(1, {n} * 1000) g;
CREATE INDEX ON t (active);
ANALYZE t;
-- prepared: {n} | true, (j - 1) * 1000, 500
SELECT * FROM t WHERE active = $1 AND id > $2 ORDER BY id LIMIT $3;

-- name: queue_claim_and_finish
-- n: 3000 waiting jobs
-- setup:
CREATE TABLE job (id bigserial PRIMARY KEY, queue text, state text DEFAULT 'available', priority int, due timestamptz, attempt int DEFAULT 0, args jsonb DEFAULT '{"user": 7}');
INSERT INTO job (queue, priority, due) SELECT 'q' || g % 2, g % 3, to_timestamp(1.6e9 + g) FROM generate_series(1, {n}) g;
CREATE INDEX ON job (state, queue, priority, due, id);
ANALYZE job;
-- prepared: 60 | 'q' || j % 2, 10
WITH subset AS (SELECT id FROM job WHERE state = 'available' AND queue = $1 AND due <= now() ORDER BY priority, due, id LIMIT $2 FOR UPDATE SKIP LOCKED)
  UPDATE job SET state = 'executing', attempt = attempt + 1 FROM subset WHERE job.id = subset.id RETURNING job.id, args;
DELETE FROM job WHERE state = 'executing' AND queue = $1;

-- name: queue_unique_jobs
-- n: 3000 jobs, of which a tenth wait
-- setup:
CREATE TABLE job (id bigserial PRIMARY KEY, kind text, key text, state text, args jsonb);
INSERT INTO job (kind, key, state) SELECT 'mail', 'k' || g, CASE WHEN g % 10 = 0 THEN 'waiting' ELSE 'done' END FROM generate_series(1, {n}) g;
CREATE UNIQUE INDEX ON job (kind, key) WHERE state IN ('waiting', 'running');
ANALYZE job;
-- unprepared: 300 | 'k' || CASE j % 2 WHEN 0 THEN j * 10 ELSE i END
WITH made AS (INSERT INTO job (kind, key, state, args) VALUES ('mail', $1, 'waiting', '{}') ON CONFLICT (kind, key) WHERE state IN ('waiting', 'running') DO NOTHING RETURNING key)
  SELECT key, true FROM made UNION ALL SELECT key, false FROM job WHERE kind = 'mail' AND key = $1 AND state IN ('waiting', 'running') LIMIT 1;

-- name: rate_limit_upsert
-- n: 2 clients that count on ten keys
-- setup:
CREATE TABLE t (key text, minute int, hits int, PRIMARY KEY (key, minute));
-- session:
SET default_transaction_isolation = 'read committed';
-- clients: {n}
-- prepared: 600 | 'client ' || j * j % 19, {base}
INSERT INTO t VALUES ($1, $2, 1) ON CONFLICT (key, minute) DO UPDATE SET hits = t.hits + 1;
-- check:
SELECT * FROM t;

-- name: skewed_tenants
-- n: 5000 tickets, of which one tenant has most
-- setup:
CREATE TABLE t (id int PRIMARY KEY, tenant int, assignee int, state text, title text);
INSERT INTO t SELECT g, CASE WHEN g % 10 > 0 THEN 0 ELSE 1 + g / 10 % 200 END, g % 499, CASE WHEN g % 23 = 0 THEN 'open' ELSE 'closed' END, md5(g::text) FROM generate_series(1, {n}) g;
CREATE INDEX ON t (tenant);
CREATE INDEX ON t (assignee);
ANALYZE t;
-- prepared: 200 | CASE WHEN j % 4 = 0 THEN 0 ELSE j END, j
SELECT id, title FROM t WHERE tenant = $1 ORDER BY id DESC LIMIT 10;
SELECT count(*) FROM t WHERE tenant = $1 AND assignee = $2 AND state = 'open';

-- name: schema_for_each_tenant
-- n: 10 schemas
-- setup:
SELECT format('CREATE SCHEMA s%s; CREATE TABLE s%1$s.person (id int PRIMARY KEY, name text); CREATE TABLE s%1$s.note (id int PRIMARY KEY, person int, body text); CREATE INDEX ON s%1$s.note (person); '
  'INSERT INTO s%1$s.person SELECT g, ''p%1$s'' FROM generate_series(1, 50) g; INSERT INTO s%1$s.note SELECT g, g / 4, md5(g::text) FROM generate_series(1, 200) g; ANALYZE s%1$s.person, s%1$s.note', k)
  FROM generate_series(1, {n}) k \gexec;
-- session:
SET search_path = s1, public;
-- prepared: 400 | 's' || 1 + j % {n} || ', public', 1 + j % 49
SELECT set_config('search_path', $1, false);
SELECT name, body FROM person JOIN note ON note.person = person.id WHERE person.id = $2;

-- name: feed_of_followed_people
-- n: 5000 posts
-- setup:
CREATE TABLE follow (follower int, followed int, PRIMARY KEY (follower, followed));
CREATE TABLE post (id int PRIMARY KEY, author int, created int, body text);
CREATE TABLE vote (post int, person int, PRIMARY KEY (post, person));
INSERT INTO follow SELECT f, (f * 13 + k * 17) % 997 FROM generate_series(1, 100) f, generate_series(1, 30) k;
INSERT INTO post SELECT g, g * 31 % 997, g, md5(g::text) FROM generate_series(1, {n}) g;
INSERT INTO vote SELECT g - g % 3, g % 100 FROM generate_series(1, {n}) g;
CREATE INDEX ON post (author, created);
CREATE INDEX ON post (created);
ANALYZE follow, post, vote;
-- prepared: 100 | j
SELECT id, body, (SELECT count(*) FROM vote WHERE post = p.id), EXISTS (SELECT FROM vote WHERE post = p.id AND person = $1) FROM post p
  WHERE author IN (SELECT followed FROM follow WHERE follower = $1) ORDER BY created DESC LIMIT 20;

-- name: activity_view_of_unions
-- n: 2000 rows in each of three tables
-- setup:
SELECT format('CREATE TABLE %s (id int PRIMARY KEY, project int, at int, note text); INSERT INTO %1$s SELECT g, g %% 10, g * 3 + %s, md5(g::text) FROM generate_series(1, {n}) g; '
  'CREATE INDEX ON %1$s (project, at); ANALYZE %1$s', name, k) FROM unnest('{push,issue,review}'::text[]) WITH ORDINALITY u (name, k) \gexec;
CREATE VIEW activity AS SELECT 'push' AS kind, * FROM push UNION ALL SELECT 'issue', * FROM issue UNION ALL SELECT 'review', * FROM review;
-- unprepared: 200 | j % 10
SELECT * FROM activity WHERE project = $1 ORDER BY at DESC LIMIT 20;

-- name: entity_attribute_value
-- n: 1000 products with eight attributes
-- setup:
CREATE TABLE product (id int PRIMARY KEY, name text);
CREATE TABLE meta (id serial PRIMARY KEY, product int, key text, value text);
INSERT INTO product SELECT g, md5(g::text) FROM generate_series(1, {n}) g;
INSERT INTO meta (product, key, value) SELECT g, 'k' || k, (g % (ARRAY[3, 7, 11, 53, 101, 211, 503, 997])[k])::text FROM generate_series(1, {n}) g, generate_series(1, 8) k;
CREATE INDEX ON meta (product);
CREATE INDEX ON meta (key, value);
ANALYZE product, meta;
-- literal: 30 | j % 3, j % 7, j
SELECT p.id, p.name FROM product p JOIN meta a ON a.product = p.id AND a.key = 'k1' JOIN meta b ON b.product = p.id AND b.key = 'k2' JOIN meta c ON c.product = p.id AND c.key = 'k5'
  LEFT JOIN meta d ON d.product = p.id AND d.key = 'k8' WHERE a.value = $1 AND b.value = $2 AND c.value = $3 ORDER BY d.value::int, p.id LIMIT 10;

-- name: soft_delete_and_restore
-- n: 100 children of each project
-- setup:
CREATE TABLE t (id int PRIMARY KEY, project int, name text, deleted_at timestamptz);
INSERT INTO t SELECT g, g % 30, md5(g::text) FROM generate_series(1, 30 * {n}) g;
CREATE INDEX ON t (project);
CREATE UNIQUE INDEX ON t (project, name) WHERE deleted_at IS NULL;
CREATE INDEX ON t (deleted_at);
ANALYZE t;
-- unprepared: 4 | j, to_timestamp(1.7e9 + i)
UPDATE t SET deleted_at = $2 WHERE project = $1 AND deleted_at IS NULL;
SELECT count(*) FROM t WHERE deleted_at IS NOT NULL;
UPDATE t SET deleted_at = NULL WHERE project = $1 AND deleted_at = $2;

-- name: event_store_append
-- n: 100 events in each of 50 streams
-- setup:
CREATE TABLE event (position bigserial PRIMARY KEY, stream uuid, version int, body jsonb, UNIQUE (stream, version));
INSERT INTO event (stream, version, body) SELECT md5((g % 50)::text)::uuid, g / 50, jsonb_build_object('amount', g % 9) FROM generate_series(1, 50 * {n}) g;
ANALYZE event;
-- prepared: 200 | md5((j % 50)::text), jsonb_build_object('amount', j)
INSERT INTO event (stream, version, body) VALUES ($1, (SELECT max(version) + 1 FROM event WHERE stream = $1), $2) RETURNING version;
SELECT version, body FROM event WHERE stream = $1 AND version > (SELECT max(version) - 10 FROM event WHERE stream = $1) ORDER BY version;
