#!/bin/bash
# Prefect's server (Python, asyncpg, Alembic): migrate, then flow runs through its HTTP API, four clients at once.
. "$(dirname "$0")/lib.bash"
from_conda prefect prefect=3.6.23 sqlalchemy=2.0 greenlet
begin
export PATH=$APPS_DIR/prefect/bin:$PATH PREFECT_HOME=$WORK PREFECT_SERVER_ANALYTICS_ENABLED=false PREFECT_SERVER_UI_ENABLED=false
export PREFECT_API_DATABASE_CONNECTION_URL=${URL/postgresql/postgresql+asyncpg}
migrate "prefect server database upgrade" timeout 500 prefect server database upgrade -y
serve server.log prefect server start --host 127.0.0.1 --port "$PORT" --analytics-off
must "start" wait_http "http://127.0.0.1:$PORT/api/health" 200
step "flows, runs and their history" py - <<'PY'
from web import *
c = lambda p, b: Client()('POST', '/api' + p, b)
flow = c('/flows/', {'name': 'demo', 'tags': ['a']})['id']
def run(i):
    r = c('/flow_runs/', {'flow_id': flow, 'name': f'run-{i}', 'tags': ['a'], 'state': {'type': 'PENDING'}})['id']
    c(f'/flow_runs/{r}/set_state', {'state': {'type': 'RUNNING'}})
    c('/task_runs/', {'flow_run_id': r, 'task_key': 't', 'dynamic_key': '0'})
    c(f'/flow_runs/{r}/set_state', {'state': {'type': 'COMPLETED'}})
check('one run', lambda: run(99))
check('deployment', lambda: c('/deployments/', {'name': 'd', 'flow_id': flow, 'schedules': [{'schedule': {'interval': 3600}}]}))
check('filter', lambda: len(c('/flow_runs/filter', {'flow_runs': {'tags': {'all_': ['a']}, 'name': {'like_': 'RUN-9'}}})) == 1)
check('history', lambda: c('/flow_runs/history', {'history_start': '2020-01-01T00:00:00Z', 'history_end': '2040-01-01T00:00:00Z', 'history_interval_seconds': 86400 * 365}))
check('events', lambda: c('/events/filter', {}))
together('runs', run, 24)
done()
PY
finish
