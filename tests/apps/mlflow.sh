#!/bin/bash
# MLflow's tracking store (Python, SQLAlchemy, Alembic): runs, metrics, search, four writers at once.
. "$(dirname "$0")/lib.bash"
from_conda mlflow python=3.12 mlflow-skinny=3.10.1 alembic sqlalchemy psycopg2 pandas
begin
export MLFLOW_DISABLE_TELEMETRY=true MLFLOW_TRACKING_URI=${URL/postgresql/postgresql+psycopg2} PYTHONPATH=$HERE:$WORK
use() { timeout 400 "$APPS_DIR/mlflow/bin/python" -X "pycache_prefix=$APPS_DIR/pyc" -c "
from web import *
import mlflow
c = mlflow.MlflowClient()
$1
done()"; }
migrate "first use: Alembic migrations" use "c.search_experiments()"
migrated=$SECONDS
step "one user" use "
e = c.create_experiment('demo'); r = c.create_run(e).info.run_id
check('log', lambda: [c.log_param(r, 'rate', 0.1), c.set_tag(r, 'who', 'ada'), c.log_metric(r, 'odd', float('nan'))] + [c.log_metric(r, 'loss', 1 / (s + 1), step=s) for s in range(5)])
check('history', lambda: len(c.get_metric_history(r, 'loss')) == 5)
check('search', lambda: len(c.search_runs([e], \"metrics.loss < 0.5 and tags.who ILIKE 'A%'\", order_by=['metrics.loss DESC'])) == 1)
check('a long tag', lambda: c.set_tag(r, 'é' * 250, 'x'))
check('delete and restore', lambda: [c.set_terminated(r), c.delete_experiment(e), c.restore_experiment(e)])"
step "four writers at once" use "
e = c.create_experiment('many')
def own(i):
    r = c.create_run(e).info.run_id
    for s in range(5): c.log_metric(r, 'loss', s, step=s)
    c.log_param(r, 'i', i); c.set_terminated(r)
together('a run each', own, 24)
r = c.create_run(e).info.run_id; c.log_metric(r, 'loss', 0)
together('one metric of one run', lambda i: c.log_metric(r, 'loss', i, step=i + 1), 100)"
sleep $((migrated + 50 > SECONDS ? migrated + 50 - SECONDS : 0))   # old row versions have been cleaned up by then
step "it still starts 50 s after the migration" use "c.search_experiments()"
finish
