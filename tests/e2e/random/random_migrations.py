#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Runs random migration histories on Quorate and PostgreSQL, statement by statement, and compares.

A history has one connection and a database of its own. Each answer is compared; after each transaction all tables
are, also through their indexes; and once more when the garbage of the history has been cleared. What Quorate refuses
with 0A000 is counted, and fails on PostgreSQL too. Schema changes mostly wait, so several single nodes share the work.
"""

import argparse
import itertools
import queue
import re
import sys
import time
from collections import Counter, deque
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any, Iterable, Optional, Union

from migration_history import CATALOG, SET_UP, Catalog, History, Index, Relation, literal
from script import GARBAGE_SECONDS, SHORT_HISTORY, cluster, start_postgres
from sessions import Error, Session
from shrink import shrink

Source = Union[int, list[str]]  # a seed, or the statements themselves
HANG_SECONDS = 180
VERIFY = "SELECT * FROM quorate.verify()"
# Generated names, and indexes' statistics targets. Only PostgreSQL has a foreign key for each partition of a parent.
NAMES = """
SELECT relname, conname FROM pg_constraint JOIN pg_class c ON c.oid = conrelid
WHERE c.oid >= 16384 AND contype <> 'f' AND pg_table_is_visible(c.oid) UNION ALL
SELECT relname, attstattarget::text FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
WHERE c.oid >= 16384 AND relkind IN ('i', 'I') AND attnum = 1 AND pg_table_is_visible(c.oid)"""
WRITES = ("INSERT", "UPDATE", "DELETE", "SAVEPOINT", "RELEASE", "BEGIN")
databases = itertools.count()


@dataclass
class Difference(Exception):
    kind: str
    statement: str
    postgres: Any
    quorate: Any
    late: bool = False


@dataclass
class Outcome:
    script: list[str] = field(default_factory=list)
    difference: Optional[Difference] = None
    counts: Counter[str] = field(default_factory=Counter)
    refused: Counter[str] = field(default_factory=Counter)


def answer(session: Session, statement: str) -> Any:
    """Rows in sorted order, a tag, or an Error."""
    try:
        result = session(statement, HANG_SECONDS)
    except RuntimeError as error:
        print(f"{time.strftime('%T')} port {session.port}, {error}: {statement}", flush=True)
        raise Difference("no answer", statement, "an answer", error) from error
    except UnicodeDecodeError as error:
        raise Difference("text that is not UTF-8", statement, "text", error) from error
    return sorted(result) if isinstance(result, list) else result


def must(session: Session, statement: str) -> Any:
    result = answer(session, statement)
    if isinstance(result, Error):
        raise Difference(f"the test's own statement gives {result.state}", statement, "no error", result)
    return result


def brief(result: Any) -> str:
    return result.state if isinstance(result, Error) else "rows" if isinstance(result, list) else "a tag"


class Postgres:
    """The reference. It answers the generator's questions too."""

    def __init__(self, port: int, database: str) -> None:
        self.session = Session(port, database=database)
        must(self.session, "DROP SCHEMA IF EXISTS public, other, moved CASCADE; CREATE SCHEMA public")
        must(self.session, f"PREPARE catalog AS {CATALOG}")
        self.known = Catalog([], [])
        self.stale = False

    def run(self, statement: str) -> Any:
        self.stale |= not statement.startswith(WRITES)
        return answer(self.session, self.translated(statement))

    @staticmethod
    def translated(statement: str) -> str:
        return re.sub(r"interleave = \w+", "fillfactor = 90", statement)

    def catalog(self) -> Catalog:
        if self.stale and not self.in_failed_block():
            self.known, self.stale = Catalog.parse(must(self.session, "EXECUTE catalog")[0][0]), False
        return self.known

    def in_block(self) -> bool:
        return bool(self.session.in_block())

    def in_failed_block(self) -> bool:
        return bool(self.session.in_failed_block())

    def would_fail(self, statement: str) -> Optional[str]:
        if self.in_failed_block():
            return "25P02"
        inside = self.session.in_block()
        if not inside and not statement.startswith("REFRESH"):
            statement = statement.replace(" CONCURRENTLY", "")
        must(self.session, "SAVEPOINT trial" if inside else "BEGIN")
        result = answer(self.session, self.translated(statement))
        must(self.session, "ROLLBACK TO trial; RELEASE trial" if inside else "ROLLBACK")
        return result.state if isinstance(result, Error) else None

    def has_lost_check(self, foreign_key: str) -> bool:
        """Its deferred checks pass, yet its rows break a valid key: DDL that makes a key anew drops those checks."""
        check = "SET CONSTRAINTS ALL IMMEDIATE"
        add_again = f"""DO $$ DECLARE command text; BEGIN
            FOR command IN SELECT format('ALTER TABLE %s ADD %s', conrelid::regclass, pg_get_constraintdef(oid))
                FROM pg_constraint WHERE conname = '{foreign_key}' AND contype = 'f' AND convalidated
            LOOP EXECUTE command; END LOOP; END $$"""
        return not self.would_fail(check) and self.would_fail(f"{check}; {add_again}") == "23503"

    def unchanged_invalid_keys(self, statement: str) -> list[str]:
        """The NOT VALID foreign keys of which an UPDATE in a block names no column."""
        if not statement.startswith("UPDATE") or not self.session.in_block() or self.in_failed_block():
            return []
        words = "', '".join(re.findall(r"\w+", statement))
        return [row[0] for row in must(self.session, f"""
            SELECT conname FROM pg_constraint WHERE contype = 'f' AND NOT convalidated AND NOT EXISTS (
              SELECT FROM pg_attribute WHERE attrelid = conrelid AND attnum = ANY (conkey) AND attname IN ('{words}'))
            """)]

    def close(self) -> None:
        # A session that ends drops its temporary tables later, beside the next history.
        answer(self.session, "ROLLBACK")
        answer(self.session, "DISCARD TEMP")
        self.session.close()


