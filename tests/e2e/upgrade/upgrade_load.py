"""Transfers between accounts through all nodes, until SIGTERM: upgrade_load.py SECONDS PORT...

Fails on an error inside a transaction, on any error but a closed connection between two, on a statement that takes
more than SECONDS, and if the commits that were acknowledged are not exactly those in the table.
Other clients append to the table `journal`, which migrations change meanwhile. They may also get 40001.
"""
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg2

limit, ports = float(sys.argv[1]), sys.argv[2:]
stopped = []
signal.signal(signal.SIGTERM, lambda *_: stopped.append(True))


def connect(port):
    connection = psycopg2.connect(host="127.0.0.1", port=port, user="postgres")
    connection.autocommit = True
    return connection.cursor()


def client(number):
    commits, moves, slowest, cursor = 0, 0, 0, None
    while not stopped:
        try:
            cursor = cursor or connect(ports[number])
            cursor.execute("BEGIN")
        except psycopg2.OperationalError as error:
            assert error.pgcode in (None, "57P01"), error
            moves += cursor is not None
            cursor = None
            time.sleep(0.05)
            continue
        for statement in (f"UPDATE account SET n = n + 1 WHERE id = {number}",
                          f"UPDATE account SET n = n - 1 WHERE id = {100 + number}", "COMMIT"):
            time.sleep(0.01)
            began = time.monotonic()
            cursor.execute(statement)
            slowest = max(slowest, time.monotonic() - began)
        commits += 1
    cursor = connect(ports[number])
    cursor.execute(f"SELECT n FROM account WHERE id % 100 = {number} ORDER BY id")
    print(f"client {number}: {commits} commits, {moves} reconnects, slowest statement {slowest:.2f} s")
    assert cursor.fetchall() == [(commits,), (-commits,)]
    assert commits > 0 and slowest <= limit


def appender(number):
    acknowledged, cursor = [], None
    while not stopped:
        try:
            cursor = cursor or connect(ports[number])
            cursor.execute("BEGIN")
        except psycopg2.OperationalError:
            cursor = None
            time.sleep(0.05)
            continue
        try:
            cursor.execute(f"INSERT INTO journal VALUES ({number}, {len(acknowledged)})")
            time.sleep(0.05)
            cursor.execute("COMMIT")
            acknowledged.append((len(acknowledged),))
        except psycopg2.errors.SerializationFailure:
            cursor.execute("ROLLBACK")
    cursor = connect(ports[number])
    for by_key_or_index in f"client = {number}", f"client + 0 = {number} AND n >= 0":
        cursor.execute(f"SET enable_seqscan = off; SELECT n FROM journal WHERE {by_key_or_index} ORDER BY n")
        found = cursor.fetchall()
        assert found == acknowledged != [], f"{len(found)} of {len(acknowledged)} rows where {by_key_or_index}"
    print(f"appender {number}: {len(acknowledged)} rows")


with ThreadPoolExecutor(2 * len(ports)) as pool:
    for done in [pool.submit(work, number) for work in (client, appender) for number in range(len(ports))]:
        done.result()
