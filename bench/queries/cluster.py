"""What a run on three nodes adds: tables that are spread over the nodes, and a budget of round trips."""

import re

from wire import Connection

# A statement may take so many round trips, and one more for each ROWS_PER_ROUND_TRIP rows that it reads.
ROUND_TRIPS_FREE, ROWS_PER_ROUND_TRIP = 20, 256

LARGE_TABLES = """
SELECT concat_ws(' ', relname, attname, indnatts) FROM pg_class c
  JOIN pg_index ON indrelid = c.oid AND indisprimary JOIN pg_attribute ON attrelid = c.oid AND attnum = 1
 WHERE relnamespace = 'public'::regnamespace AND relkind = 'r' AND NOT relispartition
   AND atttypid IN ('int'::regtype, 'bigint'::regtype) AND reltuples > {} ORDER BY c.oid"""


def spread(db: Connection, port: int, large_rows: float) -> None:
    """Cuts each large table with an integer key in three.

    The gateway, which serves `port`, leads the first third. The other nodes lead the rest, and all indexes.
    """
    gateway, near, far = db.column(f"SELECT node_id FROM quorate.nodes ORDER BY sql_address NOT LIKE '%:{port}', 1")
    thirds = {}
    for line in db.column(LARGE_TABLES.format(large_rows)):
        table, key, width = line.split()
        top = int(db.column(f"SELECT max({key}) FROM {table}")[0])
        for node, start in zip((gateway, near, far), (0, top // 3, 2 * top // 3)):
            db.run(f"ALTER TABLE {table} SPLIT AT VALUES ({start})")
            thirds[f"quorate.range_of('{table}', {start + 1}{', 0' * (int(width) - 1)})"] = node
    leaders = dict.fromkeys(db.column("SELECT range_id FROM quorate.ranges WHERE range_id > 2"), near)
    leaders.update({db.column(f"SELECT {third}")[0]: node for third, node in thirds.items()})
    for number, node in leaders.items():
        db.run(f"SELECT quorate.transfer_lease({number}, {node})")


def round_trips_in(story: str) -> int:
    """Of the output of EXPLAIN (ANALYZE, CONSENSUS)."""
    return int(re.findall(r"Round Trips: (\d+)", story)[-1])


def round_trip_budget(rows_read: int) -> int:
    return ROUND_TRIPS_FREE + rows_read // ROWS_PER_ROUND_TRIP
