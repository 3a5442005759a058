"""Enough of PostgreSQL's protocol for trust authentication, text values, one prepared statement and COPY.

Rows stay undecoded, so that the client costs little and two servers' answers can be compared byte by byte.
"""

import socket
import struct
from typing import Sequence

COPY_LINES_PER_MESSAGE = 500


class Refused(Exception):
    """The server's error, with its SQLSTATE."""


def message(kind: bytes, body: bytes = b"") -> bytes:
    return kind + struct.pack("!I", len(body) + 4) + body


class Connection:
    def __init__(self, port: int, database: str) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb", 1 << 18)
        options = f"user\0postgres\0database\0{database}\0TimeZone\0UTC\0\0"
        self.socket.sendall(message(b"", struct.pack("!I", 3 << 16) + options.encode()))
        self.answer()

    def close(self) -> None:
        self.socket.sendall(message(b"X"))
        self.input.close()
        self.socket.close()

    def answer(self, feed: Sequence[bytes] = ()) -> list[bytes]:
        """The rows, or the lines of COPY TO. `feed` has the lines for COPY FROM."""
        rows: list[bytes] = []
        error = ""
        while True:
            head = self.input.read(5)
            if len(head) < 5:
                raise ConnectionError(f"the server closed the connection: {error}")
            kind, body = head[:1], self.input.read(int.from_bytes(head[1:], "big") - 4)
            if kind in b"Dd":
                rows.append(body)
            elif kind == b"E":
                fields = {field[:1]: field[1:].decode() for field in body.split(b"\0")}
                error = f"{fields[b'C']} {fields[b'M']}"
            elif kind == b"G":
                for at in range(0, len(feed), COPY_LINES_PER_MESSAGE):
                    self.socket.sendall(message(b"d", b"".join(feed[at:at + COPY_LINES_PER_MESSAGE])))
                self.socket.sendall(message(b"c"))
            elif kind == b"Z":
                if error:
                    raise Refused(error)
                return rows

    def run(self, sql: str, feed: Sequence[bytes] = ()) -> list[bytes]:
        self.socket.sendall(message(b"Q", sql.encode() + b"\0"))
        return self.answer(feed)

    def column(self, sql: str) -> list[str]:
        """The result of a query with one column and no nulls."""
        return [row[6:].decode() for row in self.run(sql)]

    def prepare(self, sql: str) -> None:
        self.socket.sendall(message(b"P", b"s\0" + sql.encode() + b"\0\0\0") + message(b"S"))
        self.answer()

    def execute(self, arguments: Sequence[str]) -> list[bytes]:
        """Runs the prepared statement. The text NULL stands for a null."""
        values = [struct.pack("!i", -1) if text == "NULL" else struct.pack("!i", len(text.encode())) + text.encode()
                  for text in arguments]
        bind = b"\0s\0\0\0" + struct.pack("!H", len(values)) + b"".join(values) + b"\0\0"
        self.socket.sendall(message(b"B", bind) + message(b"E", b"\0" * 5) + message(b"S"))
        return self.answer()
