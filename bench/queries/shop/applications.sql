-- Statements in the forms in which object mappers, job queues and dashboards write them. ../README.md explains the header lines.

-- name: django_exists
SELECT 1 AS a FROM orders WHERE orders.user_id = 77 LIMIT 1

-- name: django_count_of_slice
SELECT count(*) FROM (SELECT orders.id AS col1 FROM orders WHERE orders.tenant_id = 1 ORDER BY orders.created_at DESC LIMIT 100) subquery

-- name: django_many_to_many
SELECT tags.id, tags.name FROM tags INNER JOIN taggings ON (tags.id = taggings.tag_id) WHERE (taggings.taggable_type = 'Post' AND taggings.taggable_id = 77) ORDER BY 1

-- name: django_prefetch_many
SELECT (taggings.taggable_id) AS _prefetch_related_val, tags.id, tags.name FROM tags INNER JOIN taggings ON (tags.id = taggings.tag_id)
 WHERE taggings.taggable_type = 'Post' AND taggings.taggable_id IN (11, 12, 13, 14, 15, 16, 17, 18, 19, 20)

-- name: django_exclude_related
SELECT u.id FROM users u WHERE u.tenant_id = 90 AND NOT (EXISTS (SELECT 1 AS a FROM orders u1 WHERE (u1.status = 'cancelled' AND u1.user_id = (u.id)) LIMIT 1)) ORDER BY 1

-- name: django_exclude_through_left_join
SELECT u.id FROM users u WHERE u.tenant_id = 90
   AND NOT (EXISTS (SELECT 1 AS a FROM users u0 LEFT OUTER JOIN orders u1 ON (u0.id = u1.user_id) WHERE (u1.coupon IS NULL AND u0.id = (u.id)) LIMIT 1)) ORDER BY 1

-- name: django_annotate_latest
SELECT u.id, (SELECT u0.total FROM orders u0 WHERE u0.user_id = (u.id) ORDER BY u0.created_at DESC LIMIT 1) AS latest FROM users u WHERE u.tenant_id = 90 ORDER BY 1

-- name: django_annotate_grouped_subquery
SELECT p.id, coalesce((SELECT count(u0.id) FROM comments u0 WHERE u0.post_id = (p.id) GROUP BY u0.post_id), 0) FROM posts p ORDER BY p.created_at DESC LIMIT 20

-- name: django_annotate_two_counts
SELECT u.id, count(DISTINCT p.id), count(DISTINCT d.id) FROM users u LEFT OUTER JOIN posts p ON (u.id = p.user_id) LEFT OUTER JOIN documents d ON (u.id = d.owner_id)
 WHERE u.tenant_id = 90 GROUP BY u.id ORDER BY 1

-- name: django_grouped_page_by_other_column
SELECT p.id, p.title, count(c.id) FROM posts p LEFT OUTER JOIN comments c ON (p.id = c.post_id) GROUP BY p.id ORDER BY p.created_at DESC LIMIT 20

-- name: django_distinct_page
SELECT DISTINCT p.id, p.title, p.created_at FROM posts p INNER JOIN comments c ON (p.id = c.post_id) WHERE c.user_id < 2000 ORDER BY p.created_at DESC LIMIT 20

-- name: django_order_by_related
SELECT o.id, u.email FROM orders o INNER JOIN users u ON (o.user_id = u.id) ORDER BY u.email DESC, o.id DESC LIMIT 20

-- name: django_select_related_nullable
SELECT c.id, parent.body, u.name FROM comments c LEFT OUTER JOIN comments parent ON (c.parent_id = parent.id) LEFT OUTER JOIN users u ON (parent.user_id = u.id)
 ORDER BY c.id DESC LIMIT 25

-- name: django_startswith
SELECT id FROM sessions WHERE token::text LIKE 'abc%' ORDER BY 1