def index_query(table: Relation, index: Index) -> str:
    """Reads all entries of a B-tree index, and of a GIN index those of the commonest elements."""
    key = index.first_key
    type_name = next((c.type for c in table.columns if c.name == key), "integer")
    if index.gin:
        conditions = [f"{key} @> '[{n}]'" if type_name == "jsonb" else f"{key} @> '{{{n}}}'" for n in range(3)]
    else:
        middle = literal(type_name, 3)
        if type_name.startswith("pair"):
            middle = f"(SELECT {key} FROM {table.name} ORDER BY 1 LIMIT 1)"
        conditions = [f"{key} < {middle}", f"{key} = {middle}", f"{key} > {middle}", f"{key} IS NULL"]
    predicate = f" AND {index.predicate}" if index.predicate else ""
    return " UNION ALL ".join(f"SELECT {table.row()} FROM {table.name} WHERE {c}{predicate}" for c in conditions)


DROP_FOREIGN_KEYS = """DO $$DECLARE k record; BEGIN
  FOR k IN SELECT conrelid, conname FROM pg_constraint WHERE contype = 'f' AND conparentid = 0 LOOP
    EXECUTE format('ALTER TABLE %s DROP CONSTRAINT %I', k.conrelid::regclass, k.conname);
  END LOOP; END$$"""


