"""A client of PostgreSQL's protocol that leaves rows undecoded, with TLS, SCRAM, pipelines and COPY."""

import base64
import contextlib
import hashlib
import hmac
import os
import re
import socket
import ssl
import struct

Row = list[str | None]
HOST = "127.0.0.1"
DATABASE = "wide"
PASSWORD = "wide"  # of the role `guarded`, the only one that needs one


class Failure(Exception):
    """A server or a command refused something. A server's text begins with the SQLSTATE."""


def message(kind: bytes, body: bytes = b"") -> bytes:
    return kind + struct.pack("!I", len(body) + 4) + body


def query(sql: str) -> bytes:
    return message(b"Q", sql.encode() + b"\0")


def parse(name: str, sql: str) -> bytes:
    return message(b"P", f"{name}\0{sql}\0\0\0".encode())


def execute(name: str, values: Row) -> bytes:
    """Bind, Describe and Execute, as libpq sends them."""
    data = [None if v is None else v.encode() for v in values]
    packed = b"".join(struct.pack("!i", -1) if d is None else struct.pack("!i", len(d)) + d for d in data)
    bind = f"\0{name}\0\0\0".encode() + struct.pack("!H", len(data)) + packed + b"\0\0"
    return message(b"B", bind) + message(b"D", b"P\0") + message(b"E", b"\0" * 5)


SYNC = message(b"S")


class Connection:
    def __init__(self, port: int, database: str = DATABASE, user: str = "postgres",
                 tls: ssl.SSLContext | None = None) -> None:
        self.socket = socket.create_connection((HOST, port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            self.socket.sendall(struct.pack("!II", 8, 80877103))
            if self.socket.recv(1) != b"S":
                raise Failure("the server offers no TLS")
            self.socket = tls.wrap_socket(self.socket, server_hostname=HOST)
        self.input = self.socket.makefile("rb", 1 << 18)
        self.trips = self.notifications = 0
        startup = struct.pack("!I", 3 << 16) + f"user\0{user}\0database\0{database}\0TimeZone\0UTC\0\0".encode()
        self.ask(message(b"", startup))

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self.socket.sendall(message(b"X"))
        self.input.close()
        self.socket.close()

    def receive(self) -> tuple[bytes, bytes]:
        head = self.input.read(5)
        if len(head) < 5:
            raise Failure("08006 the server closed the connection")
        self.notifications += head[:1] == b"A"
        return head[:1], self.input.read(int.from_bytes(head[1:], "big") - 4)

    def authenticate(self) -> None:
        first = "n=,r=" + os.urandom(12).hex()
        self.socket.sendall(message(b"p",
                                    b"SCRAM-SHA-256\0" + struct.pack("!I", len(first) + 3) + f"n,,{first}".encode()))
        challenge = self.receive()[1][4:].decode()
        nonce, salt, rounds = (part[2:] for part in challenge.split(","))
        key = hmac.digest(hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), base64.b64decode(salt), int(rounds)),
                          b"Client Key", "sha256")
        final = f"c=biws,r={nonce}"
        signature = hmac.digest(hashlib.sha256(key).digest(), f"{first},{challenge},{final}".encode(), "sha256")
        self.socket.sendall(message(b"p", f"{final},p=".encode() + base64.b64encode(bytes(a ^ b for a,
                                                                                          b in zip(key, signature)))))

    def ask(self, request: bytes, feed: bytes = b"") -> list[bytes]:
        """Sends the request and gives the undecoded rows, or the data of COPY."""
        self.socket.sendall(request)
        rows, error = [], ""
        while True:
            kind, body = self.receive()
            if kind in b"Dd":
                rows.append(body)
            elif kind == b"E":
                fields = {part[:1]: part[1:].decode() for part in body.split(b"\0")}
                error = error or f"{fields[b'C']} {fields[b'M']}"
                if fields[b"S"] == "FATAL":
                    raise Failure(error)
            elif kind == b"N":
                self.trips += sum(map(int, re.findall(rb"Round Trips: (\d+)", body)))
            elif kind == b"R" and body[3] == 10:
                self.authenticate()
            elif kind == b"G":
                self.socket.sendall(b"".join(message(b"d", feed[i:i + 65536])
                                             for i in range(0, len(feed), 65536)) + message(b"c"))
            elif kind == b"Z" and error:
                raise Failure(error)
            elif kind == b"Z":
                return rows

    def run(self, sql: str) -> list[bytes]:
        return self.ask(query(sql))

    def table(self, sql: str) -> list[Row]:
        rows = []
        for body in self.run(sql):
            row: Row = []
            at = 2
            while at < len(body):
                size = struct.unpack_from("!i", body, at)[0]
                row.append(None if size < 0 else body[at + 4:at + 4 + size].decode())
                at += 4 + max(size, 0)
            rows.append(row)
        return rows
