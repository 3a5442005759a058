#!/usr/bin/env python3
"""Measures what the comparison of CPU times cannot show. README.md describes each experiment."""

import argparse
import concurrent.futures
import contextlib
import json
import os
import statistics
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from typing import Any, Callable, Iterator

import queries
from queries import systems
from wire import Connection

AGGREGATE = "SELECT region, count(*), sum(price * quantity) FROM sales WHERE quantity > 1 GROUP BY region"
REPORT = "SELECT ol_number, count(*), sum(ol_amount) FROM order_line GROUP BY ol_number"
MIX = {"new-order": 0.45, "payment": 0.43, "order-status": 0.04, "delivery": 0.04, "stock-level": 0.04}
SETTLE_SECONDS = 60


def seconds_of(work: Callable[[], object]) -> float:
    start = time.monotonic()
    work()
    return time.monotonic() - start


def wait_for_three_replicas(system: systems.System) -> None:
    deadline = time.monotonic() + SETTLE_SECONDS
    while system.sql("SELECT min(cardinality(replicas)) FROM quorate.ranges") != "3":
        if time.monotonic() > deadline:
            raise SystemExit("the ranges do not get three replicas")
        time.sleep(0.5)


def hold_to_cores(pid: int, cores: list[int]) -> None:
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(ProcessLookupError):
            os.sched_setaffinity(int(thread), cores)


def cores(options: argparse.Namespace) -> None:
    """the time of a large aggregate on two cores against one, and its share on the store's thread"""
    usable = sorted(os.sched_getaffinity(0))
    if len(usable) < 2:
        raise SystemExit("this needs two cores")
    with systems.running("q1") as node:
        db, clock, pid = Connection(node.ports[0], "postgres"), queries.CpuClock(node), node.pids()[0]
        db.run("CREATE TABLE sales (id int PRIMARY KEY, region int, price numeric(8, 2), quantity int) "
               "WITH (autovacuum_enabled = off)")
        db.run(f"INSERT INTO sales SELECT i, i % 20, i % 997, i % 9 FROM generate_series(1, {options.rows}) i")
        db.run("CHECKPOINT")
        clock.settle()
        times: dict[int, list[float]] = {1: [], 2: []}
        before = clock.thread_seconds()
        for _ in range(options.rounds):
            for count, samples in times.items():
                hold_to_cores(pid, usable[:count])
                samples.append(seconds_of(lambda: db.run(AGGREGATE)))
        used = {thread: seconds - before.get(thread, 0) for thread, seconds in clock.thread_seconds().items()}
        store = sum(used[path] for path in used if Path(path).with_name("comm").read_text() == "store\n")
    one, two = (1000 * statistics.median(samples) for samples in times.values())
    print(f"{options.rows} rows: {one:.1f} ms on one core, {two:.1f} ms on two, ratio {two / one:.2f}")
    print(f"the store's thread has {100 * store / sum(used.values()):.1f} % of the CPU time")


@contextlib.contextmanager
def running_demo() -> Iterator[systems.System]:
    with tempfile.TemporaryDirectory(prefix="quorate-bench-") as directory:
        demo = systems.Demo(directory)
        try:
            demo.start()
            wait_for_three_replicas(demo)
            yield demo
        finally:
            demo.stop()


def delay(options: argparse.Namespace) -> None:
    """the time of each everyday query over delayed links, against what its round trips and CPU time predict"""
    cases = [case for case in queries.read_cases(queries.HERE / "shop" / "queries.sql")
             if not case.check and not case.sql.startswith("COPY")]
    options.database, options.no_analyze, options.timeout, options.set = "shop", False, 30, []
    ratios = []
    with systems.running("pg") as postgres, running_demo() as demo:
        queries.load([postgres, demo], options)
        for a, b in (1, 2), (1, 3), (2, 3):
            demo.sql(f"SELECT quorate.delay({a}, {b}, '{options.delay} ms')")
        clock = queries.CpuClock(demo)
        clock.settle()
        print(f"{'':36}{'round trips':>12}{'ms of CPU':>11}{'predicted':>11}{'measured':>11}    ratio")
        for case in cases:
            # Round trips are counted for the first line of arguments.
            case.args = case.args[:1]
            trial = queries.Trial(case, demo, options)
            trial.result_and_rows_read()
            times: list[float] = []
            cpu = clock.measure(lambda: times.extend(seconds_of(trial.send) for _ in range(options.rounds)))
            cpu_ms, measured = 1000 * cpu / options.rounds, 1000 * statistics.median(times)
            predicted = cpu_ms + 2 * options.delay * trial.round_trips
            ratios.append(measured / predicted)
            print(f"{case.name:36}{trial.round_trips:12}{cpu_ms:11.2f}{predicted:11.2f}{measured:11.2f}"
                  f"{ratios[-1]:9.2f}", flush=True)
            trial.db.close()
    within = sum(abs(ratio - 1) <= 1 / 3 for ratio in ratios)
    print(f"{within} of {len(ratios)} statements are within a third of the prediction; "
          f"ratios from {min(ratios):.2f} to {max(ratios):.2f}, median {statistics.median(ratios):.2f}")