-- name: django_range_of_year
SELECT count(*) FROM orders WHERE created_at BETWEEN '2025-03-01T00:00:00+00:00'::timestamptz AND '2025-03-02T23:59:59.999999+00:00'::timestamptz

-- name: django_nulls_last
SELECT id FROM sessions ORDER BY expires_at DESC NULLS LAST LIMIT 10

-- name: django_window_page
SELECT id, rank() OVER (ORDER BY created_at DESC) FROM orders ORDER BY created_at DESC LIMIT 20

-- name: django_prefetch_slice
SELECT * FROM (SELECT * FROM (SELECT c.id AS col1, c.post_id AS col2, row_number() OVER (PARTITION BY c.post_id ORDER BY c.created_at DESC) AS qual0
                                FROM comments c WHERE c.post_id IN (901, 902, 903) ORDER BY c.created_at DESC) qualify WHERE (qual0 > 0 AND qual0 <= 3)) qualify_mask

-- name: django_bulk_update
-- check: SELECT sum(score) FROM posts WHERE id < 10
-- after: UPDATE posts SET score = score - id WHERE id IN (1, 2, 3)
UPDATE posts SET score = (CASE WHEN (posts.id = 1) THEN score + 1 WHEN (posts.id = 2) THEN score + 2 WHEN (posts.id = 3) THEN score + 3 ELSE NULL END)::integer WHERE posts.id IN (1, 2, 3)

-- name: django_update_through_join
-- check: SELECT count(*) FROM orders WHERE user_id = 77 AND exported
UPDATE orders SET exported = true WHERE orders.id IN (SELECT u0.id FROM orders u0 INNER JOIN users u1 ON (u0.user_id = u1.id) WHERE u1.email = 'User77@mail27.example')

-- name: rails_find_each
-- args: 1 | 9000 | 100
SELECT orders.* FROM orders WHERE orders.tenant_id = $1 AND orders.id > $2 ORDER BY orders.id ASC LIMIT $3

-- name: rails_find_by_token
-- args: 78b1e6d775cec5260001af137a79dbd5 | 1
SELECT sessions.id FROM sessions WHERE sessions.token = $1 LIMIT $2

-- name: rails_first_of_association
-- args: 3000 | 1
-- args: 49999 | 1
SELECT orders.* FROM orders WHERE orders.user_id = $1 ORDER BY orders.id ASC LIMIT $2

-- name: rails_uniqueness_check
-- args: USER77@mail27.example | 5 | 1
SELECT 1 AS one FROM users WHERE lower(users.email) = lower($1) AND users.id != $2 LIMIT $3

-- name: rails_has_many_through
-- args: 2500
SELECT users.id, users.name FROM users INNER JOIN follows ON users.id = follows.followee_id WHERE follows.follower_id = $1

-- name: rails_feed
SELECT posts.id FROM posts WHERE (user_id IN (SELECT followee_id FROM follows WHERE follower_id = 2500) OR user_id = 2500) ORDER BY posts.created_at DESC LIMIT 30

-- name: rails_feed_of_followed
SELECT posts.id FROM posts WHERE user_id IN (SELECT followee_id FROM follows WHERE follower_id = 2500) ORDER BY posts.created_at DESC LIMIT 30

-- name: rails_eager_load_ids
SELECT DISTINCT posts.created_at AS alias_0, posts.id FROM posts LEFT OUTER JOIN comments ON comments.post_id = posts.id LEFT OUTER JOIN users ON users.id = comments.user_id
 ORDER BY posts.created_at DESC LIMIT 20

-- name: rails_count_distinct
SELECT count(DISTINCT users.id) FROM users LEFT OUTER JOIN orders ON orders.user_id = users.id WHERE users.tenant_id = 90

-- name: rails_where_missing
SELECT posts.id FROM posts LEFT OUTER JOIN comments ON comments.post_id = posts.id WHERE comments.id IS NULL AND posts.user_id = 3 ORDER BY 1

