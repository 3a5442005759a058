"""The comparisons at the end of a run, when the faults are over and the clients have stopped."""
from client import PATIENCE_SECONDS, Client
from ledger import Judge, Ledger
from readers import READ_ONLY, Moment
from run import Run, require


def compare_tables(run: Run, name: str, client: Client, ledger: Ledger, is_replica: bool) -> tuple[int, ...]:
    """Returns the transfers that the tables hold: all that were acknowledged, and perhaps each writer's last one."""
    acknowledged = ledger.acknowledged()
    if is_replica:
        progress = f"SELECT number FROM {ledger.schema}.progress ORDER BY writer"
        seconds = run.wait_until(f"{name} catches up", PATIENCE_SECONDS, lambda: all(
            stored >= number for (stored,), number in zip(client(progress), acknowledged)))
        run.say(f"{name} has caught up after {seconds:.0f} s")
    snapshot = client.retry(lambda query: ledger.read(query, READ_ONLY))
    Judge(ledger).check(name, snapshot, acknowledged)
    run.say(f"equal to the ledger, with {sum(snapshot.progress)} transfers: {name}")
    return snapshot.progress


def check_replicas(run: Run, client: Client) -> None:
    findings = client("SELECT * FROM quorate.verify() LIMIT 20")
    require(not findings, f"quorate.verify() has found {findings}")
    differing = ("SELECT range_id FROM quorate.replica_checksums GROUP BY range_id, applied_index "
                 "HAVING count(DISTINCT checksum) > 1")
    require(not (ranges := client(differing)), f"the replicas of these ranges differ: {ranges}")


def await_backup(run: Run, client: Client, moment: Moment) -> None:
    saved = f"SELECT 1 FROM quorate.jobs WHERE command = 'CONTINUOUS BACKUP' AND recovery_point >= '{moment.time}'"
    seconds = run.wait_until("the backup reaches the last moment", PATIENCE_SECONDS, lambda: client(saved))
    run.say(f"the backup has caught up after {seconds:.0f} s")


def compare_restore(run: Run, admin: Client, restored: Client, url: str, moment: Moment, ledgers: list[Ledger]) -> None:
    """`admin` is connected to another cluster, and `restored` to its database of that name."""
    admin(f"RESTORE DATABASE bank FROM '{url}' AS OF SYSTEM TIME '{moment.time}' INTO restored")
    for ledger, progress in zip(ledgers, moment.progress):
        snapshot = restored.retry(lambda query: ledger.read(query, READ_ONLY))
        Judge(ledger).check(f"{ledger.schema} restored to {moment.time}", snapshot, progress, progress)
    findings = restored("SELECT * FROM quorate.verify() LIMIT 20")
    require(not findings, f"after the restore to {moment.time}, quorate.verify() has found {findings}")
    restored.close()
    admin("DROP DATABASE restored WITH (FORCE)")
    run.count("restores")
