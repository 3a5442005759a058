-- There are 300 experiments with 20,000 runs, and 20,000 traces. One run has a metric with 20,000 steps.
INSERT INTO experiments (experiment_id, name, artifact_location, lifecycle_stage, creation_time, last_update_time)
SELECT i, 'experiment ' || i, '/none', 'active', 1704067200000 + i, 1704067200000 + i FROM generate_series(1, 300) i;
INSERT INTO experiment_tags SELECT 'team', 'team' || pg_temp.skewed(i, 1, 20), i FROM generate_series(1, 300) i;
CREATE TEMP VIEW r AS
SELECT i, md5(i::text) AS run, 1704067200000 + i * 1000000::bigint AS t FROM generate_series(1, 20000) i;
INSERT INTO runs (run_uuid, name, source_type, user_id, status, start_time, end_time, lifecycle_stage, artifact_uri,
  experiment_id)
SELECT run, 'run-' || i, 'LOCAL', 'user' || pg_temp.skewed(i, 2, 50),
  CASE i % 20 WHEN 0 THEN 'FAILED' ELSE 'FINISHED' END, t, t + 60000,
  CASE i % 50 WHEN 49 THEN 'deleted' ELSE 'active' END, '/none', pg_temp.skewed(i, 3, 300) FROM r;
INSERT INTO params SELECT key, 'v' || pg_temp.skewed(i, n, n), run
FROM r, (VALUES ('model', 8), ('rate', 20), ('batch', 5), ('depth', 30), ('seed', 10000)) p (key, n);
INSERT INTO tags SELECT key, value, run FROM r, LATERAL (VALUES ('mlflow.runName', 'run-' || i),
  ('mlflow.user', 'user' || pg_temp.skewed(i, 2, 50)), ('mlflow.parentRunId', md5((i - i % 20)::text))) t (key, value);
INSERT INTO latest_metrics SELECT key, pg_temp.share(i, length(key)), t, 1, false, run
FROM r, unnest('{loss,accuracy,f1,val_accuracy}'::text[]) key;
INSERT INTO metrics SELECT key, value, timestamp, run_uuid, step, false FROM latest_metrics
UNION ALL SELECT 'loss', 1.0 / i, t, md5('1'), i + 1, false FROM r;
INSERT INTO datasets SELECT md5('d' || e), e, 'data' || e, 'digest', 'local', '{}' FROM generate_series(1, 300) e;
INSERT INTO inputs SELECT md5('i' || run_uuid), 'DATASET', md5('d' || experiment_id), 'RUN', run_uuid FROM runs;
INSERT INTO registered_models SELECT 'model' || i, i, i FROM generate_series(1, 500) i;
INSERT INTO registered_model_tags SELECT 'team', 'team' || i % 20, 'model' || i FROM generate_series(1, 500) i;
INSERT INTO model_versions (name, version, creation_time, last_updated_time, current_stage, source, run_id, status)
SELECT 'model' || pg_temp.skewed(i, 4, 500), i, t, t, CASE i % 10 WHEN 0 THEN 'Production' ELSE 'None' END, '/none',
  run, 'READY' FROM r WHERE i <= 5000;
INSERT INTO model_version_tags SELECT 'checked', (version % 9 = 0)::text, name, version FROM model_versions;
INSERT INTO trace_info SELECT 'tr-' || run, pg_temp.skewed(i, 6, 300), t, pg_temp.even(i, 7, 9000),
  CASE i % 30 WHEN 0 THEN 'ERROR' ELSE 'OK' END FROM r;
INSERT INTO trace_tags SELECT 'mlflow.traceName', 'step' || pg_temp.skewed(i, 9, 40), 'tr-' || run FROM r;
INSERT INTO trace_request_metadata SELECT 'mlflow.sourceRun', md5((i / 10)::text), 'tr-' || run FROM r;
