#!/usr/bin/env python3
"""Measures logical replication beside PostgreSQL, in five parts. Rounds alternate; medians count.

  apply    a subscription to PostgreSQL: the first copy, then backlogs of pgbench's transactions and of large ones
  drain    the same backlogs, read from a slot by pg_recvlogical
  lag      from sending an INSERT until pg_recvlogical has it
  traffic  TPC-C with a publication and a slot that is read, and with neither
  memory   one transaction of --gigabytes into a node, and out again. Memory is anonymous and shared
"""

import argparse
import contextlib
import os
import random
import statistics
import subprocess
import time
from collections import defaultdict
from typing import Callable, Iterator

import systems
import workloads
from backup import MB, memory_of, psql, restart, run, sampling

Figures = Iterator[tuple[str, float]]
PATIENCE_SECONDS = 900
WARMUP_SECONDS = 3
TRANSFERS = """DO $$ BEGIN FOR i IN 1..{0} / 4 LOOP
  UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = (1 + i * 7919::int8 % {0})::int;
  UPDATE pgbench_tellers SET tbalance = tbalance + 1 WHERE tid = 1 + i % 10;
  UPDATE pgbench_branches SET bbalance = bbalance + 1 WHERE bid = 1;
  INSERT INTO pgbench_history VALUES (1, 1, i, 1, now()); COMMIT; END LOOP; END $$"""
BACKLOGS = {
    "pgbench": TRANSFERS,
    "one INSERT": "INSERT INTO pgbench_accounts SELECT i, 1, 0, '' FROM generate_series({0} + 1, 2 * {0}) i",
    "one UPDATE": "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid <= {0}",
    "one DELETE": "DELETE FROM pgbench_accounts WHERE aid > {0}",
}
TOTALS = "SELECT count(*), sum(abalance), (SELECT count(*) FROM pgbench_history) FROM pgbench_accounts"


@contextlib.contextmanager
def server(name: str) -> Iterator[systems.System]:
    with systems.running(name) as system:
        if name == "pg":
            system.relaunch(lambda command: [*command, "-cwal_level=logical", "-cwal_retrieve_retry_interval=10ms"])
        run(["pgbench", "-i", "-Idtp", system.urls()])
        yield system


def fill(system: systems.System, rows: int) -> None:
    system.sql(f"INSERT INTO pgbench_accounts SELECT i, 1, 0, '' FROM generate_series(1, {rows}) i;"
               "INSERT INTO pgbench_tellers SELECT generate_series(1, 10), 1, 0;"
               "INSERT INTO pgbench_branches VALUES (1, 0); CREATE PUBLICATION p FOR ALL TABLES")


def write_backlog(system: systems.System, text: str) -> None:
    """The last commit flushes the others, and marks their end."""
    run(psql(system, "SET synchronous_commit = off", text, "RESET synchronous_commit",
             "INSERT INTO pgbench_branches SELECT max(bid) + 1 FROM pgbench_branches"))


