#!/usr/bin/env python3
"""Measures the server CPU time of many operations, at two sizes, on Quorate and on PostgreSQL. See README.md."""

import argparse
import contextlib
import json
import math
import os
import re
import signal
import ssl
import statistics
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from pathlib import Path

from cases import ONCE, REPEATED, Case, Step, read_cases, renumbered, statements_of, with_literals
from pair import System, both_systems, command
from postgres import debian_programs
from protocol import DATABASE, HOST, SYNC, Connection, Failure, Row, execute, parse, query

HERE = Path(__file__).resolve().parent
BUILD = os.environ.get("QUORATE_BUILD_DIR") or HERE.parents[1] / "build"


@dataclass
class Sample:
    seconds: float  # of CPU for the whole round
    operations: int
    requests: float
    trips: int


class Trial:
    """One case at one size on one server."""

    def __init__(self, case: Case, n: int, server: System) -> None:
        self.case, self.n, self.server = case, n, server
        self.samples: list[Sample] = []
        self.output: list[bytes] = []
        self.counted = 0
        self.names: dict[str, str] = {}
        self.clients: list[Connection] = []
        self.listeners: list[Connection] = []
        self.tls = ssl.create_default_context(cafile=server.certs / "ca.crt") if server.certs else None

    def open(self) -> None:
        def count(kind: str, default: str) -> range:
            return range(int(self.case.header(kind, default).replace("{n}", str(self.n))))

        for _ in count("clients", "1"):
            self.clients.append(Connection(self.server.port))
            for sql in [f"SET statement_timeout = '{self.server.options.timeout}s'", *self.server.options.set,
                        *self.untimed("session")]:
                self.clients[-1].run(sql)
        for _ in count("listeners", "0"):
            self.listeners.append(Connection(self.server.port))
            self.listeners[-1].run("LISTEN wide")
            self.listeners[-1].socket.settimeout(self.server.options.timeout)

    def close(self) -> None:
        for db in self.clients + self.listeners:
            db.close()
        self.clients, self.listeners = [], []

    def untimed(self, kind: str, base: int = 0) -> list[str]:
        return [sql for section in self.case.filled([kind], self.n, base) for sql in statements_of(section)]

    def shell(self, line: str) -> None:
        """A line `operations N` in the command's output says how many it did."""
        options = self.server.options
        environment = [f"PGHOST={HOST}", f"PGPORT={self.server.port}", "PGUSER=postgres", f"PGDATABASE={DATABASE}",
                       f"QUORATE={options.program}",
                       f"SCRATCH={self.server.folder}", f"PATH={options.postgres}:{os.environ['PATH']}"]
        self.counted = sum(map(int, re.findall(r"^operations (\d+)", command("env", *environment, "bash", "-eo",
                                                                             "pipefail", "-c", line), re.M)))

    def requests(self, step: Step, row: Row) -> list[bytes]:
        """What a client sends for one row of arguments. It waits for the answer to each."""
        kind = step.section.kind
        if kind == "generated":
            return [parse("", str(row[0])) + execute("", list(row[1].split("\t")) if row[1:] and row[1] else []) + SYNC]
        if kind in ("literal", "connect"):
            return [query(with_literals(sql, row)) for sql in statements_of(step.section)]
        out = []
        for sql, columns in map(renumbered, statements_of(step.section)):
            if kind != "unprepared" and sql not in self.names:
                self.names[sql] = f"s{len(self.names)}"
                for db in self.clients:
                    db.ask(parse(self.names[sql], sql) + SYNC)
            values = [row[c] for c in columns]
            out.append(parse("", sql) + execute("", values)
                       if kind == "unprepared" else execute(self.names[sql], values))
        return out if kind == "pipelined" else [request + SYNC for request in out]

    def work_of(self, step: Step) -> Callable[[], object]:
        """Does all that needs no timing, and gives the rest."""
        kind, db = step.section.kind, self.clients[0]
        groups = [self.requests(step, row) for row in step.rows]

        def send(client: Connection, share: list[list[bytes]]) -> None:
            for group in share:
                while True:
                    try:
                        self.output += [row for request in group for row in client.ask(request)]
                        break
                    except Failure as e:
                        if len(self.clients) == 1 or not str(e).startswith("40"):
                            raise
                        client.run("ROLLBACK")

        def share_out() -> None:
            with ThreadPoolExecutor(len(self.clients)) as pool:
                list(pool.map(send, self.clients, [groups[k::len(self.clients)] for k in range(len(self.clients))]))

        def connect() -> None:
            for group in groups:
                with contextlib.closing(Connection(self.server.port, user=self.case.header("user", "postgres"),
                                                   tls=self.tls)) as client:
                    send(client, [group])

        def restart() -> None:
            self.server.start()
            self.open()

        if kind == "restart":
            self.close()
            self.server.stop()
        return {
            "once": lambda: send(db, [[query(sql) for sql in statements_of(step.section)]]),
            "copy": lambda: db.ask(query(step.section.body), step.feed),
            "pipelined": lambda: send(db, [[b"".join(request for group in groups for request in group) + SYNC]]),
            "shell": lambda: self.shell(step.section.body),
            "connect": connect,
            "restart": restart,
        }.get(kind, share_out)

    def measure(self, steps: list[Step], base: int, traced: bool) -> None:
        server, operations = self.server, max(1, *(len(step.rows) for step in steps))
        for sql in self.untimed("before", base):
            self.clients[0].run(sql)
        for db in self.clients:
            db.run(f"SET quorate.trace_consensus = {'on' if traced else 'off'}")
            db.trips = 0
        if not self.samples or self.untimed("before"):
            server.settle()
        self.output = []
        checkpoints, requests = server.counters()
        works = [self.work_of(step) for step in steps]
        before, start = server.cpu(), time.monotonic()
        try:
            for work in works:
                work()
            for db in self.listeners:
                while db.notifications < operations:
                    db.receive()
                db.notifications = 0
        finally:
            time.sleep(0.03 if server.nodes > 1 else 0.005)  # followers apply, and ended backends are reaped
            used, passed = server.cpu() - before, time.monotonic() - start
            now = server.counters()
            used = max(used - server.idle * passed - max(now[0] - checkpoints, 0), used / 4, 1e-6)
            self.samples.append(Sample(used, self.counted or operations, max(now[1] - requests, 0),
                                       sum(db.trips for db in self.clients)))

    def result(self, base: int) -> list[bytes]:
        checks = self.untimed("check", base)
        return sorted([row for sql in checks for row in self.clients[0].run(sql)] if checks else self.output)

    def milliseconds(self) -> float:
        """For one operation. The first round only warms up, unless it is the only one."""
        return 1000 * statistics.median([s.seconds / s.operations for s in self.samples[1:] or self.samples]
                                        or [math.nan])


