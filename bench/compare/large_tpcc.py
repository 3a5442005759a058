#!/usr/bin/env python3
"""TPC-C on a large database: three nodes with default flags and plain tables, beside PostgreSQL with two standbys.

The data is loaded once and kept. The systems take turns. Figures are medians, and all but the rate are for one
transaction. "Busiest" is the CPU time of the busiest server, which decides the rate on three equal machines.
The setting `beyond` needs the right to make memory cgroups.
"""

import argparse
import contextlib
import dataclasses
import os
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import systems
from workloads import Tpcc, call

POSTGRES_VERSION = "18"
WAREHOUSE_BYTES = 100 << 20
# Of Quorate's metrics, summed over the nodes.
COUNTS = {"frames": "network_frames_sent", "proposals": "raft_proposals", "syncs": "log_syncs",
          "log bytes": "log_bytes", "wakes": "reactor_wakes", "checkpoint faults": "checkpoint_major_faults"}
MOVES_SINCE = "SELECT count(*) FROM quorate.moves WHERE started_at > to_timestamp({})"


@dataclasses.dataclass(frozen=True)
class Setting:
    title: str
    at_home: bool = False
    data_in_memories: int = 0  # how many times as large as a server's memory the data is; 0: no limit
    leaseholders: int = 0  # so many nodes get the leases in turn; 0: the cluster places them


SETTINGS = {
    "any": Setting("in memory, terminals draw any warehouse"),
    "home": Setting("in memory, a warehouse's terminals share a node", at_home=True),
    "beyond": Setting("five times as much data as memory", data_in_memories=5),
    "together": Setting("in memory, one node is given all leases", leaseholders=1),
    "apart": Setting("in memory, neighboring ranges are given different leaseholders", leaseholders=3),
}


def newer_postgres() -> Path | None:
    """The folder of its programs, from conda-forge if micromamba is installed."""
    prefix = Path(systems.BUILD, f"postgresql-{POSTGRES_VERSION}")
    if not prefix.exists() and shutil.which("micromamba"):
        subprocess.run(["micromamba", "create", "-qy", "-p", str(prefix), "-c", "conda-forge",
                        f"postgresql={POSTGRES_VERSION}"], check=False)
    return prefix / "bin" if (prefix / "bin").exists() else None


@contextlib.contextmanager
def started(name: str, memory: int, args: argparse.Namespace) -> Iterator[systems.System]:
    system = systems.make(name, str(args.data))
    if isinstance(system, systems.Postgres):
        system.bin = newer_postgres() or system.bin
        system.shared_buffers = f"{(memory or 8 << 30) >> 22}MB"
    elif isinstance(system, systems.Quorate) and getattr(args, "split_size", None):
        system.flags += ["--split-size", args.split_size]
    with contextlib.ExitStack() as stack:
        if memory:
            systems.evict(system.directory)  # or its pages would count for no server
            system.cgroups = [stack.enter_context(systems.memory_cgroup(memory, f"-{system.name}-{i}"))
                              for i in range(3)]
        stack.callback(system.stop)
        system.start()
        yield system


def load_once(name: str, args: argparse.Namespace) -> None:
    directory = Path(systems.make(name, str(args.data)).directory)
    if (directory / "loaded").exists():
        return
    shutil.rmtree(directory, ignore_errors=True)
    with started(name, 0, args) as system:
        call(Tpcc(args.warehouses).command("load", system) + ["--no-foreign-keys"], 1800 + 60 * args.warehouses)
        system.sql("VACUUM ANALYZE")
        print(f"{name}: {system.cpu() / args.warehouses:.1f} s of CPU time to load a warehouse", flush=True)
    (directory / "loaded").touch()


def read_into_memory(system: systems.System) -> None:
    """The other system's round may have pushed its files out."""
    with open(os.devnull, "wb") as nowhere:
        for path in Path(system.directory).rglob("*"):
            if path.name == "data.mdb" or "base" in path.parts:
                with contextlib.suppress(OSError), path.open("rb") as file:
                    while os.sendfile(nowhere.fileno(), file.fileno(), None, 1 << 30):
                        pass