def tpcc(port: int, options: argparse.Namespace, *arguments: str) -> str:
    url = f"postgresql://postgres@127.0.0.1:{port}/postgres"
    command = [f"{systems.BUILD}/tpcc", *arguments, "--url", url, "--warehouses", str(options.warehouses), "--quiet"]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def run_tpcc(port: int, options: argparse.Namespace) -> Any:
    with tempfile.NamedTemporaryFile("r") as report:
        tpcc(port, options, "run", "--no-wait", "--terminals", str(options.terminals),
             "--duration", str(options.seconds), "--json", report.name)
        return json.load(report)


def repeat_report(port: int, stop: threading.Event) -> int:
    db, count = Connection(port, "postgres"), 0
    while not stop.is_set():
        db.run(REPORT)
        count += 1
    db.close()
    return count


def beside(options: argparse.Namespace) -> None:
    """TPC-C's p99 and aborts, alone and beside a client that repeats a large scan"""
    with systems.running(options.system) as system, concurrent.futures.ThreadPoolExecutor() as pool:
        port = system.ports[0]
        tpcc(port, options, "load")
        queries.CpuClock(system).settle()
        print(f"{'':16}{'scans':>8}{'tx/s':>9}{'p99 of New-Order, ms':>22}{'p99 of Payment, ms':>20}{'aborted, %':>12}")
        for has_scans in (False, True) * options.rounds:
            stop = threading.Event()
            scans = pool.submit(repeat_report, port, stop) if has_scans else None
            try:
                report = run_tpcc(port, options)
            finally:
                stop.set()
            aborted = 100 * sum(report["retries"].values()) / report["transactions"]
            name, count = ("beside scans", scans.result()) if scans else ("alone", 0)
            new_order, payment = (report["kinds"][kind]["p99_ms"] for kind in ("new-order", "payment"))
            print(f"{name:16}{count:8}{report['tx_per_s']:9.0f}{new_order:22.2f}{payment:20.2f}{aborted:12.2f}",
                  flush=True)


def count_requests(cluster: systems.Quorate, count: int) -> None:
    leader = cluster.sql(f"SELECT node_id FROM quorate.nodes WHERE sql_address LIKE '%:{cluster.ports[0]}'")
    cluster.sql(f"SELECT quorate.transfer_lease(range_id, {leader}) FROM quorate.ranges")
    cluster.cluster.nodes = [cluster.cluster[2]]  # only its metrics count
    command = [f"{systems.BUILD}/tpcc", "step", "--url", cluster.urls().split(",")[1]]

    def sent_during(work: Callable[[], object]) -> tuple[int, float]:
        before, seconds = cluster.counters()["txn_requests"], seconds_of(work)
        return cluster.counters()["txn_requests"] - before, seconds

    # A node also sends requests of its own.
    idle, idle_seconds = sent_during(lambda: time.sleep(3))
    mean = 0.0
    for kind, share in MIX.items():
        steps = f"{kind} " * count
        sent, seconds = sent_during(
            lambda: subprocess.run(command, input=steps, text=True, stdout=subprocess.DEVNULL, check=True))
        each = (sent - idle * seconds / idle_seconds) / count
        mean += share * each
        print(f"{kind:16}{each:6.1f}", flush=True)
    print(f"{'TPC-C mix':16}{mean:6.1f}")


def requests(options: argparse.Namespace) -> None:
    """the requests that a TPC-C transaction sends through a node that leads no range"""
    with systems.running("q3") as cluster:
        wait_for_three_replicas(cluster)
        tpcc(cluster.ports[0], options, "load")
        count_requests(cluster, options.count)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench timing", description=__doc__)
    commands = parser.add_subparsers(required=True)
    experiments: dict[Callable[[argparse.Namespace], None], dict[str, Any]] = {
        cores: {"rows": 2_000_000, "rounds": 15},
        delay: {"delay": 1, "scale": 0.1, "rounds": 7},
        beside: {"system": "q1", "warehouses": 2, "terminals": 4, "seconds": 10, "rounds": 2},
        requests: {"warehouses": 1, "count": 50},
    }
    for experiment, defaults in experiments.items():
        command = commands.add_parser(experiment.__name__, help=experiment.__doc__)
        command.set_defaults(experiment=experiment)
        for name, value in defaults.items():
            command.add_argument(f"--{name}", type=type(value), default=value, help="default: %(default)s")
    return parser.parse_args()


if __name__ == "__main__":
    chosen = parse_options()
    chosen.experiment(chosen)
