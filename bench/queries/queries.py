#!/usr/bin/env python3
"""Runs the same statements on PostgreSQL and on Quorate, and compares results, CPU time and rows read.

README.md describes the data and the method.
"""

import argparse
import dataclasses
import glob
import math
import re
import statistics
import sys
import time
from pathlib import Path
from typing import Callable

import cluster
from wire import Connection, Refused

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "compare"))
import systems  # noqa: E402

# One core and the same memory for each server.
POSTGRES_SETTINGS = ["work_mem = '64MB'", "random_page_cost = 1.1", "jit = off", "max_parallel_workers_per_gather = 0",
                     "autovacuum = off"]
ROWS_READ = "SELECT sum(seq_tup_read + coalesce(idx_tup_fetch, 0))::bigint FROM pg_stat_xact_user_tables"
BUDGET_SCALE = 0.1
# A sample repeats a short statement until it has used about this much CPU time.
SAMPLE_SECONDS, REPEATS_MAX = 0.02, 100
SAMPLES, SLOW_SECONDS = 3, 1.0
SETUP_FILES = {"tables.sql", "rows.sql", "after.sql"}
# A page is a statement whose CPU time and rows read grow less than this on PostgreSQL. Ours must not grow more.
PAGE_GROWTH_MAX = 2
# A page need not be full at the smaller scale, so fewer rows read count as this many.
PAGE_ROWS = 20
IDLE_SHARE, IDLE_WAITS_MAX = 0.015, 20


@dataclasses.dataclass
class Case:
    """A statement with its header lines."""

    name: str
    sql: str
    args: list[list[str]]
    connection: list[str]
    before: list[str]
    check: list[str]
    after: list[str]

    def is_ordered(self) -> bool:
        outermost = self.sql
        while re.search(r"\([^()]*\)", outermost):
            outermost = re.sub(r"\([^()]*\)", "", outermost)
        return "ORDER BY" in outermost


def read_cases(path: Path) -> list[Case]:
    def case(block: str) -> Case:
        def header(key: str) -> list[str]:
            return re.findall(rf"^-- {key}: (.*)$", block, re.MULTILINE)

        return Case(header("name")[0], re.sub(r"^--.*$", "", block, flags=re.MULTILINE).strip(),
                    [[value.strip() for value in line.split("|")] for line in header("args")],
                    header("connection"), header("before"), header("check"), header("after"))

    return [case(block) for block in re.split(r"^(?=-- name: )", path.read_text(), flags=re.MULTILINE)[1:]]


class CpuClock:
    """The CPU time of all threads of a server's present processes, less what they use when idle."""

    def __init__(self, system: systems.System) -> None:
        self.pids = systems.tree(system.pids())
        self.idle_share = 0.0

    def thread_seconds(self) -> dict[str, float]:
        seconds = {}
        for path in [path for pid in self.pids for path in glob.glob(f"/proc/{pid}/task/*/schedstat")]:
            try:
                seconds[path] = int(Path(path).read_text().split()[0]) / 1e9
            except (OSError, IndexError):
                pass  # The thread has ended.
        return seconds

    def measure(self, work: Callable[[], object]) -> float:
        before, start = self.thread_seconds(), time.monotonic()
        work()
        time.sleep(0.001)  # A thread's clock moves when it stops.
        passed, after = time.monotonic() - start, self.thread_seconds()
        used = sum(seconds - before[thread] for thread, seconds in after.items() if thread in before)
        return max(used - self.idle_share * passed, used / 2)

    def settle(self) -> None:
        """Waits until background work is over, and notes the idle rate."""
        self.idle_share = 0.0
        for _ in range(IDLE_WAITS_MAX):
            share = self.measure(lambda: time.sleep(0.25)) / 0.25
            if share < IDLE_SHARE:
                self.idle_share = share
                return


