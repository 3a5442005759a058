#!/usr/bin/env python3
"""Times statements on many rows, and the longest wait of a second client that repeats SELECT 1 meanwhile.

A Quorate node runs with --cores 1, so that both clients share its thread. Systems alternate; medians count.
"""

import argparse
import os
import re
import statistics
import subprocess
import threading
import time
from collections import defaultdict

import systems

SETUP = "CREATE TABLE a (id int PRIMARY KEY, k int, c text); CREATE TABLE b (id int PRIMARY KEY, k int)"
STATEMENTS = [
    "INSERT INTO a SELECT i, i::bigint * 7919 % {rows}, repeat('x', 100) FROM generate_series(1, {rows}) i",
    "CREATE INDEX ON a (k)",
    "INSERT INTO b SELECT id, k FROM a",
    "SELECT count(*) FROM a WHERE NOT EXISTS (SELECT FROM b WHERE b.id = a.k)",
    "SELECT count(*) FROM (SELECT * FROM a ORDER BY k % 1000, c OFFSET 0) s",
    "SELECT count(*) FROM (SELECT FROM a FOR UPDATE) s",
    "UPDATE a SET k = k + 1 WHERE id <= {rows} / 10",
    "UPDATE a SET k = k + 1",
    "INSERT INTO b SELECT id, k FROM a ON CONFLICT (id) DO UPDATE SET k = excluded.k",
    "DELETE FROM a",
]
AFTERMATH_SECONDS = 0.3  # in which rows are published and locks released
PROBE_PAUSE_SECONDS = 0.001


class Client:
    def __init__(self, url: str) -> None:
        self.psql = subprocess.Popen(["psql", "-XqAt", "-v", "ON_ERROR_STOP=1", url], text=True,
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.ask("\\timing on\nSELECT 1")

    def ask(self, sql: str) -> float:
        """Milliseconds, as psql counts them."""
        assert self.psql.stdin is not None and self.psql.stdout is not None
        print(sql + ";", file=self.psql.stdin, flush=True)
        for line in self.psql.stdout:
            if took := re.match(r"Time: ([\d.]+) ms", line):
                return float(took[1])
        raise SystemExit(f"failed: {sql}")


def measure(worker: Client, prober: Client, sql: str) -> tuple[float, float]:
    waits: list[float] = []
    done = threading.Event()

    def probe() -> None:
        while not done.wait(PROBE_PAUSE_SECONDS):
            waits.append(prober.ask("SELECT 1"))

    probing = threading.Thread(target=probe, daemon=True)
    probing.start()
    took = worker.ask(sql)
    time.sleep(AFTERMATH_SECONDS)
    done.set()
    probing.join()
    return took, max(waits)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench large", description=__doc__)
    parser.add_argument("--systems", default="pg,q1", help="as in compare")
    parser.add_argument("--rows", type=int, default=100_000)
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    os.environ["QUORATE_CORES"] = "1"
    names = args.systems.split(",")
    statements = [sql.format(rows=args.rows) for sql in STATEMENTS]
    runs: dict[tuple[str, str], list[tuple[float, float]]] = defaultdict(list)
    for name in names * args.rounds:
        with systems.running(name) as system:
            url = system.urls().split(",")[0]
            subprocess.run(["psql", "-Xq", url, "-c", SETUP], check=True)
            worker, prober = Client(url), Client(url)
            for sql in statements:
                runs[sql, name].append(measure(worker, prober, sql))
                worker.ask("ANALYZE")
            for client in (worker, prober):
                client.psql.communicate()
    print("| statement |" + "".join(f" {name}, ms | longest wait |" for name in names))
    print("|---" * (1 + 2 * len(names)) + "|")
    for sql in statements:
        cells = [statistics.median(figures) for name in names for figures in zip(*runs[sql, name])]
        print(f"| `{sql}` |" + "".join(f" {cell:,.0f} |" for cell in cells))


if __name__ == "__main__":
    main()