-- name: rails_polymorphic_or
SELECT id FROM taggings WHERE (taggable_type = 'Post' AND taggable_id IN (5, 6, 7)) OR (taggable_type = 'Product' AND taggable_id IN (8, 9)) ORDER BY 1

-- name: rails_tagged_with_all
SELECT posts.id FROM posts
  INNER JOIN taggings t1 ON t1.taggable_id = posts.id AND t1.taggable_type = 'Post' AND t1.tag_id IN (SELECT tags.id FROM tags WHERE tags.name = 'tag1')
  INNER JOIN taggings t2 ON t2.taggable_id = posts.id AND t2.taggable_type = 'Post' AND t2.tag_id IN (SELECT tags.id FROM tags WHERE tags.name = 'tag300') ORDER BY 1

-- name: rails_maximum_of_association
-- args: 1
SELECT max(orders.created_at) FROM orders WHERE orders.tenant_id = $1

-- name: rails_in_batches_delete
-- check: SELECT count(*) FROM sessions WHERE expires_at < '2025-01-03'
DELETE FROM sessions WHERE sessions.id IN (SELECT sessions.id FROM sessions WHERE expires_at < '2024-01-03' LIMIT 100)

-- name: rails_partial_index
-- args: 700 | false
SELECT id FROM sessions WHERE user_id = $1 AND revoked = $2 ORDER BY 1

-- name: prisma_cursor
-- args: 9000 | 20 | 1
SELECT orders.id FROM orders WHERE orders.created_at <= (SELECT orders.created_at FROM orders WHERE (orders.id) = ($1)) ORDER BY orders.created_at DESC LIMIT $2 OFFSET $3

-- name: prisma_cursor_of_two_columns
-- args: 9000 | 20 | 1
SELECT orders.id FROM orders, (SELECT orders.created_at AS c0, orders.id AS c1 FROM orders WHERE (orders.id) = ($1)) AS order_cmp
 WHERE ((orders.created_at = order_cmp.c0 AND orders.id <= order_cmp.c1) OR (orders.created_at < order_cmp.c0)) ORDER BY orders.created_at DESC, orders.id DESC LIMIT $2 OFFSET $3

-- name: prisma_relation_filter
-- args: User77@mail27.example | 0
SELECT orders.id FROM orders LEFT JOIN users AS j1 ON (j1.id) = (orders.user_id) WHERE (j1.email = $1 AND (j1.id IS NOT NULL)) OFFSET $2

-- name: prisma_some
-- args: SAVE7 | 0
SELECT users.id FROM users WHERE (users.id) IN (SELECT t1.user_id FROM orders AS t1 WHERE (t1.coupon = $1 AND t1.user_id IS NOT NULL)) OFFSET $2

-- name: prisma_count
-- args: 90 | 0
SELECT count(*) FROM (SELECT orders.id FROM orders WHERE orders.tenant_id = $1 OFFSET $2) AS sub

-- name: prisma_join_strategy
-- args: 77 | 1
SELECT t1.id, user_orders.__prisma_data__ FROM users AS t1 LEFT JOIN LATERAL (
  SELECT coalesce(jsonb_agg(__prisma_data__), '[]') AS __prisma_data__ FROM (SELECT t4.__prisma_data__ FROM (
    SELECT jsonb_build_object('id', t3.id, 'total', t3.total) AS __prisma_data__, t3.id FROM (SELECT t2.* FROM orders AS t2 WHERE t1.id = t2.user_id) AS t3) AS t4
     ORDER BY t4.id) AS t5) AS user_orders ON true WHERE t1.id = $1 LIMIT $2

-- name: sqlalchemy_joined_page
SELECT anon_1.id, i.id FROM (SELECT orders.id, orders.created_at FROM orders ORDER BY orders.created_at DESC LIMIT 20) AS anon_1
  LEFT OUTER JOIN order_items AS i ON anon_1.id = i.order_id ORDER BY anon_1.created_at DESC, i.id

