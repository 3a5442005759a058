-- Everyday statements on the shop. ../README.md explains the header lines.

-- name: join_order_detail
SELECT o.id, o.status, u.name, t.name, p.name, c.name, i.quantity, i.price
  FROM orders o JOIN users u ON u.id = o.user_id JOIN tenants t ON t.id = o.tenant_id JOIN order_items i ON i.order_id = o.id
  JOIN products p ON p.id = i.product_id JOIN categories c ON c.id = p.category_id WHERE o.id = 15001 ORDER BY i.id

-- name: join_purchases_by_email
SELECT o.id, p.name, i.quantity FROM users u JOIN orders o ON o.user_id = u.id JOIN order_items i ON i.order_id = o.id
  JOIN products p ON p.id = i.product_id WHERE u.email = 'User77@mail27.example' ORDER BY o.id, i.id

-- name: join_left_before_selective
SELECT o.id, i.product_id, i.quantity FROM orders o LEFT JOIN order_items i ON i.order_id = o.id JOIN users u ON u.id = o.user_id
 WHERE u.email = 'User4242@mail42.example' ORDER BY o.id, i.id

-- name: join_sales_of_category
SELECT p.id, p.name, sum(i.quantity * i.price) AS revenue FROM products p JOIN order_items i ON i.product_id = p.id JOIN orders o ON o.id = i.order_id
 WHERE p.category_id = 17 AND o.status <> 'cancelled' GROUP BY p.id ORDER BY revenue DESC, p.id LIMIT 10

-- name: limit_through_join
SELECT o.id, o.total, u.name FROM orders o JOIN users u ON u.id = o.user_id WHERE u.country = 'FR' ORDER BY o.created_at DESC LIMIT 25

-- name: limit_tenant_page
-- args: 1 | 25
-- args: 150 | 25
SELECT o.*, u.name, u.email FROM orders o JOIN users u ON u.id = o.user_id WHERE o.tenant_id = $1 ORDER BY o.created_at DESC LIMIT $2

-- name: limit_with_tie_breaker
SELECT * FROM users WHERE tenant_id = 1 ORDER BY created_at DESC, id DESC LIMIT 25

-- name: limit_distinct_parents
SELECT DISTINCT o.id, o.total, o.created_at FROM orders o JOIN order_items i ON i.order_id = o.id WHERE i.quantity >= 4 ORDER BY o.id DESC LIMIT 25

-- name: limit_grouped_counts
SELECT p.id, p.title, count(c.id) FROM posts p LEFT JOIN comments c ON c.post_id = p.id GROUP BY p.id ORDER BY p.id DESC LIMIT 20

-- name: limit_with_subquery_column
SELECT p.id, p.title, (SELECT count(*) FROM comments c WHERE c.post_id = p.id) FROM posts p ORDER BY p.score DESC, p.id LIMIT 20

-- name: page_keyset_row
SELECT * FROM orders WHERE (created_at, id) < ('2025-03-01 00:00+00', 40000) ORDER BY created_at DESC, id DESC LIMIT 25

-- name: page_offset
SELECT * FROM orders ORDER BY created_at DESC, id DESC LIMIT 25 OFFSET 5000

-- name: count_all
SELECT count(*) FROM order_items

-- name: count_of_tenant
SELECT count(*) FROM orders WHERE tenant_id = 1 AND status = 'cancelled'

-- name: count_first_and_last
SELECT min(created_at), max(created_at) FROM orders

-- name: count_revenue_by_month
SELECT date_trunc('month', created_at), count(*), sum(total), count(*) FILTER (WHERE status = 'cancelled') FROM orders GROUP BY 1 ORDER BY 1

-- name: filter_since_date
SELECT count(*), sum(total) FROM orders WHERE created_at >= date '2025-12-30'

-- name: exists_recent_order
SELECT u.id, u.name FROM users u WHERE u.tenant_id = 40
   AND EXISTS (SELECT 1 FROM orders o WHERE o.user_id = u.id AND o.created_at > '2025-12-01') ORDER BY u.id

-- name: not_exists_unsold
SELECT p.id FROM products p WHERE NOT EXISTS (SELECT 1 FROM order_items i WHERE i.product_id = p.id) ORDER BY p.id