class Run:
    """One history on one node."""

    def __init__(self, port: int, admin: Session, outcome: Outcome) -> None:
        self.admin, self.outcome = admin, outcome
        self.database = f"history{next(databases)}"
        must(admin, f"CREATE DATABASE {self.database}")
        self.quorate = Session(port, database=self.database)
        self.tables: dict[str, Any] = {}  # queries with PostgreSQL's last answers
        self.indexes: dict[str, Any] = {}
        self.ended = 0.0

    def play(self, postgres: Postgres, statements: Iterable[str]) -> None:
        for statement in SET_UP:
            must(postgres.session, statement)
            must(self.quorate, statement)
        for statement in statements:
            self.outcome.script.append(statement)
            self.execute(postgres, statement)
            if not postgres.session.in_block():
                self.read_reference(postgres)
                self.compare_tables()
        if postgres.session.in_block():
            self.execute(postgres, "ROLLBACK")
        self.compare("the catalog", {NAMES: must(postgres.session, NAMES)})
        self.count_indexes_used(postgres.catalog())
        self.verify()
        self.ended = time.monotonic()

    def execute(self, postgres: Postgres, statement: str) -> None:
        got = answer(self.quorate, statement)
        self.outcome.counts["statements"] += 1
        if brief(got) == "0A000" and not postgres.in_failed_block():
            if not postgres.would_fail(statement):
                self.outcome.refused[re.sub(r'"[^"]*"', '"..."', got.message)] += 1
            postgres.run("SELECT 1 / 0")
            return
        if (brief(got) == "23503" and statement.startswith(("COMMIT", "SET CONSTRAINTS"))
                and postgres.has_lost_check(re.findall(r'constraint "([^"]*)"', got.message)[0])):
            self.outcome.counts["broken foreign keys that only PostgreSQL would commit"] += 1
            postgres.run("ROLLBACK" if statement.startswith("COMMIT") else "SELECT 1 / 0")
            return
        # PostgreSQL computes an upsert's constants before it looks for the key, so it is asked about the key alone.
        lacks_key = brief(got) == "42P10" and postgres.would_fail(
            re.sub(r" VALUES .* (?=ON CONFLICT)", " (id) SELECT 1 ", statement)) == "42P10"
        # A new type may break both a CHECK and a foreign key, so it is asked about the CHECK alone.
        breaks_check = brief(got) == "42883" and " TYPE " in statement and postgres.would_fail(
            f"{DROP_FOREIGN_KEYS}; {statement}") == "42883"
        unchanged = [] if isinstance(got, Error) else postgres.unchanged_invalid_keys(statement)
        expected = postgres.run(statement)
        if brief(expected) == "23503" and any(expected.message.endswith(f'constraint "{k}"') for k in unchanged):
            self.outcome.counts["old broken references that only PostgreSQL checks again"] += 1
            answer(self.quorate, "SELECT 1 / 0")
            return
        if isinstance(expected, Error) and isinstance(got, Error):
            self.outcome.counts["statements that fail on both"] += 1
            # Of several bad rows, or several faults of one ALTER TABLE, either may be met first.
            of_rows = {expected.state[:2], got.state[:2]} <= {"22", "23"}
            of_actions = re.search(r", (ADD|ALTER|DROP|SET|RESET|VALIDATE) ", statement) and got.state[:2] != "XX"
            if expected.state == got.state or of_rows or of_actions or lacks_key and expected.state[:2] == "22":
                return
            if breaks_check and expected.state == "42804":
                return
        elif brief(expected) == brief(got) and expected == got:
            return
        raise Difference(f"{brief(got)} for {brief(expected)}", statement, expected, got)

    def read_reference(self, postgres: Postgres) -> None:
        relations = [r for r in postgres.catalog().relations if r.populated]
        tables = [f"SELECT {r.row()} FROM {r.name}" for r in relations]
        indexes = [index_query(r, index) for r in relations for index in r.indexes]
        self.tables = {query: must(postgres.session, query) for query in tables}
        self.indexes = {query: must(postgres.session, query) for query in indexes}

    def compare_tables(self) -> None:
        self.compare("a table", self.tables)
        must(self.quorate, "SET enable_seqscan = off")
        self.compare("an index", self.indexes)
        must(self.quorate, "RESET enable_seqscan")

    def compare(self, what: str, queries: dict[str, Any]) -> None:
        for query, expected in queries.items():
            got = answer(self.quorate, query)
            self.outcome.counts["comparisons of tables and indexes"] += 1
            if isinstance(got, Error) or got != expected:
                raise Difference(f"{what} gives other {brief(got)}", query, expected, got)

    def count_indexes_used(self, catalog: Catalog) -> None:
        must(self.quorate, "SET enable_seqscan = off")
        for table in catalog.relations:
            for index in table.indexes if table.kind != "p" and table.populated else []:
                plan = str(must(self.quorate, "EXPLAIN " + index_query(table, index)))
                self.outcome.counts["indexes at the end"] += 1
                self.outcome.counts["indexes at the end that their query reads"] += f" {index.name} " in plan
        must(self.quorate, "RESET enable_seqscan")

    def verify(self) -> None:
        got = answer(self.quorate, VERIFY)
        if brief(got) == "42883":
            self.outcome.counts["checks left out, since this binary lacks quorate.verify()"] += 1
        elif got != []:
            raise Difference("quorate.verify() reports", VERIFY, [], got)

    def look_again(self, garbage_seconds: float) -> None:
        time.sleep(max(0.0, self.ended + garbage_seconds - time.monotonic()))
        try:
            self.compare_tables()
            self.verify()
        except Difference as difference:
            difference.late = True
            difference.kind += " after garbage was cleared"
            self.outcome.difference = difference
        self.close()

    def close(self) -> None:
        self.quorate.close()
        dropped = answer(self.admin, f"DROP DATABASE {self.database} WITH (FORCE)")
        if isinstance(dropped, Error) and not self.outcome.difference:
            self.outcome.difference = Difference("DROP DATABASE fails", "DROP DATABASE", "DROP DATABASE", dropped)


def run_all(options: argparse.Namespace, sources: list[Source], garbage_seconds: float) -> list[Outcome]:
    outcomes = [Outcome() for _ in sources]
    todo: queue.SimpleQueue[Optional[int]] = queue.SimpleQueue()
    for number in [*range(len(sources)), *[None] * len(options.ports)]:
        todo.put(number)

    def work(port: int) -> None:
        try:
            play_all(port)
        except Difference as difference:  # in CREATE DATABASE or DROP DATABASE: the other nodes go on
            outcomes.append(Outcome(difference=difference))

    def play_all(port: int) -> None:
        admin = Session(port)
        waiting: deque[Run] = deque()  # for their garbage to be cleared
        while (number := todo.get()) is not None:
            source, run = sources[number], Run(port, admin, outcomes[number])
            postgres = Postgres(options.postgres, f"node{port}")
            try:
                run.play(postgres, History(source, postgres).statements() if isinstance(source, int) else source)
            except Difference as difference:
                run.outcome.difference = difference
            postgres.close()
            if run.outcome.difference or not garbage_seconds:
                run.close()
            else:
                waiting.append(run)
            while waiting and waiting[0].ended + garbage_seconds < time.monotonic():
                waiting.popleft().look_again(garbage_seconds)
        for run in waiting:
            run.look_again(garbage_seconds)
        admin.close()

    with ThreadPoolExecutor(len(options.ports)) as pool:
        list(pool.map(work, options.ports))
    return outcomes