-- name: sqlalchemy_nested_eager_join
SELECT p.id, tags_1.name FROM posts p LEFT OUTER JOIN (taggings AS t JOIN tags AS tags_1 ON tags_1.id = t.tag_id) ON p.id = t.taggable_id AND t.taggable_type = 'Post'
 WHERE p.user_id = 300

-- name: sqlalchemy_subquery_load
SELECT i.id, anon_1.id FROM (SELECT DISTINCT orders.id, orders.created_at FROM orders WHERE tenant_id = 2 ORDER BY orders.created_at DESC LIMIT 20) AS anon_1
  JOIN order_items i ON anon_1.id = i.order_id

-- name: sqlalchemy_any_through_secondary
SELECT p.id FROM posts p WHERE EXISTS (SELECT 1 FROM taggings t, tags WHERE p.id = t.taggable_id AND t.taggable_type = 'Post' AND tags.id = t.tag_id AND tags.name = 'tag300')

-- name: sqlalchemy_count_of_ordered
SELECT count(*) FROM (SELECT o.id, o.total, u.name FROM orders o LEFT OUTER JOIN users u ON u.id = o.user_id WHERE o.tenant_id = 90 ORDER BY o.created_at) AS anon_1

-- name: sqlalchemy_latest_by_max
SELECT o.id FROM orders o JOIN (SELECT user_id, max(created_at) AS latest FROM orders GROUP BY user_id) m ON m.user_id = o.user_id AND m.latest = o.created_at
 WHERE o.user_id = 700

-- name: hibernate_inheritance_union
SELECT a.id, a.clazz_ FROM (SELECT id, user_id, 1 AS clazz_ FROM posts UNION ALL SELECT id, user_id, 2 AS clazz_ FROM comments) a WHERE a.id = 777

-- name: hibernate_union_joined
SELECT u.id, a.id FROM users u JOIN (SELECT id, user_id FROM posts UNION ALL SELECT id, user_id FROM comments) a ON a.user_id = u.id WHERE u.tenant_id = 150

-- name: hibernate_row_number_page
SELECT id FROM (SELECT id, row_number() OVER (ORDER BY created_at DESC) AS rn FROM orders) r WHERE rn > 20 AND rn <= 40 ORDER BY rn

-- name: hibernate_fetch_first
-- args: 20 | 10
SELECT o1_0.id, u1_0.name FROM orders o1_0 JOIN users u1_0 ON u1_0.id = o1_0.user_id LEFT JOIN tenants t1_0 ON t1_0.id = u1_0.tenant_id
 ORDER BY o1_0.id DESC OFFSET $1 ROWS FETCH FIRST $2 ROWS ONLY

-- name: hibernate_cross_join_path
SELECT i.id FROM order_items i CROSS JOIN orders o CROSS JOIN users u WHERE i.order_id = o.id AND o.user_id = u.id AND lower(u.email) = 'user700@mail0.example'

-- name: hibernate_size_of_collection
SELECT u.id FROM users u WHERE u.tenant_id = 90 AND (SELECT count(1) FROM orders o WHERE u.id = o.user_id) > 3

-- name: hibernate_member_of
SELECT u.id FROM users u WHERE 2500 IN (SELECT f.followee_id FROM follows f WHERE u.id = f.follower_id)

-- name: entity_framework_first_of_each
SELECT u.id, t0.id FROM users u LEFT JOIN (SELECT t.id, t.user_id FROM (
  SELECT o.id, o.user_id, row_number() OVER (PARTITION BY o.user_id ORDER BY o.created_at DESC) AS row FROM orders o) t WHERE t.row <= 1) t0 ON u.id = t0.user_id
 WHERE u.id = 700

-- name: postgrest_inner_embedding
WITH pgrst_source AS (
  SELECT orders.id, row_to_json(u1.*)::jsonb AS users FROM orders
   INNER JOIN LATERAL (SELECT users_1.name FROM users AS users_1 WHERE users_1.email = 'User77@mail27.example' AND users_1.id = orders.user_id) AS u1 ON true)
