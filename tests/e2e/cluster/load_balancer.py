#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Nodes behind a load balancer and a service manager: /health beside slow clients, cancel requests that come to another
node, advertised addresses, and SIGHUP.
"""

import signal
import socket
import struct
import subprocess
import time
from typing import BinaryIO

from script import BASE_PORT, PROGRAM, SCRATCH, cluster, start
from servers import Server

(SCRATCH / "n2.toml").write_text('advertise = "localhost"')
cluster.add("--join", cluster.rpc_of(1))
cluster.add("--join", cluster.rpc_of(1), "--config", SCRATCH / "n2.toml", "--cores", 2, "--spread", "always")
FIRST, SECOND = cluster.form()
HTTP = cluster[1].http_port


def dial(port: int) -> socket.socket:
    return socket.create_connection(("127.0.0.1", port), timeout=60)


def health_beside_slow_clients() -> None:
    slow = []
    for n in range(700):
        slow.append(dial(HTTP))
        if n % 2 == 1:
            slow[-1].sendall(b"GET /health HT")
        if n % 50 == 0:
            with dial(HTTP) as client:
                client.sendall(b"GET /health HTTP/1.1\r\nHost: a\r\n\r\n")
                assert client.makefile("rb").read().startswith(b"HTTP/1.1 200"), f"beside {n} slow clients"
    assert slow[0].recv(1) == b""


def until_ready(answers: BinaryIO) -> dict[bytes, bytes]:
    """The last message of each type."""
    seen: dict[bytes, bytes] = {}
    while b"Z" not in seen:
        kind, size = struct.unpack("!cI", answers.read(5))
        seen[kind] = answers.read(size - 4)
    return seen


class Session:
    def __init__(self, port: int) -> None:
        self.socket = dial(port)
        self.answers = self.socket.makefile("rb")
        start = b"\0\3\0\0user\0postgres\0\0"
        self.socket.sendall(struct.pack("!I", len(start) + 4) + start)
        self.pid, self.secret = struct.unpack("!II", until_ready(self.answers)[b"K"])

    def send(self, text: str) -> None:
        self.socket.sendall(b"Q" + struct.pack("!I", len(text) + 5) + text.encode() + b"\0")

    def sees_sleeping(self, pid: int) -> bool:
        self.send(f"SELECT FROM pg_stat_activity WHERE pid = {pid} AND state = 'active'")
        return b"D" in until_ready(self.answers)


def cancel(port: int, pid: int, secret: int) -> None:
    with dial(port) as client:
        client.sendall(struct.pack("!IIII", 16, 80877102, pid, secret))
        assert client.recv(1) == b""


def cancel_through(own: int, other: int) -> None:
    session, watcher = Session(own), Session(own)
    session.send("SELECT pg_sleep(30)")
    while not watcher.sees_sleeping(session.pid):
        time.sleep(0.01)
    for pid, secret in ((session.pid, session.secret ^ 1), (0, 0), (2**32 - 1, session.secret), (7_000_001, 0)):
        cancel(other, pid, secret)
    assert watcher.sees_sleeping(session.pid), "a wrong key has cancelled"
    cancel(other, session.pid, session.secret)
    assert b"C57014" in until_ready(session.answers).get(b"E", b""), "not cancelled"


def refuses(words: str, data: str, *flags: str) -> None:
    """None of these gets as far as listening: there are no such certificates."""
    done = subprocess.run([PROGRAM, "start", "--single", "--insecure", "--certs", SCRATCH, "--data", SCRATCH / data,
                           *flags], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert done.returncode != 0 and words in done.stdout, (flags, done.stdout)


def advertised_addresses() -> None:
    address = cluster[1].sql("SELECT address FROM quorate.nodes WHERE node_id > 1")
    assert address == f"localhost:{cluster.rpc_base + 2}", address
    port = cluster.rpc_base + 3
    for wildcard in "0.0.0.0", "[::]", "0":
        refuses("hint: add --advertise", "new", "--rpc", f"{wildcard}:{port}")
        refuses("cannot connect to", "new", "--advertise", wildcard)
    refuses("cannot connect to", "new", "--advertise", "localhost:0")
    refuses("ca.crt", "new", "--rpc", f"0.0.0.0:{port}", "--advertise", "localhost")
    refuses("hint: add --advertise", "n1", "--rpc", f"0.0.0.0:{port}")


def demo_outlives_hangup() -> None:
    port = BASE_PORT + 5
    demo = start(Server([PROGRAM, "demo", "--nodes", 1, "--no-psql", "--port", port, "--data", "demo"],
                        SCRATCH / "demo.log", port))
    demo.signal(signal.SIGHUP)
    assert demo.sql("SELECT 1 FROM pg_sleep(0.2)") == "1"
    demo.signal(signal.SIGTERM)
    assert demo.wait() == 0


cluster[1].signal(signal.SIGHUP)
health_beside_slow_clients()
cancel_through(FIRST, SECOND)
cancel_through(SECOND, FIRST)
assert "nothing to reload" in cluster[1].log.read_text()
advertised_addresses()
demo_outlives_hangup()
