"""The workloads: each is prepared once on each system and run many times. A run returns what it counted."""

import json
import os
import re
import subprocess
import time

from systems import BUILD

TPCC = os.path.join(BUILD, "tpcc")
SYSBENCH_TABLES = 1


class Failed(Exception):
    """A client ended with an error; the text is its last lines."""


def call(command, seconds):
    done = subprocess.run(command, capture_output=True, text=True, timeout=seconds + 600,
                          env={**os.environ, "PGCONNECT_TIMEOUT": "10"})
    if done.returncode != 0:
        lines = (done.stdout + done.stderr).strip().splitlines()
        raise Failed(" / ".join(lines[-3:]) or f"exit code {done.returncode}")
    return done.stdout + done.stderr


class Result:
    """tps: transactions a second; count: transactions in all; extra: shown beside them; worst: tps of the worst second."""

    def __init__(self, tps, count, extra=None, seconds=()):
        self.tps, self.count, self.extra = tps, count, extra or {}
        self.worst = min(map(float, seconds), default=None)


class Tpcc:
    """Clients connect to all nodes, or else to the first, which then draws the leases."""

    group = "tpcc"
    canned = False

    def __init__(self, warehouses, at_leaseholder=False, procedures=False):
        self.name = "TPC-C" + ", procedures" * procedures + ", clients at the leaseholder" * at_leaseholder
        self.warehouses, self.at_leaseholder, self.procedures = str(warehouses), at_leaseholder, procedures

    def command(self, verb, system):
        urls = system.urls().split(",")[0] if self.at_leaseholder else system.urls()
        return [TPCC, verb, "-q", "--url", urls, "--warehouses", self.warehouses]

    def prepare(self, system, options):
        call(self.command("load", system) + ["--drop"], 1800 + 60 * int(self.warehouses))
        system.sql("VACUUM")

    def report(self, system, seconds, *more, warmup=0):
        level = ["--isolation", system.isolation] if system.isolation else []
        text = call(self.command("run", system) + level + ["--procedures"] * self.procedures +
                    ["--warmup", str(warmup), "--duration", str(seconds), "--json", "-", *more], warmup + seconds)
        return json.loads(text[text.index("{"):])

    def run(self, system, clients, seconds):
        report = self.report(system, seconds, "--no-wait", "--terminals", str(clients))
        # The list ends with the last second in which anything happened.
        done = [sum(second["done"]) for second in report["seconds"]] + [0] * seconds
        errors = sum(report["errors"].values())
        extra = {"tpmC": round(report["tpmC"]), "retries": sum(report["retries"].values()), "errors": errors,
                 "p99 ms": round(report["kinds"]["new-order"]["p99_ms"], 1)}
        return Result(report["tx_per_s"], report["transactions"], extra, done[:seconds])

    def finish(self, system):
        call(self.command("check", system), 600 + 60 * int(self.warehouses))


class Copy:
    """Bulk load: COPY of rows with a bigint key and 100 bytes into an empty table. tx/s are rows/s."""

    group = "copy"
    canned = False
    clients = 1  # whatever is asked for

    def __init__(self, rows):
        self.name, self.rows = f"COPY of {rows:,} rows", rows

    def psql(self, system, *more):
        return call(["psql", "-qX", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(system.ports[0]), "-U", system.user,
                     "-d", system.database, *more], 600)

    def prepare(self, system, options):
        self.file = os.path.join(os.path.dirname(system.directory), "copy.tsv")
        if not os.path.exists(self.file):
            with open(self.file, "w") as f:
                f.writelines(f"{i}\t{str(i * 7919):x>100}\n" for i in range(self.rows))
            os.chmod(self.file, 0o644)

    def run(self, system, clients, seconds):
        self.psql(system, "-c", "DROP TABLE IF EXISTS copied", "-c",
                  "CREATE TABLE copied (id bigint PRIMARY KEY, payload varchar(100))")
        start = time.time()
        self.psql(system, "-c", f"\\copy copied FROM '{self.file}'")
        return Result(self.rows / (time.time() - start), self.rows)


class Pgbench:
    group = "pgbench"

    def __init__(self, name, script, scale):
        self.name, self.script, self.scale = f"pgbench {name}", script, str(scale)
        self.canned = script == "select-only"

    def address(self, system):
        return ["-h", "127.0.0.1", "-p", str(system.ports[0]), "-U", system.user, system.database]

    def prepare(self, system, options):
        if not system.canned:
            call(["pgbench", "-i", "-q", "-s", self.scale] + self.address(system), 600)

    def run(self, system, clients, seconds):
        text = call(["pgbench", "-n", "-M", "prepared", "-b", self.script, "-c", str(clients), "-j", str(min(clients, 4)),
                     "-T", str(seconds), "-P", "1", "--max-tries=100"] + self.address(system), seconds)
        tps = float(re.search(r"tps = ([\d.]+)", text)[1])
        count = int(re.search(r"transactions actually processed: (\d+)", text)[1])
        retried = re.search(r"total number of retries: (\d+)", text)
        return Result(tps, count, {"retries": int(retried[1]) if retried else 0},
                      re.findall(r"progress: [\d.]+ s, ([\d.]+) tps", text))


class Sysbench:
    group = "sysbench"

    def __init__(self, script, rows, canned=False, uniform=False):
        self.name = f"sysbench {script}" + ", uniform keys" * uniform
        self.script, self.rows, self.canned, self.uniform = script, str(rows), canned, uniform

    def command(self, system, *more):
        return ["sysbench", "--db-driver=pgsql", "--pgsql-host=127.0.0.1", f"--pgsql-port={system.ports[0]}",
                f"--pgsql-user={system.user}", f"--pgsql-db={system.database}", f"--tables={SYSBENCH_TABLES}",
                f"--table-size={self.rows}", *["--rand-type=uniform"] * self.uniform, *more]

    def prepare(self, system, options):
        if system.canned or getattr(system, "sysbench_filled", False):
            return
        call(self.command(system, "oltp_read_write", "prepare"), 600)
        system.sql("VACUUM ANALYZE")
        system.sysbench_filled = True

    def run(self, system, clients, seconds):
        text = call(self.command(system, f"--threads={clients}", f"--time={seconds}", "--report-interval=1",
                                 self.script, "run"), seconds)
        count, tps = re.search(r"transactions:\s+(\d+)\s+\(([\d.]+) per sec", text).groups()
        p95 = re.search(r"95th percentile:\s+([\d.]+)", text)
        ignored = re.search(r"ignored errors:\s+(\d+)", text)
        return Result(float(tps), int(count), {"retries": int(ignored[1]), "p95 ms": float(p95[1])},
                      re.findall(r" tps: ([\d.]+)", text))


def is_named(workload, names):
    return any(name == workload.group or name in workload.name.lower() for name in names)


def make(only, options):
    scripts = ["point_select", "read_only", "read_write", "write_only", "update_index", "insert"]
    every = [
        *(Sysbench(f"oltp_{script}", options.rows, canned=True, uniform=options.uniform) for script in scripts),
        Pgbench("select-only", "select-only", options.scale), Pgbench("TPC-B", "tpcb-like", options.scale),
        Tpcc(options.warehouses, options.at_leaseholder, options.procedures), Copy(1_000_000),
    ]
    if not only:
        return every
    chosen = [w for w in every if is_named(w, only)]
    if not chosen:
        raise SystemExit(f"compare: no such workload: {', '.join(only)}; there are: " + ", ".join(w.name for w in every))
    return chosen