SELECT count(t) FROM (SELECT * FROM pgrst_source) t

-- name: postgrest_update_from_json
-- args: {"score": 1} | 77
-- check: SELECT score FROM posts WHERE id = 77
WITH pgrst_source AS (
  UPDATE posts SET score = posts.score * pgrst_body.score FROM (SELECT $1::json AS json_data) pgrst_payload,
    LATERAL (SELECT score FROM json_to_record(pgrst_payload.json_data) AS _(score integer)) pgrst_body WHERE posts.id = $2 RETURNING posts.id)
SELECT count(t) FROM (SELECT * FROM pgrst_source) t

-- name: postgrest_function_with_filter
WITH pgrst_source AS (SELECT pgrst_call.* FROM (SELECT 1 AS t) pgrst_body, LATERAL orders_of_tenant(t := pgrst_body.t) pgrst_call)
SELECT id FROM pgrst_source ORDER BY created_at DESC LIMIT 10

-- name: hasura_nested_objects
SELECT coalesce(json_agg(root ORDER BY created DESC), '[]') FROM (
  SELECT row_to_json((SELECT e FROM (SELECT base.id, r.u) e)) AS root, base.created_at AS created
    FROM (SELECT * FROM orders WHERE EXISTS (SELECT 1 FROM users be WHERE be.id = orders.user_id AND be.country = 'DE' AND 'true') ORDER BY created_at DESC LIMIT 10) base
    LEFT OUTER JOIN LATERAL (SELECT row_to_json((SELECT e FROM (SELECT b.name) e)) AS u FROM (SELECT * FROM users WHERE base.user_id = id LIMIT 1) b) r ON ('true')) x

-- name: loader_with_ordinality
-- args: {700,701,702,703}
SELECT k.n, o.id FROM unnest($1::int[]) WITH ORDINALITY k(id, n) JOIN orders o ON o.user_id = k.id ORDER BY 1, 2

-- name: loader_from_json
-- args: [[700], [701]]
SELECT o.id FROM (SELECT (ids.value ->> 0)::int AS id0 FROM json_array_elements($1::json) ids) k, LATERAL (SELECT id FROM orders WHERE user_id = k.id0 ORDER BY id LIMIT 3) o

-- name: loader_in_unnest
-- args: {700,701,702}
SELECT o.id, i.id FROM orders o JOIN order_items i ON i.order_id = o.id WHERE o.user_id IN (SELECT unnest($1::int[]))

-- name: loader_join_unnest_twice
SELECT i.id FROM unnest(ARRAY[700, 701]) k JOIN orders o ON o.user_id = k JOIN order_items i ON i.order_id = o.id JOIN products p ON p.id = i.product_id

-- name: loader_values
SELECT f.id FROM follows f JOIN (VALUES (2500, 1), (2501, 2), (30, 1)) v(a, b) ON f.follower_id = v.a AND f.followee_id = v.b

-- name: queue_take_by_with
-- check: SELECT id FROM jobs WHERE state = 'running' ORDER BY id
-- after: UPDATE jobs SET state = 'ready' WHERE state = 'running'
WITH next AS (SELECT id FROM jobs WHERE state = 'ready' AND queue = 'mail' ORDER BY priority, run_at, id LIMIT 5 FOR UPDATE SKIP LOCKED)
UPDATE jobs j SET state = 'running' FROM next WHERE j.id = next.id RETURNING j.id

-- name: queue_next_of_any
SELECT id FROM jobs WHERE state = 'ready' AND queue = ANY ('{mail}') ORDER BY priority, run_at LIMIT 1 FOR UPDATE SKIP LOCKED

-- name: queue_next_in_one
SELECT id FROM jobs WHERE state = 'ready' AND queue IN ('mail') ORDER BY priority, run_at LIMIT 1

