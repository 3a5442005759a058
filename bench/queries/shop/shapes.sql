-- One statement for each further optimization of PostgreSQL's planner, and some that could take a round trip for each row.
-- ../README.md explains the header lines.

-- name: equal_through_third_table
SELECT d.id, p.id FROM documents d JOIN sessions s ON s.user_id = d.owner_id JOIN posts p ON p.user_id = s.user_id WHERE d.id IN (10, 11, 12)

-- name: equal_order_through_join
SELECT i.id, o.total FROM order_items i JOIN orders o ON o.id = i.order_id ORDER BY i.order_id DESC, i.id DESC LIMIT 10

-- name: equal_order_without_index
SELECT u.id FROM sessions s JOIN users u ON u.id = s.user_id ORDER BY u.id LIMIT 5

-- name: equal_constant_through_subquery
SELECT t.* FROM users u JOIN user_totals t ON t.user_id = u.id WHERE u.id = 700

-- name: equal_constant_in_one_table
SELECT id FROM follows WHERE follower_id = followee_id AND followee_id = 1

-- name: equal_constant_of_outer_query
SELECT u.id, (SELECT count(*) FROM sessions s JOIN posts p ON p.user_id = s.user_id WHERE s.user_id = u.id) FROM users u WHERE u.id IN (4001, 4002)

-- name: never_null_is_null
SELECT count(*) FROM orders WHERE id IS NULL

-- name: false_join_condition
SELECT u.id, o.id FROM users u LEFT JOIN orders o ON false WHERE u.id < 5

-- name: limit_zero
SELECT * FROM orders ORDER BY total LIMIT 0

-- name: union_branch_excluded
SELECT count(*) FROM activity WHERE kind = 'post'

-- name: union_ordered_page
SELECT id FROM (SELECT id, created_at FROM orders UNION ALL SELECT id, created_at FROM posts) a ORDER BY created_at DESC, id LIMIT 10

-- name: union_page_with_join
SELECT a.id, u.name FROM (SELECT id, user_id, created_at FROM orders UNION ALL SELECT id, user_id, created_at FROM posts) a JOIN users u ON u.id = a.user_id
 ORDER BY a.created_at DESC, a.id LIMIT 10

-- name: union_extreme
SELECT max(created_at) FROM (SELECT created_at FROM orders UNION ALL SELECT created_at FROM posts) a

-- name: union_in_list
SELECT id FROM users WHERE id IN (SELECT follower_id FROM follows WHERE followee_id = 2500 UNION SELECT followee_id FROM follows WHERE follower_id = 2500)

-- name: union_in_exists
SELECT u.id FROM users u WHERE u.tenant_id = 150 AND EXISTS (SELECT FROM activity a WHERE a.user_id = u.id)

-- name: union_exists_stops
SELECT EXISTS (SELECT id FROM orders UNION ALL SELECT id FROM posts)

-- name: ordered_view_filtered
SELECT id FROM (SELECT * FROM orders ORDER BY created_at DESC) v WHERE tenant_id = 1 LIMIT 10

-- name: ordered_view_joined
SELECT v.id, u.name FROM (SELECT * FROM orders ORDER BY created_at DESC) v JOIN users u ON u.id = v.user_id ORDER BY v.created_at DESC LIMIT 10

-- name: grouped_view_page
SELECT * FROM user_totals ORDER BY user_id DESC LIMIT 10

-- name: grouped_view_page_with_having
SELECT * FROM user_totals WHERE orders > 2 ORDER BY user_id DESC LIMIT 10

-- name: grouped_view_any_page
SELECT * FROM user_totals WHERE user_id > 4000 ORDER BY user_id LIMIT 10 OFFSET 10

-- name: grouped_view_joined_page
SELECT u.id, t.orders FROM users u JOIN user_totals t ON t.user_id = u.id ORDER BY u.id DESC LIMIT 10

-- name: windowed_view_page
SELECT id, number FROM numbered_comments ORDER BY post_id DESC, created_at LIMIT 10

-- name: window_without_order
SELECT count(*) FROM (SELECT row_number() OVER () FROM orders LIMIT 10) s

-- name: window_unused
SELECT id FROM numbered_comments WHERE id = 777

-- name: window_lead_page
SELECT id, lead(id) OVER (ORDER BY id) FROM orders ORDER BY id LIMIT 10

