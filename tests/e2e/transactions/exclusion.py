#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Exclusion constraints among writers at three nodes, at each pair of isolation levels; reindexdb beside them."""

import itertools
import random
import subprocess
from concurrent.futures import ThreadPoolExecutor

from script import cluster, needs
from servers import SLOWER
from sessions import Error, Session

LEVELS = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]
PATIENCE = 20 * SLOWER
needs("reindexdb")
ports = cluster.start_three()
a, b, c = map(Session, ports)
rooms = itertools.count(1)


def do(s: Session, *statements: str) -> None:
    for text in statements:
        answer = s(text, PATIENCE)
        assert not isinstance(answer, Error), f"{text}: {answer!r}"


def book(room: int, since: int, till: int) -> str:
    return f"INSERT INTO stay (room, during) VALUES ({room}, '[{since},{till})')"


def after_wait(levels: tuple[str, str], first: str, second: str, end: str) -> object:
    """The answer to `second`, which waits for the end of `first`."""
    do(a, f"BEGIN ISOLATION LEVEL {levels[0]}", first)
    do(b, f"BEGIN ISOLATION LEVEL {levels[1]}", "SELECT 1")
    b.send(second)
    assert b.waits(0.1), (levels, first, second)
    do(a, end)
    answer = b.result(PATIENCE)
    do(b, "COMMIT")
    if a.in_block():
        do(a, "ROLLBACK")
    return answer


def rivals_wait(levels: tuple[str, str]) -> None:
    room = next(rooms)
    skipped = ["INSERT 0 0"] + ["40001"] * (levels[1] != LEVELS[0])  # unless its snapshot can move
    for first, second, end, expected in [
        (book(room, 1, 5), book(room, 4, 9), "COMMIT", ["23P01"]),
        (f"DELETE FROM stay WHERE room = {room}", book(room, 4, 9), "ROLLBACK", ["23P01"]),
        (f"DELETE FROM stay WHERE room = {room}", book(room, 4, 9), "COMMIT", ["INSERT 0 1"]),
        ("SAVEPOINT s; " + book(room, 10, 900), book(room, 20, 21), "ROLLBACK TO s", ["INSERT 0 1"]),
        (book(room, 30, 35), book(room, 30, 35) + " ON CONFLICT DO NOTHING", "COMMIT", skipped),
    ]:
        answer = after_wait(levels, first, second, end)
        assert answer in expected, (levels, first, second, end, answer)


def neighbours_pass(levels: tuple[str, str]) -> None:
    room = next(rooms)
    for s, level, since in zip((a, b), levels, (0, 5)):
        do(s, f"BEGIN ISOLATION LEVEL {level}", f"SELECT FROM stay WHERE room = {room} AND during @> {since}",
           book(room, since, since + 5))
    do(b, "COMMIT")
    do(a, "COMMIT")


def the_commit_needs_no_lock(level: str) -> None:
    """A transaction takes only so many locks."""
    room = next(rooms)
    do(a, f"BEGIN ISOLATION LEVEL {level}",
       f"INSERT INTO stay (room, during) SELECT {room}, int4range(i, i + 1) FROM generate_series(1, 1100) i")
    do(b, book(room, 1100, 1200))
    assert a("COMMIT", PATIENCE) == "40001", level


def a_deadlock_is_found() -> None:
    room = next(rooms)
    do(a, "BEGIN", book(room, 1, 2))
    do(b, "BEGIN", book(room, 5, 6))
    a.send(book(room, 4, 7))
    b.send(book(room, 0, 3))
    answers = [a.result(PATIENCE), b.result(PATIENCE)]
    assert "40P01" in answers and "INSERT 0 1" in answers, answers
    do(a, "COMMIT")
    do(b, "COMMIT")


def crowd(number: int) -> None:
    """Room -1 is contested. In room -2 each has hours of its own."""
    s, rng = Session(ports[number % 3]), random.Random(number)
    for turn in range(30):
        begin, hour = f"BEGIN ISOLATION LEVEL {rng.choice(LEVELS)}", 6 * turn + number
        do(s, begin, book(-2, hour, hour + 1), "COMMIT", begin)
        answer = s(book(-1, hour, hour + rng.randint(1, 9)), PATIENCE)
        assert answer in ("INSERT 0 1", "23P01"), answer
        do(s, "COMMIT")


def reindexdb(*options: str) -> None:
    done = subprocess.run(["reindexdb", "-h", "127.0.0.1", "-p", str(ports[2]), "-U", "postgres", *options],
                          check=False, timeout=PATIENCE, capture_output=True)
    assert done.returncode == 0 and b"ERROR" not in done.stderr, done


do(c, "CREATE EXTENSION btree_gist", "CREATE TABLE stay (id serial PRIMARY KEY, room int, during int4range, "
   "EXCLUDE USING gist (room WITH =, during WITH &&))")
assert c("ALTER TABLE stay ADD EXCLUDE (id WITH OPERATOR(public.=))") == "0A000"
for pair in itertools.product(LEVELS, LEVELS):
    rivals_wait(pair)
    neighbours_pass(pair)
for one in LEVELS:
    the_commit_needs_no_lock(one)
a_deadlock_is_found()
do(a, "BEGIN", book(0, 1, 2))
with ThreadPoolExecutor(6) as pool:
    writers = pool.map(crowd, range(6))
    reindexdb("--concurrently", "postgres")
    list(writers)
do(a, "COMMIT")
reindexdb("--all", "--quiet", "--jobs=2")
assert c("SELECT x.id FROM stay x JOIN stay y ON x.room + 0 = y.room + 0 AND x.id < y.id "
         "AND NOT isempty(x.during * y.during)", PATIENCE) == []
