#!/usr/bin/env python3
"""Adds nodes to a loaded cluster, and measures what it then does. Nothing is placed by hand.

Each node is held to a share of a core, so that one machine can stand for many. Their disk and the processor's caches
are shared and not limited. Clients are connected to all nodes. A client's error ends the run.
"""

import argparse
import collections
import concurrent.futures
import dataclasses
import os
import statistics
import tempfile
import time

import systems
from scale_cluster import GrowingCluster, SingleRows, Tpcc, Workload
from scale_plot import Phase, plot

# Columns that are given for each transaction, and their counters.
COSTS = {"frames": "network_frames_sent", "sends": "socket_send", "syncs": "log_syncs"}
HEADINGS = ["workload", "nodes", "ranges", "a second", "times the first", "busy", "CPU for each, µs", *COSTS,
            "commits on one node"]


@dataclasses.dataclass
class Result:
    phase: Phase
    ranges: int
    counted: collections.Counter[str]  # while it was measured

    def cells(self, first: "Result", args: argparse.Namespace) -> list[str]:
        phase, counted = self.phase, self.counted
        done = phase.rate * args.seconds
        busy = counted["cpu_micros"] / (1e6 * args.seconds * args.cpu_limit * phase.nodes)
        commits = counted["txn_one_phase"] + counted["txn_parallel"]
        return [str(phase.nodes), str(self.ranges), f"{phase.rate:,.0f}", f"{phase.rate / first.phase.rate:.2f}",
                f"{100 * busy:.0f} %", f"{counted['cpu_micros'] / done:,.0f}",
                *(f"{counted[name] / done:.2f}" for name in COSTS.values()),
                f"{100 * systems.share_on_one_node(counted):.0f} %" if commits > done / 2 else ""]


def measure(cluster: GrowingCluster, workload: Workload, settle: int, args: argparse.Namespace) -> Result:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        clients = pool.submit(workload.run, cluster, args.clients, settle + args.seconds)
        end = time.monotonic() + settle + args.seconds
        concurrent.futures.wait([clients], settle)
        before = cluster.counters()
        concurrent.futures.wait([clients], end - time.monotonic())
        counted = cluster.counters() - before
        rates = clients.result()
    ranges = int(cluster.sql(f"SELECT count(*) FROM quorate.ranges WHERE table_name ~ '{workload.table}'"))
    return Result(Phase(len(cluster.ports), rates, settle, statistics.fmean(rates[settle:])), ranges, counted)


def print_row(cells: list[str]) -> None:
    print("|", " | ".join(cells), "|", flush=True)


def grow(cluster: GrowingCluster, name: str, workload: Workload, args: argparse.Namespace) -> list[Phase]:
    workload.prepare(cluster, args.nodes[0])
    results = []
    for nodes in args.nodes:
        cluster.grow_to(nodes)
        results.append(measure(cluster, workload, args.settle or workload.settle, args))
        print_row([name, *results[-1].cells(results[0], args)])
    if args.moves:
        print(cluster.sql("SELECT started_at::time(0), finished_at::time(0), range_id, kind, from_node, to_node, "
                          "reason, detail FROM quorate.moves ORDER BY started_at"))
    return [result.phase for result in results]


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench scale", description=__doc__)
    parser.add_argument("--workloads", type=lambda text: text.split(","), default="read,update,tpcc")
    parser.add_argument("--nodes", type=lambda text: [int(n) for n in text.split(",")], default="3,9")
    parser.add_argument("--cpu-limit", type=float, default=0.15, help="cores of each node")
    parser.add_argument("--clients", type=int, default=6, help="of each node")
    parser.add_argument("--warehouses", type=int, help="of TPC-C; default: one for each of the last nodes")
    parser.add_argument("--settle", type=int, help="seconds of load before each measurement; default: "
                        f"{SingleRows.settle}, and {Tpcc.settle} for TPC-C")
    parser.add_argument("--seconds", type=int, default=30, help="of each measurement")
    parser.add_argument("--moves", action="store_true", help="print quorate.moves after each workload")
    parser.add_argument("--svg", default=os.path.join(systems.BUILD, "scale.svg"), help="where the plot goes")
    args = parser.parse_args()
    workloads: dict[str, Workload] = {"read": SingleRows("SELECT v FROM t WHERE id = :id"),
                                      "update": SingleRows("UPDATE t SET v = v + 1 WHERE id = :id"),
                                      "tpcc": Tpcc(args.warehouses or args.nodes[-1])}
    if unknown := set(args.workloads) - set(workloads):
        parser.error(f"no such workload: {unknown.pop()} ({', '.join(workloads)})")
    print_row(HEADINGS)
    print_row(["---"] * len(HEADINGS))
    runs = {}
    for name in args.workloads:
        with tempfile.TemporaryDirectory(prefix="quorate-bench-") as directory:
            cluster = GrowingCluster(directory, args.cpu_limit)
            try:
                runs[name] = grow(cluster, name, workloads[name], args)
            finally:
                for i in range(len(cluster.servers)):
                    cluster.kill(i)
        with open(args.svg, "w", encoding="utf-8") as file:
            file.write(plot(runs, f"Each node has {args.cpu_limit} cores and {args.clients} clients"))
    print(f"\nThe plot is in {args.svg}")


if __name__ == "__main__":
    main()