-- name: distinct_on_page
SELECT DISTINCT ON (post_id) post_id, id FROM comments ORDER BY post_id DESC, created_at DESC LIMIT 10

-- name: distinct_any_page
SELECT count(*) FROM (SELECT DISTINCT user_id FROM orders LIMIT 10) s

-- name: groups_any_page
SELECT count(*) FROM (SELECT order_id, sum(price) FROM order_items GROUP BY order_id HAVING count(*) > 2 LIMIT 10) s

-- name: set_returning_page
SELECT id, unnest(tags) FROM products ORDER BY id LIMIT 9

-- name: ties_page
SELECT id FROM orders ORDER BY created_at FETCH FIRST 5 ROWS WITH TIES

-- name: with_materialized_page
WITH w AS MATERIALIZED (SELECT id FROM orders ORDER BY created_at) SELECT * FROM w LIMIT 10

-- name: extreme_of_expression
SELECT max(lower(email)) FROM users

-- name: extreme_with_having
SELECT max(id) FROM orders HAVING max(id) > 5

-- name: extreme_with_filter
SELECT min(id), max(id) FROM orders WHERE total > 100

-- name: extreme_of_boolean
SELECT bool_or(exported), bool_and(exported) FROM orders

-- name: extreme_in_view
SELECT max(created_at) FROM order_list

-- name: extreme_correlated
SELECT t.id, (SELECT max(created_at) FROM orders o WHERE o.tenant_id = t.id) FROM tenants t WHERE t.id <= 3

-- name: extreme_in_condition
SELECT id FROM orders WHERE created_at = (SELECT max(created_at) FROM orders)

-- name: extreme_with_subquery_condition
SELECT min(created_at), max(created_at) FROM orders WHERE tenant_id = (SELECT id FROM tenants WHERE name = 'Tenant 1')

-- name: left_joins_reassociated
SELECT u.id, i.id FROM users u LEFT JOIN (orders o LEFT JOIN order_items i ON i.order_id = o.id) ON o.user_id = u.id WHERE u.tenant_id = 150

-- name: left_join_of_computed_view
SELECT u.id, v.flag FROM users u LEFT JOIN (SELECT user_id, true AS flag, coalesce(coupon, '') AS coupon FROM orders) v ON v.user_id = u.id WHERE u.tenant_id = 150

-- name: left_join_of_view_with_join
SELECT u.id, v.id FROM users u LEFT JOIN order_list v ON v.user_id = u.id WHERE u.tenant_id = 150

-- name: left_join_of_join_with_groups
SELECT u.id, n.items FROM users u LEFT JOIN (orders o JOIN LATERAL (SELECT count(*) AS items FROM order_items WHERE order_id = o.id) n ON true) ON o.user_id = u.id
 WHERE u.id = 700

-- name: left_join_with_subquery_condition
SELECT u.id, o.id FROM users u LEFT JOIN orders o ON o.id = (SELECT max(id) FROM orders WHERE user_id = u.id) WHERE u.tenant_id = 150

-- name: inner_join_on_subquery
SELECT u.id, o.total FROM users u JOIN orders o ON o.id = (SELECT id FROM orders WHERE user_id = u.id ORDER BY created_at DESC LIMIT 1) WHERE u.tenant_id = 150

-- name: left_join_page_filtered
SELECT o.id FROM orders o LEFT JOIN users u ON u.id = o.user_id WHERE coalesce(u.country, '') <> 'US' ORDER BY o.id DESC LIMIT 10

-- name: right_join_page
SELECT o.id, u.name FROM users u RIGHT JOIN orders o ON u.id = o.user_id ORDER BY o.id DESC LIMIT 10

-- name: full_join_reduced
SELECT u.id, o.id FROM users u FULL JOIN orders o ON o.user_id = u.id WHERE u.id = 700

-- name: join_any_page
SELECT count(*) FROM (SELECT i.id FROM order_items i JOIN orders o ON o.id = i.order_id JOIN users u ON u.id = o.user_id LIMIT 10) s

-- name: join_exists_stops
SELECT EXISTS (SELECT FROM orders o JOIN order_items i ON i.order_id = o.id WHERE i.quantity = 2)

-- name: exists_stops_at_first
SELECT t.id, EXISTS (SELECT FROM orders o JOIN order_items i ON i.order_id = o.id WHERE o.tenant_id = t.id) FROM tenants t WHERE t.id <= 3