def shortest(options: argparse.Namespace, outcome: Outcome, difference: Difference) -> Outcome:
    found = {tuple(outcome.script): outcome}

    def fail(scripts: list[list[str]]) -> list[bool]:
        outcomes = run_all(options, list(scripts), options.garbage_seconds if difference.late else 0)
        found.update((tuple(script), o) for script, o in zip(scripts, outcomes))
        return [o.difference is not None and o.difference.kind == difference.kind for o in outcomes]

    return found[tuple(shrink(outcome.script, fail, options.shrink_seconds))]


def show(seed: int, outcome: Outcome) -> None:
    difference = outcome.difference
    assert difference
    print(f"\n-- seed {seed}: {difference.kind}")
    for statement in SET_UP + outcome.script:
        print(statement + ";")
    if difference.late:
        print("\\! sleep 50")
    if [difference.statement] != outcome.script[-1:]:
        print("SET enable_seqscan = off;\n" * difference.kind.startswith("an index") + difference.statement + ";")
    print(f"-- PostgreSQL: {str(difference.postgres)[:600]}")
    print(f"-- Quorate:    {str(difference.quorate)[:600]}", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", nargs="?", type=int, default=1, help="of the first; the others count on")
    parser.add_argument("count", nargs="?", type=int, default=24)
    parser.add_argument("--side-by-side", type=int, help="how many single nodes share the histories")
    parser.add_argument("--garbage-seconds", type=float, default=GARBAGE_SECONDS,
                        help="after which garbage is gone; 0: don't wait")
    parser.add_argument("--shrink", type=int, default=1, help="how many kinds of failure to shrink")
    parser.add_argument("--shrink-seconds", type=float, default=120, help="for each of them")
    options = parser.parse_args()
    options.postgres = start_postgres().port
    for _ in range(options.side_by_side or (4 if options.count < 12 else 12 if options.count < 200 else 24)):
        cluster.add("--single", SHORT_HISTORY)
    options.ports = cluster.form()
    postgres = Session(options.postgres)
    for port in options.ports:
        must(postgres, f"CREATE DATABASE node{port}")

    seeds = range(options.seed, options.seed + options.count)
    outcomes = run_all(options, list(seeds), options.garbage_seconds)
    outcomes, lost_nodes = outcomes[:len(seeds)], outcomes[len(seeds):]
    for lost in lost_nodes:
        print(f"FAILED: a node was given up: {lost.difference}")
    counts: Counter[str] = sum((o.counts for o in outcomes), Counter())
    for what, count in counts.items():
        print(f"{count:8} {what}")
    for message, count in sum((o.refused for o in outcomes), Counter[str]()).most_common():
        print(f"{count:8} refused: {message}")
    failures: dict[str, list[tuple[int, Outcome, Difference]]] = {}
    for seed, outcome in zip(seeds, outcomes):
        if outcome.difference:
            failures.setdefault(outcome.difference.kind, []).append((seed, outcome, outcome.difference))
    for kind, cases in failures.items():
        print(f"FAILED: {kind}")
        for seed, _, difference in cases[:10]:
            print(f"  seed {seed}: {difference.statement[:160]}: {str(difference.quorate)[:120]}", flush=True)
    for cases in list(failures.values())[:options.shrink]:
        seed, outcome, difference = min(cases, key=lambda case: len(case[1].script))
        show(seed, shortest(options, outcome, difference))
    failed = sum(map(len, failures.values()))
    print(f"random_migrations: {len(seeds) - failed} of {len(seeds)} histories from seed {seeds[0]} as PostgreSQL")
    if len(seeds) >= 10 and not failed and not lost_nodes:
        if counts["indexes at the end that their query reads"] * 2 <= counts["indexes at the end"]:
            print("FAILED: the queries that should read indexes mostly do not")
            return 1
        if sum(sum(o.refused.values()) for o in outcomes) * 20 > counts["statements"]:
            print("FAILED: more than one statement in twenty was refused")
            return 1
    return 1 if failed or lost_nodes else 0


if __name__ == "__main__":
    sys.exit(main())
