"""The clients that compare snapshots with the ledger while the run goes on."""
import time
from typing import NamedTuple

from client import Client, Query
from ledger import ENTRY_LIFETIME, Judge, Ledger, Progress
from run import Run

READ_ONLY = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"
CLOCK_OFFSET_SECONDS = 0.5


def watch(run: Run, name: str, client: Client, ledger: Ledger, staleness: float | None) -> None:
    """A snapshot may lack the transfers of the last `staleness` seconds. A replica has no such bound, but it must
    never go back."""
    random, judge = run.random(name), Judge(ledger)
    least = ledger.acknowledged(before=0)
    while True:
        if staleness is not None:
            least = ledger.acknowledged(before=time.time() - staleness)
        snapshot = client.retry(lambda query: ledger.read(query, READ_ONLY, ENTRY_LIFETIME + 20))
        judge.check(name, snapshot, least)
        least = snapshot.progress
        run.count(f"snapshots of {name}")
        if random.random() < 0.05:
            client.close()
        run.sleep(random.uniform(1, 5))


class Moment(NamedTuple):
    time: str
    progress: list[Progress]  # of each ledger, as the cluster showed it for that time


def record_moments(run: Run, client: Client, own: Ledger, subscribed: Ledger, every: float,
                   moments: list[Moment]) -> None:
    """Chooses the times to restore, and reads the whole tables as of each while the cluster still has its history."""
    random, judges = run.random("moments"), [Judge(own), Judge(subscribed)]

    def record(query: Query) -> Moment:
        at = time.time() - 1
        text = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(at)) + f".{int(at % 1 * 1e6):06}+00"
        snapshots = [ledger.read(query, f"BEGIN AS OF SYSTEM TIME '{text}'") for ledger in (own, subscribed)]
        judges[0].check(f"the tables as of {text}", snapshots[0], own.acknowledged(before=at - CLOCK_OFFSET_SECONDS))
        judges[1].check(f"the subscription as of {text}", snapshots[1], subscribed.acknowledged(before=0))
        return Moment(text, [snapshot.progress for snapshot in snapshots])

    while True:
        run.sleep(random.uniform(0.5, 1.5) * every)
        # A fault can hold up the reads for longer than the history.
        moments.append(client.retry(record, also_retry=["72000"]))