-- name: semi_join_stops_at_first
SELECT t.id FROM tenants t WHERE t.id <= 20 AND EXISTS (SELECT FROM orders o WHERE o.tenant_id = t.id)

-- name: semi_join_of_small_table
SELECT t.id FROM tenants t WHERE EXISTS (SELECT FROM orders o WHERE o.tenant_id = t.id AND o.total > 6)

-- name: semi_join_of_join_stops
SELECT t.id FROM tenants t WHERE t.id <= 5 AND EXISTS (SELECT FROM orders o JOIN order_items i ON i.order_id = o.id WHERE o.tenant_id = t.id)

-- name: semi_join_nested
SELECT i.id FROM order_items i WHERE i.order_id IN (SELECT id FROM orders WHERE user_id IN (SELECT id FROM users WHERE email = 'User700@mail0.example'))

-- name: semi_join_nested_exists
SELECT u.id FROM users u WHERE u.tenant_id = 150
   AND EXISTS (SELECT FROM orders o WHERE o.user_id = u.id AND EXISTS (SELECT FROM order_items i WHERE i.order_id = o.id AND i.quantity > 3))

-- name: semi_join_before_join
SELECT i.id FROM orders o JOIN order_items i ON i.order_id = o.id WHERE o.user_id IN (SELECT id FROM users WHERE tenant_id = 150)

-- name: semi_join_with_inequality
SELECT o.id FROM orders o WHERE EXISTS (SELECT FROM users u WHERE u.id = o.user_id AND u.tenant_id = 150 AND u.created_at < o.created_at)

-- name: semi_join_on_expression
SELECT u.id FROM users u WHERE u.email IN (SELECT 'User' || id || '@mail' || id % 50 || '.example' FROM tenants WHERE id < 4)

-- name: semi_join_of_two_columns
SELECT id FROM follows WHERE (follower_id, followee_id) IN (SELECT followee_id, follower_id FROM follows WHERE follower_id = 2500)

-- name: semi_join_page
SELECT p.id FROM posts p WHERE EXISTS (SELECT FROM comments c WHERE c.post_id = p.id AND c.parent_id IS NULL) ORDER BY p.id DESC LIMIT 10

-- name: anti_join_page
SELECT p.id FROM products p WHERE NOT EXISTS (SELECT FROM order_items i JOIN orders o ON o.id = i.order_id WHERE i.product_id = p.id AND o.status = 'disputed')
 ORDER BY p.id DESC LIMIT 10

-- name: any_of_subquery_array
SELECT id FROM orders WHERE user_id = ANY (ARRAY(SELECT id FROM users WHERE tenant_id = 150))

-- name: join_by_array
SELECT t.id FROM products p JOIN tags t ON t.name = ANY (p.tags) WHERE p.id IN (7, 8)

-- name: join_by_containment
SELECT p.id FROM tags t JOIN products p ON p.tags @> ARRAY[t.name::text] WHERE t.id IN (400, 401)

-- name: join_by_list_of_columns
SELECT u.id FROM follows f JOIN users u ON u.id IN (f.follower_id, f.followee_id) WHERE f.id IN (7, 8)

-- name: join_by_range
SELECT b.id FROM orders a JOIN orders b ON b.created_at BETWEEN a.created_at AND a.created_at + interval '2 hours' WHERE a.id IN (700, 900)

-- name: join_by_expression_index
SELECT u.id FROM (VALUES ('USER7@mail7.example'), ('user8@MAIL8.example')) v(email) JOIN users u ON lower(u.email) = lower(v.email)

-- name: join_by_cast
SELECT u.id FROM jobs j JOIN users u ON u.id = (j.args ->> 'order')::int WHERE j.id < 10

-- name: join_by_row_comparison
SELECT a.id, n.id FROM orders a, LATERAL (SELECT id FROM orders b WHERE (b.created_at, b.id) > (a.created_at, a.id) ORDER BY b.created_at, b.id LIMIT 1) n WHERE a.id < 5

-- name: join_of_two_small_sides
SELECT f.id FROM users a, users b, follows f WHERE a.email = 'User1@mail1.example' AND b.email = 'User2@mail2.example' AND f.follower_id = a.id AND f.followee_id = b.id

-- name: join_repeats_keys
SELECT count(t.name) FROM orders o JOIN tenants t ON t.id = o.tenant_id WHERE o.created_at > '2025-12-01'