@dataclass
class Result:
    name: str
    n: int
    postgres_ms: float
    quorate_ms: float
    ratio: float
    trips: float | None
    requests: float | None
    problem: str


def set_up(case: Case, n: int, server: System) -> None:
    server.clear()
    with contextlib.closing(Connection(server.port)) as db:
        for section in case.filled(["setup"], n):
            if section.argument == "shell":
                Trial(case, n, server).shell(section.body)
                continue
            for sql in statements_of(section):
                if sql.endswith("\\gexec"):
                    for (made,) in db.table(sql.removesuffix("\\gexec")):
                        db.run(str(made))
                else:
                    db.run(sql)
    server.arrange()


def compare(case: Case, n: int, pair: tuple[System, System], first: bool) -> Result:
    """The servers take turns. Each round has numbers of its own, from `base` on, for keys that must be new."""
    theirs, ours = trials = [Trial(case, n, server) for server in pair]
    distributed, problem, trial = ours.server.nodes > 1, "", theirs
    try:
        for trial in trials:
            if first or any("{n}" in s.body for s in case.sections if s.kind == "setup"):
                set_up(case, n, trial.server)
            trial.open()
        for turn in range(1 + ours.server.options.rounds):
            base = 1_000_000 * (turn + (1 if first else 100))
            steps = [Step.of(section, theirs.clients[0], base) for section in case.filled(ONCE + REPEATED, n, base)]
            for trial in trials:
                trial.measure(steps, base, traced=distributed and first and turn == 0)
            if turn == 0 and theirs.result(base) != ours.result(base):
                problem = "DIFFERENT"
            if sum(s.seconds for t in trials for s in t.samples) > ours.server.nodes and (turn or not first):
                break
    except (Failure, OSError) as e:
        problem = f"{type(trial.server).__name__}: {e}"
    for trial in trials:
        trial.close()
    trips = ours.samples[0].trips / ours.samples[0].operations if distributed and first and ours.samples else None
    requests = ours.samples[-1].requests / ours.samples[-1].operations if distributed and ours.samples else None
    return Result(case.name, n, theirs.milliseconds(), ours.milliseconds(),
                  ours.milliseconds() / theirs.milliseconds(), trips, requests, problem)


