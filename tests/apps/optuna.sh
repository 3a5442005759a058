#!/bin/bash
# Optuna (Python, SQLAlchemy): four processes search for parameters in one study, and take queued trials from each other.
. "$(dirname "$0")/lib.bash"
from_conda optuna python=3.12 optuna=4.8 psycopg2
begin
use() { timeout 400 "$APPS_DIR/optuna/bin/python" -c "
import optuna
storage = '${URL/postgresql/postgresql+psycopg2}'
def loss(trial):
    x = trial.suggest_float('x', -5, 5)
    trial.report(float('nan'), 0); trial.report(x, 1); trial.set_user_attr('who', 'Åsa')
    return (x - 2) ** 2 + trial.suggest_categorical('bias', [0, 1])
$1"; }
migrate "create a study" use "
study = optuna.create_study(storage=storage, study_name='demo')
for x in range(-3, 3): study.enqueue_trial({'x': x, 'bias': 0})"
step "four workers" at_once use "
optuna.load_study(storage=storage, study_name='demo', sampler=optuna.samplers.RandomSampler()).optimize(loss, n_trials=8)"
step "each trial has its own number" equal "$(sql -c "SELECT count(*), count(DISTINCT number) FROM trials WHERE state = 'COMPLETE'")" "32|32"
step "the best trial, a copy, and deletion" use "
assert optuna.load_study(storage=storage, study_name='demo').best_params == {'x': 2, 'bias': 0}
optuna.copy_study(from_study_name='demo', from_storage=storage, to_storage=storage, to_study_name='copy')
optuna.delete_study(study_name='demo', storage=storage)
assert [s.n_trials for s in optuna.get_all_study_summaries(storage)] == [32]"
finish