-- name: join_merged_ranges
SELECT count(*) FROM orders o JOIN order_items i ON i.order_id = o.id WHERE o.id BETWEEN 1 AND 1000

-- name: join_with_empty_side
SELECT count(*) FROM orders o JOIN (SELECT name FROM tenants WHERE plan LIKE '%none%') t ON t.name = o.address

-- name: join_with_empty_outer_side
SELECT count(*) FROM (SELECT name FROM tenants WHERE plan LIKE '%none%') t LEFT JOIN orders o ON t.name = o.address

-- name: index_inner_column
SELECT id, total FROM orders WHERE tenant_id > 150 AND created_at > '2025-12-29'

-- name: index_two_lists
SELECT id FROM follows WHERE follower_id IN (1, 2, 3) AND followee_id IN (1, 2, 3)

-- name: index_list_then_order
SELECT id FROM orders WHERE tenant_id IN (1, 2) ORDER BY tenant_id, created_at LIMIT 10

-- name: index_null_then_order
SELECT id FROM comments WHERE parent_id IS NULL ORDER BY id DESC LIMIT 10

-- name: index_or_with_order
SELECT id FROM orders WHERE user_id = 700 OR coupon = 'SAVE7' ORDER BY created_at DESC LIMIT 5

-- name: index_or_of_subqueries
SELECT id FROM orders WHERE user_id = (SELECT id FROM users WHERE email = 'User700@mail0.example') OR id = (SELECT max(id) FROM orders)

-- name: index_or_on_partitions
SELECT id FROM events WHERE user_id = 700 OR id = 5

-- name: index_or_null
SELECT id FROM users WHERE last_login IS NULL AND tenant_id = 150 OR last_login < '2025-02-01'

-- name: index_regular_expression
SELECT id FROM users WHERE email ~ '^User123'

-- name: index_starts_with
SELECT id FROM users WHERE starts_with(email, 'User123')

-- name: index_ilike_of_digits
SELECT id FROM sessions WHERE token ILIKE '123%'

-- name: index_similar_to
SELECT id FROM users WHERE email SIMILAR TO 'User123%'

-- name: index_like_any_of_two
SELECT id FROM users WHERE email LIKE 'User123%' OR email LIKE 'User456%'

-- name: index_boolean_compared
SELECT id FROM orders WHERE (user_id = 700) = true

-- name: index_not_in_partial
SELECT count(*) FROM jobs WHERE state IN ('ready') AND priority = 1

-- name: index_between_symmetric
SELECT id FROM orders WHERE id BETWEEN SYMMETRIC 20 AND 10

-- name: index_stable_function
SELECT count(*) FROM orders WHERE created_at > date_trunc('day', now()) + interval '50 years'

-- name: index_order_by_cast
SELECT id FROM sessions ORDER BY token::text LIMIT 5

-- name: index_order_with_constant
SELECT id FROM orders WHERE tenant_id = 1 ORDER BY tenant_id, status = status, created_at LIMIT 0 + 5

-- name: in_columns
SELECT id FROM follows WHERE 77 IN (follower_id, followee_id)
-- name: in_columns_join
SELECT f.id FROM users u JOIN follows f ON u.id IN (f.follower_id, f.followee_id) WHERE u.email = 'User77@mail27.example'
-- name: using_mixed_page
SELECT id, title FROM posts JOIN orders USING (id) ORDER BY id LIMIT 5
-- name: union_cast_join
SELECT a.* FROM taggings g JOIN activity a ON a.id = g.taggable_id WHERE g.id = 77
-- name: view_grouped_join_expr
SELECT * FROM (SELECT u.email, count(*) n FROM users u JOIN orders o ON o.user_id = u.id GROUP BY 1) s WHERE lower(email) = 'user77@mail27.example'
-- name: view_for_share
SELECT id FROM (SELECT * FROM orders FOR SHARE) s WHERE id = 7
-- name: in_mixed_types
SELECT id FROM posts WHERE id IN (SELECT taggable_id FROM taggings WHERE tag_id = 1400 AND taggable_type = 'Post')
-- name: in_with_subquery_target
SELECT id FROM users WHERE id IN (SELECT (SELECT user_id FROM orders WHERE id = i.order_id) FROM order_items i WHERE product_id = 1500)
-- name: in_row_subquery
SELECT role FROM memberships WHERE (user_id, tenant_id) = (SELECT id, tenant_id FROM users WHERE id = 77)
-- name: exists_nullable_side
SELECT o.id FROM users u LEFT JOIN orders o ON o.user_id = u.id WHERE EXISTS (SELECT FROM order_items i WHERE i.order_id = o.id AND product_id = 1500)
-- name: keyset_row_subquery
SELECT id FROM orders WHERE (created_at, id) < (SELECT created_at, id FROM orders WHERE id = 7777) ORDER BY created_at DESC, id DESC LIMIT 25
-- name: keyset_scalar_subqueries
SELECT id FROM orders WHERE (created_at, id) < ((SELECT created_at FROM orders WHERE id = 7777), 7777) ORDER BY created_at DESC, id DESC LIMIT 25
-- name: delete_using
-- check: SELECT count(*) FROM taggings WHERE tag_id = 1
DELETE FROM taggings t USING tags WHERE tags.id = t.tag_id AND tags.name = 'no such tag'