@contextlib.contextmanager
def session(system: systems.System) -> Iterator[Callable[[str], str]]:
    """For statements that give one line."""
    with subprocess.Popen(psql(system), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
        def ask(text: str) -> str:
            assert client.stdin and client.stdout
            print(text + ";", file=client.stdin, flush=True)
            return client.stdout.readline().strip()

        yield ask


def seconds_until(system: systems.System, start: str, question: str, answer: str) -> float:
    with session(system) as ask:
        ask("SELECT 1")
        began = time.monotonic()
        ask(start + "; SELECT 1")
        while ask(question) != answer:
            if time.monotonic() > began + PATIENCE_SECONDS:
                raise SystemExit(f"{system.name} does not catch up")
            time.sleep(0.01)
        return time.monotonic() - began


def subscribe(source: systems.System, target: systems.System) -> float:
    run(psql(target, f"CREATE SUBSCRIPTION s CONNECTION '{source.urls()}' PUBLICATION p WITH (enabled = false)"))
    copied = "SELECT bool_and(srsubstate IN ('f', 's', 'r')) FROM pg_subscription_rel"
    seconds = seconds_until(target, "ALTER SUBSCRIPTION s ENABLE", copied, "t")
    seconds_until(target, "", "SELECT bool_and(srsubstate = 'r') FROM pg_subscription_rel", "t")
    return seconds


def catch_up(source: systems.System, target: systems.System, backlog: str) -> float:
    target.sql("ALTER SUBSCRIPTION s DISABLE")
    seconds_until(source, "", "SELECT bool_or(active) FROM pg_replication_slots", "f")
    write_backlog(source, backlog)
    mark = "SELECT max(bid) FROM pgbench_branches"
    return seconds_until(target, "ALTER SUBSCRIPTION s ENABLE", mark, source.sql(mark))


@contextlib.contextmanager
def slot(system: systems.System) -> Iterator[list[str]]:
    """Gives the command that reads it."""
    system.sql("SELECT pg_create_logical_replication_slot('reader', 'pgoutput')")
    yield ["pg_recvlogical", "-d", system.urls(), "-Sreader", "--start", "-n", "-s1", "-f-", "-oproto_version=1",
           "-opublication_names=p"]
    seconds_until(system, "", "SELECT bool_or(active) FROM pg_replication_slots", "f")
    system.sql("SELECT pg_drop_replication_slot('reader')")


@contextlib.contextmanager
def reading(system: systems.System, output: int) -> Iterator[subprocess.Popen[bytes]]:
    with slot(system) as command, subprocess.Popen(command, stdout=output) as reader:
        try:
            yield reader
            if reader.poll() is not None:
                raise SystemExit("pg_recvlogical has ended")
        finally:
            reader.kill()


def read_to_end(system: systems.System, command: list[str]) -> float:
    end = system.sql("SELECT pg_current_wal_lsn()")
    time.sleep(1)  # a cluster's is a little ahead of the clock
    began = time.monotonic()
    subprocess.run([*command, "-E", end], stdout=subprocess.DEVNULL, check=True, timeout=PATIENCE_SECONDS)
    return time.monotonic() - began


def apply(name: str, args: argparse.Namespace) -> Figures:
    with server("pg") as source, server(name) as target:
        fill(source, args.rows)
        yield "first copy, rows/s", args.rows / subscribe(source, target)
        for title, text in BACKLOGS.items():
            yield f"applying {title}, rows/s", args.rows / catch_up(source, target, text.format(args.rows))
        if source.sql(TOTALS) != target.sql(TOTALS):
            raise SystemExit(f"{name} has other rows than its publisher")


def drain(name: str, args: argparse.Namespace) -> Figures:
    with server(name) as system:
        fill(system, args.rows)
        for title, text in BACKLOGS.items():
            with slot(system) as command:
                write_backlog(system, text.format(args.rows))
                yield f"draining {title}, rows/s", args.rows / read_to_end(system, command)


def lag(name: str, args: argparse.Namespace) -> Figures:
    with server(name) as system, session(system) as ask:
        fill(system, 0)
        for title, rows in ("a quiet", 1), ("a busy", 200):
            probe = f"SELECT CASE i WHEN {rows} THEN 'probe' END FROM generate_series(1, {rows}) i"
            millis = []
            with reading(system, subprocess.PIPE) as reader:
                assert reader.stdout
                end = time.monotonic() + args.seconds
                while (began := time.monotonic()) < end:
                    ask(f"INSERT INTO pgbench_history (filler) {probe}; SELECT 1")
                    next(line for line in reader.stdout if b"probe" in line)
                    millis.append(1000 * (time.monotonic() - began))
                    time.sleep(random.uniform(0, 0.05))
            yield f"median lag of {title} stream, ms", statistics.median(millis)


def traffic(name: str, args: argparse.Namespace) -> Figures:
    tpcc = workloads.Tpcc(args.warehouses)
    with server(name) as system:
        tpcc.prepare(system, args)
        restart(system, [])  # or the load's checkpoint falls into one of the runs
        tpcc.run(system, args.clients, WARMUP_SECONDS)
        done, cpu = {False: 0, True: 0}, {False: 0.0, True: 0.0}
        # The tables grow, so each goes first once.
        for fed in False, True, True, False:
            system.sql("DROP PUBLICATION IF EXISTS p" + fed * "; CREATE PUBLICATION p FOR ALL TABLES")
            os.sync()
            before = system.cpu()
            with reading(system, subprocess.DEVNULL) if fed else contextlib.nullcontext():
                done[fed] += tpcc.run(system, args.clients, args.seconds).count
            cpu[fed] += system.cpu() - before
        yield "TPC-C with a slot, % of that without", 100 * done[True] / done[False]
        yield "its server CPU a transaction, %", 100 * (cpu[True] / done[True]) / (cpu[False] / done[False])


def memory(name: str, args: argparse.Namespace) -> Figures:
    rows = int(args.gigabytes * MB)
    load = f"INSERT INTO wide SELECT i, repeat(md5(i::text), 32) FROM generate_series(1, {rows}) i"
    with server("pg") as source, server(name) as target:
        def take_in() -> float:
            """Quorate goes on storing the rows after the commit, and a reader waits for that."""
            last = f"SELECT count(*) FROM wide WHERE id = {rows}"
            return catch_up(source, target, load) + seconds_until(target, "", last, "1")

        if args.store_memory and name != "pg":
            restart(target, ["--store-memory", args.store_memory])
        for system in source, target:
            system.sql("CREATE TABLE wide (id int PRIMARY KEY, body text)")
        fill(source, 0)
        target.sql("CREATE PUBLICATION p FOR ALL TABLES")
        subscribe(source, target)
        with slot(target) as command:
            for title, step in ("applying", take_in), ("sending", lambda: read_to_end(target, command)):
                with sampling(lambda: memory_of(systems.tree(target.pids()))) as samples:
                    yield f"{title} {args.gigabytes:g} GB, s", step()
                yield f"{title} {args.gigabytes:g} GB, peak MB", max(samples) / MB


def main() -> None:
    parts = {part.__name__: part for part in (apply, drain, lag, traffic, memory)}
    parser = argparse.ArgumentParser(prog="./dev bench replication", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=parts, default=list(parts), help="these parts")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--rows", type=int, default=400_000, help="apply, drain: of each backlog")
    parser.add_argument("--seconds", type=int, default=10, help="lag, traffic: of each run")
    parser.add_argument("--warehouses", type=int, default=5, help="traffic")
    parser.add_argument("--clients", type=int, default=8, help="traffic")
    parser.add_argument("--gigabytes", type=float, default=1, help="memory")
    parser.add_argument("--store-memory", help="memory: Quorate's flag, such as 64MB")
    args = parser.parse_args()
    print("| | PostgreSQL | Quorate | ratio |\n|---|---|---|---|")
    for part in args.only:
        runs: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
        for name in ["pg", "q1"] * args.rounds:
            for title, figure in parts[part](name, args):
                runs[title][name].append(figure)
        for title, figures in runs.items():
            theirs, ours = statistics.median(figures["pg"]), statistics.median(figures["q1"])
            print(f"| {title} | {theirs:,.1f} | {ours:,.1f} | {ours / theirs:.2f} |", flush=True)


if __name__ == "__main__":
    main()
