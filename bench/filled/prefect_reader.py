"""Evaluates a line of prefect.pages for each line of its input, and answers with one line."""

import hashlib
import sys
import uuid
from typing import Any

from fastapi.testclient import TestClient
from prefect.server.api.server import create_api_app

START, END = "2024-06-01T00:00:00Z", "2024-06-08T00:00:00Z"
WEEK = {"history_start": START, "history_end": END, "history_interval_seconds": 6 * 3600}
YEAR = {"occurred": {"since": "2024-01-01T00:00:00Z", "until": "2025-01-01T00:00:00Z"}}
FAILED = {"state": {"type": {"any_": ["FAILED"]}}}


def ids(kind: str, first: int, last: int) -> list[str]:
    """These are the values of pg_temp.id in common.sql."""
    return [str(uuid.UUID(hashlib.md5(f"{kind}{i}".encode()).hexdigest())) for i in range(first, last + 1)]


def only(kind: str, i: int) -> dict[str, Any]:
    return {"id": {"any_": ids(kind, i, i)}}


def get(path: str) -> Any:
    return web.get(path).raise_for_status().json()


def post(path: str, **body: Any) -> Any:
    return web.post(path, json=body).raise_for_status().json()


with TestClient(create_api_app()) as web:
    print("ready", flush=True)
    for line in sys.stdin:
        try:
            answer = repr(eval(line))
        except Exception as e:
            answer = f"ERROR {e!r}"
        print(*answer.split(), flush=True)