class Trial:
    """One case on one server."""

    def __init__(self, case: Case, system: systems.System, options: argparse.Namespace) -> None:
        self.case, self.system = case, system
        self.round_trips = 0
        self.db = Connection(system.ports[0], options.database)
        for sql in [f"SET statement_timeout = '{options.timeout}s'", *options.set, *case.connection]:
            self.db.run(sql)
        if case.args:
            self.db.prepare(case.sql)

    def send(self) -> list[list[bytes]]:
        results = [self.db.execute(values) for values in self.case.args] or [self.db.run(self.case.sql)]
        return results if self.case.is_ordered() else [sorted(rows) for rows in results]

    def run_all(self, statements: list[str]) -> list[list[bytes]]:
        return [self.db.run(sql) for sql in statements]

    def result_and_rows_read(self) -> tuple[list[list[bytes]], int]:
        """Of the first execution, which is rolled back."""
        self.run_all([*self.case.before, "BEGIN"])
        earlier = int(self.db.column(ROWS_READ)[0])
        result = self.send()
        read = int(self.db.column(ROWS_READ)[0]) - earlier
        result += self.run_all(self.case.check)
        self.db.run("ROLLBACK")
        if len(self.system.ports) > 1 and not self.case.sql.startswith("COPY"):
            self.round_trips = cluster.round_trips_in(self.explain("ANALYZE, CONSENSUS, TIMING OFF"))
        self.run_all(self.case.after)
        return result, read

    def sample(self, clock: CpuClock, repeats: int) -> float:
        def work() -> None:
            for _ in range(repeats):
                self.send()
            if self.case.check:
                time.sleep(0.1)  # Intents are resolved after the commit.

        self.run_all(self.case.before)
        if self.case.check:
            clock.settle()
        used = clock.measure(work)
        self.run_all(self.case.after)
        return used / repeats

    def cpu_ms(self) -> float:
        """Of one execution."""
        clock = CpuClock(self.system)
        clock.settle()
        first = self.sample(clock, 1)
        samples = [first]
        if first < SLOW_SECONDS:
            repeats = 1 if self.case.check else max(1, min(REPEATS_MAX, int(SAMPLE_SECONDS / max(first, 1e-6))))
            samples = [self.sample(clock, repeats) for _ in range(SAMPLES)]
        return 1000 * statistics.median(samples) / max(1, len(self.case.args))

    def plan(self) -> str:
        self.run_all(self.case.before)
        shown = self.explain("ANALYZE, TIMING OFF")
        self.run_all(self.case.after)
        return shown

    def explain(self, options: str) -> str:
        sql = self.case.sql
        if self.case.args:
            self.db.run(f"PREPARE shown AS {sql}")
            values = [value if value == "NULL" else f"'{value}'" for value in self.case.args[0]]
            sql = f"EXECUTE shown ({', '.join(values)})"
        self.db.run("BEGIN")
        lines = self.db.column(f"EXPLAIN ({options}) {sql}")
        self.run_all(["ROLLBACK", *(["DEALLOCATE shown"] if self.case.args else [])])
        return "\n".join(lines)


@dataclasses.dataclass
class Outcome:
    problem: str = ""
    rows_read: int = 0
    their_rows_read: int = 0
    round_trips: int | None = None  # on three nodes, without those of the commit
    ratio: float | None = None
    cpu_ms: tuple[float, float] | None = None  # PostgreSQL's and Quorate's


def compare(case: Case, servers: list[systems.System], options: argparse.Namespace) -> Outcome:
    trials = [Trial(case, system, options) for system in servers]
    outcome, figures = Outcome(), ""
    try:
        expected, outcome.their_rows_read = trials[0].result_and_rows_read()
        result, outcome.rows_read = trials[1].result_and_rows_read()
        outcome.problem = "" if result == expected else "the results differ"
        figures = f"{outcome.their_rows_read:10}{outcome.rows_read:10}"
        if len(servers[1].ports) > 1:
            outcome.round_trips = trials[1].round_trips
            figures += f"{outcome.round_trips:13}"
        if not options.budgets:
            theirs, ours = [trial.cpu_ms() for trial in trials]
            outcome.ratio, outcome.cpu_ms = ours / theirs, (theirs, ours)
            figures += f"{theirs:11.3f}{ours:11.3f}{outcome.ratio:9.2f}"
        if options.plans and not case.sql.startswith("COPY"):
            figures += "".join(f"\n\n{trial.plan()}" for trial in trials) + "\n"
    except Refused as error:
        outcome.problem = str(error)
    print(f"{case.name:36}{figures}  {outcome.problem}".rstrip(), flush=True)
    for trial in trials:
        trial.db.close()
    return outcome


