#!/bin/bash
# Apache Airflow 3 (Python, SQLAlchemy, Alembic): migrate, then a scheduler runs a small DAG with parallel tasks.
. "$(dirname "$0")/lib.bash"
from_conda airflow apache-airflow-core=3.1.8 psycopg2 asyncpg sqlalchemy=2.0 greenlet
begin
export PATH=$APPS_DIR/airflow/bin:$PATH AIRFLOW_HOME=$WORK no_proxy='*' PYTHONWARNINGS=ignore
export AIRFLOW__DATABASE__SQL_ALCHEMY_CONN=${URL/postgresql/postgresql+psycopg2} AIRFLOW__CORE__LOAD_EXAMPLES=False AIRFLOW__CORE__PARALLELISM=3
export AIRFLOW__CORE__EXECUTION_API_SERVER_URL=http://127.0.0.1:$PORT/execution/ AIRFLOW__API_AUTH__JWT_SECRET=only-for-this-test-only-for-this-test
export AIRFLOW__API__BASE_URL=http://127.0.0.1:$PORT AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS=True AIRFLOW__LOGGING__COLORED_CONSOLE_LOG=False
mkdir dags; cat >dags/fan.py <<'PY'
from airflow.sdk import dag, task

@dag(schedule=None, is_paused_upon_creation=False)
def fan():
    @task
    def square(n): return n * n
    @task
    def total(parts): assert sum(parts) == 14
    total(square.expand(n=[1, 2, 3]))
fan()
PY
migrate "airflow db migrate" timeout 150 airflow db migrate
must "read the DAG" timeout 200 airflow dags reserialize
serve api.log airflow api-server --host 127.0.0.1 --port "$PORT" --workers 1
serve scheduler.log airflow scheduler --skip-serve-logs
must "start" wait_http "http://127.0.0.1:$PORT/api/v2/monitor/health" 200
step "variables, three runs, the pages' queries" py - <<'PY'
from web import *
c = Client(Authorization='Bearer ' + Client()('GET', '/auth/token')['access_token']); D = '/api/v2/dags/fan'
check('variable', lambda: c('POST', '/api/v2/variables', {'key': 'k', 'value': 'v'}))
together('trigger', lambda i: c('POST', D + '/dagRuns', {'dag_run_id': f'r{i}', 'logical_date': None}), 3)
for _ in range(50):
    states = [r['state'] for r in c('GET', D + '/dagRuns')['dag_runs']]
    if not {'queued', 'running'} & set(states): break
    time.sleep(3)
print('# runs:', *states, '; tasks:', dict(collections.Counter(t['state'] for t in c('GET', D + '/dagRuns/~/taskInstances')['task_instances'])))
check('all runs succeed', lambda: states == ['success'] * 3)
for p in '/api/v2/dags /api/v2/eventLogs /api/v2/pools /api/v2/dagStats /ui/dags /ui/dashboard/dag_stats /ui/grid/runs/fan /ui/grid/ti_summaries/fan/r0'.split():
    check(p, lambda: c('GET', p))
done()
PY
step "the scheduler is still there" kill -0 "${PIDS[-1]}"
stop_servers
step "airflow db clean" timeout 300 airflow db clean --clean-before-timestamp 2100-01-01 --tables log,xcom,task_instance,dag_run --skip-archive -y
finish
