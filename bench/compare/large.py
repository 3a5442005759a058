#!/usr/bin/env python3
"""Times statements on many rows, and the longest wait of a second client that repeats SELECT 1 meanwhile.

A Quorate node runs with --cores 1, so that both clients share its thread. CPU time is that of all
server processes, until they are idle again. Quorate's checkpoints are shown apart as well: one may write
the rows of earlier statements. Systems alternate; medians count.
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

SETUP = """
CREATE TABLE a (id int PRIMARY KEY, k int, price numeric(10, 2), c text);
CREATE TABLE b (id int PRIMARY KEY, k int);
CREATE TABLE queue (id int PRIMARY KEY, c text)"""
# Parallel workers and autovacuum would be counted for whichever statement runs beside them.
POSTGRES_SETUP = ["SET max_parallel_workers_per_gather = 0", "SET max_parallel_maintenance_workers = 0",
                  "SET work_mem = '64MB'"] + [f"ALTER TABLE {t} SET (autovacuum_enabled = off)"
                                              for t in ("a", "b", "queue")]
NEXT_JOB = "DELETE FROM queue WHERE id = (SELECT id FROM queue ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED)"
# Each has a name and statements. Those without a name only prepare the next.
CASES = [
    ("INSERT from generate_series", ["INSERT INTO a SELECT i, i::bigint * 7919 % {rows}, "
                                     "i::bigint * 104729 % 1000003 / 100.0, "
                                     "repeat('x', 100) FROM generate_series(1, {rows}) i"]),
    ("INSERT from a table", ["INSERT INTO b SELECT id, k FROM a"]),
    ("", ["VACUUM ANALYZE"]),
    ("count", ["SELECT count(*) FROM a"]),
    ("ORDER BY two keys", ["SELECT count(*) FROM (SELECT * FROM a ORDER BY k % 1000, c OFFSET 0) s"]),
    ("ORDER BY numeric", ["SELECT count(*) FROM (SELECT id FROM a ORDER BY price OFFSET 0) s"]),
    ("top 10", ["SELECT * FROM a ORDER BY price DESC LIMIT 10"]),
    ("groups of 10 rows", ["SELECT max(n), max(s) FROM (SELECT count(*) n, sum(id) s FROM a GROUP BY k / 10) g"]),
    ("join", ["SELECT sum(b.k) FROM a JOIN b ON b.id = a.k"]),
    ("NOT EXISTS", ["SELECT count(*) FROM a WHERE NOT EXISTS (SELECT FROM b WHERE b.id = a.k)"]),
    ("FOR UPDATE", ["SELECT count(*) FROM (SELECT FROM a FOR UPDATE) s"]),
    ("CREATE INDEX", ["CREATE INDEX ON a (k)"]),
    ("UPDATE of an indexed column in a tenth", ["UPDATE a SET k = k + 1 WHERE id <= {rows} / 10"]),
    ("the same in all rows", ["UPDATE a SET k = k + 1"]),
    ("", ["VACUUM ANALYZE"]),
    ("upsert", ["INSERT INTO b SELECT id, k FROM a ON CONFLICT (id) DO UPDATE SET k = excluded.k"]),
    ("DELETE and VACUUM", ["DELETE FROM a", "VACUUM a"]),
    ("", ["INSERT INTO queue SELECT i, 'job' FROM generate_series(1, {rows} / 5 + 1000) i", "ANALYZE queue",
          "DELETE FROM queue WHERE id <= {rows} / 5"]),
    ("200 jobs of a queue behind a fifth as many dead rows", [NEXT_JOB] * 200),
]
# Rows are published and locks released after the answer. A server that uses less of a core is idle.
IDLE_SECONDS, IDLE_SHARE, IDLE_WAITS_MAX = 0.2, 0.1, 100
PROBE_PAUSE_SECONDS = 0.005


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


def cpu_when_idle(system: systems.System) -> float:
    cpu: float = system.cpu()
    for _ in range(IDLE_WAITS_MAX):
        time.sleep(IDLE_SECONDS)
        before, cpu = cpu, system.cpu()
        if cpu - before < IDLE_SECONDS * IDLE_SHARE:
            break
    return cpu


def checkpoint_ms(system: systems.System) -> float:
    return float(system.counters()["checkpoint_cpu_microseconds"] / 1000) if isinstance(system, systems.Quorate) else 0


def measure(system: systems.System, worker: Client, prober: Client, statements: list[str]) -> tuple[float, ...]:
    """Time, CPU time, that of checkpoints, and longest wait, in ms."""
    waits: list[float] = []
    done = threading.Event()

    def probe() -> None:
        while not done.wait(PROBE_PAUSE_SECONDS):
            waits.append(prober.ask("SELECT 1"))

    probing = threading.Thread(target=probe, daemon=True)
    before, checkpoints_before = system.cpu(), checkpoint_ms(system)
    probing.start()
    took = sum(worker.ask(sql) for sql in statements)
    time.sleep(IDLE_SECONDS)
    done.set()
    probing.join()
    cpu = 1000 * (cpu_when_idle(system) - before)
    return took, cpu, checkpoint_ms(system) - checkpoints_before, max(waits, default=0)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench large", description=__doc__)
    parser.add_argument("--systems", default="pg,q1", help="as in compare")
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    os.environ["QUORATE_CORES"] = "1"
    names = args.systems.split(",")
    runs: dict[tuple[str, str], list[tuple[float, ...]]] = defaultdict(list)
    for name in names * args.rounds:
        with systems.running(name) as system:
            url = system.urls().split(",")[0]
            subprocess.run(["psql", "-Xq", url, "-c", SETUP], check=True)
            worker, prober = Client(url), Client(url)
            for sql in POSTGRES_SETUP if name.startswith("pg") else []:
                worker.ask(sql)
            for case, statements in CASES:
                texts = [sql.format(rows=args.rows) for sql in statements]
                runs[case, name].append(measure(system, worker, prober, texts))
            for client in (worker, prober):
                client.psql.communicate()
    print("| statement |" + "".join(f" {name}, ms | CPU, ms | of it checkpoints | longest wait |" for name in names))
    print("|---" * (1 + 4 * len(names)) + "|")
    for case in (case for case, _ in CASES if case):
        cells = [statistics.median(figures) for name in names for figures in zip(*runs[case, name])]
        print(f"| {case} |" + "".join(f" {cell:,.0f} |" for cell in cells))


if __name__ == "__main__":
    main()