-- name: queue_depth
SELECT queue, count(*) FROM jobs WHERE state = 'ready' GROUP BY 1

-- name: queue_earliest
SELECT min(run_at) FROM jobs WHERE state = 'ready' AND queue = 'mail' AND priority = 1

-- name: queue_insert_unless_present
-- check: SELECT count(*) FROM follows WHERE follower_id = 1
INSERT INTO follows SELECT 0, 1, 1, '2025-01-01' WHERE NOT EXISTS (SELECT FROM follows WHERE follower_id = 1) RETURNING id

-- name: outbox_unexported
SELECT id FROM orders WHERE NOT exported ORDER BY id LIMIT 50

-- name: dashboard_days_with_gaps
SELECT d::date, count(o.id) FROM generate_series(timestamptz '2025-12-01', '2025-12-07', '1 day') d
  LEFT JOIN orders o ON o.created_at >= d AND o.created_at < d + interval '1 day' GROUP BY 1 ORDER BY 1

-- name: dashboard_bounds_in_with
WITH bounds AS (SELECT max(created_at) - interval '2 days' AS since FROM orders) SELECT count(*), sum(total) FROM orders, bounds WHERE created_at > since

-- name: dashboard_with_named_twice
WITH recent AS (SELECT * FROM orders WHERE status = 'disputed' OR coupon = 'SAVE7') SELECT (SELECT count(*) FROM recent), (SELECT sum(total) FROM recent)

-- name: dashboard_with_scanned_once
WITH costly AS (SELECT id, user_id FROM orders WHERE total > 1490)
SELECT (SELECT count(*) FROM costly), (SELECT min(id) FROM costly), (SELECT max(user_id) FROM costly), (SELECT sum(user_id) FROM costly)

-- name: dashboard_running_total
SELECT id, sum(total) OVER (ORDER BY created_at, id), lag(total) OVER (ORDER BY created_at, id) FROM orders ORDER BY created_at, id LIMIT 30

-- name: dashboard_top_customers_named
SELECT u.name, t.spent FROM (SELECT user_id, sum(total) AS spent FROM orders WHERE created_at > '2025-12-28' GROUP BY 1 ORDER BY 2 DESC LIMIT 10) t JOIN users u ON u.id = t.user_id

-- name: dashboard_first_orders
SELECT o.id FROM orders o WHERE o.created_at > '2025-12-30' AND NOT EXISTS (SELECT FROM orders e WHERE e.user_id = o.user_id AND e.created_at < o.created_at)

-- name: dashboard_latest_events
SELECT e.id, u.name FROM events e JOIN users u ON u.id = e.user_id ORDER BY e.at DESC LIMIT 20

-- name: dashboard_last_event_time
SELECT max(at) FROM events

-- name: dashboard_events_of_tenant
SELECT count(*) FROM users u JOIN events e ON e.user_id = u.id WHERE u.tenant_id = 150 AND e.at >= '2025-11-01'

-- name: dashboard_distinct_by_recursion
WITH RECURSIVE t AS ((SELECT status FROM orders ORDER BY status LIMIT 1)
                     UNION ALL SELECT (SELECT status FROM orders WHERE status > t.status ORDER BY status LIMIT 1) FROM t WHERE t.status IS NOT NULL)
SELECT status FROM t

-- name: thread_ancestors
WITH RECURSIVE up AS (SELECT id, parent_id FROM comments WHERE id = 19000 UNION ALL SELECT c.id, c.parent_id FROM up JOIN comments c ON c.id = up.parent_id)
SELECT c.id, u.name FROM up JOIN comments c USING (id) JOIN users u ON u.id = c.user_id

-- name: social_mutual_follows
SELECT a.followee_id FROM follows a JOIN follows b ON b.follower_id = a.followee_id AND b.followee_id = a.follower_id WHERE a.follower_id = 1

-- name: social_either_direction
SELECT u.id FROM users u JOIN follows f ON (f.follower_id = u.id AND f.followee_id = 2500) OR (f.followee_id = u.id AND f.follower_id = 2500)

