"""Plays a schedule on one server, PostgreSQL or Quorate, and records what happened and when."""

import time
from dataclasses import dataclass, field
from typing import Any, Optional

from interleaving_schedule import ROWS, SESSIONS, TABLES, VARIANTS, Schedule, Step, tables
from sessions import Error, Session

HANG_SECONDS = 120


class Fault(Exception):
    """What is wrong, and then details."""


@dataclass
class Event:
    """A step as it ran. Time is counted in steps that were sent."""

    step: Step
    start: int
    end: int = -1
    answer: Any = None  # sorted rows, a tag, or a SQLSTATE
    failed: bool = False
    message: str = ""
    in_block: bool = False  # afterwards

    @property
    def waited(self) -> bool:
        return self.end != self.start


@dataclass
class Trace:
    events: dict[Step, Event] = field(default_factory=dict)  # in the order in which they were sent
    tables: dict[str, Any] = field(default_factory=dict)

    def summary(self) -> Any:
        return [(e.step, e.end, e.answer) for e in self.events.values()], self.tables

    def transactions(self) -> list[list[Event]]:
        out: list[list[Event]] = []
        current: dict[int, list[Event]] = {}
        for event in self.events.values():
            current.setdefault(event.step.session, []).append(event)
            if not event.in_block:
                out.append(current.pop(event.step.session))
        return out


def committed(transaction: list[Event]) -> bool:
    return not transaction[-1].failed and transaction[-1].answer != "ROLLBACK"


def plain(result: Any) -> Any:
    return result.state if isinstance(result, Error) else sorted(result) if isinstance(result, list) else result


def must(session: Session, statement: str) -> Any:
    result = session(statement, HANG_SECONDS)
    if isinstance(result, Error):
        raise Fault(f"the test's own statement gives {result.state}", f"{statement}: {result}")
    return plain(result)


class Server:
    """A database with one schema for each variant. Its sessions take turns among the ports."""

    def __init__(self, ports: list[int], database: str, is_postgres: bool) -> None:
        self.ports, self.database, self.is_postgres = ports, database, is_postgres
        admin = Session(ports[0])
        must(admin, f"CREATE DATABASE {database}")
        admin.close()
        self.observer = Session(ports[0], database=database)
        self.sessions: list[Session] = []
        self.altered: set[str] = set()
        self.create(VARIANTS)
        self.connect()

    def create(self, variants: list[str]) -> None:
        must(self.observer, "; ".join(f"DROP SCHEMA IF EXISTS {v} CASCADE; CREATE SCHEMA {v}; SET search_path = {v}; "
                                      + "; ".join(tables(v)) for v in variants))
        for session in [] if self.is_postgres else self.sessions:
            # A name that its node does not know makes it read the newest catalog.
            session("SELECT FROM no_such_table", HANG_SECONDS)

    def connect(self) -> None:
        for session in self.sessions:
            session.close()
        deadline = time.monotonic() + HANG_SECONDS
        self.sessions = []
        while len(self.sessions) < SESSIONS:
            try:
                self.sessions.append(Session(self.ports[len(self.sessions) % len(self.ports)], database=self.database))
            except RuntimeError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.1)
        self.pids = [must(session, "SELECT pg_backend_pid()")[0][0] for session in self.sessions]

    def reset(self, schedule: Schedule) -> None:
        if schedule.variant in self.altered:
            self.altered.remove(schedule.variant)
            self.create([schedule.variant])
        if schedule.has_ddl:
            self.altered.add(schedule.variant)
        must(self.observer, f"SET search_path = {schedule.variant}")
        # PostgreSQL then holds the rows in the order of their keys, as Quorate does.
        must(self.observer, ("TRUNCATE team, audit, entry, account, stay; " if self.is_postgres else
                             "".join(f"DELETE FROM {t}; " for t in reversed(TABLES))) + ROWS)
        for number in {step.session for step in schedule.steps}:
            must(self.sessions[number],
                 f"SET search_path = {schedule.variant}; SET default_transaction_isolation = '{schedule.level}'")

    def tables(self) -> dict[str, Any]:
        return {name: must(self.observer, query) for name, query in TABLES.items()}

    def play(self, schedule: Schedule, like: Optional[Trace] = None, patience: float = 0) -> Trace:
        """Sends the first step whose session is free, until none is left.

        A wait that `like` does not have is believed only after `patience` seconds."""
        self.reset(schedule)
        play = Play(self, schedule, like, patience)
        try:
            play.run()
        except Fault:
            self.connect()
            raise
        play.trace.tables = self.tables()
        return play.trace


class Play:
    def __init__(self, server: Server, schedule: Schedule, like: Optional[Trace], patience: float) -> None:
        self.server, self.schedule, self.like, self.patience = server, schedule, like, patience
        self.trace = Trace()
        self.busy: dict[int, Event] = {}
        self.now = -1

    def run(self) -> None:
        todo = list(self.schedule.steps)
        while todo or self.busy:
            step = next((s for s in todo if s.session not in self.busy), None)
            if step:
                todo.remove(step)
                self.now += 1
                self.busy[step.session] = self.trace.events[step] = Event(step, self.now)
                self.server.sessions[step.session].send(step.sql)
            self.settle(until_one_ends=step is None)

    def collect(self, seconds: float) -> bool:
        ended = [n for n in reversed(self.busy) if self.server.sessions[n].ready(seconds / len(self.busy))]
        for number in ended:
            session, event = self.server.sessions[number], self.busy.pop(number)
            result = session.result()
            event.end, event.answer, event.in_block = self.now, plain(result), session.in_block()
            if isinstance(result, Error):
                event.failed, event.message = True, result.message
        return bool(ended)

    def blockers(self) -> dict[int, set[int]]:
        """Of each busy session. One whose transaction has ended is about to let go, and does not count."""
        pids = self.server.pids
        row = must(self.server.observer, "SELECT " + ", ".join(f"pg_blocking_pids({pids[n]})" for n in self.busy))[0]
        holders = [n for n, session in enumerate(self.server.sessions) if n in self.busy or session.in_block()]
        return {n: {h for h in holders if pids[h] in cell.strip("{}").split(",")} for n, cell in zip(self.busy, row)}

    def expected_to_wait(self, event: Event) -> bool:
        other = self.like.events.get(event.step) if self.like else None
        return other is not None and other.start == event.start and other.end > self.now

    def settle(self, until_one_ends: bool) -> None:
        """Until each busy session waits for another, without a cycle."""
        since = time.monotonic()
        pause = 0.003
        while self.busy:
            if self.collect(pause):
                since, pause, until_one_ends = time.monotonic(), 0.003, False
                continue
            waits = self.blockers()
            if self.collect(0):
                since, until_one_ends = time.monotonic(), False
                continue
            quiet = time.monotonic() - since
            if not until_one_ends and not has_cycle(waits) and all(
                    self.is_waiting(event, bool(waits[n]), quiet) for n, event in self.busy.items()):
                return
            if quiet > HANG_SECONDS:
                raise Fault("no answer", "; ".join(event.step.sql for event in self.busy.values()))
            pause = min(pause * 1.6, 0.1)

    def is_waiting(self, event: Event, blocked: bool, quiet: float) -> bool:
        return blocked and (quiet >= self.patience or self.expected_to_wait(event))


def has_cycle(waits: dict[int, set[int]]) -> bool:
    left = set(waits)
    while free := {n for n in left if not waits[n] & left}:
        left -= free
    return bool(left)
