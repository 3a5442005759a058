#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Interleaved tables answer like plain ones, share ranges by prefix, and commit in one entry."""

import random
import re
import urllib.request

from script import cluster
from sessions import Error, Session

PORT, HTTP_ADDRESS = cluster.start_single().port, cluster[1].http
s = Session(PORT)


def must(text, expected=None, session=s):
    got = session(text)
    assert got == expected if expected is not None else not isinstance(got, Error), f"{text}: {got}"
    return got


def metric(name):
    with urllib.request.urlopen(f"http://{HTTP_ADDRESS}/metrics") as page:
        return sum(map(int, re.findall(rf"^quorate_{name}(?:{{.*}})? (\d+)$", page.read().decode(), re.M)))


def statement(rng, values):
    def p():
        return rng.choice(values)

    def n():
        return rng.randrange(12)

    where = rng.choice([
        "true", f"p = {p()}", f"p = {p()} AND k = {n()}", f"p = {p()} AND k > {n()}", f"p > {p()}", f"p <= {p()}",
        f"p BETWEEN {p()} AND {p()}", f"p IN ({p()}, {p()})", f"(p, k) > ({p()}, {n()})", f"v = {n()}", "p IS NULL",
        f"p = {p()} AND v < {n()}", f"p >= {p()} AND v = {n()}", f"tags @> ARRAY[{n()}]"])
    rows = ", ".join(f"({p()}, {k}, {n()}, ARRAY[{n()}])" for k in rng.sample(range(12), 4))
    return rng.choice([
        f"INSERT INTO a VALUES {rows} ON CONFLICT (p, k) DO UPDATE SET v = excluded.v",
        f"INSERT INTO a VALUES {rows} ON CONFLICT DO NOTHING",
        f"INSERT INTO b VALUES ({p()}, {n()}, {n()})",
        f"INSERT INTO b SELECT p, k, v FROM a WHERE {where} ON CONFLICT DO NOTHING",
        f"UPDATE a SET v = {n()} WHERE {where}",
        f"UPDATE a SET p = {p()} WHERE p = {p()} AND k = {n()}",
        f"DELETE FROM a WHERE {where} AND k % 4 = {n()}",
        f"SELECT * FROM a WHERE {where} ORDER BY p, k",
        f"SELECT * FROM a WHERE {where} ORDER BY p DESC, k DESC LIMIT {n()}",
        f"SELECT * FROM a WHERE {where} ORDER BY p, k LIMIT {n()} FOR UPDATE",
        f"SELECT p, v FROM a WHERE {where} ORDER BY p DESC, v DESC",
        f"SELECT count(*), sum(v), min(k) FROM a WHERE {where}",
        f"SELECT v, count(*) FROM a WHERE {where} GROUP BY v ORDER BY v",
        "SELECT p, k, v, w FROM a JOIN b USING (p, k) ORDER BY p, k"])


def like_plain_tables(kind, values):
    rng = random.Random(kind)
    plain, shared = Session(PORT), Session(PORT)
    for session, schema, option in ((plain, "plain", ""), (shared, "shared", "WITH (interleave = twins)")):
        must(f"""CREATE SCHEMA {schema}; SET search_path = {schema};
                 CREATE TABLE a (p {kind}, k int, v int, tags int[], PRIMARY KEY (p, k)) {option};
                 CREATE TABLE b (p {kind}, k int, w int, PRIMARY KEY (p, k),
                                 FOREIGN KEY (p, k) REFERENCES a ON DELETE CASCADE ON UPDATE CASCADE) {option};
                 CREATE INDEX ON a (v); CREATE INDEX ON a USING gin (tags)""", session=session)
    changes = {100: "CREATE INDEX ON a (p, v)", 150: "CREATE INDEX ON a (p DESC, v)", 200: "ANALYZE a",
               250: f"ALTER TABLE a SPLIT AT VALUES ({values[2]}), ({values[3]}, 5)",
               400: "ALTER TABLE a ALTER v TYPE bigint", 500: "TRUNCATE b"}
    for i in range(600):
        texts = [changes[i]] if i in changes else [statement(rng, values)]
        if i % 10 == 5:
            texts = ["BEGIN"] + [statement(rng, values) for _ in range(6)] + [rng.choice(["COMMIT", "ROLLBACK"])]
        for text in texts:
            expected, got = plain(text), shared(text)
            assert repr(got) == repr(expected), f"{kind}, {text}: {got}, not {expected}"
            assert not isinstance(got, Error) or got.state in ("23505", "23503", "25P02"), f"{text}: {got}"
    assert int(must("SELECT count(*) FROM a", session=shared)[0][0]) > 20
    must("DROP SCHEMA plain, shared CASCADE")


def shares_ranges():
    must("""CREATE TABLE shops (id int PRIMARY KEY, sold int) WITH (interleave = shop);
            CREATE TABLE sales (shop bigint, n int, PRIMARY KEY (shop, n));
            INSERT INTO shops SELECT i, 0 FROM generate_series(1, 3) i;
            INSERT INTO sales SELECT i % 3 + 1, i FROM generate_series(1, 6000) i""")
    must("ALTER TABLE sales SET (interleave = shop)")
    must("ALTER TABLE shops SPLIT AT VALUES (2), (3)")
    must("SELECT reloptions FROM pg_class WHERE relname = 'sales'", [["{interleave=shop}"]])
    must("SELECT start_key FROM quorate.ranges WHERE start_key LIKE '/interleave/shop/%' ORDER BY 1",
         [["/interleave/shop/2"], ["/interleave/shop/3"]])
    for other, ranges in ((2, 1), (3, 2)):
        before = metric("txn_colocated_total")
        must(f"BEGIN; UPDATE shops SET sold = sold + 1 WHERE id = 2; INSERT INTO sales VALUES ({other}, 0); COMMIT")
        assert metric("txn_colocated_total") - before == ranges - 1
    must("INSERT INTO sales SELECT 1, 3 * i FROM generate_series(2000, 8000) i", "23505")
    must("ALTER TABLE sales RESET (interleave)")
    must("SELECT shop, count(*) FROM sales GROUP BY 1 ORDER BY 1", [["1", "2000"], ["2", "2001"], ["3", "2001"]])


def new_prefix_is_a_conflict():
    must("CREATE TABLE gaps (p int PRIMARY KEY) WITH (interleave = gaps); INSERT INTO gaps VALUES (10), (50)")
    other = Session(PORT)
    for session, value in ((s, 20), (other, 30)):
        must("BEGIN; SELECT count(*) FROM gaps", session=session)
        must(f"INSERT INTO gaps VALUES ({value})", session=session)
    must("COMMIT")
    must("COMMIT", "40001", other)


def refusals():
    for text in ("CREATE TABLE no (p numeric PRIMARY KEY) WITH (interleave = g)",
                 "CREATE TABLE no (p int PRIMARY KEY DEFERRABLE) WITH (interleave = g)",
                 "CREATE MATERIALIZED VIEW no WITH (interleave = g) AS SELECT 1",
                 "ALTER TABLE gaps ALTER p TYPE numeric"):
        must(text, "0A000")
    must("CREATE TABLE no (p int) WITH (interleave = '')", "22023")


like_plain_tables("bigint", ["-9223372036854775807", "-1", "0", "1", "2", "255", "256", "9223372036854775807"])
like_plain_tables("text", ["''", "'a'", "'ab'", "'b'", "'ÿ'", "'z z'"])
like_plain_tables("uuid", [f"'{digit * 32}'" for digit in "017af"])
shares_ranges()
new_prefix_is_a_conflict()
refusals()
