#!/usr/bin/env python3
"""Adds nodes to a loaded cluster, and measures what it then does. Nothing is placed by hand.

Each node is held to a share of a core, so that one machine can stand for many. Their disk is shared and not limited.
The table begins as one range. Clients are connected to all nodes. A client's error ends the run.
"""

import argparse
import os
import re
import subprocess
import tempfile
import time

import systems

ROWS = 100_000
SCRIPTS = {"read": "SELECT v FROM t WHERE id = :id", "update": "UPDATE t SET v = v + 1 WHERE id = :id"}
WINDOW_SECONDS = 10


class GrowingCluster(systems.Quorate):
    def __init__(self, directory: str, cpu_limit: float) -> None:
        super().__init__(directory, 0)
        self.cpu_limit = cpu_limit
        self.rpc: list[str] = []
        os.makedirs(self.directory)

    def grow_to(self, nodes: int) -> None:
        first = not self.ports
        for i in range(len(self.ports), nodes):
            self.ports.append(systems.free_port())
            self.rpc.append(f"127.0.0.1:{systems.free_port()}")
            self.launch([self.binary, "start", "--data", f"node{i}", "--sql", f"127.0.0.1:{self.ports[i]}",
                         "--rpc", self.rpc[i], "--join", self.rpc[0], "--cpu-limit", str(self.cpu_limit)],
                        f"node{i}.log")
        if first:
            self.initialize(self.rpc[0])
        self.wait_for_sql()

    def sql(self, text: str) -> str:
        command = ["psql", "-XqAt", "-v", "ON_ERROR_STOP=1", self.urls().split(",")[0], "-c", text]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()

    def run_clients(self, script: str, clients: int, seconds: int) -> tuple[float, float]:
        """Gives transactions a second, and microseconds of the servers' processor time for each."""
        cpu = self.cpu()
        runs = [subprocess.Popen(["pgbench", "-nM", "prepared", "-c", str(clients), "-T", str(seconds), "-f", script,
                                  "--max-tries", "10", url], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                 text=True) for url in self.urls().split(",")]
        done = 0
        for run in runs:
            output = run.communicate()[0]
            counted = re.search(r"actually processed: (\d+)\nnumber of failed transactions: 0 ", output)
            if run.returncode != 0 or counted is None:
                raise SystemExit(output)
            done += int(counted[1])
        return done / seconds, 1e6 * (self.cpu() - cpu) / done


def measure(cluster: GrowingCluster, workload: str, args: argparse.Namespace) -> list[str]:
    script = os.path.join(cluster.directory, "script.sql")
    with open(script, "w", encoding="utf-8") as file:
        file.write(f"\\set id random(1, {ROWS})\n{SCRIPTS[workload]};\n")
    rows = []
    first_rate = 0.0
    for nodes in args.nodes:
        cluster.grow_to(nodes)
        if not first_rate:
            cluster.sql("CREATE TABLE t (id int PRIMARY KEY, v int);"
                        f"INSERT INTO t SELECT i, 0 FROM generate_series(1, {ROWS}) i")
        began = time.monotonic()
        while time.monotonic() - began < args.settle:
            rate, _ = cluster.run_clients(script, args.clients, WINDOW_SECONDS)
            print(f"{workload}, {nodes} nodes, {time.monotonic() - began:3.0f} s: {rate:8,.0f} a second", flush=True)
        rate, cpu = cluster.run_clients(script, args.clients, 2 * WINDOW_SECONDS)
        first_rate = first_rate or rate
        ranges = cluster.sql("SELECT count(*) FROM quorate.ranges WHERE table_name ~ '\\mt\\M'")
        rows.append(f"| {workload} | {nodes} | {ranges} | {rate:,.0f} | {rate / first_rate:.2f} | {cpu:.0f} |")
        if args.moves:
            print(cluster.sql("SELECT started_at::time(0), range_id, kind, from_node, to_node, reason, detail "
                              "FROM quorate.moves"))
    return rows


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench scale", description=__doc__)
    parser.add_argument("--workloads", default="read,update")
    parser.add_argument("--nodes", type=lambda text: [int(n) for n in text.split(",")], default=[3, 6, 9])
    parser.add_argument("--cpu-limit", type=float, default=0.15, help="cores of each node")
    parser.add_argument("--clients", type=int, default=8, help="of each node")
    parser.add_argument("--settle", type=int, default=120, help="seconds of load before each measurement")
    parser.add_argument("--moves", action="store_true", help="print quorate.moves after each")
    args = parser.parse_args()
    rows = []
    for workload in args.workloads.split(","):
        if workload not in SCRIPTS:
            parser.error(f"no such workload: {workload} ({', '.join(SCRIPTS)})")
        with tempfile.TemporaryDirectory(prefix="quorate-bench-") as directory:
            cluster = GrowingCluster(directory, args.cpu_limit)
            try:
                rows += measure(cluster, workload, args)
            finally:
                for i in range(len(cluster.processes)):
                    cluster.kill(i)
    print("| workload | nodes | ranges | a second | times the first | CPU for each, µs |\n|---|---|---|---|---|---|")
    print("\n".join(rows))


if __name__ == "__main__":
    main()
