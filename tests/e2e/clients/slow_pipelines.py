#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../fixture/launch.py" "$0" "$@"'
"""Messages that arrive while a statement runs are served after it, and an error of the commit comes last."""

import socket
import time

from script import three_ports
from sessions import Session

PORT = three_ports()[0]
READY = b"Z\0\0\0\5"


def message(kind: bytes, body: bytes = b"") -> bytes:
    return kind + (len(body) + 4).to_bytes(4, "big") + body


def statement(text: str) -> bytes:
    return message(b"P", b"\0" + text.encode() + b"\0\0\0") + message(b"B", bytes(8)) + message(b"E", bytes(5))


def exchange(*parts: bytes) -> bytes:
    """Sends the parts with pauses between them, on a new connection. Gives the answer to all."""
    with socket.create_connection(("127.0.0.1", PORT), timeout=15) as client:
        def answer() -> bytes:
            out = b""
            while out[-6:-1] != READY:
                more = client.recv(65536)
                assert more, out
                out += more
            return out

        client.sendall(message(b"", b"\0\3\0\0user\0postgres\0\0"))
        answer()
        for part in parts:
            client.sendall(part)
            time.sleep(0.1)
        return answer()


for listens in "UNLISTEN *", "LISTEN news":
    slow = statement(listens) + statement("SELECT pg_sleep(2.2)")
    assert exchange(slow, statement("SELECT 1") + message(b"S")).count(b"SELECT 1") == 2

Session(PORT)("CREATE TABLE late (a int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
failed = exchange(statement("INSERT INTO late VALUES (1), (1)") + statement("SELECT 1") + message(b"S"))
assert 0 < failed.find(b"INSERT 0 2") < failed.find(b"SELECT 1") < failed.find(b"23505"), failed