def load(servers: list[systems.System], options: argparse.Namespace) -> None:
    """PostgreSQL makes the rows, and they are copied to Quorate."""
    folder = HERE / options.database
    for setting in POSTGRES_SETTINGS:
        servers[0].sql(f"ALTER SYSTEM SET {setting}")
    servers[0].sql("SELECT pg_reload_conf()")
    for system in servers:
        system.sql(f"CREATE DATABASE {options.database} TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'")
    postgres, quorate = [Connection(system.ports[0], options.database) for system in servers]
    tables = (folder / "tables.sql").read_text()
    postgres.run(tables)
    postgres.run((folder / "rows.sql").read_text().replace("{scale}", str(options.scale)))
    quorate.run(tables)
    # Statistics that arrive in the middle of a run would change its plans.
    stored = "SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind = 'r'"
    for table in quorate.column(stored):
        quorate.run(f"ALTER TABLE {table} SET (autovacuum_enabled = off)")
    for table in re.findall(r"^CREATE TABLE (\w+)", tables, re.MULTILINE):
        quorate.run(f"COPY {table} FROM STDIN", postgres.run(f"COPY (SELECT * FROM {table}) TO STDOUT"))
    for db in postgres, quorate:
        for sql in filter(str.strip, (folder / "after.sql").read_text().split(";\n")):
            db.run(sql)
        if not options.no_analyze:
            db.run("VACUUM ANALYZE" if db is postgres else "ANALYZE")
        if db is quorate and len(servers[1].ports) > 1:
            cluster.spread(db, servers[1].ports[0], 10000 * options.scale)
        db.close()


def hold_to_round_trips(outcomes: dict[str, Outcome]) -> None:
    for outcome in outcomes.values():
        budget = cluster.round_trip_budget(outcome.rows_read)
        if not outcome.problem and (outcome.round_trips or 0) > budget:
            outcome.problem = f"it takes {outcome.round_trips} round trips, and its budget is {budget}"


