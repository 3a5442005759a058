"""Judges what Quorate did with a schedule.

Three things must hold, whatever else differs:
  - the tables hold what the acknowledged writes say (`check_ledger`);
  - each 40001 and 40P01 has a cause (`check_aborts`);
  - PostgreSQL gives the same answers and tables when it is told the aborts, and statements that waited may start
    later; or, above READ COMMITTED, when the committed transactions run one after another (`is_explained`).
Besides, the first difference from PostgreSQL's own run must have a name, in ALLOWED or in KNOWN.
"""

import itertools
import re
from collections import Counter
from dataclasses import dataclass
from typing import Callable, Iterator, Optional

from interleaving_player import HANG_SECONDS, Event, Fault, Server, Trace, committed, must, plain
from interleaving_schedule import FIRST_TAGS, LEVELS, ROWS, Schedule, Step

ABORTS = ("40001", "40P01")
ATTEMPTS = 150  # of PostgreSQL, to explain one run
MANY_ROWS = re.compile(r"a\.(team = \d|id <= \d|coins >= 50)")


def lasting(transaction: list[Event]) -> list[Event]:
    """Without what was rolled back to a savepoint."""
    out: list[Event] = []
    mark = 0
    for event in transaction:
        if event.answer == "SAVEPOINT":
            mark = len(out)
        elif event.step.sql.startswith("ROLLBACK TO"):
            del out[mark:]
        elif event.step.sql not in ("BEGIN", "COMMIT"):
            out.append(event)
    return out


def check_ledger(server: Server, trace: Trace) -> None:
    writes = [e for t in trace.transactions() if committed(t) for e in lasting(t) if e.step.writes]
    cascades = any(e.answer and e.step.sql.startswith("DELETE FROM account") for e in writes)
    for table, names in ("account", {"account", "solvent"}), ("entry", {"entry"}), ("stay", {"stay"}):
        versions = Counter(dict.fromkeys(FIRST_TAGS[table], 0))
        deleted = set()
        for event in writes:
            words = event.step.sql.split()
            for row in event.answer if words[1 if words[0] == "UPDATE" else 2] in names else []:
                if words[0] == "DELETE":
                    deleted.add(row[0])
                else:
                    versions[row[0]] += words[0] == "UPDATE" or row[1] != "0"
        expected = sorted([tag, str(n)] for tag, n in versions.items() if tag not in deleted)
        got = [row[:2] for row in trace.tables[table]]
        if got != expected and not (table == "entry" and cascades and all(row in expected for row in got)):
            raise Fault("a write is lost or doubled", f"{table} has tags and versions {got}, not {expected}")
    if any(int(row[3]) < 0 for row in trace.tables["account"]):
        raise Fault("a balance is below zero", str(trace.tables["account"]))
    if not {row[2] for row in trace.tables["entry"]} <= {row[2] for row in trace.tables["account"]}:
        raise Fault("a foreign key is broken", str(trace.tables))
    booked = [hour for row in trace.tables["stay"] for hour in range(int(row[2]), int(row[3]))]
    if len(booked) != len(set(booked)):
        raise Fault("two stays overlap", str(trace.tables["stay"]))
    must(server.observer, "SET enable_seqscan = off")
    keys = [("account", "team"), ("account", "version"), ("entry", "account"), ("entry", "version")]
    through = [(table, key, must(server.observer, f"SELECT tag, version FROM {table} WHERE {key} >= 0"))
               for table, key in keys]
    must(server.observer, "RESET enable_seqscan")
    for table, key, rows in through:
        if rows != [row[:2] for row in trace.tables[table]]:
            raise Fault("an index differs from its table", f"{table} by {key}: {rows}")


def moves_rows(schedule: Schedule) -> bool:
    return schedule.variant == "partitioned" and (schedule.has("SET id") or schedule.has("DELETE FROM account"))


def check_aborts(schedule: Schedule, trace: Trace) -> None:
    transactions = trace.transactions()
    for own in transactions:
        for event in (e for e in own if e.failed):
            beside = [e for t in transactions if t is not own and t[-1].end >= own[0].start
                      for e in t if e.start <= event.end]
            if event.answer == "40001":
                fine = any(e.step.writes or e.step.is_ddl for e in beside) and (
                    schedule.level != LEVELS[0] or moves_rows(schedule))
            elif event.answer == "40P01":
                fine = any(e.start <= event.end <= e.end for e in beside)
            else:
                fine = event.answer[:2] not in ("XX", "08", "57", "53")
            if not fine:
                raise Fault(f"{event.answer} without a cause", f"{event.step.sql}: {event.message}")


