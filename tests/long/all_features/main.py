"""Sets up a run, starts its clients, injects the faults and asks for the verdict. all_features.sh starts it."""
import argparse
import sys
import time
from functools import partial
from pathlib import Path

import pressure
import readers
import verdict
import writers
from client import PATIENCE_SECONDS, Client
from cluster import SQL_PORT, Cluster, Machine, processor_seconds
from faults import Faults
from ledger import Ledger
from run import Run, Wrong, require

BACKUP_URL = "file://all"
STALENESS_SECONDS = 5
MOMENTS = 12
CALM_SECONDS = 60
LONG_MINUTES = 30


class Scenario:
    """Clients write the ledger `own` in Quorate, to which PostgreSQL subscribes, and the ledger `subscribed` in
    PostgreSQL, to which Quorate subscribes."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.run = Run(options.seed)
        self.cluster = Cluster(options.program, options.scratch, options.cpu_limit)
        self.own, self.subscribed = Ledger("own", writers=4), Ledger("subscribed", writers=2)
        self.moments: list[readers.Moment] = []
        self.admin = self.quorate("admin")

    def quorate(self, name: str, database: str = "bank", options: str = "") -> Client:
        return Client(self.run, name, lambda: [m.address for m in self.cluster.members], SQL_PORT, database, options)

    def through(self, machine: Machine, name: str, database: str = "bank") -> Client:
        return Client(self.run, name, lambda: [machine.address], SQL_PORT, database)

    def postgresql(self, name: str) -> Client:
        return Client(self.run, name, lambda: ["127.0.0.1"], self.options.postgresql_port)

    def set_up(self) -> None:
        for machine in self.cluster.members:
            machine.start()
        self.run.wait_until("the cluster forms", PATIENCE_SECONDS, lambda: self.cluster.command("init"))
        self.run.wait_until("all ranges have all replicas", PATIENCE_SECONDS, self.cluster.is_replicated)
        self.quorate("creator", "postgres")("CREATE DATABASE bank")
        postgresql = self.postgresql("admin")
        directions = (self.admin, postgresql, self.own), (postgresql, self.admin, self.subscribed)
        for publisher, subscriber, ledger in directions:
            publisher(f"{ledger.tables()}; {ledger.first_rows()}")
            publisher(f"CREATE PUBLICATION ledger FOR TABLES IN SCHEMA {ledger.schema}")
            subscriber(ledger.tables())
        postgresql("ALTER TABLE own.accounts ADD extra int; ALTER TABLE own.entries ADD extra int")

    def start_writers(self) -> None:
        for ledger in self.own, self.subscribed:
            for writer in range(len(ledger.sent)):
                name = f"writer {writer} of {ledger.schema}"
                client = self.quorate(name) if ledger is self.own else self.postgresql(name)
                self.run.spawn(name, partial(writers.write_transfers, self.run, client, ledger, writer,
                                             self.options.rate))

    def start_replication(self) -> None:
        """The first copies and the first backup are made while the tables change."""
        postgresql = self.postgresql("admin")
        nodes = ",".join(machine.address for machine in self.cluster.machines)
        postgresql(f"CREATE SUBSCRIPTION from_quorate CONNECTION 'host={nodes} port={SQL_PORT} dbname=bank "
                   "user=postgres connect_timeout=3' PUBLICATION ledger")
        self.admin(f"CREATE SUBSCRIPTION from_postgresql CONNECTION 'host=10.90.0.254 "
                   f"port={self.options.postgresql_port} dbname=postgres' PUBLICATION ledger")
        ready = "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate = 'r'"
        self.run.wait_until("both sides have copied the tables", PATIENCE_SECONDS,
                            lambda: postgresql(ready) == self.admin(ready) == [(3,)])
        self.admin(f"BACKUP INTO '{BACKUP_URL}' WITH (continuous)")

    def start_other_clients(self) -> None:
        run, cluster = self.run, self.cluster
        stale = self.quorate("follower", options=f"-c quorate.max_staleness={STALENESS_SECONDS}s")
        for name, client, ledger, staleness in [
                ("the tables", self.quorate("reader"), self.own, 0),
                ("follower reads", stale, self.own, STALENESS_SECONDS + readers.CLOCK_OFFSET_SECONDS),
                ("the subscriber", self.postgresql("reader"), self.own, None),
                ("the subscription", self.quorate("replica reader"), self.subscribed, None)]:
            run.spawn(name, partial(readers.watch, run, name, client, ledger, staleness))
        run.spawn("moments", partial(readers.record_moments, run, self.quorate("moments"), self.own, self.subscribed,
                                     self.options.minutes * 60 / MOMENTS, self.moments))
        run.spawn("migrations", partial(writers.migrate, run, self.quorate("migrations"), [self.own, self.subscribed]))
        run.spawn("ballast", partial(pressure.grow_and_shrink, run, cluster, self.quorate("ballast", "postgres")))
        for number in range(3):
            name = f"hot reader {number}"
            client = Client(run, name, partial(lambda n: [cluster.members[n].address], number), SQL_PORT, "bank")
            run.spawn(name, partial(pressure.heat, run, cluster, name, client, self.own))

    def inject_faults(self) -> None:
        """The first round is always completed."""
        faults = Faults(self.run, self.cluster, self.quorate("faults"))
        end = time.monotonic() + self.options.minutes * 60
        for fault in faults.round():
            faults.inject(fault)
        self.run.wait_until("a follower answers a read", PATIENCE_SECONDS, lambda: any(
            machine.metric("follower_reads_total") for machine in self.cluster.members))
        while time.monotonic() < end:
            faults.rest(min(CALM_SECONDS, end - time.monotonic()))
            for fault in faults.round():
                if time.monotonic() < end:
                    faults.inject(fault)

    def reshapings(self) -> dict[str, int]:
        return {name: self.cluster.logged(line) for name, line in pressure.RESHAPINGS.items()}

    def await_reshapings(self) -> None:
        """The faults of a short run may have kept the ranges from splitting or merging."""
        end = time.monotonic() + 3 * CALM_SECONDS
        while not all(self.reshapings().values()) and time.monotonic() < end:
            self.run.sleep(2)

    def check_reshapings(self) -> None:
        """On a crowded machine, a short run may never get a node busy enough to split a range, or quiet enough."""
        if missing := ", ".join(name for name, count in self.reshapings().items() if not count):
            require(self.options.minutes < LONG_MINUTES, f"no data is wrong, but there were no {missing}")
            print(f"skipped: {missing}, which did not happen in this short run")

    def judge(self) -> None:
        run, ledgers, postgresql = self.run, [self.own, self.subscribed], self.postgresql("admin")
        run.stop_threads(PATIENCE_SECONDS)
        self.cluster.require_running()
        final = [verdict.compare_tables(run, "the tables", self.admin, self.own, is_replica=False),
                 verdict.compare_tables(run, "the publisher", postgresql, self.subscribed, is_replica=False)]
        verdict.compare_tables(run, "the subscriber", postgresql, self.own, is_replica=True)
        verdict.compare_tables(run, "the subscription", self.admin, self.subscribed, is_replica=True)
        verdict.check_replicas(run, self.admin)
        [(now,)] = self.admin("SELECT now()::text")
        self.moments.append(readers.Moment(now, final))
        self.admin("CREATE TABLE the_end AS SELECT 1")  # An idle backup advances only once a minute.
        verdict.await_backup(run, self.admin, self.moments[-1])
        require(not self.cluster.logged("defect: "), "a node has logged an internal error")

        self.cluster.kill_all()
        restorer = self.cluster.restorer
        restorer.start()
        admin, restored = self.through(restorer, "restorer", "postgres"), self.through(restorer, "reader", "restored")
        admin(f"CHECK BACKUP '{BACKUP_URL}'")
        for moment in self.moments:
            verdict.compare_restore(run, admin, restored, BACKUP_URL, moment, ledgers)


def main() -> int:
    parser = argparse.ArgumentParser(prog="all_features.sh", usage="%(prog)s [options]")
    for name, kind in ("program", str), ("scratch", Path), ("postgresql_port", int):
        parser.add_argument(name, type=kind, help=argparse.SUPPRESS)
    parser.add_argument("--seed", type=int, default=int(time.time()))
    parser.add_argument("--minutes", type=float, default=5, help="how long faults are injected")
    parser.add_argument("--rate", type=float, default=3, help="transfers per second of each of the six writers")
    parser.add_argument("--cpu-limit", type=float, default=0.1, help="the cores that each node may use")
    options = parser.parse_args()
    began = time.monotonic()
    scenario = Scenario(options)
    run = scenario.run
    run.say(f"{options.minutes:g} minutes with seed {options.seed}; the logs are in {options.scratch}")
    try:
        scenario.set_up()
        scenario.start_writers()
        scenario.start_replication()
        scenario.start_other_clients()
        scenario.inject_faults()
        scenario.await_reshapings()
        scenario.judge()
        scenario.check_reshapings()
    except Wrong as wrong:
        run.say(f"WRONG: {wrong}")
        return 1
    finally:
        scenario.cluster.kill_all()
        for name, count in (run.counts() | scenario.reshapings()).items():
            print(f"{count:8} {name}")
        print(f"{processor_seconds():8.0f} seconds of processor time in {time.monotonic() - began:.0f} seconds")
    print("all_features: passed")
    return 0


sys.exit(main())