def hold_to_budgets(outcomes: dict[str, Outcome], options: argparse.Namespace) -> None:
    path = HERE / options.database / "budgets.txt"
    budgets = dict(line.split() for line in path.read_text().splitlines()) if path.exists() else {}
    if options.budgets == "write":
        # Statistics come from a sample, so estimates and the sizes of first reads vary a little.
        budgets.update({name: str(outcome.rows_read * 3 // 2 + 20) for name, outcome in outcomes.items()})
        path.write_text("".join(f"{name} {rows}\n" for name, rows in budgets.items()))
    for name, outcome in outcomes.items():
        if not outcome.problem and outcome.rows_read > int(budgets.get(name, -1)):
            outcome.problem = f"it reads {outcome.rows_read} rows, and its budget is {budgets.get(name, 'missing')}"


def hold_to_growth(small: dict[str, Outcome], large: dict[str, Outcome]) -> None:
    print(f"{'growth of the pages':36}{'rows read':>10}{'CPU':>10}")
    for name, after in large.items():
        before = small[name]
        after.problem = after.problem or before.problem
        if after.problem or before.cpu_ms is None or after.cpu_ms is None:
            continue
        theirs = max(after.cpu_ms[0] / before.cpu_ms[0], after.their_rows_read / max(1, before.their_rows_read))
        if theirs > PAGE_GROWTH_MAX:
            continue
        rows, cpu = after.rows_read / max(PAGE_ROWS, before.rows_read), after.cpu_ms[1] / before.cpu_ms[1]
        print(f"{name:36}{rows:10.2f}{cpu:10.2f}")
        if max(rows, cpu) > PAGE_GROWTH_MAX:
            after.problem = f"it returns a page, but reads {rows:.1f} times the rows in {cpu:.1f} times the CPU time"


def summarize(outcomes: dict[str, Outcome], ratio_max: float) -> None:
    ratios = [outcome.ratio for outcome in outcomes.values() if outcome.ratio is not None]
    if ratios:
        print(f"{len(ratios)} statements: geometric mean {statistics.geometric_mean(ratios):.2f}, "
              f"median {statistics.median(ratios):.2f}, worst {max(ratios):.1f}")
    for outcome in outcomes.values():
        if not outcome.problem and (outcome.ratio or 0) > ratio_max:
            outcome.problem = f"it takes more than {ratio_max} times PostgreSQL's CPU time"


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("database", nargs="?", choices=["shop", "tpch"], default="shop")
    parser.add_argument("files", nargs="*", type=Path, help="of statements; by default the database's queries.sql")
    parser.add_argument("--system", default="q1", help="q1 or q3 for one or three nodes; q1=FILE for another program")
    parser.add_argument("--scale", type=float, help="the size of the large tables")
    parser.add_argument("--growth", type=float, metavar="FACTOR", help="runs again with so many times the rows")
    parser.add_argument("--no-analyze", action="store_true", help="leaves both servers without statistics")
    parser.add_argument("--only", default="", metavar="REGEX", help="the statements with such names")
    parser.add_argument("--set", action="append", default=[], metavar="SQL", help="runs first on each connection")
    parser.add_argument("--plans", action="store_true", help="prints both plans")
    parser.add_argument("--timeout", type=int, default=30, help="seconds for a statement")
    parser.add_argument("--ratio-max", type=float, default=math.inf, help="a greater ratio fails the run")
    parser.add_argument("--budgets", choices=["check", "write"],
                        help=f"measures no time, but the rows read at scale {BUDGET_SCALE}")
    options = parser.parse_args()
    if options.scale is None:
        options.scale = BUDGET_SCALE if options.budgets else 1
    return options


def run_cases(cases: list[Case], options: argparse.Namespace) -> dict[str, Outcome]:
    with systems.running("pg") as postgres, systems.running(options.system) as quorate:
        servers = [postgres, quorate]
        load(servers, options)
        trips = f"{'round trips':>13}" if len(quorate.ports) > 1 else ""
        print(f"{'':36}{'rows read':>20}{'':{len(trips)}}" + ("" if options.budgets else f"{'ms of CPU':>22}"))
        print(f"{'':36}{'PG':>10}{'Quorate':>10}{trips}"
              + ("" if options.budgets else f"{'PG':>11}{'Quorate':>11}    ratio"))
        # Statements that write come last, since they leave dead rows.
        return {case.name: compare(case, servers, options) for case in sorted(cases, key=lambda c: bool(c.check))}


def main() -> int:
    options = parse_options()
    folder = HERE / options.database
    everything = [path for path in sorted(folder.glob("*.sql")) if path.name not in SETUP_FILES]
    paths = options.files or (everything if options.budgets else [folder / "queries.sql"])
    cases = [case for path in paths for case in read_cases(path) if re.search(options.only, case.name)]
    outcomes = run_cases(cases, options)
    if options.growth:
        options.scale *= options.growth
        small, outcomes = outcomes, run_cases(cases, options)
        hold_to_growth(small, outcomes)
    if any(outcome.round_trips is not None for outcome in outcomes.values()):
        hold_to_round_trips(outcomes)
    elif options.budgets:
        hold_to_budgets(outcomes, options)
    summarize(outcomes, options.ratio_max)
    problems = [f"{name}: {outcome.problem}" for name, outcome in outcomes.items() if outcome.problem]
    print(*problems, sep="\n", file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