def is_miss_by_key(event: Event) -> bool:
    return event.answer == [] and bool(re.search(r"WHERE (a\.id|id|tag) = \d", event.step.sql))


def names_vanished_row(event: Event, held: list[Event], trace: Trace) -> bool:
    """It names a first row by its key. Another statement has waited for that row's deletion, and so holds the key."""
    key = re.search(r"WHERE a\.id = (\d)\b", event.step.sql)
    return key is not None and any(
        waiter.start < t[-1].end <= waiter.end for t in trace.transactions() if committed(t) for e in lasting(t)
        if e.step.sql.startswith("DELETE FROM account") and [key[1]] in e.answer for waiter in held)


def hours(text: str) -> list[set[int]]:
    return [set(range(int(since), int(till))) for since, till in re.findall(r"\[(\d+),(\d+)\)", text)]


def overlaps_own_stay(event: Event, trace: Trace) -> bool:
    """Then it fails whatever others do. PostgreSQL may meet a stay of theirs first, wait, and end in a deadlock."""
    own = next(t for t in trace.transactions() if any(e is event for e in t))
    stays = {row[0]: hours(e.step.sql) for e in lasting([e for e in own if e.start < event.start])
             if e.step.writes and " stay " in e.step.sql and not e.failed for row in e.answer}
    return any(wanted & held for wanted in hours(event.step.sql) for tag, written in stays.items() for held in written
               if f"WHERE tag = {tag} " not in event.step.sql)


def is_forced(event: Event, trace: Trace) -> bool:
    """An error that PostgreSQL need not find by itself."""
    if not event.failed:
        return False
    held = [e for t in trace.transactions() if t[-1].end >= event.start for e in t
            if e.step.session != event.step.session and e.start < event.end]
    if event.answer == "55P03":
        # A statement that waits for one row may hold others. PostgreSQL meets rows in the order of its pages.
        return names_vanished_row(event, held, trace) or any(
            is_miss_by_key(e) or e.step.many_rows and e.start < event.start <= e.end for e in held)
    return event.answer in ABORTS or event.answer == "23P01" and overlaps_own_stay(event, trace)


def stand_in(event: Event, trace: Trace) -> Step:
    """Schema changes alter no row, and their locks are not Quorate's."""
    step = event.step
    if event.failed and (is_forced(event, trace) or step.is_ddl):
        return Step(step.session, "ROLLBACK" if step.sql == "COMMIT" else "SELECT 1 / 0")
    return Step(step.session, "SET application_name = ''" if step.sql.startswith("LOCK") else "SELECT") \
        if step.is_ddl else step


def second_attempts(event: Event, reference: Trace, trace: Trace) -> set[int]:
    """When a transaction's first statement may have lost a deadlock, which PostgreSQL met too, and run again."""
    firsts = [e for t in trace.transactions() for e in [e for e in t if e.step.sql != "BEGIN"][:1]]
    if event.failed or not any(e is event for e in firsts):
        return set()
    return {p.end for p in reference.events.values() if p.answer == "40P01" and event.start < p.end <= event.end}


def orders(reference: Trace, trace: Trace) -> Iterator[list[Event]]:
    """The statements in each order that Quorate may have taken: one that waited may have started later."""
    events = list(trace.events.values())
    waiting = [e for e in events if e.waited]
    ends = {e.end for e in events if not e.in_block or e.failed or e.answer == "ROLLBACK"}
    times = [[e.end] if is_forced(e, trace) else
             [e.start, *sorted({t for t in ends if e.start < t < e.end} | {e.end}
                               | second_attempts(e, reference, trace))] for e in waiting]
    for starts in sorted(itertools.islice(itertools.product(*times), 5000),
                         key=lambda starts: sum(e.start < t < e.end for e, t in zip(waiting, starts))):
        late = {e.step: t for e, t in zip(waiting, starts) if t != e.start}
        at = [[e for e in waiting if late.get(e.step) == now] for now in range(len(events))]
        for turns in itertools.product(*(itertools.permutations(together) for together in at)):
            yield [e for sent, turn in zip(events, turns) for e in [sent] * (sent.step not in late) + list(turn)]


