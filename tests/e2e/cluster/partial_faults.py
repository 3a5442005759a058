#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""The clients of healthy nodes wait at most five seconds while the leaseholder is deaf, lacks a link, has a blocked
port or stalls. Each node advertises a port of this program, which passes the bytes on or holds them back.
"""

import signal
import socket
import subprocess
import sys
import threading
import time

import psycopg2

from script import BASE_PORT, PROGRAM, cluster, verify
from servers import SLOWER

longest_wait = 5 * SLOWER
NODES = (1, 2, 3)
ADVERTISED = {n: f"127.0.0.1:{BASE_PORT + 50 + n}" for n in NODES}
FAULT_SECONDS = longest_wait + 4


def delay_between_1_and_2(source, target, dialler):
    if {source, target} == {1, 2}:
        time.sleep(0.4)
    return False


# Whether bytes are held back, given their sender, their receiver and the node that has dialled their connection.
LINK_FAULTS = {
    "node 1 receives nothing": lambda source, target, dialler: target == 1,
    "node 1 sends nothing": lambda source, target, dialler: source == 1,
    "the link between nodes 1 and 2 is cut": lambda source, target, dialler: {source, target} == {1, 2},
    "the link from node 1 to node 2 is cut": lambda source, target, dialler: (source, target) == (1, 2),
    "the port of node 1 is blocked": lambda source, target, dialler: target == 1 and dialler != 1,
    "the link between nodes 1 and 2 is slow": delay_between_1_and_2,
}
held = None


def carry(source, target, ends, data=b""):
    try:
        while data or (data := source.recv(65536)):
            while (is_held := held) and is_held(*ends):
                time.sleep(0.01)
            target.sendall(data)
            data = b""
        target.shutdown(socket.SHUT_RDWR)
    except OSError:
        pass


def pass_on(link, node):
    try:
        hello = link.recv(65536)
        onward = socket.create_connection(("127.0.0.1", cluster.rpc_base + node))
    except OSError:
        return link.close()
    dialler = next((n for n in NODES if ADVERTISED[n].encode() in hello[:64]), 0)
    for end in link, onward:
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    threading.Thread(target=carry, args=(onward, link, (node, dialler, dialler)), daemon=True).start()
    carry(link, onward, (dialler, node, dialler), hello)


def accept_all(listener, node):
    while True:
        threading.Thread(target=pass_on, args=(listener.accept()[0], node), daemon=True).start()


def connect(node):
    db = psycopg2.connect(host="127.0.0.1", port=cluster[node].port, user="postgres", connect_timeout=10)
    db.autocommit = True
    return db.cursor()


def insist(node, statement):
    end = time.time() + 12 * longest_wait
    while True:
        try:
            cursor = connect(node)
            cursor.execute(statement)
            return cursor.fetchall() if cursor.description else None
        except psycopg2.Error:
            if time.time() > end:
                raise
            time.sleep(0.2)


def work(node, end, commits):
    cursor = connect(node)
    while time.time() < end:
        try:
            cursor.execute(f"BEGIN; LOCK TABLE t IN ROW SHARE MODE; SELECT pg_advisory_xact_lock({node})")
            for _ in range(8):
                cursor.execute("SELECT v FROM t WHERE id = 1")
            cursor.execute(f"UPDATE t SET v = v + 1 WHERE id = {node}; INSERT INTO log DEFAULT VALUES; COMMIT")
            commits.append(time.time())
        except psycopg2.Error:
            cursor.execute("ROLLBACK")
        time.sleep(0.05)


def lock_and_alter(node, end, commits):
    """Both need an answer from every node that has a lease on the catalog."""
    cursor = connect(node)
    while time.time() < end:
        change = f"COMMENT ON TABLE locked IS '{time.time()}'"
        for statement in "BEGIN; LOCK TABLE locked IN SHARE MODE; COMMIT", change:
            try:
                cursor.execute(statement)
                commits.append(time.time())
            except psycopg2.Error:
                cursor.execute("ROLLBACK")
        time.sleep(0.05)


def stall_until(end):
    while time.time() < end:
        cluster[1].signal(signal.SIGSTOP)
        time.sleep(0.9)
        cluster[1].signal(signal.SIGCONT)
        time.sleep(0.1)


def gather_leases():
    subprocess.run([PROGRAM, "node", "wait", "--rpc", cluster[1].rpc], check=True, capture_output=True)
    insist(1, "SELECT quorate.transfer_lease(range_id, 1) FROM quorate.ranges")


def try_fault(name, is_held):
    global held
    gather_leases()
    began = time.time()
    end = began + 1 + FAULT_SECONDS
    commits = {client: [began] for client in ((work, 2), (work, 3), (lock_and_alter, 3))}
    clients = [threading.Thread(target=run, args=(node, end, times)) for (run, node), times in commits.items()]
    for client in clients:
        client.start()
    time.sleep(1)
    held = is_held
    if is_held is None:
        stall_until(end)
    time.sleep(max(0, end - time.time()))
    held = None
    for client in clients:
        client.join()
    waits = [max(b - a for a, b in zip(times, times[1:] + [end])) for times in commits.values()]
    print(f"{name}: the clients of nodes 2 and 3 wait at most {waits[0]:.1f} and {waits[1]:.1f} s,"
          f" table locks and schema changes {waits[2]:.1f} s", flush=True)
    return max(waits) <= longest_wait


for n in NODES:
    listener = socket.create_server(("127.0.0.1", BASE_PORT + 50 + n))
    threading.Thread(target=accept_all, args=(listener, n), daemon=True).start()
    cluster.add("--join", ",".join(ADVERTISED.values()), "--advertise", ADVERTISED[n],
                "--cores", 2, "--spread", "always")
cluster.form()
insist(1, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0), (2, 0), (3, 0);"
          "CREATE TABLE log (id serial PRIMARY KEY); CREATE TABLE locked (id int)")
served = [try_fault(name, is_held) for name, is_held in LINK_FAULTS.items()] + [try_fault("node 1 stalls", None)]
assert insist(2, "SELECT (SELECT sum(v) FROM t) = count(*) FROM log") == [(True,)]
verify(is_last=True)  # while the links last
sys.exit(0 if all(served) else 1)
