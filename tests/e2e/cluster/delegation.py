#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""A repeated statement runs on the node that holds its rows, and its client notices nothing but the saved requests."""

import re
import struct
import time

from script import cluster
from sessions import Session

ports = cluster.start_three()
other = Session(ports[0])


def do(session, text):
    answer = session(text, 60)
    assert isinstance(answer, (str, list)), f"{text}: {answer!r}"
    return answer


def count(node, name):
    return int(re.search(rf"^quorate_{name}_total (\d+)$", cluster[node].metrics(), re.M)[1])


def new_client(**options):
    """Of node 3, while node 1 holds all leases."""
    for _ in range(100):
        ranges = do(other, "SELECT range_id FROM quorate.ranges WHERE leaseholder IS DISTINCT FROM 1")
        if not ranges:
            return Session(ports[2], **options)
        for (range_id,) in ranges:
            other(f"SELECT quorate.transfer_lease({range_id}, 1)")
        time.sleep(0.1)
    raise AssertionError("the leases do not move")


def delegated(action, declined=0):
    """What `action` gives. It must be delegated once."""
    before = count(1, "delegations"), count(1, "delegations_declined")
    answer = action()
    assert (count(1, "delegations") - before[0], count(1, "delegations_declined") - before[1]) == (1, declined), answer
    return answer


def repeated(session, text, declined=0):
    do(session, text)
    return delegated(lambda: session(text, 60), declined)


def least_requests(action):
    """Background work only adds requests, so the least of some attempts counts."""
    sent = []
    for _ in range(5):
        before = count(3, "txn_requests")
        action()
        sent.append(count(3, "txn_requests") - before)
    return min(sent)


do(other, """
    CREATE TABLE stock (id int PRIMARY KEY, n int CHECK (n >= 0));
    INSERT INTO stock SELECT g, 1000 FROM generate_series(1, 100) g;
    CREATE TABLE orders (id serial PRIMARY KEY, first int, at timestamptz DEFAULT now());
    CREATE FUNCTION take(first int, amount int DEFAULT 1) RETURNS bigint LANGUAGE plpgsql AS $$
    BEGIN
      FOR i IN first .. first + 9 LOOP UPDATE stock SET n = n - amount WHERE id = i; END LOOP;
      INSERT INTO orders (first) VALUES (first);
      RETURN lastval();
    END $$;
    CREATE ROLE clerk LOGIN;
    GRANT ALL ON stock, orders, orders_id_seq TO clerk;
    ALTER TABLE stock ENABLE ROW LEVEL SECURITY;
    CREATE POLICY own ON stock USING (id <= current_setting('app.last')::int)""")

client = new_client()
do(client, "SELECT take(11)")
assert least_requests(lambda: do(client, "SELECT take(11)")) <= 2
assert do(other, "SELECT min(n), max(n) FROM stock WHERE id BETWEEN 11 AND 20") == [["994", "994"]]
order = delegated(lambda: do(client, "SELECT take(11)"))
assert do(client, "SELECT currval('orders_id_seq')") == order

# Inside a block it sees the earlier writes, and later statements see its own.
for level in "SERIALIZABLE", "READ COMMITTED":
    do(client, f"BEGIN ISOLATION LEVEL {level}; UPDATE stock SET n = 5 WHERE id = 21")
    [[order]] = delegated(lambda: do(client, "SELECT take(21)"))
    seen = do(client, f"SELECT n, at = now() FROM stock, orders WHERE stock.id = 21 AND orders.id = {order}")
    assert seen == [["4", "t"]]
    assert other("SELECT FROM stock WHERE id = 25 FOR UPDATE NOWAIT") == "55P03"
    assert other("BEGIN; LOCK orders NOWAIT") == "55P03"
    do(other, "ROLLBACK")
    do(client, "ROLLBACK")
    assert do(other, "SELECT sum(n) FROM (SELECT n FROM stock WHERE id BETWEEN 21 AND 30 FOR UPDATE) s") == [["10000"]]

# An error comes as it is, and leaves nothing behind.
do(client, "SELECT take(31, 0)")
error = delegated(lambda: client("SELECT take(31, 2000)"))
assert error == "23514" and error.detail == "Failing row contains (31, -1000).", error
assert do(other, "UPDATE stock SET n = n WHERE id = 31 RETURNING n") == [["1000"]]

# The session learns of the values that a failed statement has drawn.
do(other, """CREATE FUNCTION take_and_fail(n int) RETURNS int LANGUAGE plpgsql AS $$
    BEGIN PERFORM take(31, 0); RETURN 1 / n; END $$""")
do(client, "SELECT take_and_fail(1)")
assert delegated(lambda: client("SELECT take_and_fail(0)")) == "22012"
assert do(client, "SELECT currval('orders_id_seq')") == do(other, "SELECT last_value FROM orders_id_seq")