def show(small: Result, large: Result) -> None:
    def columns(r: Result, count: float | None) -> str:
        return f" |{r.n:7}{r.postgres_ms:10.3f}{r.quorate_ms:10.3f}{r.ratio:7.2f}" + (f"{count:9.1f}"
                                                                                      if count else " " * 9)

    print(f"{small.name:28}{columns(small, small.trips)}{columns(large, large.requests)}",
          f"|{large.ratio / small.ratio:7.1f}", small.problem or large.problem, flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="*", type=Path, default=sorted(HERE.glob("*.sql")),
                        help="of cases; by default all")
    parser.add_argument("--program", type=lambda text: Path(text).resolve(), default=f"{BUILD}/quorate")
    parser.add_argument("--postgres", type=Path, default=debian_programs(), metavar="FOLDER",
                        help="of PostgreSQL's programs")
    parser.add_argument("--nodes", type=int, choices=[1, 3], default=1)
    parser.add_argument("--only", default="", metavar="REGEX", help="the cases with such names")
    parser.add_argument("--set", action="append", default=[], metavar="SQL",
                        help="runs first on each connection, to both servers")
    parser.add_argument("--rounds", type=int, default=3,
                        help="after one to warm up; fewer run once they have taken a second of CPU a node")
    parser.add_argument("--timeout", type=int, default=60,
                        help="seconds a statement; one that fails counts with the CPU that it had used")
    parser.add_argument("--ratio-max", type=float, default=math.inf,
                        help="a greater ratio, at either size, fails the run")
    parser.add_argument("--json", type=Path, metavar="FILE")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    cases = [case for path in options.files for case in read_cases(path) if re.search(options.only, case.name)]
    if not cases:
        parser.error("no case has such a name")

    columns = f" |{'n':>7}{'PG ms':>10}{'ours ms':>10}{'ratio':>7}"
    print(f"{'CPU an operation':28}{columns}{'trips':>9}{columns}{'requests':>9} | growth")
    results: list[Result] = []
    for tls in sorted({bool(case.header("tls")) for case in cases}):
        with both_systems(options, tls) as pair:
            for case in (case for case in cases if bool(case.header("tls")) == tls):
                n = int(case.header("n").split()[0])
                results += [compare(case, n, pair, first=True), compare(case, 10 * n, pair, first=False)]
                show(*results[-2:])
                if options.json:
                    options.json.write_text(json.dumps([asdict(r) for r in results], indent=1))

    wrong = sorted({r.name for r in results if r.problem})
    measured = [r for r in results if not math.isnan(r.ratio)]
    print(f"{len(cases)} operations; failed or different: {', '.join(wrong) or 'none'}")
    if not measured:
        return 1
    worst = max(measured, key=lambda r: r.ratio)
    mean = statistics.geometric_mean(r.ratio for r in measured)
    print(f"geometric mean {mean:.2f}, worst {worst.ratio:.1f} ({worst.name} at n = {worst.n})")
    return int(bool(wrong) or worst.ratio > options.ratio_max)


if __name__ == "__main__":
    sys.exit(main())
