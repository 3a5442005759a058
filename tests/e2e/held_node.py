"""Tells whether statements hold up a node, for long_statements.py and large_arguments.py."""

import os
import re
import urllib.request
from typing import Any

import psycopg2

SLOWER = int(os.environ.get("QUORATE_SLOWER", "1"))
# The processor time of one step of a reactor, which other load on the machine does not change.
BLOCKED_MS_MAX = 100 * SLOWER
# From a cancel or a timeout to the error.
LATE_SECONDS_MAX = 1.0 * SLOWER
CANCELED = "57014"


class Node:
    def __init__(self, port: str, http: str) -> None:
        self.port, self.http = port, http
        self.blocked = 0

    def connect(self) -> Any:
        connection = psycopg2.connect(host="127.0.0.1", port=self.port, user="postgres", client_encoding="UTF8")
        connection.autocommit = True
        return connection.cursor()

    def get(self, path: str, seconds: float) -> str:
        with urllib.request.urlopen(f"http://{self.http}{path}", timeout=seconds) as response:
            return str(response.read().decode())

    def blocked_ms(self) -> int:
        """Of the steps over 100 ms since the last call."""
        found = re.search(r"^quorate_reactor_blocked_milliseconds_total (\d+)", self.get("/metrics", 60), re.M)
        assert found, "the node does not count long steps"
        before, self.blocked = self.blocked, int(found[1])
        return self.blocked - before


def state_of(cursor: Any, query: str) -> str:
    """The SQLSTATE that the query ends with."""
    try:
        cursor.execute(query)
        return "00000"
    except psycopg2.Error as e:
        return str(e.pgcode or "08006")
