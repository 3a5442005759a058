"""The clients that change the ledger's tables: transfers and migrations."""
from client import Client, Query
from ledger import ACCOUNTS, Ledger, Transfer, deleted_by
from run import Run, require

# A quarter of the transfers start from one of these first accounts, so that writers meet each other.
BUSY_ACCOUNTS = 3


def write_transfers(run: Run, client: Client, ledger: Ledger, writer: int, per_second: float) -> None:
    random = run.random(f"transfers of {ledger.schema} {writer}")
    while True:
        source = random.randrange(BUSY_ACCOUNTS if random.random() < 0.25 else ACCOUNTS)
        transfer = Transfer(source, random.randrange(ACCOUNTS), random.randrange(1, 1000),
                            random.randbytes(random.randrange(40)).hex())
        isolation = random.choice(["SERIALIZABLE", "SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"])
        ledger.sent[writer].append(transfer)
        client.retry(lambda query: send_last_transfer(query, client, ledger, writer, isolation))
        ledger.acknowledge(writer)
        if random.random() < 0.01:
            client.close()
        run.sleep(random.expovariate(per_second))


def send_last_transfer(query: Query, client: Client, ledger: Ledger, writer: int, isolation: str) -> None:
    """The writer's row in `progress` tells whether an attempt with an unknown outcome has committed."""
    schema, number = ledger.schema, len(ledger.sent[writer])
    source, target, amount, memo = ledger.sent[writer][-1]
    [(stored,)] = query(f"BEGIN ISOLATION LEVEL {isolation}; "
                        f"SELECT number FROM {schema}.progress WHERE writer = {writer} FOR UPDATE")
    if stored == number and client.may_have_committed:
        query("COMMIT")
        return
    require(stored != number, f"transfer {number} was refused, and has committed")
    require(stored == number - 1, f"transfer {number - 1} was acknowledged, and the last one stored is {stored}")
    statements = [f"UPDATE {schema}.accounts SET balance = balance + {change} WHERE id = {account}"
                  for account, change in sorted([(source, -amount), (target, amount)])]
    statements += [f"INSERT INTO {schema}.entries (writer, number, source, target, amount, memo) "
                   f"VALUES ({writer}, {number}, {source}, {target}, {amount}, '{memo}')",
                   f"UPDATE {schema}.progress SET number = {number} WHERE writer = {writer}"]
    if old := deleted_by(number):
        statements.append(f"DELETE FROM {schema}.entries WHERE writer = {writer} AND number = {old}")
    query("; ".join(statements))
    query("COMMIT")


# Each can be repeated after an unknown outcome. A subscriber needs the column `extra` in `accounts` and `entries`.
MIGRATIONS = (
    "ALTER TABLE {0}.entries ADD COLUMN IF NOT EXISTS extra int DEFAULT 7",
    "ALTER TABLE {0}.entries DROP COLUMN IF EXISTS extra",
    "ALTER TABLE {0}.accounts ADD COLUMN IF NOT EXISTS extra int DEFAULT (random() * 100)::int",
    "ALTER TABLE {0}.accounts DROP COLUMN IF EXISTS extra",
    "CREATE INDEX IF NOT EXISTS entries_source ON {0}.entries (source, amount)",
    "DROP INDEX IF EXISTS {0}.entries_source",
    "CREATE INDEX IF NOT EXISTS accounts_balance ON {0}.accounts (balance)",
    "DROP INDEX CONCURRENTLY IF EXISTS {0}.accounts_balance",
    "ALTER TABLE {0}.entries ALTER COLUMN amount TYPE int",
    "ALTER TABLE {0}.entries ALTER COLUMN amount TYPE bigint",
    "ALTER TABLE {0}.entries DROP CONSTRAINT IF EXISTS positive, ADD CONSTRAINT positive CHECK (amount > 0)",
    "ALTER TABLE {0}.entries DROP CONSTRAINT IF EXISTS known, "
    "ADD CONSTRAINT known FOREIGN KEY (target) REFERENCES {0}.accounts",
    "ALTER TABLE {0}.entries DROP CONSTRAINT IF EXISTS known",
    "ALTER TABLE {0}.entries SPLIT AT VALUES (1), (2)",
    "ALTER TABLE {0}.entries UNSPLIT ALL",
    "ANALYZE {0}.entries",
)


def migrate(run: Run, client: Client, ledgers: list[Ledger]) -> None:
    random = run.random("migrations")
    while True:
        run.sleep(random.uniform(2, 14))
        migration = random.choice(MIGRATIONS).format(random.choice(ledgers).schema)
        run.say(migration)
        client(migration)
        run.count("migrations")
