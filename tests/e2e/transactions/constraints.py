#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Deferred keys, sequences, refreshes and index builds beside concurrent writers at three nodes, and which plans use
such indexes.
"""

import random
import threading
from concurrent.futures import ThreadPoolExecutor, wait

import psycopg2

from script import cluster

LEVELS = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]


def connect(port):
    connection = psycopg2.connect(host="127.0.0.1", port=port, user="postgres", options="-c lock_timeout=300")
    connection.autocommit = True
    return connection.cursor()


def rows(cursor, sql):
    cursor.execute(sql)
    return cursor.fetchall()


def attempt(cursor, sql):
    try:
        cursor.execute(sql)
        return True
    except psycopg2.Error as error:
        assert error.pgcode in ("23503", "23505", "40001", "40P01", "55P03"), error
        cursor.execute("ROLLBACK")
        return False


def no_orphans():
    """One transaction adds a child, the other deletes its parent: exactly one of them succeeds."""
    main.execute("CREATE TABLE parent (id int PRIMARY KEY);"
                 "CREATE TABLE child (parent int REFERENCES parent INITIALLY DEFERRED)")
    cases = [(level, early, order) for level in LEVELS for early in (False, True) for order in (1, -1)]
    for key, (level, early, order) in enumerate(cases):
        main.execute(f"INSERT INTO parent VALUES ({key})")
        writes = [f"INSERT INTO child VALUES ({key})", f"DELETE FROM parent WHERE id = {key}"][::order]
        check = "SET CONSTRAINTS ALL IMMEDIATE" if early else ""
        alive = [c for c, sql in zip(others, writes) if attempt(c, f"BEGIN ISOLATION LEVEL {level}; {sql}; {check}")]
        assert sum(attempt(c, "COMMIT") for c in alive) == 1, (level, early, order)
    assert rows(main, "SELECT * FROM child WHERE parent NOT IN (SELECT id FROM parent)") == []


def no_duplicates():
    """Two transactions add the same value of a deferrable key: exactly one of them succeeds."""
    main.execute("CREATE TABLE seat (n int PRIMARY KEY INITIALLY DEFERRED)")
    cases = [(level, early, count) for level in LEVELS for early in (False, True) for count in (1, 300)]
    for key, (level, early, count) in enumerate(cases):
        sql = f"BEGIN ISOLATION LEVEL {level}; INSERT INTO seat SELECT {key * 1000} + generate_series(1, {count});"
        alive = [c for c in others if attempt(c, sql + ("SET CONSTRAINTS ALL IMMEDIATE" if early else ""))]
        assert sum(attempt(c, "COMMIT") for c in alive) == 1, (level, early, count)
    assert rows(main, "SELECT n FROM seat GROUP BY n HAVING count(*) > 1") == []


def blocks_become_void():
    """A node that holds a block of a sequence stops using it when another node sets the sequence."""
    main.execute("CREATE TABLE item (id serial)")
    for sql, expected in [("SELECT setval('item_id_seq', 5000)", 5001),
                          ("ALTER SEQUENCE item_id_seq RESTART 9000", 9000),
                          ("TRUNCATE item RESTART IDENTITY", 1)]:
        others[0].execute("INSERT INTO item SELECT FROM generate_series(1, 20)")
        main.execute(sql)
        assert rows(others[0], "INSERT INTO item DEFAULT VALUES RETURNING id") == [(expected,)], sql


def refreshes_are_atomic():
    main.execute("CREATE MATERIALIZED VIEW draw AS SELECT random() r FROM generate_series(1, 50);"
                 "CREATE UNIQUE INDEX ON draw (r)")

    def refresh(cursor):
        for how in ["CONCURRENTLY"] * 5 + ["", "CONCURRENTLY"]:
            cursor.execute("SET lock_timeout = 0")
            cursor.execute(f"REFRESH MATERIALIZED VIEW {how} draw")

    with ThreadPoolExecutor() as pool:
        running = [pool.submit(refresh, c) for c in others]
        while wait(running, timeout=0.01).not_done:
            assert rows(main, "SELECT count(*) FROM draw") == [(50,)]
        for done in running:
            done.result()


def write_until(stop, cursor, seed):
    chance = random.Random(seed)
    while not stop.is_set():
        key, n = chance.randrange(600), chance.randrange(10**6)
        change = chance.choice([f"name = 'N{n}'", f"n = {n}", "state = 'open'", "state = 'done'"])
        attempt(cursor, f"DELETE FROM job WHERE id = {key}" if n % 9 == 0 else
                f"INSERT INTO job VALUES ({key}, 'N{n}', 'open', 0) ON CONFLICT (id) DO UPDATE SET {change}")


def indexes_agree():
    main.execute("CREATE TABLE job (id int PRIMARY KEY, name text, state text, n int);"
                 "INSERT INTO job SELECT i, 'J' || i, 'open', i FROM generate_series(0, 599) i")
    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        writers = [pool.submit(write_until, stop, c, seed) for seed, c in enumerate(others)]
        try:
            main.execute("CREATE INDEX open ON job (name) INCLUDE (state, n) WHERE state = 'open'")
            main.execute("CREATE UNIQUE INDEX lowered ON job (lower(name || '.'), id)")
        finally:
            stop.set()
        for writer in writers:
            writer.result()
    table = rows(main, "SELECT * FROM job ORDER BY id")
    for where, plan, expected in [
        ("state = 'open' AND name > ''", "Index Only Scan using open", [r for r in table if r[2] == "open"]),
        ("state = 'done' AND name > ''", "Seq Scan", [r for r in table if r[2] == "done"]),
        ("lower(name || '.') BETWEEN 'a' AND 'z'", "using lowered", table),
    ]:
        assert plan in str(rows(main, f"EXPLAIN SELECT * FROM job WHERE {where}")), where
        found = rows(main, f"SELECT * FROM job WHERE {where}")
        assert sorted(found) == expected, where
        # The order shows that the cached plan, with its literals lifted, reads the index too.
        assert plan == "Seq Scan" or [r[1] for r in found] == sorted(r[1] for r in found), where


main, *others = [connect(port) for port in cluster.start_three()]
no_orphans()
indexes_agree()
no_duplicates()
blocks_become_void()
refreshes_are_atomic()
