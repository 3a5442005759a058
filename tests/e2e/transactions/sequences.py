#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Sequences on three nodes: their order, round trips and locks, also when the lease moves or its node dies.

Values of a sequence must rise across nodes. Metrics show that they do so without a round trip for each row and without
a replicated write for each value.
"""

import os
import re
import signal
import subprocess
import time

from script import cluster
from sessions import Session

a, b, c = sessions = [Session(port) for port in cluster.start_three()]
LAST_NODE = cluster[3].pid


def same(got, wanted):
    assert got == wanted, f"got {got!r}, expected {wanted!r}"


def do(session, text):
    answer = session(text, 120)
    assert isinstance(answer, (str, list)), f"{text}: {answer!r}"
    return answer


def number(session, text):
    return int(do(session, text)[0][0])


def draw(session, name):
    return number(session, f"SELECT nextval('{name}')")


def metric(name):
    pages = (node.metrics() for node in cluster.nodes)
    return sum(int(n) for page in pages for n in re.findall(rf"^quorate_sequence_{name}_total (\d+)$", page, re.M))


def move_leases(node):
    for _ in range(100):
        others = do(a, f"SELECT range_id FROM quorate.ranges WHERE leaseholder IS DISTINCT FROM {node}")
        if not others:
            return
        for (range_id,) in others:
            a(f"SELECT quorate.transfer_lease({range_id}, {node})")
        time.sleep(0.1)
    raise AssertionError(f"the leases do not move to node {node}")


def node_of(session):
    return number(session, "SELECT node_id FROM quorate.nodes WHERE sql_address LIKE '%:" + str(session.port) + "'")


def values_follow_each_other_across_nodes_and_lease_moves():
    do(a, "CREATE SEQUENCE s")
    drawn = []
    for holder in sessions:
        move_leases(node_of(holder))
        for s in sessions:
            same(number(s, "SELECT last_value FROM s"), len(drawn) or 1)
        drawn += [draw(s, "s") for s in sessions * 20]
    same(drawn, list(range(1, 181)))


def most_values_need_one_request_and_no_write():
    do(a, "CREATE SEQUENCE busy")
    requests, blocks = metric("requests"), metric("blocks")
    same([draw(s, "busy") for s in sessions * 100], list(range(1, 301)))
    assert 0 < metric("requests") - requests <= 300 and 0 < metric("blocks") - blocks <= 30


def rows_of_a_statement_share_a_request():
    do(a, "CREATE TABLE t (id serial PRIMARY KEY, n bigint)")
    call = "nextval('t_id_seq')"
    last = 0
    for text, values, most in [
            ("INSERT INTO t (n) VALUES " + ", ".join(["(1)"] * 50), 50, 1),
            ("INSERT INTO t VALUES " + ", ".join(["(DEFAULT, 1)"] * 50), 50, 1),
            (f"UPDATE t SET n = {call} WHERE id <= 100", 100, 1),
            ("INSERT INTO t (n) SELECT generate_series(1, 500)", 500, 2),
            (f"SELECT {call} FROM generate_series(1, 500)", 500, 2),
            (f"SELECT {call}, generate_series(1, 200)", 200, 9),
            (f"SELECT CASE WHEN i % 10 = 0 THEN {call} END FROM generate_series(1, 100) i", 10, 1),
            ("COPY t (n) FROM STDIN", 500, 10)]:
        requests = metric("requests")
        for s in sessions:
            if text.startswith("COPY"):
                subprocess.run(["psql", "-Xq", "-h", "127.0.0.1", "-p", str(s.port), "-U", "postgres", "-c", text],
                               input=b"1\n" * values, check=True)
            else:
                do(s, text)
            last += values
            same(number(s, "SELECT last_value FROM t_id_seq"), last)  # unused values were returned
        sent = metric("requests") - requests
        assert sent <= 3 * most, f"{sent} requests for {text}"


def a_row_that_has_waited_draws_anew():
    do(a, "CREATE SEQUENCE w; CREATE TABLE turns (i int PRIMARY KEY); INSERT INTO turns VALUES (1), (2), (3)")
    do(a, "CREATE FUNCTION take_turn(n int) RETURNS int LANGUAGE sql AS 'SELECT i FROM turns WHERE i = n FOR UPDATE'")
    do(b, "SET default_transaction_isolation = 'read committed'")
    for lock in ("pg_advisory_xact_lock(n)", "take_turn(n)", "(SELECT i FROM turns WHERE i = n FOR UPDATE)"):
        do(a, f"BEGIN; SELECT {lock} FROM (VALUES (2)) v (n)")
        b.send(f"SELECT {lock}, nextval('w') FROM generate_series(1, 3) n")
        while do(c, "SELECT FROM pg_locks WHERE NOT granted") == []:
            time.sleep(0.05)
        between = draw(a, "w")
        do(a, "COMMIT")
        first, second, third = (int(row[1]) for row in b.result())
        assert first < between < second < third, (lock, first, between, second, third)


def a_cache_gives_each_node_a_block():
    do(a, "CREATE SEQUENCE cached CACHE 100")
    same([draw(s, "cached") for s in sessions * 2], [1, 101, 201, 2, 102, 202])


def the_end_and_cycles_are_the_same_on_all_nodes():
    do(a, "CREATE SEQUENCE short MAXVALUE 4; CREATE SEQUENCE round INCREMENT -2 MINVALUE -5 CYCLE")
    same([draw(s, "short") for s in (a, b, c, a)], [1, 2, 3, 4])
    for s in sessions:
        same(s("SELECT nextval('short')"), '2200H: nextval: reached maximum value of sequence "short" (4)')
    same([do(s, "SELECT nextval('round') FROM generate_series(1, 2)") for s in sessions],
         [[["-1"], ["-3"]], [["-5"], ["-1"]], [["-3"], ["-5"]]])


def changes_take_effect_at_once():
    for s, other in ((a, b), (b, c), (c, a)):
        do(s, "SELECT setval('busy', 7)")
        same([draw(other, "busy"), draw(s, "busy")], [8, 9])
        do(other, "ALTER SEQUENCE busy INCREMENT 10")
        same(draw(s, "busy"), 19)
        do(s, "ALTER SEQUENCE busy INCREMENT 1 RESTART 3")
        same(draw(other, "busy"), 3)


def nextval_waits_for_an_uncommitted_change():
    do(a, "CREATE SEQUENCE gone; SELECT setval('cached', 500), setval('t_id_seq', 500)")
    for change, end, name, wanted in [
            ("ALTER SEQUENCE s RESTART 1000; SELECT nextval('s')", "COMMIT", "s", [["1001"]]),
            ("ALTER SEQUENCE s RESTART 1", "ROLLBACK", "s", [["1002"]]),
            ("ALTER SEQUENCE s INCREMENT 5", "COMMIT", "s", [["1007"]]),
            ("ALTER SEQUENCE cached RESTART", "COMMIT", "cached", [["1"]]),
            ("TRUNCATE t RESTART IDENTITY", "COMMIT", "t_id_seq", [["1"]]),
            ("DROP SEQUENCE gone", "COMMIT", "gone", "42P01")]:
        do(a, f"BEGIN; {change}")
        b.send(f"SELECT nextval('{name}')")
        assert b.waits(), change
        do(a, end)
        same(b.result(), wanted)


def a_change_waits_for_transactions_that_have_drawn():
    do(b, "BEGIN; SELECT nextval('s')")
    do(a, "COMMENT ON SEQUENCE s IS 'positions'; GRANT USAGE ON s TO PUBLIC")
    same(a("SET LOCAL lock_timeout = 200; ALTER SEQUENCE s RESTART"), "55P03")
    do(b, "ALTER SEQUENCE busy INCREMENT 1")
    same(c("SET LOCAL lock_timeout = 200; SELECT setval('busy', 1)"), "55P03")
    do(b, "COMMIT")


def values_rise_after_the_leaseholder_dies():
    move_leases(node_of(c))
    drawn = [draw(s, "busy") for s in sessions * 5]
    os.kill(LAST_NODE, signal.SIGKILL)
    while len(drawn) < 25:
        answer = (a, b)[len(drawn) % 2]("SELECT nextval('busy')", 120)
        if answer != "57P03":
            drawn.append(int(answer[0][0]))
    same(drawn, sorted(set(drawn)))


for test in (values_follow_each_other_across_nodes_and_lease_moves, most_values_need_one_request_and_no_write,
             rows_of_a_statement_share_a_request, a_row_that_has_waited_draws_anew, a_cache_gives_each_node_a_block,
             the_end_and_cycles_are_the_same_on_all_nodes, changes_take_effect_at_once,
             nextval_waits_for_an_uncommitted_change, a_change_waits_for_transactions_that_have_drawn,
             values_rise_after_the_leaseholder_dies):
    print(test.__name__, flush=True)
    test()