def run_round(system: systems.System, setting: Setting, seconds: int, args: argparse.Namespace) -> dict[str, float]:
    terminals = [f"--terminals={args.clients}"]
    if setting.at_home:
        terminals = ["--home-urls", f"--terminals={max(args.clients, args.warehouses)}",
                     f"--connections={args.clients}"]
    if not setting.data_in_memories:
        read_into_memory(system)
    cpu_before = [systems.cpu_seconds([pid]) for pid in system.pids()]
    counted = system.counters() if isinstance(system, systems.Quorate) else None
    began = time.time()
    report = Tpcc(args.warehouses).report(system, seconds, "--no-wait", *terminals)
    if errors := sum(report["errors"].values()):
        print(f"{system.name}: {errors} transactions have failed: {report['errors']}", file=sys.stderr)
    count = report["transactions"]
    cpu = [1000 * (systems.cpu_seconds([pid]) - before) / count for pid, before in zip(system.pids(), cpu_before)]
    figures = {"tx/s": report["tx_per_s"], "CPU ms": sum(cpu), "busiest": max(cpu)}
    if isinstance(system, systems.Quorate) and counted is not None:
        spent = system.counters() - counted
        figures["% on one node"] = 100 * systems.share_on_one_node(spent)
        figures["ranges"] = int(system.sql("SELECT count(*) FROM quorate.ranges"))
        figures["moves"] = int(system.sql(MOVES_SINCE.format(began)))
        figures |= {title: spent[metric] / count for title, metric in COUNTS.items()}
    print(f"  {system.name}, {seconds} s: " + ", ".join(f"{value:.3g} {title}" for title, value in figures.items()) +
          "; CPU ms of each: " + ", ".join(f"{ms:.2f}" for ms in cpu), file=sys.stderr, flush=True)
    return figures


@contextlib.contextmanager
def leases_forced(system: systems.Quorate, nodes: int) -> Iterator[None]:
    balance = [system.binary, "cluster", "balance", "--rpc", system.cluster[1].rpc]
    subprocess.run([*balance, "--pause"], stdout=subprocess.DEVNULL, check=True)
    try:
        for turn, range_id in enumerate(system.sql("SELECT range_id FROM quorate.ranges").split()):
            system.sql(f"SELECT quorate.transfer_lease({range_id}, {1 + turn % nodes})")
        yield
    finally:
        subprocess.run([*balance, "--resume"], stdout=subprocess.DEVNULL, check=True)


def compare(setting: Setting, names: list[str], args: argparse.Namespace) -> None:
    memory = args.warehouses * WAREHOUSE_BYTES // setting.data_in_memories if setting.data_in_memories else 0
    with contextlib.ExitStack() as stack:
        running = [stack.enter_context(started(name, memory, args)) for name in names]
        for system in running:
            if setting.leaseholders and isinstance(system, systems.Quorate):
                stack.enter_context(leases_forced(system, setting.leaseholders))
            run_round(system, setting, args.settle if isinstance(system, systems.Quorate) else args.settle // 6, args)
        rounds = [[run_round(system, setting, args.seconds, args) for system in running] for _ in range(args.rounds)]
        for system in running if args.check else []:
            Tpcc(args.warehouses).finish(system)
    columns = ["tx/s", "CPU ms", "busiest", "% on one node", *COUNTS, "ranges", "moves"]
    print(f"\n**{args.warehouses} warehouses, {setting.title}**\n\n| system | {' | '.join(columns)} |")
    print("|---" * (1 + len(columns)) + "|")
    for i, name in enumerate(names):
        cells = [f"{statistics.median(r[i][column] for r in rounds):,.2f}" if column in rounds[0][i] else ""
                 for column in columns]
        print(f"| {name} | {' | '.join(cells)} |")
        if i > 0:
            ratios = [f"{statistics.median(r[i][column] / r[0][column] for r in rounds):.2f}" for column in columns[:3]]
            print(f"| {name} / {names[0]} | {' | '.join(ratios)} |" + " |" * (len(columns) - 3), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench large_tpcc", description=__doc__)
    parser.add_argument("--systems", default="pg+2,q3", help="as in compare; ratios are to the first")
    parser.add_argument("--settings", nargs="*", choices=SETTINGS, default=["any", "home", "beyond"],
                        help="after `together` and `apart`, the leases stay where they are for ten minutes")
    parser.add_argument("--warehouses", type=int, default=50, help="about 100 MB each, on each of six servers")
    parser.add_argument("--data", type=Path, help="where it is kept; default: build/tpcc-WAREHOUSES")
    parser.add_argument("--split-size", help="such as 8MB: many small ranges imitate a larger database")
    parser.add_argument("--clients", type=int, default=16)
    parser.add_argument("--settle", type=int, default=180, help="seconds in which ranges and leases find their places")
    parser.add_argument("--seconds", type=int, default=120, help="of a round, which should hold a checkpoint")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--check", action="store_true", help="end each setting with TPC-C's consistency checks")
    systems.add_lock_pages_option(parser)
    args = parser.parse_args()
    args.data = (args.data or Path(systems.BUILD, f"tpcc-{args.warehouses}")).resolve()
    print(systems.enter_cgroup())
    names = args.systems.split(",")
    for name in names:
        load_once(name, args)
    for setting in args.settings:
        compare(SETTINGS[setting], names, args)


if __name__ == "__main__":
    main()
