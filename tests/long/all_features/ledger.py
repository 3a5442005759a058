"""The record of all transactions, which is kept outside the databases, and the judge that compares tables with it.

Each writer numbers its transfers 1, 2, 3 and so on, and sends one only when the last is acknowledged. A transfer stores
its number in the table `progress`. So that table says which transfers a snapshot claims to hold, and the ledger says
what all other rows must then be.
"""
import bisect
import time
from dataclasses import dataclass
from typing import NamedTuple

from client import Query
from run import require

ACCOUNTS = 2000
# A transfer deletes the entry that its writer made this many transfers earlier, except for every fourth.
ENTRY_LIFETIME = 200

Progress = tuple[int, ...]  # The number of the last transfer of each writer.


class Transfer(NamedTuple):
    source: int
    target: int
    amount: int
    memo: str


@dataclass
class Snapshot:
    progress: Progress
    balances: dict[int, int]
    entries: dict[tuple[int, int], Transfer]  # by writer and number
    last_entries: int | None  # If set, it has only the entries of so many last transfers of each writer.


def deleted_by(number: int) -> int | None:
    """The number of the entry that this transfer deletes."""
    return number - ENTRY_LIFETIME if number > ENTRY_LIFETIME and number % 4 else None


class Ledger:
    def __init__(self, schema: str, writers: int) -> None:
        self.schema = schema
        self.sent: list[list[Transfer]] = [[] for _ in range(writers)]
        self._acknowledged_at: list[list[float]] = [[] for _ in range(writers)]

    def tables(self) -> str:
        return f"""CREATE SCHEMA {self.schema};
            CREATE TABLE {self.schema}.progress (writer int PRIMARY KEY, number int NOT NULL);
            CREATE TABLE {self.schema}.accounts (id int PRIMARY KEY, balance bigint NOT NULL);
            CREATE TABLE {self.schema}.entries (writer int, number int, source int, target int, amount bigint,
                                                memo text, PRIMARY KEY (writer, number))"""

    def first_rows(self) -> str:
        return f"""INSERT INTO {self.schema}.progress SELECT g, 0 FROM generate_series(0, {len(self.sent) - 1}) g;
            INSERT INTO {self.schema}.accounts SELECT g, 0 FROM generate_series(0, {ACCOUNTS - 1}) g"""

    def acknowledge(self, writer: int) -> None:
        self._acknowledged_at[writer].append(time.time())

    def acknowledged(self, before: float = float("inf")) -> Progress:
        return tuple(bisect.bisect(times, before) for times in self._acknowledged_at)

    def read(self, query: Query, begin: str, last_entries: int | None = None) -> Snapshot:
        """Reads the tables in one transaction, which the statement `begin` starts."""
        query(begin)
        progress = tuple(number for number, in query(f"SELECT number FROM {self.schema}.progress ORDER BY writer"))
        accounts = query(f"SELECT id, balance FROM {self.schema}.accounts")
        select = f"SELECT writer, number, source, target, amount, memo FROM {self.schema}.entries"
        entries = query(select if last_entries is None else " UNION ALL ".join(
            f"{select} WHERE writer = {writer} AND number > {number - last_entries}"
            for writer, number in enumerate(progress)))
        query("COMMIT")
        snapshot = Snapshot(progress, {account: balance for account, balance in accounts},
                            {(writer, number): Transfer(*rest) for writer, number, *rest in entries}, last_entries)
        require(len(snapshot.balances) + len(snapshot.entries) == len(accounts) + len(entries), "a key appears twice")
        return snapshot


class Judge:
    """Compares snapshots with a ledger. It belongs to one thread, because it keeps the last expected balances."""

    def __init__(self, ledger: Ledger) -> None:
        self._ledger = ledger
        self._progress = [0] * len(ledger.sent)
        self._balances = dict.fromkeys(range(ACCOUNTS), 0)

    def check(self, where: str, snapshot: Snapshot, least: Progress, most: Progress | None = None) -> None:
        """The snapshot must hold whole transfers: at least those of `least`, and at most those of `most` or all."""
        most = most or tuple(map(len, self._ledger.sent))
        require(len(snapshot.progress) == len(most)
                and all(low <= number <= high for low, number, high in zip(least, snapshot.progress, most)),
                f"{where} has the transfers up to {snapshot.progress}, and must be between {least} and {most}")
        self._move_to(snapshot.progress)
        self._compare(f"{where}: accounts", snapshot.balances, self._balances)
        self._compare(f"{where}: entries", snapshot.entries, self._entries(snapshot.last_entries))

    def _move_to(self, progress: Progress) -> None:
        for transfers, old, new in zip(self._ledger.sent, self._progress, progress):
            sign = 1 if new > old else -1
            for transfer in transfers[min(old, new):max(old, new)]:
                self._balances[transfer.source] -= sign * transfer.amount
                self._balances[transfer.target] += sign * transfer.amount
        self._progress = list(progress)

    def _entries(self, last: int | None) -> dict[tuple[int, int], Transfer]:
        return {(writer, number): self._ledger.sent[writer][number - 1]
                for writer, newest in enumerate(self._progress)
                for number in range(1 if last is None else max(1, newest - last + 1), newest + 1)
                if number + ENTRY_LIFETIME > newest or not deleted_by(number + ENTRY_LIFETIME)}

    def _compare(self, what: str, found: dict, expected: dict) -> None:
        if found != expected:
            keys = sorted(key for key in found.keys() | expected.keys() if found.get(key) != expected.get(key))
            require(False, f"{what} differ from the ledger at {self._progress} in {len(keys)} rows: " + "; ".join(
                f"{key} is {found.get(key)}, not {expected.get(key)}" for key in keys[:5]))
