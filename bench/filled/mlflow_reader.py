"""Evaluates a line of mlflow.pages for each line of its input, and answers with one line."""

import sys

import mlflow

c = mlflow.MlflowClient()
store = c._tracking_client.store
print("ready", flush=True)
for line in sys.stdin:
    try:
        answer = repr(eval(line))
    except Exception as e:
        answer = f"ERROR {e}"
    print(*answer.split(), flush=True)
