#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Large scans on three nodes: they run in pieces on helper threads, send few rows, see one snapshot
beside writers, and conflict only with rows that match their filters.
"""

import re
import urllib.request
from typing import Any

from script import cluster
from sessions import Error, Session

PORT, OTHER_PORT, _ = cluster.start_three()
HTTP_ADDRESS = cluster[1].http
ROWS = 24000
reader, writer = Session(PORT), Session(OTHER_PORT)


def must(session: Session, text: str, expected: Any = None) -> Any:
    got = session(text)
    assert got == expected if expected is not None else not isinstance(got, Error), f"{text}: {got}"
    return got


def detached_scans() -> int:
    with urllib.request.urlopen(f"http://{HTTP_ADDRESS}/metrics") as page:
        return sum(map(int, re.findall(r"^quorate_detached_scans_total (\d+)$", page.read().decode(), re.M)))


def handled(query: str) -> int:
    plan = "\n".join(line for line, in must(reader, f"EXPLAIN ANALYZE {query}"))
    return sum(map(int, re.findall(r"Rows Handled by Leaseholder: (\d+)", plan)))


must(reader, "CREATE TABLE orders (id int PRIMARY KEY, shop int, state text, total numeric(8,2))")
must(reader, "CREATE INDEX ON orders (shop)")
must(reader, "CREATE TABLE reports (id serial PRIMARY KEY, total numeric)")
must(reader, f"INSERT INTO orders SELECT i, i % 8, CASE WHEN i % 100 = 0 THEN 'open' ELSE 'paid' END, 2.5 "
             f"FROM generate_series(1, {ROWS}) i")
must(reader, f"ALTER TABLE orders SPLIT AT VALUES ({ROWS // 2}), ({3 * ROWS // 4})")
nodes = must(reader, f"SELECT node_id FROM quorate.nodes ORDER BY sql_address NOT LIKE '%:{PORT}'")
for (node,), key in zip(nodes, (1, ROWS // 2, ROWS)):
    must(reader, f"SELECT quorate.transfer_lease(quorate.range_of('orders', {key}), {node})")

# All rows come once and in their order, and the first node reads its part on a helper thread.
before = detached_scans()
must(reader, "SELECT count(*), count(*) FILTER (WHERE id <> n) FROM (SELECT id, row_number() OVER () n FROM orders) o",
     [[str(ROWS), "0"]])
assert detached_scans() > before
assert handled("SELECT state, sum(total * 2) FROM orders WHERE id > shop OR total < 0 GROUP BY 1") >= ROWS - 256
assert handled("SELECT * FROM orders WHERE state LIKE 'p%' ORDER BY total, id DESC LIMIT 3") >= ROWS // 100 - 3

# A sum in pieces sees both sides of each transfer, or neither.
for i in range(1, 6):
    writer.send(f"UPDATE orders SET total = total + CASE WHEN id < 100 THEN 1 ELSE -1 END "
                f"WHERE id IN ({i}, {ROWS - i})")
    must(reader, "SELECT sum(total), count(*) FROM orders", [[f"{ROWS * 2.5:.2f}", str(ROWS)]])
    assert writer.result() == "UPDATE 2"


def report_commits(condition: str, change: str) -> bool:
    """The report must move past the change, since the writer has read the row that the report writes."""
    must(reader, "BEGIN ISOLATION LEVEL SERIALIZABLE")
    must(reader, f"SELECT sum(total) FROM orders WHERE {condition}")
    must(writer, change)
    must(writer, "SELECT count(*) FROM reports")
    ended = reader("INSERT INTO reports (total) VALUES (0)")
    ended = reader("ROLLBACK") and ended if isinstance(ended, Error) else reader("COMMIT")
    assert ended in ("COMMIT", "40001"), ended
    return bool(ended == "COMMIT")


# Over the table, behind an index with many rows, and behind one with few.
must(reader, "SET enable_seqscan = off")
for rows in "true", "shop = 4", "shop = 4 AND id < 400":
    condition = f"{rows} AND (state = 'open' OR total > 1000)"
    assert report_commits(condition, "UPDATE orders SET total = total + 1 WHERE id IN (12, 20012)"), rows
    assert not report_commits(condition, "UPDATE orders SET total = total + 1 WHERE id = 100"), rows
    assert not report_commits(condition, "UPDATE orders SET state = 'open' WHERE id = 12"), rows
    assert not report_commits(condition, "UPDATE orders SET state = 'paid' WHERE id = 12"), rows
assert report_commits("state = 'open'", f"INSERT INTO orders VALUES ({ROWS + 1}, 0, 'paid', 1)")
assert not report_commits("state = 'open'", f"INSERT INTO orders VALUES ({ROWS + 2}, 0, 'open', 1)")
assert report_commits("state = 'open'", f"DELETE FROM orders WHERE id = {ROWS + 1}")
assert not report_commits("state = 'open'", f"DELETE FROM orders WHERE id = {ROWS + 2}")
