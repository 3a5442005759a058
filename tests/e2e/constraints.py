"""See constraints.sh. Arguments: the ports of three nodes."""
import random
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import psycopg2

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


main, *others = [connect(port) for port in sys.argv[1:]]
no_orphans()
indexes_agree()
