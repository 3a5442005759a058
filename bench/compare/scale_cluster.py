"""A cluster of small nodes that grows, and the clients of `./dev bench scale`. A client's error ends the run."""

import json
import os
import re
import subprocess
from pathlib import Path
from typing import Protocol

import systems

ROWS = 100_000


class GrowingCluster(systems.Quorate):
    def __init__(self, directory: str, cpu_limit: float) -> None:
        super().__init__(directory, 0)
        self.cpu_limit = cpu_limit
        os.makedirs(self.directory)
        self.cluster = systems.Cluster(Path(self.binary), Path(self.directory), self.base_port)

    def grow_to(self, nodes: int, limited: bool = True) -> None:
        while len(self.servers) < nodes:
            self.servers.append(self.cluster.add(*[f"--cpu-limit={self.cpu_limit}"] * limited))
        self.ports = self.cluster.form(600)

    def restart_limited(self) -> None:
        self.relaunch(lambda command: [*command, f"--cpu-limit={self.cpu_limit}"])


class Workload(Protocol):
    table: str  # a pattern for the names of its tables
    settle: int  # seconds that the allocator gets by default

    def prepare(self, cluster: GrowingCluster, nodes: int) -> None:
        """Starts the first nodes and loads the rows."""

    def run(self, cluster: GrowingCluster, clients: int, seconds: int) -> list[float]:
        """With `clients` on each node. Gives the transactions of each second."""


class SingleRows:
    table = r"\mt\M"
    settle = 60

    def __init__(self, statement: str) -> None:
        self.statement = statement

    def prepare(self, cluster: GrowingCluster, nodes: int) -> None:
        cluster.grow_to(nodes)
        cluster.sql("CREATE TABLE t (id int PRIMARY KEY, v int);"
                    f"INSERT INTO t SELECT i, 0 FROM generate_series(1, {ROWS}) i")

    def run(self, cluster: GrowingCluster, clients: int, seconds: int) -> list[float]:
        script = os.path.join(cluster.directory, "script.sql")
        with open(script, "w", encoding="utf-8") as file:
            file.write(f"\\set id random(1, {ROWS})\n{self.statement};\n")
        runs = [subprocess.Popen(["pgbench", "-nM", "prepared", "-c", str(clients), "-T", str(seconds + 1), "-P", "1",
                                  "-f", script, url], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
                for url in cluster.urls().split(",")]
        done = [0.0] * seconds
        for run, output in [(run, run.communicate()[0]) for run in runs]:
            if run.returncode != 0 or "number of failed transactions: 0 " not in output:
                raise SystemExit(output)
            begin = 0
            for at, rate in re.findall(r"progress: ([\d.]+) s, ([\d.]+) tps", output):
                end = min(round(float(at)), seconds)
                for second in range(begin, end):
                    done[second] += float(rate)
                begin = end
        return done


class Tpcc:
    """Interleaved tables, and no waits. The terminals of a warehouse share a node."""

    table = "warehouse|item|stock|order|customer"
    settle = 130

    def __init__(self, warehouses: int) -> None:
        self.warehouses = warehouses

    def driver(self, cluster: GrowingCluster, *arguments: str) -> str:
        command = [cluster.binary, "bench", "tpcc", *arguments, "-qw", str(self.warehouses), "--url", cluster.urls()]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout

    def prepare(self, cluster: GrowingCluster, nodes: int) -> None:
        cluster.grow_to(nodes, limited=False)  # or the load would take most of the run
        self.driver(cluster, "load", "--interleave")
        cluster.restart_limited()

    def run(self, cluster: GrowingCluster, clients: int, seconds: int) -> list[float]:
        report = json.loads(self.driver(cluster, "run", "--no-wait", "--home-urls", "--json", "-",
                                        "-t", str(clients * len(cluster.ports)), "-d", str(seconds)))
        if report["errors"]:
            raise SystemExit(f"TPC-C's clients got errors: {report['errors']}")
        return [float(sum(second["done"])) for second in report["seconds"][:seconds]]
