#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Plays random schedules of several sessions on PostgreSQL and on three nodes, and judges the differences.

PostgreSQL runs first, and so fixes the order of the steps. interleaving_judge.py says what may differ. A schedule that
fails is made shorter, and saved as a script for isolationtester.
"""

import argparse
import os
import queue
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from interleaving_judge import KNOWN, check_aborts, check_ledger, first_difference, is_explained, name_of
from interleaving_player import HANG_SECONDS, Fault, Server, Trace, plain
from interleaving_schedule import Schedule, Step, draw
from script import BUILD, cluster, start_postgres
from shrink import shrink

SAME = "as PostgreSQL"
RACE = "left out: PostgreSQL differs from itself"
UNSTEADY = "left out: a difference that did not come again"
PATIENCE = 0.15  # seconds after which a wait that PostgreSQL does not have is believed


@dataclass
class Verdict:
    schedule: Schedule
    name: str = SAME
    failed: bool = False
    detail: str = ""
    reference: Trace = field(default_factory=Trace)
    trace: Trace = field(default_factory=Trace)


class Pair:
    """A database of each server."""

    def __init__(self, options: argparse.Namespace, number: int) -> None:
        self.postgres = Server([options.postgres], f"schedules{number}", is_postgres=True)
        self.quorate = Server(options.ports, f"schedules{number}", is_postgres=False)

    def compare(self, verdict: Verdict, patience: float) -> None:
        """Raises what no timing excuses."""
        reference = verdict.reference = self.postgres.play(verdict.schedule)
        schedule = verdict.schedule = verdict.schedule.with_steps(list(reference.events))
        trace = verdict.trace = self.quorate.play(schedule, reference, patience)
        check_ledger(self.quorate, trace)
        if trace.summary() == reference.summary():
            return
        check_aborts(schedule, trace)
        difference = first_difference(schedule, reference, trace)
        name = name_of(difference) if difference else None
        if not is_explained(self.postgres, schedule, reference, trace):
            verdict.name, verdict.failed = "answers that PostgreSQL gives in no order", True
        elif name:
            verdict.name = name
        elif any(self.postgres.play(schedule).summary() != reference.summary() for _ in range(2)):
            verdict.name = RACE
        else:
            verdict.name, verdict.failed = "a difference without a name", True

    def judge(self, schedule: Schedule) -> Verdict:
        """On a busy machine a slow statement can look like one that waits, so a difference must come three times."""
        for attempt, patience in enumerate([PATIENCE, PATIENCE * 3, PATIENCE * 8]):
            verdict = Verdict(schedule)
            try:
                self.compare(verdict, patience)
            except Fault as fault:
                verdict.failed, (verdict.name, verdict.detail) = True, fault.args
                break
            if not verdict.failed:
                verdict.name = UNSTEADY if attempt else verdict.name
                break
        return verdict


def judge_all(pairs: list[Pair], schedules: list[Schedule]) -> list[Verdict]:
    """Schedules with a schema change run alone: on a busy machine it can look like a wait."""
    free: queue.SimpleQueue[Pair] = queue.SimpleQueue()
    for pair in pairs[1:]:
        free.put(pair)

    def judge(schedule: Schedule) -> Verdict:
        pair = free.get()
        try:
            return pair.judge(schedule)
        finally:
            free.put(pair)

    with ThreadPoolExecutor(len(pairs) - 1) as pool:
        verdicts = iter(list(pool.map(judge, [s for s in schedules if not s.has_ddl])))
    return [pairs[0].judge(s) if s.has_ddl else next(verdicts) for s in schedules]


def shortest(pairs: list[Pair], verdict: Verdict, seconds: float) -> Verdict:
    found = {tuple(verdict.schedule.steps): verdict}

    def fail(candidates: list[list[Step]]) -> list[bool]:
        verdicts = judge_all(pairs, [verdict.schedule.with_steps(steps) for steps in candidates])
        found.update((tuple(steps), v) for steps, v in zip(candidates, verdicts))
        return [v.failed and v.name == verdict.name for v in verdicts]

    return found[tuple(shrink(verdict.schedule.steps, fail, seconds))]


def report(seed: int, verdict: Verdict) -> str:
    schedule = verdict.schedule
    lines = [f"seed {seed}, {schedule.variant}, {schedule.level}: {verdict.name} {verdict.detail}"]
    for number, step in enumerate(schedule.steps):
        lines.append(f"n{number} s{step.session}: {step.sql}")
        seen = [f"{e.answer} {e.message}".strip() + f" (after n{e.end})" * (e.end != number) if e else "?"
                for e in (verdict.reference.events.get(step), verdict.trace.events.get(step))]
        if seen[0] != seen[1]:
            lines += [f"      PostgreSQL: {seen[0]}", f"      Quorate:    {seen[1]}"]
        elif seen[0] != step.sql:
            lines.append(f"      both: {seen[0]}")
    for name, rows in verdict.trace.tables.items():
        if rows != verdict.reference.tables[name]:
            lines += [f"{name}:", f"      PostgreSQL: {verdict.reference.tables[name]}", f"      Quorate:    {rows}"]
    return "".join(f"# {line}\n" for line in lines)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seed", nargs="?", type=int, default=1, help="of the first; the others count on")
    parser.add_argument("count", nargs="?", type=int, default=200)
    parser.add_argument("--ddl-every", type=int, default=50, help="seeds that are multiples of it have a schema change")
    parser.add_argument("--side-by-side", type=int, default=4)
    parser.add_argument("--shrink", type=int, default=1, help="how many failures of each kind to shrink")
    parser.add_argument("--shrink-seconds", type=float, default=60, help="for each of them")
    options = parser.parse_args()
    # With so short a timeout, PostgreSQL's victim is always the session that closes the cycle.
    options.postgres = start_postgres(deadlock_timeout="1ms", autovacuum="off").port
    options.ports = cluster.start_three()
    pairs = [Pair(options, number) for number in range(options.side_by_side + 1)]

    seeds = range(options.seed, options.seed + options.count)
    examples = [example for _, example in KNOWN.values()]
    verdicts = judge_all(pairs, [draw(seed, seed % options.ddl_every == 0) for seed in seeds] + examples)
    counts = Counter(v.name for v in verdicts[:len(seeds)] if not v.failed)
    for name, count in counts.most_common():
        print(f"{count:6} {name}")
    problems = [f"the example of \"{name}\" gives \"{verdict.name}\"; if that is mended, take it off the list"
                for name, verdict in zip(KNOWN, verdicts[len(seeds):]) if verdict.failed or verdict.name == SAME]
    if len(seeds) >= 100 and counts[SAME] * 2 < len(seeds):
        problems.append("fewer than half of the schedules ran as in PostgreSQL")
    for pair in pairs:
        damage = plain(pair.quorate.observer("SELECT * FROM quorate.verify()", HANG_SECONDS))
        if damage not in ([], "42883"):
            problems.append(f"quorate.verify() gives {damage}")
    failures: dict[str, list[tuple[int, Verdict]]] = {}
    for seed, verdict in zip(seeds, verdicts):
        if verdict.failed:
            failures.setdefault(verdict.name, []).append((seed, verdict))
    problems += [f"{name}: seeds {' '.join(str(seed) for seed, _ in cases)}" for name, cases in failures.items()]
    for problem in problems:
        print(f"FAILED: {problem}", flush=True)
    for cases in failures.values():
        for seed, verdict in sorted(cases, key=lambda case: len(case[1].schedule.steps))[:options.shrink]:
            verdict = shortest(pairs, verdict, options.shrink_seconds)
            os.makedirs(BUILD / "interleavings", exist_ok=True)
            path = BUILD / f"interleavings/seed-{seed}.spec"
            with open(path, "w", encoding="utf-8") as file:
                file.write(report(seed, verdict) + verdict.schedule.spec())
            print(f"{report(seed, verdict)}# saved as {path}\n", flush=True)
    print(f"random_interleavings: {sum(counts.values())} of {len(seeds)} schedules from seed {seeds[0]} passed")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