def later_snapshots(trace: Trace) -> Iterator[list[Event]]:
    """The statements with one transaction begun after a later commit, to which Quorate may have moved its snapshot.

    As in `orders`, the statements of other transactions that waited may also have started when their wait ended."""
    events = list(trace.events.values())
    waited = {e.step: e.end + 0.25 for e in events if e.waited}
    for own, other in itertools.permutations(trace.transactions(), 2):
        if committed(other) and own[0].start < other[-1].end < own[-1].start:
            late = {e.step: max(e.start, other[-1].end + 0.5) for e in own}
            for starts in [late, waited | late] if waited.keys() - late.keys() else [late]:
                yield sorted(events, key=lambda e: starts.get(e.step, e.start))


def after_wait(event: Event, trace: Trace) -> Step:
    """Makes PostgreSQL test a changed row against a sub-query again, as Quorate does, by hiding it from joins.

    A statement may also have locked all its rows late, and yet not see those that were inserted during its wait,
    unless one has taken the key of a deleted row."""
    sql = re.sub(r"(NOT EXISTS|a\.team IN) \(SELECT[^()]*\)", r"coalesce(\g<0>)", event.step.sql)
    returned = [row[0] for row in event.answer] if isinstance(event.answer, list) else []
    tags = [row[0] for t in trace.transactions() if committed(t) and event.start < t[-1].end <= event.end
            for e in lasting(t) if e.step.sql.startswith("INSERT INTO account") for row in e.answer
            if row[1] == "0" and not (row[0] in returned and re.search(r"VALUES \([1-4],", e.step.sql))]
    if tags and event.step.many_rows:
        sql = sql.replace("WHERE", f"WHERE a.tag NOT IN ({', '.join(tags)}) AND", 1)
    return event.step if sql == event.step.sql else Step(event.step.session, sql)


def with_first_rows(postgres: Server, schedule: Schedule, event: Event, before: list[Step]) -> Step:
    """A statement that waited may have locked all its rows late, but only rows that matched when it began."""
    condition = MANY_ROWS.search(event.step.sql)
    if condition is None:
        return event.step
    probe = Step(event.step.session, f"SELECT tag FROM account a WHERE {condition[0]} ORDER BY 1")
    ends = [Step(session, "ROLLBACK") for session in sorted({step.session for step in before})]
    rows = postgres.play(Schedule(schedule.variant, schedule.level, [*before, probe, *ends])).events[probe].answer
    if not isinstance(rows, list):
        return event.step
    tags = ", ".join(["0", *(row[0] for row in rows)])
    return Step(event.step.session, event.step.sql.replace(condition[0], f"a.tag IN ({tags}) AND {condition[0]}", 1))


def in_key_order(step: Step) -> Step:
    """Makes an UPDATE of PostgreSQL lock its rows in Quorate's order. SKIP LOCKED shows which it has while it waits."""
    locked = r"a.id = ANY (ARRAY(SELECT id FROM account a WHERE \g<0> ORDER BY id FOR NO KEY UPDATE)) AND \g<0>"
    return Step(step.session, MANY_ROWS.sub(locked, step.sql, 1))


def skipped_victim(event: Event, reference: Trace, trace: Trace) -> bool:
    """SKIP LOCKED passed over the rows of a transaction's first statement, which then lost a deadlock and ran again.

    No order has both attempts. But PostgreSQL's own run, which met the same deadlock, must have answered the same."""
    return "SKIP LOCKED" in event.step.sql and not event.failed and \
        event.answer == reference.events[event.step].answer and any(
            e.start < event.start <= now for e in trace.events.values() for now in second_attempts(e, reference, trace))