-- name: not_in_leaves
SELECT count(*) FROM comments WHERE post_id = 30 AND id NOT IN (SELECT parent_id FROM comments WHERE post_id = 30 AND parent_id IS NOT NULL)

-- name: in_grouped
SELECT id, name FROM users WHERE id IN (SELECT user_id FROM orders WHERE tenant_id = 20 GROUP BY user_id HAVING count(*) > 8) ORDER BY id

-- name: or_two_indexes
SELECT id, total FROM orders WHERE user_id = 900 OR coupon = 'SAVE7' OR status = 'disputed' ORDER BY id

-- name: any_preload_children
-- args: {1001,1002,1003,1004,1005,1006,1007,1008,1009,1010,71001,71002,71003,71004,71005,71006,71007,71008,71009,71010,141001,141003,141005,141007,141009,141011,141013,141015,141017,141019,191001,191003,191005,191007,191009,191011,191013,191015,191017,191019,199001,199002,199003,199004,199005,199006,199007,199008,199009,199010}
SELECT * FROM order_items WHERE order_id = ANY ($1::bigint[])

-- name: any_composite_keys
SELECT * FROM memberships WHERE (user_id, tenant_id) IN ((10, 1), (20, 1), (30, 72), (400, 2), (5000, 1), (5001, 3), (20000, 9), (49990, 72))

-- name: latest_distinct_on
SELECT DISTINCT ON (user_id) user_id, id, total FROM orders WHERE tenant_id = 5 ORDER BY user_id, created_at DESC

-- name: latest_lateral
SELECT p.id, c.id, c.body FROM (SELECT id FROM posts ORDER BY created_at DESC LIMIT 50) p
  CROSS JOIN LATERAL (SELECT id, body FROM comments WHERE post_id = p.id ORDER BY created_at DESC LIMIT 3) c ORDER BY p.id, c.id

-- name: json_rest_nested
-- args: 12 | 25 | 0
WITH source AS (
  SELECT o.id, o.total, row_to_json(customer.*)::jsonb AS customer, coalesce(items.list, '[]') AS items FROM orders o
    LEFT JOIN LATERAL (SELECT u.name, u.email FROM users u WHERE u.id = o.user_id LIMIT ALL OFFSET 0) customer ON true
    LEFT JOIN LATERAL (SELECT json_agg(x)::jsonb AS list FROM (
      SELECT i.quantity, row_to_json(product.*)::jsonb AS product FROM order_items i
        LEFT JOIN LATERAL (SELECT p.name FROM products p WHERE p.id = i.product_id LIMIT ALL OFFSET 0) product ON true
       WHERE i.order_id = o.id ORDER BY i.id) x) items ON true
   WHERE o.tenant_id = $1 ORDER BY o.created_at DESC LIMIT $2 OFFSET $3)
SELECT count(t), coalesce(json_agg(t), '[]') FROM (SELECT * FROM source) t

-- name: json_relation_count
-- args: 60 | 20 | 0
SELECT u.id, u.name, coalesce(n.orders, 0) FROM users u LEFT JOIN (SELECT user_id, count(*) AS orders FROM orders WHERE 1 = 1 GROUP BY user_id) n ON n.user_id = u.id
 WHERE u.tenant_id = $1 ORDER BY u.id LIMIT $2 OFFSET $3

-- name: view_grouped_by_key
SELECT * FROM user_totals WHERE user_id = 700

-- name: view_union_feed
SELECT * FROM activity WHERE user_id = 700 ORDER BY created_at DESC, kind LIMIT 20

-- name: view_unused_joins
SELECT count(*) FROM order_list WHERE tenant_id = 2

-- name: window_top_of_category
SELECT category_id, id, price FROM (SELECT category_id, id, price, row_number() OVER (PARTITION BY category_id ORDER BY price DESC, id) AS place
                                      FROM products WHERE active) r WHERE place <= 3 AND category_id <= 50 ORDER BY 1, place

-- name: recursive_subtree
WITH RECURSIVE tree AS (SELECT id FROM categories WHERE id = 12 UNION ALL SELECT c.id FROM categories c JOIN tree ON c.parent_id = tree.id)
SELECT count(*), min(p.price) FROM products p WHERE p.category_id IN (SELECT id FROM tree)

