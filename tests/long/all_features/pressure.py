"""Loads that make the cluster split the ledger's ranges by itself. It merges them again when the load has gone."""
from client import Client
from cluster import Cluster
from ledger import ACCOUNTS, Ledger
from run import Run, require

# What a node logs, by the name in the run's report.
RESHAPINGS = {"splits by size": "split by size", "splits by load": "split by load", "merges": ": absorbed r"}
ROW_BYTES, ROWS_PER_STATEMENT = 32 << 10, 32
# A range splits at 512 MiB.
BALLAST_BYTES_MOST = 1 << 30
REST_SECONDS = 900


def grow_and_shrink(run: Run, cluster: Cluster, client: Client) -> None:
    """Fills a table, which begins in the range of its neighbors, until a range splits. Then it drops the table."""
    while True:
        splits, rows = cluster.logged(RESHAPINGS["splits by size"]), 0
        client("CREATE TABLE IF NOT EXISTS ballast (id int PRIMARY KEY, filler text)")
        while cluster.logged(RESHAPINGS["splits by size"]) == splits:
            require(rows * ROW_BYTES < BALLAST_BYTES_MOST, "a table of 1 GiB has not split")
            for _ in range(8):
                client(f"INSERT INTO ballast SELECT g, repeat(md5(g::text), {ROW_BYTES // 32}) "
                       f"FROM generate_series({rows + 1}, {rows + ROWS_PER_STATEMENT}) g ON CONFLICT DO NOTHING")
                rows += ROWS_PER_STATEMENT
                run.sleep(0.1)
        [(intact,)] = client(f"SELECT count(*) FROM ballast WHERE filler = repeat(md5(id::text), {ROW_BYTES // 32})")
        require(intact == rows, f"{rows} rows of ballast were acknowledged, and {intact} are intact")
        run.say(f"a range has split after {rows * ROW_BYTES >> 20} MiB")
        client("DROP TABLE IF EXISTS ballast")
        run.sleep(2 * REST_SECONDS)


def heat(run: Run, cluster: Cluster, name: str, client: Client, ledger: Ledger) -> None:
    """Keeps the leaseholder of the accounts busy until a range splits. Several clients must do so, through different
    nodes. Each statement reads its few accounts many times, so that the load does not depend on the client's speed."""
    random = run.random(name)
    while True:
        splits = cluster.logged(RESHAPINGS["splits by load"])
        while cluster.logged(RESHAPINGS["splits by load"]) == splits:
            for _ in range(50):
                first = random.randrange(ACCOUNTS - 150)
                client(f"SELECT sum((SELECT max(balance) FROM {ledger.schema}.accounts "
                       f"WHERE id BETWEEN g AND g + 130)) FROM generate_series({first}, {first + 10}) g")
                run.sleep(0.005)
        run.sleep(REST_SECONDS)