def has_order(postgres: Server, schedule: Schedule, reference: Trace, trace: Trace) -> bool:
    # Above READ COMMITTED a conflict may be noticed at any statement of a transaction that it ends.
    doomed = {e.step for t in trace.transactions() for e in t if schedule.level != LEVELS[0] and not committed(t)}
    # There a child that is newer than the snapshot fails the commit of who removes its parent, not the statement.
    refused = doomed & {e.step for t in trace.transactions() for e in t if t[-1].answer == "40001"}
    stand_ins = {e.step: stand_in(e, trace) for e in trace.events.values()}
    compared = [e for e in trace.events.values() if stand_ins[e.step] is e.step]
    variant = stand_ins | {e.step: after_wait(e, trace) for e in compared if e.waited}
    variant |= {e.step: Step(e.step.session, alone(e)) for e in compared if skipped_victim(e, reference, trace)}
    late = stand_ins | {
        e.step: with_first_rows(postgres, schedule, e, [stand_ins[b.step] for b in trace.events.values()
                                                        if b.end < e.start])
        for e in compared if e.waited and e.step.many_rows and schedule.level == LEVELS[0]}
    skips = [e.start for e in compared if "SKIP LOCKED" in e.step.sql]
    by_key = stand_ins | {e.step: in_key_order(e.step) for e in compared if e.step.sql.startswith("UPDATE account")
                          and e.step.many_rows and any(e.start < skip <= e.end for skip in skips)}
    moved = later_snapshots(trace) if schedule.level == LEVELS[1] else ()
    for order in itertools.chain(itertools.islice(orders(reference, trace), ATTEMPTS), moved):
        for steps in [stand_ins, *(other for other in (variant, late, by_key) if other != stand_ins)]:
            other = postgres.play(Schedule(schedule.variant, schedule.level, [steps[e.step] for e in order]))
            if other.tables == trace.tables and all(
                    answer == e.answer or e.step in doomed and answer in ("40001", "25P02")
                    or e.step in refused and answer == "23503"
                    for e in compared for answer in [other.events[steps[e.step]].answer]):
                return True
    return False


def alone(event: Event) -> str:
    """SKIP LOCKED may have taken any row that matches, or none."""
    skips = "ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"
    if skips not in event.step.sql:
        return event.step.sql
    return event.step.sql.replace(skips, f"AND tag = {event.answer[0][0]}" if event.answer else "AND false")


def is_serial(postgres: Server, schedule: Schedule, trace: Trace) -> bool:
    """Looks for an order of the committed transactions in which none comes before one that had ended."""
    session = postgres.observer

    def search(left: list[list[Event]]) -> bool:
        if not left:
            return postgres.tables() == trace.tables
        for first in left:
            if any(t[-1].end < first[0].start for t in left):
                continue
            must(session, "SAVEPOINT attempt")
            if all(plain(session(alone(e), HANG_SECONDS)) == e.answer for e in lasting(first) if not e.step.is_ddl) \
                    and search([t for t in left if t is not first]):
                return True
            must(session, "ROLLBACK TO attempt; RELEASE attempt")
        return False

    postgres.reset(Schedule(schedule.variant, schedule.level, []))
    must(session, "BEGIN")
    found = search([t for t in trace.transactions() if committed(t)])
    must(session, "ROLLBACK")
    return found


def is_explained(postgres: Server, schedule: Schedule, reference: Trace, trace: Trace) -> bool:
    strict = schedule.level != LEVELS[0]
    return strict and is_serial(postgres, schedule, trace) or has_order(postgres, schedule, reference, trace)


