#!/usr/bin/env python3
"""Measures the server CPU time of applications' pages with full tables, on Quorate and on PostgreSQL. See README.md."""

import argparse
import contextlib
import os
import re
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "wide"))
from pair import System, both_systems, command  # noqa: E402
from postgres import debian_programs  # noqa: E402
from protocol import HOST  # noqa: E402
from servers import psql, url_of  # noqa: E402

BUILD = Path(os.environ.get("QUORATE_BUILD_DIR") or HERE.parents[1] / "build").resolve()
APPS = Path(os.environ.get("APPS_DIR") or BUILD / "apps").resolve()
NAMES = sorted(path.stem for path in HERE.glob("*.pages"))
Reader = Callable[[str], str]


def url(app: str, system: System) -> str:
    return url_of(system.port, database=f"app_{app}")


def environment(app: str, system: System) -> dict[str, str]:
    home, address = str(APPS / "run" / app), url(app, system).removeprefix("postgresql")
    return os.environ | {
        "PGHOST": HOST, "PGPORT": str(system.port), "PGUSER": "postgres", "HOME": home, "LC_ALL": "C.UTF-8",
        "DO_NOT_TRACK": "1", "PYTHONHASHSEED": "0", "RAILS_ENV": "production", "SECRET_KEY_BASE": "only-for-this-test",
        "MLFLOW_DISABLE_TELEMETRY": "true", "MLFLOW_TRACKING_URI": f"postgresql+psycopg2{address}",
        "PREFECT_HOME": home, "PREFECT_SERVER_ANALYTICS_ENABLED": "false", "PREFECT_API_DATABASE_TIMEOUT": "60",
        "PREFECT_API_DATABASE_CONNECTION_URL": f"postgresql+asyncpg{address}"}


@contextlib.contextmanager
def reader(app: str, system: System) -> Iterator[Reader]:
    """Starts the application, and gives a function that asks it for a page."""
    words, folder = [f"{APPS}/{app}/bin/python", f"{HERE}/{app}_reader.py"], APPS / "run" / app
    if app == "redmine":
        words, folder = ["bundle", "exec", "ruby", f"{HERE}/redmine_reader.rb"], folder / "app"
    with subprocess.Popen(words, cwd=folder, env=environment(app, system), stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        answers = process.stdout

        def read(page: str) -> str:
            print(page, file=process.stdin, flush=True)
            return answers.readline().strip() or sys.exit(f"{app} has ended")

        if answers.readline() != "ready\n":
            sys.exit(f"{app} did not start")
        yield read


def create_schema(app: str, postgres: System) -> None:
    settings = {"PGHOST": HOST, "PGPORT": str(postgres.port), "PGUSER": "postgres", "APPS_DIR": str(APPS),
                "APPS_PORT": str(postgres.port + 50), "APPS_SCHEMA_ONLY": "1"}
    APPS.mkdir(parents=True, exist_ok=True)
    subprocess.run([HERE.parents[1] / f"tests/apps/{app}.sh"], env=os.environ | settings, check=True)


def fill(app: str, postgres: System, quorate: System) -> None:
    """The rows are made on PostgreSQL, and Quorate restores a dump of them."""
    run, dump = ["psql", "-Xq1", "-v", "ON_ERROR_STOP=1"], postgres.folder / "dump.sql"
    command(*run, "-f", HERE / "common.sql", "-f", HERE / f"{app}.sql", url(app, postgres))
    command(postgres.options.postgres / "pg_dump", "--create", "-f", dump, url(app, postgres))
    command("psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-f", dump, url_of(quorate.port))
    for system in postgres, quorate:
        psql(url(app, system), "VACUUM ANALYZE")


def measure(page: str, read: Reader, system: System) -> tuple[float, str]:
    """Gives the median of the milliseconds of CPU for a request, and the first answer."""
    answer = read(page)
    samples: list[float] = []
    system.settle()
    while len(samples) < system.options.rounds and sum(samples) < 2000:
        before, start = system.cpu(), time.monotonic()
        read(page)
        used = system.cpu() - before
        samples.append(1000 * max(used - system.idle * (time.monotonic() - start), used / 4, 1e-6))
    return statistics.median(samples), answer


def words_of(answer: str) -> list[str]:
    return sorted(re.findall(r"[\w.-]+", answer))


def compare(app: str, pair: tuple[System, System], readers: tuple[Reader, Reader]) -> bool:
    """Prints a line for each page, and tells whether all answers had the same words and no error."""
    good, (postgres, quorate) = True, pair
    print(f"{app:20}{'PG ms':>10}{'ours ms':>10}{'ratio':>8}{'bytes':>9}")
    for line in (HERE / f"{app}.pages").read_text().splitlines():
        name, page = line[:20].strip(), line[20:]
        if not re.search(quorate.options.only, name):
            continue
        quorate.admin("SELECT pg_stat_statements_reset()")
        (theirs, expected), (ours, answer) = (measure(page, read, system) for read, system in zip(readers, pair))
        problem = next((f"{type(system).__name__}: {text[:200]}" for system, text in zip(pair, (expected, answer))
                        if text.startswith("ERROR")), "" if words_of(answer) == words_of(expected) else "DIFFERENT")
        good &= not problem
        note = problem or ("" if answer == expected else "reordered")
        print(f"{name:20}{theirs:10.1f}{ours:10.1f}{ours / theirs:8.2f}{len(answer):9}", note, flush=True)
        if note:
            for system, text in (postgres, expected), (quorate, answer):
                (APPS / "run" / app / f"{name}.{system.folder.name}").write_text(text.replace(" ", "\n"))
        if ours > 3 * theirs:
            slowest = "SELECT query FROM pg_stat_statements ORDER BY total_exec_time DESC LIMIT 1"
            print("   ", *psql(url(app, quorate), slowest).split())
    return good


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("apps", nargs="*", default=NAMES, help=f"by default all: {', '.join(NAMES)}")
    parser.add_argument("--program", type=lambda text: Path(text).resolve(), default=BUILD / "quorate")
    parser.add_argument("--postgres", type=Path, default=debian_programs(), metavar="FOLDER",
                        help="of PostgreSQL's programs")
    parser.add_argument("--only", default="", metavar="REGEX", help="the pages with such names")
    parser.add_argument("--rounds", type=int, default=3,
                        help="after one to warm up; fewer run once they have taken two seconds of CPU")
    parser.set_defaults(nodes=1)
    options = parser.parse_args()
    if set(options.apps) - set(NAMES) or options.rounds < 1:
        parser.error(f"the applications are {', '.join(NAMES)}, and at least one round must run")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    good = True
    for app in options.apps:
        with both_systems(options, tls=False) as pair, contextlib.ExitStack() as stack:
            postgres, quorate = pair
            for system in pair:
                system.admin("ALTER ROLE postgres SET statement_timeout = '120s'")
            create_schema(app, postgres)
            theirs = stack.enter_context(reader(app, postgres))  # Redmine adds its default data, which the rows need
            fill(app, postgres, quorate)
            good &= compare(app, pair, (theirs, stack.enter_context(reader(app, quorate))))
    return int(not good)


if __name__ == "__main__":
    sys.exit(main())
