#!/usr/bin/env python3
"""Loads the shop, and prints the CPU time of its indexes and the disk space that it takes once the server is idle.

It also deletes many rows of a table with one index. Each CPU time includes a checkpoint, and for the deletion
PostgreSQL's VACUUM. PostgreSQL's space is that of the database without its log. Quorate's is the allocated
blocks of the whole data directory.

--only-delete compares programs by the deletion alone. They take turns, each time on a new node, and the median counts.
"""

import argparse
import re
import statistics
import time
from pathlib import Path

from queries import HERE, POSTGRES_SETTINGS, CpuClock, systems
from wire import Connection

MB = 1e6
GAUGE_SECONDS, IDLE_SAMPLE_SECONDS, EMPTY_MEMTABLE_BYTES = 3, 5, 2e6
Figures = dict[str, float]


def allocated_bytes(directory: Path) -> int:
    total = 0
    for path in directory.rglob("*"):
        try:
            total += 512 * path.stat().st_blocks
        except FileNotFoundError:
            pass  # The server has just removed it.
    return total


def wait_for_checkpoint(system: systems.System, db: Connection) -> None:
    """Quorate's CHECKPOINT does nothing, so this waits until its memtables are almost empty."""
    db.run("CHECKPOINT")
    while isinstance(system, systems.Quorate):
        time.sleep(GAUGE_SECONDS)
        if system.metrics()["memtable_bytes"] < EMPTY_MEMTABLE_BYTES:
            break


def cpu_seconds(system: systems.System, db: Connection, statements: list[str]) -> float:
    wait_for_checkpoint(system, db)
    clock = CpuClock(system)
    idle_share = clock.measure(lambda: time.sleep(IDLE_SAMPLE_SECONDS)) / IDLE_SAMPLE_SECONDS
    before, began = system.cpu(), time.monotonic()
    for sql in statements:
        db.run(sql)
    wait_for_checkpoint(system, db)
    return float(system.cpu() - before - idle_share * (time.monotonic() - began))


def build_indexes(system: systems.System, db: Connection, folder: Path) -> Figures:
    statements = list(filter(str.strip, (folder / "after.sql").read_text().split(";\n")))
    indexes = [sql for sql in statements if re.match("CREATE (UNIQUE )?INDEX", sql)]
    db.run("CREATE EXTENSION pg_trgm")
    seconds = cpu_seconds(system, db, indexes)
    for sql in statements:
        if sql not in indexes:
            db.run(sql)
    return {f"CPU time of {len(indexes)} indexes, s": seconds}


def deletion_seconds(system: systems.System, db: Connection, rows: int) -> float:
    db.run("CREATE TABLE deleted (id int PRIMARY KEY, k int, c text)")
    db.run(f"INSERT INTO deleted SELECT i, i::bigint * 7919 % {rows}, repeat('x', 100) "
           f"FROM generate_series(1, {rows}) i")
    db.run("CREATE INDEX ON deleted (k)")
    return cpu_seconds(system, db, ["DELETE FROM deleted", "VACUUM deleted"])


def delete_rows(system: systems.System, db: Connection, rows: int) -> Figures:
    return {f"CPU time to delete {rows:,} rows, s": deletion_seconds(system, db, rows)}


def compare_deletions(names: list[str], rows: int, rounds: int) -> None:
    seconds: list[list[float]] = [[] for _ in names]
    for _ in range(rounds):
        for name, runs in zip(names, seconds):
            with systems.running(name) as system:
                runs.append(deletion_seconds(system, Connection(system.ports[0], "postgres"), rows))
    print(f"| system | CPU time to delete {rows:,} rows, s | each round | ratio to the last system |")
    print("|---" * 4 + "|")
    for name, runs in zip(names, seconds):
        median = statistics.median(runs)
        print(f"| {name} | {median:.2f} | {', '.join(f'{s:.2f}' for s in runs)} "
              f"| {median / statistics.median(seconds[-1]):.2f} |")


def disk_when_idle(system: systems.System, seconds: int) -> Figures:
    node = Path(system.directory) / "n1"
    after_load = allocated_bytes(node)
    time.sleep(seconds)
    return {"disk after the first checkpoint, MB": after_load / MB, "disk once idle, MB": allocated_bytes(node) / MB,
            "of it the log, MB": allocated_bytes(node / "store" / "log") / MB}


def open_shop(system: systems.System, folder: Path) -> Connection:
    system.sql("CREATE DATABASE shop TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'")
    db = Connection(system.ports[0], "shop")
    db.run((folder / "tables.sql").read_text())
    return db


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev bench space", description=__doc__)
    parser.add_argument("--systems", default="q1", help="to compare with PostgreSQL; q1=FILE is another program")
    parser.add_argument("--folder", type=Path, default=HERE / "shop", help="with tables.sql, rows.sql and after.sql")
    parser.add_argument("--scale", type=float, default=1, help="the size of the large tables")
    parser.add_argument("--idle", type=int, default=150, help="seconds between the load and the last look at the disk")
    parser.add_argument("--deleted", type=int, default=1_000_000, help="rows; 0 leaves the deletion out")
    parser.add_argument("--only-delete", action="store_true", help="without the shop and without PostgreSQL")
    parser.add_argument("--rounds", type=int, default=3, help="of --only-delete; about two minutes for each system")
    args = parser.parse_args()
    if args.only_delete:
        return compare_deletions(args.systems.split(","), args.deleted, args.rounds)
    results: dict[str, Figures] = {}
    with systems.running("pg") as postgres:
        for setting in [*POSTGRES_SETTINGS, "max_parallel_maintenance_workers = 0"]:
            postgres.sql(f"ALTER SYSTEM SET {setting}")
        postgres.sql("SELECT pg_reload_conf()")
        source = open_shop(postgres, args.folder)
        source.run((args.folder / "rows.sql").read_text().replace("{scale}", str(args.scale)))
        results["pg"] = build_indexes(postgres, source, args.folder)
        size = int(source.column("SELECT pg_database_size('shop')")[0]) / MB
        results["pg"].update({"disk after the first checkpoint, MB": size, "disk once idle, MB": size})
        if args.deleted:
            results["pg"].update(delete_rows(postgres, source, args.deleted))
        for name in args.systems.split(","):
            with systems.running(name) as system:
                db = open_shop(system, args.folder)
                for table in re.findall(r"^CREATE TABLE (\w+)", (args.folder / "tables.sql").read_text(), re.MULTILINE):
                    db.run(f"COPY {table} FROM STDIN", source.run(f"COPY (SELECT * FROM {table}) TO STDOUT"))
                results[name] = build_indexes(system, db, args.folder) | disk_when_idle(system, args.idle)
                if args.deleted:
                    results[name].update(delete_rows(system, db, args.deleted))
    print("| |" + "".join(f" {name} |" for name in results))
    print("|---" * (1 + len(results)) + "|")
    for figure in list(results.values())[-1]:
        print(f"| {figure} |" + "".join(f" {of[figure]:,.1f} |" if figure in of else " |" for of in results.values()))


if __name__ == "__main__":
    main()
