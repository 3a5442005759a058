#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Large values are left alone by updates and reads, and pass through the past, splits, backups and change streams."""

import re
import time

from script import SCRATCH, cluster, verify
from sessions import Session

(SCRATCH / "backups").mkdir()
ports = cluster.start_three("--backup-dir", SCRATCH / "backups")
a, b, c = map(Session, ports)


def do(session, text):
    answer = session(text, 120)
    assert isinstance(answer, (str, list)), f"{text}: {answer!r}"
    return answer


def one(session, text):
    return do(session, text)[0][0]


def logged_by(text):
    """Background work only adds bytes, so the least of three attempts counts."""
    def logged():
        return int(re.search(r"^quorate_log_bytes_total (\d+)$", cluster[1].metrics(), re.M)[1])
    sizes = []
    for _ in range(3):
        before = logged()
        do(a, text)
        time.sleep(0.1)
        sizes.append(logged() - before)
    print(f"{min(sizes)} bytes: {text}")
    return min(sizes)


def digest(session, table="docs", rest=""):
    return one(session, f"SELECT md5(string_agg(id || md5(body), '' ORDER BY id)) FROM {table} {rest}")


do(a, "CREATE DATABASE d")
a, b, c = (Session(port, database="d") for port in ports)
do(a, """
    CREATE FUNCTION noise(seed int, bytes int) RETURNS text IMMUTABLE LANGUAGE sql AS $$
      SELECT string_agg(md5(seed || ':' || i), '' ORDER BY i) FROM generate_series(1, bytes / 32) i $$;
    CREATE TABLE docs (id int PRIMARY KEY, n int, body text)""")
do(a, "INSERT INTO docs SELECT i, 0, noise(i, 100000) FROM generate_series(1, 10) i")
assert logged_by("UPDATE docs SET n = n + 1 WHERE id = 1") < 20000
assert logged_by("UPDATE docs SET n = n + 1") < 20000
assert logged_by("UPDATE docs SET body = repeat(n::text, 1000000), n = n + 1 WHERE id = 10") < 50000
assert int(one(b, "SELECT pg_total_relation_size('docs')")) > 500000

first, moment = digest(a), one(a, "SELECT now()")
do(b, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM docs")
time.sleep(0.5)
do(a, "UPDATE docs SET body = noise(-id, 40000) WHERE id < 6; DELETE FROM docs WHERE id = 7")
do(a, "ALTER TABLE docs SPLIT AT VALUES (3), (8)")
second = digest(c)
assert first != second
assert len({one(s, "SELECT max(md5(body)) FROM docs") for s in (a, c, Session(ports[1], database="d"))}) == 1
assert digest(b) == digest(c, rest=f"AS OF SYSTEM TIME '{moment}'") == first
do(b, "COMMIT")

# At READ COMMITTED, a statement that has waited for a row goes on with that row's newest value.
do(a, "BEGIN; UPDATE docs SET body = noise(77, 70000) WHERE id = 1")
do(b, "BEGIN ISOLATION LEVEL READ COMMITTED")
b.send("UPDATE docs SET body = left(body, 6400) WHERE id < 3 AND length(body) > 5 RETURNING body = noise(77, 6400)")
assert b.waits()
do(a, "COMMIT")
assert sorted(b.result()) == [["f"], ["t"]]
do(b, "COMMIT")

# More than a transaction keeps in memory.
do(a, "CREATE TABLE many (id int PRIMARY KEY, body text)")
do(b, "INSERT INTO many SELECT i, i || body FROM generate_series(1, 300) i, docs WHERE id = 9")
do(c, "UPDATE many SET body = left(body, 50000) WHERE id % 2 = 0")
do(a, "DELETE FROM many WHERE id % 3 = 0")
assert digest(b, "many") == digest(
    c, "(SELECT i AS id, left(i || body, 200000 - (i + 1) % 2 * 150000) AS body "
       "FROM generate_series(1, 300) i, docs WHERE id = 9 AND i % 3 <> 0) expected")

do(a, "BACKUP INTO 'file://b'")
do(a, "ATTACH BACKUP 'file://b' AS old WITH (database = 'd')")
assert digest(b, "old.docs") == digest(b)
do(a, "DETACH BACKUP old")
do(a, "RESTORE DATABASE d FROM 'file://b' INTO e")
restored = Session(ports[1], database="e")
assert digest(restored) == digest(b) and digest(restored, "many") == digest(b, "many")

do(a, "CREATE PUBLICATION p FOR TABLE docs")
do(a, "SELECT pg_create_logical_replication_slot('s', 'test_decoding')")
do(b, "INSERT INTO docs VALUES (20, 0, repeat('x', 5000))")
do(b, "UPDATE docs SET n = 1 WHERE id = 20")
do(b, "UPDATE docs SET body = repeat('y', 5000) WHERE id = 20")
do(b, "ALTER TABLE docs REPLICA IDENTITY FULL")
do(b, "DELETE FROM docs WHERE id = 20")
rows = do(c, "SELECT data FROM pg_logical_slot_get_changes('s', NULL, NULL) WHERE data LIKE 'table%'")
changes = [data for (data,) in rows]
assert changes == [
    f"table public.docs: INSERT: id[integer]:20 n[integer]:0 body[text]:'{'x' * 5000}'",
    "table public.docs: UPDATE: id[integer]:20 n[integer]:1 body[text]:unchanged-toast-datum",
    f"table public.docs: UPDATE: id[integer]:20 n[integer]:1 body[text]:'{'y' * 5000}'",
    f"table public.docs: DELETE: id[integer]:20 n[integer]:1 body[text]:'{'y' * 5000}'"], [c[:120] for c in changes]
do(a, "SELECT pg_drop_replication_slot('s')")
verify()