-- name: social_join_by_or
SELECT f.id FROM users u JOIN follows f ON f.follower_id = u.id OR f.followee_id = u.id WHERE u.email = 'User2500@mail0.example'

-- name: social_suggestions
SELECT b.followee_id, count(*) FROM follows a JOIN follows b ON b.follower_id = a.followee_id
 WHERE a.follower_id = 2500 AND b.followee_id NOT IN (SELECT followee_id FROM follows WHERE follower_id = 2500) GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 5

-- name: search_by_json_key
SELECT s.id, o.id, i.id FROM sessions s JOIN orders o ON o.user_id = s.user_id JOIN order_items i ON i.order_id = o.id WHERE s.data ->> 'device' = 'device100'

-- name: search_by_tag_array
SELECT id FROM products WHERE tags && '{tag400,tag401}' AND active ORDER BY id LIMIT 20

-- name: search_two_indexes
SELECT id FROM order_items WHERE product_id = 1 AND order_id BETWEEN 100 AND 300

-- name: search_correlated_columns
SELECT count(u.name) FROM sessions s JOIN users u ON u.id = s.user_id WHERE s.country = 'C1' AND s.city = 'City 1'

-- name: strict_function_in_from
SELECT id FROM orders_of_user(1) WHERE id > 19900

-- name: strict_function_in_where
SELECT count(*) FROM orders WHERE is_since(created_at, '2025-12-30')

-- name: lateral_count_page
SELECT p.id, n.c FROM posts p CROSS JOIN LATERAL (SELECT count(*) c FROM comments WHERE post_id = p.id) n ORDER BY p.created_at DESC LIMIT 10

-- name: order_chosen_by_parameter
-- args: new
SELECT id FROM orders ORDER BY CASE WHEN $1 = 'new' THEN created_at END DESC, CASE WHEN $1 = 'old' THEN created_at END LIMIT 10

-- name: filter_chosen_by_parameter
-- args: 700
SELECT id FROM orders WHERE user_id = CASE WHEN $1::int IS NULL THEN user_id ELSE $1 END

-- name: expression_order_through_join
SELECT u.id, t.name FROM users u JOIN tenants t ON t.id = u.tenant_id ORDER BY lower(u.email) LIMIT 10

-- name: update_latest_of_user
-- check: SELECT 1
UPDATE orders o SET exported = exported FROM users u WHERE u.email = 'User700@mail0.example' AND o.id = (SELECT max(id) FROM orders WHERE user_id = u.id)

-- name: latest_by_in_of_pairs
SELECT id FROM orders WHERE (user_id, created_at) IN (SELECT user_id, max(created_at) FROM orders WHERE tenant_id = 150 GROUP BY 1)

-- name: latest_by_anti_join
SELECT a.id FROM orders a LEFT JOIN orders b ON b.user_id = a.user_id AND b.created_at > a.created_at WHERE b.id IS NULL AND a.tenant_id = 150

-- name: filter_by_optional_array
-- args: {700,701}
SELECT id FROM orders WHERE cardinality($1::int[]) = 0 OR user_id = ANY ($1)

-- name: join_of_eight_tables
SELECT i.id FROM order_items i JOIN orders o ON o.id = i.order_id JOIN users u ON u.id = o.user_id JOIN tenants t ON t.id = u.tenant_id JOIN products p ON p.id = i.product_id
 JOIN categories c ON c.id = p.category_id LEFT JOIN categories pc ON pc.id = c.parent_id LEFT JOIN memberships m ON m.user_id = u.id AND m.tenant_id = t.id WHERE t.name = 'Tenant 150' ORDER BY i.id DESC LIMIT 20

-- name: union_page_with_parameters
-- args: 10 | 10
SELECT id FROM activity WHERE kind <> 'comment' ORDER BY created_at DESC, id LIMIT $1 OFFSET $2