@dataclass
class Difference:
    """The first moment at which the two runs differ."""

    schedule: Schedule
    now: int
    pairs: list[tuple[Event, Event]]  # PostgreSQL's and Quorate's, of the statements that differ
    trace: Trace  # Quorate's

    def answers(self, state: str) -> bool:
        return any(e.end == self.now and e.answer == state for pair in self.pairs for e in pair)

    def of_waits(self) -> bool:
        """Only one side has answered, or the answer says that it would have had to wait."""
        return any((p.end == self.now) != (q.end == self.now) or "SKIP LOCKED" in p.step.sql
                   for p, q in self.pairs) or self.answers("55P03")

    def open_events(self) -> list[Event]:
        """What the transactions that have not ended before have sent so far."""
        return [e for t in self.trace.transactions() if t[-1].end >= self.now for e in t if e.start <= self.now]

    def sent(self, text: str) -> bool:
        return any(text in e.step.sql for e in self.open_events())

    def misses_by_key(self) -> bool:
        """A statement that names its row by key has found none, on either side."""
        events = self.open_events() + [p for p, _ in self.pairs]
        return any(map(is_miss_by_key, events))

    def waiting(self) -> list[Event]:
        return [e for e in self.open_events() if e.start < self.now <= e.end]

    def reads_later_commit(self) -> bool:
        """Both sides give rows, and a writer has committed since the reader's first query."""
        transactions = self.trace.transactions()
        ends = [t[-1].end for t in transactions if committed(t) and any(e.step.writes or e.step.is_ddl for e in t)]
        starts = [e.start for t in transactions if any(e is q for e in t for _, q in self.pairs) for e in t
                  if e.step.sql != "BEGIN"]
        return all(p.end == q.end and not p.failed and not q.failed for p, q in self.pairs) and any(
            min(starts, default=end + 1) <= end <= self.now for end in ends)

    def only_postgres_waits(self) -> bool:
        return all(q.end == self.now < p.end for p, q in self.pairs)

    def waits_across_foreign_key(self) -> bool:
        """Only Quorate waits, between a schema change of one table and a write to the other."""
        events = self.open_events()
        others = {"entry" if "account" in e.step.sql else "account" for e in events if e.step.is_ddl}
        return any(p.end == self.now < q.end or q.answer == "55P03" for p, q in self.pairs) and any(
            e.step.writes and others & set(e.step.sql.replace("solvent", "account").split()[1:3]) for e in events)

    def passes_queued_change(self) -> bool:
        """Only PostgreSQL waits, behind a schema change: an earlier write to either table of the foreign key has
        Quorate's locks on both."""
        def to_child(event: Event) -> bool:
            return "entry" in event.step.sql.split()[1:3]

        def to_parent(event: Event) -> bool:
            return bool({"account", "solvent"} & set(event.step.sql.split()[1:3]))

        return self.only_postgres_waits() and any(e.step.is_ddl for e in self.waiting()) and all(
            q.step.writes and any(e.step.session == q.step.session and e.step.writes and e.start < q.start
                                  and (to_child(e) or to_parent(e)) and (to_child(q) or to_parent(q))
                                  for e in self.open_events()) for _, q in self.pairs)

    def misses_rewritten_parent(self) -> bool:
        """PostgreSQL's snapshot is older than a rewrite, in which it sees no rows."""
        return self.schedule.level != LEVELS[0] and self.after_wait_for("DEFAULT random()") and all(
            p.answer == "23503" and not q.failed for p, q in self.pairs)

    def removes_parent_in_vain(self) -> bool:
        """PostgreSQL refuses to remove a parent's key. Quorate's transaction gets 40001 at its COMMIT, or it rolls
        back first, while the child that it overlooks is newer than its snapshot."""
        transactions = self.trace.transactions()
        children = [t[-1].end for t in transactions if committed(t) and any(
            e.step.sql.startswith("INSERT INTO entry") or "SET account" in e.step.sql for e in lasting(t))]
        refused = {e.step for t in transactions for e in t
                   if t[-1].step.sql == "COMMIT" and t[-1].answer == "40001"
                   or t[-1].step.sql == "ROLLBACK" and any(t[0].start < end <= self.now for end in children)}
        return self.schedule.level != LEVELS[0] and all(
            p.answer == "23503" and p.message.startswith("update or delete") and q.step in refused
            for p, q in self.pairs)

    def after_wait_for(self, *changes: str) -> bool:
        """A statement has waited while a transaction with one of these changes committed."""
        ends = [t[-1].end for t in self.trace.transactions() if committed(t)
                and any(change in e.step.sql for e in t for change in changes)]
        return any(e.start < end <= min(e.end, self.now) for e in self.open_events() for end in ends)


def first_difference(schedule: Schedule, reference: Trace, trace: Trace) -> Optional[Difference]:
    for now in range(len(schedule.steps)):
        pairs = [(p, q) for p in reference.events.values() for q in [trace.events[p.step]]
                 if now in (p.end, q.end) and (p.end, p.answer) != (q.end, q.answer)]
        if pairs:
            return Difference(schedule, now, pairs, trace)
    return None


def has_two_rivals(schedule: Schedule, step: Step) -> bool:
    others = hours(ROWS + "".join(s.sql for s in schedule.steps if s is not step))
    return sum(bool(own & other) for own in hours(step.sql) for other in others) > 1