-- name: update_from_values
-- check: SELECT sum(score) FROM posts WHERE id < 10
UPDATE posts p SET score = p.score * v.factor FROM (VALUES (1, 1), (2, 1)) v(id, factor) WHERE p.id = v.id

-- name: update_where_exists
-- check: SELECT count(*) FROM posts WHERE score = 0
UPDATE posts p SET score = score WHERE EXISTS (SELECT FROM users u WHERE u.id = p.user_id AND u.tenant_id = 150)

-- name: merge_few_rows
-- check: SELECT sum(score) FROM posts WHERE id < 10
MERGE INTO posts p USING (VALUES (1), (2)) v(id) ON p.id = v.id WHEN MATCHED THEN UPDATE SET score = p.score

-- name: locked_join_page
SELECT o.id FROM orders o JOIN users u ON u.id = o.user_id WHERE o.status = 'delivered' ORDER BY o.id LIMIT 3 FOR UPDATE OF o SKIP LOCKED

-- name: locked_through_view
SELECT id FROM (SELECT o.id FROM orders o JOIN (SELECT id, email FROM users) u ON u.id = o.user_id WHERE u.email = 'User700@mail0.example') v FOR SHARE

-- name: rollup_of_view
SELECT status, count(*) FROM (SELECT * FROM order_list) v WHERE user_id = 700 GROUP BY ROLLUP (status)

-- name: policy_with_join
-- connection: SET app.tenant_id = '1'; SET ROLE by_setting
SELECT d.id FROM users u JOIN documents d ON d.owner_id = u.id WHERE u.email = 'User700@mail0.example'

-- name: policy_either_page
-- connection: SET app.user_id = '4040'; SET ROLE by_either
SELECT id FROM documents WHERE tenant_id = 1 ORDER BY updated_at DESC LIMIT 10

-- name: policy_by_function
-- connection: SET app.user_id = '4040'; SET ROLE by_function
SELECT id FROM documents WHERE title LIKE '%Report%' ORDER BY id

-- name: function_for_each_row
-- connection: CREATE OR REPLACE FUNCTION name_of(u int) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT name FROM users WHERE id = u); END'
SELECT id, name_of(user_id) FROM orders WHERE id <= 200

-- name: update_cascade
-- before: CREATE TABLE baskets (id int PRIMARY KEY); INSERT INTO baskets SELECT generate_series(1, 200)
-- before: CREATE TABLE basket_lines (basket_id int REFERENCES baskets ON UPDATE CASCADE, n int, PRIMARY KEY (basket_id, n))
-- before: INSERT INTO basket_lines SELECT id, n FROM baskets, generate_series(1, 3) n
-- check: SELECT count(*), sum(basket_id) FROM basket_lines
-- after: DROP TABLE basket_lines, baskets
UPDATE baskets SET id = id + 1000

-- name: update_across_partitions
-- before: CREATE TABLE tasks (id int, done bool, PRIMARY KEY (id, done)) PARTITION BY LIST (done)
-- before: CREATE TABLE open_tasks PARTITION OF tasks FOR VALUES IN (false); CREATE TABLE done_tasks PARTITION OF tasks DEFAULT
-- before: INSERT INTO tasks SELECT generate_series(1, 200), false
-- check: SELECT count(*), sum(id) FROM done_tasks
-- after: DROP TABLE tasks
UPDATE tasks SET done = true
