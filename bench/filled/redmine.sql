-- There are 300 projects in 30 trees, 2,000 users and 60,000 issues. User 101 is the busiest, and reads the pages.
INSERT INTO users (id, login, hashed_password, salt, firstname, lastname, status, type, language, created_on)
SELECT 100 + i, 'user' || i, hashed_password, salt, 'First' || i, 'Last' || i, 1, 'User', 'en', pg_temp.moment(i, 2000)
FROM generate_series(1, 2000) i, users WHERE login = 'admin';
INSERT INTO email_addresses (user_id, address, is_default, created_on, updated_on)
SELECT id, login || '@example.invalid', true, created_on, created_on FROM users WHERE id > 100;
INSERT INTO projects (id, name, identifier, is_public, parent_id, lft, rgt, created_on, updated_on)
SELECT i, 'Project ' || i, 'p' || i, i % 3 = 1, nullif(root, i), CASE i WHEN root THEN 2 * i - 1 ELSE 2 * i - 2 END,
  CASE i WHEN root THEN 2 * i + 18 ELSE 2 * i - 1 END, '2024-01-01', '2024-01-01'
FROM generate_series(1, 300) i, LATERAL (SELECT i - (i - 1) % 10 AS root) r;
INSERT INTO enabled_modules (project_id, name)
SELECT id, unnest('{issue_tracking,time_tracking,news,wiki,calendar,gantt}'::text[]) FROM projects;
INSERT INTO projects_trackers SELECT p.id, t.id FROM projects p, trackers t;
INSERT INTO members (user_id, project_id, created_on)
SELECT DISTINCT 100 + pg_temp.skewed(i, 1, 2000), pg_temp.skewed(i, 2, 300), date '2024-01-01'
FROM generate_series(1, 3000) i ORDER BY 1, 2;
INSERT INTO member_roles (member_id, role_id) SELECT id, 3 + id % 3 FROM members;
INSERT INTO versions (id, project_id, name, status, effective_date, created_on, updated_on)
SELECT i, (i + 4) / 5, 'v' || i, CASE i % 5 WHEN 0 THEN 'open' ELSE 'closed' END, date '2024-01-01' + i % 365,
  '2024-01-01', '2024-01-01' FROM generate_series(1, 1500) i;
INSERT INTO issues (id, project_id, tracker_id, subject, description, status_id, priority_id, author_id, assigned_to_id,
  fixed_version_id, created_on, updated_on, start_date, due_date, estimated_hours, root_id, lft, rgt, is_private)
SELECT i, p, pg_temp.skewed(i, 4, 3), pg_temp.words(i, 5), repeat(pg_temp.words(i, 7) || '. ', 6),
  CASE WHEN pg_temp.even(i, 9, 60000) * 4 < i THEN pg_temp.skewed(i, 10, 4) ELSE 5 END, pg_temp.even(i, 11, 5),
  100 + pg_temp.skewed(i, 12, 2000), CASE WHEN i % 4 > 0 THEN 100 + pg_temp.skewed(i, 13, 2000) END,
  CASE WHEN i % 7 = 0 THEN p * 5 - i % 5 END, t, t + i % 50 * interval '1 day', t, t::date + 7, i % 8, i, 1, 2,
  i % 97 = 0
FROM generate_series(1, 60000) i, pg_temp.skewed(i, 3, 300) p, pg_temp.moment(i, 60000) t;
INSERT INTO journals (id, journalized_id, journalized_type, user_id, notes, created_on)
SELECT i, CASE WHEN i % 1000 = 0 THEN 1 ELSE pg_temp.even(i, 14, 60000) END, 'Issue', 100 + pg_temp.skewed(i, 15, 2000),
  CASE WHEN i % 2 = 0 THEN pg_temp.words(i, 16) ELSE '' END, pg_temp.moment(i, 120000)
FROM generate_series(1, 120000) i;
INSERT INTO journal_details (journal_id, property, prop_key, old_value, value)
SELECT id, 'attr', CASE id % 3 WHEN 0 THEN 'status_id' ELSE 'done_ratio' END, '1', '2' FROM journals;
INSERT INTO custom_fields (id, type, name, field_format, is_for_all, is_filter, searchable, position)
VALUES (1, 'IssueCustomField', 'Customer', 'string', true, true, true, 1);
INSERT INTO custom_fields_trackers SELECT 1, id FROM trackers;
INSERT INTO custom_values (customized_type, customized_id, custom_field_id, value)
SELECT 'Issue', id, 1, 'customer' || pg_temp.skewed(id, 18, 500) FROM issues;
INSERT INTO watchers (watchable_type, watchable_id, user_id)
SELECT 'Issue', id, 100 + pg_temp.skewed(id, 19, 2000) FROM issues WHERE id % 2 = 0;
INSERT INTO issue_relations (issue_from_id, issue_to_id, relation_type)
SELECT id - 7, id, CASE id % 30 WHEN 0 THEN 'blocks' ELSE 'relates' END FROM issues WHERE id % 10 = 0;
INSERT INTO time_entries (project_id, issue_id, user_id, author_id, hours, activity_id, spent_on, tyear, tmonth, tweek,
  created_on, updated_on)
SELECT project_id, id, u, u, 1 + i % 8 / 2.0, 8 + i % 2, t, 2024, extract(month FROM t), extract(week FROM t), t, t
FROM generate_series(1, 40000) i JOIN issues ON id = pg_temp.even(i, 20, 60000), pg_temp.moment(i, 40000) t,
  LATERAL (SELECT 100 + pg_temp.skewed(i, 21, 2000) AS u) x ORDER BY i;