Rule = Callable[[Difference], bool]

ALLOWED: dict[str, Rule] = {
    "the victim of a deadlock": lambda d: d.answers("40P01"),
    "who gets 40001 above READ COMMITTED": lambda d: d.schedule.level != LEVELS[0] and d.answers("40001"),
    "40001 for a row that left its partition": lambda d: moves_rows(d.schedule) and d.answers("40001"),
    "a statement that ran again after a key changed": lambda d: d.after_wait_for("SET id", "DELETE FROM account"),
    "a statement that ran again for a partition that it read after its wait": lambda d:
    d.schedule.variant == "partitioned" and d.after_wait_for("INSERT INTO account") and any(
        q.step.many_rows for _, q in d.pairs),
    "a sub-query that PostgreSQL turns into a join": lambda d: d.after_wait_for("SET team") and d.sent("FROM team"),
    "a snapshot that includes a later commit": lambda d: d.schedule.level != LEVELS[0] and d.reads_later_commit(),
    "40001 at COMMIT for a child that is newer than the snapshot": Difference.removes_parent_in_vain,
    "a foreign key locks no parent at SERIALIZABLE": lambda d: d.schedule.level == LEVELS[2] and
    d.only_postgres_waits() and (d.sent("INSERT INTO entry") or d.sent("SET account")),
    "a lookup by primary key locks a key without a row at SERIALIZABLE": lambda d: d.schedule.level == LEVELS[2] and
    d.of_waits() and d.misses_by_key(),
    "a write locks all tables that its foreign keys can reach": lambda d:
    d.waits_across_foreign_key() or d.passes_queued_change(),
    "PostgreSQL finds no parent in a table that was rewritten after its snapshot": Difference.misses_rewritten_parent,
    "FOR KEY SHARE gives the present row after a wait": lambda d: d.schedule.level == LEVELS[0] and all(
        "FOR KEY SHARE" in q.step.sql and q.waited and p.end == q.end and not q.failed for p, q in d.pairs),
    "REINDEX keeps readers out": lambda d: d.sent("REINDEX") and all(
        p.end == d.now < q.end and q.step.sql.startswith("SELECT") for p, q in d.pairs),
    "REINDEX of a partitioned table in a block is refused without a wait": lambda d: all(
        q.step.sql.startswith("REINDEX") and p.answer == q.answer == "25001" and q.end < p.end for p, q in d.pairs),
    "a row that fails its second test may be left unlocked": lambda d: (
        d.only_postgres_waits() or all(p.answer == "55P03" for p, _ in d.pairs)) and any(
        e.waited and e.step.many_rows and e.end < d.now for e in d.open_events()),
    "which of two overlapping stays is met first": lambda d: d.of_waits() and all(
        has_two_rivals(d.schedule, q.step) and any(e.end == d.now and (e.failed or not e.answer) for e in (p, q))
        for p, q in d.pairs),
    "which of two waiters goes first": lambda d: len(d.waiting()) > 1,
    "the order in which a statement locks rows": lambda d: d.of_waits() and any(
        e.step.many_rows and e.end >= d.now and (e.waited or any(e is q for _, q in d.pairs) and bool(d.waiting()))
        for e in d.open_events()),
}


def example(*steps: str, variant: str = "plain") -> Schedule:
    return Schedule(variant, LEVELS[0], []).with_steps([Step(int(s[0]), s[2:]) for s in steps])


# Where Quorate still differs, each with a schedule that shows it. This list may only shrink: the test fails when an
# example no longer differs. Lost rows and wrong results never belong here.
KNOWN: dict[str, tuple[Rule, Schedule]] = {
    "the check of a unique key waits for who has only locked its row": (
        lambda d: d.of_waits() and d.sent("INSERT INTO account"),
        example("0 BEGIN", "0 SELECT id FROM account WHERE id = 1 FOR UPDATE",
                "1 INSERT INTO account VALUES (1, 21, 0, 1, 0) ON CONFLICT DO NOTHING RETURNING tag")),
}


def name_of(difference: Difference) -> Optional[str]:
    known = [f"known: {name}" for name, (rule, _) in KNOWN.items() if rule(difference)]
    return next(iter(known + [f"allowed: {name}" for name, rule in ALLOWED.items() if rule(difference)]), None)
