#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Through a node without leases, the requests of triggers, routines, upserts and MERGE do not grow with their rows."""

import re
import time

from script import cluster
from sessions import Session

ports = cluster.start_three()
other, _, client = map(Session, ports)


def do(session, text):
    answer = session(text, 120)
    assert isinstance(answer, (str, list)), f"{text}: {answer!r}"
    return answer


def move_leases_away():
    for _ in range(100):
        others = do(other, "SELECT range_id FROM quorate.ranges WHERE leaseholder IS DISTINCT FROM 1")
        if not others:
            return
        for (range_id,) in others:
            other(f"SELECT quorate.transfer_lease({range_id}, 1)")
        time.sleep(0.1)
    raise AssertionError("the leases do not move")


def requests_so_far():
    page = cluster[3].metrics()
    return sum(int(n) for n in re.findall(r"^quorate_(?:txn|sequence)_requests_total (\d+)$", page, re.M))


def expect_requests(text, most):
    """Background work and a busy replica only add requests, so the least of three attempts counts."""
    sent = []
    while len(sent) < 3 and min(sent, default=most + 1) > most:
        move_leases_away()
        do(client, "BEGIN")
        before = requests_so_far()
        do(client, text)
        sent.append(requests_so_far() - before)
        do(client, "ROLLBACK")
    print(f"{min(sent)} requests: {text}", flush=True)
    assert min(sent) <= most


do(other, """
    CREATE TABLE post (id bigserial PRIMARY KEY, title text, slug text UNIQUE);
    CREATE FUNCTION slug() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.slug := lower(NEW.title); RETURN NEW; END';
    CREATE TRIGGER slug BEFORE INSERT ON post FOR EACH ROW EXECUTE FUNCTION slug();
    CREATE TABLE item (id int PRIMARY KEY, code text UNIQUE, price int);
    INSERT INTO item SELECT 2 * g, 'c' || 2 * g, 0 FROM generate_series(1, 1000) g;
    CREATE TABLE watched (id int PRIMARY KEY, price int);
    INSERT INTO watched SELECT g, 0 FROM generate_series(1, 1000) g;
    CREATE TABLE audit (id bigserial PRIMARY KEY, item int);
    CREATE TABLE event (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), item int);
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      INSERT INTO audit (item) VALUES (NEW.id); INSERT INTO event (item) SELECT abs(NEW.id); RETURN NULL; END $$;
    CREATE TRIGGER note AFTER UPDATE ON watched FOR EACH ROW EXECUTE FUNCTION note();
    CREATE SEQUENCE s""")

do(client, "SET quorate.delegate = off")
expect_requests("INSERT INTO post (title) SELECT 'Title ' || g FROM generate_series(1, 3000) g", 50)
expect_requests("UPDATE watched SET price = 1", 40)
expect_requests("DO $$ BEGIN FOR i IN 1 .. 3000 LOOP PERFORM nextval('s'); END LOOP; END $$", 30)
expect_requests("INSERT INTO item SELECT -g, 'c' || g, 1 FROM generate_series(1, 1000) g "
                "ON CONFLICT (code) DO UPDATE SET price = 1", 20)
expect_requests("MERGE INTO item USING generate_series(1, 1000) g ON id = g "
                "WHEN MATCHED THEN UPDATE SET price = 1 WHEN NOT MATCHED THEN INSERT VALUES (g)", 30)

# A sequence that is behind its table gives 23505 at the row that meets a taken key.
ahead = int(do(other, "SELECT nextval('audit_id_seq')")[0][0]) + 500
do(other, f"INSERT INTO audit VALUES ({ahead}, 0)")
time.sleep(0.5)
do(client, "BEGIN")
assert client("UPDATE watched SET price = 2", 120) == "23505"
do(client, "ROLLBACK")

# A key that another session takes in the meantime is not overwritten.
do(client, "BEGIN; UPDATE watched SET price = 3")
last = do(client, "SELECT currval('audit_id_seq')")[0][0]
do(other, f"SET statement_timeout = '10s'; INSERT INTO audit VALUES ({last}, -1)")
assert client("COMMIT", 120) == "40001"
assert do(client, f"SELECT item FROM audit WHERE id = {last}") == [["-1"]]

# A routine that has drawn ahead draws anew after it has read a row.
do(other, "BEGIN; SELECT FROM item WHERE id = 2 FOR UPDATE")
client.send("""DO $$ BEGIN FOR i IN 1 .. 20 LOOP PERFORM nextval('s'); END LOOP;
               PERFORM FROM item WHERE id = 2 FOR UPDATE; PERFORM nextval('s'); END $$""")
while not do(other, "SELECT FROM pg_locks WHERE NOT granted"):
    time.sleep(0.05)
between = int(do(other, "SELECT nextval('s')")[0][0])
do(other, "COMMIT")
assert client.result() == "DO"
assert int(do(client, "SELECT currval('s')")[0][0]) > between
