-- There are 300 flows with 600 deployments, 30,000 flow runs, 60,000 task runs, 100,000 log lines and 30,000 events.
INSERT INTO flow (id, name) SELECT pg_temp.id('flow', i), 'flow-' || i FROM generate_series(1, 300) i;
INSERT INTO work_pool (id, name, type) VALUES (pg_temp.id('pool', 1), 'pool', 'process');
INSERT INTO work_queue (id, name, priority, work_pool_id)
SELECT pg_temp.id('queue', i), 'queue-' || i, i + 1, pg_temp.id('pool', 1) FROM generate_series(0, 9) i;
INSERT INTO deployment (id, name, flow_id, work_queue_id)
SELECT pg_temp.id('deployment', i), 'deployment-' || i, pg_temp.id('flow', (i + 1) / 2), pg_temp.id('queue', i % 10)
FROM generate_series(1, 600) i;
-- Scheduled runs lie far in the future, because the lateness of an overdue run would differ in each answer.
CREATE TEMP VIEW run AS
SELECT i, pg_temp.id('run', i) AS id, pg_temp.skewed(i, 1, 600) AS d, initcap(s) AS state,
  pg_temp.moment(i, 30000) + (i > 29700)::int * interval '100 years' AS t,
  s::state_type AS type, pg_temp.even(i, 2, 600) * interval '1 s' AS took
FROM generate_series(1, 30000) i,
  LATERAL (SELECT CASE WHEN i > 29700 THEN 'SCHEDULED' WHEN i % 17 = 0 THEN 'FAILED' ELSE 'COMPLETED' END AS s) x;
-- Runs and their states refer to each other, so one statement inserts both.
WITH states AS (
  INSERT INTO flow_run_state (id, type, name, timestamp, flow_run_id, state_details)
  SELECT id, type, state, t, id, jsonb_build_object('scheduled_time', t) FROM run
  UNION ALL SELECT pg_temp.id('s', i), 'PENDING', 'Pending', t - took, id, '{}' FROM run)
INSERT INTO flow_run (id, name, flow_id, deployment_id, work_queue_id, tags, state_id, state_type, state_name,
  state_timestamp, expected_start_time, next_scheduled_start_time, start_time, end_time, total_run_time)
SELECT id, 'run-' || i, pg_temp.id('flow', (d + 1) / 2), pg_temp.id('deployment', d), pg_temp.id('queue', d % 10),
  jsonb_build_array('tag' || pg_temp.skewed(i, 3, 50)), id, type, state, t, t, CASE WHEN i > 29700 THEN t END,
  CASE WHEN i <= 29700 THEN t END, CASE WHEN i <= 29700 THEN t + took END, took FROM run;
CREATE TEMP VIEW task AS
SELECT k, pg_temp.id('task', k) AS task, t + k * interval '1 ms' AS at, run.*
FROM generate_series(1, 60000) k JOIN run ON i = CASE WHEN k % 30 = 0 THEN 1 ELSE pg_temp.even(k, 4, 29700) END;
WITH states AS (
  INSERT INTO task_run_state (id, type, name, timestamp, task_run_id) SELECT task, type, state, at, task FROM task)
INSERT INTO task_run (id, name, task_key, dynamic_key, flow_run_id, state_id, state_type, state_name, state_timestamp,
  expected_start_time, start_time, end_time, total_run_time)
SELECT task, 'task-' || k, 'step' || k % 20, k, id, task, type, state, at, at, at, at + took, took FROM task;
INSERT INTO log (id, name, level, flow_run_id, message, timestamp)
SELECT pg_temp.id('log', i), 'prefect.flow_runs', 10 + 10 * pg_temp.skewed(i, 5, 3),
  pg_temp.id('run', pg_temp.skewed(i, 6, 29700)), pg_temp.words(i, 7), pg_temp.moment(i, 100000)
FROM generate_series(1, 100000) i;
INSERT INTO events (id, occurred, received, recorded, event, resource_id, resource, related, payload)
SELECT id, t, t, t, 'prefect.flow-run.' || state, 'prefect.flow-run.' || id,
  jsonb_build_object('prefect.resource.id', 'prefect.flow-run.' || id), jsonb_build_array(jsonb_build_object(
    'prefect.resource.id', 'prefect.deployment.' || d, 'prefect.resource.role', 'deployment')), '{}' FROM run;
INSERT INTO event_resources (id, event_id, occurred, resource_id, resource_role, resource)
SELECT md5(role || id)::uuid, id, occurred, r ->> 'prefect.resource.id', role, '{}'
FROM events, LATERAL (VALUES ('', resource), ('deployment', related -> 0)) x (role, r);
