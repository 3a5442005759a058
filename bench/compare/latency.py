#!/usr/bin/env python3
"""Predicted and measured time of each class of statement, over the delayed links of a demo's regions.

Round trips and prediction are those of quorate.trace_consensus. The measured time is a client's median, untraced.
"""

import argparse
import itertools
import re
import statistics
import subprocess
import tempfile
import time

import systems
from large import Client

# Node 1 leads the ranges of {a} and {b}, and node 2 that of {c}. Each run takes new rows.
CLASSES = {
    "read by key": "SELECT v FROM t WHERE id = {a}",
    "scan of two ranges": "SELECT sum(v) FROM t WHERE id BETWEEN 990 AND 1010",
    "`INSERT`": "INSERT INTO t VALUES (-{a}, 0)",
    "`UPDATE` by key": "UPDATE t SET v = v + 1 WHERE id = {a}",
    "`DELETE` by key": "DELETE FROM t WHERE id = {a}",
    "upsert": "INSERT INTO t VALUES ({a}, 0) ON CONFLICT (id) DO UPDATE SET v = t.v + 1",
    "`UPDATE` in two ranges": "UPDATE t SET v = v + 1 WHERE id IN ({a}, {b})",
    "`UPDATE` at two leaseholders": "UPDATE t SET v = v + 1 WHERE id IN ({a}, {c})",
    "block of two `UPDATE`s": "BEGIN; UPDATE t SET v = 1 WHERE id = {a}; UPDATE t SET v = 2 WHERE id = {b}; COMMIT",
}
LEASES = {1: 1, 1000: 1, 2000: 2}  # by the first row of a range
SETTLE_SECONDS = 60


class Demo(systems.Demo):
    def fill(self) -> None:
        deadline = time.monotonic() + SETTLE_SECONDS
        while self.sql("SELECT min(cardinality(replicas)) FROM quorate.ranges") != "3":
            if time.monotonic() > deadline:
                raise SystemExit("the ranges do not get three replicas")
            time.sleep(0.5)
        self.sql("CREATE TABLE t (id int PRIMARY KEY, v int)")
        self.sql("INSERT INTO t SELECT generate_series(1, 3000), 0")
        self.sql("ALTER TABLE t SPLIT AT VALUES (1000), (2000)")
        for row, node in LEASES.items():
            self.sql(f"SELECT quorate.transfer_lease(quorate.range_of('t', {row}), {node})")


def traced(url: str, statements: list[str]) -> tuple[int, float]:
    """Round trips, and the predicted milliseconds."""
    command = ["psql", "-Xq", "-vON_ERROR_STOP=1", url, "-cSET quorate.trace_consensus = on"]
    notice = subprocess.run(command + [f"-c{sql}" for sql in statements], capture_output=True, text=True).stderr
    trips = re.search(r"Round Trips: (\d+)", notice)
    predicted = re.search(r"Predicted from the links: ([\d.]+)", notice)
    if not trips or "ERROR" in notice or (not predicted and trips[1] != "0"):
        raise SystemExit(f"no prediction for {statements}: {notice}")
    return int(trips[1]), float(predicted[1]) if predicted else 0


def measure(demo: Demo, args: argparse.Namespace) -> None:
    rows = itertools.count(1)

    def fresh(text: str) -> list[str]:
        row = next(rows)
        return text.format(a=row, b=1020 + row, c=2000 + row).split("; ")

    urls = {node: demo.urls().split(",")[node - 1] for node in args.nodes}
    clients = {node: Client(url) for node, url in urls.items()}
    print("| statement | client at node | round trips | predicted, ms | measured, ms |\n" + "|---" * 5 + "|")
    for (name, text), node in itertools.product(CLASSES.items(), urls):
        # The first run fills the caches of plans and ranges.
        times = [sum(map(clients[node].ask, fresh(text))) for _ in range(1 + args.rounds)][1:]
        trips, predicted = traced(urls[node], fresh(text))
        print(f"| {name} | {node} | {trips} | {predicted:.0f} | {statistics.median(times):.0f} |", flush=True)
    for client in clients.values():
        client.psql.communicate()


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench latency", description=__doc__)
    parser.add_argument("--regions", default="eu,us,asia", help="of the three nodes, as in `quorate demo`")
    parser.add_argument("--nodes", type=int, nargs="+", choices=[1, 2, 3], default=[1, 3],
                        help="where the clients connect; node 1 is the leaseholder")
    parser.add_argument("--rounds", type=int, choices=range(1, 31), metavar="1..30", default=5)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="quorate-bench-") as directory:
        demo = Demo(directory)
        try:
            demo.start("--regions", args.regions)
            demo.fill()
            measure(demo, args)
        finally:
            demo.stop()


if __name__ == "__main__":
    main()