-- name: like_prefix
SELECT id, email FROM users WHERE email LIKE 'User123%' ORDER BY email LIMIT 20

-- name: ilike_anywhere
SELECT id, name FROM users WHERE name ILIKE '%kumarz%' OR email ILIKE '%kumarz%' ORDER BY id

-- name: jsonb_contains
SELECT id, name FROM products WHERE attrs @> '{"brand": "brand7", "color": "black"}' ORDER BY price, id LIMIT 20

-- name: text_search_ranked
SELECT id, title, ts_rank(search, q) AS rank FROM posts, websearch_to_tsquery('english', 'kumarz') q WHERE search @@ q ORDER BY rank DESC, id LIMIT 10

-- name: policy_setting
-- connection: SET app.tenant_id = '3'; SET ROLE by_setting
SELECT id, title FROM documents ORDER BY updated_at DESC LIMIT 20

-- name: policy_membership
-- connection: SET app.user_id = '4040'; SET ROLE by_membership
SELECT count(*) FROM documents

-- name: partition_pruned
-- args: 2025-06-10 00:00+00 | 2025-06-11 00:00+00
-- args: 2025-09-30 12:00+00 | 2025-10-01 12:00+00
SELECT kind, count(*), avg(millis) FROM events WHERE at >= $1 AND at < $2 GROUP BY 1 ORDER BY 1

-- name: partition_latest_of_user
-- args: 3
-- args: 30000
SELECT * FROM events WHERE user_id = $1 ORDER BY at DESC LIMIT 10

-- name: prepared_rare_status
-- args: disputed
-- args: pending
SELECT id, total FROM orders WHERE status = $1 ORDER BY id DESC LIMIT 20

-- name: prepared_optional_filter
-- args: 700 | NULL
-- args: NULL | SAVE7
SELECT id, total FROM orders WHERE ($1::int IS NULL OR user_id = $1) AND ($2::text IS NULL OR coupon = $2) ORDER BY id

-- name: queue_take
-- check: SELECT id FROM jobs WHERE state = 'running' ORDER BY id
-- after: UPDATE jobs SET state = 'ready' WHERE state = 'running'
UPDATE jobs SET state = 'running'
 WHERE id IN (SELECT id FROM jobs WHERE state = 'ready' AND queue = 'mail' AND run_at <= now() ORDER BY priority, run_at LIMIT 10 FOR UPDATE SKIP LOCKED)
RETURNING id, args

-- name: update_from_totals
-- before: CREATE TABLE balances (user_id int PRIMARY KEY, spent numeric NOT NULL); INSERT INTO balances SELECT id, 0 FROM users WHERE id <= 10000
-- before: ANALYZE balances
-- check: SELECT count(*), sum(spent) FROM balances WHERE spent > 0
-- after: DROP TABLE balances
UPDATE balances b SET spent = t.spent FROM (SELECT user_id, sum(total) AS spent FROM orders WHERE tenant_id = 1 GROUP BY 1) t WHERE t.user_id = b.user_id

-- name: delete_cascade_indexed
-- before: CREATE TABLE carts (id int PRIMARY KEY, day int NOT NULL); INSERT INTO carts SELECT i, i % 10 FROM generate_series(1, 5000) i
-- before: CREATE TABLE cart_lines (id int PRIMARY KEY, cart_id int NOT NULL REFERENCES carts ON DELETE CASCADE, note text)
-- before: INSERT INTO cart_lines SELECT i, i % 5000 + 1, 'line ' || i FROM generate_series(1, 20000) i
-- before: CREATE INDEX ON cart_lines (cart_id)
-- before: ANALYZE carts, cart_lines
-- check: SELECT count(*), sum(id) FROM cart_lines
-- after: DROP TABLE cart_lines, carts
DELETE FROM carts WHERE day = 3

-- name: insert_select
-- before: CREATE TABLE archive (LIKE orders, PRIMARY KEY (id)); CREATE INDEX ON archive (user_id)
-- check: SELECT count(*), sum(total) FROM archive
-- after: DROP TABLE archive
INSERT INTO archive SELECT * FROM orders WHERE created_at < '2025-02-01'

-- name: copy_out
COPY (SELECT * FROM orders WHERE id <= 50000) TO STDOUT (FORMAT csv)