# It has the session's role and settings.
clerk = new_client(user="clerk")
do(clerk, "SET app.last = 45; SET TimeZone = 'Asia/Tokyo'")
assert repeated(clerk, "SELECT current_user, right(now()::text, 3), pg_backend_pid() WHERE take(41) > 0") == [
    ["clerk", "+09", do(clerk, "SELECT pg_backend_pid()")[0][0]]]
assert do(other, "SELECT count(*) FROM stock WHERE id BETWEEN 41 AND 50 AND n = 998") == [["5"]]

# What needs the session itself comes back, and takes effect once.
client = new_client()
repeated(client, "SELECT take(51), set_config('app.seen', 'yes', false)", declined=1)
assert do(client, "SELECT n, current_setting('app.seen') FROM stock WHERE id = 51") == [["998", "yes"]]
# It gives its values back to their sequence, except for the first of a block.
repeated(new_client(), "SELECT take(52, 0), set_config('app.seen', 'yes', false)", declined=1)
assert ["1"] in do(other, "SELECT max(id) - min(id) FROM orders WHERE first IN (51, 52) GROUP BY first")

# Many rows under a trigger need no first run.
do(other, """
    CREATE TABLE tally (id int PRIMARY KEY, n int);
    INSERT INTO tally SELECT g, 0 FROM generate_series(1, 500) g;
    CREATE TABLE vote (id int PRIMARY KEY);
    CREATE FUNCTION tally() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN UPDATE tally SET n = n + 1 WHERE id = NEW.id; RETURN NULL; END $$;
    CREATE TRIGGER tally AFTER INSERT ON vote FOR EACH ROW EXECUTE FUNCTION tally()""")
client = new_client()
do(client, "SELECT FROM vote")
assert delegated(lambda: client("INSERT INTO vote SELECT generate_series(1, 500)")) == "INSERT 0 500"
assert do(other, "SELECT min(n), max(n) FROM tally") == [["1", "1"]]

# The leaseholder has cached lower values than the client's node will get.
do(other, "CREATE SEQUENCE cached CACHE 100")
do(other, "SELECT nextval('cached')")
client = new_client()
drawn = [int(do(client, "SELECT nextval('cached') WHERE take(51, 0) > 0")[0][0]) for _ in range(4)]
assert drawn == sorted(drawn), drawn

# It waits for a row longer than a delegate may, and can be cancelled.
client = new_client()
do(client, "SELECT take(61)")
do(other, "BEGIN; UPDATE stock SET n = 7 WHERE id = 65")
client.send("SELECT take(61)")
assert client.waits(2.5)
do(other, "COMMIT")
assert isinstance(client.result(), list) and do(other, "SELECT n FROM stock WHERE id = 65") == [["6"]]
client = new_client()
do(client, "SELECT take(71); SET statement_timeout = 300")
do(other, "BEGIN; UPDATE stock SET n = 7 WHERE id = 75")
assert client("SELECT take(71)") == "57014"
do(other, "COMMIT")
assert do(other, "UPDATE stock SET n = n WHERE id = 71 RETURNING n") == [["999"]]


def pipeline(session, amounts):
    messages = [b"P\0UPDATE stock SET n = n - $1 WHERE id = $2 RETURNING id\0\0\0"]
    for i, amount in enumerate(amounts):
        values = b"".join(struct.pack("!i", len(v)) + v for v in (b"%d" % amount, b"%d" % (81 + i)))
        messages += [b"B\0\0\0\0\0\2" + values + b"\0\0", b"E\0\0\0\0\0"]
    return session.exchange(*messages)


client = new_client()
first = pipeline(client, [1] * 20)
assert delegated(lambda: pipeline(client, [1] * 20)) == first and first.count(b"UPDATE 1") == 20
assert least_requests(lambda: pipeline(client, [0] * 20)) <= 2
failed = pipeline(client, [1] * 7 + [5000] + [1] * 5)
assert failed.count(b"UPDATE 1") == 7 and b"23514" in failed
assert do(other, "SELECT min(n), max(n) FROM stock WHERE id > 80") == [["998", "998"]]

client = new_client()
locks = "SELECT pg_advisory_xact_lock(g) FROM generate_series(1, 50) g"
do(client, locks)
assert least_requests(lambda: do(client, locks)) <= 3
do(client, "BEGIN")
do(client, locks)
tried = do(other, "SELECT pg_try_advisory_lock(7), pg_try_advisory_xact_lock(8), pg_try_advisory_xact_lock(51)")
assert tried == [["f", "f", "t"]]
assert do(other, "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND granted") == [["50"]]
do(client, "COMMIT")
assert do(other, "SELECT pg_try_advisory_lock(7), pg_try_advisory_xact_lock(8)") == [["t", "t"]]
assert do(client, "SELECT pg_try_advisory_xact_lock(7)") == [["f"]]
